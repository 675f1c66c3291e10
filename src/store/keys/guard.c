/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"
#include "store/keys/guard_internal.h"
#include "wire/commit.h"
#include "wire/cursor.h"

static const char magic[8] = {'C', 'R', 'E', 'T', 'O', 'G', 'R', 'D'};
enum { FILE_BYTES = CR_GUARD_SLOTS * CR_GUARD_SLOT_BYTES };

struct cr_guard {
    const struct cr_files *io;
    char *path;
    int fd;        /* holds the lock */
    uint32_t slot; /* slot of the current record */
    uint64_t counter;
    uint64_t file;     /* identity of this file (cr_files.identify) */
    uint64_t inode;    /* the same without its generation, as released programs write it */
    bool blind;        /* replaces a missing guard; nothing was written since */
    bool has_bad_slot; /* which may have had a newer record */
    struct cr_hash owner;
    struct cr_guard_record record;
    struct cr_store_failure failed; /* err != CR_OK: final */
};

/* ---- the bytes of a slot ---- */

enum slot_form {
    SLOT_VALID = 1,
    SLOT_BAD,
    SLOT_NEWER,
};

struct slot {
    uint64_t counter;
    uint64_t file; /* id of the file written to; 0: replaces a missing guard */
    struct cr_hash owner;
    struct cr_guard_record record;
};

static void encode(const struct slot *slot, uint8_t bytes[CR_GUARD_SLOT_BYTES])
{
    memset(bytes, 0, CR_GUARD_SLOT_BYTES);
    struct cr_writer writer = cr_writer_of(bytes, CR_GUARD_SLOT_BYTES);
    cr_write_bytes(&writer, magic, sizeof magic);
    cr_write_le(&writer, CR_GUARD_VERSION, 4);
    cr_write_le(&writer, slot->record.round, 4);
    cr_write_le(&writer, slot->counter, 8);
    cr_write_le(&writer, slot->record.epoch, 8);
    cr_write_le(&writer, slot->record.log_sequence, 8);
    cr_write_le(&writer, slot->file, 8);
    cr_write_hash(&writer, &slot->record.digest);
    cr_write_hash(&writer, &slot->owner);
    CR_ASSERT(writer.position == CR_GUARD_CHECKSUM_AT);
    const struct cr_hash hash = cr_hash_of(bytes, CR_GUARD_CHECKSUM_AT);
    cr_write_hash(&writer, &hash);
}

static enum slot_form decode(const uint8_t bytes[CR_GUARD_SLOT_BYTES], struct slot *out)
{
    struct cr_reader reader = cr_reader_of(bytes, CR_GUARD_RECORD_BYTES);
    if (memcmp(cr_read_bytes(&reader, sizeof magic), magic, sizeof magic) != 0) return SLOT_BAD;
    const uint64_t version = cr_read_le(&reader, 4);
    struct slot slot = {.record = {.round = (uint32_t)cr_read_le(&reader, 4)}};
    slot.counter = cr_read_le(&reader, 8);
    slot.record.epoch = cr_read_le(&reader, 8);
    slot.record.log_sequence = cr_read_le(&reader, 8);
    slot.file = cr_read_le(&reader, 8);
    slot.record.digest = cr_read_hash(&reader);
    slot.owner = cr_read_hash(&reader);
    const struct cr_hash hash = cr_hash_of(bytes, CR_GUARD_CHECKSUM_AT);
    const struct cr_hash stored = cr_read_hash(&reader);
    if (!cr_hash_equal(&hash, &stored)) return SLOT_BAD;
    if (version > CR_GUARD_VERSION) return SLOT_NEWER;
    *out = slot;
    return SLOT_VALID;
}

/* ---- opening ---- */

static bool identify(struct cr_guard *guard, struct cr_store_failure *failure)
{
    const struct cr_files *io = guard->io;
    if (io->identify(io->context, guard->fd, &guard->inode) == 0) {
        const uint64_t generation = io->generation ? io->generation(io->context, guard->fd) : 0;
        guard->file = guard->inode ^ generation << 1;
        return true;
    }
    (void)cr_store_fail_errno(failure, "stat", guard->path);
    return false;
}

static enum cr_err take_lock(struct cr_guard *guard, struct cr_store_failure *failure)
{
    if (guard->io->lock(guard->io->context, guard->fd) == 0) return CR_OK;
    if (errno != EWOULDBLOCK) return cr_store_fail_errno(failure, "lock", guard->path);
    return cr_store_fail(failure, CR_ERR_BUSY,
                         "'%s' is locked: another process uses this key; stop it first",
                         guard->path);
}

static enum cr_err refuse_owner(const struct cr_guard *guard, const struct cr_hash *theirs,
                                struct cr_store_failure *failure)
{
    char found[17];
    char wanted[17];
    cr_hex_encode(theirs->bytes, 8, found);
    cr_hex_encode(guard->owner.bytes, 8, wanted);
    return cr_store_fail(
        failure, CR_ERR_MISMATCH,
        "'%s' guards key %s..., not this key %s...; if the key file is damaged or "
        "the wrong one, run 'creto key restore'. If it is the right one, run 'creto guard forget' "
        "and start again: then the other validators are asked what it has signed",
        guard->path, found, wanted);
}

static enum cr_err load(struct cr_guard *guard, struct cr_store_failure *failure)
{
    uint8_t bytes[FILE_BYTES] = {0};
    const bool settled = cr_files_settle(guard->io, guard->fd);
    if (!settled || cr_files_read(guard->io, guard->fd, bytes, sizeof bytes, 0) < 0) {
        return cr_store_fail_errno(failure, settled ? "read" : "sync", guard->path);
    }
    uint32_t valid_count = 0;
    for (uint32_t i = 0; i < CR_GUARD_SLOTS; i++) {
        struct slot slot;
        switch (decode(bytes + (size_t)i * CR_GUARD_SLOT_BYTES, &slot)) {
        case SLOT_BAD: continue;
        case SLOT_NEWER:
            return cr_store_fail(failure, CR_ERR_VERSION,
                                 "'%s' was written by a newer program; run that one", guard->path);
        case SLOT_VALID: break;
        }
        if (!cr_hash_equal(&slot.owner, &guard->owner)) {
            return refuse_owner(guard, &slot.owner, failure);
        }
        if (valid_count++ > 0 && slot.counter < guard->counter) continue;
        guard->slot = i;
        guard->counter = slot.counter;
        guard->record = slot.record;
        guard->record.lost = slot.file != guard->file && slot.file != guard->inode;
        guard->blind = slot.file == 0;
    }
    const bool is_new =
        guard->counter == 1 && cr_is_zero(bytes + CR_GUARD_SLOT_BYTES, CR_GUARD_SLOT_BYTES);
    guard->has_bad_slot = valid_count < CR_GUARD_SLOTS && !is_new;
    if (valid_count > 0) return CR_OK;
    return cr_store_fail(
        failure, CR_ERR_CORRUPT,
        "'%s' is damaged: what this key signed last is not known; run 'creto repair' and start "
        "again: "
        "then the other validators are asked",
        guard->path);
}

/* Writes the first record into the empty file `guard->fd`, then gives the file its name. */
static enum cr_err fill_and_name(struct cr_guard *guard, const char *unnamed,
                                 struct cr_store_failure *failure)
{
    const struct cr_files *io = guard->io;
    uint8_t bytes[FILE_BYTES] = {0};
    guard->counter = 1;
    const struct slot slot = {.counter = guard->counter,
                              .file = guard->record.lost ? 0 : guard->file,
                              .owner = guard->owner};
    encode(&slot, bytes);
    if (io->resize(io->context, guard->fd, 0) != 0 ||
        !cr_files_write(io, guard->fd, bytes, sizeof bytes, 0) || !cr_files_sync(io, guard->fd)) {
        return cr_store_fail_errno(failure, "write", unnamed);
    }
    if (io->link(io->context, unnamed, guard->path) != 0) {
        if (errno != EEXIST) return cr_store_fail_errno(failure, "create", guard->path);
        return cr_store_fail(failure, CR_ERR_BUSY, "'%s' was just made by another process",
                             guard->path);
    }
    return CR_OK;
}

/* Creation is atomic: the guard is written under another name first. A crash before the link leaves
 * only that other file, which is locked and begun anew the next time. */
static enum cr_err create(struct cr_guard *guard, struct cr_store_failure *failure)
{
    char unnamed[4096];
    const int count = snprintf(unnamed, sizeof unnamed, "%s.new", guard->path);
    if (count < 0 || (size_t)count >= sizeof unnamed) {
        errno = ENAMETOOLONG;
        return cr_store_fail_errno(failure, "create", guard->path);
    }
    guard->fd = cr_files_open(guard->io, CR_NO_FOLDER, unnamed, O_RDWR | O_CREAT);
    if (guard->fd < 0) return cr_store_fail_errno(failure, "create", unnamed);
    enum cr_err err = take_lock(guard, failure);
    if (err != CR_OK) return err;
    if (!identify(guard, failure)) return failure->err;
    err = fill_and_name(guard, unnamed, failure);
    /* The temporary name is now a second link to the guard, or a useless leftover. */
    (void)cr_files_remove(guard->io, CR_NO_FOLDER, unnamed);
    if (err == CR_OK && !cr_files_sync_parent(guard->io, guard->path)) {
        err = cr_store_fail_errno(failure, "sync the folder of", guard->path);
    }
    return err;
}

static enum cr_err open_existing(struct cr_guard *guard, struct cr_store_failure *failure)
{
    const enum cr_err err = take_lock(guard, failure);
    if (err != CR_OK) return err;
    const int64_t bytes = cr_files_size(guard->io, guard->fd);
    if (bytes < 0) return cr_store_fail_errno(failure, "stat", guard->path);
    if (bytes > FILE_BYTES) { /* a file that is cut may still have a slot */
        return cr_store_fail(failure, CR_ERR_CORRUPT,
                             "'%s' is no guard file: %" PRId64
                             " bytes instead of %d; run 'creto repair' "
                             "and start again: then the other validators are asked",
                             guard->path, bytes, FILE_BYTES);
    }
    return identify(guard, failure) ? load(guard, failure) : failure->err;
}

static struct cr_guard *new_guard(const char *path, const struct cr_hash *owner,
                                  const struct cr_files *io)
{
    struct cr_guard *guard = calloc(1, sizeof *guard);
    if (guard == NULL) return NULL;
    guard->io = io;
    guard->owner = *owner;
    guard->fd = -1;
    guard->path = strdup(path);
    if (guard->path != NULL) return guard;
    cr_guard_close(guard);
    return NULL;
}

enum cr_err cr_guard_open_with(const char *path, const struct cr_hash *owner,
                               const struct cr_files *io, struct cr_guard **out,
                               struct cr_guard_record *record, bool *found,
                               struct cr_store_failure *failure)
{
    struct cr_guard *guard = new_guard(path, owner, io);
    if (guard == NULL) {
        errno = ENOMEM;
        return cr_store_fail_errno(failure, "get memory for", path);
    }
    enum cr_err err;
    bool exists = true;
    guard->fd = cr_files_open(io, CR_NO_FOLDER, path, O_RDWR);
    if (guard->fd >= 0) {
        err = open_existing(guard, failure);
    } else if (errno == ENOENT) {
        exists = false;
        guard->record.lost = guard->blind = true;
        err = create(guard, failure);
    } else {
        err = cr_store_fail_errno(failure, "open", path);
    }
    if (err != CR_OK) {
        cr_guard_close(guard);
        return err;
    }
    *out = guard;
    *record = guard->record;
    *found = exists;
    return CR_OK;
}

enum cr_err cr_guard_open(const char *path, const struct cr_hash *owner, struct cr_guard **out,
                          struct cr_guard_record *record, bool *found,
                          struct cr_store_failure *failure)
{
    return cr_guard_open_with(path, owner, &cr_files_system, out, record, found, failure);
}

enum cr_err cr_guard_make(const char *path, const struct cr_hash *owner,
                          struct cr_store_failure *failure)
{
    return cr_guard_make_with(path, owner, &cr_files_system, failure);
}

enum cr_err cr_guard_make_with(const char *path, const struct cr_hash *owner,
                               const struct cr_files *io, struct cr_store_failure *failure)
{
    if (cr_files_has(io, CR_NO_FOLDER, path)) {
        return cr_store_fail(failure, CR_ERR_EXISTS, "'%s' is there already", path);
    }
    struct cr_guard *guard = new_guard(path, owner, io);
    if (guard == NULL) {
        errno = ENOMEM;
        return cr_store_fail_errno(failure, "get memory for", path);
    }
    const enum cr_err err = create(guard, failure);
    cr_guard_close(guard);
    return err;
}

void cr_guard_close(struct cr_guard *guard)
{
    if (guard == NULL) return;
    if (guard->fd >= 0) cr_files_close(guard->io, guard->fd); /* releases the lock */
    free(guard->path);
    free(guard);
}

bool cr_guard_is_damaged(const struct cr_files *io, int fd)
{
    uint8_t bytes[FILE_BYTES];
    struct slot slot;
    const enum cr_err err = cr_files_read_all(io, fd, bytes, sizeof bytes, 0);
    if (err != CR_OK) return err == CR_ERR_CORRUPT;
    const uint8_t *second = bytes + CR_GUARD_SLOT_BYTES;
    if (decode(bytes, &slot) != SLOT_VALID) return true;
    return slot.counter > 1 && decode(second, &slot) != SLOT_VALID;
}

/* ---- writing ---- */

static void check_order(const struct cr_guard_record *last, const struct cr_guard_record *next)
{
    CR_ASSERT(next->round > 0 || cr_epoch_is_recovery(next->epoch));
    CR_ASSERT(next->epoch >= last->epoch);
    CR_ASSERT(CR_IMPLIES(next->epoch == last->epoch, next->round >= last->round));
    if (!cr_guard_names_vertex(last) || !cr_guard_names_vertex(next)) return;
    CR_ASSERT(CR_IMPLIES(next->epoch == last->epoch && next->round == last->round,
                         cr_hash_equal(&next->digest, &last->digest)));
}

static enum cr_err overwrite(struct cr_guard *guard, const struct cr_guard_record *record,
                             struct cr_store_failure *failure)
{
    if (guard->failed.err != CR_OK) {
        *failure = guard->failed;
        return failure->err;
    }
    uint8_t bytes[CR_GUARD_SLOT_BYTES];
    const struct slot slot = {.counter = guard->counter + 1,
                              .file = record->lost ? 0 : guard->file,
                              .owner = guard->owner,
                              .record = *record};
    const uint32_t target = (guard->slot + 1) % CR_GUARD_SLOTS; /* the other one stays whole */
    encode(&slot, bytes);
    const bool written = cr_files_write(guard->io, guard->fd, bytes, sizeof bytes,
                                        (uint64_t)target * CR_GUARD_SLOT_BYTES);
    if (!written || !cr_files_sync(guard->io, guard->fd)) {
        (void)cr_store_fail_errno(&guard->failed, written ? "sync" : "write", guard->path);
        *failure = guard->failed;
        return failure->err;
    }
    guard->slot = target;
    guard->counter = slot.counter;
    guard->record = *record;
    guard->blind = record->lost;
    guard->has_bad_slot = false;
    return CR_OK;
}

enum cr_err cr_guard_write(struct cr_guard *guard, const struct cr_guard_record *record,
                           struct cr_store_failure *failure)
{
    CR_ASSERT(!record->lost);
    check_order(&guard->record, record);
    return overwrite(guard, record, failure);
}

struct cr_guard_record cr_guard_last(const struct cr_guard *guard)
{
    return guard->record;
}

bool cr_guard_may_follow(const struct cr_guard *guard, const struct cr_guard_record *record)
{
    return cr_guard_names_vertex(&guard->record) && record->epoch == guard->record.epoch &&
           record->round <= guard->record.round + 1;
}

enum cr_err cr_guard_mark_lost(struct cr_guard *guard, struct cr_store_failure *failure)
{
    struct cr_guard_record record = guard->record;
    if (record.lost) return CR_OK;
    record.lost = true;
    return overwrite(guard, &record, failure);
}

enum cr_err cr_guard_forget_log(struct cr_guard *guard, struct cr_store_failure *failure)
{
    struct cr_guard_record record = guard->record;
    record.log_sequence = 0;
    record.lost |= guard->has_bad_slot; /* only the log could make up for that slot */
    return overwrite(guard, &record, failure);
}

enum cr_err cr_guard_check_newest(const struct cr_guard *guard,
                                  const struct cr_guard_record *record, const char *source,
                                  struct cr_store_failure *failure)
{
    const struct cr_guard_record *a = record, *b = &guard->record;
    if (a->epoch > b->epoch || (a->epoch == b->epoch && a->round >= b->round)) return CR_OK;
    return cr_store_fail(failure, CR_ERR_EXISTS,
                         "'%s' is out of date: by '%s' the key has signed since", source,
                         guard->path);
}

enum cr_err cr_guard_adopt_record(struct cr_guard *guard, const struct cr_guard_record *record,
                                  const char *source, struct cr_store_failure *failure)
{
    const struct cr_guard_record adopted = {
        .epoch = record->epoch, .round = record->round, .digest = record->digest};
    const enum cr_err err = cr_guard_check_newest(guard, record, source, failure);
    return err == CR_OK ? overwrite(guard, &adopted, failure) : err;
}

enum cr_err cr_guard_adopt_from(struct cr_guard *guard, const struct cr_guard *other,
                                struct cr_store_failure *failure)
{
    if (other->blind)
        return cr_store_fail(failure, CR_ERR_NOT_FOUND,
                             "'%s' does not know what the key has signed", other->path);
    if (other->has_bad_slot) {
        return cr_store_fail(failure, CR_ERR_CORRUPT,
                             "'%s' has a damaged slot, which may be the newest: start the node, "
                             "which asks the others; if they are no quorum, see the option --log",
                             other->path);
    }
    return cr_guard_adopt_record(guard, &other->record, other->path, failure);
}

enum cr_err cr_guard_adopt(struct cr_guard *guard, struct cr_store_failure *failure)
{
    struct cr_guard_record record = guard->record;
    if (guard->blind) {
        return cr_store_fail(
            failure, CR_ERR_NOT_FOUND,
            "'%s' was made in place of one that was gone, and knows nothing: start "
            "the node, which asks the others; if they are no quorum, see the option --log",
            guard->path);
    }
    record.lost = false;
    return overwrite(guard, &record, failure);
}
