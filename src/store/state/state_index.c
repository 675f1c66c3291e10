/* SPDX-License-Identifier: Apache-2.0 */
/* state_index.c: the index of the state as a file, "<commit>.tree": the tree as it is in memory,
 * records of what else is only in memory, and a trailer with their offsets (docs/spec/state.md). A
 * start reads the newest one, and then what was written since. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/summary.h"
#include "ledger/tree/tree_save.h"
#include "store/direct_buffer.h"
#include "store/state/aside.h"
#include "store/state/state_internal.h"
#include "wire/cursor.h"

enum {
    VERSION = 3,
    HEADER_BYTES = 128,
    END_BYTES = 8 + 8 + 8 + 4 + 4 + CR_BATCH_CHECK_BYTES + CR_HASH_BYTES,
    BUFFER_BYTES = 1024 * 1024,
    STEP_BYTES = 8 * BUFFER_BYTES, /* between two syncs of a large tree */
    KEPT = 2,
};
static const uint8_t magic[8] = {'C', 'R', 'E', 'T', 'O', 'T', 'R', 'E'};

/* Beyond this many bytes an index stays out of the page cache. */
static uint64_t cached_bytes(const struct cr_state_db *db)
{
    return cr_max(2 * (uint64_t)db->options.file_bytes, BUFFER_BYTES);
}

/* ---- saving ---- */

struct cr_index_file {
    const struct cr_files *io;
    int folder, fd;
    bool has_name;                  /* it is complete, and renamed */
    uint64_t at;                    /* offset of `buffer` in the file */
    _Atomic uint64_t *saving_bytes; /* the state's */
    uint32_t buffered;
    uint64_t paced_from;
    uint64_t records_at, root; /* once the tree is written */
    struct cr_hasher hasher;
    _Alignas(CR_FILES_DIRECT_BYTES) uint8_t buffer[BUFFER_BYTES];
};

/* Left to the kernel, a large index would fill the queue of the disk, where the syncs of the log
 * wait behind it, and the page cache, where entries are needed. Some file systems
 * have no direct writes, so the pages are dropped, too. */
static bool pace(const struct cr_index_file *save)
{
    const struct cr_files *io = save->io;
    io->direct(io->context, save->fd, true);
    io->push(io->context, save->fd, save->at - BUFFER_BYTES, BUFFER_BYTES);
    return save->at % STEP_BYTES != 0 || cr_files_settle(io, save->fd);
}

/* A direct write is refused if the file system has larger blocks, or a limit on the size of files
 * cuts it. The second attempt succeeds, or tells the real reason. */
static bool write_buffer(const struct cr_index_file *save)
{
    const struct cr_files *io = save->io;
    if (cr_files_write(io, save->fd, save->buffer, save->buffered, save->at)) return true;
    if (errno != EINVAL) return false;
    io->direct(io->context, save->fd, false);
    return cr_files_write(io, save->fd, save->buffer, save->buffered, save->at);
}

static bool flush(struct cr_index_file *save)
{
    if (!write_buffer(save)) return false;
    cr_hasher_add(&save->hasher, save->buffer, save->buffered);
    save->at += save->buffered;
    save->buffered = 0;
    atomic_store_explicit(save->saving_bytes, save->at, memory_order_relaxed);
    if (save->at >= save->paced_from) return pace(save);
    /* The disk works while the rest of the tree is copied. */
    if (save->records_at == 0)
        save->io->push(save->io->context, save->fd, save->at - BUFFER_BYTES, BUFFER_BYTES);
    return true;
}

static bool write_bytes(void *context, const void *bytes, size_t count)
{
    struct cr_index_file *save = context;
    const uint8_t *from = bytes;
    while (count > 0) {
        const size_t room = BUFFER_BYTES - save->buffered;
        const size_t part = count < room ? count : room;
        memcpy(save->buffer + save->buffered, from, part);
        save->buffered += (uint32_t)part;
        from += part;
        count -= part;
        if (save->buffered == BUFFER_BYTES && !flush(save)) return false;
    }
    return true;
}

static bool write_record(struct cr_index_file *save, enum cr_batch_kind kind, const uint8_t *key,
                         uint32_t key_bytes, const uint8_t *value, uint32_t value_bytes)
{
    uint8_t bytes[64 + CR_HEAD_ROW_BYTES_MAX];
    const struct cr_batch_record record = {.kind = kind,
                                           .key = key,
                                           .key_bytes = key_bytes,
                                           .value = value,
                                           .value_bytes = value_bytes};
    const uint32_t count = cr_batch_record_bytes(key_bytes, value_bytes);
    CR_ASSERT(count <= sizeof bytes);
    cr_batch_record_write(&record, bytes);
    return write_bytes(save, bytes, count);
}

static bool write_expiry(void *context, uint64_t commit, const struct cr_hash *key)
{
    uint8_t bytes[8];
    cr_store_le(bytes, commit, sizeof bytes);
    return write_record(context, CR_BATCH_EXPIRY, key->bytes, sizeof key->bytes, bytes,
                        sizeof bytes);
}

static bool write_buckets(struct cr_index_file *save, const struct cr_state_capture *capture)
{
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++) {
        const uint8_t key[2] = {(uint8_t)(bucket >> 8), (uint8_t)bucket};
        if (cr_bucket_set_has(&capture->has_digest, bucket) &&
            !write_record(save, CR_BATCH_ROW, key, sizeof key, capture->digests[bucket].bytes,
                          CR_HASH_BYTES))
            return false;
    }
    return true;
}

static bool write_live(struct cr_index_file *save, const struct cr_state_capture *capture)
{
    for (uint32_t file = capture->first_file; file <= capture->point.file; file++) {
        const uint64_t live = capture->live[file % CR_STATE_FILES_MAX];
        uint8_t key[4], value[8];
        cr_store_le(key, file, sizeof key);
        cr_store_le(value, live, sizeof value);
        if (live > 0 && !write_record(save, CR_BATCH_ROW, key, sizeof key, value, sizeof value))
            return false;
    }
    return true;
}

static bool write_newest_run(struct cr_index_file *save, struct cr_rows *rows)
{
    uint8_t key[1] = {0}, value[4];
    cr_store_le(value, cr_rows_newest_run(rows), sizeof value);
    return write_record(save, CR_BATCH_ROW, key, sizeof key, value, sizeof value);
}

static bool write_tree(const struct cr_state_db *db, const struct cr_tree_view *view,
                       struct cr_index_file *save)
{
    uint8_t header[HEADER_BYTES] = {0};
    struct cr_tree_sink sink = {.context = save, .write = write_bytes, .at = HEADER_BYTES};
    struct cr_writer cursor = cr_writer_of(header, sizeof header);
    cr_write_bytes(&cursor, magic, sizeof magic);
    cr_write_le(&cursor, VERSION, 8);
    cr_write_hash(&cursor, &db->genesis_id);
    if (!write_bytes(save, header, sizeof header) ||
        !cr_tree_save(db->tree, view, &sink, &save->root))
        return false;
    save->records_at = sink.at;
    save->paced_from = UINT64_MAX; /* expiries are written under a lock that executions need */
    save->io->direct(save->io->context, save->fd, false);
    return true;
}

static bool write_rest(struct cr_state_db *db, const struct cr_state_capture *capture,
                       struct cr_index_file *save)
{
    uint8_t head[CR_HEAD_ROW_BYTES_MAX], end[END_BYTES];
    if (!cr_expiries_save(db->expiries, write_expiry, save) || !write_buckets(save, capture) ||
        !write_live(save, capture) || !write_newest_run(save, db->rows) ||
        !write_record(save, CR_BATCH_HEAD, head, 0, head, cr_row_encode_head(&capture->head, head)))
        return false;
    struct cr_writer cursor = cr_writer_of(end, sizeof end);
    cr_write_le(&cursor, save->records_at, 8);
    cr_write_le(&cursor, save->root, 8);
    cr_write_le(&cursor, capture->entries, 8);
    cr_write_le(&cursor, capture->point.file, 4);
    cr_write_le(&cursor, capture->point.offset, 4);
    cr_write_bytes(&cursor, capture->point.check, CR_BATCH_CHECK_BYTES);
    if (!write_bytes(save, end, cursor.position) || !flush(save)) return false;
    const struct cr_hash check = cr_hasher_end(&save->hasher);
    return write_bytes(save, check.bytes, sizeof check.bytes) && flush(save);
}

static enum cr_err cannot_save(const struct cr_state_db *db, struct cr_store_failure *failure)
{
    return cr_store_fail_errno(failure, "save the index of the state in", db->path);
}

void cr_state_index_close(struct cr_index_file *file)
{
    if (file == NULL) return;
    if (file->fd >= 0) cr_files_close(file->io, file->fd);
    if (!file->has_name) (void)cr_files_remove(file->io, file->folder, CR_STATE_SAVING);
    atomic_store_explicit(file->saving_bytes, 0, memory_order_relaxed);
    cr_direct_buffer_free(file);
}

struct cr_index_file *cr_state_index_begin(struct cr_state_db *db,
                                           const struct cr_state_capture *capture,
                                           struct cr_store_failure *failure)
{
    struct cr_index_file *file = cr_direct_buffer_new(sizeof *file);
    if (file == NULL) {
        (void)cr_store_fail(failure, CR_ERR_FULL, "out of memory");
        return NULL;
    }
    memset(file, 0, offsetof(struct cr_index_file, buffer));
    file->io = db->options.io;
    file->folder = db->folder;
    file->saving_bytes = &db->saving_bytes;
    file->paced_from = cached_bytes(db);
    cr_hasher_init(&file->hasher);
    file->fd = cr_files_open(file->io, db->folder, CR_STATE_SAVING, O_RDWR | O_CREAT | O_TRUNC);
    if (file->fd >= 0 && write_tree(db, &capture->view, file)) return file;
    (void)cannot_save(db, failure);
    cr_state_index_close(file);
    return NULL;
}

enum cr_err cr_state_index_end(struct cr_state_db *db, const struct cr_state_capture *capture,
                               struct cr_index_file *file, struct cr_store_failure *failure)
{
    const struct cr_files *io = file->io;
    const struct cr_save_name name = cr_save_name(capture->head.index, CR_STATE_SAVE);
    if (!write_rest(db, capture, file) || !cr_files_sync(io, file->fd) ||
        io->rename(io->context, db->folder, CR_STATE_SAVING, name.text) != 0 ||
        !cr_files_sync_folder(io, db->folder))
        return cannot_save(db, failure);
    file->has_name = true;
    atomic_store_explicit(&db->index_bytes, file->at, memory_order_relaxed);
    cr_saves_retire(db, CR_STATE_SAVE, KEPT);
    return CR_OK;
}

/* ---- loading ---- */

static bool has_memory(struct cr_state_db *db, bool has)
{
    if (!has) cr_state_hinder(db, CR_ERR_FULL);
    return has;
}

/* A record of a save, or of an execution that followed it. */
static bool apply_record(void *context, uint64_t place, const struct cr_batch_record *record)
{
    struct cr_state_db *db = context;
    struct cr_hash key;
    const struct cr_state_value value = {.bytes = record->value, .count = record->value_bytes};
    const bool has_key = record->key_bytes == CR_HASH_BYTES;
    if (has_key) memcpy(key.bytes, record->key, CR_HASH_BYTES);
    switch (record->kind) {
    case CR_BATCH_ENTRY:
    case CR_BATCH_ERASED:
        if (!has_key || value.count > CR_BATCH_RECORD_BYTES_MAX - CR_STATE_TAG_BYTES) return false;
        if (!has_memory(db, cr_state_make_room(db, 0))) return false;
        cr_state_replay_add(db, place, record);
        db->buckets.since[cr_state_bucket(&key)] = 0;
        return true;
    case CR_BATCH_EXPIRY:
        return has_key && value.count == 8 &&
               has_memory(db, cr_expiries_put(db->expiries, cr_load_le(value.bytes, 8), &key));
    case CR_BATCH_ROW: return has_memory(db, cr_rows_put(db->rows, record));
    case CR_BATCH_HEAD:
        cr_state_replay_flush(db);
        cr_state_space_end(db, true);
        db->has_head = cr_row_decode_head(&value, &db->head);
        return db->has_head;
    case CR_BATCH_KINDS: break;
    }
    return false;
}

/* A row with a number as its key: the newest run, the live bytes of a file, or a bucket digest. */
static bool apply_number(struct cr_state_db *db, const struct cr_batch_record *record)
{
    if (record->key_bytes == 1 && record->value_bytes == 4) {
        if (!db->rows_dropped && cr_rows_newest_run(db->rows) < cr_load_le(record->value, 4))
            cr_state_db_condemn(db);
        return true;
    }
    if (record->key_bytes == 4 && record->value_bytes == 8) {
        const uint64_t live = cr_load_le(record->value, 8);
        db->space.live[cr_load_le(record->key, 4) % CR_STATE_FILES_MAX] = live;
        db->space.live_total += live;
        return true;
    }
    if (record->key_bytes != 2 || record->value_bytes != CR_HASH_BYTES) return false;
    const uint32_t bucket = (uint32_t)record->key[0] << 8 | record->key[1];
    if (bucket >= CR_BUCKETS) return false;
    memcpy(db->buckets.digests[bucket].bytes, record->value, CR_HASH_BYTES);
    db->buckets.since[bucket] = 1;
    return true;
}

static bool apply_saved(struct cr_state_db *db, const uint8_t *bytes, size_t count)
{
    for (size_t at = 0; at < count;) {
        struct cr_batch_record record;
        const uint32_t used = cr_batch_record_read(bytes + at, count - at, &record);
        if (used == 0) return false;
        at += used;
        if (record.kind == CR_BATCH_ROW ? !apply_number(db, &record)
                                        : !apply_record(db, 0, &record))
            return false;
    }
    return true;
}

struct end {
    uint64_t file_bytes, records_at, root, entries;
    struct cr_batch_point point;
};

/* Errors of this and the next functions are those of cr_files_read_all. */
static enum cr_err read_end(const struct cr_files *io, int fd, struct end *out)
{
    uint8_t bytes[END_BYTES];
    const int64_t size = fd < 0 ? -1 : cr_files_size(io, fd);
    if (size < 0 && cr_files_is_obstacle(errno)) return CR_ERR_UNAVAILABLE;
    if (size <= HEADER_BYTES + END_BYTES) return CR_ERR_CORRUPT;
    const enum cr_err err = cr_files_read_all(io, fd, bytes, END_BYTES, (uint64_t)size - END_BYTES);
    if (err != CR_OK) return err;
    struct cr_reader reader = cr_reader_of(bytes, END_BYTES);
    out->file_bytes = (uint64_t)size;
    out->records_at = cr_read_le(&reader, 8);
    out->root = cr_read_le(&reader, 8);
    out->entries = cr_read_le(&reader, 8);
    out->point.file = (uint32_t)cr_read_le(&reader, 4);
    out->point.offset = (uint32_t)cr_read_le(&reader, 4);
    memcpy(out->point.check, cr_read_bytes(&reader, CR_BATCH_CHECK_BYTES), CR_BATCH_CHECK_BYTES);
    if (out->records_at >= out->file_bytes - END_BYTES) return CR_ERR_CORRUPT;
    return out->records_at >= HEADER_BYTES ? CR_OK : CR_ERR_CORRUPT;
}

/* Each piece is hashed while the processor still has it. */
static enum cr_err read_nodes(const struct cr_state_db *db, int fd, uint8_t *nodes, uint64_t bytes,
                              struct cr_hasher *hasher)
{
    const struct cr_files *io = db->options.io;
    for (uint64_t at = 0; at < bytes; at += BUFFER_BYTES) {
        const size_t count = cr_min(bytes - at, BUFFER_BYTES);
        const enum cr_err err = cr_files_read_all(io, fd, nodes + at, count, at);
        if (err != CR_OK) return err;
        cr_hasher_add(hasher, nodes + at, count);
        if (at >= cached_bytes(db) && at % STEP_BYTES == 0) io->forget(io->context, fd, at);
    }
    return CR_OK;
}

/* Reads the tree into its memory, and the rest into `rest`, and checks all of it. */
static enum cr_err read_save(struct cr_state_db *db, int fd, uint64_t file_bytes, uint8_t *rest,
                             const struct end *end)
{
    uint8_t *nodes = cr_tree_load_begin(db->tree, end->records_at);
    const size_t rest_bytes = file_bytes - end->records_at;
    struct cr_hasher hasher;
    if (nodes == NULL || !cr_state_make_room(db, end->records_at)) return CR_ERR_FULL;
    cr_hasher_init(&hasher);
    enum cr_err err = read_nodes(db, fd, nodes, end->records_at, &hasher);
    if (err == CR_OK)
        err = cr_files_read_all(db->options.io, fd, rest, rest_bytes, end->records_at);
    if (err != CR_OK) return err;
    cr_hasher_add(&hasher, rest, rest_bytes - CR_HASH_BYTES);
    const struct cr_hash check = cr_hasher_end(&hasher);
    if (memcmp(check.bytes, rest + rest_bytes - CR_HASH_BYTES, CR_HASH_BYTES) != 0 ||
        memcmp(nodes, magic, sizeof magic) != 0 ||
        memcmp(nodes + 16, db->genesis_id.bytes, CR_HASH_BYTES) != 0)
        return CR_ERR_CORRUPT;
    const uint64_t version = cr_load_le(nodes + sizeof magic, 8);
    if (version > VERSION) return CR_ERR_VERSION;
    return version == VERSION ? CR_OK : CR_ERR_MISMATCH;
}

/* CR_ERR_CORRUPT: this save cannot be used. CR_ERR_FULL: out of memory. CR_ERR_VERSION: it is
 * too new. CR_ERR_MISMATCH: too old. */
static enum cr_err load_save(struct cr_state_db *db, uint64_t commit, struct cr_batch_point *point)
{
    struct end end = {0};
    const struct cr_files *io = db->options.io;
    const int fd =
        cr_files_open(io, db->folder, cr_save_name(commit, CR_STATE_SAVE).text, O_RDONLY);
    enum cr_err err = read_end(io, fd, &end);
    if (err == CR_OK && !cr_batch_files_has(db->files, end.point.file)) err = CR_ERR_CORRUPT;
    const uint64_t file_bytes = end.file_bytes;
    uint8_t *rest = err == CR_OK ? malloc(file_bytes - end.records_at) : NULL;
    if (err == CR_OK) err = rest != NULL ? read_save(db, fd, file_bytes, rest, &end) : CR_ERR_FULL;
    if (err == CR_OK) {
        cr_tree_load_end(db->tree, end.records_at, end.root, end.entries);
        const bool applied = apply_saved(db, rest, file_bytes - end.records_at - END_BYTES);
        err = applied ? CR_OK : CR_ERR_FULL; /* the hash matched, so only allocation can fail */
        atomic_store_explicit(&db->index_bytes, file_bytes, memory_order_relaxed);
        *point = end.point;
    } else {
        cr_tree_clear(db->tree);
    }
    free(rest);
    if (fd >= 0) cr_files_close(io, fd);
    return err;
}

/* Commit n has taken out the expiries of commit n - 1. */
static bool drop_expired(struct cr_state_db *db, uint64_t since)
{
    struct cr_hash keys[64];
    for (uint64_t commit = since; commit < db->head.index; commit++) {
        uint32_t count = 1;
        while (count > 0)
            if (!cr_expiries_take(db->expiries, commit, keys, CR_COUNT_OF(keys), &count))
                return false;
    }
    cr_expiries_keep(db->expiries);
    return true;
}

static enum cr_err explain(const struct cr_state_db *db, enum cr_err err,
                           struct cr_store_failure *failure)
{
    if (err == CR_OK) return err;
    if (err == CR_ERR_FULL) return cr_state_fail_memory(db, failure);
    if (err == CR_ERR_UNAVAILABLE) return cr_store_fail_errno(failure, "read files in", db->path);
    if (err == CR_ERR_VERSION) {
        return cr_store_fail(failure, err,
                             "the state in '%s' was written by a newer program; run that one",
                             db->path);
    }
    if (err == CR_ERR_MISMATCH) {
        return cr_store_fail(
            failure, CR_ERR_VERSION,
            "the snapshots in '%s' have an older format; if other validators keep running, "
            "run 'creto repair --set-aside state', else run the program that wrote it",
            db->path);
    }
    return cr_store_fail(failure, err, "an index in '%s' is damaged", db->path);
}

/* ---- what a save needs ---- */

static void note_file(struct cr_snapshot *snapshot, uint64_t file)
{
    snapshot->needs[file % CR_STATE_FILES_MAX / 8] |= (uint8_t)(1u << file % 8);
}

static bool describe_records(const uint8_t *bytes, size_t count, struct cr_snapshot *out)
{
    struct cr_batch_record record = {0};
    for (size_t at = 0, used; at < count; at += used) {
        used = cr_batch_record_read(bytes + at, count - at, &record);
        if (used == 0) return false;
        if (record.kind == CR_BATCH_ROW && record.key_bytes == 4)
            note_file(out, cr_load_le(record.key, 4));
        if (record.kind == CR_BATCH_ROW && record.key_bytes == 1 && record.value_bytes == 4)
            out->newest_run = (uint32_t)cr_load_le(record.value, 4);
    }
    const struct cr_state_value head = {.bytes = record.value, .count = record.value_bytes};
    return record.kind == CR_BATCH_HEAD && cr_row_decode_head(&head, &out->head);
}

static enum cr_err describe_file(const struct cr_files *io, int fd, struct cr_snapshot *out)
{
    struct end end = {0};
    enum cr_err err = read_end(io, fd, &end);
    const size_t count = end.file_bytes - end.records_at - END_BYTES;
    uint8_t *records = err == CR_OK ? malloc(count) : NULL;
    *out = (struct cr_snapshot){.root = end.root, .point = end.point};
    note_file(out, end.point.file);
    if (err == CR_OK && records == NULL) err = CR_ERR_FULL;
    if (err == CR_OK) err = cr_files_read_all(io, fd, records, count, end.records_at);
    if (err == CR_OK && !describe_records(records, count, out)) err = CR_ERR_CORRUPT;
    free(records);
    return err;
}

/* The hash of the file is not checked, which would triple the time of a start. The snapshot is
 * checked when it is used. */
static enum cr_err describe_save(const struct cr_state_db *db, uint64_t commit, const char *kind,
                                 struct cr_snapshot *out)
{
    const struct cr_files *io = db->options.io;
    const int fd = cr_files_open(io, db->folder, cr_save_name(commit, kind).text, O_RDONLY);
    const enum cr_err err = describe_file(io, fd, out);
    if (fd >= 0) cr_files_close(io, fd);
    return err == CR_OK && out->head.index != commit ? CR_ERR_CORRUPT : err;
}

enum cr_err cr_state_index_check(const struct cr_files *io, int fd,
                                 const struct cr_hash *genesis_id, struct cr_snapshot *out)
{
    uint8_t bytes[64 * 1024];
    struct cr_hasher hasher;
    struct cr_hash stored;
    struct end end = {0};
    enum cr_err err = read_end(io, fd, &end);
    const uint64_t hashed = end.file_bytes - CR_HASH_BYTES;
    cr_hasher_init(&hasher);
    for (uint64_t at = 0; err == CR_OK && at < hashed; at += sizeof bytes) {
        const size_t count = cr_min(hashed - at, sizeof bytes);
        err = cr_files_read_all(io, fd, bytes, count, at);
        if (err == CR_OK) cr_hasher_add(&hasher, bytes, count);
    }
    if (err == CR_OK) err = cr_files_read_all(io, fd, stored.bytes, CR_HASH_BYTES, hashed);
    if (err == CR_OK) err = cr_files_read_all(io, fd, bytes, HEADER_BYTES, 0);
    if (err != CR_OK) return err;
    const struct cr_hash found = cr_hasher_end(&hasher);
    if (!cr_hash_equal(&found, &stored) || memcmp(bytes + 16, genesis_id, CR_HASH_BYTES) != 0)
        return CR_ERR_CORRUPT;
    const uint64_t version = cr_load_le(bytes + sizeof magic, 8);
    if (version != VERSION) return version > VERSION ? CR_ERR_VERSION : CR_ERR_CORRUPT;
    return describe_file(io, fd, out);
}

enum cr_err cr_state_index_describe(const struct cr_state_db *db, uint64_t commit,
                                    struct cr_snapshot *out, struct cr_store_failure *failure)
{
    struct cr_summary summary;
    const enum cr_err err = describe_save(db, commit, CR_STATE_SNAPSHOT, out);
    if (err != CR_OK) return explain(db, err, failure);
    if (!cr_summary_of(&out->head, &summary)) return explain(db, CR_ERR_CORRUPT, failure);
    const struct cr_hash digest = cr_summary_digest(&summary);
    if (cr_hash_equal(&digest, &out->head.effects_digest)) return CR_OK;
    return explain(db, CR_ERR_CORRUPT, failure);
}

/* ---- a start ---- */

/* Without this, a node that writes no save between its start and its stop would delete no file. */
static void note_older_save(struct cr_state_db *db, uint64_t commit)
{
    struct cr_snapshot older;
    if (describe_save(db, commit, CR_STATE_SAVE, &older) != CR_OK) return;
    if (older.point.file > db->saved[0].file) return;
    db->saved[1] =
        (struct cr_state_saved){.execution = 1, .commit = commit, .file = older.point.file};
    for (uint32_t slot = 0; slot < CR_STATE_FILES_MAX; slot++)
        if (older.needs[slot / 8] >> slot % 8 & 1) db->space.changed[slot] = 2;
}

/* Loads the newest save that can be used, if there is one, and deletes newer ones. */
static enum cr_err choose_save(struct cr_state_db *db, uint64_t newest,
                               struct cr_batch_point *point, struct cr_store_failure *failure)
{
    struct cr_saves saves, snapshots;
    enum cr_err err = cr_saves_list(db, CR_STATE_SAVE, &saves, failure);
    if (err == CR_OK) err = cr_saves_list(db, CR_STATE_SNAPSHOT, &snapshots, failure);
    if (err != CR_OK) return err;
    for (uint32_t i = 0; i < saves.count; i++) {
        if (saves.commits[i] > newest) continue;
        err = load_save(db, saves.commits[i], point);
        /* With snapshots the log may be pruned, and an old format the last copy of the state. */
        if (err == CR_ERR_CORRUPT || (err == CR_ERR_MISMATCH && snapshots.count == 0)) continue;
        if (err != CR_OK) return explain(db, err, failure);
        db->saved[0] =
            (struct cr_state_saved){.execution = 1, .commit = db->head.index, .file = point->file};
        if (i + 1 < saves.count) note_older_save(db, saves.commits[i + 1]);
        return cr_saves_delete(db, &saves, 0, i, failure); /* no start may load them */
    }
    /* Without a save, the replay may cut off the entries of that snapshot. */
    if (snapshots.count > 0 && snapshots.commits[snapshots.count - 1] <= newest)
        return explain(db, CR_ERR_CORRUPT, failure);
    const bool had_more = saves.count + snapshots.count > 0 || point->file > 1;
    err = had_more ? cr_aside_make(db, NULL, failure) : CR_OK;
    return err == CR_OK ? cr_saves_delete(db, &saves, 0, saves.count, failure) : err;
}

enum cr_err cr_state_load(struct cr_state_db *db, uint64_t newest, struct cr_store_failure *failure)
{
    struct cr_batch_point point = cr_batch_files_point(db->files);
    enum cr_err err = choose_save(db, newest, &point, failure);
    if (err != CR_OK) return err;
    const uint64_t since = db->head.index > 0 ? db->head.index - 1 : 0;
    /* The version of the tree: a loaded save counts as the first one. */
    db->executions = db->saved[0].execution + 1;
    err = cr_batch_files_replay(db->files, &point, cr_min(newest, CR_STATE_IMPORTED - 1),
                                apply_record, db, failure);
    if (err != CR_OK) return err;
    /* So that repeated kills cannot delay the next save for ever. */
    const struct cr_batch_point end = cr_batch_files_point(db->files);
    db->unsaved_bytes =
        (uint64_t)(end.file - point.file) * db->options.file_bytes + end.offset - point.offset;
    if (!drop_expired(db, since)) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    (void)cr_tree_top(db->tree);
    cr_tree_publish(db->tree);
    if (!atomic_load_explicit(&db->condemned, memory_order_relaxed)) return CR_OK;
    return cr_store_fail(failure, CR_ERR_CORRUPT, "the state in '%s' is damaged", db->path);
}
