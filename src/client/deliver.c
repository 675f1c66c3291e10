/* SPDX-License-Identifier: Apache-2.0 */
#include "client/deliver.h"

#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "client/likeness.h"
#include "client/proven.h"
#include "client/routes.h"
#include "client/trace.h"

#define SECOND_US    UINT64_C(1000000)
#define SLOW_US      (2 * SECOND_US) /* after this long, the next node is tried too */
#define FAVOURITE_US (2 * SECOND_US)
/* Witnesses wait so long for an id; then they get the bytes. */
enum { WATCH_SECONDS = 2, WATCH_BYTES = CR_HASH_BYTES + 1 };
/* A node that has given nothing until its pause has grown so long confirms nothing. */
enum { MUTE_PAUSE_US = 800 * 1000 };
/* The limits that nodes apply (docs/reference/limits.md). */
enum { WAIT_SECONDS_MAX = 60, BATCH_MAX = 4096, BATCH_BYTES_MAX = 1 << 20 };

/* Bounds of the answer about one transaction, and of the results of its operations. */
enum { ITEM_BYTES = 512, ITEM_MEMBERS = 13, RESULTS_BYTES = 32 * CR_OPS_MAX };
/* Of the transactions with a trace in a batch, so that its answer stays below 64 MiB. */
enum { TRACES_MAX = 128 };
enum { FETCHES_MAX = 16 }; /* of receipts at one time */

/* The last thing that a node has said about a transaction. */
struct word {
    json_t *item; /* NULL: nothing */
    enum cr_delivery delivery;
    uint32_t seat;
    bool is_stale;
    struct cr_height height;
};

struct tx {
    struct cr_parcel parcel;
    enum cr_delivery delivery; /* OPEN until it is settled */
    json_t *item;
    bool may_be_somewhere, is_unconfirmed;
    bool has_refusal;   /* one that we believe */
    struct word *words; /* by node */
    uint32_t words_count;
    struct cr_call *fetch;  /* of its receipt, or NULL */
    uint32_t spent_fetched; /* how many nodes were `spent` when the last one began */
    /* nodes */
    struct cr_authors asked, refusing;
    struct cr_authors spent;     /* have reported an outcome, or have pruned it */
    struct cr_authors doubtful;  /* their "expired" must be confirmed */
    struct cr_authors strangers; /* say that it is of another chain */
};

struct sending {
    struct cr_call call;
    struct cr_delivery_order order;
    uint32_t open, fetches;
    uint32_t cursor;             /* where the next batch begins */
    const struct batch *watched; /* while its witnesses are being asked */
    struct cr_authors away;    /* nodes that could not be reached, so they have received nothing */
    struct cr_authors denying; /* our token, or a certificate */
    struct cr_authors mute;    /* nodes that cannot confirm an outcome now */
    uint32_t pause_us[CR_VALIDATORS_MAX];
    struct tx txs[]; /* their bytes follow */
};

struct batch {
    struct cr_call_attempt attempt;
    bool is_watch;                       /* it has only the ids, and waits for their outcomes */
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

static uint32_t item_bytes_of(const struct cr_parcel *parcel)
{
    const size_t results = parcel->count > 0 ? 6 * parcel->count : RESULTS_BYTES;
    return ITEM_BYTES + (uint32_t)cr_min(results, RESULTS_BYTES) + trace_bytes_of(parcel);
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
        reply_bytes += item_bytes_of(parcel);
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

static struct cr_call_attempt *prepare_watch(const struct sending *s, const uint32_t *txs,
                                             uint32_t count)
{
    uint32_t reply_bytes = RESULTS_BYTES;
    struct batch *batch = malloc(sizeof *batch + count * (sizeof *batch->txs + WATCH_BYTES));
    if (!batch) return NULL;
    *batch = (struct batch){.is_watch = true, .count = count};
    uint8_t *body = mempcpy(batch->txs, txs, count * sizeof *batch->txs), *at = body;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_parcel *parcel = &s->txs[batch->txs[i]].parcel;
        at = mempcpy(at, parcel->id.bytes, CR_HASH_BYTES);
        *at++ = (uint8_t)(parcel->is_independent | parcel->has_trace << 1);
        reply_bytes += item_bytes_of(parcel);
    }
    batch->attempt.attempt.request = (struct cr_http_request){
        .method = "POST",
        .path = "/v1/transactions/outcomes",
        .content_type = "application/octet-stream",
        .body = body,
        .body_bytes = (size_t)(at - body),
        .wait_seconds = s->order.has_only_ids ? wait_seconds(s) : WATCH_SECONDS,
        .reply_bytes_max = reply_bytes};
    return &batch->attempt;
}

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct sending *s = (struct sending *)call;
    uint32_t chosen[BATCH_MAX], count = 0, traces = 0;
    size_t bytes = 0;
    if (s->watched) return prepare_watch(s, s->watched->txs, s->watched->count);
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
    if (count > 0 && s->order.has_only_ids) return prepare_watch(s, chosen, count);
    struct batch *batch = count > 0 ? malloc(sizeof *batch + count * sizeof *chosen + bytes) : NULL;
    if (!batch) return NULL;
    *batch = (struct batch){.count = count};
    memcpy(batch->txs, chosen, count * sizeof *chosen);
    write_request(s, batch, node);
    return &batch->attempt;
}

/* Has as many further nodes wait for these transactions as their outcomes need. */
static void add_witnesses(struct sending *s, const struct batch *batch)
{
    struct cr_pool *pool = &s->call.client->pool;
    const uint32_t preferred = s->call.preferred;
    struct cr_authors excluded = {0};
    uint64_t weight = cr_pool_guess_weight(batch->attempt.attempt.node);
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        if (pool->nodes[i] &&
            (!pool->nodes[i]->names_commits || s->call.retry_at_us[i] > pool->loop.now_us))
            cr_authors_add(&excluded, i);
    }
    s->watched = batch;
    while (weight < cr_pool_poll(pool).needed) {
        const uint32_t node = cr_pool_choose(pool, &excluded, s->call.preferred);
        if (node == CR_NO_NODE) break;
        cr_authors_add(&excluded, node);
        weight += cr_pool_guess_weight(pool->nodes[node]);
        cr_call_try(&s->call, node);
    }
    s->watched = NULL;
    s->call.preferred = preferred;
}

/* Witnesses wait in vain unless a healthy node has the bytes, or all have a commit. */
static bool is_worth_watching(const struct sending *s, const struct batch *watch)
{
    for (struct cr_call_attempt *a = LIST_FIRST(&s->call.attempts); a; a = LIST_NEXT(a, entry))
        if (!((struct batch *)a)->is_watch && !a->attempt.node->is_suspected) return true;
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct tx *tx = &s->txs[watch->txs[i]];
        bool is_ordered = false;
        CR_FOR_EACH_VOICE (node, &tx->spent)
            is_ordered |= cr_client_number(tx->words[node].item, "commit_index") > 0;
        if (!is_ordered) return false;
    }
    return true;
}

static uint64_t plan_attempts(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    if (s->order.has_only_ids) return cr_call_try_in_turn(call);
    for (struct cr_call_attempt *a = LIST_FIRST(&call->attempts), *next; a; a = next) {
        next = LIST_NEXT(a, entry);
        if (!((struct batch *)a)->is_watch || is_worth_watching(s, (struct batch *)a)) continue;
        call->retry_at_us[a->attempt.reply.node] = 0;
        cr_call_cancel(a, false);
    }
    const bool was_idle = LIST_EMPTY(&call->attempts);
    const uint64_t wake_us = cr_call_try_in_turn(call);
    const struct batch *batch = was_idle ? (struct batch *)LIST_FIRST(&call->attempts) : NULL;
    if (batch && wait_seconds(s) > 0 && cr_authors_is_empty(&s->txs[batch->txs[0]].asked))
        add_witnesses(s, batch);
    return wake_us;
}

/* ---- which word counts ---- */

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

static void keep_item(struct tx *tx, json_t *item)
{
    json_decref(tx->item);
    tx->item = json_incref(item);
}

/* Only some nodes have seen an expired transaction in a commit. */
static enum cr_likeness likeness_of(const struct word *a, const struct word *b)
{
    if (a == b) return CR_SAME;
    if (a->delivery != b->delivery ||
        strcmp(cr_client_result(a->item), cr_client_result(b->item)) != 0)
        return CR_CONTRARY;
    const bool has_place = a->delivery == CR_DELIVERY_FINAL || a->delivery == CR_DELIVERY_REJECTED;
    return has_place ? cr_likeness_of(a->item, b->item, "") : CR_SAME;
}

/* Among the outcomes, or else among the other words. Nodes that are not `absent` may say more. */
static struct cr_ruling rule_on(const struct sending *s, const struct tx *tx, bool of_outcomes,
                                const struct cr_authors *absent)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_voice voices[CR_VALIDATORS_MAX] __attribute__((uninitialized));
    struct cr_poll poll = cr_pool_poll(pool);
    struct cr_authors counted = {0};
    poll.voices = voices;
    poll.count = tx->words_count;
    for (uint32_t i = 0; i < poll.count; i++) {
        const struct word *word = &tx->words[i];
        voices[i] = (struct cr_voice){.state = CR_VOICE_ASKED};
        if (!word->item || (word->delivery >= CR_DELIVERY_FINAL) != of_outcomes) continue;
        voices[i].word = word->is_stale && poll.needed > 1 ? CR_WORD_STALE : CR_WORD_ANSWER;
        voices[i].weight = cr_pool_weigh(pool, word->seat, &counted);
        for (uint32_t k = 0; k <= i; k++) {
            if (voices[k].word == CR_WORD_NONE) continue;
            const enum cr_likeness forth = likeness_of(word, &tx->words[k]);
            cr_likeness_note(&poll, i, k, forth,
                             forth == CR_SAME ? forth : likeness_of(&tx->words[k], word));
        }
    }
    const bool is_over = !absent || has_all_nodes(s, cr_authors_or(*absent, &tx->asked));
    struct cr_ruling ruling = is_over ? cr_rule_end(&poll) : cr_rule_next(&poll);
    if (!cr_authors_is_empty(&ruling.voices)) ruling.overruled = voices[ruling.chosen].contrary;
    return ruling;
}

/* After a failure the caller pays again, and a stale node may have missed a recovery. */
static bool may_stay_unconfirmed(const struct sending *s, const struct tx *tx,
                                 const struct cr_ruling *ruling, const struct cr_authors *absent)
{
    const struct word *word = &tx->words[ruling->chosen];
    if (!has_all_nodes(s, cr_authors_or(cr_authors_or(*absent, &tx->spent), &tx->strangers)))
        return false;
    const bool is_success = word->delivery == CR_DELIVERY_FINAL && !word->is_stale &&
                            cr_client_count_failed(word->item) == 0;
    return cr_pool_poll(&s->call.client->pool).rigour == CR_RIGOUR_LENIENT &&
           cr_authors_is_empty(&ruling->overruled) &&
           (is_success || cr_authors_count(&ruling->voices) >= 2);
}

/* Later reads shall see this outcome. */
static void remember(struct sending *s, const struct tx *tx, const struct cr_ruling *ruling)
{
    struct cr_client *client = s->call.client;
    const uint64_t now_us = client->pool.loop.now_us;
    struct cr_height height = {UINT64_MAX, cr_client_number(tx->item, "commit_index")};
    bool is_named = false;
    if (tx->delivery != CR_DELIVERY_FINAL && tx->delivery != CR_DELIVERY_REJECTED) return;
    CR_FOR_EACH_VOICE (i, &ruling->voices) {
        height.era = cr_min(height.era, cr_max(tx->words[i].height.era, client->floor.era));
        is_named |= tx->words[i].height.commit > 0;
    }
    if (is_named && !tx->is_unconfirmed) cr_call_remember(&s->call, ruling->chosen, height);
    if (height.commit <= client->favourite_commit && now_us < client->favourite_until_us) return;
    client->favourite = ruling->chosen;
    client->favourite_commit = height.commit;
    client->favourite_until_us = now_us + FAVOURITE_US;
}

static bool is_executed(enum cr_delivery delivery)
{
    return delivery == CR_DELIVERY_FINAL || delivery == CR_DELIVERY_REJECTED;
}

/* Once for each node that reports an outcome. If it fails, the next node gets the bytes. */
static void fetch_receipt(struct sending *s, struct tx *tx)
{
    const uint32_t spent = cr_authors_count(&tx->spent);
    if (tx->fetch || s->fetches == FETCHES_MAX || tx->spent_fetched == spent) return;
    tx->spent_fetched = spent;
    tx->fetch = cr_call_add_part(
        &s->call, cr_proven_fetch_outcome(s->call.client, &tx->parcel.id, s->order.trust));
    s->fetches += tx->fetch != NULL;
}

/* A client that can compare does that first, because its trust file may not know of a recovery. */
static bool needs_receipt(const struct sending *s, const struct tx *tx,
                          const struct cr_ruling *ruling)
{
    if (!s->order.trust) return false;
    if (cr_client_compares(s->call.client))
        return ruling && is_executed(tx->words[ruling->chosen].delivery);
    CR_FOR_EACH_VOICE (i, &tx->spent)
        if (is_executed(tx->words[i].delivery)) return true;
    return false;
}

/* `absent` is NULL if the call ends. */
static void count_outcomes(struct sending *s, struct tx *tx, const struct cr_authors *absent)
{
    if (tx->delivery != CR_DELIVERY_OPEN || cr_authors_is_empty(&tx->spent)) return;
    const struct cr_ruling ruling = rule_on(s, tx, true, absent);
    const bool is_unconfirmed = absent && ruling.step == CR_RULE_UNCONFIRMED &&
                                may_stay_unconfirmed(s, tx, &ruling, absent);
    const bool has_ruling = ruling.step == CR_RULE_ACCEPT || is_unconfirmed;
    if (needs_receipt(s, tx, has_ruling ? &ruling : NULL)) {
        if (has_ruling && cr_client_compares(s->call.client))
            cr_call_overrule(&s->call, &ruling.overruled);
        if (absent) fetch_receipt(s, tx);
        return;
    }
    if (!has_ruling) return;
    tx->is_unconfirmed = is_unconfirmed;
    if (tx->is_unconfirmed) cr_call_warn_unconfirmed(&s->call, ruling.chosen);
    cr_call_overrule(&s->call, &ruling.overruled);
    keep_item(tx, tx->words[ruling.chosen].item);
    settle(s, tx, tx->words[ruling.chosen].delivery);
    remember(s, tx, &ruling);
}

/* ---- answers ---- */

static void take_word(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                      enum cr_delivery delivery, json_t *item)
{
    const struct cr_pool *pool = &s->call.client->pool;
    const bool is_spent =
        delivery >= CR_DELIVERY_FINAL || strcmp(cr_client_result(item), "pruned") == 0;
    tx->may_be_somewhere |= is_spent || delivery == CR_DELIVERY_RECEIVED;
    if (reply->node >= tx->words_count) {
        struct word *words = realloc(tx->words, pool->nodes_end * sizeof *words);
        if (!words) return;
        tx->words = words;
        while (tx->words_count < pool->nodes_end)
            words[tx->words_count++] = (struct word){0};
    }
    json_decref(tx->words[reply->node].item);
    tx->words[reply->node] = (struct word){json_incref(item), delivery, reply->seat,
                                           cr_pool_reply_staleness(reply) != NULL, reply->height};
    if (is_spent) cr_authors_add(&tx->spent, reply->node);
    if (delivery == CR_DELIVERY_REFUSED) cr_authors_add(&tx->refusing, reply->node);
    if (delivery != CR_DELIVERY_OPEN) cr_authors_remove(&s->mute, reply->node);
    if (delivery >= CR_DELIVERY_FINAL) {
        (void)snprintf(s->call.reply.text, sizeof s->call.reply.text,
                       "it may have executed, but too few validators report the same outcome");
        return;
    }
    /* These words are no outcomes. So without `agree`, one node's counts until others agree. */
    const struct cr_ruling ruling = rule_on(s, tx, false, NULL);
    const bool is_lenient = cr_pool_poll(pool).rigour == CR_RIGOUR_LENIENT;
    const bool is_own = is_lenient && (ruling.step != CR_RULE_ACCEPT || cr_pool_count(pool) < 3 ||
                                       delivery == CR_DELIVERY_RECEIVED);
    if (!is_own && ruling.step != CR_RULE_ACCEPT) return;
    const struct word *word = &tx->words[is_own ? reply->node : ruling.chosen];
    keep_item(tx, word->item);
    tx->has_refusal = word->delivery == CR_DELIVERY_REFUSED;
    if (word->delivery == CR_DELIVERY_RECEIVED && pool->loop.now_us >= s->order.received_ok_us)
        settle(s, tx, CR_DELIVERY_RECEIVED);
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

/* It may be the node that is of another chain. So it is an outcome only if all say so. */
static void take_wrong_chain(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                             json_t *item)
{
    cr_authors_add(&tx->strangers, reply->node);
    const bool is_counted = s->call.client->pool.options.agree;
    take_word(s, tx, reply, is_counted ? CR_DELIVERY_INVALID : CR_DELIVERY_REFUSED, item);
    if (!is_counted && has_all_nodes(s, tx->strangers)) settle(s, tx, CR_DELIVERY_INVALID);
}

static void take_item(struct sending *s, const struct batch *batch, struct tx *tx, json_t *item)
{
    const struct cr_pool_reply *reply = &batch->attempt.attempt.reply;
    const enum cr_delivery delivery = cr_delivery_judge(reply->status, item);
    if (tx->delivery != CR_DELIVERY_OPEN) return;
    if (batch->is_watch && cr_client_number(item, "commit_index") == 0) return;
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
    } else if (batch->lookup[0] && strcmp(cr_client_result(item), "unknown-transaction") == 0) {
        json_t *expired = json_pack("{s:O*,s:s,s:s,s:s}", "id", json_object_get(item, "id"),
                                    "state", "expired", "result", "expired", "outcome", "definite");
        take_word(s, tx, reply, CR_DELIVERY_EXPIRED, expired);
        json_decref(expired);
    } else if (strcmp(cr_client_result(item), "wrong-chain") == 0) {
        take_wrong_chain(s, tx, reply, item);
    } else {
        take_word(s, tx, reply, delivery, item);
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
    if (cr_call_is_awaiting(&s->call)) return;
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

static void settle_reported(struct sending *s)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_authors absent = cr_authors_or(s->mute, &s->denying);
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (node && (cr_pool_is_avoided(node) || node->is_stale)) cr_authors_add(&absent, i);
    }
    for (uint32_t i = 0; i < s->order.count; i++)
        count_outcomes(s, &s->txs[i], &absent);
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

static void take_receipt(struct sending *s, struct tx *tx)
{
    json_t *item = cr_proven_outcome(tx->fetch);
    if (!item) {
        (void)snprintf(s->call.reply.text, sizeof s->call.reply.text,
                       "there is no receipt for this outcome yet: %.350s",
                       cr_proven_error(tx->fetch));
        return;
    }
    /* Like a node, it names the results of operations only if they can tell something. */
    const bool is_final = strcmp(cr_client_result(item), "ok") == 0;
    const struct cr_height height = {cr_trust_era(s->order.trust),
                                     cr_client_number(item, "commit_index")};
    if (is_final && !tx->parcel.is_independent && !tx->parcel.has_trace)
        json_object_del(item, "operations");
    keep_item(tx, item);
    json_decref(item);
    settle(s, tx, is_final ? CR_DELIVERY_FINAL : CR_DELIVERY_REJECTED);
    cr_call_remember(&s->call, tx->fetch->reply.node, height);
}

static uint64_t plan(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    const uint32_t fetches = s->fetches;
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count && s->fetches > 0; tx++) {
        if (!tx->fetch || !tx->fetch->is_done) continue;
        if (tx->delivery == CR_DELIVERY_OPEN) take_receipt(s, tx);
        cr_call_free(tx->fetch);
        tx->fetch = NULL;
        s->fetches--;
    }
    if (s->fetches < fetches) {
        settle_reported(s);
        end_if_known(s);
    }
    if (call->is_done) return UINT64_MAX;
    return s->fetches > 0 ? CR_AFTER_PART : plan_attempts(call);
}

static void conclude(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    for (uint32_t i = 0; i < s->order.count; i++) {
        cr_call_free(s->txs[i].fetch);
        count_outcomes(s, &s->txs[i], NULL);
    }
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
    if (!batch->is_watch) {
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
    if (asks_again || is_spent || (batch->is_watch && !s->order.has_only_ids))
        call->retry_at_us[reply->node] = 0;
    if (asks_again) {
        call->preferred = reply->node;
        s->cursor = batch->txs[0];
    }
    settle_reported(s);
    settle_refused(s);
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

static const struct cr_call_kind kind = {prepare, take, conclude, release, plan};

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
                 .reports_warning = true,
                 .preferred = client->pool.options.keeps_warm ? CR_NO_NODE : client->favourite},
        .order = *order,
        .open = order->count};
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
    const bool has_item = tx->item != NULL && call->reply.text[0] == 0;
    const char *text = has_item ? "" : cr_call_error(call);
    out->is_unconfirmed = tx->is_unconfirmed;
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
