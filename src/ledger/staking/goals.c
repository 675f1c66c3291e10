/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/goals.h"

#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/replacement.h"

bool cr_election_begin(struct cr_election *e, const struct cr_genesis *genesis,
                       const struct cr_state *state, uint64_t epoch,
                       struct cr_entry_committee *next)
{
    *e = (struct cr_election){.genesis = genesis, .state = state};
    if (!cr_validators_stakes(genesis, state, epoch, &e->now) ||
        !cr_validators_stakes(genesis, state, epoch + 1, next))
        return false;
    for (uint32_t seat = e->now.count; seat < next->count; seat++)
        e->now.stake[seat] = 0;
    e->now.count = next->count;

    const struct cr_economy economy = cr_economy_get(genesis, state);
    e->settings = cr_settings_next(genesis, state);
    if (e->settings.economy && economy.since == 0) e->starting_value = e->settings.vote_value;
    cr_votes_scale(&e->now, cr_max(e->starting_value, cr_economy_vote_units(&economy, epoch)));
    return true;
}

static struct cr_stake stake_of(const struct cr_election *e, uint32_t seat)
{
    const uint64_t value = e->starting_value;
    struct cr_stake stake = cr_stake_get(e->genesis, e->state, e->now.epoch, seat);
    if (value > 0) cr_stake_convert(&stake, e->now.stake[seat] / value, value);
    return stake;
}

/* Its node cannot send READY before the next epoch. */
static bool is_newly_taken(const struct cr_election *e, uint32_t seat)
{
    struct cr_seat now, next;
    return !cr_seats_find(e->genesis, e->state, e->now.epoch, seat, &now) ||
           (cr_seats_find(e->genesis, e->state, e->now.epoch + 1, seat, &next) &&
            !cr_hash_equal(&now.id, &next.id));
}

void cr_election_find_unready(struct cr_election *e, uint64_t now_ms)
{
    if (!cr_has_live_seats(&e->settings)) return;
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        if (e->now.stake[seat] > 0) continue;
        const struct cr_stake stake = stake_of(e, seat);
        if (stake.ready_until_ms >= now_ms && !cr_authors_has(&e->passed_over, seat)) continue;
        if (stake.is_standby || !is_newly_taken(e, seat)) cr_authors_add(&e->unready, seat);
    }
}

/* Each standby takes the place of one barred or unready member, lower seats first. */
static void find_granted_goals(const struct cr_election *e, struct cr_vote_goals *goals)
{
    bool is_standby[CR_VALIDATORS_MAX] = {0};
    cr_u128 merits[CR_VALIDATORS_MAX] = {0};
    uint32_t vacancies = 0;
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        const struct cr_stake stake = stake_of(e, seat);
        merits[seat] = !cr_authors_has(&e->passed_over, seat);
        goals->is_barred[seat] = cr_stake_is_barred(&stake);
        const bool is_out = goals->is_barred[seat] || cr_authors_has(&e->unready, seat);
        goals->goal[seat] = is_out ? 0 : stake.granted;
        is_standby[seat] = stake.is_standby;
        if (is_out && stake.granted > 0 && !stake.is_standby) vacancies++;
    }
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        if (!is_standby[seat] || goals->goal[seat] == 0) continue;
        if (vacancies > 0 && !cr_authors_has(&e->passed_over, seat))
            vacancies--;
        else
            goals->goal[seat] = 0;
    }
    cr_rank(merits, e->now.count, goals->order);
}

void cr_election_rank(const struct cr_election *e, const cr_u128 *merits,
                      struct cr_vote_goals *goals)
{
    cr_rank(merits, e->now.count, goals->order);
    for (uint32_t i = 0, members = 0; i < e->now.count; i++) {
        uint64_t *goal = &goals->goal[goals->order[i]];
        if (*goal > 0 && ++members > e->settings.committee_max) *goal = 0;
    }
}

/* A minimum that fewer than four seats reach does not hold for the members: it would hand the chain
 * to whichever four are left. */
static void find_bonded_goals(const struct cr_election *e, struct cr_vote_goals *goals)
{
    cr_u128 merits[CR_VALIDATORS_MAX] = {0};
    bool has_minimum[CR_VALIDATORS_MAX] = {0};
    uint32_t reached = 0;
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        const struct cr_stake stake = stake_of(e, seat);
        const uint64_t staying = cr_stake_staying(&stake);
        const uint64_t share_bps = e->now.stake[seat] > 0 ? CR_MEMBER_MINIMUM_BPS : CR_BPS_ALL;
        merits[seat] =
            (cr_u128)staying * (CR_REPUTATION_ONE + cr_reputation_value(&stake.reputation));
        goals->is_barred[seat] = cr_stake_is_barred(&stake) || stake.is_expelled;
        goals->goal[seat] = goals->is_barred[seat] ? 0 : staying;
        if (cr_authors_has(&e->unready, seat)) goals->goal[seat] = 0;
        has_minimum[seat] =
            goals->goal[seat] >= cr_max(1, cr_bps_of(e->settings.min_stake, share_bps));
        reached += has_minimum[seat];
    }
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        const bool is_spared = reached < CR_VALIDATORS_LEAST && e->now.stake[seat] > 0;
        if (!has_minimum[seat] && !is_spared) goals->goal[seat] = 0;
        if (cr_authors_has(&e->passed_over, seat)) merits[seat] = 0;
    }
    goals->is_open = e->settings.open_joining;
    cr_election_rank(e, merits, goals);
}

void cr_election_find_goals(const struct cr_election *e, struct cr_vote_goals *out)
{
    *out = (struct cr_vote_goals){0};
    if (e->settings.economy)
        find_bonded_goals(e, out);
    else
        find_granted_goals(e, out);
}
