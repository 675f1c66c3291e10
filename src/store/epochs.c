/* SPDX-License-Identifier: Apache-2.0 */
#include "store/epochs_internal.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"
#include "store/epochs_places.h"
#include "store/epochs_summaries.h"

enum {
    PATH_BYTES_MAX = 4096,
    SPARE_PATH_BYTES = PATH_BYTES_MAX + sizeof ".new",
    HEAD_BYTES = CR_EPOCHS_HEAD_BYTES,
    SEARCH_BYTES = 4096, /* read at a time in search of the next record */
    VOTE_BYTES = 8 + 8 + CR_HASH_BYTES + 8,
    /* Start-up checks the bodies in this last part of the file; a power loss cannot tear more. */
    TAIL_BYTES = 16 << 20,
    PLACES_PAUSE_BYTES = 1 << 20,
};

static const char cert_magic[4] = {'C', 'E', 'C', '1'};
static const char kept_magic[4] = {'C', 'E', 'X', '1'}; /* a vote for a conflicting epoch end */
static const char key_magic[4] = {'C', 'E', 'K', '1'};
static const char vote_magic[8] = {'C', 'R', 'E', 'T', 'O', 'E', 'P', 'V'};

struct place {
    uint64_t offset; /* 0 with bytes 0: not here */
    uint32_t bytes;
};

/* Where records are, by the number in their heads. */
struct index {
    size_t count, count_max;
    struct indexed {
        uint64_t number;
        struct place place;
    } * items;
};

struct cr_epochs {
    const struct cr_files *io;
    char certs_path[PATH_BYTES_MAX], vote_path[PATH_BYTES_MAX], places_path[PATH_BYTES_MAX];
    int fd;
    uint64_t voted_epoch; /* 0: never */
    struct cr_hash voted_origin;
    bool has_spare_vote;
    struct {
        uint64_t file, blocks;
        uint64_t end; /* of their last record */
        uint64_t due; /* the next block may be complete when `epochs` has this size */
    } places;
    pthread_mutex_t append_lock; /* held during an append, so that readers need not wait for it */
    pthread_mutex_t lock;        /* protects the rest */
    int append_error;            /* errno of the last append; 0: it has worked */
    uint64_t end;
    struct index certs;     /* ascending by epoch: the numbers have gaps */
    struct index keys;      /* in the order of the file */
    struct index summaries; /* ascending by epoch */
};

static uint64_t check_of(const uint8_t *a, size_t a_bytes, const uint8_t *b, size_t b_bytes)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, a, a_bytes);
    cr_hasher_add(&hasher, b, b_bytes);
    const struct cr_hash hash = cr_hasher_end(&hasher);
    return cr_load_le(hash.bytes, 8);
}

/* ---- certificates ---- */

/* How many places are of this epoch or an earlier one. */
static size_t count_up_to(const struct index *index, uint64_t epoch)
{
    size_t low = 0;
    for (size_t high = index->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (index->items[middle].number <= epoch)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct place *find_place(const struct index *index, uint64_t epoch)
{
    const size_t count = count_up_to(index, epoch);
    return count > 0 && index->items[count - 1].number == epoch ? &index->items[count - 1].place
                                                                : NULL;
}

/* False, in both: out of memory. */
static bool insert(struct index *index, size_t at, uint64_t number, const struct place *place)
{
    if (index->count == index->count_max) {
        const size_t count = index->count_max + index->count_max / 2 + 64;
        struct indexed *grown = realloc(index->items, count * sizeof *grown);
        if (!grown) return false;
        index->items = grown;
        index->count_max = count;
    }
    memmove(index->items + at + 1, index->items + at, (index->count++ - at) * sizeof *index->items);
    index->items[at] = (struct indexed){number, *place};
    return true;
}

static bool note(struct index *index, uint64_t epoch, const struct place *place)
{
    struct place *known = find_place(index, epoch);
    if (known) *known = *place;
    return known || insert(index, count_up_to(index, epoch), epoch, place);
}

/* ---- the records of a file ---- */

/* Each head has its own checksum, so after any damage the next valid head starts a record. */
static bool decode_head(const uint8_t head[HEAD_BYTES], struct cr_epochs_record *out)
{
    if (memcmp(head, cert_magic, sizeof cert_magic) == 0)
        out->kind = CR_EPOCHS_CERTIFICATE;
    else if (memcmp(head, kept_magic, sizeof kept_magic) == 0)
        out->kind = CR_EPOCHS_KEPT;
    else if (memcmp(head, key_magic, sizeof key_magic) == 0)
        out->kind = CR_EPOCHS_KEY;
    else
        return false;
    if (check_of(head, HEAD_BYTES - 8, NULL, 0) != cr_load_le(head + HEAD_BYTES - 8, 8))
        return false;
    out->number = cr_load_le(head + 8, 8);
    out->bytes = (uint32_t)cr_load_le(head + 4, 4);
    return cr_epochs_record_fits(out);
}

static bool is_summary(const struct cr_epochs_record *record)
{
    return record->kind == CR_EPOCHS_KEPT && record->bytes == CR_EPOCHS_SUMMARY_BYTES;
}

static struct place place_of(const struct cr_epochs_record *record)
{
    return (struct place){record->offset, record->bytes};
}

struct walk {
    const struct cr_files *io;
    int fd;
    uint64_t size;
    uint64_t at;     /* where the next record is looked for */
    uint64_t passed; /* skipped bytes that belong to no record */
    bool failed;     /* a read failed; errno says why */
};

static bool begin_walk(struct walk *walk, const struct cr_files *io, int fd)
{
    const int64_t size = cr_files_size(io, fd);
    *walk = (struct walk){.io = io, .fd = fd};
    if (size < 0) return false;
    walk->size = (uint64_t)size;
    return true;
}

/* Finds the next record whose full length is in the file. False: there is none. */
static bool find_record(struct walk *walk, struct cr_epochs_record *out)
{
    uint8_t bytes[SEARCH_BYTES];
    for (;;) {
        /* Ignore bytes appended since the walk began. */
        const uint64_t left = walk->size - walk->at;
        const ssize_t count = cr_files_read(walk->io, walk->fd, bytes,
                                            left < sizeof bytes ? left : sizeof bytes, walk->at);
        walk->failed = count < 0;
        if (count < HEAD_BYTES) {
            walk->passed += left;
            return false;
        }
        const size_t heads = (size_t)count - HEAD_BYTES + 1;
        for (size_t i = 0; i < heads; i++) {
            const uint64_t body = walk->at + i + HEAD_BYTES;
            if (!decode_head(bytes + i, out) || out->bytes > walk->size - body) continue;
            out->offset = walk->at + i;
            walk->at = body + out->bytes;
            walk->passed += i;
            return true;
        }
        walk->at += heads;
        walk->passed += heads;
    }
}

/* Reads a record's head and body. Errors as for cr_files_read_all. */
static enum cr_err read_body(const struct cr_files *io, int fd, struct place place, uint8_t *out)
{
    uint8_t head[HEAD_BYTES];
    enum cr_err err = cr_files_read_all(io, fd, head, sizeof head, place.offset);
    if (err == CR_OK) err = cr_files_read_all(io, fd, out, place.bytes, place.offset + HEAD_BYTES);
    if (err != CR_OK) return err;
    return check_of(head, 16, out, place.bytes) == cr_load_le(head + 16, 8) ? CR_OK
                                                                            : CR_ERR_CORRUPT;
}

/* ---- finding them at a start ---- */

/* False: out of memory. */
static bool take(struct cr_epochs *e, const struct cr_epochs_record *record)
{
    const struct place place = place_of(record);
    struct index *index = record->kind == CR_EPOCHS_KEY ? &e->keys : &e->certs;
    e->end = cr_epochs_record_end(record);
    if (is_summary(record))
        return insert(&e->summaries, e->summaries.count, record->number, &place);
    return record->kind == CR_EPOCHS_KEPT || insert(index, index->count, record->number, &place);
}

static int compare_indexed(const void *left, const void *right)
{
    const struct indexed *a = left, *b = right;
    if (a->number != b->number) return a->number < b->number ? -1 : 1;
    return (a->place.offset > b->place.offset) - (a->place.offset < b->place.offset);
}

/* Of two records of an epoch, the later one counts. */
static void sort_certs(struct index *certs)
{
    size_t count = 1;
    while (count < certs->count && certs->items[count - 1].number < certs->items[count].number)
        count++;
    if (count >= certs->count) return;
    qsort(certs->items, certs->count, sizeof *certs->items, compare_indexed);
    count = 0;
    for (size_t i = 0; i < certs->count; i++) {
        if (count > 0 && certs->items[count - 1].number == certs->items[i].number) count--;
        certs->items[count++] = certs->items[i];
    }
    certs->count = count;
}

/* Takes the blocks that are intact, and none if the last of them does not fit the file. */
static void load_places(struct cr_epochs *e, uint64_t size)
{
    uint8_t bytes[CR_PLACES_BYTES], head[HEAD_BYTES], last_head[HEAD_BYTES];
    struct cr_places block;
    uint64_t last = 0;
    bool fits = true;
    const int fd = cr_files_open(e->io, CR_NO_FOLDER, e->places_path, O_RDONLY);
    if (fd < 0) return;
    while (fits &&
           cr_files_read_all(e->io, fd, bytes, sizeof bytes, e->places.blocks * sizeof bytes) ==
               CR_OK &&
           cr_places_decode(bytes, &block) && block.file == e->places.file &&
           block.from == e->end) {
        for (uint32_t i = 0; fits && i < CR_PLACES_RECORDS; i++)
            fits = take(e, &block.records[i]);
        last = block.records[CR_PLACES_RECORDS - 1].offset;
        memcpy(last_head, block.last_head, sizeof last_head);
        e->places.blocks++;
    }
    cr_files_close(e->io, fd);
    fits = fits && e->places.blocks > 0 && e->end <= size &&
           cr_files_read_all(e->io, e->fd, head, sizeof head, last) == CR_OK &&
           memcmp(head, last_head, sizeof head) == 0;
    if (!fits) e->end = e->places.blocks = e->certs.count = e->keys.count = e->summaries.count = 0;
    e->places.end = e->end;
}

/* Torn writes are at the end, so bodies are checked only there. A damaged record is left in place
 * if a valid one follows. */
static enum cr_err scan(struct cr_epochs *e, const char *path, struct cr_store_failure *failure)
{
    struct walk walk;
    struct cr_epochs_record record;
    if (!begin_walk(&walk, e->io, e->fd) ||
        e->io->identify(e->io->context, e->fd, &e->places.file) != 0)
        return cr_store_fail_errno(failure, "look at", path);
    load_places(e, walk.size);
    walk.at = e->end;
    uint8_t *body = malloc(CR_EPOCH_CERT_BYTES_MAX);
    bool enough = body != NULL;
    while (enough && !walk.failed && find_record(&walk, &record)) {
        const bool is_tail = walk.size - record.offset <= TAIL_BYTES;
        const enum cr_err err = is_tail ? read_body(e->io, e->fd, place_of(&record), body) : CR_OK;
        walk.failed = err == CR_ERR_UNAVAILABLE;
        if (err == CR_OK) enough = take(e, &record);
    }
    free(body);
    if (!enough) return cr_store_fail(failure, CR_ERR_FULL, "memory is out");
    if (walk.failed) return cr_store_fail_errno(failure, "read", path);
    sort_certs(&e->certs);
    sort_certs(&e->summaries);
    if (e->io->resize(e->io->context, e->fd, e->end) < 0)
        return cr_store_fail_errno(failure, "cut", path);
    /* The last process may have been killed between a write and its sync. */
    if (e->end > 0 && !cr_files_sync(e->io, e->fd))
        return cr_store_fail_errno(failure, "sync", path);
    return CR_OK;
}

/* Without a sync: what is lost is made again. */
static bool append_places(const struct cr_epochs *e, const struct cr_places *block)
{
    uint8_t bytes[CR_PLACES_BYTES];
    const uint64_t at = e->places.blocks * sizeof bytes;
    const int fd = cr_files_open(e->io, CR_NO_FOLDER, e->places_path, O_WRONLY | O_CREAT);
    if (fd < 0) return false;
    cr_places_encode(block, bytes);
    const bool is_written = e->io->resize(e->io->context, fd, at) == 0 &&
                            cr_files_write(e->io, fd, bytes, sizeof bytes, at);
    cr_files_close(e->io, fd);
    return is_written;
}

bool cr_epochs_note_places(struct cr_epochs *e)
{
    struct cr_places block = {.file = e->places.file, .from = e->places.end};
    const struct cr_epochs_record *last = &block.records[CR_PLACES_RECORDS - 1];
    pthread_mutex_lock(&e->lock);
    struct walk walk = {.io = e->io, .fd = e->fd, .size = e->end, .at = block.from};
    pthread_mutex_unlock(&e->lock);
    if (walk.size < cr_max(e->places.due, block.from + TAIL_BYTES)) return false;
    e->places.due = walk.size + PLACES_PAUSE_BYTES;
    for (uint32_t i = 0; i < CR_PLACES_RECORDS; i++)
        if (!find_record(&walk, &block.records[i]) || walk.size - walk.at < TAIL_BYTES)
            return false;
    if (cr_files_read_all(e->io, e->fd, block.last_head, HEAD_BYTES, last->offset) != CR_OK ||
        !append_places(e, &block))
        return false;
    e->places.blocks++;
    e->places.end = walk.at;
    e->places.due = 0;
    return true;
}

/* ---- reading and adding ---- */

static struct place find(struct cr_epochs *e, const struct index *index, uint64_t epoch)
{
    struct place place = {0};
    pthread_mutex_lock(&e->lock);
    const struct place *known = find_place(index, epoch);
    if (known) place = *known;
    pthread_mutex_unlock(&e->lock);
    return place;
}

bool cr_epochs_has(struct cr_epochs *e, uint64_t epoch)
{
    return find(e, &e->certs, epoch).bytes > 0;
}

uint64_t cr_epochs_latest(struct cr_epochs *e, uint64_t epoch_max)
{
    pthread_mutex_lock(&e->lock);
    size_t count = count_up_to(&e->certs, epoch_max);
    while (count > 0 && e->certs.items[count - 1].place.bytes == 0)
        count--;
    const uint64_t epoch = count > 0 ? e->certs.items[count - 1].number : 0;
    pthread_mutex_unlock(&e->lock);
    return epoch;
}

uint64_t cr_epochs_next(struct cr_epochs *e, uint64_t epoch)
{
    pthread_mutex_lock(&e->lock);
    size_t at = count_up_to(&e->certs, epoch);
    while (at < e->certs.count && e->certs.items[at].place.bytes == 0)
        at++;
    const uint64_t next = at < e->certs.count ? e->certs.items[at].number : 0;
    pthread_mutex_unlock(&e->lock);
    return next;
}

/* Marks a damaged certificate as missing, so that it can be fetched from peers. */
static void lose(struct cr_epochs *e, uint64_t epoch, const struct place *place)
{
    pthread_mutex_lock(&e->lock);
    struct place *now = find_place(&e->certs, epoch);
    if (now && now->offset == place->offset) *now = (struct place){0};
    pthread_mutex_unlock(&e->lock);
}

size_t cr_epochs_get(struct cr_epochs *e, uint64_t epoch, uint8_t *out)
{
    const struct place place = find(e, &e->certs, epoch);
    if (place.bytes == 0) return 0;
    const enum cr_err err = read_body(e->io, e->fd, place, out);
    if (err == CR_OK) return place.bytes;
    if (err == CR_ERR_CORRUPT) lose(e, epoch, &place);
    return 0;
}

/* Returns the place; one without bytes: the write has failed. Each record is durable before the
 * next is written. So a power loss can tear only the last record, and any other gap is damage. */
static struct place append(struct cr_epochs *e, const char magic[4], uint64_t number,
                           const uint8_t *bytes, size_t count)
{
    uint8_t head[HEAD_BYTES];
    CR_ASSERT(count > 0 && count <= CR_EPOCH_CERT_BYTES_MAX);
    memcpy(head, magic, 4);
    cr_store_le(head + 4, count, 4);
    cr_store_le(head + 8, number, 8);
    cr_store_le(head + 16, check_of(head, 16, bytes, count), 8);
    cr_store_le(head + 24, check_of(head, 24, NULL, 0), 8);
    pthread_mutex_lock(&e->append_lock);
    struct place place = {.offset = e->end};
    if (cr_files_write(e->io, e->fd, head, sizeof head, place.offset) &&
        cr_files_write(e->io, e->fd, bytes, count, place.offset + HEAD_BYTES) &&
        cr_files_sync(e->io, e->fd))
        place.bytes = (uint32_t)count;
    const int error = place.bytes > 0 ? 0 : errno;
    /* The rest of a failed write would look like damage. If this fails too, a start cuts it off. */
    if (place.bytes == 0) (void)e->io->resize(e->io->context, e->fd, place.offset);
    pthread_mutex_lock(&e->lock);
    if (place.bytes > 0) e->end += HEAD_BYTES + count;
    e->append_error = error;
    pthread_mutex_unlock(&e->lock);
    pthread_mutex_unlock(&e->append_lock);
    errno = error;
    return place;
}

enum cr_err cr_epochs_last_append(struct cr_epochs *e, struct cr_store_failure *failure)
{
    pthread_mutex_lock(&e->lock);
    const int error = e->append_error;
    pthread_mutex_unlock(&e->lock);
    errno = error;
    return error == 0 ? CR_OK : cr_store_fail_errno(failure, "write", e->certs_path);
}

bool cr_epochs_put(struct cr_epochs *e, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    const struct place place = append(e, cert_magic, epoch, bytes, count);
    if (place.bytes == 0) return false;
    pthread_mutex_lock(&e->lock);
    const bool noted = note(&e->certs, epoch, &place);
    pthread_mutex_unlock(&e->lock);
    return noted;
}

bool cr_epochs_keep(struct cr_epochs *e, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    return append(e, kept_magic, epoch, bytes, count).bytes > 0;
}

/* ---- summaries ---- */

bool cr_epochs_has_summary(struct cr_epochs *e, uint64_t epoch)
{
    return find(e, &e->summaries, epoch).bytes > 0;
}

bool cr_epochs_get_summary(struct cr_epochs *e, const struct cr_epoch *epoch,
                           struct cr_summary *out)
{
    uint8_t bytes[CR_EPOCHS_SUMMARY_BYTES];
    const uint8_t *summary = bytes + CR_EPOCH_CERT_HEAD_BYTES;
    const struct place place = find(e, &e->summaries, epoch->number);
    if (place.bytes == 0 || read_body(e->io, e->fd, place, bytes) != CR_OK) return false;
    const struct cr_hash digest = cr_hash_of(summary, CR_SUMMARY_BYTES);
    return cr_hash_equal(&digest, &epoch->effects_digest) &&
           cr_summary_decode(summary, CR_SUMMARY_BYTES, out) == CR_OK;
}

bool cr_epochs_put_summary(struct cr_epochs *e, const struct cr_epoch *epoch,
                           const struct cr_summary *summary)
{
    uint8_t bytes[CR_EPOCHS_SUMMARY_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_epoch_cert_write(&writer,
                        &(struct cr_epoch_cert){.epoch = *epoch, .votes = (const uint8_t *)""});
    cr_summary_encode(summary, bytes + CR_EPOCH_CERT_HEAD_BYTES);
    const struct place place = append(e, kept_magic, epoch->number, bytes, sizeof bytes);
    if (place.bytes == 0) return false;
    pthread_mutex_lock(&e->lock);
    const bool noted = note(&e->summaries, epoch->number, &place);
    pthread_mutex_unlock(&e->lock);
    return noted;
}

/* ---- cosigner keys ---- */

uint32_t cr_epochs_keys_count(struct cr_epochs *e)
{
    pthread_mutex_lock(&e->lock);
    const size_t count = e->keys.count;
    pthread_mutex_unlock(&e->lock);
    return (uint32_t)count;
}

static struct indexed find_key(struct cr_epochs *e, uint32_t number)
{
    pthread_mutex_lock(&e->lock);
    CR_ASSERT(number < e->keys.count);
    const struct indexed key = e->keys.items[number];
    pthread_mutex_unlock(&e->lock);
    return key;
}

uint32_t cr_epochs_key_seat(struct cr_epochs *e, uint32_t number)
{
    return (uint16_t)find_key(e, number).number;
}

bool cr_epochs_get_key(struct cr_epochs *e, uint32_t number, struct cr_kept_key *out)
{
    const struct indexed key = find_key(e, number);
    out->seat = (uint16_t)key.number;
    out->source = (uint16_t)(key.number >> 16);
    return read_body(e->io, e->fd, key.place, (uint8_t *)&out->endorsement) == CR_OK;
}

bool cr_epochs_put_key(struct cr_epochs *e, const struct cr_kept_key *key)
{
    const uint64_t number = key->seat | key->source << 16;
    const struct place place =
        append(e, key_magic, number, (const uint8_t *)&key->endorsement, sizeof key->endorsement);
    if (place.bytes == 0) return false;
    pthread_mutex_lock(&e->lock);
    const bool noted = insert(&e->keys, e->keys.count, number, &place);
    pthread_mutex_unlock(&e->lock);
    return noted;
}

/* ---- our votes ---- */

static enum cr_err read_vote(struct cr_epochs *e, struct cr_store_failure *failure)
{
    uint8_t bytes[VOTE_BYTES];
    const int fd = cr_files_open(e->io, CR_NO_FOLDER, e->vote_path, O_RDONLY);
    if (fd < 0 && errno == ENOENT) return CR_OK;
    if (fd < 0) return cr_store_fail_errno(failure, "open", e->vote_path);
    const ssize_t count = cr_files_read(e->io, fd, bytes, sizeof bytes, 0);
    cr_files_close(e->io, fd);
    if (count < 0 && cr_files_is_obstacle(errno))
        return cr_store_fail_errno(failure, "read", e->vote_path);
    if (count != VOTE_BYTES || memcmp(bytes, vote_magic, sizeof vote_magic) != 0 ||
        check_of(bytes, VOTE_BYTES - 8, bytes, 0) != cr_load_le(bytes + VOTE_BYTES - 8, 8)) {
        return cr_store_fail(failure, CR_ERR_CORRUPT,
                             "'%s' is damaged: what this key signed last about the end of an "
                             "epoch is not known; run 'creto repair', the next vote makes it again",
                             e->vote_path);
    }
    e->voted_epoch = cr_load_le(bytes + 8, 8);
    memcpy(e->voted_origin.bytes, bytes + 16, CR_HASH_BYTES);
    return CR_OK;
}

enum cr_err cr_epochs_read_vote(const char *vote_path, uint64_t *epoch,
                                struct cr_store_failure *failure)
{
    return cr_epochs_read_vote_with(&cr_files_system, vote_path, epoch, failure);
}

enum cr_err cr_epochs_read_vote_with(const struct cr_files *io, const char *vote_path,
                                     uint64_t *epoch, struct cr_store_failure *failure)
{
    struct cr_epochs e = {.io = io};
    /* Opening checks the length. */
    (void)snprintf(e.vote_path, sizeof e.vote_path, "%s", vote_path);
    const enum cr_err err = read_vote(&e, failure);
    *epoch = e.voted_epoch;
    return err;
}

/* It does not truncate the file, which thus keeps its space. */
static bool write_vote_file(const struct cr_files *io, const char *path, int flags,
                            const uint8_t bytes[VOTE_BYTES])
{
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_WRONLY | flags);
    if (fd < 0) return false;
    const bool written = cr_files_write(io, fd, bytes, VOTE_BYTES, 0) && cr_files_sync(io, fd);
    cr_files_close(io, fd);
    return written;
}

static void name_spare_vote(const char *vote_path, char out[SPARE_PATH_BYTES])
{
    (void)snprintf(out, SPARE_PATH_BYTES, "%s.new", vote_path);
}

static bool reserve_vote(const struct cr_files *io, const char *vote_path)
{
    static const uint8_t zeros[VOTE_BYTES];
    char spare[SPARE_PATH_BYTES];
    name_spare_vote(vote_path, spare);
    return cr_files_has(io, CR_NO_FOLDER, vote_path) || write_vote_file(io, spare, O_CREAT, zeros);
}

void cr_epochs_reserve_vote(struct cr_epochs *e)
{
    if (!e->has_spare_vote) e->has_spare_vote = reserve_vote(e->io, e->vote_path);
}

void cr_epochs_reserve_vote_at(const char *vote_path)
{
    (void)reserve_vote(&cr_files_system, vote_path);
}

/* Writes a spare file and renames it, so the old or the new record is always intact. On a full disk
 * it overwrites the old record instead, which lies within one sector. */
static bool write_vote(struct cr_epochs *e, uint64_t epoch, const struct cr_hash *origin)
{
    const struct cr_files *io = e->io;
    uint8_t bytes[VOTE_BYTES];
    char spare[SPARE_PATH_BYTES];
    name_spare_vote(e->vote_path, spare);
    memcpy(bytes, vote_magic, sizeof vote_magic);
    cr_store_le(bytes + 8, epoch, 8);
    memcpy(bytes + 16, origin->bytes, CR_HASH_BYTES);
    cr_store_le(bytes + VOTE_BYTES - 8, check_of(bytes, VOTE_BYTES - 8, bytes, 0), 8);
    bool written = write_vote_file(io, spare, O_CREAT, bytes) &&
                   io->rename(io->context, CR_NO_FOLDER, spare, e->vote_path) == 0;
    const int error = errno;
    if (!written && (error == ENOSPC || error == EDQUOT)) {
        written = write_vote_file(io, e->vote_path, 0, bytes);
        if (!written && errno == ENOENT) errno = error;
    }
    return written && cr_files_sync_parent(io, e->vote_path);
}

bool cr_epochs_may_sign(struct cr_epochs *e, uint64_t epoch, const struct cr_hash *origin)
{
    if (epoch == e->voted_epoch) return cr_hash_equal(origin, &e->voted_origin);
    if (epoch < e->voted_epoch || !write_vote(e, epoch, origin)) return false;
    e->voted_epoch = epoch;
    e->voted_origin = *origin;
    return true;
}

enum cr_err cr_epochs_explain_refusal(const struct cr_epochs *e, uint64_t epoch,
                                      struct cr_store_failure *failure)
{
    if (epoch <= e->voted_epoch) return CR_ERR_EXISTS;
    return cr_store_fail_errno(failure, "write", e->vote_path);
}

enum cr_err cr_epochs_record_vote(const char *vote_path, uint64_t epoch,
                                  const struct cr_hash *origin, struct cr_store_failure *failure)
{
    struct cr_epochs e = {.io = &cr_files_system};
    (void)snprintf(e.vote_path, sizeof e.vote_path, "%s", vote_path);
    const enum cr_err err = read_vote(&e, failure);
    if (err != CR_OK || cr_epochs_may_sign(&e, epoch, origin)) return err;
    return cr_epochs_explain_refusal(&e, epoch, failure);
}

/* ---- surveys ---- */

static bool visit_record(struct walk *walk, const struct cr_epochs_record *record, uint8_t *body,
                         cr_epochs_visit *visit, void *context, bool *go_on)
{
    struct cr_epoch_cert cert;
    struct cr_reader reader = cr_reader_of(body, record->bytes);
    const enum cr_err err = read_body(walk->io, walk->fd, place_of(record), body);
    if (err == CR_ERR_UNAVAILABLE) walk->failed = true;
    if (err != CR_OK) return false;
    if (record->kind == CR_EPOCHS_KEY || is_summary(record)) return true;
    if (cr_epoch_cert_read(&reader, &cert) != CR_OK) return false;
    *go_on = visit(context, &cert);
    return true;
}

enum cr_err cr_epochs_survey(const char *path, cr_epochs_visit *visit, void *context,
                             struct cr_epochs_survey *out, struct cr_store_failure *failure)
{
    return cr_epochs_survey_with(&cr_files_system, path, visit, context, out, failure);
}

/* NOLINTNEXTLINE(readability-function-size): the arguments of the function above, and the disk */
enum cr_err cr_epochs_survey_with(const struct cr_files *io, const char *path,
                                  cr_epochs_visit *visit, void *context,
                                  struct cr_epochs_survey *out, struct cr_store_failure *failure)
{
    struct walk walk;
    struct cr_epochs_record record;
    *out = (struct cr_epochs_survey){0};
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY);
    if (fd < 0 && errno == ENOENT) return CR_OK;
    if (fd < 0) return cr_store_fail_errno(failure, "open", path);
    enum cr_err err = CR_OK;
    uint8_t *body = malloc(CR_EPOCH_CERT_BYTES_MAX);
    if (!body) err = cr_store_fail(failure, CR_ERR_FULL, "memory is out");
    if (err == CR_OK && !begin_walk(&walk, io, fd))
        err = cr_store_fail_errno(failure, "look at", path);
    bool go_on = err == CR_OK;
    while (go_on && !walk.failed && find_record(&walk, &record)) {
        const bool whole = visit_record(&walk, &record, body, visit, context, &go_on);
        out->records += whole;
        if (!whole) out->damaged_bytes += HEAD_BYTES + record.bytes;
    }
    if (err == CR_OK) out->damaged_bytes += walk.passed;
    if (err == CR_OK && walk.failed) err = cr_store_fail_errno(failure, "read", path);
    free(body);
    cr_files_close(io, fd);
    return err;
}

enum cr_err cr_epochs_each_record(const struct cr_files *io, int fd, cr_epochs_each *each,
                                  void *context)
{
    return cr_epochs_each_record_from(io, fd, &(uint64_t){0}, each, context);
}

enum cr_err cr_epochs_each_record_from(const struct cr_files *io, int fd, uint64_t *at,
                                       cr_epochs_each *each, void *context)
{
    struct walk walk;
    struct cr_epochs_record record;
    if (!begin_walk(&walk, io, fd)) return CR_ERR_IO;
    walk.at = cr_min(*at, walk.size);
    uint8_t *bytes = malloc(HEAD_BYTES + CR_EPOCH_CERT_BYTES_MAX);
    if (!bytes) return CR_ERR_FULL;
    while (!walk.failed && find_record(&walk, &record)) {
        enum cr_err err = read_body(io, fd, place_of(&record), bytes + HEAD_BYTES);
        if (err == CR_OK) err = cr_files_read_all(io, fd, bytes, HEAD_BYTES, record.offset);
        walk.failed = err == CR_ERR_UNAVAILABLE;
        *at = record.offset;
        if (err == CR_OK && !each(context, bytes, HEAD_BYTES + record.bytes)) break;
    }
    free(bytes);
    return walk.failed ? CR_ERR_IO : CR_OK;
}

enum cr_epochs_kind cr_epochs_record_kind(const uint8_t *record)
{
    if (memcmp(record, key_magic, sizeof key_magic) == 0) return CR_EPOCHS_KEY;
    return memcmp(record, cert_magic, sizeof cert_magic) == 0 ? CR_EPOCHS_CERTIFICATE
                                                              : CR_EPOCHS_KEPT;
}

bool cr_epochs_record_cert(const uint8_t *record, size_t count, struct cr_epoch_cert *out)
{
    struct cr_reader reader = cr_reader_of(record + HEAD_BYTES, count - HEAD_BYTES);
    return memcmp(record, cert_magic, sizeof cert_magic) == 0 &&
           cr_epoch_cert_read(&reader, out) == CR_OK;
}

/* ---- opening ---- */

enum cr_err cr_epochs_open(const char *certs_path, const char *vote_path, struct cr_epochs **out,
                           struct cr_store_failure *failure)
{
    return cr_epochs_open_with(&cr_files_system, certs_path, vote_path, out, failure);
}

enum cr_err cr_epochs_open_with(const struct cr_files *io, const char *certs_path,
                                const char *vote_path, struct cr_epochs **out,
                                struct cr_store_failure *failure)
{
    struct cr_epochs *e = calloc(1, sizeof *e);
    if (!e) return cr_store_fail(failure, CR_ERR_FULL, "memory is out");
    e->io = io;
    (void)snprintf(e->certs_path, sizeof e->certs_path, "%s", certs_path);
    pthread_mutex_init(&e->append_lock, NULL);
    pthread_mutex_init(&e->lock, NULL);
    e->fd = cr_files_open(io, CR_NO_FOLDER, certs_path, O_RDWR | O_CREAT);
    enum cr_err err = CR_OK;
    if (snprintf(e->vote_path, sizeof e->vote_path, "%s", vote_path) >= PATH_BYTES_MAX)
        err = cr_store_fail(failure, CR_ERR_CONFIG, "the path '%.200s...' is too long", vote_path);
    if (snprintf(e->places_path, sizeof e->places_path, "%s.places", certs_path) >= PATH_BYTES_MAX)
        err = cr_store_fail(failure, CR_ERR_CONFIG, "the path '%.200s...' is too long", certs_path);
    if (err == CR_OK && e->fd < 0) err = cr_store_fail_errno(failure, "open", certs_path);
    if (err == CR_OK) err = scan(e, certs_path, failure);
    if (err == CR_OK && e->end == 0 && !cr_files_sync_parent(io, certs_path) && errno != EINVAL)
        err = cr_store_fail_errno(failure, "sync the folder of", certs_path);
    if (err == CR_OK) err = read_vote(e, failure);
    if (err == CR_OK) {
        *out = e;
        return CR_OK;
    }
    cr_epochs_close(e);
    return err;
}

void cr_epochs_close(struct cr_epochs *e)
{
    if (!e) return;
    if (e->fd >= 0) cr_files_close(e->io, e->fd);
    pthread_mutex_destroy(&e->append_lock);
    pthread_mutex_destroy(&e->lock);
    free(e->certs.items);
    free(e->keys.items);
    free(e->summaries.items);
    free(e);
}
