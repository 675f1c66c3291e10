/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "store/state/state_internal.h"
#include "wire/cursor.h"

struct cr_row_key cr_row_key_number(enum cr_row_table table, uint64_t number)
{
    struct cr_row_key key = {.bytes = {(uint8_t)table}, .count = 9};
    for (uint32_t i = 0; i < 8; i++)
        key.bytes[1 + i] = (uint8_t)(number >> (56 - 8 * i)); /* so that they are sorted */
    return key;
}

struct cr_row_key cr_row_key_hash(enum cr_row_table table, const struct cr_hash *hash)
{
    struct cr_row_key key = {.bytes = {(uint8_t)table}, .count = 1 + CR_HASH_BYTES};
    memcpy(key.bytes + 1, hash->bytes, CR_HASH_BYTES);
    return key;
}

/* A recovery gives commit numbers again, but not digests. */
struct cr_row_key cr_row_key_movements(const struct cr_hash *commit_digest, uint32_t position)
{
    struct cr_row_key key = cr_row_key_hash(CR_ROWS_MOVEMENTS, commit_digest);
    cr_store_le(key.bytes + key.count - 4, position, 4);
    return key;
}

struct cr_row_key cr_row_key_trace(const struct cr_hash *tx_id, uint32_t offset)
{
    struct cr_row_key key = cr_row_key_hash(CR_ROWS_TRACES, tx_id);
    key.bytes[key.count - 1] = (uint8_t)(offset / CR_TRACE_PART_BYTES);
    return key;
}

bool cr_tx_row_is_placeholder(const struct cr_tx_row *row)
{
    return row->ops_results_count > 0 && row->result == CR_RESULT_DUPLICATE;
}

/* The result of an executed transaction is final. A refusal is not: anybody can send a transaction
 * first with a bad signature. A placeholder must not hide the result, and must not be replaced by
 * the "expired" of a late copy. */
enum cr_row_weight cr_row_weigh(const struct cr_batch_record *row)
{
    if (row->key[0] != CR_ROWS_TXS) return CR_ROW_PLAIN;
    const struct cr_state_value value = {.bytes = row->value, .count = row->value_bytes};
    struct cr_tx_row tx;
    if (!cr_row_decode_tx(&value, &tx) || tx.ops_results_count == 0) return CR_ROW_WEAK;
    return cr_tx_row_is_placeholder(&tx) ? CR_ROW_PLACEHOLDER : CR_ROW_FINAL;
}

/* Anybody can have an executed transaction ordered again after its last valid commit. The row
 * "expired" of that copy remains when the row of the execution is pruned, or was never here. */
bool cr_tx_row_is_outcome(const struct cr_tx_row *row, uint64_t floor)
{
    if (row->ops_results_count == 0) return row->valid_until_commit >= floor;
    return row->result != CR_RESULT_DUPLICATE;
}

/* Each row begins with its commit. A transaction with commit 0 was executed at an unknown time
 * under protocol 1, and may still be valid; there are few of these. */
enum cr_row_age cr_row_age(const struct cr_batch_record *row,
                           const struct cr_batch_record *previous, uint64_t floor)
{
    enum { RESULT_AT = 8 + 4 };
    (void)previous;
    const uint64_t commit = row->value_bytes >= 8 ? cr_load_le(row->value, 8) : 0;
    if (row->key[0] != CR_ROWS_TXS) return commit < floor ? CR_ROW_OBSOLETE : CR_ROW_YOUNG;
    if (row->value_bytes > RESULT_AT && row->value[RESULT_AT] == CR_RESULT_VOIDED)
        return CR_ROW_YOUNG; /* it can be sent again for much longer */
    return commit > 0 && commit + CR_TX_TTL_MAX < floor ? CR_ROW_OBSOLETE : CR_ROW_YOUNG;
}

void cr_state_db_prune(struct cr_state_db *db, uint64_t commit)
{
    cr_rows_prune(db->rows, commit);
}

static bool is_later_tx(const struct cr_batch_record *row, uint64_t kept)
{
    return row->key[0] == CR_ROWS_TXS && row->value_bytes >= 8 && cr_load_le(row->value, 8) > kept;
}

enum cr_err cr_state_db_abandon_results(struct cr_state_db *db, uint64_t kept,
                                        struct cr_store_failure *failure)
{
    return cr_rows_delete(db->rows, is_later_tx, kept, failure);
}

uint32_t cr_row_encode_head(const struct cr_ledger_head *head, uint8_t bytes[CR_HEAD_ROW_BYTES_MAX])
{
    struct cr_writer writer = cr_writer_of(bytes, CR_HEAD_ROW_BYTES_MAX);
    cr_write_le(&writer, head->index, 8);
    cr_write_hash(&writer, &head->commit_digest);
    cr_write_hash(&writer, &head->effects_digest);
    cr_write_le(&writer, head->checkpoint_index, 8);
    cr_write_hash(&writer, &head->state_root);
    cr_write_le(&writer, head->timestamp_ms, 8);
    cr_write_le(&writer, head->txs_count, 8);
    cr_write_le(&writer, head->epoch.number, 8);
    cr_write_le(&writer, head->epoch.index, 8);
    cr_write_hash(&writer, &head->epoch.digest);
    cr_write_hash(&writer, &head->epoch.effects_digest);
    cr_write_hash(&writer, &head->epoch.committee);
    cr_write_le(&writer, head->epoch.timestamp_ms, 8);
    CR_ASSERT(writer.position == CR_HEAD_ROW_BYTES);
    if (cr_hash_is_zero(&head->results)) return CR_HEAD_ROW_BYTES; /* protocol 1 */
    cr_write_hash(&writer, &head->previous_effects);
    cr_write_hash(&writer, &head->results);
    cr_write_le(&writer, head->log.size, 8);
    for (uint32_t i = 0; i < cr_tlog_roots_count(head->log.size); i++)
        cr_write_hash(&writer, &head->log.roots[i]);
    return (uint32_t)writer.position;
}

bool cr_row_decode_head(const struct cr_state_value *value, struct cr_ledger_head *out)
{
    struct cr_reader reader = cr_reader_of(value->bytes, value->count);
    struct cr_ledger_head head = {.index = cr_read_le(&reader, 8)};
    head.commit_digest = cr_read_hash(&reader);
    head.effects_digest = cr_read_hash(&reader);
    head.checkpoint_index = cr_read_le(&reader, 8);
    head.state_root = cr_read_hash(&reader);
    head.timestamp_ms = cr_read_le(&reader, 8);
    head.txs_count = cr_read_le(&reader, 8);
    head.epoch.number = cr_read_le(&reader, 8);
    head.epoch.index = cr_read_le(&reader, 8);
    head.epoch.digest = cr_read_hash(&reader);
    head.epoch.effects_digest = cr_read_hash(&reader);
    head.epoch.committee = cr_read_hash(&reader);
    head.epoch.timestamp_ms = cr_read_le(&reader, 8);
    if (value->count > CR_HEAD_ROW_BYTES) {
        head.previous_effects = cr_read_hash(&reader);
        head.results = cr_read_hash(&reader);
        head.log.size = cr_read_le(&reader, 8);
        for (uint32_t i = 0; i < cr_tlog_roots_count(head.log.size); i++)
            head.log.roots[i] = cr_read_hash(&reader);
        if (cr_hash_is_zero(&head.results)) return false;
    }
    if (cr_reader_end(&reader) != CR_OK) return false;
    *out = head;
    return true;
}

static void write_position(struct cr_writer *writer, const struct cr_log_position *position)
{
    cr_write_le(writer, position->sequence, 8);
    cr_write_le(writer, position->segment, 4);
    cr_write_le(writer, position->offset, 4);
}

static struct cr_log_position read_position(struct cr_reader *reader)
{
    struct cr_log_position position = {.sequence = cr_read_le(reader, 8)};
    position.segment = (uint32_t)cr_read_le(reader, 4);
    position.offset = (uint32_t)cr_read_le(reader, 4);
    return position;
}

void cr_row_encode_vertex(uint64_t commit, const struct cr_log_position *position,
                          uint8_t bytes[CR_VERTEX_ROW_BYTES])
{
    struct cr_writer writer = cr_writer_of(bytes, CR_VERTEX_ROW_BYTES);
    cr_write_le(&writer, commit, 8);
    write_position(&writer, position);
    CR_ASSERT(writer.position == CR_VERTEX_ROW_BYTES);
}

bool cr_row_decode_vertex(const struct cr_state_value *value, uint64_t *commit,
                          struct cr_log_position *out)
{
    if (value->count != CR_VERTEX_ROW_BYTES) return false;
    const struct cr_state_value rest = {.bytes = value->bytes + 8, .count = value->count - 8};
    *commit = cr_load_le(value->bytes, 8);
    return cr_row_decode_position(&rest, out);
}

bool cr_row_decode_position(const struct cr_state_value *value, struct cr_log_position *out)
{
    struct cr_reader reader = cr_reader_of(value->bytes, value->count);
    const struct cr_log_position position = read_position(&reader);
    if (cr_reader_end(&reader) != CR_OK) return false;
    *out = position;
    return true;
}

size_t cr_row_encode_commit(const struct cr_commit_row *row, uint8_t bytes[CR_COMMIT_ROW_BYTES_MAX])
{
    struct cr_writer writer = cr_writer_of(bytes, CR_COMMIT_ROW_BYTES_MAX);
    cr_write_le(&writer, row->index, 8);
    cr_write_hash(&writer, &row->digest);
    cr_write_hash(&writer, &row->effects_digest);
    cr_write_hash(&writer, &row->state_root);
    cr_write_le(&writer, row->leader_round, 4);
    cr_write_le(&writer, row->gc_round, 4);
    cr_write_le(&writer, row->timestamp_ms, 8);
    cr_write_le(&writer, row->txs_count, 4);
    write_position(&writer, &row->position);
    CR_ASSERT(writer.position == CR_COMMIT_ROW_BYTES);
    if (row->has_movements) cr_write_le(&writer, 1, 1);
    return writer.position;
}

bool cr_row_decode_commit(const struct cr_state_value *value, struct cr_commit_row *out)
{
    struct cr_reader reader = cr_reader_of(value->bytes, value->count);
    struct cr_commit_row row = {.index = cr_read_le(&reader, 8)};
    row.digest = cr_read_hash(&reader);
    row.effects_digest = cr_read_hash(&reader);
    row.state_root = cr_read_hash(&reader);
    row.leader_round = (uint32_t)cr_read_le(&reader, 4);
    row.gc_round = (uint32_t)cr_read_le(&reader, 4);
    row.timestamp_ms = cr_read_le(&reader, 8);
    row.txs_count = (uint32_t)cr_read_le(&reader, 4);
    row.position = read_position(&reader);
    row.has_movements = value->count > CR_COMMIT_ROW_BYTES;
    if (row.has_movements && cr_read_le(&reader, 1) != 1) return false;
    if (cr_reader_end(&reader) != CR_OK) return false;
    *out = row;
    return true;
}

size_t cr_row_encode_tx(const struct cr_ledger_tx_result *result,
                        uint8_t bytes[CR_TX_ROW_BYTES_MAX])
{
    CR_ASSERT(result->ops_count <= CR_OPS_MAX);
    const uint32_t results_count = result->ops != NULL ? result->ops_count : 0;
    struct cr_writer writer = cr_writer_of(bytes, CR_TX_ROW_BYTES_MAX);
    cr_write_le(&writer, result->commit_index, 8);
    cr_write_le(&writer, result->position, 4);
    cr_write_le(&writer, (uint64_t)result->result, 1);
    cr_write_le(&writer, result->ops_count, 2);
    cr_write_le(&writer, results_count, 2);
    if (results_count > 0) cr_write_bytes(&writer, result->ops, results_count);
    if (results_count == 0) cr_write_le(&writer, result->tx->valid_until_commit, 8);
    return writer.position;
}

bool cr_row_decode_tx(const struct cr_state_value *value, struct cr_tx_row *out)
{
    struct cr_reader reader = cr_reader_of(value->bytes, value->count);
    struct cr_tx_row row = {.commit_index = cr_read_le(&reader, 8)};
    row.position = (uint32_t)cr_read_le(&reader, 4);
    row.result = (enum cr_result)cr_read_le(&reader, 1);
    row.ops_count = (uint32_t)cr_read_le(&reader, 2);
    row.ops_results_count = (uint32_t)cr_read_le(&reader, 2);
    if (row.ops_results_count > CR_OPS_MAX || row.ops_count > CR_OPS_MAX) return false;
    const uint8_t *ops = cr_read_bytes(&reader, row.ops_results_count);
    if (row.ops_results_count == 0 && value->count > CR_TX_ROW_HEAD_BYTES)
        row.valid_until_commit = cr_read_le(&reader, 8);
    if (cr_reader_end(&reader) != CR_OK) return false;
    if (row.ops_results_count > 0) memcpy(row.ops, ops, row.ops_results_count);
    *out = row;
    return true;
}
