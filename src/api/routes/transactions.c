/* SPDX-License-Identifier: Apache-2.0 */
/* transactions.c: the results of transactions, and their contents. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "store/history/commit_walk.h"
#include "json/movements.h"
#include "json/trace.h"
#include "json/tx.h"

enum {
    QUERY_ROW_BYTES = 24, /* state u8, result u8, 0 u16, position u32, commit u64, 0 u64 */
    QUERY_UNKNOWN = 0,
    QUERY_PENDING = 1,
    QUERY_EXECUTED = 2,
    SEARCHES_MAX = 1024, /* for one request: other queries wait for the same thread */
};

/* NULL: its operations did not run. */
static json_t *op_results_json(const struct cr_tx_row *row)
{
    json_t *ops = row->ops_results_count > 0 ? json_array() : NULL;
    for (uint32_t i = 0; ops && i < row->ops_results_count; i++)
        json_array_append_new(ops, json_string(cr_result_label((enum cr_result)row->ops[i])));
    return ops;
}

/* Between cr_read_begin and cr_read_end. True: out->row is its outcome. A transaction that waits at
 * this node is still valid, so it is not searched in the history. */
static bool look_up(struct cr_request *request, const struct cr_hash *id, struct cr_tx_lookup *out)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    const bool waits = backend->history && backend->pending(backend->context, id);
    const bool skips = waits || request->searches >= SEARCHES_MAX;
    cr_history_look_up(backend->history, request->reader, id, skips ? UINT64_MAX : 0, out);
    request->searches += out->was_searched;
    if (out->found && request->moment.has_commit && out->row.commit_index > request->moment.commit)
        out->found = false;
    return out->found && cr_tx_row_is_outcome(&out->row, out->floor);
}

json_t *cr_read_op_results(struct cr_request *request, const struct cr_hash *id)
{
    struct cr_tx_lookup tx;
    if (!cr_read_begin(request)) return NULL;
    const bool found = look_up(request, id, &tx);
    return cr_read_end(request) && found ? op_results_json(&tx.row) : NULL;
}

static bool has_contracts(struct cr_request *request)
{
    const struct cr_settings settings = cr_settings_running(request->api->config.backend.genesis,
                                                            cr_state_reader_state(request->reader));
    return cr_protocol_has((uint32_t)settings.rules, CR_FEATURE_CONTRACTS);
}

/* Without the transaction, a node cannot tell whether it had a trace. */
static json_t *old_trace_json(struct cr_request *request, const struct cr_tx_row *row)
{
    struct cr_history_cursor cursor = {.history = request->api->config.backend.history};
    const struct cr_history_item *item = &cursor.item;
    const bool found = cr_history_seek(&cursor, row->commit_index, row->position) == CR_OK &&
                       item->is_tx && item->position == row->position;
    json_t *json = found ? cr_json_trace(item->trace, item->ops, item->tx.ops_count)
                         : json_string("unavailable");
    cr_history_cursor_close(&cursor);
    return json;
}

/* NULL: it has none. The floor is read last, because pruning may go on meanwhile. */
static json_t *trace_json(struct cr_request *request, const struct cr_hash *id,
                          const struct cr_tx_row *row)
{
    struct cr_log *log = request->api->config.backend.log;
    uint8_t bytes[CR_TRACE_BYTES_MAX] __attribute__((uninitialized));
    if (row->ops_results_count == 0) return NULL;
    const struct cr_trace trace =
        cr_state_reader_trace(request->reader, id, row->commit_index, bytes);
    if (trace.count > 0) return cr_json_trace(trace, row->ops, row->ops_results_count);
    const bool is_old = log != NULL && row->commit_index <= cr_log_floor(log).commit;
    return is_old && has_contracts(request) ? old_trace_json(request, row) : NULL;
}

json_t *cr_read_trace(struct cr_request *request, const struct cr_hash *id)
{
    struct cr_tx_lookup tx;
    if (!cr_read_begin(request)) return NULL;
    json_t *json = look_up(request, id, &tx) ? trace_json(request, id, &tx.row) : NULL;
    if (cr_read_end(request)) return json;
    json_decref(json);
    return NULL;
}

static json_t *row_json(struct cr_request *request, const struct cr_hash *id,
                        const struct cr_tx_row *row)
{
    return json_pack("{s:o, s:s, s:s, s:I, s:o*, s:i, s:s, s:o*, s:o*}", "id", cr_json_id(id),
                     "state", cr_state_of_result(row->result), "result",
                     cr_result_label(row->result), "commit_index", (json_int_t)row->commit_index,
                     "timestamp_ms", cr_commit_time_json(request, row->commit_index), "position",
                     (int)row->position, "outcome", "definite", "operations", op_results_json(row),
                     "trace", trace_json(request, id, row));
}

static enum cr_served answer_unknown(struct cr_request *request, const struct cr_hash *id)
{
    const uint64_t floor = cr_request_floor(request);
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = "unknown-transaction",
                                       .title = "Not known here",
                                       .outcome = "unknown",
                                       .id = id,
                                       .extra_name = "state",
                                       .extra_value = "unknown",
                                       .first_commit = floor > 0 ? floor + 1 : 0};
    if (floor > 0) {
        return cr_answer_problem(
            request, &problem,
            "this node has not seen the transaction since commit %" PRIu64
            ", where its history begins; it may be older, or at another validator: "
            "sending the same one again is safe",
            floor + 1);
    }
    return cr_answer_problem(request, &problem,
                             "this node has not seen the transaction; it may be at another "
                             "validator: sending it again is safe");
}

static enum cr_served answer_pending(struct cr_request *request, const struct cr_hash *id,
                                     unsigned status)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    if (!backend->pending(backend->context, id)) return answer_unknown(request, id);
    return cr_answer_json(request, status,
                          json_pack("{s:o, s:s, s:s}", "id", cr_json_id(id), "state", "received",
                                    "outcome", "unknown"));
}

enum cr_served cr_serve_tx(struct cr_request *request)
{
    struct cr_hash id;
    if (!cr_param_id(request, "/v1/transactions/", &id))
        return cr_answer_malformed(request, "a transaction id is 64 hexadecimal digits");
    struct cr_tx_lookup tx;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool has_outcome = look_up(request, &id, &tx);
    json_t *json = has_outcome ? row_json(request, &id, &tx.row) : NULL;
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (has_outcome) return cr_answer_json(request, CR_HTTP_OK, json);
    if (tx.is_unavailable) return cr_answer_unreadable(request);
    if (tx.found) return cr_answer_pruned_tx(request, &id);
    return answer_pending(request, &id, CR_HTTP_OK);
}

bool cr_read_outcome(struct cr_request *request, const struct cr_hash *id, struct cr_tx_row *out,
                     enum cr_served *served)
{
    struct cr_tx_lookup tx;
    *served = CR_NOT_SERVED;
    request->searches = 0;
    cr_request_listen(request, CR_NEWS_EXECUTED);
    if (!cr_read_begin(request)) return false;
    const bool has_outcome = look_up(request, id, &tx);
    if (!cr_read_end(request)) return false;
    if (has_outcome)
        *out = tx.row;
    else if (tx.is_unavailable)
        *served = cr_answer_unreadable(request);
    else if (tx.found)
        *served = cr_answer_pruned_tx(request, id);
    else
        *served = cr_request_await(request, 0) ? CR_SERVED
                                               : answer_pending(request, id, CR_HTTP_ACCEPTED);
    return has_outcome;
}

json_t *cr_executed_json(const struct cr_history_item *item)
{
    json_t *json =
        json_pack("{s:I, s:i, s:o, s:o, s:I, s:s, s:o}", "commit_index", (json_int_t)item->commit,
                  "position", (int)item->position, "id", cr_json_id(&item->tx.id), "account",
                  cr_json_id(&item->tx.account), "timestamp_ms", (json_int_t)item->timestamp_ms,
                  "result", cr_result_label(item->result), "operations",
                  cr_json_effects(&item->tx, item->ops, item->trace));
    cr_json_add_movements(json, item->movements, item->is_unconfirmed);
    return json;
}

enum cr_served cr_serve_query(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    const size_t count = request->body_count / CR_HASH_BYTES;
    if (count == 0 || request->body_count % CR_HASH_BYTES != 0)
        return cr_answer_malformed(request, "the body must be transaction ids of 32 bytes each");
    uint8_t *rows = calloc(count, QUERY_ROW_BYTES);
    struct cr_tx_lookup tx;
    if (!rows || !cr_read_begin(request)) {
        free(rows);
        return CR_NOT_SERVED;
    }
    for (size_t i = 0; i < count; i++) {
        struct cr_hash id;
        uint8_t *out = rows + i * QUERY_ROW_BYTES;
        memcpy(id.bytes, request->body + i * CR_HASH_BYTES, CR_HASH_BYTES);
        if (look_up(request, &id, &tx)) {
            out[0] = QUERY_EXECUTED;
            out[1] = (uint8_t)tx.row.result;
            cr_store_le(out + 4, tx.row.position, 4);
            cr_store_le(out + 8, tx.row.commit_index, 8);
        } else if (backend->pending(backend->context, &id)) {
            out[0] = QUERY_PENDING;
        }
    }
    const enum cr_served result =
        cr_read_end(request) ? cr_answer_text(request, CR_HTTP_OK, "application/octet-stream",
                                              (const char *)rows, count * QUERY_ROW_BYTES)
                             : CR_NOT_SERVED;
    free(rows);
    return result;
}

/* ---- GET /v1/transactions/{id}/contents ---- */

struct contents {
    struct cr_hash id;
    struct cr_tx_lookup known;
    bool has_outcome;
    struct cr_tx tx; /* its views point into `walk` or `cursor` */
    struct cr_history_cursor cursor;
    struct cr_group_proposal proposal;
    uint8_t binary[CR_TX_BYTES_MAX];
    struct cr_commit_walk walk;
};

/* The position counts: a copy in the same commit may have a false signature. */
static enum cr_err compare_tx(struct cr_commit_walk *walk, const struct cr_tx *tx,
                              const struct cr_tx_place *place)
{
    struct contents *contents = walk->context;
    (void)place;
    if (walk->position != contents->known.row.position || !cr_hash_equal(&tx->id, &contents->id))
        return CR_OK;
    contents->tx = *tx;
    return CR_ERR_EXISTS;
}

/* The state keeps an executed proposal for ever, also when its row is pruned. */
static bool find_proposal(struct cr_request *request, struct contents *c)
{
    const struct cr_state *state = cr_state_reader_state(request->reader);
    if (!cr_proposals_find(state, &c->id, &c->proposal) || c->proposal.executed_at == 0 ||
        c->proposal.executed_at > request->moment.commit ||
        !cr_proposals_find_tx(state, &c->id, c->walk.proposal_bytes, &c->tx))
        return false;
    if (!c->known.found || c->known.row.result != CR_RESULT_OK) {
        c->known.row = (struct cr_tx_row){.commit_index = c->proposal.executed_at,
                                          .position = c->proposal.position,
                                          .result = CR_RESULT_OK};
    }
    return true;
}

static enum cr_err find_in_log(struct cr_request *request, struct contents *c)
{
    c->walk.log = request->api->config.backend.log;
    c->walk.reader = request->reader;
    c->walk.visit = compare_tx;
    c->walk.context = c;
    if (c->walk.log && c->known.row.commit_index <= cr_log_floor(c->walk.log).commit)
        return CR_ERR_NOT_FOUND;
    return cr_commit_walk(&c->walk, c->known.row.commit_index);
}

/* CR_ERR_EXISTS: it is in c->tx. CR_OK: no commit has it. */
static enum cr_err find_tx(struct cr_request *request, struct contents *c)
{
    c->has_outcome = look_up(request, &c->id, &c->known);
    if (find_proposal(request, c)) return CR_ERR_EXISTS;
    /* The log may have an expired copy of a transaction that was executed before the floor. */
    if (!c->has_outcome) return CR_OK;
    enum cr_err err = find_in_log(request, c);
    if (err == CR_OK || err == CR_ERR_EXISTS) return err;
    err = cr_history_seek(&c->cursor, c->known.row.commit_index, c->known.row.position);
    if (err != CR_OK || c->known.row.ops_results_count == 0) return err;
    c->tx = c->cursor.item.tx;
    return cr_hash_equal(&c->tx.id, &c->id) ? CR_ERR_EXISTS : CR_ERR_CORRUPT;
}

static struct cr_movements find_movements(struct cr_request *request, struct contents *c)
{
    const struct cr_tx_row *tx = &c->known.row;
    struct cr_commit_row commit;
    if (c->cursor.has_item) return c->cursor.item.movements;
    if (cr_state_reader_commit(request->reader, tx->commit_index, &commit))
        return cr_state_reader_movements(request->reader, &commit.digest, tx->position,
                                         c->walk.movements);
    return cr_history_seek(&c->cursor, tx->commit_index, tx->position) == CR_OK
               ? c->cursor.item.movements
               : (struct cr_movements){0};
}

static json_t *contents_json(struct cr_request *request, struct contents *c)
{
    json_t *json = row_json(request, &c->id, &c->known.row);
    json_object_set_new(json, "account", cr_json_id(&c->tx.account));
    if (c->tx.signature == NULL) json_object_set_new(json, "proposal", json_true());
    const struct cr_movements movements = find_movements(request, c); /* it may move the cursor */
    cr_json_add_movements(json, movements, c->cursor.is_unconfirmed);
    json_t *transaction = cr_tx_json(&c->tx);
    const size_t count = cr_tx_json_find_loss(transaction, &c->tx, c->binary);
    json_object_set_new(json, "transaction", transaction);
    if (count > 0) json_object_set_new(json, "binary", cr_json_hex(c->binary, count));
    return json;
}

static enum cr_served answer_no_contents(struct cr_request *request, const struct contents *c)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    if (!c->known.found && !backend->pending(backend->context, &c->id))
        return answer_unknown(request, &c->id);
    const struct cr_problem problem = {
        .status = CR_HTTP_NOT_FOUND,
        .label = "no-contents",
        .title = "Not in a commit",
        .outcome = c->known.found ? "definite" : "unknown",
        .id = &c->id,
        .retry_after = c->known.found ? 0 : 1,
        .extra_name = "state",
        .extra_value = c->known.found ? cr_state_of_result(c->known.row.result) : "received"};
    return cr_answer_problem(request, &problem, "%s",
                             c->known.found
                                 ? "the transaction expired before a commit took it, so its "
                                   "contents are not kept"
                                 : "the transaction waits for a commit; ask again");
}

static enum cr_served answer_contents(struct cr_request *request, struct contents *c)
{
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const enum cr_err err = find_tx(request, c);
    json_t *json = err == CR_ERR_EXISTS ? contents_json(request, c) : NULL;
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (err == CR_ERR_EXISTS) return cr_answer_json(request, CR_HTTP_OK, json);
    const uint64_t floor = cr_request_floor(request); /* it may have risen meanwhile */
    if (!c->has_outcome && c->known.is_unavailable) return cr_answer_unreadable(request);
    if (c->known.found && !c->has_outcome) return cr_answer_pruned_tx(request, &c->id);
    if (c->known.found && floor > 0 && c->known.row.commit_index <= floor)
        return cr_answer_pruned(request, floor + 1);
    return err == CR_OK ? answer_no_contents(request, c) : cr_answer_unreadable(request);
}

enum cr_served cr_serve_contents(struct cr_request *request)
{
    struct cr_hash id;
    if (!cr_param_id_between(request, "/v1/transactions/", "/contents", &id))
        return cr_answer_malformed(request, "a transaction id is 64 hexadecimal digits");
    struct contents *contents = malloc(sizeof *contents);
    if (!contents) return CR_NOT_SERVED;
    contents->id = id;
    contents->cursor = (struct cr_history_cursor){.history = request->api->config.backend.history};
    const enum cr_served result = answer_contents(request, contents);
    cr_history_cursor_close(&contents->cursor);
    free(contents);
    return result;
}
