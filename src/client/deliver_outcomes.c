/* SPDX-License-Identifier: Apache-2.0 */
/* deliver_outcomes.c: which word about a transaction counts (docs/spec/answers.md, Writes). */
#include <stdlib.h>
#include <string.h>

#include "client/deliver_internal.h"
#include "client/likeness.h"
#include "client/proven.h"
#include "client/quorum.h"

#define FAVOURITE_US (2 * SECOND_US)
#define QUORUM_US    (5 * SECOND_US) /* leaves time to replace a silent witness */
enum { FETCHES_MAX = 16 };           /* of receipts at one time */

static bool is_executed(enum cr_delivery delivery)
{
    return delivery == CR_DELIVERY_FINAL || delivery == CR_DELIVERY_REJECTED;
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
    return is_executed(a->delivery) ? cr_likeness_of(a->item, b->item, "") : CR_SAME;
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
    if (!is_executed(tx->delivery)) return;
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

/* The weight of the nodes that have executed this commit. With `or_may`, also of the nodes that
 * may still report that. */
static uint64_t weigh_reached(const struct sending *s, const struct tx *tx, uint64_t commit,
                              bool or_may)
{
    const struct cr_pool *pool = &s->call.client->pool;
    const struct cr_authors lost = cr_authors_or(cr_authors_or(s->mute, &s->denying), &tx->spent);
    struct cr_authors counted = {0};
    uint64_t weight = 0;
    for (uint32_t i = 0; i < tx->words_count; i++) {
        const struct word *word = &tx->words[i];
        if (word->height.commit >= commit || cr_client_number(word->item, "commit_index") == commit)
            weight += cr_pool_weigh(pool, word->seat, &counted);
        else if (or_may && pool->nodes[i] && !cr_authors_has(&lost, i))
            weight += cr_pool_guess_weight(pool->nodes[i]);
    }
    return weight;
}

/* An executed transaction is reported once a quorum has its commit, so that every later read sees
 * it. If this returns false without a quorum, it has set the warning. */
static bool awaits_quorum(struct sending *s, struct tx *tx, const struct word *word, bool is_ending)
{
    struct cr_client *client = s->call.client;
    const uint64_t now_us = client->pool.loop.now_us, quorum = cr_quorum_weight(&client->pool);
    const uint64_t commit = cr_client_number(word->item, "commit_index");
    if (quorum == 0 || !is_executed(word->delivery)) return false;
    if (weigh_reached(s, tx, commit, false) >= quorum) {
        cr_quorum_note_reached(client);
        return false;
    }
    if (tx->confirmed_us == 0) tx->confirmed_us = now_us;
    const uint64_t until_us = cr_min(tx->confirmed_us + QUORUM_US, s->order.received_ok_us);
    if (!is_ending && now_us < until_us && !cr_quorum_is_paused(client) &&
        weigh_reached(s, tx, commit, true) >= quorum) {
        s->review_us = cr_min(s->review_us, until_us);
        return true;
    }
    if (now_us >= tx->confirmed_us + SECOND_US || !cr_authors_is_empty(&s->denying))
        cr_quorum_pause(client);
    tx->lacks_quorum = true;
    s->call.quorum_warning = CR_STALE_WRITE_WARNING;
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
    if (!has_ruling || awaits_quorum(s, tx, &tx->words[ruling.chosen], !absent)) return;
    tx->is_unconfirmed = is_unconfirmed;
    if (tx->is_unconfirmed) cr_call_warn_unconfirmed(&s->call, ruling.chosen);
    cr_call_overrule(&s->call, &ruling.overruled);
    keep_item(tx, tx->words[ruling.chosen].item);
    settle(s, tx, tx->words[ruling.chosen].delivery);
    remember(s, tx, &ruling);
}

void cr_sending_take_word(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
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
    if (tx->confirmed_us > 0) return;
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

void cr_sending_settle_refused(struct sending *s)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_authors absent = cr_authors_or(s->away, &s->denying);
    if (cr_call_is_awaiting(&s->call)) return;
    for (uint32_t i = 0; i < pool->nodes_end; i++) /* a node that hangs need not get them at all */
        if (pool->nodes[i] && pool->nodes[i]->standing.is_suspected && s->call.retry_at_us[i] == 0)
            cr_authors_add(&absent, i);
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count; tx++) {
        if (tx->delivery == CR_DELIVERY_OPEN && !tx->may_be_somewhere && tx->has_refusal &&
            !cr_authors_is_empty(&tx->refusing) &&
            has_all_nodes(s, cr_authors_or(absent, &tx->refusing)))
            settle(s, tx, CR_DELIVERY_REFUSED);
    }
}

void cr_sending_settle_reported(struct sending *s, bool is_ending)
{
    const struct cr_pool *pool = &s->call.client->pool;
    struct cr_authors absent = cr_authors_or(s->mute, &s->denying);
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (node && (cr_pool_is_avoided(node) || node->standing.is_stale))
            cr_authors_add(&absent, i);
    }
    s->review_us = UINT64_MAX;
    for (uint32_t i = 0; i < s->order.count; i++)
        count_outcomes(s, &s->txs[i], is_ending ? NULL : &absent);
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

bool cr_sending_take_receipts(struct sending *s)
{
    const uint32_t fetches = s->fetches;
    for (struct tx *tx = s->txs; tx < s->txs + s->order.count && s->fetches > 0; tx++) {
        if (!tx->fetch || !tx->fetch->is_done) continue;
        if (tx->delivery == CR_DELIVERY_OPEN) take_receipt(s, tx);
        cr_call_free(tx->fetch);
        tx->fetch = NULL;
        s->fetches--;
    }
    return s->fetches < fetches;
}
