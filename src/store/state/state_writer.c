/* SPDX-License-Identifier: Apache-2.0 */
/* state_writer.c: the only writer. An execution collects its changes in memory, and writes each
 * changed entry once, at its end or when they are too many (state_fetcher.c). After a failure it
 * ignores further calls. */
#include <stdlib.h>
#include <string.h>

#include "store/state/state_internal.h"

#define HELD_BYTES_MAX (UINT64_C(1) << 30)

static void fail(struct cr_state_db *db, enum cr_err err, const char *what)
{
    if (db->failed.err != CR_OK) return;
    if (err == CR_ERR_UNAVAILABLE) cr_state_hinder(db, err);
    if (db->hindered.err != CR_OK) {
        db->failed = db->hindered;
        return;
    }
    const bool condemns = err == CR_ERR_CORRUPT || err == CR_ERR_IO;
    (void)cr_store_fail(&db->failed, err, "%s '%s': %s%s", what, db->path, cr_err_text(err),
                        condemns ? "; restart: it is rebuilt from the log" : "");
    if (condemns) cr_state_db_condemn(db);
}

/* ---- entries ---- */

/* An entry as the execution sees it. NULL: something has failed. */
static struct cr_change *entry_at(struct cr_state_db *db, const struct cr_hash *key,
                                  bool may_be_unread)
{
    bool found;
    CR_ASSERT(db->executing);
    if (db->failed.err != CR_OK) return NULL;
    struct cr_change *change = cr_changes_at(&db->changes, key, &found);
    if (change == NULL) {
        fail(db, CR_ERR_FULL, "no memory for");
        return NULL;
    }
    if (found && (may_be_unread || !change->unread)) return change;
    struct cr_hash digest;
    const uint64_t place = cr_state_find(db, key, &digest);
    if (place == 0) return change;
    struct cr_state_value value;
    const bool is_hot = cr_hot_entries_find(&db->hot, key, place, &value);
    const enum cr_err err = is_hot ? CR_OK : cr_state_read_newest(db, place, &digest);
    if (!is_hot) value = db->read.value;
    uint8_t *bytes = err == CR_OK ? cr_changes_room(&db->changes, value.count + 1) : NULL;
    if (bytes == NULL) {
        fail(db, err == CR_OK ? CR_ERR_FULL : err, "cannot read");
        return NULL;
    }
    memcpy(bytes, value.bytes, value.count);
    change->bytes = bytes;
    change->count = value.count;
    change->exists = true;
    change->unread = false;
    return change;
}

static bool keeper_get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    const struct cr_change *change = entry_at(context, key, false);
    if (change == NULL || change->bytes == NULL) return false;
    *out = (struct cr_state_value){.bytes = change->bytes, .count = change->count};
    return true;
}

static void keeper_read_ahead(void *context, const struct cr_hash *keys, uint32_t count,
                              const struct cr_state_beginning *beginning, bool *known)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    if (db->failed.err != CR_OK) return;
    const enum cr_err err = cr_state_read_ahead(db, keys, count, beginning, known);
    if (err != CR_OK) fail(db, err, "cannot read");
}

/* ---- bucket digests ---- */

static void change_digest(struct cr_state_db *db, uint32_t bucket, const struct cr_hash *digest)
{
    struct cr_state_buckets *buckets = &db->buckets;
    pthread_mutex_lock(&buckets->lock);
    if (!cr_bucket_set_has(&buckets->changed, bucket)) {
        cr_bucket_set_add(&buckets->changed, bucket);
        buckets->digests_before[bucket] = buckets->digests[bucket];
        buckets->since_before[bucket] = buckets->since[bucket];
    }
    buckets->since[bucket] = digest != NULL ? db->executions + 1 : 0;
    if (digest != NULL) buckets->digests[bucket] = *digest;
    pthread_mutex_unlock(&buckets->lock);
}

static void keep_digests(struct cr_state_buckets *buckets, bool keep)
{
    pthread_mutex_lock(&buckets->lock);
    for (uint32_t bucket = 0; !keep && bucket < CR_BUCKETS; bucket++) {
        if (!cr_bucket_set_has(&buckets->changed, bucket)) continue;
        buckets->digests[bucket] = buckets->digests_before[bucket];
        buckets->since[bucket] = buckets->since_before[bucket];
    }
    buckets->changed = (struct cr_bucket_set){0};
    pthread_mutex_unlock(&buckets->lock);
}

/* An entry of this bucket changes, so its cached digest is no longer valid. */
static void drop_digest(struct cr_state_db *db, const struct cr_hash *key)
{
    const uint32_t bucket = cr_state_bucket(key);
    if (db->buckets.since[bucket] != 0) change_digest(db, bucket, NULL); /* only we write it */
}

static bool keeper_bucket_get(void *context, uint32_t bucket, struct cr_hash *digest)
{
    const struct cr_state_db *db = context;
    CR_ASSERT(bucket < CR_BUCKETS);
    if (db->buckets.since[bucket] == 0) return false;
    *digest = db->buckets.digests[bucket];
    return true;
}

static void keeper_bucket_put(void *context, uint32_t bucket, const struct cr_hash *digest)
{
    CR_ASSERT(bucket < CR_BUCKETS);
    change_digest(context, bucket, digest);
}

uint64_t cr_state_db_unhashed(const struct cr_state_db *db)
{
    uint64_t buckets = 0;
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        buckets += db->buckets.since[bucket] == 0;
    return (cr_tree_entries(db->tree) + db->space.live_total / 1024) * buckets / CR_BUCKETS;
}

/* ---- changes ---- */

/* Before the entry gets its new value. What the tree has is noted when it is replaced there. But a
 * value of an earlier commit in this execution never gets that far. */
static void note_write(struct cr_state_db *db, struct cr_change *change)
{
    if (!change->written || change->is_undone) {
        change->first_step = db->past.step;
        change->knows_old = !change->unread;
        change->old_bytes = change->bytes;
        change->old_count = change->count;
    } else if (change->last_step != db->past.step) {
        const struct cr_state_value old = {change->bytes, change->count};
        cr_past_add_value(&db->past, &change->key, old);
    }
    change->last_step = db->past.step;
}

void cr_state_db_mark_commit(struct cr_state_db *db, const struct cr_ledger_head *head)
{
    uint8_t bytes[CR_HEAD_ROW_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_ledger_head *before = db->past.step == 0 ? &db->head : &db->marked;
    CR_ASSERT(db->executing);
    CR_ASSERT(head->index == before->index + 1);
    const struct cr_state_value old = {bytes, cr_row_encode_head(before, bytes)};
    cr_past_add_value(&db->past, CR_STATE_HEAD_KEY, old);
    cr_past_end_commit(&db->past);
    db->marked = *head;
}

static void keeper_put(void *context, const struct cr_hash *key, const uint8_t *bytes,
                       uint32_t count)
{
    struct cr_state_db *db = context;
    bool found;
    CR_ASSERT(db->executing);
    if (db->failed.err != CR_OK) return;
    /* New memory, because `bytes` may point to an older value of this execution. */
    uint8_t *copy = cr_changes_room(&db->changes, count + 1);
    struct cr_change *change = cr_changes_at(&db->changes, key, &found);
    if (copy == NULL || change == NULL) {
        fail(db, CR_ERR_FULL, "no memory for");
        return;
    }
    if (count > 0) memcpy(copy, bytes, count);
    if (!found) change->unread = true; /* the tree may have it */
    note_write(db, change);
    change->bytes = copy;
    change->count = count;
    change->unread = false;
    cr_changes_write(&db->changes, change);
    drop_digest(db, key);
}

static void keeper_erase(void *context, const struct cr_hash *key)
{
    struct cr_state_db *db = context;
    struct cr_change *change = entry_at(db, key, true);
    if (change == NULL || (change->bytes == NULL && !change->unread)) return;
    note_write(db, change);
    change->bytes = NULL;
    change->unread = false;
    cr_changes_write(&db->changes, change);
    drop_digest(db, key);
}

static void add_record(struct cr_state_db *db, const struct cr_batch_record *record,
                       uint64_t *place)
{
    *place = cr_batch_files_add(db->files, record);
    if (*place == 0) fail(db, CR_ERR_FULL, "no memory for");
}

static struct cr_hash keeper_top(void *context)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    cr_state_apply(db);
    if (db->failed.err != CR_OK) return (struct cr_hash){{0}};
    return cr_tree_top(db->tree);
}

struct scan {
    struct cr_state_db *db;
    cr_state_each *each;
    void *each_context;
};

static void scan_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    const struct scan *scan = context;
    if (scan->db->failed.err != CR_OK) return;
    const enum cr_err err = cr_state_read_newest(scan->db, place, digest);
    if (err != CR_OK)
        fail(scan->db, err, "cannot read");
    else
        scan->each(scan->each_context, &scan->db->read.key, &scan->db->read.value);
}

/* What was written so far goes into the tree first. */
static void keeper_scan(void *context, uint32_t bucket, cr_state_each *each, void *each_context)
{
    struct cr_state_db *db = context;
    struct scan scan = {.db = db, .each = each, .each_context = each_context};
    CR_ASSERT(db->executing && bucket < CR_BUCKETS);
    cr_state_apply(db);
    const struct cr_hash first = cr_state_bucket_first(bucket);
    (void)cr_state_find(db, &first, NULL); /* loads its page, which many buckets may share */
    const struct cr_tree_view now = cr_tree_now(db->tree);
    cr_tree_scan(&now, &first, CR_BUCKETS_LOG2, scan_entry, &scan);
}

static void keeper_expiry_put(void *context, uint64_t commit, const struct cr_hash *key)
{
    struct cr_state_db *db = context;
    uint8_t bytes[8];
    if (db->failed.err != CR_OK) return;
    cr_store_le(bytes, commit, sizeof bytes);
    const struct cr_batch_record record = {.kind = CR_BATCH_EXPIRY,
                                           .key = key->bytes,
                                           .key_bytes = sizeof key->bytes,
                                           .value = bytes,
                                           .value_bytes = sizeof bytes};
    if (!cr_expiries_put(db->expiries, commit, key) || cr_batch_files_add(db->files, &record) == 0)
        fail(db, CR_ERR_FULL, "no memory for");
}

static uint32_t keeper_expiry_take(void *context, uint64_t commit, struct cr_hash *keys,
                                   uint32_t max)
{
    struct cr_state_db *db = context;
    CR_ASSERT(db->executing);
    uint32_t count = 0;
    if (db->failed.err != CR_OK) return 0;
    const enum cr_err err = cr_expiries_take(db->expiries, commit, keys, max, &count);
    if (err != CR_OK) fail(db, err, err == CR_ERR_FULL ? "no memory for" : "cannot read");
    return count;
}

void cr_state_writer_init(struct cr_state_db *db)
{
    db->keeper = (struct cr_state){
        .context = db,
        .get = keeper_get,
        .put = keeper_put,
        .erase = keeper_erase,
        .scan = keeper_scan,
        .bucket_get = keeper_bucket_get,
        .bucket_put = keeper_bucket_put,
        .expiry_put = keeper_expiry_put,
        .expiry_take = keeper_expiry_take,
        .top = keeper_top,
        .read_ahead = keeper_read_ahead,
    };
}

const struct cr_state *cr_state_db_writer(struct cr_state_db *db)
{
    return &db->keeper;
}

/* ---- rows ---- */

void cr_state_put_row(struct cr_state_db *db, const struct cr_row_key *key, const uint8_t *bytes,
                      size_t count)
{
    CR_ASSERT(db->executing);
    if (db->failed.err != CR_OK) return;
    if (db->new_rows_count == db->new_rows_max) {
        const uint32_t max = db->new_rows_max == 0 ? 256 : 2 * db->new_rows_max;
        struct cr_batch_record *rows = realloc(db->new_rows, max * sizeof *rows);
        if (rows == NULL) {
            fail(db, CR_ERR_FULL, "no memory for");
            return;
        }
        db->new_rows = rows;
        db->new_rows_max = max;
    }
    uint8_t *copy = cr_changes_room(&db->row_room, key->count + (uint32_t)count);
    if (copy == NULL) {
        fail(db, CR_ERR_FULL, "no memory for");
        return;
    }
    memcpy(copy, key->bytes, key->count);
    memcpy(copy + key->count, bytes, count);
    db->new_rows[db->new_rows_count++] = (struct cr_batch_record){.kind = CR_BATCH_ROW,
                                                                  .key = copy,
                                                                  .key_bytes = key->count,
                                                                  .value = copy + key->count,
                                                                  .value_bytes = (uint32_t)count};
}

void cr_state_db_put_commit(struct cr_state_db *db, const struct cr_commit_row *row)
{
    uint8_t bytes[CR_COMMIT_ROW_BYTES_MAX];
    const struct cr_row_key key = cr_row_key_number(CR_ROWS_COMMITS, row->index);
    cr_state_put_row(db, &key, bytes, cr_row_encode_commit(row, bytes));
}

void cr_state_db_put_head(struct cr_state_db *db, const struct cr_ledger_head *head)
{
    uint8_t bytes[CR_HEAD_ROW_BYTES_MAX];
    const struct cr_row_key key = cr_row_key_number(CR_ROWS_HEADS, head->index);
    if (cr_hash_is_zero(&head->results)) return; /* protocol 1 has no summary */
    cr_state_put_row(db, &key, bytes, cr_row_encode_head(head, bytes));
}

void cr_state_db_put_root(struct cr_state_db *db, uint64_t index, const struct cr_hash *root)
{
    const struct cr_row_key key = cr_row_key_number(CR_ROWS_COMMITS, index);
    uint8_t *buffer = malloc(CR_RUN_BLOCK_BYTES_MAX);
    struct cr_batch_record found;
    struct cr_commit_row row;
    enum cr_err err = CR_ERR_FULL;
    if (buffer != NULL) err = cr_rows_find(db->rows, key.bytes, key.count, buffer, &found);
    if (err == CR_OK) {
        const struct cr_state_value value = {.bytes = found.value, .count = found.value_bytes};
        if (!cr_row_decode_commit(&value, &row)) err = CR_ERR_CORRUPT;
    }
    free(buffer);
    if (err == CR_ERR_NOT_FOUND) return;
    if (err != CR_OK) {
        fail(db, err, "cannot read");
        return;
    }
    row.state_root = *root;
    cr_state_db_put_commit(db, &row);
}

static void put_trace(struct cr_state_db *db, const struct cr_ledger_tx_result *result)
{
    const struct cr_trace trace = result->trace;
    for (uint32_t offset = 0; offset < trace.count; offset += CR_TRACE_PART_BYTES) {
        uint8_t bytes[CR_TRACE_ROW_HEAD_BYTES + CR_TRACE_PART_BYTES] __attribute__((uninitialized));
        struct cr_writer row = cr_writer_of(bytes, sizeof bytes);
        const struct cr_row_key key = cr_row_key_trace(&result->tx->id, offset);
        cr_write_le(&row, result->commit_index, 8);
        cr_write_le(&row, trace.count, 2);
        cr_write_bytes(&row, trace.bytes + offset,
                       cr_min(trace.count - offset, CR_TRACE_PART_BYTES));
        cr_state_put_row(db, &key, bytes, row.position);
    }
}

void cr_state_db_put_tx(struct cr_state_db *db, const struct cr_ledger_tx_result *result)
{
    uint8_t bytes[CR_TX_ROW_BYTES_MAX] __attribute__((uninitialized));
    if (result->result == CR_RESULT_DUPLICATE) return; /* its execution already has a row */
    const struct cr_row_key key = cr_row_key_hash(CR_ROWS_TXS, &result->tx->id);
    cr_state_put_row(db, &key, bytes, cr_row_encode_tx(result, bytes));
    put_trace(db, result);
}

void cr_state_db_put_movements(struct cr_state_db *db, const struct cr_ledger_commit *commit,
                               uint32_t position, struct cr_movements movements)
{
    uint8_t bytes[8 + CR_MOVEMENTS_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_row_key key = cr_row_key_movements(&commit->digest, position);
    cr_store_le(bytes, commit->index, 8);
    memcpy(bytes + 8, movements.bytes, cr_movements_bytes(movements));
    cr_state_put_row(db, &key, bytes, 8 + cr_movements_bytes(movements));
}

void cr_state_db_put_vertex(struct cr_state_db *db, uint64_t commit, const struct cr_hash *digest,
                            const struct cr_log_position *position)
{
    uint8_t bytes[CR_VERTEX_ROW_BYTES];
    const struct cr_row_key key = cr_row_key_hash(CR_ROWS_VERTICES, digest);
    cr_row_encode_vertex(commit, position, bytes);
    cr_state_put_row(db, &key, bytes, sizeof bytes);
}

/* ---- begin and end ---- */

bool cr_state_db_is_crowded(const struct cr_state_db *db)
{
    return cr_tree_bytes_held(db->tree) > HELD_BYTES_MAX;
}

enum cr_err cr_state_db_begin(struct cr_state_db *db, struct cr_store_failure *failure)
{
    CR_ASSERT(!db->executing);
    if (db->hindered.err != CR_OK) {
        *failure = db->hindered;
        return failure->err;
    }
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed)) {
        return cr_store_fail(failure, CR_ERR_CORRUPT,
                             "the state in '%s' is damaged; restart: it is rebuilt from the log",
                             db->path);
    }
    const enum cr_err err = cr_rows_failure(db->rows, failure);
    if (err == CR_ERR_CORRUPT) cr_state_db_condemn(db); /* or the next start would hit it again */
    if (err != CR_OK) return err;
    db->failed = (struct cr_store_failure){.err = CR_OK};
    db->executing = true;
    db->pages.written_before = db->pages.written_bytes;
    db->pages.read_before = db->pages.read_bytes;
    return CR_OK;
}

static void throw_away(struct cr_state_db *db)
{
    cr_tree_discard(db->tree);
    db->moves_count = 0;
    cr_state_space_end(db, false);
    cr_batch_files_cancel(db->files);
    db->read.place = 0; /* other records will take the places of those that were flushed */
    cr_hot_entries_forget(&db->hot);
    cr_expiries_undo(db->expiries);
    keep_digests(&db->buckets, false);
    cr_past_cancel(&db->past);
    cr_changes_clear(&db->changes);
    cr_changes_clear(&db->row_room);
    db->new_rows_count = 0;
    db->executing = false;
}

void cr_state_db_cancel(struct cr_state_db *db)
{
    CR_ASSERT(db->executing);
    throw_away(db);
}

static void keep_past(struct cr_state_db *db, const struct cr_ledger_head *head,
                      const struct cr_batch_point *start)
{
    const struct cr_past_execution execution = {.number = db->executions + 1,
                                                .from = db->head.index,
                                                .to = head->index,
                                                .timestamp_ms = head->timestamp_ms,
                                                .first_place =
                                                    cr_place(start->file, start->offset, 0)};
    cr_past_keep(&db->past, &execution);
}

static void publish(struct cr_state_db *db, const struct cr_ledger_head *head)
{
    /* First the rows: a reader that sees the new head needs them. Readers of older states ignore
     * them. */
    for (uint32_t i = 0; i < db->new_rows_count; i++)
        if (!cr_rows_put(db->rows, &db->new_rows[i])) cr_state_hinder(db, CR_ERR_FULL);
    cr_state_use_copies(db);
    if (head->epoch.number != db->head.epoch.number)
        db->snapshots.time_stands = head->epoch.timestamp_ms == db->head.epoch.timestamp_ms;
    pthread_mutex_lock(&db->publishing);
    cr_tree_publish(db->tree);
    db->head = *head;
    db->has_head = true;
    db->executions++;
    db->point = cr_batch_files_point(db->files);
    pthread_mutex_unlock(&db->publishing);
    cr_state_space_end(db, true);
    cr_expiries_keep(db->expiries);
    keep_digests(&db->buckets, true);
    cr_changes_clear(&db->changes);
    cr_changes_clear(&db->row_room);
    db->new_rows_count = 0;
    db->executing = false;
}

enum cr_err cr_state_db_end(struct cr_state_db *db, const struct cr_ledger_head *head,
                            struct cr_store_failure *failure)
{
    uint8_t bytes[CR_HEAD_ROW_BYTES_MAX];
    uint64_t place;
    CR_ASSERT(db->executing);
    cr_state_apply(db);
    cr_state_trim_pages(db);
    cr_state_compact_pages(db);
    const enum cr_err err = db->failed.err == CR_OK ? cr_state_compact(db) : CR_OK;
    if (err != CR_OK) fail(db, err, "cannot compact");
    for (uint32_t i = 0; db->failed.err == CR_OK && i < db->new_rows_count; i++)
        add_record(db, &db->new_rows[i], &place);
    const struct cr_batch_record record = {.kind = CR_BATCH_HEAD,
                                           .key = bytes,
                                           .value = bytes,
                                           .value_bytes = cr_row_encode_head(head, bytes)};
    if (db->failed.err == CR_OK) add_record(db, &record, &place);
    /* A reader may have found damage since begin, and a new state root may be wrong. */
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed))
        fail(db, CR_ERR_CORRUPT, "cannot trust");
    const struct cr_batch_point start = cr_batch_files_point(db->files);
    const uint64_t bytes_added = cr_batch_files_added_bytes(db->files);
    const uint64_t commit = db->importing ? CR_STATE_IMPORTED : head->index;
    if (db->failed.err == CR_OK)
        (void)!cr_batch_files_write(db->files, commit, &db->failed); /* the error is in `failed` */
    if (db->failed.err == CR_OK) {
        keep_past(db, head, &start);
        publish(db, head);
        /* Compaction pauses while a save reads the tree, so it needs the time between two. */
        if (!atomic_load_explicit(&db->saving_tree, memory_order_relaxed))
            db->unsaved_bytes += bytes_added;
        else
            db->pages.written_counted = db->pages.written_bytes;
        if (!db->importing) cr_state_save_now_and_then(db);
        return CR_OK;
    }
    throw_away(db);
    *failure = db->failed;
    return failure->err;
}
