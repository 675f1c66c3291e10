/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/text.h"
#include "cli/gateway/gateway.h"

/* The best one of the nodes that answer. */
static uint32_t level_of(const struct cr_pool *pool)
{
    uint32_t level = CR_LEVEL_READ_ONLY;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (cr_pool_is_ready(pool->nodes[i]))
            level = (uint32_t)cr_min(level, pool->nodes[i]->level);
    return level;
}

static void send_answer(struct cr_forward *forward, unsigned status, const char *type,
                        const char *body, size_t count)
{
    const char level[] = {(char)('0' + level_of(&forward->gateway->client->pool)), 0};
    const char *allow =
        forward->call ? cr_http_head_find(&forward->call->reply.head, "Allow") : "GET, HEAD, POST";
    struct cr_http_field fields[6] = {{"Content-Type", type},
                                      {"X-Content-Type-Options", "nosniff"},
                                      {"Cache-Control", "no-store"},
                                      {"Creto-Level", level}};
    struct cr_http_message answer = {
        .status = status, .fields = fields, .fields_count = 4, .body = body, .body_count = count};
    if (status == 405 && allow)
        fields[answer.fields_count++] = (struct cr_http_field){"Allow", allow};
    if (status == 401)
        fields[answer.fields_count++] =
            (struct cr_http_field){"WWW-Authenticate", "Creto realm=\"transactions\""};
    if (status == 429 || status == 503)
        fields[answer.fields_count++] = (struct cr_http_field){"Retry-After", "1"};
    cr_http_answer(forward->stream, &answer);
}

static void send_json(struct cr_forward *forward, unsigned status, json_t *json)
{
    char *text = json ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (!text) {
        forward->stream->conn->ops->cancel(forward->stream);
        return;
    }
    const size_t count = strlen(text);
    text[count] = '\n';
    send_answer(forward, status, status >= 400 ? "application/problem+json" : "application/json",
                text, count + 1);
    free(text);
}

void cr_gateway_refuse(struct cr_forward *forward, unsigned status, const char *label,
                       const char *detail)
{
    json_t *problem = json_pack("{s:s+,s:s,s:i,s:o*,s:s}", "type", "urn:creto:problem:", label,
                                "title", "The gateway cannot serve the request", "status",
                                (int)status, "detail", json_string(detail), "outcome",
                                status == 403 || status >= 429 ? "unknown" : "definite");
    if (forward->call && forward->txs_count > 0)
        json_object_set_new(problem, "published", json_true());
    send_json(forward, status, problem);
}

static void refuse_call(struct cr_forward *forward)
{
    const bool is_denied = forward->call->err == CR_ERR_PERMISSION;
    cr_gateway_refuse(forward, is_denied ? 403 : 503, is_denied ? "forbidden" : "unavailable",
                      cr_call_error(forward->call));
}

/* ---- reads ---- */

/* A node must not serve a page in the gateway's name, or leave a body where HTTP has none. */
static void answer_read(struct cr_forward *forward)
{
    static const char *const types[] = {"application/json", "application/problem+json",
                                        "application/octet-stream"};
    const struct cr_pool_reply *reply = &forward->call->reply;
    const char *named = cr_http_head_find(&reply->head, "Content-Type"), *type = "text/plain";
    for (size_t i = 0; named && i < CR_COUNT_OF(types); i++)
        if (strcmp(named, types[i]) == 0) type = types[i];
    if (forward->call->err != CR_OK || (reply->status > 202 && reply->status < 400))
        refuse_call(forward);
    else
        send_answer(forward, (unsigned)reply->status, type, reply->body, reply->body_bytes);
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
    if (!forward->gateway->client->pool.options.agree) return end.item;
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

static void answer_batch(struct cr_forward *forward)
{
    json_t *results = json_array();
    unsigned status = 200;
    for (uint32_t i = 0; i < forward->txs_count; i++) {
        json_t *item = item_of(forward, i);
        if (status_of(item) == 202) status = 202;
        json_array_append_new(results, item);
    }
    const bool is_whole = json_array_size(results) == forward->txs_count;
    send_json(forward, status, is_whole ? json_pack("{s:O}", "results", results) : NULL);
    json_decref(results);
}

void cr_gateway_answer(struct cr_forward *forward)
{
    json_t *item = forward->is_json ? item_of(forward, 0) : NULL;
    if (forward->txs_count == 0)
        answer_read(forward);
    else if (item)
        send_json(forward, status_of(item), item);
    else if (forward->is_json || forward->call->err == CR_ERR_PERMISSION)
        refuse_call(forward);
    else
        answer_batch(forward);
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
    send_answer(forward, 200, "text/plain; version=0.0.4; charset=utf-8", text.bytes, text.count);
    free(text.bytes);
}

bool cr_gateway_answer_itself(struct cr_forward *forward, const char *path)
{
    struct cr_client_stats stats;
    const bool asks_ready = strcmp(path, "/readyz") == 0;
    cr_client_stats(forward->gateway->client, &stats);
    if (strcmp(path, "/metrics") == 0)
        answer_metrics(forward, &stats);
    else if (asks_ready && !cr_pool_suffices(&forward->gateway->client->pool, true)) {
        cr_gateway_refuse(forward, 503, "unavailable",
                          "too few nodes take transactions; see the log");
    } else if (asks_ready || strcmp(path, "/livez") == 0 || strcmp(path, "/startupz") == 0) {
        send_json(forward, 200, json_pack("{s:s}", "status", "ok"));
    } else {
        return false;
    }
    return true;
}
