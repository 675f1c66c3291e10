/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/votes.h"

#include "ledger/staking/amounts.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"
#include "ledger/validators.h"

/* A member stays with this share of min_stake, so that a small charge does not remove it. */
enum { MEMBER_MINIMUM_BPS = 8000 };

uint64_t cr_votes_total(const struct cr_entry_committee *committee)
{
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < committee->count; seat++)
        total += committee->stake[seat];
    return total;
}

void cr_votes_scale(struct cr_entry_committee *now, uint64_t vote_value)
{
    for (uint32_t seat = 0; seat < now->count; seat++)
        now->stake[seat] *= vote_value;
}

/* ---- towards the goals ---- */

/* Gives a seat these votes if the rules allow it. */
static bool try_votes(const struct cr_entry_committee *now, struct cr_entry_committee *next,
                      uint32_t seat, uint64_t votes)
{
    const uint64_t before = next->stake[seat];
    next->stake[seat] = votes;
    if (cr_validators_judge(now, next) == CR_RESULT_OK) return true;
    next->stake[seat] = before;
    return false;
}

/* The goal itself is tried first: from a table that breaks the rules, as that of a genesis may, it
 * can be allowed although the votes on the way are not. */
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

static void lower_seats(const struct cr_entry_committee *now, const struct cr_vote_goals *goals,
                        bool is_barred, struct cr_entry_committee *next)
{
    for (uint32_t seat = 0; seat < now->count; seat++)
        if (goals->is_barred[seat] == is_barred && goals->goal[seat] < next->stake[seat])
            move_seat(now, next, seat, goals->goal[seat]);
}

void cr_votes_move(const struct cr_entry_committee *now, const struct cr_vote_goals *goals,
                   struct cr_entry_committee *next)
{
    memcpy(next->stake, now->stake, now->count * sizeof now->stake[0]);
    lower_seats(now, goals, true, next);
    lower_seats(now, goals, false, next);
    for (uint32_t i = 0; i < now->count; i++) {
        const uint32_t seat = goals->order[i];
        if (goals->goal[seat] > next->stake[seat]) move_seat(now, next, seat, goals->goal[seat]);
    }
}

/* ---- the goals ---- */

struct election {
    const struct cr_genesis *genesis;
    const struct cr_state *state;
    uint64_t epoch;
    struct cr_settings settings;   /* of the next epoch */
    struct cr_entry_committee now; /* in the units and with the seats of the next epoch */
    bool is_starting;              /* the economy is off, and starts with the next epoch */
};

/* Each standby takes the place of one barred member, lower seats first. */
static void find_granted_goals(const struct election *e, struct cr_vote_goals *goals)
{
    bool is_standby[CR_VALIDATORS_MAX] = {0};
    uint32_t vacancies = 0;
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        const struct cr_stake stake = cr_stake_get(e->genesis, e->state, e->epoch, seat);
        goals->order[seat] = seat;
        goals->is_barred[seat] = cr_stake_is_barred(&stake);
        goals->goal[seat] = goals->is_barred[seat] ? 0 : stake.granted;
        is_standby[seat] = stake.is_standby;
        if (goals->is_barred[seat] && stake.granted > 0 && !stake.is_standby) vacancies++;
    }
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        if (!is_standby[seat] || goals->goal[seat] == 0) continue;
        if (vacancies > 0)
            vacancies--;
        else
            goals->goal[seat] = 0;
    }
}

static void find_bonded_goals(const struct election *e, struct cr_vote_goals *goals)
{
    cr_u128 merits[CR_VALIDATORS_MAX] = {0};
    for (uint32_t seat = 0; seat < e->now.count; seat++) {
        struct cr_stake stake = cr_stake_get(e->genesis, e->state, e->epoch, seat);
        if (e->is_starting) stake.bonded = e->now.stake[seat];
        const uint64_t staying = stake.bonded - cr_min(stake.bonded, stake.leaving);
        const uint64_t least = cr_bps_of(e->settings.min_stake,
                                         e->now.stake[seat] > 0 ? MEMBER_MINIMUM_BPS : CR_BPS_ALL);
        merits[seat] =
            (cr_u128)stake.bonded * (CR_REPUTATION_ONE + cr_reputation_value(&stake.reputation));
        goals->is_barred[seat] = cr_stake_is_barred(&stake);
        goals->goal[seat] = goals->is_barred[seat] || staying < least ? 0 : staying;
    }
    cr_rank(merits, e->now.count, goals->order);
    for (uint32_t i = 0, members = 0; i < e->now.count; i++) {
        uint64_t *goal = &goals->goal[goals->order[i]];
        if (*goal > 0 && ++members > e->settings.committee_max) *goal = 0;
    }
}

bool cr_votes_next(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch,
                   struct cr_entry_committee *next, struct cr_vote_goals *goals)
{
    struct cr_vote_goals unused;
    struct election e = {.genesis = genesis, .state = state, .epoch = epoch};
    if (!cr_validators_stakes(genesis, state, epoch, &e.now)) return false;
    if (!cr_validators_stakes(genesis, state, epoch + 1, next)) return false;
    if (!goals) goals = &unused;
    *goals = (struct cr_vote_goals){0};
    if (e.now.protocol < CR_PROTOCOL_2) {
        memcpy(goals->goal, next->stake, next->count * sizeof next->stake[0]);
        return true;
    }
    for (uint32_t seat = e.now.count; seat < next->count; seat++)
        e.now.stake[seat] = 0;
    e.now.count = next->count;

    const struct cr_economy economy = cr_economy_get(genesis, state);
    e.settings = cr_settings_next(genesis, state);
    e.is_starting = e.settings.economy && economy.since == 0;
    cr_votes_scale(&e.now,
                   e.is_starting ? e.settings.vote_value : cr_economy_vote_units(&economy, epoch));
    if (e.settings.economy)
        find_bonded_goals(&e, goals);
    else
        find_granted_goals(&e, goals);
    cr_votes_move(&e.now, goals, next);
    return true;
}

void cr_votes_update(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch)
{
    struct cr_entry_committee next;
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    const struct cr_hash key = cr_entry_committee_key(epoch + 1);
    if (!cr_votes_next(genesis, state, epoch, &next, NULL)) return; /* the backend has failed */
    state->put(state->context, &key, bytes, cr_entry_encode_committee(&next, bytes));
}
