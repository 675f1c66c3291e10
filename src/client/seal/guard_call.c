/* SPDX-License-Identifier: Apache-2.0 */
/* guard_call.c: checks that wait for facts. The oldest one asks for all of them, so that many
 * writes share their questions. */
#include <stdlib.h>
#include <string.h>

#include "client/seal/guard.h"

enum { FACTS_KEPT_MAX = 4096, PAUSE_US = 200 * 1000 };

struct cr_seal_waiter {
    struct cr_call call;
    TAILQ_ENTRY(cr_seal_waiter) entry;
    struct cr_seal_check check;
    uint8_t chain[CR_TX_CHAIN_BYTES];
    bool is_patient, has_asked;
    uint64_t paused_until_us;
};

static void explain_doubt(struct cr_call *call, const char *why)
{
    (void)snprintf(call->reply.text, sizeof call->reply.text,
                   "cannot find out whether a key is in a sealed collection, so nothing was sent: "
                   "%.300s",
                   why);
}

/* True: the call has its result. */
static bool review(struct cr_seal_waiter *waiter)
{
    struct cr_seal_check *check = &waiter->check;
    const struct cr_seal_facts *facts = &check->guard->facts;
    struct cr_call *call = &waiter->call;
    cr_seal_check_review(check);
    if (check->doubts_count == 0) {
        call->err = check->err;
        (void)snprintf(call->reply.text, sizeof call->reply.text, "%.399s", check->why);
        return true;
    }
    if (!check->is_unanswered && facts->err != CR_ERR_FULL) return false;
    CR_ASSERT(facts->err != CR_OK);
    call->err = facts->err;
    explain_doubt(call, facts->why);
    return !waiter->is_patient || !facts->may_pass;
}

static uint64_t plan(struct cr_call *call)
{
    struct cr_seal_waiter *first = (struct cr_seal_waiter *)call;
    struct cr_seal_guard *guard = first->check.guard;
    struct cr_seal_facts *facts = &guard->facts;
    const uint64_t now_us = call->client->pool.loop.now_us;
    if (first != TAILQ_FIRST(&guard->waiters)) return CR_AFTER_PART;
    if (now_us < first->paused_until_us) return first->paused_until_us;
    const bool is_spent = facts->err != CR_OK || json_object_size(facts->known) > FACTS_KEPT_MAX;
    if (!first->has_asked && (is_spent || !cr_seal_check_has_facts(&first->check)))
        cr_seal_facts_clear(facts);
    first->has_asked = true;
    if (cr_seal_facts_fetch(facts, call)) return CR_AFTER_PART;

    const bool has_result = review(first);
    for (struct cr_seal_waiter *other = TAILQ_NEXT(first, entry), *next; other; other = next) {
        next = TAILQ_NEXT(other, entry);
        if (review(other)) cr_call_end(&other->call);
    }
    if (has_result) {
        cr_call_end(call);
    } else if (first->check.is_unanswered) {
        first->has_asked = false;
        first->paused_until_us = now_us + PAUSE_US;
    }
    return now_us;
}

static void conclude(struct cr_call *call)
{
    struct cr_seal_waiter *waiter = (struct cr_seal_waiter *)call;
    struct cr_seal_guard *guard = waiter->check.guard;
    if (waiter == TAILQ_FIRST(&guard->waiters)) {
        cr_seal_facts_cancel(&guard->facts);
        if (TAILQ_NEXT(waiter, entry)) cr_call_wake(&TAILQ_NEXT(waiter, entry)->call);
    }
    TAILQ_REMOVE(&guard->waiters, waiter, entry);
    cr_seal_check_drop_doubts(&waiter->check);
}

static const struct cr_call_kind kind = {.conclude = conclude, .plan = plan};

enum cr_err cr_seal_check_start(struct cr_seal_check *check, struct cr_client *client,
                                bool is_patient, struct cr_call **out)
{
    struct cr_seal_guard *guard = check->guard;
    const bool must_ask = check->err == CR_OK && check->doubts_count > 0;
    struct cr_seal_waiter *waiter = must_ask ? calloc(1, sizeof *waiter) : NULL;
    *out = waiter ? &waiter->call : NULL;
    if (waiter) {
        waiter->call.kind = &kind;
        waiter->call.deadline_us = UINT64_MAX;
        waiter->is_patient = is_patient;
        waiter->check = *check;
        check->doubts = NULL;
        if (check->chain)
            waiter->check.chain = memcpy(waiter->chain, check->chain, sizeof waiter->chain);
        if (TAILQ_EMPTY(&guard->waiters)) TAILQ_INIT(&guard->waiters);
        TAILQ_INSERT_TAIL(&guard->waiters, waiter, entry);
        explain_doubt(*out, "no node has answered in time");
        cr_call_start(client, *out);
    } else if (must_ask) {
        check->err = cr_client_fail(check->why, CR_ERR_FULL, "out of memory");
    }
    cr_seal_check_drop_doubts(check);
    return check->err;
}

const char *cr_seal_refusal_of(const struct cr_call *call)
{
    CR_ASSERT(call->kind == &kind);
    return ((const struct cr_seal_waiter *)call)->check.label;
}

enum cr_err cr_seal_check_wait(struct cr_seal_check *check, struct cr_client *client)
{
    struct cr_call *call;
    if (cr_seal_check_start(check, client, false, &call) != CR_OK || !call) return check->err;
    if (cr_call_wait(call) != CR_OK)
        check->err = cr_client_fail(check->why, call->err, "%s", cr_call_error(call));
    check->label = cr_seal_refusal_of(call);
    cr_call_free(call);
    return check->err;
}

enum cr_err cr_seal_guard_tx(struct cr_client *client, const struct cr_tx *tx,
                             char why[CR_WHY_BYTES])
{
    struct cr_seal_check check = {.guard = client->guard};
    cr_seal_check_add_tx(&check, tx);
    if (cr_seal_check_wait(&check, client) == CR_OK) return CR_OK;
    return cr_client_fail(why, check.err, "%s", check.why);
}
