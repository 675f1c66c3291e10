/* SPDX-License-Identifier: Apache-2.0 */
/* deliver_requests.c: which transactions go to which node, and which nodes wait for their ids. */
#include <stdlib.h>
#include <string.h>

#include "client/deliver_internal.h"
#include "client/quorum.h"
#include "client/trace.h"

/* Witnesses wait so long for an id; then they get the bytes. */
enum { WATCH_SECONDS = 2, WATCH_BYTES = CR_HASH_BYTES + 1 };
enum { LOOK_UP_PATH_BYTES = 32 + 2 * CR_HASH_BYTES };
/* The limits that nodes apply (docs/reference/sizes.md). */
enum { BATCH_MAX = 4096, BATCH_BYTES_MAX = 1 << 20 };

/* Bounds of the answer about one transaction, and of the results of its operations. */
enum { ITEM_BYTES = 512, RESULTS_BYTES = 32 * CR_OPS_MAX };
/* Of the transactions with a trace in a batch, so that its answer stays below 64 MiB. */
enum { TRACES_MAX = 128 };

static uint32_t wait_seconds(const struct sending *s)
{
    const uint64_t now_us = s->call.client->pool.loop.now_us;
    const uint64_t until_us = cr_min(s->order.deadline_us, s->order.received_ok_us);
    return until_us > now_us
               ? (uint32_t)cr_min((until_us - now_us - 1) / SECOND_US + 1, WAIT_SECONDS_MAX)
               : 0;
}

static uint32_t item_bytes_of(const struct cr_parcel *parcel)
{
    const size_t results = parcel->count > 0 ? 6 * parcel->count : RESULTS_BYTES;
    return ITEM_BYTES + (uint32_t)cr_min(results, RESULTS_BYTES) +
           (parcel->has_trace ? CR_TRACE_JSON_BYTES_MAX : 0);
}

static struct cr_http_request write_look_up(const struct cr_hash *id, char *path)
{
    const int count = snprintf(path, LOOK_UP_PATH_BYTES, "/v1/transactions/");
    cr_hex_encode(id->bytes, CR_HASH_BYTES, path + count);
    return (struct cr_http_request){.method = "GET", .path = path};
}

static struct cr_http_request write_post(const struct sending *s, const struct batch *batch,
                                         uint8_t *body)
{
    const bool is_watch = batch->errand == WATCH, is_json = s->order.is_json && !is_watch;
    uint8_t *at = body;
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct cr_parcel *parcel = &s->txs[batch->txs[i]].parcel;
        if (is_watch) {
            at = mempcpy(at, parcel->id.bytes, CR_HASH_BYTES);
            *at++ = (uint8_t)(parcel->is_independent | parcel->has_trace << 1);
        } else {
            cr_store_le(at, parcel->count, 4);
            at = mempcpy(at + (is_json ? 0 : 4), parcel->bytes, parcel->count);
        }
    }
    return (struct cr_http_request){
        .method = "POST",
        .path = is_watch ? "/v1/transactions/outcomes" : "/v1/transactions?operations=1",
        .content_type = is_json ? "application/json" : "application/octet-stream",
        .body = body,
        .body_bytes = (size_t)(at - body),
        .wait_seconds = s->watched ? WATCH_SECONDS : wait_seconds(s)};
}

static struct cr_call_attempt *new_batch(const struct sending *s, enum errand errand,
                                         const uint32_t *txs, uint32_t count)
{
    size_t bytes = sizeof(struct batch) + LOOK_UP_PATH_BYTES;
    uint32_t reply_bytes = RESULTS_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_parcel *parcel = &s->txs[txs[i]].parcel;
        bytes += sizeof *txs + (errand == SUBMIT ? 4 + parcel->count : WATCH_BYTES);
        reply_bytes += item_bytes_of(parcel);
    }
    struct batch *batch = malloc(bytes);
    if (!batch) return NULL;
    *batch = (struct batch){.errand = errand, .count = count};
    void *rest = mempcpy(batch->txs, txs, count * sizeof *txs);
    struct cr_http_request *request = &batch->attempt.attempt.request;
    *request = errand == LOOK_UP ? write_look_up(&s->txs[txs[0]].parcel.id, rest)
                                 : write_post(s, batch, rest);
    request->reply_bytes_max = reply_bytes;
    return &batch->attempt;
}

struct cr_call_attempt *cr_sending_prepare(struct cr_call *call, uint32_t node)
{
    struct sending *s = (struct sending *)call;
    uint32_t chosen[BATCH_MAX], count = 0, traces = 0;
    size_t bytes = 0;
    if (s->watched) return new_batch(s, WATCH, s->watched->txs, s->watched->count);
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
    if (count == 0) return NULL;
    if (cr_authors_has(&s->txs[chosen[0]].doubtful, node)) return new_batch(s, LOOK_UP, chosen, 1);
    return new_batch(s, s->order.has_only_ids ? WATCH : SUBMIT, chosen, count);
}

/* Has as many further nodes wait for these transactions as their outcomes need. */
static void add_witnesses(struct sending *s, const struct batch *batch)
{
    struct cr_pool *pool = &s->call.client->pool;
    const uint32_t preferred = s->call.preferred;
    struct cr_authors excluded = {0};
    uint64_t weight = cr_pool_guess_weight(batch->attempt.attempt.node);
    const bool seeks_quorum = !s->order.trust && !cr_quorum_is_paused(s->call.client);
    const uint64_t quorum = seeks_quorum ? cr_quorum_weight(pool) : 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (!node) continue;
        const bool may_watch = node->names_commits || (quorum > 0 && node->heard_us == 0);
        if (!may_watch || s->call.retry_at_us[i] > pool->loop.now_us) cr_authors_add(&excluded, i);
    }
    s->watched = batch;
    while (weight < cr_max(cr_pool_poll(pool).needed, quorum)) {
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
        if (((struct batch *)a)->errand != WATCH && !a->attempt.node->standing.is_suspected)
            return true;
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct tx *tx = &s->txs[watch->txs[i]];
        bool is_ordered = false;
        CR_FOR_EACH_VOICE (node, &tx->spent)
            is_ordered |= cr_client_number(tx->words[node].item, "commit_index") > 0;
        if (!is_ordered) return false;
    }
    return true;
}

uint64_t cr_sending_plan(struct cr_call *call)
{
    struct sending *s = (struct sending *)call;
    if (s->order.has_only_ids) return cr_call_try_in_turn(call);
    for (struct cr_call_attempt *a = LIST_FIRST(&call->attempts), *next; a; a = next) {
        next = LIST_NEXT(a, entry);
        if (((struct batch *)a)->errand != WATCH || is_worth_watching(s, (struct batch *)a))
            continue;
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
