/* SPDX-License-Identifier: Apache-2.0 */
#include "client/ask.h"

#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "wire/commit.h"

#define SLOW_US UINT64_C(1000000) /* after this long, the next node is asked too */

enum worth { NOTHING = 0, NO_ANSWER, DENIED, FOREIGN, MAY_BE_BETTER, USEFUL };

struct asking {
    struct cr_call call;
    struct cr_question question;
    enum worth worth; /* of call.reply */
    char copies[];
};

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct cr_call_attempt *attempt = calloc(1, sizeof *attempt);
    (void)node;
    if (attempt) attempt->attempt.request = ((struct asking *)call)->question.request;
    return attempt;
}

/* Another node may have a better answer if this one is overloaded, behind or starting, or does not
 * know the transaction. */
static enum worth worth_of(const struct asking *a, const struct cr_pool_reply *reply, json_t **json)
{
    const int status = reply->status;
    const char *type = cr_http_head_find(&reply->head, "Content-Type");
    const bool is_ours = cr_http_head_find(&reply->head, "Creto-Level") ||
                         (type && strcmp(type, "application/octet-stream") == 0);
    if (status == 0) return reply->err == CR_ERR_PERMISSION ? DENIED : NO_ANSWER;
    if (is_ours && status < 300 && !a->question.needs_ready) return USEFUL;
    if (reply->body_bytes > CR_STATUS_BYTES_MAX) return status == 200 ? USEFUL : FOREIGN;
    *json = cr_call_parse(reply);
    if (!is_ours && (!*json || (status >= 300 && !json_object_get(*json, "type")))) return FOREIGN;
    if (cr_client_is_denial(*json)) return DENIED;
    if (a->question.needs_ready && !json_is_true(json_object_get(*json, "ready")))
        return MAY_BE_BETTER;
    const bool is_unknown =
        status >= 400 && strcmp(cr_client_text(*json, "outcome"), "unknown") == 0;
    return status == 429 || status >= 500 || is_unknown ? MAY_BE_BETTER : USEFUL;
}

static void take(struct cr_call *call, struct cr_call_attempt *attempt)
{
    struct asking *a = (struct asking *)call;
    struct cr_client *client = call->client;
    const struct cr_pool_reply reply = attempt->attempt.reply;
    json_t *json = NULL;
    const enum worth worth = worth_of(a, &reply, &json);
    if (worth == FOREIGN || worth == DENIED) cr_call_shun(call, reply.node);
    if (worth > a->worth) {
        attempt->attempt.reply = call->reply;
        call->reply = reply;
        call->err = worth == DENIED ? CR_ERR_PERMISSION : reply.err;
        a->worth = worth;
        if (reply.status >= 300) cr_call_explain(call, &reply, json);
        if (worth > FOREIGN && !client->pool.options.keeps_warm) client->favourite = reply.node;
    }
    json_decref(json);
    if (worth == USEFUL) cr_call_end(call);
}

static const char *copy_text(char **at, const char *text)
{
    if (!text) return NULL;
    const char *copy = memcpy(*at, text, strlen(text) + 1);
    *at += strlen(text) + 1;
    return copy;
}

bool cr_ask_path_ok(const char *path)
{
    return path[0] == '/' && strlen(path) <= CR_HTTP_HEAD_BYTES_MAX / 2 && cr_client_is_word(path);
}

struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question)
{
    static const struct cr_call_kind kind = {.prepare = prepare, .take = take};
    const struct cr_http_request *r = &question->request;
    const size_t texts =
        strlen(r->method) + strlen(r->path) + (r->content_type ? strlen(r->content_type) : 0) + 3;
    const uint64_t now_us = cr_now_us();
    const bool has_favourite =
        !client->pool.options.keeps_warm || now_us < client->favourite_until_us;
    struct asking *a = malloc(sizeof *a + texts + r->body_bytes);
    if (!a) return NULL;
    *a = (struct asking){.call.kind = &kind, .question = *question};
    if (question->needs_ready) a->question.request.reply_bytes_max = CR_STATUS_BYTES_MAX;
    char *at = a->copies;
    a->question.request.method = copy_text(&at, r->method);
    a->question.request.path = copy_text(&at, r->path);
    a->question.request.content_type = copy_text(&at, r->content_type);
    if (r->body_bytes > 0) a->question.request.body = memcpy(at, r->body, r->body_bytes);
    a->call.deadline_us =
        question->timeout_ms > 0 ? now_us + question->timeout_ms * UINT64_C(1000) : UINT64_MAX;
    a->call.slow_us = SLOW_US + r->wait_seconds * UINT64_C(1000000);
    a->call.preferred = has_favourite ? client->favourite : CR_NO_NODE;
    for (uint32_t i = 0; question->is_pinned && i < client->pool.nodes_end; i++)
        if (i != question->node) a->call.retry_at_us[i] = UINT64_MAX;
    cr_call_start(client, &a->call);
    return &a->call;
}

enum cr_err cr_ask_json(struct cr_client *client, const struct cr_question *question, int *status,
                        json_t **answer, char why[CR_WHY_BYTES])
{
    struct cr_call *call = cr_ask(client, question);
    *answer = NULL;
    *status = 0;
    if (!call) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    enum cr_err err = cr_call_wait(call);
    const struct cr_pool_reply *reply = &call->reply;
    *status = reply->status;
    if (err == CR_OK) *answer = cr_call_parse(reply);
    if (err != CR_OK) {
        err = cr_client_fail(why, err == CR_ERR_IO ? CR_ERR_UNAVAILABLE : err, "%s%s",
                             cr_call_error(call),
                             reply->err == CR_ERR_UNAVAILABLE ? "; is the node running?" : "");
    } else if (!*answer && reply->status <= 400) {
        err = cr_client_fail(why, CR_ERR_MALFORMED,
                             "%s answers %d without JSON; is it a creto node%s?",
                             client->pool.nodes[reply->node]->url.origin, reply->status,
                             reply->status == 400 ? ", or does it need https://" : "");
    }
    cr_call_free(call);
    return err;
}

bool cr_client_chain_read(const json_t *status, struct cr_client_chain *out)
{
    const char *hex = cr_client_text(status, "genesis_id");
    if (cr_hex_decode(hex, strlen(hex), out->genesis_id.bytes, CR_HASH_BYTES) != CR_OK)
        return false;
    memcpy(out->chain, out->genesis_id.bytes, sizeof out->chain);
    out->commit_index = cr_client_number(status, "commit_index");
    out->era = cr_era_start(cr_client_number(status, "epoch"));
    out->tx_ttl_max = cr_client_number(status, "tx_ttl_max");
    out->first_commit = cr_client_number(status, "first_commit");
    return !cr_hash_is_zero(&out->genesis_id);
}

/* A node that is starting does not know its chain yet, and one that catches up is behind. */
const struct cr_question cr_status_question = {
    .request = {.method = "GET", .path = "/v1/node/status"}, .needs_ready = true};

enum cr_err cr_ask_chain(struct cr_client *client, struct cr_client_chain *out,
                         char why[CR_WHY_BYTES])
{
    json_t *answer;
    int status;
    enum cr_err err = cr_ask_json(client, &cr_status_question, &status, &answer, why);
    const char *detail = cr_client_text(answer, "detail");
    if (err == CR_OK && (status != 200 || !cr_client_chain_read(answer, out))) {
        err = cr_client_fail(why, CR_ERR_UNAVAILABLE, "no node says which chain it serves; %s",
                             detail[0] != 0 ? detail : "try again when one has started");
    }
    json_decref(answer);
    return err;
}

uint64_t cr_client_fit_ttl(const struct cr_client_chain *chain, uint64_t ttl)
{
    const uint64_t most = chain->tx_ttl_max;
    return most == 0 ? ttl : cr_min(ttl, most - most / 16);
}
