/* SPDX-License-Identifier: Apache-2.0 */
#include "client/deliver.h"

#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "client/deliver_internal.h"
#include "client/older.h"
#include "client/quorum.h"
#include "client/routes.h"

#define SLOW_US (2 * SECOND_US) /* after this long, the next node is tried too */
/* A node that has given nothing until its pause has grown so long confirms nothing. */
enum { MUTE_PAUSE_US = 800 * 1000 };
enum { ITEM_MEMBERS = 13 };

/* ---- answers ---- */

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

/* Then the node is asked for the result. */
static bool is_doubtful(const struct batch *batch, enum cr_delivery delivery, const json_t *item)
{
    return delivery == CR_DELIVERY_EXPIRED && cr_client_number(item, "commit_index") == 0 &&
           batch->errand == SUBMIT && cr_older_may_misreport_expiry(&batch->attempt.attempt.reply);
}

/* It may be the node that is of another chain. So it is an outcome only if all say so. */
static void take_wrong_chain(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                             json_t *item)
{
    cr_authors_add(&tx->strangers, reply->node);
    const bool is_counted = s->call.client->pool.options.agree;
    cr_sending_take_word(s, tx, reply, is_counted ? CR_DELIVERY_INVALID : CR_DELIVERY_REFUSED,
                         item);
    if (!is_counted && has_all_nodes(s, tx->strangers)) settle(s, tx, CR_DELIVERY_INVALID);
}

static void take_item(struct sending *s, const struct batch *batch, struct tx *tx, json_t *item)
{
    const struct cr_pool_reply *reply = &batch->attempt.attempt.reply;
    const enum cr_delivery delivery = cr_delivery_judge(reply->status, item);
    if (tx->delivery != CR_DELIVERY_OPEN) return;
    if (batch->errand == WATCH && cr_client_number(item, "commit_index") == 0) return;
    cr_authors_add(&tx->asked, reply->node);
    cr_authors_remove(&tx->refusing, reply->node);
    cr_authors_remove(&tx->doubtful, reply->node);
    tx->may_be_somewhere |= reply->was_cut || json_is_true(json_object_get(item, "published"));
    if (reply->status == 0 || cr_client_is_denial(item)) return;
    if (!check_shape(s, reply, item) || !is_flat(item, tx) || !is_about(item, tx)) {
        tx->may_be_somewhere = true; /* a proxy may have passed it on */
        cr_call_shun(&s->call, reply->node);
        cr_authors_add(&s->mute, reply->node);
    } else if (is_doubtful(batch, delivery, item)) {
        cr_authors_add(&tx->doubtful, reply->node);
    } else if (batch->errand == LOOK_UP &&
               strcmp(cr_client_result(item), "unknown-transaction") == 0) {
        json_t *expired = json_pack("{s:O*,s:s,s:s,s:s}", "id", json_object_get(item, "id"),
                                    "state", "expired", "result", "expired", "outcome", "definite");
        cr_sending_take_word(s, tx, reply, CR_DELIVERY_EXPIRED, expired);
        json_decref(expired);
    } else if (strcmp(cr_client_result(item), "wrong-chain") == 0) {
        take_wrong_chain(s, tx, reply, item);
    } else {
        cr_sending_take_word(s, tx, reply, delivery, item);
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
    return !cr_call_is_awaiting(&s->call);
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
    const bool is_known = s->open == 0 || (s->fetches == 0 && is_denied(s));
    if (is_known) set_result(s);
    if (is_known || is_taken_by_none(s)) cr_call_end(&s->call);
}

static uint64_t plan(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    const struct cr_call *permit = s->order.permit;
    if (permit && !permit->is_done) return CR_AFTER_PART;
    if (permit && permit->err != CR_OK) return UINT64_MAX;
    if (cr_sending_take_receipts(s) || call->client->pool.loop.now_us >= s->review_us) {
        cr_sending_settle_reported(s, false);
        end_if_known(s);
    }
    if (call->is_done) return UINT64_MAX;
    if (s->fetches > 0) return CR_AFTER_PART;
    const uint64_t wake_us = cr_sending_plan(call);
    const bool has_asked_all = wake_us == UINT64_MAX && !cr_call_is_awaiting(call);
    return has_asked_all ? UINT64_MAX : cr_min(wake_us, s->review_us);
}

static void conclude(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    if (s->order.permit && s->order.permit->err != CR_OK) cr_call_adopt(call, s->order.permit);
    cr_call_free(s->order.permit);
    for (uint32_t i = 0; i < s->order.count; i++)
        cr_call_free(s->txs[i].fetch);
    cr_sending_settle_reported(s, true);
    if (s->open == 0) set_result(s);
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
    if (reply->status == 0 || s->pause_us[node] >= MUTE_PAUSE_US) cr_authors_add(&s->mute, node);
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
    bool is_spent = true;
    if (batch->errand != WATCH) {
        note_node(s, reply, answer);
        explain(s, reply, results ? json_array_get(results, 0) : answer);
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        struct tx *tx = &s->txs[batch->txs[i]];
        take_item(s, batch, tx, results ? json_array_get(results, i) : answer);
        is_spent &= tx->delivery != CR_DELIVERY_OPEN || cr_authors_has(&tx->spent, reply->node);
    }
    json_decref(answer);
    const bool asks_again = cr_authors_has(&s->txs[batch->txs[0]].doubtful, reply->node);
    if (asks_again || is_spent || (batch->errand == WATCH && !s->order.has_only_ids))
        call->retry_at_us[reply->node] = 0;
    if (asks_again) {
        call->preferred = reply->node;
        s->cursor = batch->txs[0];
    }
    cr_sending_settle_reported(s, false);
    cr_sending_settle_refused(s);
    end_if_known(s);
}

static void release(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    for (uint32_t i = 0; i < s->order.count; i++) {
        json_decref(s->txs[i].item);
        for (uint32_t k = 0; k < s->txs[i].words_count; k++)
            json_decref(s->txs[i].words[k].item);
        free(s->txs[i].words);
    }
}

static const struct cr_call_kind kind = {cr_sending_prepare, take, conclude, release, plan};

struct cr_call *cr_delivery_start(struct cr_client *client, const struct cr_delivery_order *order)
{
    size_t bytes = sizeof(struct sending);
    for (uint32_t i = 0; i < order->count; i++)
        bytes += sizeof(struct tx) + order->parcels[i].count;
    struct sending *s = malloc(bytes);
    if (!s) {
        cr_call_free(order->permit);
        return NULL;
    }
    *s = (struct sending){
        .call = {.kind = &kind,
                 .deadline_us = order->deadline_us,
                 .slow_us = SLOW_US,
                 .reports_warning = true,
                 .preferred = client->pool.options.keeps_warm ? CR_NO_NODE : client->favourite},
        .order = *order,
        .open = order->count,
        .review_us = UINT64_MAX};
    s->order.permit = cr_call_add_part(&s->call, order->permit);
    s->order.trust = cr_client_proving_trust(client, order->trust);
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
    out->is_taken_by_none = out->is_denied && !tx->may_be_somewhere;
    const bool has_item = tx->item != NULL && call->reply.text[0] == 0;
    const char *text = has_item ? "" : cr_call_error(call);
    memcpy(out->overruled, call->overruled, sizeof out->overruled);
    out->is_unconfirmed = tx->is_unconfirmed;
    out->quorum_warning = tx->lacks_quorum ? CR_STALE_WRITE_WARNING : NULL;
    (void)snprintf(out->text, sizeof out->text, "%s", tx->is_unconfirmed ? call->warning : text);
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
