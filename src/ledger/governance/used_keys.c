/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/used_keys.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/named_entry.h"

static struct cr_entry_name name_of(const struct cr_hash *account)
{
    return (struct cr_entry_name){CR_ENTRY_USED_KEY, account->bytes, sizeof account->bytes};
}

static bool is_either(const struct cr_public_key *key, const uint8_t *a, const uint8_t *b)
{
    return memcmp(key->bytes, a, CR_MLDSA65_KEY_BYTES) == 0 ||
           memcmp(key->bytes, b, CR_MLDSA65_KEY_BYTES) == 0;
}

static bool is_of_first_validators(const struct cr_genesis *genesis, const struct cr_state *state,
                                   const struct cr_public_key *key)
{
    uint32_t seat = 0;
    for (; seat < genesis->validators_count; seat++) {
        const struct cr_genesis_validator *v = &genesis->validators[seat];
        if (is_either(key, v->consensus_key.bytes, v->transport_key.bytes)) return true;
    }
    for (; seat < CR_VALIDATORS_MAX; seat++) {
        const struct cr_hash entry_key = cr_entry_validator_key(seat);
        struct cr_entry_validator entry;
        struct cr_state_value value;
        if (!state->get(state->context, &entry_key, &value)) break;
        if (cr_entry_decode_validator(value.bytes, value.count, &entry) != CR_OK) break;
        if (is_either(key, entry.profile.consensus_key, entry.profile.transport_key)) return true;
    }
    return false;
}

bool cr_used_keys_has_account(const struct cr_state *state, const struct cr_hash *account)
{
    struct cr_reader body;
    return cr_named_find(state, name_of(account), &body);
}

bool cr_used_keys_has(const struct cr_genesis *genesis, const struct cr_state *state,
                      const struct cr_public_key *key)
{
    const struct cr_hash account = cr_public_key_account(key);
    return cr_used_keys_has_account(state, &account) ||
           (key->alg == CR_ALG_MLDSA65 && is_of_first_validators(genesis, state, key));
}

void cr_used_keys_add(const struct cr_state *state, const struct cr_public_key *key)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_hash account = cr_public_key_account(key);
    const struct cr_writer entry = cr_named_begin(name_of(&account), bytes);
    cr_named_put(state, &entry);
}

void cr_used_keys_remove(const struct cr_state *state, const struct cr_public_key *key)
{
    const struct cr_hash account = cr_public_key_account(key);
    cr_named_erase(state, name_of(&account));
}
