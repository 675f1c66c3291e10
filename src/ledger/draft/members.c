/* SPDX-License-Identifier: Apache-2.0 */
/* members.c: JOIN, VALIDATOR and PROFILE in the draft. Anybody may join, and addresses and
 * transport keys are exclusive. */
#include <string.h>

#include "ledger/draft/draft.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/possession.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/target.h"

/* False: the key was used before. */
static bool use_key(const struct cr_context *context, const uint8_t *bytes)
{
    const struct cr_public_key key = cr_seats_key(bytes);
    if (cr_used_keys_has(context->genesis, context->state, &key)) return false;
    cr_used_keys_add(context->state, &key);
    return true;
}

static bool is_proven(const struct cr_context *context, const struct cr_op *op,
                      const struct cr_hash *holder)
{
    const struct cr_public_key key = cr_seats_key(cr_seats_profile_of(op).consensus_key);
    return cr_possession_is_proven(context, op, &key, holder);
}

/* Whether another seat has the name or the address; NULL is not compared. */
static bool is_taken(const struct cr_context *context, uint32_t own_seat, const char *name,
                     const char *address)
{
    struct cr_seat other;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (!cr_seats_find(context->genesis, context->state, context->epoch->number + 1, seat,
                           &other))
            break;
        const bool collides = (name && strcmp(name, other.profile.name) == 0) ||
                              strcmp(address, other.profile.address) == 0;
        if (seat != own_seat && collides && cr_seats_is_in_use(context, seat, &other)) return true;
    }
    return false;
}

/* ---- new validators ---- */

/* A new seat, or else the empty one that is unused for the longest time. CR_VALIDATORS_MAX:
 * none. */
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
    const struct cr_profile profile = cr_seats_profile_of(op);
    out->seat = find_free_seat(context);
    out->stake = cr_stake_new(context->epoch->number);
    if (is_taken(context, out->seat, profile.name, profile.address))
        return CR_RESULT_KNOWN_VALIDATOR;
    if (!use_key(context, profile.consensus_key) || !use_key(context, profile.transport_key))
        return CR_RESULT_KNOWN_KEY;
    if (out->seat == CR_VALIDATORS_MAX) return CR_RESULT_VALIDATORS_LIMIT;
    cr_seats_take(context, out->seat, &profile, owner);
    return CR_RESULT_OK;
}

enum cr_result cr_draft_join(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *owner = &context->tx->account;
    struct cr_target target;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    if (op->amount < context->settings->min_stake) return CR_RESULT_BELOW_MINIMUM;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    enum cr_result result = cr_economy_debit(
        &economy, context, (struct cr_movement){CR_MOVEMENT_BOND, *owner, op->amount});
    if (result == CR_RESULT_OK) result = take_seat(context, op, owner, &target);
    if (result != CR_RESULT_OK) return result;
    if (!is_proven(context, op, owner)) return CR_RESULT_BAD_PROOF;

    target.stake.bonded = op->amount;
    cr_economy_put(context->state, &economy);
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

/* ---- VALIDATOR ---- */

/* The table of the next epoch as it would be now, with the new goal of this seat, must be one that
 * may follow the running table. */
static enum cr_result grant(const struct cr_context *context, const struct cr_target *target)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee now, next, changed;
    struct cr_vote_goals goals;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_draft_next_votes(context->genesis, context->state, epoch, &next, &goals))
        return CR_RESULT_WRONG_EPOCH; /* the backend has failed */
    cr_target_save(context, target);
    if (!cr_draft_next_votes(context->genesis, context->state, epoch, &changed, &goals))
        return CR_RESULT_WRONG_EPOCH;
    next.stake[target->seat] = goals.goal[target->seat];
    return cr_validators_judge(&now, &next);
}

enum cr_result cr_draft_validator(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    if (cr_settings_next(context->genesis, context->state).economy) return CR_RESULT_ECONOMY_ON;
    if (op->value) {
        const enum cr_result result = take_seat(context, op, NULL, &target);
        if (result != CR_RESULT_OK) return result;
    } else if (!cr_target_find(context, &op->to, &target)) {
        return CR_RESULT_UNKNOWN_VALIDATOR;
    }
    target.stake.granted = op->amount;
    target.stake.is_standby = op->flags[0] && op->amount > 0;
    if (op->amount > 0) {
        target.stake.jailed_until = target.stake.jailed_for = 0;
        target.stake.is_tombstoned = false;
    }
    return grant(context, &target);
}

/* ---- PROFILE: the last one of an epoch counts ---- */

static bool is_either(const uint8_t *key, const uint8_t *a, const uint8_t *b)
{
    return memcmp(key, a, CR_MLDSA65_KEY_BYTES) == 0 || memcmp(key, b, CR_MLDSA65_KEY_BYTES) == 0;
}

static enum cr_result change_profile(const struct cr_context *context, const struct cr_op *op,
                                     uint32_t seat, const struct cr_seat *now, struct cr_seat *next)
{
    const struct cr_profile wanted = cr_seats_profile_of(op);
    const bool keeps_consensus =
        is_either(wanted.consensus_key, now->profile.consensus_key, next->profile.consensus_key);
    const bool keeps_transport =
        is_either(wanted.transport_key, now->profile.transport_key, next->profile.transport_key);
    if (strcmp(wanted.name, next->profile.name) != 0) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (strcmp(wanted.address, next->profile.address) != 0 &&
        is_taken(context, seat, NULL, wanted.address))
        return CR_RESULT_KNOWN_VALIDATOR;
    if (!keeps_consensus && !use_key(context, wanted.consensus_key)) return CR_RESULT_KNOWN_KEY;
    if (!keeps_transport && !use_key(context, wanted.transport_key)) return CR_RESULT_KNOWN_KEY;
    if (!keeps_consensus && !is_proven(context, op, &next->id)) return CR_RESULT_BAD_PROOF;
    next->profile = wanted;
    return CR_RESULT_OK;
}

enum cr_result cr_draft_profile(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_seat now, next;
    uint32_t seat;
    enum cr_result result = cr_seats_open_change(context, op, &seat, &now, &next);
    if (result == CR_RESULT_OK && op->value)
        result = change_profile(context, op, seat, &now, &next);
    if (result == CR_RESULT_OK) result = cr_seats_name_owner(context, op, &next);
    if (result != CR_RESULT_OK) return result;
    next.since_epoch = context->epoch->number + 1;
    cr_seats_change(context, seat, &next);
    return CR_RESULT_OK;
}
