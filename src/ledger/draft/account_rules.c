/* SPDX-License-Identifier: Apache-2.0 */
/* account_rules.c: keys, quotas, fees and GIVE in the draft.
 *
 *   KEY_CHANGES 23   name: epoch u64;              count u32
 *                    name: epoch u64 | number u32; account[32]
 *     the accounts that may have a change from that epoch on
 *
 * `listed` of an account has the last even and the last odd epoch whose list names it. */
#include "ledger/draft/draft.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/marker.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/possession.h"
#include "ledger/governance/prefixes.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/fees.h"
#include "ledger/staking/stake.h"

enum { KEY_CHANGES_MAX = 1024, COUNT = -1, NAME_BYTES = 8 + 4 };

/* ---- the list of an epoch ---- */

static struct cr_entry_name name_of(uint64_t epoch, int64_t number, uint8_t bytes[NAME_BYTES])
{
    cr_store_le(bytes, epoch, 8);
    if (number != COUNT) cr_store_le(bytes + 8, (uint64_t)number, 4);
    return (struct cr_entry_name){CR_ENTRY_KEY_CHANGES, bytes, number == COUNT ? 8 : NAME_BYTES};
}

static uint32_t count_listed(const struct cr_state *state, uint64_t epoch)
{
    uint8_t name[NAME_BYTES];
    struct cr_reader body;
    if (!cr_named_find(state, name_of(epoch, COUNT, name), &body)) return 0;
    return (uint32_t)cr_min(cr_read_le(&body, 4), KEY_CHANGES_MAX);
}

/* False: the list is full. */
static bool list_change(const struct cr_state *state, const struct cr_hash *account,
                        struct cr_account_keys *keys)
{
    const uint64_t epoch = keys->change.from_epoch;
    uint8_t name[NAME_BYTES], body[4];
    if (keys->listed[epoch % 2] == epoch) return true;
    const uint32_t count = count_listed(state, epoch);
    if (count == KEY_CHANGES_MAX) return false;
    keys->listed[epoch % 2] = epoch;
    cr_store_le(body, count + 1, sizeof body);
    cr_named_put_body(state, name_of(epoch, count, name), account->bytes, CR_HASH_BYTES);
    cr_named_put_body(state, name_of(epoch, COUNT, name), body, sizeof body);
    return true;
}

/* Erases the list, and tells the host of each account. */
static void empty_list(const struct cr_context *context, uint64_t epoch,
                       void (*each)(const struct cr_context *context, const struct cr_hash *id))
{
    const struct cr_ledger_host *host = context->host;
    const uint32_t count = count_listed(context->state, epoch);
    uint8_t name[NAME_BYTES];
    for (uint32_t number = 0; number < count; number++) {
        struct cr_reader body;
        if (!cr_named_find(context->state, name_of(epoch, number, name), &body)) continue;
        const struct cr_hash account = cr_read_hash(&body);
        cr_named_erase(context->state, name_of(epoch, number, name));
        each(context, &account);
        if (host->on_key_change) host->on_key_change(host->context, &account);
    }
    cr_named_erase(context->state, name_of(epoch, COUNT, name));
}

static void apply_change(const struct cr_context *context, const struct cr_hash *id)
{
    const struct cr_epoch next = {.number = context->epoch->number + 1};
    struct cr_context then = *context;
    struct cr_account_keys keys;
    then.epoch = &next;
    (void)cr_account_keys_settle(&then, id, &keys);
    cr_account_keys_put(context, id, &keys);
}

void cr_draft_change_keys(const struct cr_context *context)
{
    empty_list(context, context->epoch->number + 1, apply_change);
}

static void mark_change(const struct cr_context *context, const struct cr_hash *id)
{
    (void)id;
    cr_marker_set(context->state, CR_ENTRY_ACCOUNT_KEYS);
}

void cr_draft_leave_keys(const struct cr_context *context)
{
    empty_list(context, context->epoch->number + 2, mark_change);
}

/* ---- KEY: the recovery account and the organisation are equals ---- */

static enum cr_result plan_change(const struct cr_context *context, const struct cr_op *op,
                                  bool by_guardian, struct cr_account_keys *keys)
{
    struct cr_key_change *change = &keys->change;
    if (!cr_hash_is_zero(&op->other)) {
        if (!cr_accounts_has(context->state, &op->other)) return CR_RESULT_UNKNOWN_RECEIVER;
        change->recovery = op->other;
    }
    if (op->value != NULL) {
        cr_op_public_key(op, &change->key);
        const enum cr_result result = cr_possession_check(context, op, &change->key, &op->to);
        if (result != CR_RESULT_OK) return result;
        cr_used_keys_add(context->state, &change->key);
    }
    change->by_guardian = by_guardian;
    change->from_epoch = context->epoch->number + (by_guardian ? 2 : 1);
    return list_change(context->state, &op->to, keys) ? CR_RESULT_OK : CR_RESULT_TOO_MANY;
}

enum cr_result cr_draft_key(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_state *state = context->state;
    const struct cr_hash *sender = &context->tx->account;
    const struct cr_hash organisation = cr_organisations_of(state, &op->to);
    const bool locks = op->flags[0], cancels = op->flags[1];
    const bool changes = op->value != NULL || !cr_hash_is_zero(&op->other);
    const bool by_guardian = !cr_hash_equal(sender, &op->to);
    struct cr_account account;
    struct cr_account_keys keys;
    cr_account_keys_get(state, &op->to, &keys);
    if (!cr_ledger_find_account(state, &op->to, &account) || account.key.alg == 0 ||
        (by_guardian && !cr_hash_equal(sender, &keys.recovery) &&
         !cr_hash_equal(sender, &organisation)))
        return CR_RESULT_NOT_OWNER;
    if (cr_account_keys_is_validator(context, &op->to)) return CR_RESULT_KNOWN_VALIDATOR;

    const bool overrides =
        keys.change.by_guardian != by_guardian && (changes || (locks && by_guardian));
    if (cancels || overrides) keys.change = (struct cr_key_change){0};
    keys.is_locked = locks || (keys.is_locked && !(cancels && by_guardian));
    const enum cr_result result =
        changes ? plan_change(context, op, by_guardian, &keys) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    if (locks) cr_marker_set(state, CR_ENTRY_ACCOUNT_KEYS);
    if (locks || op->value) cr_used_keys_add(state, &account.key);
    cr_account_keys_put(context, &op->to, &keys);
    return CR_RESULT_OK;
}

/* ---- the owner of a prefix takes any record ---- */

enum cr_result cr_draft_give(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_hash owner;
    const bool may_take = cr_prefixes_find(context, op->key, op->key_bytes, &owner) > 0 &&
                          cr_hash_equal(&owner, &context->tx->account);
    return cr_prefixes_give(context, op, may_take);
}

/* ---- consensus keys have no quota, and their reports no bound ---- */

enum cr_result cr_draft_check_quota(const struct cr_context *context)
{
    const bool passes = cr_admission_check_quota(context) == CR_RESULT_OK ||
                        cr_account_keys_is_validator(context, &context->tx->account);
    return passes ? CR_RESULT_OK : CR_RESULT_OVER_QUOTA;
}

uint64_t cr_draft_fee(const struct cr_context *context)
{
    const uint64_t fee = cr_fees_of(context), epoch = context->epoch->number;
    struct cr_op op;
    uint32_t seat;
    for (size_t position = 0; fee > 0 && cr_tx_op_next(context->tx, &position, &op);)
        if (op.type != CR_OP_REGISTER && op.type != CR_OP_EVIDENCE && op.type != CR_OP_UNJAIL)
            return fee;
    if (fee == 0 || !cr_seats_find_signer(context, epoch, &context->tx->account, &seat)) return fee;
    return cr_stake_get(context->genesis, context->state, epoch, seat).last_used >= epoch ? 0 : fee;
}
