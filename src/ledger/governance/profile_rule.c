/* SPDX-License-Identifier: Apache-2.0 */
/* profile_rule.c: the checks before a seat gets another holder, address, key or owner. */
#include <string.h>

#include "ledger/accounts.h"
#include "ledger/governance/seats.h"
#include "ledger/governance/used_keys.h"
#include "ledger/staking/stake.h"
#include "ledger/validators.h"
#include "wire/op_form.h"

static struct cr_profile profile_of(const struct cr_op *op)
{
    struct cr_profile profile;
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    const enum cr_err err = cr_profile_read(&reader, &profile);
    CR_ASSERT(err == CR_OK); /* cr_tx_decode has checked its form */
    return profile;
}

static struct cr_public_key key_of(const uint8_t *bytes)
{
    struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
    memcpy(key.bytes, bytes, CR_MLDSA65_KEY_BYTES);
    return key;
}

static bool same_key(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, CR_MLDSA65_KEY_BYTES) == 0;
}

/* False: the key was used before. */
static bool use_key(const struct cr_context *context, const uint8_t *bytes)
{
    const struct cr_public_key key = key_of(bytes);
    if (cr_used_keys_has(context->genesis, context->state, &key)) return false;
    cr_used_keys_add(context->state, &key);
    return true;
}

bool cr_seats_is_proven(const struct cr_context *context, const struct cr_op *op,
                        const struct cr_hash *holder)
{
    const struct cr_ledger_host *host = context->host;
    const struct cr_public_key key = key_of(profile_of(op).consensus_key);
    const struct cr_hash digest = cr_possession_digest(&context->genesis->id, holder);
    return op->proof != NULL && host->verify_digest != NULL &&
           host->verify_digest(host->context, &key, CR_POSSESSION_CONTEXT, &digest, op->proof,
                               op->proof_bytes);
}

/* A standby or a jailed validator can get votes at any end of an epoch. */
static bool awaits_votes(const struct cr_context *context, uint32_t seat)
{
    const struct cr_stake stake =
        cr_stake_get(context->genesis, context->state, context->epoch->number, seat);
    return !stake.is_tombstoned && (stake.granted > 0 || stake.bonded > stake.leaving);
}

/* Whether another seat has the name or the address; NULL is not compared. A seat counts if it has
 * stake in this epoch or the next or awaits it, or if its profile is new, as its stake is not fixed
 * yet. */
static bool is_taken(const struct cr_context *context, uint32_t own_seat, const char *name,
                     const char *address)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee now, next;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_validators_stakes(context->genesis, context->state, epoch + 1, &next))
        return true; /* the backend has failed */
    for (uint32_t seat = 0; seat < next.count; seat++) {
        struct cr_seat other;
        const bool has_stake = next.stake[seat] > 0 || (seat < now.count && now.stake[seat] > 0);
        if (seat == own_seat) continue;
        if (!cr_seats_find(context->genesis, context->state, epoch + 1, seat, &other)) continue;
        if (!has_stake && other.since_epoch <= epoch && !awaits_votes(context, seat)) continue;
        if (name && strcmp(name, other.profile.name) == 0) return true;
        if (strcmp(address, other.profile.address) == 0) return true;
    }
    return false;
}

/* ---- a new validator ---- */

static void append_seat(const struct cr_state *state, struct cr_entry_committee *next)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_hash key = cr_entry_committee_key(next->epoch);
    next->stake[next->count++] = 0;
    state->put(state->context, &key, bytes, cr_entry_encode_committee(next, bytes));
}

enum cr_result cr_seats_take(const struct cr_context *context, uint32_t seat,
                             const struct cr_op *op, const struct cr_hash *owner)
{
    struct cr_seat holder = {.since_epoch = context->epoch->number + 1, .profile = profile_of(op)};
    const struct cr_profile *profile = &holder.profile;
    struct cr_entry_committee next;
    if (!cr_validators_stakes(context->genesis, context->state, holder.since_epoch, &next))
        return CR_RESULT_WRONG_EPOCH; /* the backend has failed */
    if (is_taken(context, seat, profile->name, profile->address)) return CR_RESULT_KNOWN_VALIDATOR;
    if (!use_key(context, profile->consensus_key) || !use_key(context, profile->transport_key))
        return CR_RESULT_KNOWN_KEY;
    if (seat >= CR_VALIDATORS_MAX || seat > next.count) return CR_RESULT_VALIDATORS_LIMIT;

    holder.id = cr_seats_key_account(profile->consensus_key);
    holder.owner = owner ? *owner : holder.id;
    cr_seats_change(context, seat, &holder);
    if (seat == next.count) append_seat(context->state, &next);
    return CR_RESULT_OK;
}

/* ---- PROFILE ---- */

/* A key that the validator has in this epoch or would have in the next is not new. `next` becomes
 * the changed profile, with views into the operation. */
static enum cr_result change_profile(const struct cr_context *context, const struct cr_op *op,
                                     uint32_t seat, struct cr_seat *next)
{
    const struct cr_profile wanted = profile_of(op);
    struct cr_seat now;
    if (!cr_seats_find(context->genesis, context->state, context->epoch->number, seat, &now) ||
        !cr_hash_equal(&now.id, &next->id))
        now = *next;
    const bool keeps_consensus = same_key(wanted.consensus_key, now.profile.consensus_key) ||
                                 same_key(wanted.consensus_key, next->profile.consensus_key);
    const bool keeps_transport = same_key(wanted.transport_key, now.profile.transport_key) ||
                                 same_key(wanted.transport_key, next->profile.transport_key);
    if (strcmp(wanted.name, next->profile.name) != 0) return CR_RESULT_UNKNOWN_VALIDATOR;
    if (strcmp(wanted.address, next->profile.address) != 0 &&
        is_taken(context, seat, NULL, wanted.address))
        return CR_RESULT_KNOWN_VALIDATOR;
    if (!keeps_consensus && !use_key(context, wanted.consensus_key)) return CR_RESULT_KNOWN_KEY;
    if (!keeps_transport && !use_key(context, wanted.transport_key)) return CR_RESULT_KNOWN_KEY;
    if (!keeps_consensus && !cr_seats_is_proven(context, op, &next->id)) return CR_RESULT_BAD_PROOF;
    next->profile = wanted;
    return CR_RESULT_OK;
}

/* The account of the consensus key can own the seat before it is registered. */
static bool can_own(const struct cr_context *context, const struct cr_seat *holder,
                    const struct cr_hash *account)
{
    const struct cr_hash signer = cr_seats_key_account(holder->profile.consensus_key);
    return cr_hash_equal(account, &signer) || cr_accounts_has(context->state, account);
}

enum cr_result cr_rule_profile(const struct cr_context *context, const struct cr_op *op)
{
    const uint64_t epoch = context->epoch->number;
    const struct cr_hash *sender = &context->tx->account;
    struct cr_seat next;
    uint32_t seat;
    if (!cr_seats_find_id(context, &op->to, &seat) ||
        !cr_seats_find(context->genesis, context->state, epoch + 1, seat, &next))
        return CR_RESULT_UNKNOWN_VALIDATOR;
    const struct cr_hash owner = cr_seats_owner(context->genesis, context->state, epoch, seat);
    if (!cr_hash_equal(sender, &owner) && !cr_hash_equal(sender, &context->settings->decider))
        return CR_RESULT_NOT_OWNER;

    const enum cr_result result =
        op->value ? change_profile(context, op, seat, &next) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    if (!cr_hash_is_zero(&op->other)) {
        if (!can_own(context, &next, &op->other)) return CR_RESULT_UNKNOWN_RECEIVER;
        next.owner = op->other;
    }
    next.since_epoch = epoch + 1;
    cr_seats_change(context, seat, &next);
    return CR_RESULT_OK;
}
