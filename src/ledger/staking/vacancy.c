/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/vacancy.h"

#include "ledger/accounts.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"

static uint64_t money_of_owner(const struct cr_stake *stake)
{
    return stake->bonded + cr_stake_unbonding(stake, 0) + stake->pending;
}

static struct cr_hash owner_of(const struct cr_context *context, uint32_t seat)
{
    return cr_seats_owner(context->genesis, context->state, context->epoch->number, seat);
}

static bool can_be_paid(const struct cr_context *context, uint32_t seat,
                        const struct cr_stake *stake)
{
    const struct cr_hash owner = owner_of(context, seat);
    return money_of_owner(stake) == 0 || cr_accounts_has(context->state, &owner);
}

/* The one with the least money, then the one that has been without votes for the longest time. */
static uint32_t find_weakest(const struct cr_context *context, uint64_t amount)
{
    const uint64_t epoch = context->epoch->number;
    const struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    const uint64_t first_punishable =
        cr_economy_first_punishable(&economy, context->settings, epoch);
    cr_u128 least = (cr_u128)cr_max(amount, 1) << 64;
    uint32_t found = CR_VALIDATORS_MAX;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        const uint64_t staying = stake.is_tombstoned ? 0 : cr_stake_staying(&stake);
        const cr_u128 strength = (cr_u128)staying << 64 | stake.last_used;
        if (stake.granted > 0 || stake.last_used >= first_punishable || strength >= least ||
            !can_be_paid(context, seat, &stake))
            continue;
        least = strength;
        found = seat;
    }
    return found;
}

/* No balance can overflow, because all money together fits one. */
static void pay_out(const struct cr_context *context, uint32_t seat)
{
    const struct cr_state *state = context->state;
    const struct cr_stake stake =
        cr_stake_get(context->genesis, state, context->epoch->number, seat);
    const struct cr_hash owner = owner_of(context, seat);
    struct cr_economy economy = cr_economy_get(context->genesis, state);
    (void)cr_economy_credit(
        &economy, context,
        (struct cr_movement){CR_MOVEMENT_WITHDRAWAL, owner, money_of_owner(&stake)});
    (void)cr_economy_credit(&economy, context,
                            (struct cr_movement){CR_MOVEMENT_COMMISSION, stake.commission_account,
                                                 stake.pending_commission});
    cr_economy_put(state, &economy);
}

bool cr_vacancy_make(const struct cr_context *context, uint64_t amount, uint32_t *seat)
{
    struct cr_entry_committee next;
    if (!cr_validators_stakes(context->genesis, context->state, context->epoch->number + 1, &next))
        return false; /* the backend has failed */
    *seat = next.count < CR_VALIDATORS_MAX ? next.count : find_weakest(context, amount);
    if (*seat < next.count) pay_out(context, *seat);
    return *seat < CR_VALIDATORS_MAX;
}
