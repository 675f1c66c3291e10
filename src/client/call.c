/* SPDX-License-Identifier: Apache-2.0 */
#include "client/call.h"

#include <stdlib.h>
#include <string.h>

enum {
    VALUES_MAX = 1 << 20, /* far more than any answer of a node has */
    HELD_LOOK_US = 2000,
    ARRIVAL_LOOK_US = 250 * 1000,
};

bool cr_client_compares(const struct cr_client *client)
{
    return client->pool.context != CR_CONTEXT_NARROW && cr_pool_poll(&client->pool).needed > 1;
}

const struct cr_trust *cr_client_proving_trust(const struct cr_client *client,
                                               const struct cr_trust *given)
{
    const struct cr_trust *own = &client->pool.credentials.trust;
    if (given) return given;
    return client->pool.context == CR_CONTEXT_NARROW && own->chain ? own : NULL;
}

static void move_to(struct cr_call *call, struct cr_calls *list)
{
    if (call->list) TAILQ_REMOVE(call->list, call, entry);
    if (list) TAILQ_INSERT_TAIL(list, call, entry);
    call->list = list;
}

void cr_call_cancel(struct cr_call_attempt *attempt, bool is_late)
{
    LIST_REMOVE(attempt, entry);
    cr_attempt_cancel(&attempt->attempt, is_late);
    free(attempt);
}

bool cr_call_is_awaiting(const struct cr_call *call)
{
    return !LIST_EMPTY(&call->attempts) || call->held;
}

/* A call that is done drops them. */
static void take_held(struct cr_call *call)
{
    for (struct cr_call_attempt *a; (a = call->held) != NULL;) {
        call->held = a->next_held;
        if (!call->is_done && call->client->pool.nodes[a->attempt.reply.node])
            call->kind->take(call, a);
        cr_pool_reply_free(&a->attempt.reply);
        free(a);
    }
}

static void add_advice(struct cr_call *call)
{
    const char *advice = call->client->pool.advice;
    char *text = call->reply.text;
    const size_t count = strlen(text);
    if (call->err == CR_ERR_UNAVAILABLE && call->reply.status == 0 && advice[0] && count > 0 &&
        !strstr(text, "creto context"))
        (void)snprintf(text + count, sizeof call->reply.text - count, "; %s", advice);
}

void cr_call_end(struct cr_call *call)
{
    if (call->is_done) return;
    struct cr_loop *loop = &call->client->pool.loop;
    if (call->kind->conclude) call->kind->conclude(call);
    for (struct cr_call_attempt *a = LIST_FIRST(&call->attempts), *next; a; a = next) {
        next = LIST_NEXT(a, entry);
        /* A node has failed if another one, which was asked much later, has answered first. */
        cr_call_cancel(a,
                       call->err == CR_OK && a->attempt.begun_us + call->slow_us <= loop->now_us);
    }
    cr_timer_stop(loop, &call->timer);
    call->is_done = true;
    take_held(call);
    add_advice(call);
    move_to(call, call->whole ? NULL : &call->client->done);
    if (call->whole) cr_call_wake(call->whole);
}

void cr_call_wake(struct cr_call *call)
{
    if (!call->is_done) cr_timer_set(&call->client->pool.loop, &call->timer, CR_TIMER_SOON);
}

static void on_ended(struct cr_attempt *attempt)
{
    struct cr_call_attempt *a = (struct cr_call_attempt *)attempt;
    LIST_REMOVE(a, entry);
    struct cr_call *call = a->call;
    a->next_held = call->held;
    call->held = a;
    if (!call->client->pool.is_holding) take_held(call);
    cr_call_wake(call);
}

void cr_call_try(struct cr_call *call, uint32_t node)
{
    struct cr_pool *pool = &call->client->pool;
    struct cr_call_attempt *a = call->kind->prepare(call, node);
    call->retry_at_us[node] = UINT64_MAX;
    call->preferred = pool->options.keeps_warm ? CR_NO_NODE : (node + 1) % pool->nodes_end;
    if (!a) return;
    a->call = call;
    a->attempt.ended = on_ended;
    a->attempt.alarm = &call->timer;
    LIST_INSERT_HEAD(&call->attempts, a, entry);
    pool->stats.resent += call->has_tried;
    call->has_tried = true;
    cr_attempt_begin(pool->nodes[node], &a->attempt);
}

bool cr_call_has_slow_link(const struct cr_call *call)
{
    uint64_t weight = 0, count = 0;
    for (struct cr_call_attempt *a = LIST_FIRST(&call->attempts); a; a = LIST_NEXT(a, entry)) {
        if (!cr_attempt_is_arriving(&a->attempt)) continue;
        weight += cr_pool_guess_weight(a->attempt.node);
        count++;
    }
    return cr_standing_blames_link(count, weight, cr_pool_poll(&call->client->pool).needed);
}

uint64_t cr_call_try_in_turn(struct cr_call *call)
{
    struct cr_pool *pool = &call->client->pool;
    const uint64_t now_us = pool->loop.now_us;
    struct cr_authors excluded = {0};
    uint64_t wake_us = UINT64_MAX;
    for (struct cr_call_attempt *a = LIST_FIRST(&call->attempts); a && !call->asks_all;
         a = LIST_NEXT(a, entry)) {
        const uint64_t late_us = a->attempt.begun_us + call->slow_us;
        if (now_us < late_us && !a->attempt.node->standing.is_suspected) return late_us;
    }
    if (!call->asks_all && cr_call_has_slow_link(call)) return now_us + ARRIVAL_LOOK_US;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        if (!pool->nodes[i] || call->retry_at_us[i] <= now_us) continue;
        cr_authors_add(&excluded, i);
        wake_us = cr_min(wake_us, call->retry_at_us[i]);
    }
    const uint32_t node = cr_pool_choose(pool, &excluded, call->preferred);
    if (node == CR_NO_NODE) return wake_us;
    cr_call_try(call, node);
    return now_us;
}

static void advance(void *context)
{
    struct cr_call *call = context;
    struct cr_loop *loop = &call->client->pool.loop;
    const bool is_late = loop->now_us >= call->deadline_us;
    uint64_t wake_us = 0;
    if (!call->client->pool.is_holding) take_held(call);
    if (call->held) wake_us = loop->now_us + HELD_LOOK_US;
    while (!is_late && !call->is_done && wake_us <= loop->now_us)
        wake_us = call->kind->plan ? call->kind->plan(call) : cr_call_try_in_turn(call);
    if (call->is_done) return;
    if (is_late || (wake_us == UINT64_MAX && LIST_EMPTY(&call->attempts)))
        cr_call_end(call);
    else
        cr_timer_set(loop, &call->timer,
                     cr_min(wake_us == CR_AFTER_PART ? UINT64_MAX : wake_us, call->deadline_us));
}

void cr_call_start(struct cr_client *client, struct cr_call *call)
{
    call->client = client;
    call->err = CR_ERR_UNAVAILABLE;
    call->timer = (struct cr_timer){.fire = advance, .context = call};
    move_to(call, &client->open);
    cr_call_wake(call);
}

void cr_call_overrule(struct cr_call *call, const struct cr_authors *nodes)
{
    CR_FOR_EACH_VOICE (i, nodes) {
        struct cr_pool_node *node = call->client->pool.nodes[i];
        if (!node) continue;
        cr_pool_demote(node, true);
        (void)snprintf(call->overruled, sizeof call->overruled, "%s", node->url.origin);
    }
}

void cr_call_remember(struct cr_call *call, uint32_t node, struct cr_height height)
{
    struct cr_client *client = call->client;
    const struct cr_pool_node *named = client->pool.nodes[node];
    if (!named || !cr_height_is_below(client->floor, height)) return;
    client->floor = height;
    memcpy(client->floor_chain, named->chain, sizeof named->chain);
}

void cr_call_shun(struct cr_call *call, uint32_t node)
{
    struct cr_pool *pool = &call->client->pool;
    cr_breaker_trip(&pool->nodes[node]->breaker, &pool->prng, pool->loop.now_us);
}

static size_t count_values(const struct cr_pool_reply *reply)
{
    size_t count = 0;
    bool is_in_string = false;
    for (size_t i = 0; i < reply->body_bytes; i++) {
        const char c = reply->body[i];
        i += c == '\\';
        is_in_string ^= c == '"';
        count += !is_in_string && (c == ',' || c == '[' || c == '{');
    }
    return count;
}

json_t *cr_call_parse(const struct cr_pool_reply *reply)
{
    if (!reply->body || (reply->body_bytes > VALUES_MAX && count_values(reply) > VALUES_MAX))
        return NULL;
    return json_loadb(reply->body, reply->body_bytes, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES,
                      NULL);
}

void cr_call_explain(struct cr_call *call, const struct cr_pool_reply *reply, const json_t *problem)
{
    const char *detail = cr_client_text(problem, "detail");
    (void)snprintf(call->reply.text, sizeof call->reply.text, "%s answers %d%s%s",
                   call->client->pool.nodes[reply->node]->url.origin, reply->status,
                   detail[0] != 0 ? ": " : "", detail);
}

void cr_call_warn(struct cr_call *call, uint32_t node, const char *text)
{
    const struct cr_pool_node *named = call->client->pool.nodes[node];
    (void)snprintf(call->warning, sizeof call->warning, "%s %s",
                   named ? named->url.origin : "a node", text);
}

void cr_call_warn_unconfirmed(struct cr_call *call, uint32_t node)
{
    call->is_unconfirmed = true;
    cr_call_warn(call, node, "is not confirmed by enough other validators");
}

void cr_call_warn_stale(struct cr_call *call, uint32_t node, const char *word)
{
    char text[120];
    (void)snprintf(text, sizeof text,
                   "is stale (%s), and no other node answers: the ledger may be ahead", word);
    cr_call_warn(call, node, text);
}

/* ---- calls that consist of other calls ---- */

struct cr_call *cr_call_add_part(struct cr_call *whole, struct cr_call *part)
{
    if (part) part->whole = whole;
    return part;
}

void cr_call_adopt_warning(struct cr_call *whole, const struct cr_call *part)
{
    whole->is_unconfirmed |= part->is_unconfirmed;
    if (part->quorum_warning) whole->quorum_warning = part->quorum_warning;
    if (part->warning[0]) memcpy(whole->warning, part->warning, sizeof part->warning);
    if (part->overruled[0]) memcpy(whole->overruled, part->overruled, sizeof part->overruled);
}

void cr_call_adopt(struct cr_call *whole, struct cr_call *part)
{
    cr_call_set_result(whole, part->err, &part->reply);
    cr_call_adopt_warning(whole, part);
}

/* ---- replies to reads ---- */

void cr_call_set_result(struct cr_call *call, enum cr_err err, struct cr_pool_reply *reply)
{
    cr_pool_reply_free(&call->reply);
    call->reply = *reply;
    call->parsed = NULL;
    call->err = err;
    *reply = (struct cr_pool_reply){0};
}

bool cr_call_set_body(struct cr_pool_reply *reply, const json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT), *line;
    const int count = text ? asprintf(&line, "%s\n", text) : -1;
    free(text);
    if (count < 0) return false;
    free(reply->body);
    reply->body = line;
    reply->body_bytes = (size_t)count;
    reply->body_max = reply->body_bytes + 1;
    return true;
}

enum cr_worth cr_call_discard(const struct cr_call *call, struct cr_pool_reply *reply,
                              enum cr_err err, const char *why)
{
    const struct cr_pool_node *node = call->client->pool.nodes[reply->node];
    cr_pool_reply_free(reply);
    reply->err = err;
    reply->status = 0;
    (void)snprintf(reply->text, sizeof reply->text, "%.140s: %.250s",
                   node ? node->url.origin : "a node", why);
    return CR_WORTH_FALSE;
}

static enum cr_worth discard_foreign(const struct cr_call *call, struct cr_pool_reply *reply)
{
    const int status = reply->status;
    const bool is_denial = status == 401 || status == 403 || status == 407;
    char why[120];
    (void)snprintf(why, sizeof why, "it answers %d, but not as a creto node does; %s", status,
                   status == 400 ? "does it need https://? Or a client certificate?"
                                 : "is it a proxy that cannot reach a node?");
    cr_call_discard(call, reply,
                    is_denial       ? CR_ERR_PERMISSION
                    : status <= 400 ? CR_ERR_MALFORMED
                                    : CR_ERR_UNAVAILABLE,
                    why);
    return is_denial ? CR_WORTH_DENIED : CR_WORTH_FALSE;
}

/* An older node may send no header of its own. */
enum cr_worth cr_call_weigh(const struct cr_call *call, struct cr_pool_reply *reply, bool parses,
                            json_t **json)
{
    const int status = reply->status;
    const char *type = cr_http_head_find(&reply->head, "Content-Type");
    const bool is_ours = cr_http_head_find(&reply->head, "Creto-Level") ||
                         (status == 200 && type && strcmp(type, "application/octet-stream") == 0);
    if (status == 0) return reply->err == CR_ERR_PERMISSION ? CR_WORTH_DENIED : CR_WORTH_NO_ANSWER;
    if (is_ours && status < 300 && !parses) return CR_WORTH_USEFUL;
    if (status < 300 || reply->body_bytes <= CR_STATUS_BYTES_MAX) *json = cr_call_parse(reply);
    const bool is_problem = cr_client_result(*json)[0] != 0 || json_object_get(*json, "because");
    if (status < 300 ? !is_ours && !*json : status < 400 || !is_problem)
        return discard_foreign(call, reply);
    if (cr_client_is_denial(*json)) return CR_WORTH_DENIED;
    const bool is_unknown =
        status >= 400 && (strcmp(cr_client_text(*json, "outcome"), "unknown") == 0 ||
                          strcmp(cr_client_result(*json), "not-indexed") == 0);
    if (status == 404 && cr_pool_reply_staleness(reply))
        return CR_WORTH_USEFUL; /* as an old value is */
    return status == 429 || status >= 500 || is_unknown ? CR_WORTH_MAY_BE_BETTER : CR_WORTH_USEFUL;
}

void cr_call_keep_failure(struct cr_call *call, struct cr_pool_reply *reply, const json_t *json,
                          enum cr_worth worth)
{
    if (worth == CR_WORTH_FALSE || worth == CR_WORTH_DENIED) cr_call_shun(call, reply->node);
    if (worth <= call->worth) return;
    call->worth = worth;
    cr_call_set_result(call, worth == CR_WORTH_DENIED ? CR_ERR_PERMISSION : reply->err, reply);
    if (call->reply.status >= 300) cr_call_explain(call, &call->reply, json);
}

/* ---- client.h ---- */

enum cr_err cr_call_wait(struct cr_call *call)
{
    while (!call->is_done)
        cr_loop_turn(&call->client->pool.loop, UINT64_MAX);
    /* Only a call in a list is sure to have a client that is still open. */
    const char *warning = cr_call_warning(call);
    if (call->list && call->reports_warning && warning[0] && call->client->on_warning)
        call->client->on_warning(warning);
    move_to(call, NULL);
    return call->err;
}

struct cr_call *cr_client_next_done(struct cr_client *client)
{
    struct cr_call *call = TAILQ_FIRST(&client->done);
    if (call) move_to(call, NULL);
    return call;
}

void cr_call_set_user(struct cr_call *call, void *user)
{
    call->user = user;
}

void *cr_call_user(const struct cr_call *call)
{
    return call->user;
}

int cr_call_status(const struct cr_call *call)
{
    return call->reply.status;
}

const uint8_t *cr_call_body(const struct cr_call *call, size_t *count)
{
    if (count) *count = call->reply.body_bytes;
    return (const uint8_t *)(call->reply.body ? call->reply.body : "");
}

const char *cr_call_error(const struct cr_call *call)
{
    return call->reply.text[0] || call->err == CR_OK ? call->reply.text
                                                     : "no node has answered in time";
}

const char *cr_call_warning(const struct cr_call *call)
{
    return call->warning[0] || !call->quorum_warning ? call->warning : call->quorum_warning;
}

const char *cr_call_overruled(const struct cr_call *call)
{
    return call->overruled;
}

void cr_call_free(struct cr_call *call)
{
    if (!call) return;
    cr_call_end(call);
    move_to(call, NULL);
    if (call->kind->release) call->kind->release(call);
    cr_pool_reply_free(&call->reply);
    free(call->run);
    free(call);
}
