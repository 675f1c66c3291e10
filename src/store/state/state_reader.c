/* SPDX-License-Identifier: Apache-2.0 */
/* state_reader.c: snapshots of the newest execution, or of a recent commit, for any thread. */
#include <stdlib.h>
#include <string.h>

#include "store/state/state_internal.h"

struct cr_state_reader {
    struct cr_state_db *db; /* borrowed */
    bool is_active;
    enum cr_err err; /* the first error since begin */
    struct cr_state keeper;
    struct cr_tree_view view;
    struct cr_past_view past; /* open if the snapshot has gone back */
    struct cr_ledger_head head;
    bool has_head;
    uint64_t execution;
    struct cr_changes values; /* what was read, until the end of the snapshot */
    /* What was read ahead, by digest. So it holds in any snapshot that has this digest. */
    struct cr_changes ahead;
    struct cr_state_entry read;
    uint8_t row[CR_RUN_BLOCK_BYTES_MAX];
    struct cr_state_scan scan;
};

/* What cannot be read looks absent. cr_state_reader_end reports it. */
static void fail(struct cr_state_reader *reader, enum cr_err err)
{
    if (reader->err == CR_OK) reader->err = err == CR_ERR_FULL ? err : CR_ERR_CORRUPT;
    /* Executions must end, because a state root may depend on this read. But no file is marked. */
    if (err == CR_ERR_UNAVAILABLE) atomic_store(&reader->db->condemned, true);
    if (err != CR_ERR_FULL) cr_state_db_condemn(reader->db);
}

/* Fills reader->read. */
static enum cr_err read_entry(struct cr_state_reader *reader, uint64_t place,
                              const struct cr_hash *digest)
{
    struct cr_state_entry *read = &reader->read;
    bool found = cr_changes_has(&reader->ahead, digest);
    const struct cr_change *kept = found ? cr_changes_at(&reader->ahead, digest, &found) : NULL;
    if (kept == NULL) return cr_state_read(reader->db, place, digest, read);
    memcpy(read->key.bytes, kept->bytes, CR_HASH_BYTES);
    read->value = (struct cr_state_value){kept->bytes + CR_HASH_BYTES, kept->count - CR_HASH_BYTES};
    read->place = 0; /* its buffer does not have this entry */
    return CR_OK;
}

/* NOLINTBEGIN(readability-non-const-parameter): the writer sets `known` */
static void keeper_read_ahead(void *context, const struct cr_hash *keys, uint32_t count,
                              const struct cr_state_beginning *beginning, bool *known)
{
    struct cr_state_reader *reader = context;
    (void)beginning, (void)known;
    CR_ASSERT(reader->is_active);
    if (reader->ahead.count > 2 * CR_TX_MANY) cr_changes_clear(&reader->ahead);
    cr_state_fetch(&reader->scan, reader->db, &reader->view, keys,
                   (uint32_t)cr_min(count, CR_STATE_FETCHED_MAX), &reader->ahead);
}
/* NOLINTEND(readability-non-const-parameter) */

/* Reads an entry to compare its key. `read` caches it, since it is usually the one wanted. */
static struct cr_tree_entry read_for_tree(void *context, uint64_t place,
                                          const struct cr_hash *digest)
{
    struct cr_state_reader *reader = context;
    const enum cr_err err = read_entry(reader, place, digest);
    if (err != CR_OK) {
        fail(reader, err);
        return (struct cr_tree_entry){.key = NULL};
    }
    return (struct cr_tree_entry){.key = &reader->read.key, .value = reader->read.value};
}

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    struct cr_state_reader *reader = context;
    const enum cr_err err = cr_state_read_stored_page(reader->db, place, digest, true, out);
    if (err != CR_OK) fail(reader, err);
    return err == CR_OK;
}

static bool keeper_get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    struct cr_state_reader *reader = context;
    struct cr_past_entry entry = {0};
    CR_ASSERT(reader->is_active);
    if (reader->past.layer == NULL || !cr_past_find_next(&reader->past, key, &entry)) {
        entry.place = cr_tree_find(&reader->view, key, &entry.digest);
        if (reader->past.layer != NULL) cr_past_undo(&reader->past, key, &entry);
    }
    if (entry.value.bytes != NULL) {
        *out = entry.value;
        return true;
    }
    if (entry.place == 0) return false;
    const enum cr_err err = read_entry(reader, entry.place, &entry.digest);
    const struct cr_state_value value = reader->read.value;
    uint8_t *bytes = err == CR_OK ? cr_changes_room(&reader->values, value.count + 1) : NULL;
    if (bytes == NULL) {
        fail(reader, err == CR_OK ? CR_ERR_FULL : err);
        return false;
    }
    memcpy(bytes, value.bytes, value.count);
    *out = (struct cr_state_value){.bytes = bytes, .count = value.count};
    return true;
}

static bool shows_its_tree(const struct cr_state_reader *reader)
{
    return reader->is_active && reader->past.layer == NULL;
}

static void keeper_scan(void *context, uint32_t bucket, cr_state_each *each, void *each_context)
{
    struct cr_state_reader *reader = context;
    CR_ASSERT(shows_its_tree(reader) && bucket < CR_BUCKETS);
    const enum cr_err err =
        cr_state_scan_bucket(&reader->scan, reader->db, &reader->view, bucket, each, each_context);
    if (err != CR_OK) fail(reader, err);
}

static bool keeper_bucket_get(void *context, uint32_t bucket, struct cr_hash *digest)
{
    struct cr_state_reader *reader = context;
    struct cr_state_buckets *buckets = &reader->db->buckets;
    CR_ASSERT(bucket < CR_BUCKETS);
    pthread_mutex_lock(&buckets->lock);
    const uint64_t since = buckets->since[bucket];
    const bool holds = since != 0 && since <= reader->execution;
    if (holds) *digest = buckets->digests[bucket];
    pthread_mutex_unlock(&buckets->lock);
    return holds;
}

static struct cr_hash keeper_top(void *context)
{
    const struct cr_state_reader *reader = context;
    CR_ASSERT(shows_its_tree(reader));
    return cr_tree_view_top(&reader->view);
}

/* put, erase and the others stay NULL: a write through a snapshot is a bug, and crashes. */
enum cr_err cr_state_reader_open(struct cr_state_db *db, struct cr_state_reader **out)
{
    struct cr_state_reader *reader = calloc(1, sizeof *reader);
    if (reader == NULL) return CR_ERR_FULL;
    reader->db = db;
    reader->keeper = (struct cr_state){.context = reader,
                                       .get = keeper_get,
                                       .scan = keeper_scan,
                                       .bucket_get = keeper_bucket_get,
                                       .top = keeper_top,
                                       .read_ahead = keeper_read_ahead};
    atomic_fetch_add_explicit(&db->readers, 1, memory_order_relaxed);
    *out = reader;
    return CR_OK;
}

void cr_state_reader_close(struct cr_state_reader *reader)
{
    if (reader == NULL) return;
    if (reader->is_active) (void)!cr_state_reader_end(reader);
    atomic_fetch_sub_explicit(&reader->db->readers, 1, memory_order_relaxed);
    cr_changes_free(&reader->values);
    cr_changes_free(&reader->ahead);
    free(reader);
}

enum cr_err cr_state_reader_begin(struct cr_state_reader *reader)
{
    struct cr_state_db *db = reader->db;
    CR_ASSERT(!reader->is_active);
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed)) return CR_ERR_CORRUPT;
    pthread_mutex_lock(&db->publishing);
    reader->is_active = cr_tree_reader_begin(db->tree, &reader->view);
    reader->view.source = (struct cr_tree_source){reader, read_for_tree, read_page};
    reader->head = db->head;
    reader->has_head = db->has_head;
    reader->execution = db->executions;
    reader->err = CR_OK;
    pthread_mutex_unlock(&db->publishing);
    return reader->is_active ? CR_OK : CR_ERR_FULL;
}

struct cr_state_span cr_state_db_span(struct cr_state_db *db)
{
    const uint64_t oldest = cr_past_oldest(&db->past);
    pthread_mutex_lock(&db->publishing);
    const struct cr_state_span span = {cr_min(oldest, db->head.index), db->head.index,
                                       db->head.epoch.number};
    pthread_mutex_unlock(&db->publishing);
    return span;
}

bool cr_state_reader_go_back(struct cr_state_reader *reader, uint64_t commit)
{
    struct cr_past_entry head = {0};
    CR_ASSERT(reader->is_active);
    if (commit == reader->head.index) return true;
    CR_ASSERT(shows_its_tree(reader));
    if (!cr_past_open(&reader->db->past, commit, reader->head.index, &reader->past)) return false;
    cr_past_undo(&reader->past, CR_STATE_HEAD_KEY, &head);
    const bool is_decoded = cr_row_decode_head(&head.value, &reader->head);
    CR_ASSERT(is_decoded && reader->head.index == commit);
    return true;
}

enum cr_err cr_state_reader_end(struct cr_state_reader *reader)
{
    CR_ASSERT(reader->is_active);
    cr_past_close(&reader->db->past, &reader->past);
    cr_tree_reader_end(reader->db->tree, &reader->view);
    cr_changes_clear(&reader->values);
    reader->is_active = false;
    return reader->err;
}

bool cr_state_reader_has_failed(const struct cr_state_reader *reader)
{
    return reader->err != CR_OK;
}

const struct cr_state *cr_state_reader_state(struct cr_state_reader *reader)
{
    return &reader->keeper;
}

void cr_state_reader_drop_values(struct cr_state_reader *reader)
{
    cr_changes_clear(&reader->values);
}

size_t cr_state_reader_prove(struct cr_state_reader *reader, const struct cr_hash *key,
                             uint8_t *out)
{
    CR_ASSERT(shows_its_tree(reader));
    return cr_tree_prove(&reader->view, key, out);
}

bool cr_state_reader_head(struct cr_state_reader *reader, struct cr_ledger_head *out)
{
    CR_ASSERT(reader->is_active);
    *out = reader->head;
    return reader->has_head;
}

/* ---- rows ---- */

static bool find_row(struct cr_state_reader *reader, const struct cr_row_key *key,
                     struct cr_state_value *out)
{
    struct cr_batch_record row;
    CR_ASSERT(reader->is_active);
    const enum cr_err err =
        cr_rows_find(reader->db->rows, key->bytes, key->count, reader->row, &row);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) fail(reader, err);
    if (err != CR_OK) return false;
    *out = (struct cr_state_value){.bytes = row.value, .count = row.value_bytes};
    return true;
}

/* A row with a valid check but an invalid format: a bug of ours. */
static bool decoded(struct cr_state_reader *reader, bool is_good)
{
    if (!is_good) fail(reader, CR_ERR_CORRUPT);
    return is_good;
}

bool cr_state_reader_commit(struct cr_state_reader *reader, uint64_t index,
                            struct cr_commit_row *out)
{
    struct cr_state_value value;
    const struct cr_row_key key = cr_row_key_number(CR_ROWS_COMMITS, index);
    return index <= reader->head.index && find_row(reader, &key, &value) &&
           decoded(reader, cr_row_decode_commit(&value, out));
}

bool cr_state_reader_old_head(struct cr_state_reader *reader, uint64_t index,
                              struct cr_ledger_head *out)
{
    struct cr_state_value value;
    const struct cr_row_key key = cr_row_key_number(CR_ROWS_HEADS, index);
    return index <= reader->head.index && find_row(reader, &key, &value) &&
           decoded(reader, cr_row_decode_head(&value, out));
}

bool cr_state_reader_tx(struct cr_state_reader *reader, const struct cr_hash *id,
                        struct cr_tx_row *out)
{
    struct cr_state_value value;
    const struct cr_row_key key = cr_row_key_hash(CR_ROWS_TXS, id);
    return find_row(reader, &key, &value) && decoded(reader, cr_row_decode_tx(&value, out)) &&
           out->commit_index <= reader->head.index;
}

void cr_state_reader_complete_tx(struct cr_state_reader *reader, struct cr_id_prefix *prefix)
{
    struct cr_rows_cursor *cursor = NULL;
    struct cr_batch_record row;
    uint8_t key[1 + CR_HASH_BYTES + 1] = {CR_ROWS_TXS}; /* with the last byte: after an id */
    memcpy(key + 1, prefix->least.bytes, CR_HASH_BYTES);
    enum cr_err err = cr_rows_cursor_open(reader->db->rows, &cursor);
    for (uint32_t count = sizeof key - 1; err == CR_OK; count = sizeof key) {
        err = cr_rows_cursor_seek(cursor, key, count, &row);
        if (err != CR_OK || row.key_bytes != sizeof key - 1 || row.key[0] != CR_ROWS_TXS ||
            !cr_id_prefix_add(prefix, row.key + 1))
            break;
        memcpy(key, row.key, row.key_bytes);
    }
    cr_rows_cursor_close(cursor);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) fail(reader, err);
}

struct cr_movements cr_state_reader_movements(struct cr_state_reader *reader,
                                              const struct cr_hash *commit_digest,
                                              uint32_t position,
                                              uint8_t out[CR_MOVEMENTS_BYTES_MAX])
{
    struct cr_state_value value;
    const struct cr_row_key key = cr_row_key_movements(commit_digest, position);
    if (!find_row(reader, &key, &value)) return (struct cr_movements){0};
    struct cr_reader in = cr_reader_of(value.bytes, value.count);
    (void)cr_read_le(&in, 8);
    const struct cr_movements list = cr_movements_read(&in, value.count / CR_MOVEMENT_BYTES);
    if (!decoded(reader, cr_reader_end(&in) == CR_OK) || !list.bytes)
        return (struct cr_movements){0};
    return (struct cr_movements){memcpy(out, list.bytes, cr_movements_bytes(list)), list.count};
}

struct cr_trace cr_state_reader_trace(struct cr_state_reader *reader, const struct cr_hash *tx_id,
                                      uint64_t commit, uint8_t out[CR_TRACE_BYTES_MAX])
{
    uint32_t offset = 0, count;
    do {
        struct cr_state_value value;
        const struct cr_row_key key = cr_row_key_trace(tx_id, offset);
        if (!find_row(reader, &key, &value)) return (struct cr_trace){0};
        struct cr_reader in = cr_reader_of(value.bytes, value.count);
        if (cr_read_le(&in, 8) != commit) return (struct cr_trace){0};
        count = (uint32_t)cr_read_le(&in, 2);
        if (!decoded(reader, offset < count && count <= CR_TRACE_BYTES_MAX))
            return (struct cr_trace){0};
        const size_t part_bytes = cr_min(count - offset, CR_TRACE_PART_BYTES);
        const uint8_t *part = cr_read_bytes(&in, part_bytes);
        if (!decoded(reader, cr_reader_end(&in) == CR_OK) || !part) return (struct cr_trace){0};
        memcpy(out + offset, part, part_bytes);
        offset += CR_TRACE_PART_BYTES;
    } while (offset < count);
    return (struct cr_trace){out, count};
}

bool cr_state_reader_vertex(struct cr_state_reader *reader, const struct cr_hash *digest,
                            struct cr_log_position *out)
{
    struct cr_state_value value;
    const struct cr_row_key key = cr_row_key_hash(CR_ROWS_VERTICES, digest);
    uint64_t commit;
    return find_row(reader, &key, &value) &&
           decoded(reader, cr_row_decode_vertex(&value, &commit, out)) &&
           commit <= reader->head.index;
}
