/* SPDX-License-Identifier: Apache-2.0 */
/* elections.c: the next votes and the end of an epoch in the draft. Seats move one at a time,
 * whether their nodes run or not. */
#include "ledger/draft/draft.h"
#include "ledger/epochs/validators.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/epoch_end.h"
#include "ledger/staking/goals.h"
#include "ledger/staking/invariants.h"

#define ABSENT_BELOW (CR_REPUTATION_ONE / 20)

/* ---- votes ---- */

static bool try_votes(const struct cr_entry_committee *now, struct cr_entry_committee *next,
                      uint32_t seat, uint64_t votes)
{
    const uint64_t before = next->stake[seat];
    next->stake[seat] = votes;
    if (cr_validators_judge(now, next) == CR_RESULT_OK) return true;
    next->stake[seat] = before;
    return false;
}

static void move_seat(const struct cr_entry_committee *now, struct cr_entry_committee *next,
                      uint32_t seat, uint64_t goal)
{
    const uint64_t start = next->stake[seat];
    if (try_votes(now, next, seat, goal)) return;
    if (!try_votes(now, next, seat, goal > start ? start + 1 : start - 1)) return;
    for (uint64_t refused = goal;;) {
        const uint64_t allowed = next->stake[seat], middle = (allowed + refused) / 2;
        if (middle == allowed || middle == refused) return;
        if (!try_votes(now, next, seat, middle)) refused = middle;
    }
}

static void move_seats(const struct cr_entry_committee *now, const struct cr_vote_goals *goals,
                       struct cr_entry_committee *next)
{
    memcpy(next->stake, now->stake, now->count * sizeof now->stake[0]);
    for (uint32_t i = 0; i < 2 * now->count; i++) { /* the barred ones first */
        const uint32_t seat = i % now->count;
        if (goals->is_barred[seat] == (i == seat) && goals->goal[seat] < next->stake[seat])
            move_seat(now, next, seat, goals->goal[seat]);
    }
    for (uint32_t i = 0; i < now->count; i++) {
        const uint32_t seat = goals->order[i];
        if (goals->goal[seat] > next->stake[seat]) move_seat(now, next, seat, goals->goal[seat]);
    }
}

static void find_bonded_goals(const struct cr_election *e, struct cr_vote_goals *goals)
{
    cr_u128 merits[CR_VALIDATORS_MAX] = {0};
    *goals = (struct cr_vote_goals){0};
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        struct cr_stake stake = cr_stake_get(e->genesis, e->state, e->now.epoch, seat);
        if (e->starting_value > 0) stake.bonded = e->now.stake[seat];
        const uint64_t staying = cr_stake_staying(&stake);
        const uint64_t least = cr_bps_of(
            e->settings.min_stake, e->now.stake[seat] > 0 ? CR_MEMBER_MINIMUM_BPS : CR_BPS_ALL);
        merits[seat] =
            (cr_u128)stake.bonded * (CR_REPUTATION_ONE + cr_reputation_value(&stake.reputation));
        goals->is_barred[seat] = cr_stake_is_barred(&stake);
        goals->goal[seat] = goals->is_barred[seat] || staying < least ? 0 : staying;
    }
    cr_election_rank(e, merits, goals);
}

bool cr_draft_next_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t epoch, struct cr_entry_committee *next,
                         struct cr_vote_goals *goals)
{
    struct cr_election e;
    if (!cr_election_begin(&e, genesis, state, epoch, next)) return false;
    if (e.settings.economy)
        find_bonded_goals(&e, goals);
    else
        cr_election_find_goals(&e, goals);
    move_seats(&e.now, goals, next);
    return true;
}

static bool find_next(const struct cr_context *context, struct cr_entry_committee *next)
{
    struct cr_vote_goals unused;
    return cr_draft_next_votes(context->genesis, context->state, context->epoch->number, next,
                               &unused);
}

static bool moves_votes(enum cr_op_type type)
{
    return type == CR_OP_EVIDENCE || type == CR_OP_VALIDATOR || type == CR_OP_JOIN ||
           type == CR_OP_BOND || type == CR_OP_UNBOND || type == CR_OP_UNJAIL ||
           type == CR_OP_PARDON;
}

void cr_draft_follow_votes(const struct cr_context *context, const uint8_t *results)
{
    struct cr_entry_committee next;
    struct cr_op op;
    bool has_moved = false;
    for (size_t i = 0, position = 0; cr_tx_op_next(context->tx, &position, &op); i++)
        has_moved |= results[i] == CR_RESULT_OK && moves_votes(op.type);
    if (has_moved && find_next(context, &next)) cr_validators_put(context->state, &next);
}

/* ---- the end of an epoch ---- */

/* Only the votes of this epoch become money. */
static void start_economy(struct cr_closing *c, uint64_t vote_value)
{
    const struct cr_context *context = c->context;
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < c->service.count; seat++) {
        struct cr_stake stake =
            cr_stake_get(context->genesis, context->state, c->service.epoch, seat);
        total += c->service.seats[seat].votes;
        stake.bonded = c->service.seats[seat].votes * vote_value;
        stake.granted = 0;
        stake.is_standby = false;
        cr_stake_put(context->state, seat, &stake);
    }
    cr_economy_start(&c->slashing.economy, context->genesis, c->service.epoch + 1, total,
                     vote_value);
}

/* `last_used` also follows money and claims. */
static void fix_votes(const struct cr_context *context)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee next;
    if (!find_next(context, &next)) return; /* the backend has failed */
    cr_closing_fix_votes(context, &next);
    for (uint32_t seat = 0; seat < next.count; seat++) {
        struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        if (!cr_stake_is_empty(&stake)) stake.last_used = epoch + 1;
        cr_stake_put(context->state, seat, &stake);
    }
}

void cr_draft_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts)
{
    const struct cr_settings next = cr_settings_next(context->genesis, context->state);
    struct cr_closing closing;
    struct cr_economy *economy = &closing.slashing.economy;
    if (!cr_closing_begin(&closing, context, counts)) return;
    closing.elapsed = closing.service.commits;
    closing.half_life = context->settings->half_life;
    closing.has_scores = counts->windows > 0;
    for (uint32_t seat = 0; seat < closing.service.count; seat++)
        if (closing.service.seats[seat].score < ABSENT_BELOW) cr_authors_add(&closing.absent, seat);
    cr_closing_rate_seats(&closing);
    if (context->settings->economy)
        cr_closing_pay_rewards(&closing, context->settings->emission);
    else if (next.economy)
        start_economy(&closing, next.vote_value);
    economy->closed_below = closing.slashing.first_punishable;
    cr_service_put(context->state, &closing.service);
    cr_economy_put(context->state, economy);
    fix_votes(context);

    const uint32_t broken =
        cr_invariants_broken(context->genesis, context->state, context->epoch->number + 1);
    for (uint32_t i = 0; i < CR_INVARIANTS; i++)
        cr_total_add(&economy->failures[i], broken >> i & 1);
    cr_economy_put(context->state, economy);
}
