/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/account_keys.h"

#include <string.h>

#include "ledger/governance/marker.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/possession.h"
#include "ledger/governance/seats.h"

/* ---- the entry of an account ---- */

static struct cr_entry_name name_of(const struct cr_hash *account)
{
    return (struct cr_entry_name){CR_ENTRY_ACCOUNT_KEYS, account->bytes, sizeof account->bytes};
}

void cr_account_keys_get(const struct cr_state *state, const struct cr_hash *account,
                         struct cr_account_keys *out)
{
    struct cr_key_change *change = &out->change;
    struct cr_reader body;
    memset(out, 0, sizeof *out);
    if (!cr_named_find(state, name_of(account), &body)) return;
    out->recovery = cr_read_hash(&body);
    out->is_locked = cr_read_le(&body, 1) != 0;
    out->listed[0] = cr_read_le(&body, 8);
    out->listed[1] = cr_read_le(&body, 8);
    change->from_epoch = cr_read_le(&body, 8);
    change->by_guardian = cr_read_le(&body, 1) != 0;
    change->recovery = cr_read_hash(&body);
    const enum cr_alg alg = (enum cr_alg)cr_read_le(&body, 1);
    const uint8_t *key = cr_read_bytes(&body, cr_alg_key_bytes(alg));
    if (key == NULL || cr_alg_key_bytes(alg) == 0) return;
    change->key.alg = alg;
    memcpy(change->key.bytes, key, cr_alg_key_bytes(alg));
}

bool cr_account_keys_is_locked(const struct cr_state *state, const struct cr_hash *account)
{
    struct cr_reader body;
    if (!cr_named_find(state, name_of(account), &body)) return false;
    (void)cr_read_hash(&body);
    return cr_read_le(&body, 1) != 0;
}

static void put_keys(const struct cr_state *state, const struct cr_hash *account,
                     const struct cr_account_keys *keys)
{
    const struct cr_key_change *change = &keys->change;
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name_of(account), bytes);
    cr_write_hash(&entry, &keys->recovery);
    cr_write_le(&entry, keys->is_locked, 1);
    cr_write_le(&entry, keys->listed[0], 8);
    cr_write_le(&entry, keys->listed[1], 8);
    cr_write_le(&entry, change->from_epoch, 8);
    cr_write_le(&entry, change->by_guardian, 1);
    cr_write_hash(&entry, &change->recovery);
    cr_write_le(&entry, (uint64_t)change->key.alg, 1);
    cr_write_bytes(&entry, change->key.bytes, cr_alg_key_bytes(change->key.alg));
    cr_named_put(state, &entry);
}

/* ---- the list of an epoch ---- */

enum { COUNT_NAME_BYTES = 8, ITEM_NAME_BYTES = 8 + 4 };

static struct cr_entry_name count_name(uint64_t epoch, uint8_t bytes[ITEM_NAME_BYTES])
{
    cr_store_le(bytes, epoch, 8);
    return (struct cr_entry_name){CR_ENTRY_KEY_CHANGES, bytes, COUNT_NAME_BYTES};
}

static struct cr_entry_name item_name(uint64_t epoch, uint32_t number,
                                      uint8_t bytes[ITEM_NAME_BYTES])
{
    cr_store_le(bytes, epoch, 8);
    cr_store_le(bytes + 8, number, 4);
    return (struct cr_entry_name){CR_ENTRY_KEY_CHANGES, bytes, ITEM_NAME_BYTES};
}

static uint32_t count_listed(const struct cr_state *state, uint64_t epoch)
{
    uint8_t name[ITEM_NAME_BYTES];
    struct cr_reader body;
    if (!cr_named_find(state, count_name(epoch, name), &body)) return 0;
    return (uint32_t)cr_min(cr_read_le(&body, 4), CR_KEY_CHANGES_MAX);
}

/* An account is listed once for an epoch, so it cannot fill the list alone. False: it is full. */
static bool list_change(const struct cr_state *state, const struct cr_hash *account,
                        struct cr_account_keys *keys)
{
    const uint64_t epoch = keys->change.from_epoch;
    uint8_t name[ITEM_NAME_BYTES], bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    if (keys->listed[epoch % 2] == epoch) return true;
    const uint32_t count = count_listed(state, epoch);
    if (count == CR_KEY_CHANGES_MAX) return false;
    keys->listed[epoch % 2] = epoch;
    struct cr_writer entry = cr_named_begin(item_name(epoch, count, name), bytes);
    cr_write_hash(&entry, account);
    cr_named_put(state, &entry);
    entry = cr_named_begin(count_name(epoch, name), bytes);
    cr_write_le(&entry, count + 1, 4);
    cr_named_put(state, &entry);
    return true;
}

/* ---- KEY ---- */

bool cr_account_keys_is_validator(const struct cr_context *context, const struct cr_hash *account)
{
    const uint64_t epoch = context->epoch->number;
    uint32_t seat;
    return cr_seats_find_signer(context, epoch, account, &seat) ||
           cr_seats_find_signer(context, epoch + 1, account, &seat);
}

static bool is_guardian(const struct cr_context *context, const struct cr_hash *account,
                        const struct cr_account_keys *keys)
{
    const struct cr_hash *sender = &context->tx->account;
    const struct cr_hash organisation = cr_organisations_of(context->state, account);
    return cr_hash_equal(sender, &keys->recovery) || cr_hash_equal(sender, &organisation);
}

static enum cr_result plan_key(const struct cr_context *context, const struct cr_op *op,
                               struct cr_key_change *change)
{
    cr_op_public_key(op, &change->key);
    const enum cr_result result = cr_possession_check(context, op, &change->key, &op->to);
    if (result == CR_RESULT_OK) cr_used_keys_add(context->state, &change->key);
    return result;
}

/* Adds the key and the recovery account of the operation to the pending change. */
static enum cr_result plan_change(const struct cr_context *context, const struct cr_op *op,
                                  bool by_guardian, struct cr_account_keys *keys)
{
    struct cr_key_change *change = &keys->change;
    if (!cr_hash_is_zero(&op->other)) {
        if (!cr_accounts_has(context->state, &op->other)) return CR_RESULT_UNKNOWN_RECEIVER;
        change->recovery = op->other;
    }
    const enum cr_result result = op->value ? plan_key(context, op, change) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    change->by_guardian = by_guardian;
    change->from_epoch = context->epoch->number + (by_guardian ? 2 : 1);
    return list_change(context->state, &op->to, keys) ? CR_RESULT_OK : CR_RESULT_TOO_MANY;
}

enum cr_result cr_rule_key(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_state *state = context->state;
    const bool locks = op->flags[0], cancels = op->flags[1];
    const bool changes = op->value != NULL || !cr_hash_is_zero(&op->other);
    const bool by_guardian = !cr_hash_equal(&context->tx->account, &op->to);
    struct cr_account account;
    struct cr_account_keys keys;
    cr_account_keys_get(state, &op->to, &keys);
    if (!cr_ledger_find_account(state, &op->to, &account) || account.key.alg == 0 ||
        (by_guardian && !is_guardian(context, &op->to, &keys)))
        return CR_RESULT_NOT_OWNER;
    if (cr_account_keys_is_validator(context, &op->to)) return CR_RESULT_KNOWN_VALIDATOR;

    /* Either side may be an attacker, so nothing of its change may pass as that of the other. */
    const bool overrides =
        keys.change.by_guardian != by_guardian && (changes || (locks && by_guardian));
    if (cancels || overrides) keys.change = (struct cr_key_change){0};
    keys.is_locked = locks || (keys.is_locked && !(cancels && by_guardian));
    const enum cr_result result =
        changes ? plan_change(context, op, by_guardian, &keys) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    if (locks) cr_marker_set(state, CR_ENTRY_ACCOUNT_KEYS);
    if (locks || op->value) cr_used_keys_add(state, &account.key); /* never a consensus key */
    put_keys(state, &op->to, &keys);
    return CR_RESULT_OK;
}

/* ---- the end of an epoch ---- */

static void apply_change(const struct cr_context *context, const struct cr_hash *id)
{
    const struct cr_ledger_host *host = context->host;
    struct cr_account_keys keys;
    struct cr_account account;
    cr_account_keys_get(context->state, id, &keys);
    const struct cr_key_change *change = &keys.change;
    if (change->from_epoch != context->epoch->number + 1) return; /* cancelled or replaced */
    if (cr_hash_equal(&change->recovery, id))
        keys.recovery = (struct cr_hash){{0}};
    else if (!cr_hash_is_zero(&change->recovery))
        keys.recovery = change->recovery;
    if (change->key.alg != 0 && cr_ledger_find_account(context->state, id, &account)) {
        account.key = change->key;
        cr_accounts_put(context->state, id, &account);
        keys.is_locked = false;
        if (host->on_key_change) host->on_key_change(host->context, id);
    }
    keys.change = (struct cr_key_change){0};
    put_keys(context->state, id, &keys);
}

void cr_account_keys_close_epoch(const struct cr_context *context)
{
    const struct cr_state *state = context->state;
    const uint64_t next = context->epoch->number + 1;
    const uint32_t count = count_listed(state, next);
    uint8_t name[ITEM_NAME_BYTES];
    for (uint32_t number = 0; number < count; number++) {
        struct cr_reader body;
        if (!cr_named_find(state, item_name(next, number, name), &body)) continue;
        const struct cr_hash account = cr_read_hash(&body);
        cr_named_erase(state, item_name(next, number, name));
        apply_change(context, &account);
    }
    if (count > 0) cr_named_erase(state, count_name(next, name));
}
