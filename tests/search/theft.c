/* SPDX-License-Identifier: Apache-2.0 */
/* theft.c: a thief gets one key, and the guardian of its account reacts. The oracles that
 * only look judge the outcome. */
#include "tests/search/search.h"

/* A notice or a change that the user has begun gives the guardian less time. */
static bool is_guarded(const struct history *h, const struct cr_hash *victim,
                       const struct cr_hash *guardian)
{
    struct cr_account_keys keys;
    struct cr_public_key unused;
    cr_account_keys_get(state_of(h), victim, &keys);
    (void)cr_account_keys_advance(&keys, victim, epoch_of(h), h->view.context.now_ms, &unused);
    return keys.change.from_epoch == 0 && keys.leave_ms == 0 && can_act(h, HONEST, guardian);
}

/* The thief does not wait for its turn: neither with the new key, nor after the lock. */
static void exploit_key(struct history *h)
{
    static const enum cr_op_type types[] = {CR_OP_KEY,   CR_OP_KEY, CR_OP_KEY,     CR_OP_JOIN,
                                            CR_OP_LEAVE, CR_OP_PUT, CR_OP_PROFILE, CR_OP_TRANSFER};
    for (uint32_t i = draw(h, 12); i > 0; i--)
        send_random(h, HOSTILE, types[draw(h, CR_COUNT_OF(types))]);
}

/* The account may have no money of its own. */
static void fund_thief(struct history *h)
{
    const struct cr_op op = {.type = CR_OP_TRANSFER, .to = h->theft.victim, .amount = 200};
    const struct request r = {.side = HOSTILE, .sender = account_of_key(FIRST_HOSTILE), .op = &op};
    if (one_in(h, 2)) (void)act(h, &r);
}

bool steal_key(struct history *h, struct cr_hash victim, bool needs_guardian)
{
    const uint32_t key = signing_key(h, &victim);
    const struct cr_hash guardian = cr_account_keys_guardian(&h->view.context, &victim);
    if (key == NO_KEY || key == RESERVE || !can_act(h, HONEST, &victim)) return false;
    h->holders[key] = HOSTILE;
    const bool has_guardian = is_guarded(h, &victim, &guardian);
    if (needs_guardian && !has_guardian) {
        h->holders[key] = HONEST;
        return false;
    }
    h->theft = (struct theft){.stage = has_guardian ? THEFT_OPEN : THEFT_NONE,
                              .victim = victim,
                              .guardian = guardian,
                              .deadline_ms = h->net.now_ms + h->promised.recovery_ms};
    note(h, "  a thief gets key k%u of %s, whose guardian is %s", key, name_of(h, &victim).text,
         name_of(h, &guardian).text);
    fund_thief(h);
    exploit_key(h);
    return true;
}

void defend_victim(struct history *h)
{
    struct theft *theft = &h->theft;
    struct action a = {.op = {.type = CR_OP_KEY, .to = theft->victim, .flags = {true}}};
    if (theft->stage != THEFT_OPEN) return;
    theft->stage = THEFT_DEFENDING;
    theft->new_key = new_key(h, HONEST);
    theft->new_key_epoch = epoch_of(h) + 2;
    set_new_key(h, &a, theft->new_key, &theft->victim);
    note(h, "  the guardian reacts at %" PRIu64 " ms", h->net.now_ms);
    const bool is_trusted = can_rely_on(h, &theft->guardian);
    const enum cr_result result = act_honestly(h, theft->guardian, &a.op);
    if (result != CR_RESULT_OK && is_trusted && !has_spent_allowance(h))
        violate(h, ORACLE_GUARDIAN, "the lock of %s gets %s", name_of(h, &theft->victim).text,
                cr_result_label(result));
    theft->stage = result == CR_RESULT_OK && is_trusted ? THEFT_LOCKED : THEFT_NONE;
    exploit_key(h);
}

void defend_before(struct history *h, uint32_t rounds, uint64_t outage_ms)
{
    if (time_after(h, rounds, outage_ms) >= h->theft.deadline_ms) defend_victim(h);
}
