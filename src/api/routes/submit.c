/* SPDX-License-Identifier: Apache-2.0 */
/* submit.c: POST /v1/transactions: JSON for people, batches of binary transactions for programs.
 * POST /v1/transactions/outcomes answers likewise for a batch that another node has received. */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/request.h"
#include "ledger/governance/admission.h"
#include "os/clock.h"
#include "wire/payload.h"
#include "json/tx.h"

static bool make_room(struct cr_request *request, uint32_t count)
{
    request->waiter.entries = calloc(count, sizeof request->waiter.entries[0]);
    request->submitted = calloc(count, sizeof request->submitted[0]);
    request->waiter.entries_count = count;
    for (uint32_t i = 0; request->submitted && request->waiter.entries && i < count; i++)
        request->submitted[i].wait = &request->waiter.entries[i];
    return request->submitted && request->waiter.entries;
}

/* Records the node's answer, and ends the wait unless the transaction is pending. */
static void settle(struct cr_request *request, struct cr_submitted *submitted,
                   const struct cr_submission *submission)
{
    const struct cr_api_result found = {.result = submission->result,
                                        .commit_index = submission->commit_index,
                                        .position = submission->position};
    submitted->answer = submission->answer;
    if (submitted->answer == CR_SUBMIT_RECEIVED || submitted->answer == CR_SUBMIT_PENDING) return;
    cr_waiters_settle(request->api->waiters, submitted->wait, &found);
}

/* `has_room`: the answer may have the results of its operations, and its trace. */
static struct cr_submission submission_of(struct cr_submitted *submitted, const struct cr_tx *tx,
                                          const uint8_t *bytes, bool has_room)
{
    submitted->names_operations = has_room && (tx->flags & CR_TX_INDEPENDENT);
    submitted->shows_trace = has_room && tx->has_trace;
    return (struct cr_submission){.tx = tx, .bytes = bytes, .result = CR_RESULT_MALFORMED};
}

/* False: it has nothing to wait for. */
static bool park(struct cr_request *request)
{
    request->parked_once = true;
    cr_upload_free(request); /* it may wait for a minute */
    free(request->progress);
    request->progress = NULL;
    return cr_waiters_park(request->api->waiters, &request->waiter, cr_request_park);
}

static void submit_gathered(struct cr_api *api)
{
    const struct cr_api_backend *backend = &api->config.backend;
    struct cr_gathered *gathered = &api->gathered;
    if (gathered->count == 0) return;
    backend->submit(backend->context, gathered->list, gathered->count);
    for (uint32_t i = 0; i < gathered->count; i++) {
        struct cr_request *request = gathered->requests[i];
        settle(request, request->submitted, &gathered->list[i]);
        if (park(request)) continue;
        request->next = gathered->due;
        gathered->due = request;
    }
    gathered->count = gathered->turns = 0;
    gathered->bytes = 0;
}

/* Keeps a request that has joined the waiters for cr_submit_end_turn. The request owns `bytes`.
 * False: it must be submitted alone. */
static bool gather(struct cr_request *request, const struct cr_tx *tx, const uint8_t *bytes)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_gathered *gathered = &request->api->gathered;
    if (request->waiter.entries_count > 1 || request->submitted->malformed) return false;
    if (!backend->has_room ||
        !backend->has_room(backend->context, gathered->bytes + tx->bytes_count))
        return false;
    const uint32_t i = gathered->count++;
    CR_ASSERT(i < CR_GATHERED_MAX);
    gathered->bytes += tx->bytes_count;
    gathered->requests[i] = request;
    gathered->txs[i] = *tx;
    gathered->list[i] = submission_of(request->submitted, &gathered->txs[i], bytes, true);
    return true;
}

struct cr_request *cr_submit_end_turn(struct cr_api *api)
{
    struct cr_gathered *gathered = &api->gathered;
    struct cr_work *work = api->lanes[CR_WORK_TRANSACTIONS].work;
    if (gathered->count > 0 &&
        (++gathered->turns == CR_GATHERED_MAX || !cr_work_has_requests(work)))
        submit_gathered(api);
    struct cr_request *due = gathered->due;
    gathered->due = NULL;
    return due;
}

/* Submits all transactions of a request that has joined the waiters. `list` has room for them. */
static void hand_over(struct cr_request *request, const struct cr_tx *txs,
                      const struct cr_hash_input *views, struct cr_submission *list)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    const struct cr_api_result malformed = {.result = CR_RESULT_MALFORMED};
    const uint32_t count = request->waiter.entries_count;
    const char *wish = cr_request_find(request, CR_PARAMETERS, "operations").value;
    uint32_t good = 0;
    submit_gathered(request->api); /* they have come first */
    for (uint32_t i = 0; i < count; i++) {
        if (request->submitted[i].malformed) continue;
        /* Released clients leave no room for them in the answer to a batch. */
        const bool has_room = count == 1 || (wish && strcmp(wish, "1") == 0);
        list[good++] = submission_of(&request->submitted[i], &txs[i], views[i].bytes, has_room);
    }
    if (good > 0) backend->submit(backend->context, list, good);
    good = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct cr_submitted *submitted = &request->submitted[i];
        if (submitted->malformed)
            cr_waiters_settle(request->api->waiters, submitted->wait, &malformed);
        else
            settle(request, submitted, &list[good++]);
    }
}

/* The node or the ledger has refused it without a trace, and the node does not have it. */
static bool is_turned_away(const struct cr_submitted *submitted)
{
    return submitted->wait->done && cr_result_leaves_id_usable(submitted->wait->result);
}

/* Whether this node's answer holds at every node and for ever. A node that is behind may refuse a
 * transaction that another accepts, and a full or stopping node has not judged it at all. */
static bool is_definite(const struct cr_submitted *submitted)
{
    const enum cr_result result = submitted->wait->result;
    if (submitted->malformed) return true;
    if (is_turned_away(submitted)) return false;
    switch (submitted->answer) {
    case CR_SUBMIT_RECEIVED:
    case CR_SUBMIT_PENDING:
    case CR_SUBMIT_EXECUTED: return submitted->wait->done;
    case CR_SUBMIT_REJECTED:
        return result == CR_RESULT_MALFORMED || result == CR_RESULT_WRONG_CHAIN ||
               result == CR_RESULT_EXPIRED;
    case CR_SUBMIT_FULL:
    case CR_SUBMIT_PRUNED:
    case CR_SUBMIT_UNAVAILABLE: return false;
    }
    CR_UNREACHABLE();
}

static const char *outcome_of(const struct cr_submitted *submitted)
{
    return is_definite(submitted) ? "definite" : "unknown";
}

static const char *state_of(const struct cr_submitted *submitted)
{
    if (is_definite(submitted)) return cr_state_of_result(submitted->wait->result);
    const bool here =
        submitted->answer == CR_SUBMIT_RECEIVED || submitted->answer == CR_SUBMIT_PENDING;
    return here && !is_turned_away(submitted) ? "received" : "unknown";
}

/* The text may lie in `status`. */
static const char *why_unavailable(struct cr_request *request, struct cr_node_status *status)
{
    cr_request_node_status(request, status);
    return status->not_ready_because[0] ? status->not_ready_because
                                        : "the node is starting or stopping";
}

/* Takes over `value`. */
static void write_member(FILE *out, const char *name, json_t *value)
{
    if (!value) return;
    (void)fprintf(out, ",\"%s\":", name);
    (void)json_dumpf(value, out, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(value);
}

static const char *result_of(const struct cr_submitted *submitted)
{
    if (submitted->answer == CR_SUBMIT_FULL) return "overloaded";
    if (submitted->answer == CR_SUBMIT_UNAVAILABLE) return "unavailable";
    if (submitted->answer == CR_SUBMIT_PRUNED) return "pruned";
    return submitted->wait->done ? cr_result_label(submitted->wait->result) : NULL;
}

/* Writes the members of an object, without its braces. They are text at once, because a tree of
 * JSON values took as long as the signature of the transaction. No text here is a client's. */
static void describe(struct cr_request *request, const struct cr_submitted *submitted, FILE *out)
{
    const struct cr_wait_entry *wait = submitted->wait;
    char id[2 * CR_HASH_BYTES + 1];
    if (submitted->malformed) {
        (void)fprintf(out, "\"state\":\"rejected\",\"result\":\"%s\",\"outcome\":\"definite\"",
                      cr_result_label(CR_RESULT_MALFORMED));
        return;
    }
    cr_hex_encode(wait->id.bytes, CR_HASH_BYTES, id);
    (void)fprintf(out, "\"id\":\"%s\",\"state\":\"%s\"", id, state_of(submitted));
    const char *result = result_of(submitted);
    if (result) (void)fprintf(out, ",\"result\":\"%s\"", result);
    if (submitted->answer == CR_SUBMIT_PRUNED)
        (void)fprintf(out, ",\"first_commit\":%" PRIu64, cr_request_floor(request) + 1);
    (void)fprintf(out, ",\"outcome\":\"%s\"", outcome_of(submitted));
    if (wait->done && wait->commit_index > 0 && is_turned_away(submitted)) {
        /* All validators have seen it, and any of them can propose it again. */
        (void)fputs(",\"published\":true", out);
    } else if (wait->done && wait->commit_index > 0) {
        (void)fprintf(out, ",\"commit_index\":%" PRIu64, wait->commit_index);
        if (submitted->has_time)
            (void)fprintf(out, ",\"timestamp_ms\":%" PRId64, (int64_t)submitted->timestamp_ms);
        (void)fprintf(out, ",\"position\":%" PRIu32, wait->position);
    }
    const bool may_have_failed =
        (submitted->names_operations || submitted->shows_trace) && wait->commit_index > 0;
    if (wait->done && (may_have_failed || wait->result == CR_RESULT_CHECK_FAILED))
        write_member(out, "operations", cr_read_op_results(request, &wait->id));
    if (wait->done && submitted->shows_trace && wait->commit_index > 0) {
        /* A batch of calls could have an answer of a hundred megabytes. */
        const bool fits = ftell(out) < CR_BODY_BYTES_MAX;
        write_member(out, "trace",
                     fits ? cr_read_trace(request, &wait->id) : json_string("unavailable"));
    }
}

static enum cr_served answer_results(struct cr_request *request)
{
    struct cr_node_status status;
    char *text = NULL;
    size_t count = 0;
    bool all = true;
    FILE *out = open_memstream(&text, &count);
    if (!out) return CR_NOT_SERVED;
    if (!request->single) (void)fputs("{\"results\":[", out);
    for (uint32_t i = 0; i < request->waiter.entries_count; i++) {
        const struct cr_submitted *submitted = &request->submitted[i];
        /* A reader pays 33 bytes for the results of a thousand operations. */
        if (request->waiter.is_reader && ftell(out) > 2L * CR_BODY_BYTES_MAX)
            submitted->wait->done = false;
        (void)fputs(i == 0 ? "{" : ",{", out);
        describe(request, submitted, out);
        if (i == 0 && submitted->answer == CR_SUBMIT_UNAVAILABLE)
            write_member(out, "detail", json_string(why_unavailable(request, &status)));
        (void)fputc('}', out);
        all = all && (submitted->wait->done || submitted->malformed);
    }
    (void)fputs(request->single ? "\n" : "]}\n", out);
    const bool has_failed = ferror(out) != 0;
    if (fclose(out) != 0 || cr_answer_is_spoiled() || has_failed) {
        free(text);
        return CR_NOT_SERVED;
    }
    const struct cr_answer answer = {
        .status = all ? CR_HTTP_OK : CR_HTTP_ACCEPTED, .body = text, .body_count = count};
    return cr_answer_with(request, &answer, "application/json");
}

static unsigned status_of_rejection(enum cr_result result)
{
    if (result == CR_RESULT_BAD_SIGNATURE) return CR_HTTP_UNAUTHORIZED;
    if (result == CR_RESULT_MALFORMED || result == CR_RESULT_NEEDS_PROTOCOL)
        return CR_HTTP_BAD_REQUEST;
    if (result == CR_RESULT_OVER_QUOTA || result == CR_RESULT_OVER_FUEL)
        return CR_HTTP_TOO_MANY_REQUESTS;
    return CR_HTTP_UNPROCESSABLE_CONTENT;
}

static enum cr_served answer_single(struct cr_request *request)
{
    const struct cr_submitted *s = &request->submitted[0];
    struct cr_problem problem = {.outcome = outcome_of(s), .id = &s->wait->id};
    if (s->answer == CR_SUBMIT_PRUNED) return cr_answer_pruned_tx(request, &s->wait->id);
    if (s->answer == CR_SUBMIT_FULL) {
        problem.status = CR_HTTP_TOO_MANY_REQUESTS;
        problem.label = "overloaded";
        problem.title = "Too many transactions wait";
        problem.retry_after = 1;
        return cr_answer_problem(
            request, &problem,
            "the node's or the account's share of waiting transactions is "
            "full, or the index is behind; send the same transaction again later");
    }
    if (s->answer == CR_SUBMIT_UNAVAILABLE) {
        struct cr_node_status status;
        problem.status = CR_HTTP_SERVICE_UNAVAILABLE;
        problem.label = "unavailable";
        problem.title = "The node takes no transactions now";
        problem.retry_after = 2;
        return cr_answer_problem(request, &problem, "%s; ask another validator",
                                 why_unavailable(request, &status));
    }
    if (s->answer == CR_SUBMIT_REJECTED || is_turned_away(s)) {
        problem.status = status_of_rejection(s->wait->result);
        problem.retry_after = problem.status == CR_HTTP_TOO_MANY_REQUESTS;
        problem.label = cr_result_label(s->wait->result);
        problem.title = "The transaction is rejected";
        return cr_answer_problem(request, &problem, "%s", cr_result_text(s->wait->result));
    }
    return answer_results(request);
}

/* Neighbours in a batch mostly share their commit, so a few rows are read. If the state cannot be
 * read, the results go out without times. */
static void find_times(struct cr_request *request)
{
    uint64_t commit = 0, timestamp_ms = 0;
    bool found = false;
    for (uint32_t i = 0; i < request->waiter.entries_count; i++) {
        struct cr_submitted *submitted = &request->submitted[i];
        if (submitted->wait->commit_index == 0) continue;
        if (submitted->wait->commit_index != commit) {
            commit = submitted->wait->commit_index;
            if (!cr_read_begin(request)) return;
            found = cr_commit_time(request, request->reader, commit, &timestamp_ms);
            if (!cr_read_end(request)) return;
        }
        submitted->has_time = found;
        submitted->timestamp_ms = timestamp_ms;
    }
}

static enum cr_served answer(struct cr_request *request)
{
    cr_request_leave(request);
    find_times(request);
    return request->single ? answer_single(request) : answer_results(request);
}

void cr_request_leave(struct cr_request *request)
{
    if (!request->counted) return;
    cr_waiters_leave(request->api->waiters, &request->waiter);
    request->counted = false;
}

static enum cr_served wait_or_answer(struct cr_request *request)
{
    return park(request) ? CR_SERVED : answer(request);
}

static enum cr_served refuse(struct cr_request *request, unsigned status, const char *label,
                             const char *why)
{
    const bool full = status == CR_HTTP_TOO_MANY_REQUESTS; /* it may have been sent before */
    const struct cr_problem problem = {.status = status,
                                       .label = label,
                                       .title = "The request is refused",
                                       .outcome = full ? "unknown" : "definite",
                                       .retry_after = full ? 1 : 0};
    return cr_answer_problem(request, &problem, "%s", why);
}

static bool join(struct cr_request *request)
{
    request->waiter.wake_context = request;
    request->waiter.deadline_us = cr_now_us() + cr_request_wait_us(request, 0);
    request->counted = cr_waiters_join(request->api->waiters, &request->waiter);
    if (!request->counted) cr_waiters_shed(request->api->waiters);
    return request->counted;
}

static enum cr_served submit_json(struct cr_request *request)
{
    char why[CR_JSON_WHY_BYTES];
    struct cr_tx tx = {0};
    request->single = true;
    uint8_t *bytes = make_room(request, 1) ? malloc(CR_TX_BYTES_MAX) : NULL;
    if (!bytes) return CR_NOT_SERVED;
    const size_t count =
        cr_tx_json_parse((const char *)request->body, request->body_count, bytes, &tx, why);
    if (count == 0) {
        free(bytes);
        return refuse(request, CR_HTTP_BAD_REQUEST, "malformed", why);
    }
    request->waiter.entries[0].id = tx.id;
    if (!join(request)) {
        free(bytes);
        return refuse(request, CR_HTTP_TOO_MANY_REQUESTS, "overloaded",
                      "too many requests wait; try again later");
    }
    request->progress = bytes;
    if (gather(request, &tx, bytes)) return CR_SERVED;
    struct cr_submission one;
    hand_over(request, &tx, &(struct cr_hash_input){.bytes = bytes, .count = count}, &one);
    return wait_or_answer(request);
}

/* How many transactions the batch frames; 0 when it is empty, broken or too long. */
static uint32_t count_batch(const struct cr_request *request)
{
    const uint8_t *bytes;
    uint32_t bytes_count;
    uint32_t count = 0;
    struct cr_payload batch =
        cr_payload_begin(request->body, request->body_count, CR_SUBMISSIONS_MAX + 1);
    while (batch.reader.position < request->body_count &&
           cr_payload_next(&batch, &bytes, &bytes_count))
        count++;
    if (batch.reader.bad || batch.reader.position < request->body_count) return 0;
    return count <= CR_SUBMISSIONS_MAX ? count : 0;
}

static void decode_batch(struct cr_request *request, struct cr_tx *txs, struct cr_hash_input *views,
                         uint32_t count)
{
    bool good[CR_TX_MANY];
    const uint8_t *bytes;
    uint32_t bytes_count;
    struct cr_payload batch = cr_payload_begin(request->body, request->body_count, count);
    for (uint32_t i = 0; i < count && cr_payload_next(&batch, &bytes, &bytes_count); i++)
        views[i] = (struct cr_hash_input){.bytes = bytes, .count = bytes_count};
    for (uint32_t at = 0; at < count; at += CR_TX_MANY) {
        const uint32_t some = count - at < CR_TX_MANY ? count - at : CR_TX_MANY;
        cr_tx_decode_many(views + at, some, txs + at, good);
        for (uint32_t i = 0; i < some; i++) {
            request->submitted[at + i].malformed = !good[i];
            if (good[i]) request->waiter.entries[at + i].id = txs[at + i].id;
        }
    }
}

static enum cr_served submit_batch(struct cr_request *request)
{
    const uint32_t count = count_batch(request);
    if (count == 0) {
        return refuse(request, CR_HTTP_BAD_REQUEST, "malformed", CR_BATCH_FORM);
    }
    if (!make_room(request, count)) return CR_NOT_SERVED;
    struct cr_tx *txs = calloc(count, sizeof *txs);
    struct cr_hash_input *views = calloc(count, sizeof *views);
    struct cr_submission *list = calloc(count, sizeof *list);
    const bool room = txs && views && list;
    if (room) decode_batch(request, txs, views, count);
    const bool joined = room && join(request);
    const bool is_gathered = joined && gather(request, txs, views->bytes);
    if (joined && !is_gathered) hand_over(request, txs, views, list);
    free(list);
    free(views);
    free(txs);
    if (!room) return CR_NOT_SERVED;
    if (!joined)
        return refuse(request, CR_HTTP_TOO_MANY_REQUESTS, "overloaded",
                      "too many transactions wait; try again later");
    return is_gathered ? CR_SERVED : wait_or_answer(request);
}

enum cr_served cr_serve_submit(struct cr_request *request)
{
    if (request->parked_once) return answer(request);
    const char *type = cr_request_find(request, CR_HEADERS, "Content-Type").value;
    if (type && strncasecmp(type, "application/octet-stream", 24) == 0)
        return submit_batch(request);
    if (type && strncasecmp(type, "application/json", 16) == 0) return submit_json(request);
    return refuse(request, CR_HTTP_UNSUPPORTED_MEDIA_TYPE, "media-type",
                  "Content-Type must be application/json or application/octet-stream");
}

/* ---- POST /v1/transactions/outcomes ---- */

enum { ROW_BYTES = CR_HASH_BYTES + 1, ROW_IS_INDEPENDENT = 1, ROW_HAS_TRACE = 2 };

static bool has_rows(const struct cr_request *request)
{
    const size_t count = request->body_count / ROW_BYTES;
    for (size_t at = CR_HASH_BYTES; at < request->body_count; at += ROW_BYTES)
        if (request->body[at] > (ROW_IS_INDEPENDENT | ROW_HAS_TRACE)) return false;
    return count > 0 && count <= CR_SUBMISSIONS_MAX && request->body_count % ROW_BYTES == 0;
}

/* False: the transaction has no row. Otherwise *out has a commit, unless only the history could
 * give the outcome. That is not searched, because a reader could name thousands of old ids. */
static bool find_recent(struct cr_request *request, const struct cr_hash *id,
                        struct cr_api_result *out)
{
    struct cr_tx_lookup tx;
    cr_history_look_up(request->api->config.backend.history, request->reader, id, UINT64_MAX, &tx);
    *out = (struct cr_api_result){0};
    if (tx.found && cr_tx_row_is_outcome(&tx.row, tx.floor) && tx.row.commit_index > tx.floor)
        *out = (struct cr_api_result){*id, tx.row.commit_index, tx.row.position, tx.row.result};
    return tx.found;
}

static bool settle_recent(struct cr_request *request)
{
    if (!cr_read_begin(request)) return false;
    for (uint32_t i = 0; i < request->waiter.entries_count; i++) {
        struct cr_wait_entry *wait = &request->waiter.entries[i];
        struct cr_api_result found;
        if (find_recent(request, &wait->id, &found))
            cr_waiters_settle(request->api->waiters, wait, &found);
    }
    return cr_read_end(request);
}

/* A failure that the executor has reported may be that of a late copy of an executed transaction.
 * So only its row counts. */
static enum cr_served answer_reader(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    cr_request_leave(request);
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    for (uint32_t i = 0; i < request->waiter.entries_count; i++) {
        struct cr_wait_entry *wait = &request->waiter.entries[i];
        if (wait->done && wait->result != CR_RESULT_OK) {
            struct cr_api_result found;
            (void)find_recent(request, &wait->id, &found);
            wait->result = found.result;
            wait->commit_index = found.commit_index;
            wait->position = found.position;
        }
        wait->done = wait->commit_index > 0;
        if (!wait->done && backend->pending(backend->context, &wait->id))
            request->submitted[i].answer = CR_SUBMIT_PENDING;
    }
    return cr_read_end(request) ? answer(request) : CR_NOT_SERVED;
}

enum cr_served cr_serve_outcomes(struct cr_request *request)
{
    if (request->parked_once) return answer_reader(request);
    if (!has_rows(request)) {
        return cr_answer_malformed(request,
                                   "the body must be 1 to 4096 rows of 33 bytes: the id of a "
                                   "transaction, and flags from 0 to 3");
    }
    if (!make_room(request, (uint32_t)(request->body_count / ROW_BYTES))) return CR_NOT_SERVED;
    for (size_t i = 0; i < request->waiter.entries_count; i++) {
        const uint8_t *row = request->body + i * ROW_BYTES;
        struct cr_submitted *submitted = &request->submitted[i];
        memcpy(submitted->wait->id.bytes, row, CR_HASH_BYTES);
        submitted->answer = CR_SUBMIT_EXECUTED; /* its state is unknown until it has a result */
        submitted->names_operations = (row[CR_HASH_BYTES] & ROW_IS_INDEPENDENT) != 0;
        submitted->shows_trace = (row[CR_HASH_BYTES] & ROW_HAS_TRACE) != 0;
    }
    request->waiter.is_reader = true;
    if (!join(request)) return cr_refuse_crowd(request, "clients wait for too many outcomes");
    if (!settle_recent(request)) return CR_NOT_SERVED;
    return park(request) ? CR_SERVED : answer_reader(request);
}
