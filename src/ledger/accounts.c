/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/accounts.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/named_entry.h"

static struct cr_hash key_of(const struct cr_hash *id)
{
    return cr_entry_key(CR_ENTRY_ACCOUNT, id->bytes, sizeof id->bytes);
}

bool cr_accounts_has(const struct cr_state *state, const struct cr_hash *id)
{
    const struct cr_hash key = key_of(id);
    struct cr_state_value value;
    return state->get(state->context, &key, &value);
}

uint32_t cr_accounts_list_keys(const struct cr_hash *id, struct cr_account_parts parts,
                               struct cr_hash out[CR_ACCOUNT_ENTRIES_MAX])
{
    uint32_t count = 0;
    if (parts.account) out[count++] = key_of(id);
    if (parts.keys) out[count++] = cr_named_key(cr_named_by(CR_ENTRY_ACCOUNT_KEYS, id));
    if (parts.quota) out[count++] = cr_named_key(cr_named_by(CR_ENTRY_ENROLMENT, id));
    if (parts.quota) out[count++] = cr_named_key(cr_named_by(CR_ENTRY_ORGANISATION, id));
    if (parts.used_key) out[count++] = cr_named_key(cr_named_by(CR_ENTRY_USED_KEY, id));
    return count;
}

void cr_accounts_read_ahead(const struct cr_state *state, const struct cr_hash *const *ids,
                            uint32_t count, struct cr_account_parts parts)
{
    struct cr_hash keys[CR_TX_MANY * CR_ACCOUNT_ENTRIES_MAX] __attribute__((uninitialized));
    bool known[CR_COUNT_OF(keys)] = {0};
    uint32_t different = 0, keys_count = 0;
    CR_ASSERT(count <= CR_TX_MANY);
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0 && cr_hash_equal(ids[i], ids[i - 1])) continue;
        different++;
        keys_count += cr_accounts_list_keys(ids[i], parts, keys + keys_count);
    }
    if (different > 1 && keys_count > 0 && state->read_ahead)
        state->read_ahead(state->context, keys, keys_count, NULL, known);
}

static void put_entry(const struct cr_state *state, const struct cr_hash *key,
                      const struct cr_entry_account *entry)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    state->put(state->context, key, bytes, cr_entry_encode_account(entry, bytes));
}

void cr_accounts_put(const struct cr_state *state, const struct cr_hash *id,
                     const struct cr_account *account)
{
    const struct cr_hash key = key_of(id);
    struct cr_entry_account entry = {.alg = account->key.alg,
                                     .key = account->key.bytes,
                                     .registered_at = account->registered_at,
                                     .balance = account->balance,
                                     .id = *id};
    if (entry.alg != 0) {
        const struct cr_hash own = cr_public_key_account(&account->key);
        if (cr_hash_equal(&own, id)) entry.id = (struct cr_hash){{0}};
    }
    put_entry(state, &key, &entry);
}

static bool find_entry(const struct cr_state *state, const struct cr_hash *key,
                       struct cr_entry_account *out)
{
    struct cr_state_value value;
    return state->get(state->context, key, &value) &&
           cr_entry_decode_account(value.bytes, value.count, out) == CR_OK;
}

bool cr_accounts_find_key(const struct cr_state *state, const struct cr_hash *id,
                          struct cr_public_key *key, bool *is_first)
{
    const struct cr_hash entry_key = key_of(id);
    struct cr_entry_account entry;
    if (!find_entry(state, &entry_key, &entry)) return false;
    *key = (struct cr_public_key){.alg = entry.alg};
    memcpy(key->bytes, entry.key, cr_alg_key_bytes(entry.alg));
    *is_first = cr_hash_is_zero(&entry.id);
    return true;
}

enum cr_result cr_accounts_credit(const struct cr_state *state, const struct cr_hash *id,
                                  uint64_t amount)
{
    const struct cr_hash key = key_of(id);
    struct cr_entry_account entry;
    if (!find_entry(state, &key, &entry)) return CR_RESULT_UNKNOWN_RECEIVER;
    if (amount > CR_BALANCE_MAX - entry.balance) return CR_RESULT_OVERFLOW;
    entry.balance += amount;
    if (amount > 0) put_entry(state, &key, &entry);
    return CR_RESULT_OK;
}

enum cr_result cr_accounts_debit(const struct cr_state *state, const struct cr_hash *id,
                                 uint64_t amount)
{
    const struct cr_hash key = key_of(id);
    struct cr_entry_account entry;
    if (!find_entry(state, &key, &entry) || entry.balance < amount) return CR_RESULT_OVERDRAFT;
    entry.balance -= amount;
    if (amount > 0) put_entry(state, &key, &entry);
    return CR_RESULT_OK;
}
