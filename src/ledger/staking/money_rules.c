/* SPDX-License-Identifier: Apache-2.0 */
/* money_rules.c: how money moves between the balance of an owner and its validator. */
#include "ledger/accounts.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/staking.h"
#include "ledger/staking/target.h"

static enum cr_result find_own(const struct cr_context *context, const struct cr_op *op,
                               struct cr_target *out)
{
    if (!cr_target_find(context, &op->to, out)) return CR_RESULT_UNKNOWN_VALIDATOR;
    return cr_target_is_owned_by_sender(context, out) ? CR_RESULT_OK : CR_RESULT_NOT_OWNER;
}

static enum cr_result pay(const struct cr_context *context, struct cr_movement movement)
{
    if (movement.amount == 0) return CR_RESULT_OK;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    const enum cr_result result = cr_economy_credit(&economy, context, movement);
    if (result == CR_RESULT_OK) cr_economy_put(context->state, &economy);
    return result;
}

/* ---- stake ---- */

enum cr_result cr_rule_bond(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    enum cr_result result = find_own(context, op, &target);
    if (result != CR_RESULT_OK) return result;
    if (target.stake.is_tombstoned) return CR_RESULT_TOMBSTONED;
    if (target.stake.is_expelled) return CR_RESULT_EXPELLED;
    if (op->amount == 0) return CR_RESULT_ZERO_AMOUNT;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    result =
        cr_economy_debit(&economy, context,
                         (struct cr_movement){CR_MOVEMENT_BOND, context->tx->account, op->amount});
    if (result != CR_RESULT_OK) return result;

    target.stake.bonded += op->amount;
    cr_economy_put(context->state, &economy);
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_unbond(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    const enum cr_result result = find_own(context, op, &target);
    if (result != CR_RESULT_OK) return result;
    const uint64_t staying = cr_stake_staying(&target.stake);
    const uint64_t amount = op->flags[0] ? staying : op->amount;
    if (amount == 0) return CR_RESULT_ZERO_AMOUNT;
    if (amount > staying) return CR_RESULT_NOT_BONDED;

    target.stake.leaving += amount;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_withdraw(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    struct cr_stake *stake = &target.stake;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    const enum cr_result result = find_own(context, op, &target);
    if (result != CR_RESULT_OK) return result;

    const struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    const uint64_t first =
        cr_economy_first_punishable(&economy, context->settings, context->epoch->number);
    uint64_t amount = 0;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < stake->unbondings_count; i++) {
        if (stake->unbondings[i].last_epoch < first)
            amount += stake->unbondings[i].amount;
        else
            stake->unbondings[kept++] = stake->unbondings[i];
    }
    if (amount == 0) return CR_RESULT_TOO_EARLY;
    stake->unbondings_count = kept;
    cr_stake_put(context->state, target.seat, stake);
    return pay(context, (struct cr_movement){CR_MOVEMENT_WITHDRAWAL, context->tx->account, amount});
}

/* ---- rewards ---- */

static enum cr_result pay_rewards(const struct cr_context *context, struct cr_stake *stake)
{
    const struct cr_movement reward = {CR_MOVEMENT_REWARD, context->tx->account, stake->pending};
    stake->pending = 0;
    cr_total_add(&stake->totals.claimed, reward.amount);
    return pay(context, reward);
}

static enum cr_result pay_commission(const struct cr_context *context, struct cr_stake *stake)
{
    const struct cr_movement commission = {CR_MOVEMENT_COMMISSION, stake->commission_account,
                                           stake->pending_commission};
    stake->pending_commission = 0;
    cr_total_add(&stake->totals.claimed, commission.amount);
    return pay(context, commission);
}

/* The commission account can claim its own part, so the owner cannot hold it back. */
enum cr_result cr_rule_claim(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *sender = &context->tx->account;
    struct cr_target target;
    struct cr_stake *stake = &target.stake;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    if (!cr_target_find(context, &op->to, &target)) return CR_RESULT_UNKNOWN_VALIDATOR;
    const bool is_owner = cr_target_is_owned_by_sender(context, &target);
    if (!is_owner && !cr_hash_equal(sender, &stake->commission_account)) return CR_RESULT_NOT_OWNER;
    if (stake->pending_commission == 0 && (!is_owner || stake->pending == 0))
        return CR_RESULT_NOTHING_TO_CLAIM;

    enum cr_result result = pay_commission(context, stake);
    if (result == CR_RESULT_OK && is_owner) result = pay_rewards(context, stake);
    cr_stake_put(context->state, target.seat, stake);
    return result;
}

/* Accounts are never deleted, so a commission can always be paid. */
enum cr_result cr_rule_commission(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    struct cr_stake *stake = &target.stake;
    enum cr_result result = find_own(context, op, &target);
    if (result != CR_RESULT_OK) return result;
    if (op->amount > CR_BPS_ALL) return CR_RESULT_BAD_SETTING;
    if (op->amount > 0 && !cr_accounts_has(context->state, &op->other))
        return CR_RESULT_UNKNOWN_RECEIVER;

    if (!cr_hash_equal(&op->other, &stake->commission_account))
        result = pay_commission(context, stake);
    stake->commission_account = op->other;
    stake->commission_bps = op->amount;
    cr_stake_put(context->state, target.seat, stake);
    return result;
}
