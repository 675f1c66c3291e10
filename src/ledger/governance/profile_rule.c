/* SPDX-License-Identifier: Apache-2.0 */
/* profile_rule.c: how a seat gets another holder, address, key or owner.
 *
 * Only a consensus key is exclusive, because only it comes with a proof. If transport keys and
 * addresses were, too, one member could veto a newcomer by naming them first. */
#include <string.h>

#include "ledger/epochs/validators.h"
#include "ledger/governance/groups.h"
#include "ledger/governance/possession.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/stake.h"

struct cr_profile cr_seats_profile_of(const struct cr_op *op)
{
    struct cr_profile profile;
    const enum cr_err err = cr_profile_decode(op->value, op->value_bytes, &profile);
    CR_ASSERT(err == CR_OK); /* cr_tx_decode has checked its form */
    return profile;
}

static uint64_t votes_of(const struct cr_context *context, uint64_t epoch, uint32_t seat)
{
    struct cr_entry_committee votes;
    const bool found = cr_validators_stakes(context->genesis, context->state, epoch, &votes);
    return found && seat < votes.count ? votes.stake[seat] : 0;
}

/* ---- a new validator ---- */

/* A standby or a jailed validator can get votes at any end of an epoch. */
bool cr_seats_is_in_use(const struct cr_context *context, uint32_t seat, const struct cr_seat *next)
{
    const uint64_t epoch = context->epoch->number;
    if (next->since_epoch > epoch || votes_of(context, epoch, seat) > 0 ||
        votes_of(context, epoch + 1, seat) > 0)
        return true;
    const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
    return !stake.is_tombstoned && (stake.granted > 0 || stake.bonded > stake.leaving);
}

void cr_seats_take(const struct cr_context *context, uint32_t seat,
                   const struct cr_profile *profile, const struct cr_hash *owner)
{
    struct cr_seat holder = {.id = cr_seats_key_account(profile->consensus_key),
                             .since_epoch = context->epoch->number + 1,
                             .profile = *profile};
    struct cr_entry_committee next;
    holder.owner = owner ? *owner : holder.id;
    cr_seats_change(context, seat, &holder);
    if (!cr_validators_stakes(context->genesis, context->state, holder.since_epoch, &next) ||
        seat < next.count)
        return;
    next.stake[next.count++] = 0;
    cr_validators_put(context->state, &next);
}

/* ---- PROFILE ---- */

enum cr_result cr_seats_open_change(const struct cr_context *context, const struct cr_op *op,
                                    uint32_t *seat, struct cr_seat *now, struct cr_seat *next)
{
    const uint64_t epoch = context->epoch->number;
    const struct cr_hash *sender = &context->tx->account;
    if (!cr_seats_find_id(context, &op->to, seat) ||
        !cr_seats_find(context->genesis, context->state, epoch + 1, *seat, next))
        return CR_RESULT_UNKNOWN_VALIDATOR;
    if (!cr_seats_find(context->genesis, context->state, epoch, *seat, now) ||
        !cr_hash_equal(&now->id, &next->id))
        *now = *next;
    return cr_hash_equal(sender, &now->owner) || cr_hash_equal(sender, &context->settings->decider)
               ? CR_RESULT_OK
               : CR_RESULT_NOT_OWNER;
}

/* The account of the consensus key can own the seat before it is registered. */
enum cr_result cr_seats_name_owner(const struct cr_context *context, const struct cr_op *op,
                                   struct cr_seat *next)
{
    const struct cr_hash signer = cr_seats_key_account(next->profile.consensus_key);
    if (cr_hash_is_zero(&op->other)) return CR_RESULT_OK;
    if (!cr_hash_equal(&op->other, &signer) && !cr_accounts_has(context->state, &op->other))
        return CR_RESULT_UNKNOWN_RECEIVER;
    next->owner = op->other;
    return CR_RESULT_OK;
}

/* Copies of the consensus keys, because writes invalidate the views of a profile. */
struct keys {
    struct cr_public_key running, pending, wanted;
};

static bool is_new(const struct keys *keys)
{
    return !cr_public_key_equal(&keys->wanted, &keys->running) &&
           !cr_public_key_equal(&keys->wanted, &keys->pending);
}

static enum cr_result name_profile(const struct cr_context *context, const struct cr_op *op,
                                   struct keys *keys, struct cr_seat *next)
{
    struct cr_profile wanted = cr_seats_profile_of(op);
    if (strcmp(wanted.name, next->profile.name) != 0) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (wanted.address[0] == 0)
        memcpy(wanted.address, next->profile.address, sizeof wanted.address);
    next->profile = wanted;
    keys->wanted = cr_seats_key(wanted.consensus_key);
    return is_new(keys) ? cr_possession_check(context, op, &keys->wanted, &next->id) : CR_RESULT_OK;
}

/* The id of a validator stays used, also if its key never holds. */
static void mark_keys(const struct cr_state *state, const struct keys *keys,
                      const struct cr_hash *id)
{
    const struct cr_hash pending = cr_public_key_account(&keys->pending);
    if (is_new(keys)) cr_used_keys_add(state, &keys->wanted);
    if (!cr_public_key_equal(&keys->pending, &keys->wanted) &&
        !cr_public_key_equal(&keys->pending, &keys->running) && !cr_hash_equal(&pending, id))
        cr_used_keys_remove(state, &keys->pending);
}

/* An owner answers for its own seats, as long as they are together what the chain can lose. */
static bool owns_too_much(const struct cr_context *context, uint32_t seat)
{
    const struct cr_hash id = cr_validators_group();
    struct cr_group owners __attribute__((uninitialized));
    uint64_t total = 0;
    if (!cr_groups_find(context, &id, &owners)) return false; /* the backend has failed */
    for (uint32_t i = 0; i < owners.count; i++)
        total += owners.members[i].weight;
    const uint64_t faulty = total - owners.threshold;
    return cr_group_weight(&owners, &context->tx->account) > faulty &&
           votes_of(context, context->epoch->number, seat) <= faulty;
}

enum cr_result cr_rule_profile(const struct cr_context *context, const struct cr_op *op)
{
    const uint64_t epoch = context->epoch->number;
    const struct cr_hash *sender = &context->tx->account;
    struct cr_seat now, next;
    uint32_t seat;
    enum cr_result result = cr_seats_open_change(context, op, &seat, &now, &next);
    if (result != CR_RESULT_OK) return result;
    const bool decides = cr_hash_equal(sender, &context->settings->decider);
    const bool owns = cr_hash_equal(sender, &now.owner);
    const bool is_final = next.since_epoch > epoch && next.is_final;
    if (is_final && !decides) return CR_RESULT_NOT_OWNER;

    struct keys keys = {.running = cr_seats_key(now.profile.consensus_key),
                        .pending = cr_seats_key(next.profile.consensus_key)};
    if (!owns && !is_final) next = now; /* the pending change may be the work of a thief */
    keys.wanted = cr_seats_key(next.profile.consensus_key);
    if (op->value != NULL) result = name_profile(context, op, &keys, &next);
    if (result == CR_RESULT_OK) result = cr_seats_name_owner(context, op, &next);
    if (result != CR_RESULT_OK) return result;

    next.is_limited = !owns || owns_too_much(context, seat);
    next.is_final = decides;
    next.since_epoch = epoch + 1;
    next.profile.is_long = true;
    cr_seats_change(context, seat, &next);
    mark_keys(context->state, &keys, &next.id);
    return CR_RESULT_OK;
}

void cr_seats_drop_changes(const struct cr_context *context, const struct cr_hash *account)
{
    const uint64_t epoch = context->epoch->number;
    const bool decides = cr_hash_equal(account, &context->settings->decider);
    struct cr_seat now, next;
    if (!decides && !cr_seats_has_owner(context, account)) return;
    for (uint32_t seat = 0; cr_seats_find(context->genesis, context->state, epoch, seat, &now);
         seat++) {
        if (!cr_seats_find(context->genesis, context->state, epoch + 1, seat, &next) ||
            next.since_epoch <= epoch || !cr_hash_equal(&now.id, &next.id) ||
            !(next.is_final ? decides : cr_hash_equal(account, &now.owner)))
            continue;
        struct keys keys = {.running = cr_seats_key(now.profile.consensus_key),
                            .pending = cr_seats_key(next.profile.consensus_key)};
        keys.wanted = keys.running;
        now.since_epoch = epoch + 1;
        now.is_final = now.is_limited = false;
        now.profile.is_long = true;
        cr_seats_change(context, seat, &now);
        mark_keys(context->state, &keys, &now.id);
    }
}
