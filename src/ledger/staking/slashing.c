/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/slashing.h"

#include "ledger/draft/periods.h"
#include "ledger/staking/amounts.h"

/* A fork takes more than a third of the votes, so its culprits reach every cap. */
enum { CORRELATION_BPS = 3 * CR_BPS_ALL };

static const struct {
    uint64_t base_bps, penalty;
    bool is_grave; /* it tombstones, and costs more if others do it too */
} violations[CR_VIOLATIONS] = {
    [CR_VIOLATION_ABSENT] = {0, CR_REPUTATION_ONE / 8, false},
    [CR_CONFLICT_STATEMENT] = {500, CR_REPUTATION_ONE / 4, false},
    [CR_CONFLICT_EQUIVOCATION] = {1000, CR_REPUTATION_ONE / 2, true},
    [CR_CONFLICT_EPOCH] = {2000, CR_REPUTATION_ONE / 2, true},
};

uint64_t cr_slashing_bps(uint64_t base_bps, cr_u128 others, uint64_t total, uint64_t cap_bps)
{
    const uint64_t correlated =
        others >= total ? CR_BPS_ALL : (uint64_t)(CORRELATION_BPS * others / total);
    return cr_min(cap_bps, cr_max(base_bps, correlated));
}

static uint64_t grave_votes_of(const struct cr_slashing *slashing, const struct cr_stake *stake)
{
    return stake->gravest.epoch >= slashing->first_punishable ? stake->gravest.votes : 0;
}

struct cr_slashing cr_slashing_begin(const struct cr_context *context, uint32_t seats)
{
    struct cr_slashing slashing = {.settings = context->settings,
                                   .epoch = context->epoch->number,
                                   .now_ms = context->now_ms,
                                   .economy = cr_economy_get(context->genesis, context->state)};
    slashing.first_punishable =
        cr_economy_first_punishable(&slashing.economy, slashing.settings, slashing.epoch);
    for (uint32_t seat = 0; seat < seats; seat++) {
        const struct cr_stake stake =
            cr_stake_get(context->genesis, context->state, slashing.epoch, seat);
        slashing.grave_votes += grave_votes_of(&slashing, &stake);
    }
    return slashing;
}

/* ---- stake ---- */

static bool costs_stake(const struct cr_slashing *slashing, const struct cr_violation *offence)
{
    return slashing->economy.since > 0 && offence->epoch >= slashing->economy.since;
}

/* Takes at most `wanted` from the money that stood behind the votes of `epoch`, in proportion. */
static uint64_t take(struct cr_stake *stake, uint64_t epoch, uint64_t wanted)
{
    cr_u128 pots[1 + CR_UNBONDINGS_MAX] = {stake->bonded};
    uint64_t parts[1 + CR_UNBONDINGS_MAX];
    for (uint32_t i = 0; i < stake->unbondings_count; i++)
        if (stake->unbondings[i].last_epoch >= epoch) pots[1 + i] = stake->unbondings[i].amount;
    const uint64_t amount = cr_min(wanted, stake->bonded + cr_stake_unbonding(stake, epoch));
    (void)cr_share(amount, pots, 1 + stake->unbondings_count, parts);

    stake->bonded -= parts[0];
    stake->leaving = cr_min(stake->leaving, stake->bonded);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < stake->unbondings_count; i++) {
        stake->unbondings[i].amount -= parts[1 + i];
        if (stake->unbondings[i].amount > 0) stake->unbondings[kept++] = stake->unbondings[i];
    }
    stake->unbondings_count = kept;
    return amount;
}

/* Takes only what `charged` is short of the target: a validator pays its largest target, not the
 * sum of them. */
static uint64_t charge(struct cr_slashing *slashing, struct cr_stake *stake,
                       const struct cr_violation *offence)
{
    const uint64_t cap_bps = slashing->settings->slash_cap_bps;
    if (!costs_stake(slashing, offence)) return 0;
    const cr_u128 others = violations[offence->conflict].is_grave
                               ? slashing->grave_votes - grave_votes_of(slashing, stake)
                               : 0;
    const uint64_t bps =
        cr_slashing_bps(violations[offence->conflict].base_bps, others, offence->total, cap_bps);
    const uint64_t target = cr_bps_of(offence->votes, bps);
    const uint64_t amount = take(stake, offence->epoch, target - cr_min(target, stake->charged));

    stake->charged += amount;
    stake->highest_cap_bps = cr_max(stake->highest_cap_bps, cap_bps);
    cr_total_add(&stake->totals.slashed[offence->conflict], amount);
    slashing->economy.burned_slashes += amount;
    return amount;
}

uint64_t cr_slashing_charge_again(struct cr_slashing *slashing, struct cr_stake *stake)
{
    return grave_votes_of(slashing, stake) > 0 ? charge(slashing, stake, &stake->gravest) : 0;
}

/* ---- reputation and jail ---- */

static void jail(struct cr_stake *stake, uint64_t violation, uint64_t until)
{
    stake->jailed_until = cr_max(stake->jailed_until, until);
    stake->jailed_for = violation;
    stake->new_penalty =
        cr_min(CR_REPUTATION_ONE, stake->new_penalty + violations[violation].penalty);
    cr_total_add(&stake->totals.penalties[violation], 1);
}

static cr_u128 weight_of(const struct cr_violation *offence)
{
    return (cr_u128)offence->votes * violations[offence->conflict].base_bps;
}

/* An offence that cannot be charged must not stay the gravest: a smaller one would never count with
 * others. The draft replaces it only after a pardon. */
static bool is_graver(const struct cr_slashing *slashing, const struct cr_stake *stake,
                      const struct cr_violation *offence)
{
    const bool is_past = stake->gravest.epoch < slashing->first_punishable;
    const bool old_costs = costs_stake(slashing, &stake->gravest);
    const bool is_heavier = weight_of(offence) > weight_of(&stake->gravest);
    if (cr_settings_are_draft(slashing->settings))
        return is_heavier || (is_past && old_costs && !stake->is_tombstoned);
    return is_past || (old_costs == costs_stake(slashing, offence) ? is_heavier : !old_costs);
}

uint64_t cr_slashing_punish(struct cr_slashing *slashing, struct cr_stake *stake,
                            const struct cr_violation *offence)
{
    if (stake->last_offence < slashing->first_punishable) stake->charged = 0;
    stake->last_offence = slashing->epoch;
    const uint64_t whole_epochs = cr_max(1, cr_draft_jail_epochs(slashing->settings));
    jail(stake, offence->conflict, slashing->epoch + 1 + whole_epochs);
    stake->jailed_until_ms =
        cr_max(stake->jailed_until_ms, slashing->now_ms + slashing->settings->jail_ms);
    const uint64_t amount = charge(slashing, stake, offence);
    if (!violations[offence->conflict].is_grave) return amount;

    if (is_graver(slashing, stake, offence)) stake->gravest = *offence;
    stake->is_tombstoned = true;
    return amount;
}

void cr_slashing_jail_silent(const struct cr_slashing *slashing, struct cr_stake *stake)
{
    stake->absent_epochs++;
    if (stake->jailed_until == 0) jail(stake, CR_VIOLATION_ABSENT, slashing->epoch + 1);
}

void cr_slashing_judge_absence(const struct cr_slashing *slashing, struct cr_stake *stake,
                               bool was_absent)
{
    const uint64_t limit = slashing->settings->absent_epochs;
    stake->absent_epochs = was_absent ? stake->absent_epochs + 1 : 0;
    if (limit > 0 && stake->absent_epochs >= limit && stake->jailed_until == 0)
        jail(stake, CR_VIOLATION_ABSENT, slashing->epoch + 1);
}
