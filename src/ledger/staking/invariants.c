/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/invariants.h"

#include "ledger/epochs/validators.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/stake.h"
#include "ledger/staking/votes.h"

struct audit {
    struct cr_economy economy;
    /* Votes, in units if the economy is on. `oldest`: of the oldest epoch that can cost stake. */
    struct cr_entry_committee running, previous, oldest;
    uint32_t broken;
};

const char *cr_invariant_name(enum cr_invariant invariant)
{
    static const char *const names[CR_INVARIANTS] = {"I1", "I2", "I3", "I4", "I5", "I6", "I7"};
    return names[invariant];
}

static void require(struct audit *audit, enum cr_invariant invariant, bool holds)
{
    if (!holds) audit->broken |= 1u << invariant;
}

static uint64_t votes_of(const struct cr_entry_committee *committee, uint32_t seat)
{
    return seat < committee->count ? committee->stake[seat] : 0;
}

static cr_u128 slashed_of(const struct cr_stake *stake)
{
    cr_u128 slashed = 0;
    for (uint32_t kind = 0; kind < CR_VIOLATIONS; kind++)
        slashed += stake->totals.slashed[kind];
    return slashed;
}

/* What stood behind the votes of an epoch is bonded, unbonding, or has been slashed. */
static bool is_backed(const struct cr_stake *stake, const struct cr_entry_committee *committee,
                      uint32_t seat)
{
    return slashed_of(stake) + stake->bonded + cr_stake_unbonding(stake, committee->epoch) >=
           votes_of(committee, seat);
}

static bool are_unbondings_valid(const struct cr_stake *stake, uint64_t epoch)
{
    uint64_t last = 0;
    for (uint32_t i = 0; i < stake->unbondings_count; i++) {
        const struct cr_unbonding *unbonding = &stake->unbondings[i];
        if (unbonding->amount == 0 || unbonding->amount > CR_BALANCE_MAX) return false;
        if (unbonding->last_epoch <= last || unbonding->last_epoch >= epoch) return false;
        last = unbonding->last_epoch;
    }
    return true;
}

static void audit_seat(struct audit *audit, uint32_t seat, const struct cr_stake *stake)
{
    const uint64_t epoch = audit->running.epoch;
    require(audit, CR_INVARIANT_AMOUNTS,
            stake->leaving <= stake->bonded && are_unbondings_valid(stake, epoch));
    require(audit, CR_INVARIANT_CAP,
            stake->charged <= cr_bps_of(stake->most_votes, stake->highest_cap_bps));
    require(audit, CR_INVARIANT_RANGE,
            cr_max(stake->reputation.performance, stake->reputation.penalty) <= CR_REPUTATION_ONE);
    if (stake->is_tombstoned && stake->last_offence < epoch) {
        require(audit, CR_INVARIANT_RANGE,
                votes_of(&audit->running, seat) <= votes_of(&audit->previous, seat));
    }
    if (audit->economy.since > 0) {
        require(audit, CR_INVARIANT_BACKING,
                is_backed(stake, &audit->running, seat) && is_backed(stake, &audit->oldest, seat));
    }
    require(audit, CR_INVARIANT_HONEST,
            stake->last_offence > 0 || slashed_of(stake) + stake->charged == 0);
}

/* A table that stays as it is need not fit the rules: that of a genesis may break them. */
static bool is_change_allowed(const struct cr_entry_committee *previous,
                              const struct cr_entry_committee *running)
{
    for (uint32_t seat = 0; seat < running->count; seat++)
        if (running->stake[seat] != votes_of(previous, seat))
            return cr_votes_obey_rules(previous, running);
    return true;
}

static bool find_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                       const struct cr_economy *economy, uint64_t epoch,
                       struct cr_entry_committee *out)
{
    if (!cr_validators_stakes(genesis, state, cr_max(epoch, CR_GENESIS_EPOCH), out)) return false;
    cr_votes_scale(out, cr_economy_vote_units(economy, out->epoch));
    return true;
}

uint32_t cr_invariants_broken(const struct cr_genesis *genesis, const struct cr_state *state,
                              uint64_t epoch)
{
    struct audit audit = {.economy = cr_economy_get(genesis, state)};
    struct cr_entry_committee next;
    const struct cr_economy *economy = &audit.economy;
    const struct cr_settings settings = cr_settings_running(genesis, state);
    const uint64_t oldest =
        cr_max(economy->since, cr_economy_first_punishable(economy, &settings, epoch));
    if (!find_votes(genesis, state, economy, epoch, &audit.running) ||
        !find_votes(genesis, state, economy, epoch - 1, &audit.previous) ||
        !find_votes(genesis, state, economy, oldest, &audit.oldest) ||
        !cr_validators_stakes(genesis, state, epoch + 1, &next))
        return 1u << CR_INVARIANT_CHANGE;
    require(&audit, CR_INVARIANT_CHANGE, is_change_allowed(&audit.previous, &audit.running));

    cr_u128 money =
        (cr_u128)economy->liquid + economy->pool + economy->burned_fees + economy->burned_slashes;
    for (uint32_t seat = 0; seat < next.count; seat++) {
        const struct cr_stake stake = cr_stake_get(genesis, state, epoch, seat);
        audit_seat(&audit, seat, &stake);
        money += (cr_u128)stake.bonded + cr_stake_unbonding(&stake, 0) + stake.pending +
                 stake.pending_commission;
    }
    const cr_u128 supply = economy->since > 0 ? cr_economy_genesis_money(genesis) : 0;
    require(&audit, CR_INVARIANT_SUPPLY, money == supply + economy->minted);
    require(&audit, CR_INVARIANT_AMOUNTS, money <= CR_BALANCE_MAX);
    return audit.broken;
}
