/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/commit_walk.h"

#include "wire/commit_record.h"
#include "wire/payload.h"

static enum cr_err find_execution(struct cr_commit_walk *walk, const struct cr_hash *id,
                                  uint32_t position)
{
    const struct cr_tx_row *row = &walk->row;
    if (!cr_state_reader_tx(walk->reader, id, &walk->row) || row->ops_results_count == 0)
        return CR_ERR_NOT_FOUND;
    /* In a pruned log this is a copy of a transaction that was executed up to the floor. */
    if (cr_tx_row_is_placeholder(row) && cr_log_floor(walk->log).commit == 0) return CR_ERR_CORRUPT;
    const bool is_here = row->commit_index == walk->commit && row->position == position;
    return is_here ? CR_OK : CR_ERR_NOT_FOUND;
}

enum cr_err cr_commit_walk_results(struct cr_commit_walk *walk, const struct cr_tx *tx)
{
    return find_execution(walk, &tx->id, walk->position);
}

enum cr_err cr_commit_walk_item(struct cr_commit_walk *walk, const struct cr_tx *tx,
                                uint64_t timestamp_ms, struct cr_history_item *out)
{
    const enum cr_err err = cr_commit_walk_results(walk, tx);
    if (err != CR_OK) return err;
    *out = (struct cr_history_item){.commit = walk->commit,
                                    .timestamp_ms = timestamp_ms,
                                    .is_tx = true,
                                    .tx = *tx,
                                    .position = walk->position,
                                    .result = walk->row.result,
                                    .ops = walk->row.ops};
    if (walk->has_movements)
        out->movements =
            cr_state_reader_movements(walk->reader, &walk->digest, walk->position, walk->movements);
    if (!tx->has_trace) return CR_OK;
    out->trace = cr_state_reader_trace(walk->reader, &tx->id, walk->commit, walk->trace);
    return cr_trace_is_valid(out->trace, tx) ? CR_OK : CR_ERR_CORRUPT;
}

struct cr_movements cr_commit_walk_closing_movements(struct cr_commit_walk *walk,
                                                     const struct cr_commit_row *row)
{
    if (!row->has_movements) return (struct cr_movements){0};
    return cr_state_reader_movements(walk->reader, &row->digest, UINT32_MAX, walk->movements);
}

static enum cr_err visit(struct cr_commit_walk *walk, const struct cr_tx *tx,
                         const struct cr_tx_place *place)
{
    const enum cr_err err = walk->visit(walk, tx, place);
    if (err == CR_OK && tx->needs_protocol_2 && cr_commit_walk_results(walk, tx) == CR_OK)
        cr_approved_add(&walk->approved, tx, walk->row.ops);
    return err;
}

/* Also visits the proposals that were executed after it, and ends at the position of the last. */
static enum cr_err walk_tx(struct cr_commit_walk *walk, const uint8_t *bytes, uint32_t count,
                           struct cr_tx_place place)
{
    struct cr_approved *approved = &walk->approved;
    struct cr_tx tx;
    if (cr_tx_decode(bytes, count, &tx) != CR_OK) return CR_OK;
    approved->first = approved->end = 0;
    enum cr_err err = visit(walk, &tx, &place);
    while (err == CR_OK && approved->first < approved->end) {
        place.proposal = approved->ids[approved->first++];
        if (find_execution(walk, &place.proposal, walk->position + 1) != CR_OK) continue;
        walk->position++;
        if (!cr_proposals_find_tx(cr_state_reader_state(walk->reader), &place.proposal,
                                  walk->proposal_bytes, &tx))
            return CR_ERR_CORRUPT;
        err = visit(walk, &tx, &place);
    }
    return err;
}

static enum cr_err walk_vertex(struct cr_commit_walk *walk, const struct cr_hash *digest)
{
    struct cr_tx_place place = {.number = 0};
    enum cr_log_kind kind;
    size_t count;
    if (!cr_state_reader_vertex(walk->reader, digest, &place.vertex)) return CR_ERR_CORRUPT;
    enum cr_err err = cr_log_read(walk->log, &place.vertex, &kind, walk->vertex_bytes,
                                  sizeof walk->vertex_bytes, &count);
    if (err != CR_OK) return err;
    if (kind != CR_LOG_VERTEX ||
        cr_vertex_decode(walk->vertex_bytes, count, &walk->vertex) != CR_OK)
        return CR_ERR_CHECKSUM;
    const struct cr_header *header = &walk->vertex.header;
    struct cr_payload payload =
        cr_payload_begin(walk->vertex.payload, header->payload_bytes, header->payload_count);
    const uint8_t *tx;
    uint32_t tx_bytes;
    for (; err == CR_OK && cr_payload_next(&payload, &tx, &tx_bytes); place.number++) {
        err = walk_tx(walk, tx, tx_bytes, place);
        walk->position++;
    }
    return err;
}

enum cr_err cr_commit_walk_record(struct cr_commit_walk *walk, const struct cr_commit_row *row,
                                  struct cr_commit_view *out)
{
    struct cr_commit_record record;
    enum cr_log_kind kind;
    size_t count;
    const enum cr_err err = cr_log_read(walk->log, &row->position, &kind, walk->commit_bytes,
                                        sizeof walk->commit_bytes, &count);
    if (err != CR_OK) return err;
    if (kind != CR_LOG_COMMIT ||
        cr_commit_record_open(walk->commit_bytes, count, &record, out) != CR_OK)
        return CR_ERR_CHECKSUM;
    return CR_OK;
}

static enum cr_err walk_commit(struct cr_commit_walk *walk, const struct cr_commit_row *row,
                               struct cr_commit_view *view)
{
    walk->commit = row->index;
    walk->position = 0;
    walk->digest = row->digest;
    walk->has_movements = row->has_movements;
    enum cr_err err = cr_commit_walk_record(walk, row, view);
    for (uint32_t i = 0; err == CR_OK && row->txs_count > 0 && i < view->head.vertices_count; i++) {
        const struct cr_ref vertex = cr_commit_view_vertex(view, i);
        err = walk_vertex(walk, &vertex.digest);
    }
    return err;
}

enum cr_err cr_commit_walk(struct cr_commit_walk *walk, uint64_t commit)
{
    struct cr_commit_row row;
    struct cr_commit_view view;
    if (!cr_state_reader_commit(walk->reader, commit, &row)) return CR_ERR_CORRUPT;
    return row.txs_count == 0 ? CR_OK : walk_commit(walk, &row, &view);
}

static enum cr_err visit_item(struct cr_commit_walk *walk, const struct cr_tx *tx,
                              const struct cr_tx_place *place)
{
    const struct cr_handover_visit *visit = walk->context;
    struct cr_history_item item;
    const enum cr_err err = cr_commit_walk_item(walk, tx, visit->commit.timestamp_ms, &item);
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    return visit->each(visit->context, &item, place);
}

enum cr_err cr_commit_walk_items(struct cr_commit_walk *walk, struct cr_handover *handover,
                                 struct cr_handover_visit *visit)
{
    struct cr_commit_row row;
    struct cr_commit_view view;
    if (cr_handover_read(handover, visit)) return visit->err;
    if (!cr_state_reader_commit(walk->reader, visit->commit.index, &row)) return CR_ERR_CORRUPT;
    if (row.txs_count == 0 && visit->reader == CR_HANDOVER_INDEX) return CR_OK;
    visit->commit.timestamp_ms = row.timestamp_ms;
    walk->visit = visit_item;
    walk->context = visit;
    const enum cr_err err = walk_commit(walk, &row, &view);
    if (err != CR_OK) return err;
    visit->commit.epoch = view.head.epoch;
    visit->commit.closing = view.head.closing;
    return CR_OK;
}
