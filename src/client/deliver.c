/* SPDX-License-Identifier: Apache-2.0 */
#include "client/deliver.h"

#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "client/agree.h"
#include "client/routes.h"
#include "client/trace.h"

#define SECOND_US    UINT64_C(1000000)
#define SLOW_US      (2 * SECOND_US) /* after this long, the next node is tried too */
#define FAVOURITE_US (2 * SECOND_US)
/* The limits that nodes apply (docs/reference/limits.md). */
enum { WAIT_SECONDS_MAX = 60, BATCH_MAX = 4096, BATCH_BYTES_MAX = 1 << 20 };

/* Bounds of the answer about one transaction, and of the results of its operations. */
enum { ITEM_BYTES = 512, ITEM_MEMBERS = 13, RESULTS_BYTES = 32 * CR_OPS_MAX };
/* Of the transactions with a trace in a batch, so that its answer stays below 64 MiB. */
enum { TRACES_MAX = 128 };

struct tx {
    struct cr_parcel parcel;
    enum cr_delivery delivery; /* OPEN until it is settled */
    enum cr_delivery agreed;   /* unless OPEN: it is settled but for its time and trace */
    json_t *item;
    bool may_be_somewhere, has_refusal; /* one that we believe */
    /* nodes */
    struct cr_authors asked, refusing;
    struct cr_authors spent;     /* have reported an outcome, or have pruned it */
    struct cr_authors doubtful;  /* their "expired" must be confirmed */
    struct cr_authors strangers; /* say that it is of another chain */
    struct cr_claims
        claims[CR_DELIVERY_FINAL + 1]; /* for each kind of open answer, and for outcomes */
    struct cr_claims details;
};

struct sending {
    struct cr_call call;
    struct cr_delivery_order order;
    uint32_t open;
    uint32_t cursor;           /* where the next batch begins */
    struct cr_authors away;    /* nodes that could not be reached, so they have received nothing */
    struct cr_authors denying; /* our token, or a certificate */
    uint32_t pause_us[CR_VALIDATORS_MAX];
    struct tx txs[]; /* their bytes follow */
};

struct batch {
    struct cr_call_attempt attempt;
    char lookup[32 + 2 * CR_HASH_BYTES]; /* the path that confirms an expiry; empty: it submits */
    uint32_t count;
    uint32_t txs[]; /* its body follows */
};

/* ---- sending ---- */

static uint32_t wait_seconds(const struct sending *s)
{
    const uint64_t now_us = s->call.client->pool.loop.now_us;
    const uint64_t until_us = cr_min(s->order.deadline_us, s->order.received_ok_us);
    return until_us > now_us
               ? (uint32_t)cr_min((until_us - now_us - 1) / SECOND_US + 1, WAIT_SECONDS_MAX)
               : 0;
}

static uint32_t trace_bytes_of(const struct cr_parcel *parcel)
{
    return parcel->has_trace ? CR_TRACE_JSON_BYTES_MAX : 0;
}

static void write_request(const struct sending *s, struct batch *batch, uint32_t node)
{
    struct cr_http_request *request = &batch->attempt.attempt.request;
    const struct tx *first = &s->txs[batch->txs[0]];
    uint8_t *body = (uint8_t *)(batch->txs + batch->count), *at = body;
    uint32_t reply_bytes = RESULTS_BYTES;
    if (cr_authors_has(&first->doubtful, node)) {
        const int count = snprintf(batch->lookup, sizeof batch->lookup, "/v1/transactions/");
        cr_hex_encode(first->parcel.id.bytes, CR_HASH_BYTES, batch->lookup + count);
        batch->count = 1;
        *request = (struct cr_http_request){.method = "GET",
                                            .path = batch->lookup,
                                            .reply_bytes_max = ITEM_BYTES + RESULTS_BYTES +
                                                               trace_bytes_of(&first->parcel)};
        return;
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct cr_parcel *parcel = &s->txs[batch->txs[i]].parcel;
        reply_bytes += ITEM_BYTES + (uint32_t)cr_min(6 * parcel->count, RESULTS_BYTES);
        reply_bytes += trace_bytes_of(parcel);
        cr_store_le(at, parcel->count, 4);
        at = mempcpy(at + (s->order.is_json ? 0 : 4), parcel->bytes, parcel->count);
    }
    *request = (struct cr_http_request){
        .method = "POST",
        .path = "/v1/transactions?operations=1",
        .content_type = s->order.is_json ? "application/json" : "application/octet-stream",
        .body = body,
        .body_bytes = (size_t)(at - body),
        .wait_seconds = wait_seconds(s),
        .reply_bytes_max = reply_bytes};
}

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct sending *s = (struct sending *)call;
    uint32_t chosen[BATCH_MAX], count = 0, traces = 0;
    size_t bytes = 0;
    for (uint32_t i = 0; i < s->order.count && count < BATCH_MAX && traces < TRACES_MAX; i++) {
        const struct tx *tx = &s->txs[s->cursor];
        if (tx->delivery == CR_DELIVERY_OPEN && !cr_authors_has(&tx->spent, node)) {
            if (count > 0 && bytes + 4 + tx->parcel.count > BATCH_BYTES_MAX) break;
            bytes += 4 + tx->parcel.count;
            traces += tx->parcel.has_trace;
            chosen[count++] = s->cursor;
        }
        s->cursor = (s->cursor + 1) % s->order.count;
    }
    struct batch *batch = count > 0 ? malloc(sizeof *batch + count * sizeof *chosen + bytes) : NULL;
    if (!batch) return NULL;
    *batch = (struct batch){.count = count};
    memcpy(batch->txs, chosen, count * sizeof *chosen);
    write_request(s, batch, node);
    return &batch->attempt;
}

/* ---- answers ---- */

static void settle(struct sending *s, struct tx *tx, enum cr_delivery delivery)
{
    tx->delivery = delivery;
    s->open--;
}

static bool has_all_nodes(const struct sending *s, struct cr_authors nodes)
{
    const struct cr_pool *pool = &s->call.client->pool;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (pool->nodes[i] && !cr_authors_has(&nodes, i)) return false;
    return true;
}

/* Keeps the item, if it is to be believed. */
static bool believe(const struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                    enum cr_delivery delivery, json_t *item)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_claims *claims = &tx->claims[cr_min(delivery, CR_DELIVERY_FINAL)];
    /* After a failure the caller pays again, and a stale node may have missed a recovery. */
    const bool needs_second = delivery > CR_DELIVERY_FINAL || cr_client_count_failed(item) > 0 ||
                              (delivery == CR_DELIVERY_FINAL && cr_pool_reply_staleness(reply));
    if (pool->options.agree)
        item = cr_claims_add(claims, pool, reply->seat, delivery, item);
    else if (needs_second && cr_pool_count(pool) >= 3 && !has_all_nodes(s, tx->strangers))
        item = cr_claims_add(claims, pool, reply->node, delivery, item);
    if (!item) return false;
    json_incref(item);
    json_decref(tx->item);
    tx->item = item;
    return true;
}

/* A liar that confirms an outcome could erase its time or its trace, by naming others. Returns the
 * item if these need no further node. */
static json_t *confirm_details(const struct sending *s, struct tx *tx,
                               const struct cr_pool_reply *reply, enum cr_delivery delivery,
                               const json_t *item)
{
    tx->details.compares_details = true;
    return cr_claims_add(&tx->details, &s->call.client->pool, reply->seat, delivery, item);
}

static void take_outcome(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                         enum cr_delivery delivery, json_t *item)
{
    struct cr_client *client = s->call.client;
    const uint64_t now_us = client->pool.loop.now_us,
                   commit = cr_client_number(item, "commit_index");
    const bool has_details = client->pool.options.agree &&
                             (delivery == CR_DELIVERY_FINAL || delivery == CR_DELIVERY_REJECTED);
    json_t *detailed = has_details ? confirm_details(s, tx, reply, delivery, item) : NULL;
    cr_authors_add(&tx->spent, reply->node);
    tx->may_be_somewhere = true;
    if (!believe(s, tx, reply, delivery, item)) {
        (void)snprintf(s->call.reply.text, sizeof s->call.reply.text,
                       "it may have executed, but too few validators report the same outcome");
        return;
    }
    tx->agreed = delivery;
    if (detailed) {
        json_decref(tx->item);
        tx->item = json_incref(detailed);
    }
    if (detailed || !has_details) settle(s, tx, delivery);
    if (commit <= client->favourite_commit && now_us < client->favourite_until_us) return;
    client->favourite = reply->node;
    client->favourite_commit = commit;
    client->favourite_until_us = now_us + FAVOURITE_US;
}

/* Items are kept, so they must be small. Only a trace is nested. */
static bool is_flat(json_t *item, const struct tx *tx)
{
    const json_t *trace = tx->parcel.has_trace ? json_object_get(item, "trace") : NULL;
    const json_t *results = json_object_get(item, "operations"), *value;
    const char *name;
    json_object_foreach(item, name, value)
    {
        if (json_is_object(value) || (json_is_array(value) && value != results && value != trace))
            return false;
    }
    for (size_t i = 0; i < json_array_size(results); i++)
        if (i == CR_OPS_MAX || !json_is_string(json_array_get(results, i))) return false;
    return json_object_size(item) <= ITEM_MEMBERS;
}

static bool is_about(const json_t *item, const struct tx *tx)
{
    const char *named = json_string_value(json_object_get(item, "id"));
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(tx->parcel.id.bytes, CR_HASH_BYTES, id);
    return (json_object_get(item, "state") || cr_client_result(item)[0] != 0) &&
           (!named || strcmp(named, id) == 0);
}

/* A problem has no shape, unless it claims a state. False: the call's error names the member. */
static bool check_shape(struct sending *s, const struct cr_pool_reply *reply, const json_t *item)
{
    char why[CR_JSON_WHY_BYTES];
    const bool is_problem = reply->status >= 300 && !json_object_get(item, "state");
    if (is_problem || cr_shape_check(cr_outcome_shape, item, why)) return true;
    (void)snprintf(s->call.reply.text, sizeof s->call.reply.text, "%.140s: %.250s",
                   s->call.client->pool.nodes[reply->node]->url.origin, why);
    return false;
}

/* Version 0.1.0 answers "expired" if it gets a late copy of an executed transaction. So a node that
 * does not send its level is asked for the result. */
static bool is_doubtful(const struct batch *batch, enum cr_delivery delivery, const json_t *item)
{
    return delivery == CR_DELIVERY_EXPIRED && cr_client_number(item, "commit_index") == 0 &&
           !batch->lookup[0] &&
           !cr_http_head_find(&batch->attempt.attempt.reply.head, "Creto-Level");
}

static void take_open(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                      enum cr_delivery delivery, json_t *item)
{
    if (tx->agreed != CR_DELIVERY_OPEN) return; /* its item stays */
    const bool is_pruned = strcmp(cr_client_result(item), "pruned") == 0;
    const bool is_enough = s->call.client->pool.loop.now_us >= s->order.received_ok_us;
    if (is_pruned) cr_authors_add(&tx->spent, reply->node);
    if (delivery == CR_DELIVERY_REFUSED) cr_authors_add(&tx->refusing, reply->node);
    if (is_pruned || delivery == CR_DELIVERY_RECEIVED) tx->may_be_somewhere = true;
    if (!believe(s, tx, reply, delivery, item)) return;
    tx->has_refusal = delivery == CR_DELIVERY_REFUSED;
    if (delivery == CR_DELIVERY_RECEIVED && is_enough) settle(s, tx, delivery);
}

/* It may be the node that is of another chain. So it is an outcome only if all say so. */
static void take_wrong_chain(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                             json_t *item)
{
    cr_authors_add(&tx->strangers, reply->node);
    if (s->call.client->pool.options.agree || has_all_nodes(s, tx->strangers))
        take_outcome(s, tx, reply, CR_DELIVERY_INVALID, item);
    else
        take_open(s, tx, reply, CR_DELIVERY_REFUSED, item);
}

static void take_item(struct sending *s, const struct batch *batch, struct tx *tx, json_t *item)
{
    const struct cr_pool_reply *reply = &batch->attempt.attempt.reply;
    const enum cr_delivery delivery = cr_delivery_judge(reply->status, item);
    if (tx->delivery != CR_DELIVERY_OPEN) return;
    cr_authors_add(&tx->asked, reply->node);
    cr_authors_remove(&tx->refusing, reply->node);
    cr_authors_remove(&tx->doubtful, reply->node);
    tx->may_be_somewhere |= reply->was_cut || json_is_true(json_object_get(item, "published"));
    if (reply->status == 0 || cr_client_is_denial(item)) return;
    if (!check_shape(s, reply, item) || !is_flat(item, tx) || !is_about(item, tx)) {
        tx->may_be_somewhere = true; /* a proxy may have passed it on */
        cr_call_shun(&s->call, reply->node);
    } else if (is_doubtful(batch, delivery, item)) {
        cr_authors_add(&tx->doubtful, reply->node);
    } else if (batch->lookup[0] && strcmp(cr_client_result(item), "unknown-transaction") == 0) {
        json_t *expired = json_pack("{s:O*,s:s,s:s,s:s}", "id", json_object_get(item, "id"),
                                    "state", "expired", "result", "expired", "outcome", "definite");
        take_outcome(s, tx, reply, CR_DELIVERY_EXPIRED, expired);
        json_decref(expired);
    } else if (strcmp(cr_client_result(item), "wrong-chain") == 0) {
        take_wrong_chain(s, tx, reply, item);
    } else if (delivery >= CR_DELIVERY_FINAL) {
        take_outcome(s, tx, reply, delivery, item);
    } else {
        take_open(s, tx, reply, delivery, item);
    }
}

static void explain(struct sending *s, const struct cr_pool_reply *reply, const json_t *item)
{
    const char *detail = cr_client_text(item, "detail"), *result = cr_client_result(item);
    const char *url = s->call.client->pool.nodes[reply->node]->url.origin;
    char *text = memcpy(s->call.reply.text, reply->text, sizeof reply->text);
    if (strcmp(result, "pruned") == 0) {
        (void)snprintf(
            text, sizeof reply->text,
            "it may have been executed before the history of %s begins; name an archive node "
            "with --api",
            url);
    } else if (reply->status >= 300) {
        cr_call_explain(&s->call, reply, item);
    } else if (strcmp(result, "unavailable") == 0 || strcmp(result, "overloaded") == 0) {
        (void)snprintf(text, sizeof reply->text, "%s is %s%s%s", url, result,
                       detail[0] != 0 ? ": " : "", detail);
    }
}

/* Settles the transactions that every reachable node refuses, and that no node can have. */
static void settle_refused(struct sending *s)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_authors absent = cr_authors_or(s->away, &s->denying);
    if (!LIST_EMPTY(&s->call.attempts)) return;
    for (uint32_t i = 0; i < pool->nodes_end; i++) /* a node that hangs need not get them at all */
        if (pool->nodes[i] && pool->nodes[i]->is_suspected && s->call.retry_at_us[i] == 0)
            cr_authors_add(&absent, i);
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count; tx++) {
        if (tx->delivery == CR_DELIVERY_OPEN && !tx->may_be_somewhere && tx->has_refusal &&
            !cr_authors_is_empty(&tx->refusing) &&
            has_all_nodes(s, cr_authors_or(absent, &tx->refusing)))
            settle(s, tx, CR_DELIVERY_REFUSED);
    }
}

/* Settles the agreed outcomes whose details no further healthy node can confirm. */
static void settle_agreed(struct sending *s)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_authors absent = {0};
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (node && (node->is_suspected || cr_pool_is_avoided(node))) cr_authors_add(&absent, i);
    }
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count; tx++) {
        if (tx->delivery == CR_DELIVERY_OPEN && tx->agreed != CR_DELIVERY_OPEN &&
            has_all_nodes(s, cr_authors_or(absent, &tx->asked)))
            settle(s, tx, tx->agreed);
    }
}

/* Whether only nodes that deny access could say more. */
static bool is_denied(const struct sending *s)
{
    for (const struct tx *tx = s->txs; tx < s->txs + s->order.count; tx++) {
        if (tx->delivery == CR_DELIVERY_OPEN &&
            !has_all_nodes(s, cr_authors_or(s->denying, &tx->spent)))
            return false;
    }
    return !cr_authors_is_empty(&s->denying);
}

static bool is_taken_by_none(const struct sending *s)
{
    const uint64_t until_us = s->order.taken_by_us;
    if (until_us == 0 || s->call.client->pool.loop.now_us < until_us) return false;
    for (const struct tx *tx = s->txs; tx < s->txs + s->order.count; tx++)
        if (tx->may_be_somewhere) return false;
    return LIST_EMPTY(&s->call.attempts);
}

static void set_result(struct sending *s)
{
    struct cr_call *call = &s->call;
    call->err = s->open > 0 ? CR_ERR_PERMISSION : CR_OK;
    if (s->open == 0) call->reply.text[0] = 0;
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count && call->err == CR_OK; tx++) {
        if (tx->delivery != CR_DELIVERY_REFUSED) continue;
        call->err = CR_ERR_UNAVAILABLE;
        (void)snprintf(call->reply.text, sizeof call->reply.text,
                       "the nodes refuse a transaction: %s", cr_client_result(tx->item));
    }
}

static void end_if_known(struct sending *s)
{
    const bool is_known = s->open == 0 || is_denied(s);
    if (is_known) set_result(s);
    if (is_known || is_taken_by_none(s)) cr_call_end(&s->call);
}

static void conclude(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count; tx++) {
        if (tx->delivery != CR_DELIVERY_OPEN || tx->agreed == CR_DELIVERY_OPEN) continue;
        settle(s, tx, tx->agreed);
        if (s->open == 0) set_result(s);
    }
}

static void note_node(struct sending *s, const struct cr_pool_reply *reply, const json_t *answer)
{
    const uint32_t node = reply->node;
    const char *told = cr_http_head_find(&reply->head, "Retry-After");
    const uint64_t told_us =
        told ? cr_min(strtoul(told, NULL, 10), WAIT_SECONDS_MAX) * SECOND_US : 0;
    s->pause_us[node] = (uint32_t)cr_backoff_next(CR_BACKOFF_DELIVERY, s->pause_us[node], 0, NULL);
    s->call.retry_at_us[node] =
        s->call.client->pool.loop.now_us + cr_max(told_us, s->pause_us[node]);
    cr_authors_remove(&s->away, node);
    cr_authors_remove(&s->denying, node);
    if (reply->err == CR_ERR_UNAVAILABLE) cr_authors_add(&s->away, node);
    if (reply->err != CR_ERR_PERMISSION && !cr_client_is_denial(answer)) return;
    cr_authors_add(&s->denying, node);
    cr_call_shun(&s->call, node);
}

static void take(struct cr_call *call, struct cr_call_attempt *attempt)
{
    struct sending *s = (struct sending *)call;
    const struct batch *batch = (struct batch *)attempt;
    const struct cr_pool_reply *reply = &attempt->attempt.reply;
    json_t *answer = cr_call_parse(reply), *results = json_object_get(answer, "results");
    const uint32_t open = s->open;
    note_node(s, reply, answer);
    explain(s, reply, results ? json_array_get(results, 0) : answer);
    for (uint32_t i = 0; i < batch->count; i++)
        take_item(s, batch, &s->txs[batch->txs[i]], results ? json_array_get(results, i) : answer);
    json_decref(answer);
    const bool asks_again = cr_authors_has(&s->txs[batch->txs[0]].doubtful, reply->node);
    if (asks_again || open - s->open == batch->count) call->retry_at_us[reply->node] = 0;
    if (asks_again) {
        call->preferred = reply->node;
        s->cursor = batch->txs[0];
    }
    settle_agreed(s);
    settle_refused(s);
    end_if_known(s);
}

static void release(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    for (uint32_t i = 0; i < s->order.count; i++) {
        json_decref(s->txs[i].item);
        cr_claims_free(&s->txs[i].details);
        for (size_t k = 0; k < CR_COUNT_OF(s->txs[i].claims); k++)
            cr_claims_free(&s->txs[i].claims[k]);
    }
}

static const struct cr_call_kind kind = {prepare, take, conclude, release};

struct cr_call *cr_delivery_start(struct cr_client *client, const struct cr_delivery_order *order)
{
    size_t bytes = sizeof(struct sending);
    for (uint32_t i = 0; i < order->count; i++)
        bytes += sizeof(struct tx) + order->parcels[i].count;
    struct sending *s = malloc(bytes);
    if (!s) return NULL;
    *s = (struct sending){
        .call = {.kind = &kind,
                 .deadline_us = order->deadline_us,
                 .slow_us = SLOW_US,
                 .preferred = client->pool.options.keeps_warm ? CR_NO_NODE : client->favourite},
        .order = *order,
        .open = order->count};
    if (order->received_ok_us == 0) s->order.received_ok_us = UINT64_MAX;
    uint8_t *at = (uint8_t *)(s->txs + order->count);
    for (uint32_t i = 0; i < order->count; i++) {
        s->txs[i] =
            (struct tx){.parcel = order->parcels[i], .may_be_somewhere = order->sent_before};
        s->txs[i].parcel.bytes = at;
        at = mempcpy(at, order->parcels[i].bytes, order->parcels[i].count);
    }
    cr_call_start(client, &s->call);
    return &s->call;
}

/* ---- results ---- */

static const struct tx *tx_of(const struct cr_call *call, uint32_t index)
{
    const struct sending *s = (const struct sending *)call;
    CR_ASSERT(call->kind == &kind && index < s->order.count);
    return &s->txs[index];
}

void cr_delivery_end_of(const struct cr_call *call, uint32_t index, struct cr_delivery_end *out)
{
    const struct tx *tx = tx_of(call, index);
    out->delivery = tx->delivery;
    out->item = json_incref(tx->item);
    out->is_denied = tx->delivery == CR_DELIVERY_OPEN && call->err == CR_ERR_PERMISSION;
    const bool has_item = tx->item != NULL && call->reply.text[0] == 0;
    (void)snprintf(out->text, sizeof out->text, "%s", has_item ? "" : cr_call_error(call));
}

void cr_deliver(struct cr_client *client, const struct cr_delivery_order *order,
                struct cr_delivery_end *out)
{
    struct cr_call *call = cr_delivery_start(client, order);
    *out = (struct cr_delivery_end){.text = "out of memory"};
    if (!call) return;
    (void)cr_call_wait(call);
    cr_delivery_end_of(call, 0, out);
    cr_call_free(call);
}

/* A refusal is no outcome here: an earlier process may have sent the same bytes. */
enum cr_outcome cr_call_outcome(const struct cr_call *call, uint32_t index,
                                struct cr_call_result *out)
{
    static const enum cr_outcome outcomes[] = {[CR_DELIVERY_FINAL] = CR_OUTCOME_FINAL,
                                               [CR_DELIVERY_REJECTED] = CR_OUTCOME_REJECTED,
                                               [CR_DELIVERY_EXPIRED] = CR_OUTCOME_EXPIRED,
                                               [CR_DELIVERY_INVALID] = CR_OUTCOME_REJECTED};
    const struct tx *tx = tx_of(call, index);
    const json_t *known = outcomes[tx->delivery] != CR_OUTCOME_OPEN ? tx->item : NULL;
    if (out) {
        cr_hex_encode(tx->parcel.id.bytes, CR_HASH_BYTES, out->id);
        (void)snprintf(out->result, sizeof out->result, "%s", cr_client_result(tx->item));
        out->commit_index = cr_client_number(known, "commit_index");
        out->position = (uint32_t)cr_client_number(known, "position");
        out->operations_failed = cr_client_count_failed(known);
    }
    return outcomes[tx->delivery];
}

bool cr_call_is_delivery(const struct cr_call *call)
{
    return call->kind == &kind;
}

const json_t *cr_delivery_outcome(const struct cr_call *call, uint32_t index)
{
    const struct tx *tx = tx_of(call, index);
    return tx->delivery >= CR_DELIVERY_FINAL ? tx->item : NULL;
}

const char *cr_call_operation(const struct cr_call *call, uint32_t index, uint32_t operation)
{
    const json_t *known = cr_delivery_outcome(call, index);
    return cr_client_word(json_array_get(json_object_get(known, "operations"), operation));
}
