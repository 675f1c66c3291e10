/* SPDX-License-Identifier: Apache-2.0 */
/* member_rules.c: how a validator gets a seat, gets votes, and leaves jail. */
#include "base/cover.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/staking.h"
#include "ledger/staking/target.h"
#include "ledger/staking/votes.h"
#include "ledger/validators.h"

/* ---- seats ---- */

/* A new seat, or else the one that has been unused for the longest time, once no evidence about
 * its holder is accepted any more. CR_VALIDATORS_MAX: there is none. */
static uint32_t find_free_seat(const struct cr_context *context)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee next;
    if (!cr_validators_stakes(context->genesis, context->state, epoch + 1, &next))
        return CR_VALIDATORS_MAX; /* the backend has failed */
    if (next.count < CR_VALIDATORS_MAX) return next.count;

    const struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    uint64_t oldest = cr_economy_first_punishable(&economy, context->settings, epoch);
    uint32_t found = CR_VALIDATORS_MAX;
    for (uint32_t seat = 0; seat < next.count; seat++) {
        const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        if (!cr_stake_is_empty(&stake) || stake.last_used >= oldest) continue;
        oldest = stake.last_used;
        found = seat;
    }
    return found;
}

static enum cr_result take_seat(const struct cr_context *context, const struct cr_op *op,
                                const struct cr_hash *owner, struct cr_target *out)
{
    out->seat = find_free_seat(context);
    out->stake = cr_stake_new(context->epoch->number);
    return cr_seats_take(context, out->seat, op, owner);
}

enum cr_result cr_rule_join(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *owner = &context->tx->account;
    struct cr_target target;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    if (op->amount < context->settings->min_stake) return CR_RESULT_BELOW_MINIMUM;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    enum cr_result result = cr_economy_debit(&economy, context->state, owner, op->amount);
    if (result == CR_RESULT_OK) result = take_seat(context, op, owner, &target);
    if (result != CR_RESULT_OK) return result;
    if (!cr_seats_is_proven(context, op, owner)) return CR_RESULT_BAD_PROOF;

    target.stake.bonded = op->amount;
    cr_economy_put(context->state, &economy);
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

/* ---- VALIDATOR ---- */

static void release(struct cr_stake *stake)
{
    stake->jailed_until = stake->jailed_for = 0;
    stake->is_tombstoned = false;
}

/* The table of the next epoch as it would be now, with the new goal of this seat, must be one that
 * may follow the running table. */
static enum cr_result grant(const struct cr_context *context, const struct cr_target *target)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee now, next, changed;
    struct cr_vote_goals goals;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_votes_next(context->genesis, context->state, epoch, &next, NULL))
        return CR_RESULT_WRONG_EPOCH; /* the backend has failed */
    cr_target_save(context, target);
    if (!cr_votes_next(context->genesis, context->state, epoch, &changed, &goals))
        return CR_RESULT_WRONG_EPOCH;
    next.stake[target->seat] = goals.goal[target->seat];
    return cr_validators_judge(&now, &next);
}

enum cr_result cr_rule_validator(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    /* Votes that are granted in the last epoch without the economy would never hold. */
    if (cr_settings_next(context->genesis, context->state).economy) return CR_RESULT_ECONOMY_ON;
    if (op->value) {
        const enum cr_result result = take_seat(context, op, NULL, &target);
        if (result != CR_RESULT_OK) return result;
    } else if (!cr_target_find(context, &op->to, &target)) {
        return CR_RESULT_UNKNOWN_VALIDATOR;
    }
    target.stake.granted = op->amount;
    target.stake.is_standby = op->flags[0] && op->amount > 0;
    if (op->amount > 0) release(&target.stake);

    const enum cr_result result = grant(context, &target);
    if (result != CR_RESULT_OK) {
        CR_COVER(change_of_validators_refused);
        return result;
    }
    CR_COVER(validators_change);
    return CR_RESULT_OK;
}

/* ---- jail ---- */

static bool is_sent_by_node(const struct cr_context *context, uint32_t seat)
{
    struct cr_seat holder;
    if (!cr_seats_find(context->genesis, context->state, context->epoch->number, seat, &holder))
        return false;
    const struct cr_hash signer = cr_seats_key_account(holder.profile.consensus_key);
    return cr_hash_equal(&signer, &context->tx->account);
}

enum cr_result cr_rule_unjail(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_target_find(context, &op->to, &target)) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (!cr_target_is_owned_by_sender(context, &target) && !is_sent_by_node(context, target.seat))
        return CR_RESULT_NOT_OWNER;
    if (target.stake.is_tombstoned) return CR_RESULT_TOMBSTONED;
    if (target.stake.jailed_until == 0) return CR_RESULT_NOT_JAILED;
    if (context->epoch->number < target.stake.jailed_until) return CR_RESULT_TOO_EARLY;

    release(&target.stake);
    target.stake.absent_epochs = 0;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_pardon(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    if (!cr_target_find(context, &op->to, &target)) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (!target.stake.is_tombstoned) return CR_RESULT_NOT_JAILED;

    target.stake.is_tombstoned = false;
    target.stake.jailed_until = context->epoch->number;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}
