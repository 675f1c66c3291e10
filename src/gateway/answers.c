/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/text.h"
#include "client/subject.h"
#include "gateway/forward.h"
#include "gateway/signer.h"

/* The best one of the nodes that answer. */
static uint32_t level_of(const struct cr_pool *pool)
{
    uint32_t level = CR_LEVEL_READ_ONLY;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (cr_pool_is_ready(pool->nodes[i]))
            level = (uint32_t)cr_min(level, pool->nodes[i]->level);
    return level;
}

/* That of the genesis, or of a node that is ready. Empty: not known. */
static const char *chain_of(const struct cr_pool *pool)
{
    for (uint32_t i = 0; i < pool->nodes_end && !pool->credentials.chain[0]; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (node->chain[0] && !cr_pool_is_of_another_chain(node) &&
            cr_pool_has_confirmed_chain(node))
            return node->chain;
    }
    return pool->credentials.chain;
}

struct fields {
    uint32_t count;
    struct cr_http_field list[12];
    char commit[24], epoch[24];
};

/* Some values come from nodes, and must stay one line. */
static void add_field(struct fields *fields, const char *name, const char *value)
{
    for (const char *at = value; at && *at; at++)
        if (*at < ' ' || *at > '~') return;
    CR_ASSERT(fields->count < CR_COUNT_OF(fields->list));
    if (value && value[0]) fields->list[fields->count++] = (struct cr_http_field){name, value};
}

/* The nodes agree only on the era, so its first epoch stands for it. */
static void add_height(struct fields *fields, const struct cr_forward *forward)
{
    const struct cr_height height =
        forward->height.commit > 0 ? forward->height : forward->gateway->client->floor;
    if (height.commit == 0 || forward->is_undated) return;
    (void)snprintf(fields->commit, sizeof fields->commit, "%" PRIu64, height.commit);
    (void)snprintf(fields->epoch, sizeof fields->epoch, "%" PRIu64, height.era);
    add_field(fields, "Creto-Commit", fields->commit);
    add_field(fields, "Creto-Epoch", fields->epoch);
}

/* `label` is that of a problem, or NULL. */
static void send_answer(struct cr_forward *forward, unsigned status, const char *label,
                        const char *type, const char *body, size_t count)
{
    const struct cr_pool *pool = &forward->gateway->client->pool;
    const char level[] = {(char)('0' + level_of(pool)), 0};
    const char *allow =
        forward->call ? cr_http_head_find(&forward->call->reply.head, "Allow") : "GET, HEAD, POST";
    const bool needs_token = label && strcmp(label, "unauthorized") == 0;
    const char *path = cr_http_head_find(&forward->stream->head, ":path");
    struct fields fields = {0};
    if (path && strncmp(path, "/v1/", 4) == 0 && status < CR_COUNT_OF(forward->gateway->answers))
        forward->gateway->answers[status]++;
    add_field(&fields, "Content-Type", type);
    add_field(&fields, "X-Content-Type-Options", "nosniff");
    add_field(&fields, "Cache-Control", "no-store");
    add_field(&fields, "Creto-Chain", chain_of(pool));
    add_field(&fields, "Creto-Level", level);
    add_field(&fields, "Creto-Stale", forward->stale);
    add_field(&fields, "Creto-Warning", forward->warning);
    add_field(&fields, "Creto-Problem", label && strlen(label) < 64 ? label : NULL);
    add_field(&fields, "Idempotent-Replayed", forward->is_repeated ? "true" : NULL);
    add_height(&fields, forward);
    if (status == 405) add_field(&fields, "Allow", allow);
    if (status == 401)
        add_field(&fields, "WWW-Authenticate",
                  needs_token ? "Bearer realm=\"creto\"" : "Creto realm=\"transactions\"");
    if (status == 429 || status == 503) add_field(&fields, "Retry-After", "1");
    cr_http_answer(forward->stream, &(struct cr_http_message){.status = status,
                                                              .fields = fields.list,
                                                              .fields_count = fields.count,
                                                              .body = body,
                                                              .body_count = count});
}

/* NULL: it is no problem, or its label is not fit for a header. */
static const char *label_of(const json_t *json)
{
    static const char start[] = "urn:creto:problem:";
    const char *type = cr_client_text(json, "type");
    const bool is_problem = strncmp(type, start, sizeof start - 1) == 0;
    return is_problem && cr_client_is_word(type) ? type + sizeof start - 1 : NULL;
}

void cr_gateway_send(struct cr_forward *forward, unsigned status, json_t *json)
{
    char *text = json ? json_dumps(json, JSON_COMPACT) : NULL;
    if (text) {
        const size_t count = strlen(text);
        text[count] = '\n';
        send_answer(forward, status, status >= 400 ? label_of(json) : NULL,
                    status >= 400 ? "application/problem+json" : "application/json", text,
                    count + 1);
    } else {
        forward->stream->conn->ops->cancel(forward->stream);
    }
    free(text);
    json_decref(json);
}

void cr_gateway_send_text(struct cr_forward *forward, const char *json, size_t count)
{
    send_answer(forward, 200, NULL, "application/json", json, count);
}

json_t *cr_gateway_problem(unsigned status, const char *label, const char *detail)
{
    return json_pack("{s:s+,s:s,s:i,s:o*,s:s}", "type", "urn:creto:problem:", label, "title",
                     "The gateway cannot serve the request", "status", (int)status, "detail",
                     json_string(detail), "outcome",
                     status == 401 || status == 403 || status >= 429 ? "unknown" : "definite");
}

void cr_gateway_refuse(struct cr_forward *forward, unsigned status, const char *label,
                       const char *detail)
{
    json_t *problem = cr_gateway_problem(status, label, detail);
    if (forward->call && forward->txs_count > 0)
        json_object_set_new(problem, "published", json_true());
    cr_gateway_send(forward, status, problem);
}

void cr_gateway_refuse_call(struct cr_forward *forward)
{
    const bool is_denied = forward->call->err == CR_ERR_PERMISSION;
    cr_gateway_refuse(forward, is_denied ? 403 : 503, is_denied ? "forbidden" : "unavailable",
                      cr_call_error(forward->call));
}

void cr_gateway_await(struct cr_forward *forward, struct cr_call *call,
                      void (*on_done)(struct cr_forward *forward))
{
    cr_call_free(forward->call);
    forward->call = call;
    forward->on_done = on_done;
    if (call)
        cr_call_set_user(call, forward);
    else
        cr_gateway_refuse(forward, 503, "unavailable", "out of memory");
}

/* ---- reads ---- */

/* The commit of an answer that is not compared is the word of one node. */
static void note_height(struct cr_forward *forward)
{
    const struct cr_pool *pool = &forward->gateway->client->pool;
    struct cr_subject subject;
    const bool is_compared =
        cr_subject_of(cr_http_head_find(&forward->stream->head, ":path"), &subject) &&
        subject.is_comparable;
    if (!is_compared && cr_pool_poll(pool).needed > 1) return;
    forward->height = forward->call->reply.height;
    forward->is_undated = forward->height.commit == 0;
}

/* A node must not serve a page in the gateway's name, or leave a body where HTTP has none. */
void cr_gateway_answer_read(struct cr_forward *forward)
{
    static const char *const types[] = {"application/json", "application/problem+json",
                                        "application/octet-stream", "application/wasm"};
    const struct cr_pool_reply *reply = &forward->call->reply;
    const char *named = cr_http_head_find(&reply->head, "Content-Type"), *type = "text/plain";
    for (size_t i = 0; named && i < CR_COUNT_OF(types); i++)
        if (strcmp(named, types[i]) == 0) type = types[i];
    forward->warning = cr_call_warning(forward->call);
    if (forward->warning[0]) forward->stale = cr_pool_reply_staleness(reply);
    if (forward->call->err != CR_OK || (reply->status > 202 && reply->status < 400)) {
        cr_gateway_refuse_call(forward);
    } else {
        /* Nodes have agreed on the body, and not on the header that repeats its label. */
        json_t *problem = reply->status >= 400 ? cr_call_parse(reply) : NULL;
        note_height(forward);
        send_answer(forward, (unsigned)reply->status, label_of(problem), type, reply->body,
                    reply->body_bytes);
        json_decref(problem);
    }
    cr_call_free(forward->call); /* a slow client must not hold the answer twice */
    forward->call = NULL;
}

/* ---- transactions ---- */

/* To our client we are all nodes. So a refusal is passed on only if it has ended the delivery: else
 * the client would close a transaction that some node may have. */
static bool may_pass_on(const struct cr_delivery_end *end, bool is_json)
{
    const enum cr_delivery said = cr_delivery_judge(200, end->item);
    const char *state = cr_client_text(end->item, "state");
    if (said > CR_DELIVERY_RECEIVED && said != end->delivery) return false;
    if (strcmp(cr_client_text(end->item, "outcome"), "unknown") != 0) return false;
    return strcmp(state, "received") == 0 || strcmp(state, "unknown") == 0 ||
           (is_json && state[0] == 0 && cr_client_number(end->item, "status") >= 400);
}

/* NULL: the answer is a problem. With `published`, a later refusal does not close the
 * transaction. */
static json_t *open_item(const struct cr_forward *forward, const struct cr_delivery_end *end,
                         const char *id)
{
    json_t *item = end->item;
    if (!may_pass_on(end, forward->is_json)) {
        json_decref(item);
        if (forward->is_json) return NULL;
        item = json_pack("{s:s,s:s,s:s,s:s,s:o*}", "id", id, "state", "unknown", "result",
                         "unavailable", "outcome", "unknown", "detail",
                         json_string(cr_call_error(forward->call)));
    }
    if (end->delivery == CR_DELIVERY_OPEN) json_object_set_new(item, "published", json_true());
    return item;
}

static json_t *item_of(const struct cr_forward *forward, uint32_t index)
{
    static const char *const states[] = {NULL, "final", "rejected", "expired"};
    struct cr_delivery_end end;
    struct cr_call_result result;
    const enum cr_outcome outcome = cr_call_outcome(forward->call, index, &result);
    cr_delivery_end_of(forward->call, index, &end);
    if (outcome == CR_OUTCOME_OPEN) return open_item(forward, &end, result.id);
    /* A validator that spells these otherwise has removed them from what all have in common. */
    if (strcmp(result.result, "malformed") != 0)
        json_object_set_new(end.item, "id", json_string(result.id));
    json_object_set_new(end.item, "outcome", json_string("definite"));
    if (!json_object_get(end.item, "status"))
        json_object_set_new(end.item, "state", json_string(states[outcome]));
    if (forward->is_json && result.commit_index == 0 && !json_object_get(end.item, "status"))
        json_object_set_new(end.item, "status", json_integer(422));
    return end.item;
}

static unsigned status_of(const json_t *item)
{
    const uint64_t of_problem = cr_client_number(item, "status");
    if (of_problem >= 400) return (unsigned)cr_min(of_problem, 503);
    return strcmp(cr_client_text(item, "state"), "received") == 0 ? 202 : 200;
}

static void answer_batch(struct cr_forward *forward,
                         json_t *(*make_item)(const struct cr_forward *, uint32_t))
{
    json_t *results = json_array();
    unsigned status = 200;
    for (uint32_t i = 0; i < forward->txs_count; i++) {
        json_t *item = make_item(forward, i);
        if (status_of(item) == 202) status = 202;
        json_array_append_new(results, item);
    }
    const bool is_whole = json_array_size(results) == forward->txs_count;
    cr_gateway_send(forward, status, is_whole ? json_pack("{s:O}", "results", results) : NULL);
    json_decref(results);
}

void cr_gateway_answer_submission(struct cr_forward *forward)
{
    json_t *item = forward->is_json ? item_of(forward, 0) : NULL;
    forward->warning = cr_call_warning(forward->call);
    if (item)
        cr_gateway_send(forward, status_of(item), item);
    else if (forward->is_json || forward->call->err == CR_ERR_PERMISSION)
        cr_gateway_refuse_call(forward);
    else
        answer_batch(forward, item_of);
    cr_call_free(forward->call);
    forward->call = NULL;
}

static json_t *watched_item_of(const struct cr_forward *forward, uint32_t index)
{
    struct cr_call_result result;
    if (cr_call_outcome(forward->call, index, &result) != CR_OUTCOME_OPEN)
        return item_of(forward, index);
    return json_pack("{s:s,s:s,s:s}", "id", result.id, "state", "unknown", "outcome", "unknown");
}

void cr_gateway_answer_outcomes(struct cr_forward *forward)
{
    forward->warning = cr_call_warning(forward->call);
    answer_batch(forward, watched_item_of);
    cr_call_free(forward->call);
    forward->call = NULL;
}

/* ---- health and metrics ---- */

#define METRIC(name, type, help) \
    "# HELP creto_client_" name " " help "\n# TYPE creto_client_" name " " type "\n"

static void answer_metrics(struct cr_forward *forward, const struct cr_client_stats *stats)
{
    const struct cr_pool *pool = &forward->gateway->client->pool;
    struct cr_text text = {0};
    cr_text_print(&text, METRIC("connections", "gauge", "Open connections to a node."));
    for (uint32_t i = 0; i < 2 * pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i / 2];
        cr_text_print(&text, "creto_client_connections{node=\"%s\",protocol=\"%s\"} %u\n",
                      node->url.origin, i % 2 ? "quic" : "tcp",
                      i % 2 ? node->quic.up : node->tcp.up);
    }
    cr_text_print(&text, METRIC("overruled_total", "counter", "Answers that other nodes refute."));
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        cr_text_print(&text, "creto_client_overruled_total{node=\"%s\"} %" PRIu64 "\n",
                      pool->nodes[i]->url.origin, pool->nodes[i]->overruled);
    cr_text_print(&text, METRIC("nodes_ready", "gauge", "Nodes that take transactions."));
    cr_text_print(&text, "creto_client_nodes_ready %u\n", stats->nodes_ready);
    cr_text_print(&text, METRIC("requests_total", "counter", "Requests to nodes."));
    cr_text_print(&text, "creto_client_requests_total{result=\"answered\"} %" PRIu64 "\n",
                  stats->answered);
    cr_text_print(&text, "creto_client_requests_total{result=\"failed\"} %" PRIu64 "\n",
                  stats->failed);
    cr_text_print(&text,
                  METRIC("resent_total", "counter", "Requests after the first one of a call."));
    cr_text_print(&text, "creto_client_resent_total %" PRIu64 "\n", stats->resent);
    cr_text_print(&text, METRIC("answers_total", "counter", "Answers to callers, below /v1."));
    for (unsigned status = 0; status < CR_COUNT_OF(forward->gateway->answers); status++) {
        const uint64_t count = forward->gateway->answers[status];
        if (count == 0 && status != 200 && status != 503) continue; /* alerts need these from 0 */
        cr_text_print(&text, "creto_client_answers_total{status=\"%u\"} %" PRIu64 "\n", status,
                      count);
    }
    const struct cr_gateway_signer *signer = forward->gateway->signer;
    if (signer && signer->hardware) {
        cr_text_print(&text, METRIC("hardware_failures_total", "counter", "Failed signatures."));
        cr_text_print(&text, "creto_client_hardware_failures_total %" PRIu64 "\n",
                      cr_hardware_failures(signer->hardware));
    }
    send_answer(forward, 200, NULL, "text/plain; version=0.0.4; charset=utf-8", text.bytes,
                text.count);
    free(text.bytes);
}

bool cr_gateway_answer_itself(struct cr_forward *forward, const char *path)
{
    struct cr_client_stats stats;
    char why[CR_WHY_BYTES];
    struct cr_gateway_signer *signer = forward->gateway->signer;
    const bool asks_ready = strcmp(path, "/readyz") == 0;
    const char *obstacle = asks_ready && signer ? cr_signer_obstacle(signer, why) : NULL;
    cr_client_stats(forward->gateway->client, &stats);
    if (strcmp(path, "/metrics") == 0)
        answer_metrics(forward, &stats);
    else if (asks_ready && !cr_pool_suffices(&forward->gateway->client->pool, true)) {
        cr_gateway_refuse(forward, 503, "unavailable",
                          "too few nodes take transactions; see the log");
    } else if (obstacle) {
        cr_gateway_refuse(forward, 503, "unavailable", obstacle);
    } else if (asks_ready || strcmp(path, "/livez") == 0 || strcmp(path, "/startupz") == 0) {
        cr_gateway_send(forward, 200, json_pack("{s:s}", "status", "ok"));
    } else if (strcmp(path, "/") == 0 || strncmp(path, "/page/", 6) == 0) {
        cr_gateway_refuse(forward, 404, "no-such-resource",
                          "a gateway has no live page: open a node's page instead");
    } else {
        return false;
    }
    return true;
}
