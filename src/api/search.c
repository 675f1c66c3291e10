/* SPDX-License-Identifier: Apache-2.0 */
#include "api/search.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "api/prefer.h"
#include "ledger/contracts/writers.h"
#include "ledger/governance/proposals.h"
#include "wire/applied.h"
#include "wire/payload.h"

static enum cr_served refuse_unindexed(struct cr_request *request)
{
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = "not-indexed",
                                       .title = "Not available at this node",
                                       .outcome = "unknown"};
    return cr_answer_problem(
        request, &problem,
        "this node has no index of old versions, lists and accounts (storage.index); ask "
        "another node");
}

static enum cr_served refuse_late(struct cr_request *request, uint64_t newest)
{
    struct cr_index_stats stats;
    const struct cr_problem problem = {.status = CR_HTTP_SERVICE_UNAVAILABLE,
                                       .label = "unavailable",
                                       .title = "The index is behind",
                                       .outcome = "unknown",
                                       .retry_after = 1};
    cr_index_stats(request->api->config.backend.index, &stats);
    return cr_answer_problem(request, &problem,
                             "the index of this node has commits up to %" PRIu64
                             " and the newest is %" PRIu64 "; ask again, or ask another node",
                             stats.newest, newest);
}

static bool look_for_writer(void *context, const struct cr_pair *header)
{
    bool *is_found = context;
    *is_found = header->value && strcasecmp(header->name, "Prefer") == 0 &&
                cr_prefer_has(header->value, "writer");
    return !*is_found;
}

bool cr_request_prefers_writer(struct cr_request *request)
{
    bool is_found = false;
    request->transport->visit(request, CR_HEADERS, look_for_writer, &is_found);
    return is_found;
}

static struct cr_search *new_search(struct cr_request *request)
{
    struct cr_search *search = malloc(sizeof *search);
    if (!search) return NULL;
    memset(search, 0, offsetof(struct cr_search, record));
    search->request = request;
    search->needs_writers = cr_request_prefers_writer(request);
    return search;
}

/* The index must have the commits of the snapshot, but none after `needed`. */
static enum cr_err begin(struct cr_search *search, uint64_t needed)
{
    const struct cr_api_backend *backend = &search->request->api->config.backend;
    struct cr_ledger_head head = {0};
    enum cr_err err = cr_state_reader_open(backend->state, &search->reader);
    if (err == CR_OK) err = cr_state_reader_begin(search->reader);
    if (err != CR_OK) return err;
    (void)cr_state_reader_head(search->reader, &head); /* else there is no commit yet */
    if (!cr_moment_enter(search->request, search->reader)) return CR_ERR_NOT_FOUND;
    search->newest = search->request->moment.commit;
    err = cr_index_begin(backend->index, cr_min(head.index, needed), &search->index);
    if (err != CR_OK) return err;
    /* From here on the search loses no rows. */
    search->floor = cr_max(cr_request_floor(search->request), cr_index_floor(search->index));
    search->complete_from = cr_max(search->floor, cr_index_complete_from(search->index));
    search->first_commit = search->floor + 1;
    search->cursor.history = backend->history;
    /* The index may have been made from a state that is newer than this snapshot. */
    return search->complete_from <= head.index ? CR_OK : CR_ERR_BUSY;
}

struct cr_search *cr_search_open(struct cr_request *request, enum cr_served *result)
{
    *result = CR_NOT_SERVED;
    if (!request->api->config.backend.index) {
        *result = refuse_unindexed(request);
        return NULL;
    }
    struct cr_search *search = new_search(request);
    if (!search) return NULL;
    const enum cr_err err = begin(search, UINT64_MAX);
    if (request->paging) cr_paging_begin_turn(request->paging);
    if (err == CR_OK) return search;
    if (err == CR_ERR_BUSY) *result = refuse_late(request, cr_request_span(request).newest);
    cr_search_close(search);
    return NULL;
}

void cr_search_close(struct cr_search *search)
{
    cr_history_cursor_close(&search->cursor);
    cr_index_end(search->index);
    cr_state_reader_close(search->reader);
    free(search);
}

enum cr_served cr_search_answer(struct cr_search *search, const char *name, json_t *frame)
{
    if (search->floor > 0)
        json_object_set_new(frame, "first_commit", json_integer((json_int_t)search->floor + 1));
    return cr_paging_answer(search->request, name, frame);
}

json_t *cr_search_time_json(struct cr_search *search, uint64_t commit)
{
    uint64_t ms;
    if (!cr_commit_time(search->request, search->reader, commit, &ms)) return NULL;
    return json_integer((json_int_t)ms);
}

/* ---- gaps ---- */

static struct cr_index_search *begin_earlier(struct cr_search *search, uint64_t commit,
                                             struct cr_commit_range *range)
{
    struct cr_index *index = search->request->api->config.backend.index;
    struct cr_index_search *earlier;
    *range = (struct cr_commit_range){0};
    return cr_index_begin_earlier(index, commit, range, &earlier) == CR_OK ? earlier : NULL;
}

bool cr_search_move_to(struct cr_search *search, uint64_t commit)
{
    struct cr_commit_range range;
    struct cr_index_search *earlier = begin_earlier(search, commit, &range);
    if (earlier == NULL || commit > range.last) {
        cr_index_end(earlier);
        return false;
    }
    cr_index_end(search->index);
    search->index = earlier;
    search->is_earlier = true;
    search->floor = range.first - 1;
    if (search->floor == 0) search->complete_from = 0;
    return true;
}

struct cr_index_search *cr_search_before_gap(struct cr_search *search, uint64_t *gap_first)
{
    struct cr_commit_range range;
    struct cr_index_search *earlier = begin_earlier(search, search->floor, &range);
    *gap_first = range.last + 1;
    if (*gap_first <= search->floor) return earlier;
    cr_index_end(earlier);
    return NULL;
}

enum cr_served cr_search_pruned(struct cr_search *search, uint64_t commit)
{
    return cr_answer_pruned(search->request, cr_max(search->first_commit, commit + 1));
}

/* ---- contents ---- */

static bool load_vertex(struct cr_search *search, const struct cr_log_position *position)
{
    struct cr_log *log = search->request->api->config.backend.log;
    enum cr_log_kind kind;
    size_t count;
    if (position->sequence == 0) return false; /* the row was made from the history */
    if (search->loaded == position->sequence) return true;
    search->loaded = 0;
    if (cr_log_read(log, position, &kind, search->record, sizeof search->record, &count) != CR_OK ||
        kind != CR_LOG_VERTEX || cr_vertex_decode(search->record, count, &search->vertex) != CR_OK)
        return false;
    search->loaded = position->sequence;
    return true;
}

static bool load_tx(struct cr_search *search, const struct cr_tx_place *place, struct cr_tx *tx)
{
    if (!cr_hash_is_zero(&place->proposal))
        return cr_proposals_find_tx(cr_state_reader_state(search->reader), &place->proposal,
                                    search->proposal, tx);
    if (!load_vertex(search, &place->vertex)) return false;
    const struct cr_header *header = &search->vertex.header;
    struct cr_payload payload =
        cr_payload_begin(search->vertex.payload, header->payload_bytes, header->payload_count);
    const uint8_t *bytes;
    uint32_t count;
    for (uint32_t i = 0; i <= place->number; i++)
        if (!cr_payload_next(&payload, &bytes, &count)) return false;
    return cr_tx_decode(bytes, count, tx) == CR_OK;
}

/* `item->ops` is NULL where the index has shown that the operation took effect. */
static bool load_write(const struct cr_history_item *item, const uint8_t *key, uint32_t key_bytes,
                       const struct cr_version *version, struct cr_write *out)
{
    struct cr_applied applied;
    const struct cr_op *op = &applied.op;
    cr_applied_begin(&applied, &item->tx, item->ops, item->trace);
    if (!cr_applied_seek(&applied, version->operation)) return false;
    *out = (struct cr_write){
        item->tx.id, applied.account, applied.account, {op->value, op->value_bytes}};
    return (op->type == CR_OP_PUT || op->type == CR_OP_DELETE) && op->key_bytes == key_bytes &&
           memcmp(op->key, key, key_bytes) == 0;
}

static bool load_from_log(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                          const struct cr_version *version, struct cr_write *out)
{
    struct cr_history_item item = {0};
    if (!load_tx(search, &version->place, &item.tx)) return false;
    if (version->operation >= CR_FIRST_ACTION)
        item.trace = cr_state_reader_trace(search->reader, &item.tx.id, version->value_commit,
                                           search->trace);
    return load_write(&item, key, key_bytes, version, out);
}

/* A place in the log does not tell the position in the commit, so this looks for the last write. */
static bool load_from_history(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                              const struct cr_version *version, struct cr_write *out)
{
    struct cr_history_cursor *cursor = &search->cursor;
    const struct cr_history_item *item = &cursor->item;
    uint32_t found = version->place.number;
    for (uint32_t next = found; version->place.vertex.sequence > 0; next = item->position + 1) {
        if (cr_history_seek(cursor, version->value_commit, next) != CR_OK) return false;
        if (!item->is_tx) break;
        if (load_write(item, key, key_bytes, version, out)) found = item->position;
    }
    if (cr_history_seek(cursor, version->value_commit, found) != CR_OK || !item->is_tx)
        return false;
    return load_write(item, key, key_bytes, version, out);
}

/* The main index knows which commit up to its floor last wrote a record, but not the place. */
static bool load_before_gap(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                            uint64_t commit, struct cr_write *out)
{
    struct cr_commit_range range;
    struct cr_version version;
    struct cr_index_search *earlier = begin_earlier(search, commit, &range);
    const bool is_found = earlier != NULL && commit <= range.last &&
                          cr_index_version(earlier, key, key_bytes, commit, &version) == CR_OK &&
                          version.commit == commit && version.value_commit >= range.first;
    cr_index_end(earlier);
    if (!is_found || !load_from_history(search, key, key_bytes, &version, out)) return false;
    if (!cr_hash_is_zero(&version.given_to)) out->owner = version.given_to;
    return true;
}

bool cr_search_write(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                     const struct cr_version *version, struct cr_write *out)
{
    if (version->value_commit <= search->floor)
        return !search->is_earlier &&
               load_before_gap(search, key, key_bytes, version->value_commit, out);
    /* Below its floor, a log that has begun anew has other records in the same places. */
    if (version->value_commit > cr_log_floor(search->request->api->config.backend.log).commit &&
        load_from_log(search, key, key_bytes, version, out))
        return true;
    if (load_from_history(search, key, key_bytes, version, out)) return true;
    if (!search->is_earlier)
        search->floor = cr_max(search->floor, cr_request_floor(search->request));
    return false;
}

/* ---- records and their writers ---- */

/* Rows that were made from the state have no place, and do not tell a GIVE from a PUT. */
static bool is_put(const struct cr_search *search, const struct cr_version *version)
{
    return cr_hash_is_zero(&version->given_to) &&
           (version->commit > search->floor || version->place.vertex.sequence > 0);
}

/* The state misses a PUT of the same value after a GIVE in one commit. So its writer stays only if
 * this node does not have the last PUT. */
static void complete_writer(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                            const struct cr_version *version, struct cr_written_record *found)
{
    struct cr_write write;
    if (cr_hash_is_zero(&version->given_to) && cr_hash_equal(&found->writer, &found->record.owner))
        return;
    if (is_put(search, version))
        found->writer = found->record.owner;
    else if (cr_search_write(search, key, key_bytes, version, &write))
        found->writer = write.account;
}

bool cr_search_current(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                       const struct cr_version *version, struct cr_written_record *out)
{
    const struct cr_genesis *genesis = search->request->api->config.backend.genesis;
    const struct cr_state *state = cr_state_reader_state(search->reader);
    cr_state_reader_drop_values(search->reader);
    if (!cr_ledger_find_record(state, key, key_bytes, &out->record) ||
        out->record.version != version->commit)
        return false;
    out->writer = (struct cr_hash){{0}};
    if (!search->needs_writers) return true;
    out->writer = cr_writers_read(genesis, state, key, key_bytes, &out->record);
    if (cr_state_reader_has_failed(search->reader)) return false;
    complete_writer(search, key, key_bytes, version, out);
    return true;
}

/* A GIVE keeps value and writer, so any copy since the PUT serves. */
static bool find_copy(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                      const struct cr_version *version, struct cr_written_record *out)
{
    if (cr_index_replaced(search->index, key, key_bytes, version->commit, out) != CR_OK)
        return false;
    if (out->record.version == version->commit) return true;
    if (version->value_commit == 0 || out->record.version < version->value_commit) return false;
    out->record.owner = version->given_to;
    out->record.version = version->commit;
    return true;
}

/* The state usually still has the version, and is faster to read than the log. */
bool cr_search_record(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                      const struct cr_version *version, struct cr_written_record *out)
{
    struct cr_write write;
    if (cr_search_current(search, key, key_bytes, version, out)) return true;
    if (cr_search_write(search, key, key_bytes, version, &write)) {
        const bool is_given = !cr_hash_is_zero(&version->given_to);
        out->record = (struct cr_record){.owner = is_given ? version->given_to : write.owner,
                                         .version = version->commit,
                                         .value = write.value.bytes,
                                         .value_bytes = write.value.count};
        out->writer = write.account;
        return true;
    }
    if (!find_copy(search, key, key_bytes, version, out)) return false;
    complete_writer(search, key, key_bytes, version, out);
    return true;
}

struct cr_hash cr_search_writer(struct cr_request *request, struct cr_state_value key,
                                uint64_t version)
{
    struct cr_search *search = request->api->config.backend.index ? new_search(request) : NULL;
    struct cr_written_record found;
    struct cr_version row;
    if (!search) return (struct cr_hash){{0}};
    const bool is_found =
        begin(search, version) == CR_OK &&
        cr_index_version(search->index, key.bytes, key.count, version, &row) == CR_OK &&
        row.commit == version && cr_search_record(search, key.bytes, key.count, &row, &found);
    cr_search_close(search);
    return is_found ? found.writer : (struct cr_hash){{0}};
}

json_t *cr_search_writer_json(const struct cr_search *search, const struct cr_hash *writer)
{
    return search->needs_writers && !cr_hash_is_zero(writer) ? cr_json_id(writer) : NULL;
}
