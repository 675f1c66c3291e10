/* SPDX-License-Identifier: Apache-2.0 */
/* state_index.c: the index of the state as a file, "<commit>.tree": the tree above its pages,
 * records of what else is only in memory, and a trailer with their offsets (docs/spec/state.md). A
 * start reads the newest one, and then what was written since. */
#include "store/state/state_index.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/summary.h"
#include "os/supervisor.h"
#include "store/state/aside.h"
#include "wire/cursor.h"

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
    if (db->failed.err != CR_OK) return false;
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
        cr_expiries_keep(db->expiries); /* so that the earlier ones can leave the memory */
        return has_key && value.count == 8 &&
               has_memory(db, cr_expiries_put(db->expiries, cr_load_le(value.bytes, 8), &key));
    case CR_BATCH_ROW: return has_memory(db, cr_rows_put(db->rows, record));
    case CR_BATCH_HEAD:
        cr_state_replay_flush(db);
        cr_state_space_end(db, true);
        cr_state_tidy_pages(db);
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

/* These records come first. False: a file is missing, or too short. */
static bool read_page_use(const struct cr_state_db *db, const uint8_t *bytes, size_t count,
                          struct cr_page_use *out)
{
    struct cr_batch_record record;
    for (size_t at = 0, used;; at += used) {
        used = cr_batch_record_read(bytes + at, count - at, &record);
        if (used == 0 || !cr_index_is_about_pages(&record)) return true;
        const uint64_t number = cr_load_le(record.key, 8);
        if (number >= CR_PAGE_FILES_MAX) return false;
        if (cr_page_files_size(db->pages.files, number) < cr_load_le(record.value + 4, 4))
            return false;
        out->files[number].live = (uint32_t)cr_load_le(record.value, 4);
        out->end = cr_max32(out->end, (uint32_t)number + 1);
    }
}

static bool apply_saved(struct cr_state_db *db, const uint8_t *bytes, size_t count)
{
    for (size_t at = 0; at < count;) {
        struct cr_batch_record record;
        const uint32_t used = cr_batch_record_read(bytes + at, count - at, &record);
        if (used == 0) return false;
        at += used;
        if (cr_index_is_about_pages(&record)) continue;
        if (record.kind == CR_BATCH_ROW ? !apply_number(db, &record)
                                        : !apply_record(db, 0, &record))
            return false;
    }
    return true;
}

/* Errors of this and the next functions are those of cr_files_read_all. */
static enum cr_err read_end(const struct cr_files *io, int fd, struct cr_index_end *out)
{
    uint8_t bytes[CR_INDEX_END_BYTES];
    const int64_t size = fd < 0 ? -1 : cr_files_size(io, fd);
    if (size < 0 && cr_files_is_obstacle(errno)) return CR_ERR_UNAVAILABLE;
    if (size <= CR_INDEX_HEADER_BYTES + CR_INDEX_END_BYTES) return CR_ERR_CORRUPT;
    const enum cr_err err =
        cr_files_read_all(io, fd, bytes, CR_INDEX_END_BYTES, (uint64_t)size - CR_INDEX_END_BYTES);
    if (err != CR_OK) return err;
    struct cr_reader reader = cr_reader_of(bytes, CR_INDEX_END_BYTES);
    out->file_bytes = (uint64_t)size;
    out->records_at = cr_read_le(&reader, 8);
    out->root = cr_read_le(&reader, 8);
    out->entries = cr_read_le(&reader, 8);
    out->point.file = (uint32_t)cr_read_le(&reader, 4);
    out->point.offset = (uint32_t)cr_read_le(&reader, 4);
    memcpy(out->point.check, cr_read_bytes(&reader, CR_BATCH_CHECK_BYTES), CR_BATCH_CHECK_BYTES);
    if (out->records_at >= out->file_bytes - CR_INDEX_END_BYTES) return CR_ERR_CORRUPT;
    return out->records_at >= CR_INDEX_HEADER_BYTES ? CR_OK : CR_ERR_CORRUPT;
}

/* Each piece is hashed while the processor still has it. */
static enum cr_err read_nodes(const struct cr_state_db *db, int fd, uint8_t *nodes, uint64_t bytes,
                              struct cr_hasher *hasher)
{
    const struct cr_files *io = db->options.io;
    for (uint64_t at = 0; at < bytes; at += CR_INDEX_BUFFER_BYTES) {
        const size_t count = cr_min(bytes - at, CR_INDEX_BUFFER_BYTES);
        const enum cr_err err = cr_files_read_all(io, fd, nodes + at, count, at);
        if (err != CR_OK) return err;
        cr_hasher_add(hasher, nodes + at, count);
        if (at >= cr_index_cached_bytes(db) && at % CR_INDEX_STEP_BYTES == 0)
            io->forget(io->context, fd, at);
    }
    return CR_OK;
}

/* Reads the tree into its memory, and the rest into `rest`, and checks all of it. */
static enum cr_err read_save(struct cr_state_db *db, int fd, uint64_t file_bytes, uint8_t *rest,
                             const struct cr_index_end *end)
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
        memcmp(nodes, CR_INDEX_MAGIC, CR_INDEX_MAGIC_BYTES) != 0 ||
        memcmp(nodes + 16, db->genesis_id.bytes, CR_HASH_BYTES) != 0)
        return CR_ERR_CORRUPT;
    const uint64_t version = cr_load_le(nodes + CR_INDEX_MAGIC_BYTES, 8);
    if (version > CR_INDEX_VERSION) return CR_ERR_VERSION;
    return version >= CR_INDEX_VERSION_WITHOUT_PAGES ? CR_OK : CR_ERR_MISMATCH;
}

/* CR_ERR_CORRUPT: this save cannot be used. CR_ERR_FULL: out of memory. CR_ERR_VERSION: it is
 * too new. CR_ERR_MISMATCH: too old. */
static enum cr_err load_save(struct cr_state_db *db, uint64_t commit, struct cr_batch_point *point)
{
    struct cr_index_end end = {0};
    const struct cr_files *io = db->options.io;
    const int fd =
        cr_files_open(io, db->folder, cr_save_name(commit, CR_STATE_SAVE).text, O_RDONLY);
    enum cr_err err = read_end(io, fd, &end);
    if (err == CR_OK && !cr_batch_files_has(db->files, end.point.file)) err = CR_ERR_CORRUPT;
    const uint64_t file_bytes = end.file_bytes;
    uint8_t *rest = err == CR_OK ? malloc(file_bytes - end.records_at) : NULL;
    struct cr_page_use *use = calloc(1, sizeof *use);
    if (err == CR_OK && (rest == NULL || use == NULL)) err = CR_ERR_FULL;
    if (err == CR_OK) err = read_save(db, fd, file_bytes, rest, &end);
    if (err == CR_OK && !read_page_use(db, rest, file_bytes - end.records_at, use))
        err = CR_ERR_CORRUPT;
    if (err == CR_OK) {
        cr_tree_load_end(db->tree, end.records_at, end.root, end.entries);
        const bool applied =
            apply_saved(db, rest, file_bytes - end.records_at - CR_INDEX_END_BYTES);
        err = applied ? CR_OK : CR_ERR_FULL; /* the hash matched, so only allocation can fail */
        atomic_store_explicit(&db->index_bytes, file_bytes, memory_order_relaxed);
        *point = end.point;
        db->saved[0] =
            (struct cr_state_saved){.execution = 1, .commit = db->head.index, .file = point->file};
        db->pages.slice = db->head.index; /* or short runs would all move the same pages */
        cr_state_plan_pages(db, use, cr_page_files_clock(db->pages.files));
    } else {
        cr_tree_clear(db->tree);
    }
    free(use);
    free(rest);
    if (fd >= 0) cr_files_close(io, fd);
    return err;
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
        if (cr_index_is_about_pages(&record))
            cr_page_file_set_add(&out->page_files, cr_load_le(record.key, 8));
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
    struct cr_index_end end = {0};
    enum cr_err err = read_end(io, fd, &end);
    const size_t count = end.file_bytes - end.records_at - CR_INDEX_END_BYTES;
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
    struct cr_index_end end = {0};
    enum cr_err err = read_end(io, fd, &end);
    const uint64_t hashed = end.file_bytes - CR_HASH_BYTES;
    cr_hasher_init(&hasher);
    for (uint64_t at = 0; err == CR_OK && at < hashed; at += sizeof bytes) {
        const size_t count = cr_min(hashed - at, sizeof bytes);
        if (cr_supervisor_wants_stop()) { /* an index without pages can take minutes */
            errno = EINTR;
            return CR_ERR_UNAVAILABLE;
        }
        err = cr_files_read_all(io, fd, bytes, count, at);
        if (err == CR_OK) cr_hasher_add(&hasher, bytes, count);
    }
    if (err == CR_OK) err = cr_files_read_all(io, fd, stored.bytes, CR_HASH_BYTES, hashed);
    if (err == CR_OK) err = cr_files_read_all(io, fd, bytes, CR_INDEX_HEADER_BYTES, 0);
    if (err != CR_OK) return err;
    const struct cr_hash found = cr_hasher_end(&hasher);
    if (!cr_hash_equal(&found, &stored) || memcmp(bytes + 16, genesis_id, CR_HASH_BYTES) != 0)
        return CR_ERR_CORRUPT;
    const uint64_t version = cr_load_le(bytes + CR_INDEX_MAGIC_BYTES, 8);
    if (version > CR_INDEX_VERSION) return CR_ERR_VERSION;
    if (version < CR_INDEX_VERSION_WITHOUT_PAGES) return CR_ERR_CORRUPT;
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
    db->saved[1] = (struct cr_state_saved){
        .execution = 1, .commit = commit, .file = older.point.file, .page_files = older.page_files};
    for (uint32_t slot = 0; slot < CR_STATE_FILES_MAX; slot++)
        if (older.needs[slot / 8] >> slot % 8 & 1) db->space.changed[slot] = 2;
}

static bool add_page_files(const struct cr_state_db *db, const char *kind,
                           struct cr_page_file_set *needed)
{
    struct cr_store_failure failure;
    struct cr_saves saves;
    struct cr_snapshot save;
    if (cr_saves_list(db, kind, &saves, &failure) != CR_OK) return false;
    for (uint32_t i = 0; i < saves.count; i++) {
        if (describe_save(db, saves.commits[i], kind, &save) != CR_OK) return false;
        cr_page_file_set_join(needed, &save.page_files);
    }
    return true;
}

/* While the tree has only saved pages. Otherwise starts that are killed would fill the disk. */
static void remove_unsaved_pages(struct cr_state_db *db)
{
    struct cr_page_file_set needed = {0};
    if (cr_page_files_bytes(db->pages.files) == 0) return;
    if (add_page_files(db, CR_STATE_SAVE, &needed) &&
        add_page_files(db, CR_STATE_SNAPSHOT, &needed))
        cr_page_files_remove(db->pages.files, &needed, cr_page_files_clock(db->pages.files));
}

/* A start that has filled the disk gives that space back. */
static void abandon_pages(struct cr_state_db *db)
{
    cr_page_files_abandon(db->pages.files);
    remove_unsaved_pages(db);
}

static enum cr_err check_and_convert(struct cr_state_db *db, uint64_t commit, int fd,
                                     const struct cr_index_end *end,
                                     struct cr_store_failure *failure)
{
    struct cr_state_progress progress = cr_state_progress_begin(end->entries);
    enum cr_err err =
        cr_state_index_check(db->options.io, fd, &db->genesis_id, &(struct cr_snapshot){0});
    err = explain(db, err, failure);
    if (err == CR_OK) {
        remove_unsaved_pages(db);
        err = cr_index_convert(db, commit, fd, end, &progress, failure);
        abandon_pages(db); /* also on success, so that a replay has files of its own */
    }
    return cr_state_progress_end(&progress, err, failure);
}

/* Gives a save pages, if it has none. */
static enum cr_err convert_save(struct cr_state_db *db, uint64_t commit,
                                struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    struct cr_index_end end = {0};
    uint8_t version[8];
    const int fd =
        cr_files_open(io, db->folder, cr_save_name(commit, CR_STATE_SAVE).text, O_RDONLY);
    enum cr_err err = read_end(io, fd, &end);
    if (err == CR_OK)
        err = cr_files_read_all(io, fd, version, sizeof version, CR_INDEX_MAGIC_BYTES);
    const bool is_old = err == CR_OK && cr_load_le(version, 8) == CR_INDEX_VERSION_WITHOUT_PAGES;
    err = is_old ? check_and_convert(db, commit, fd, &end, failure) : explain(db, err, failure);
    if (fd >= 0) cr_files_close(io, fd);
    return err;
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
        err = convert_save(db, saves.commits[i], failure);
        if (err != CR_OK && err != CR_ERR_CORRUPT) return err;
        if (err == CR_OK) err = load_save(db, saves.commits[i], point);
        /* With snapshots the log may be pruned, and an old format the last copy of the state. */
        if (err == CR_ERR_CORRUPT || (err == CR_ERR_MISMATCH && snapshots.count == 0)) continue;
        if (err != CR_OK) return explain(db, err, failure);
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
    remove_unsaved_pages(db);
    const uint64_t since = db->head.index > 0 ? db->head.index - 1 : 0;
    /* The version of the tree: a loaded save counts as the first one. */
    db->executions = db->saved[0].execution + 1;
    err = cr_batch_files_replay(db->files, &point, cr_min(newest, CR_STATE_IMPORTED - 1),
                                apply_record, db, failure);
    if (db->failed.err != CR_OK) {
        *failure = db->failed;
        abandon_pages(db);
        return failure->err;
    }
    if (err != CR_OK) return err;
    /* So that repeated kills cannot delay the next save for ever. */
    const struct cr_batch_point end = cr_batch_files_point(db->files);
    db->point = end;
    db->unsaved_bytes =
        (uint64_t)(end.file - point.file) * db->options.file_bytes + end.offset - point.offset;
    cr_expiries_keep(db->expiries);
    /* Commit n has taken out the expiries of commit n - 1. */
    cr_expiries_drop(db->expiries, since, db->head.index);
    (void)cr_tree_top(db->tree);
    cr_tree_publish(db->tree);
    if (!atomic_load_explicit(&db->condemned, memory_order_relaxed)) return CR_OK;
    return cr_store_fail(failure, CR_ERR_CORRUPT, "the state in '%s' is damaged", db->path);
}

/* ---- going back to an index without pages ---- */

/* The oldest one first. */
static enum cr_err flatten_saves(struct cr_state_db *db, const char *kind,
                                 struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    struct cr_saves saves;
    enum cr_err err = cr_saves_list(db, kind, &saves, failure);
    for (uint32_t i = saves.count; err == CR_OK && i-- > 0;) {
        const struct cr_save_name name = cr_save_name(saves.commits[i], kind);
        struct cr_index_end end = {0};
        const int fd = cr_files_open(io, db->folder, name.text, O_RDONLY);
        err = cr_state_index_check(io, fd, &db->genesis_id, &(struct cr_snapshot){0});
        if (err == CR_OK) err = read_end(io, fd, &end);
        err = err == CR_OK ? cr_index_flatten(db, name.text, fd, &end, failure)
                           : explain(db, err, failure);
        if (fd >= 0) cr_files_close(io, fd);
    }
    return err;
}

/* The newest save comes last, so an older program refuses the state until it can read all of it. */
enum cr_err cr_index_flatten_all(struct cr_state_db *db, struct cr_store_failure *failure)
{
    enum cr_err err = flatten_saves(db, CR_STATE_SNAPSHOT, failure);
    if (err == CR_OK) err = flatten_saves(db, CR_STATE_SAVE, failure);
    if (err == CR_OK) abandon_pages(db);
    return err;
}
