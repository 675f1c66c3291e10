/* SPDX-License-Identifier: Apache-2.0 */
/* member_rules.c: how a validator gets a seat, gets votes, is removed, and leaves jail. */
#include <string.h>

#include "base/cover.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/allowance.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/possession.h"
#include "ledger/governance/seats.h"
#include "ledger/named_entry.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/staking.h"
#include "ledger/staking/target.h"
#include "ledger/staking/vacancy.h"

/* ---- new validators ---- */

struct newcomer {
    struct cr_profile profile;
    struct cr_public_key key;
    struct cr_hash id;
    bool has_consent; /* of the deciding account */
};

static struct newcomer newcomer_of(const struct cr_op *op, bool has_consent)
{
    struct newcomer newcomer = {.profile = cr_seats_profile_of(op), .has_consent = has_consent};
    newcomer.profile.is_long = true;
    newcomer.key = cr_seats_key(newcomer.profile.consensus_key);
    newcomer.id = cr_public_key_account(&newcomer.key);
    return newcomer;
}

/* The name of a validator that is tombstoned or expelled needs consent. */
static bool is_name_taken(const struct cr_context *context, const struct newcomer *newcomer)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_seat other;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (!cr_seats_find(context->genesis, context->state, epoch + 1, seat, &other)) break;
        if (strcmp(newcomer->profile.name, other.profile.name) != 0) continue;
        const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        if (!newcomer->has_consent && (stake.is_tombstoned || stake.is_expelled)) return true;
        if (cr_seats_is_in_use(context, seat, &other)) return true;
    }
    return false;
}

static enum cr_result check_newcomer(const struct cr_context *context,
                                     const struct newcomer *newcomer)
{
    if (is_name_taken(context, newcomer)) return CR_RESULT_KNOWN_VALIDATOR;
    return cr_possession_is_known(context, &newcomer->key) ? CR_RESULT_KNOWN_KEY : CR_RESULT_OK;
}

/* The caller saves the target. */
static enum cr_result take_seat(const struct cr_context *context, const struct newcomer *newcomer,
                                const struct cr_hash *owner, uint64_t amount, struct cr_target *out)
{
    const enum cr_result result = check_newcomer(context, newcomer);
    if (result != CR_RESULT_OK) return result;
    if (!cr_vacancy_make(context, amount, &out->seat)) return CR_RESULT_VALIDATORS_LIMIT;
    cr_used_keys_add(context->state, &newcomer->key);
    cr_seats_take(context, out->seat, &newcomer->profile, owner);
    out->stake = cr_stake_new(context->epoch->number);
    return CR_RESULT_OK;
}

static enum cr_result invite(const struct cr_context *context, const struct newcomer *newcomer)
{
    const char *name = newcomer->profile.name;
    const enum cr_result result = check_newcomer(context, newcomer);
    if (result != CR_RESULT_OK) return result;
    cr_named_put_body(context->state, cr_named_by(CR_ENTRY_INVITATION, &newcomer->id), name,
                      strlen(name));
    return CR_RESULT_OK;
}

/* False: there is none. `name` NULL: for any name. */
static bool take_invitation(const struct cr_state *state, const struct cr_hash *id,
                            const char *name)
{
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_INVITATION, id), &body)) return false;
    const size_t count = body.count - body.position;
    if (name && (count != strlen(name) || memcmp(body.bytes + body.position, name, count) != 0))
        return false;
    cr_named_erase(state, cr_named_by(CR_ENTRY_INVITATION, id));
    return true;
}

enum cr_result cr_rule_join(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *owner = &context->tx->account;
    struct newcomer newcomer = newcomer_of(op, cr_decider_is_sender(context));
    struct cr_target target;
    if (!context->settings->economy) return CR_RESULT_NO_ECONOMY;
    newcomer.has_consent |= take_invitation(context->state, &newcomer.id, newcomer.profile.name);
    if (!newcomer.has_consent && !context->settings->open_joining) return CR_RESULT_NOT_INVITED;
    if (op->amount < context->settings->min_stake) return CR_RESULT_BELOW_MINIMUM;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    enum cr_result result = cr_economy_debit(
        &economy, context, (struct cr_movement){CR_MOVEMENT_BOND, *owner, op->amount});
    if (result != CR_RESULT_OK) return result;
    cr_economy_put(context->state, &economy);
    result = take_seat(context, &newcomer, owner, op->amount, &target);
    if (result != CR_RESULT_OK) return result;
    if (!cr_possession_is_proven(context, op, &newcomer.key, owner)) return CR_RESULT_BAD_PROOF;

    target.stake.bonded = op->amount;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

/* ---- VALIDATOR ---- */

/* The grants to the other seats. */
struct grants {
    cr_u128 all;    /* standbys included */
    uint64_t total; /* of the members */
    uint32_t members;
};

static struct grants sum_grants(const struct cr_context *context, uint32_t but)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee next = {0};
    struct grants grants = {0};
    (void)cr_validators_stakes(context->genesis, context->state, epoch + 1, &next);
    for (uint32_t seat = 0; seat < next.count; seat++) {
        const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        if (seat == but) continue;
        grants.all += stake.granted;
        if (stake.is_standby || stake.granted == 0) continue;
        grants.total += stake.granted;
        grants.members++;
    }
    return grants;
}

/* Only the grants count, so nothing that a member does can make a decision fail. The votes follow
 * as fast as the rules allow. */
static enum cr_result grant(const struct cr_context *context, const struct cr_op *op,
                            struct cr_target *target)
{
    struct cr_stake *stake = &target->stake;
    const struct grants others = sum_grants(context, target->seat);
    const bool was_member = stake->granted > 0 && !stake->is_standby;
    const bool is_member = op->amount > 0 && !op->flags[0];
    const bool rises = is_member && (!was_member || op->amount > stake->granted);
    if (others.all + op->amount > CR_STAKE_MAX) return CR_RESULT_STAKE_TOO_LARGE;
    if (was_member && !is_member && others.members < CR_VALIDATORS_LEAST)
        return CR_RESULT_VALIDATORS_LIMIT;
    if (rises && others.members + 1 >= CR_VALIDATORS_LEAST &&
        op->amount > (others.total + op->amount - 1) / 3)
        return CR_RESULT_STAKE_TOO_LARGE;
    stake->granted = op->amount;
    stake->is_standby = op->flags[0] && op->amount > 0;
    return CR_RESULT_OK;
}

static enum cr_result change_by_grant(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    enum cr_result result = CR_RESULT_OK;
    if (op->value != NULL) {
        const struct newcomer newcomer = newcomer_of(op, true);
        result = take_seat(context, &newcomer, NULL, 0, &target);
    } else if (!cr_target_find(context, &op->to, &target)) {
        result = CR_RESULT_UNKNOWN_VALIDATOR;
    }
    if (result == CR_RESULT_OK) result = grant(context, op, &target);
    if (result == CR_RESULT_OK) cr_target_save(context, &target);
    return result;
}

/* The deciding account says who may have votes, and the money says how many. */
static enum cr_result change_with_economy(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (op->value != NULL) {
        const struct newcomer newcomer = newcomer_of(op, true);
        return invite(context, &newcomer);
    }
    if (op->amount > 0) return CR_RESULT_ECONOMY_ON;
    if (!cr_target_find(context, &op->to, &target))
        return take_invitation(context->state, &op->to, NULL) ? CR_RESULT_OK
                                                              : CR_RESULT_UNKNOWN_VALIDATOR;
    target.stake.is_expelled = context->settings->economy; /* else the start of the economy does */
    target.stake.leaving = target.stake.bonded;
    target.stake.granted = 0;
    target.stake.is_standby = false;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_validator(const struct cr_context *context, const struct cr_op *op)
{
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    /* Votes that are granted in the last epoch without the economy would never hold. */
    const enum cr_result result = cr_settings_next(context->genesis, context->state).economy
                                      ? change_with_economy(context, op)
                                      : change_by_grant(context, op);
    if (result != CR_RESULT_OK) {
        CR_COVER(change_of_validators_refused);
        return result;
    }
    CR_COVER(validators_change);
    return CR_RESULT_OK;
}

/* ---- what a node sends, and pardons ---- */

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
    if (context->epoch->number < target.stake.jailed_until ||
        context->now_ms < target.stake.jailed_until_ms)
        return CR_RESULT_TOO_EARLY;

    target.stake.jailed_until = target.stake.jailed_until_ms = target.stake.jailed_for = 0;
    target.stake.absent_epochs = 0;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_ready(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_target_find(context, &op->to, &target)) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (!is_sent_by_node(context, target.seat)) return CR_RESULT_NOT_OWNER;
    target.stake.ready_epoch = context->epoch->number;
    /* Otherwise a member could raise alarms until the standbys cannot answer any more. */
    target.stake.ready_commit =
        cr_allowance_is_half_used(context) ? UINT64_MAX : context->commit_index;
    if (cr_has_live_seats(context->settings))
        target.stake.ready_until_ms = context->now_ms + cr_ready_period_ms(context->settings);
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_pardon(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_target target;
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    if (!cr_target_find(context, &op->to, &target)) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (!target.stake.is_tombstoned && !target.stake.is_expelled) return CR_RESULT_NOT_JAILED;

    if (target.stake.is_tombstoned) {
        target.stake.jailed_until = context->epoch->number;
        target.stake.jailed_until_ms = 0;
    }
    target.stake.is_tombstoned = target.stake.is_expelled = false;
    cr_target_save(context, &target);
    return CR_RESULT_OK;
}
