/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/account_keys.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/entry.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/seats.h"
#include "ledger/named_entry.h"

/* ---- the entry ---- */

void cr_account_keys_get(const struct cr_state *state, const struct cr_hash *account,
                         struct cr_account_keys *out)
{
    struct cr_key_change *change = &out->change;
    struct cr_reader body;
    memset(out, 0, sizeof *out);
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_ACCOUNT_KEYS, account), &body)) return;
    const bool has_times = cr_named_is_version_2(&body);
    out->recovery = cr_read_hash(&body);
    out->is_locked = cr_read_le(&body, 1) != 0;
    *(has_times ? &out->leave_ms : &out->listed[0]) = cr_read_le(&body, 8);
    *(has_times ? &change->recovery_ms : &out->listed[1]) = cr_read_le(&body, 8);
    change->from_epoch = cr_read_le(&body, 8);
    change->by_guardian = cr_read_le(&body, 1) != 0;
    change->recovery = cr_read_hash(&body);
    const enum cr_alg alg = (enum cr_alg)cr_read_le(&body, 1);
    const uint8_t *key = cr_read_bytes(&body, cr_alg_key_bytes(alg));
    if (key == NULL || cr_alg_key_bytes(alg) == 0) return;
    change->key.alg = alg;
    memcpy(change->key.bytes, key, cr_alg_key_bytes(alg));
}

void cr_account_keys_put(const struct cr_context *context, const struct cr_hash *account,
                         const struct cr_account_keys *keys)
{
    const struct cr_key_change *change = &keys->change;
    const bool has_times = !cr_settings_are_draft(context->settings);
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(cr_named_by(CR_ENTRY_ACCOUNT_KEYS, account), bytes);
    if (has_times) cr_named_set_version_2(&entry);
    cr_write_hash(&entry, &keys->recovery);
    cr_write_le(&entry, keys->is_locked, 1);
    cr_write_le(&entry, has_times ? keys->leave_ms : keys->listed[0], 8);
    cr_write_le(&entry, has_times ? change->recovery_ms : keys->listed[1], 8);
    cr_write_le(&entry, change->from_epoch, 8);
    cr_write_le(&entry, change->by_guardian, 1);
    cr_write_hash(&entry, &change->recovery);
    cr_write_le(&entry, (uint64_t)change->key.alg, 1);
    cr_write_bytes(&entry, change->key.bytes, cr_alg_key_bytes(change->key.alg));
    cr_named_put(context->state, &entry);
}

/* ---- changes that are due ---- */

bool cr_account_keys_advance(struct cr_account_keys *keys, const struct cr_hash *account,
                             uint64_t epoch, uint64_t now_ms, struct cr_public_key *key)
{
    struct cr_key_change *change = &keys->change;
    if (now_ms > keys->leave_ms + CR_NOTICE_MS) keys->leave_ms = 0;
    if (change->from_epoch == 0 || change->from_epoch > epoch) return false;
    const bool has_key = change->key.alg != 0;
    if (has_key) {
        *key = change->key;
        change->key.alg = 0;
        keys->is_locked = false;
    }
    if (now_ms < change->recovery_ms) return has_key;
    if (cr_hash_equal(&change->recovery, account))
        keys->recovery = (struct cr_hash){{0}};
    else if (!cr_hash_is_zero(&change->recovery))
        keys->recovery = change->recovery;
    *change = (struct cr_key_change){0};
    return has_key;
}

static bool get_advanced(const struct cr_context *context, const struct cr_hash *account,
                         struct cr_account_keys *out, struct cr_public_key *key)
{
    cr_account_keys_get(context->state, account, out);
    return cr_account_keys_advance(out, account, context->epoch->number, context->now_ms, key);
}

bool cr_account_keys_settle(const struct cr_context *context, const struct cr_hash *account,
                            struct cr_account_keys *out)
{
    struct cr_public_key key __attribute__((uninitialized));
    struct cr_account entry __attribute__((uninitialized));
    if (!get_advanced(context, account, out, &key) ||
        !cr_ledger_find_account(context->state, account, &entry))
        return false;
    entry.key = key;
    cr_accounts_put(context->state, account, &entry);
    cr_account_keys_put(context, account, out);
    return true;
}

/* ---- reading ---- */

bool cr_account_keys_find_signer(const struct cr_state *state, uint64_t epoch,
                                 const struct cr_hash *account, struct cr_public_key *key,
                                 bool *is_first, bool *may_change)
{
    struct cr_account_keys keys __attribute__((uninitialized));
    if (!cr_accounts_find_key(state, account, key, is_first)) return false;
    cr_account_keys_get(state, account, &keys);
    *may_change = !*is_first || keys.change.key.alg != 0;
    if (cr_account_keys_advance(&keys, account, epoch, 0, key)) *is_first = false;
    return true;
}

bool cr_account_keys_is_locked(const struct cr_context *context, const struct cr_hash *account)
{
    struct cr_account_keys keys __attribute__((uninitialized));
    struct cr_public_key unused __attribute__((uninitialized));
    (void)get_advanced(context, account, &keys, &unused);
    return keys.is_locked;
}

struct cr_hash cr_account_keys_guardian(const struct cr_context *context,
                                        const struct cr_hash *account)
{
    struct cr_account_keys keys __attribute__((uninitialized));
    struct cr_public_key unused __attribute__((uninitialized));
    const struct cr_hash organisation = cr_organisations_of(context->state, account);
    if (!cr_hash_is_zero(&organisation)) return organisation;
    (void)get_advanced(context, account, &keys, &unused);
    return keys.recovery;
}

bool cr_account_keys_is_guardian(const struct cr_context *context, const struct cr_hash *sender,
                                 const struct cr_hash *account)
{
    struct cr_hash guardian = cr_account_keys_guardian(context, account);
    if (cr_account_keys_is_locked(context, &guardian))
        guardian = cr_account_keys_guardian(context, &guardian);
    return cr_hash_equal(sender, &guardian);
}

bool cr_account_keys_is_validator(const struct cr_context *context, const struct cr_hash *account)
{
    const uint64_t epoch = context->epoch->number;
    uint32_t seat;
    return cr_seats_find_signer(context, epoch, account, &seat) ||
           cr_seats_find_signer(context, epoch + 1, account, &seat);
}
