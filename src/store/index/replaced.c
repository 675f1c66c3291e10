/* SPDX-License-Identifier: Apache-2.0 */
#include "store/index/replaced.h"

#include "ledger/contracts/writers.h"
#include "os/clock.h"
#include "store/index/index_keys.h"
#include "store/state/snapshot.h"
#include "wire/applied.h"

enum {
    HEAD_BYTES = 8 + 2 * CR_HASH_BYTES,
    /* A brief version matters only for the oldest commits of a history, and copying all of them
     * would double what a busy record writes. */
    BRIEF_COMMITS = 256,
    BRIEF_BYTES_MAX = 16 * 1024, /* of one commit */
    /* An index that stays behind makes the node refuse writes. So while it is late, it looks up
     * only so many records in a period, which takes a few seconds. */
    LATE_MS = 250,
    LATE_READS_MAX = 1000 * 1000,
    LATE_PERIOD_US = 60 * 1000 * 1000,
    SNAPSHOT_READ_COST = 10,
};

uint64_t cr_replaced_decode(const struct cr_batch_record *row, struct cr_written_record *out)
{
    if (row->value_bytes < HEAD_BYTES || row->key_bytes < ORDER_BYTES) return 0;
    struct cr_reader head = cr_reader_of(row->value, HEAD_BYTES);
    const uint64_t replaced_at = cr_read_le(&head, 8);
    out->record = (struct cr_record){.owner = cr_read_hash(&head),
                                     .version = read_order(row),
                                     .value = row->value + HEAD_BYTES,
                                     .value_bytes = row->value_bytes - HEAD_BYTES};
    out->writer = cr_read_hash(&head);
    return replaced_at;
}

void cr_replaced_begin(struct cr_replaced *r, struct cr_rows *rows, uint64_t commit, uint64_t floor)
{
    CR_ASSERT(r->before == NULL && commit > 0);
    r->rows = rows;
    r->commit = commit;
    r->floor = floor;
    r->bytes = 0;
    r->is_missing = false;
}

void cr_replaced_end(struct cr_replaced *r)
{
    if (r->snapshot != NULL)
        cr_snapshot_reader_close(r->snapshot);
    else if (r->before != NULL)
        (void)!cr_state_reader_end(r->reader); /* each copy has checked its reads */
    r->snapshot = NULL;
    r->before = NULL;
}

static bool may_be_late(struct cr_replaced *r)
{
    if (cr_now_us() >= r->period_end_us) {
        r->period_end_us = cr_now_us() + LATE_PERIOD_US;
        r->late_reads = 0;
    }
    return r->late_reads < LATE_READS_MAX;
}

/* A snapshot may have an older version than the one that was replaced. That copy is true, too. */
static enum cr_err open_state(struct cr_replaced *r)
{
    struct cr_ledger_head newest;
    struct cr_commit_row row;
    const enum cr_err err = cr_state_reader_begin(r->reader);
    if (err != CR_OK) return err;
    const bool is_in_time =
        cr_state_reader_head(r->reader, &newest) &&
        (newest.index == r->commit || (cr_state_reader_commit(r->reader, r->commit, &row) &&
                                       newest.timestamp_ms <= row.timestamp_ms + LATE_MS));
    r->read_cost = is_in_time ? 0 : 1;
    r->before = cr_state_reader_state(r->reader);
    if ((is_in_time || may_be_late(r)) && cr_state_reader_go_back(r->reader, r->commit - 1))
        return CR_OK;
    cr_replaced_end(r);
    r->read_cost = SNAPSHOT_READ_COST;
    if (may_be_late(r)) r->snapshot = cr_snapshot_reader_open(r->db, r->commit - 1);
    r->is_missing = r->snapshot == NULL;
    if (!r->is_missing) r->before = cr_snapshot_reader_state(r->snapshot);
    return CR_OK;
}

static bool has_failed(const struct cr_replaced *r)
{
    return r->snapshot != NULL ? cr_snapshot_reader_has_failed(r->snapshot)
                               : cr_state_reader_has_failed(r->reader);
}

static enum cr_err copy_record(struct cr_replaced *r, const uint8_t *name, uint32_t name_bytes)
{
    uint8_t bytes[HEAD_BYTES + CR_STATE_VALUE_BYTES_MAX] __attribute__((uninitialized));
    struct cr_record record;
    if (!cr_ledger_find_record(r->before, name, name_bytes, &record)) return CR_OK;
    const bool is_brief = record.version > r->floor && record.version + BRIEF_COMMITS > r->commit;
    if (is_brief && r->bytes >= BRIEF_BYTES_MAX) return CR_OK;
    CR_ASSERT(record.value_bytes <= CR_STATE_VALUE_BYTES_MAX);
    record.value = memcpy(bytes + HEAD_BYTES, record.value, record.value_bytes);
    const struct cr_hash writer = cr_writers_read(r->genesis, r->before, name, name_bytes, &record);
    if (has_failed(r)) return CR_OK; /* the state is damaged, not the index */

    struct cr_writer head = cr_writer_of(bytes, HEAD_BYTES);
    cr_write_le(&head, r->commit, 8);
    cr_write_hash(&head, &record.owner);
    cr_write_hash(&head, &writer);
    const struct row_key key = replaced_key(name, name_bytes, record.version);
    const struct cr_batch_record row = {.kind = CR_BATCH_ROW,
                                        .key = key.bytes,
                                        .key_bytes = key.count,
                                        .value = bytes,
                                        .value_bytes = HEAD_BYTES + record.value_bytes};
    r->count++;
    r->bytes += row.value_bytes;
    return cr_rows_put(r->rows, &row) ? CR_OK : CR_ERR_FULL;
}

enum cr_err cr_replaced_add(struct cr_replaced *r, const struct cr_history_item *tx)
{
    struct cr_applied applied;
    const struct cr_op *op = &applied.op;
    enum cr_err err = CR_OK;
    CR_ASSERT(tx->commit == r->commit);
    cr_applied_begin(&applied, &tx->tx, tx->ops, tx->trace);
    while (err == CR_OK && !r->is_missing && cr_applied_next(&applied)) {
        if (op->type != CR_OP_PUT && op->type != CR_OP_DELETE && op->type != CR_OP_GIVE) continue;
        if (r->before == NULL) err = open_state(r);
        if (r->before == NULL) break;
        err = copy_record(r, op->key, op->key_bytes);
        r->late_reads += r->read_cost;
    }
    cr_state_reader_drop_values(r->reader);
    return err;
}
