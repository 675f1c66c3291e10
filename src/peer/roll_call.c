/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/roll_call.h"

/* Vertices of the round after the highest known one may be on their way already. */
enum { NEW_ROUNDS = 2 };

static void choose_round(struct cr_roll_call *call, const struct cr_roll_facts *facts)
{
    uint32_t highest = 0;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        highest = cr_max32(highest, facts->last_round[seat]);
    call->epoch = facts->epoch;
    call->is_new_round = facts->can_propose;
    call->round = facts->can_propose ? highest + NEW_ROUNDS : cr_max32(facts->quorum_round, 1);
}

struct cr_roll_call cr_roll_call_begin(const struct cr_roll_facts *facts)
{
    struct cr_roll_call call = {.began_us = facts->now_us};
    choose_round(&call, facts);
    return call;
}

bool cr_roll_call_step(struct cr_roll_call *call, const struct cr_roll_facts *facts)
{
    CR_ASSERT(facts->now_us >= call->began_us);
    if (facts->epoch != call->epoch) choose_round(call, facts);
    call->has_quorum = facts->quorum_round >= call->round;
    call->connected = facts->connected;
    call->signing = (struct cr_authors){0};
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        call->unlinked[seat] = facts->unlinked[seat];
        if (!cr_authors_has(&facts->connected, seat)) continue;
        if (facts->heard_us[seat] <= call->began_us + CR_ROLL_CALL_TRANSIT_US) continue;
        if (facts->last_round[seat] >= call->round) cr_authors_add(&call->signing, seat);
    }
    const uint64_t limit_us = CR_ROLL_CALL_US_MAX + (uint64_t)NEW_ROUNDS * facts->round_delay_us;
    return cr_authors_count(&call->signing) == cr_authors_count(&call->connected) ||
           facts->now_us - call->began_us >= limit_us;
}
