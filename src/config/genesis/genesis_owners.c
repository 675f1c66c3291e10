/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_owners.c: the member `owner` of the validators of a genesis. */
#include "config/genesis/genesis_internal.h"
#include "ledger/governance/groups.h"
#include "wire/features.h"
#include "json/members.h"

bool cr_genesis_has_owners(const struct cr_genesis *genesis)
{
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++)
        if (!cr_hash_is_zero(&genesis->owners[seat])) return true;
    return false;
}

/* What cr_seats_name_owner accepts, except the group of the validators: as its own member it could
 * approve only what it has approved already. */
static bool can_own(const struct cr_genesis *genesis, uint32_t seat)
{
    const struct cr_hash *owner = &genesis->owners[seat];
    struct cr_hash id = cr_public_key_account(&genesis->validators[seat].consensus_key);
    for (uint32_t i = 0; i < genesis->accounts_count && !cr_hash_equal(&id, owner); i++)
        id = cr_public_key_account(&genesis->accounts[i].key);
    for (uint32_t i = 0; i < genesis->groups_count && !cr_hash_equal(&id, owner); i++) {
        const struct cr_op op = cr_groups_op_of(&genesis->groups[i]);
        id = cr_groups_id(&op);
    }
    return cr_hash_equal(&id, owner);
}

enum cr_err cr_genesis_check_owners(const struct cr_genesis *genesis,
                                    struct cr_config_failure *failure)
{
    if (cr_genesis_has_owners(genesis) &&
        !cr_protocol_has(genesis->protocol, CR_FEATURE_GENESIS_OWNERS))
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "owners of validators need protocol 2");
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
        char hex[2 * CR_HASH_BYTES + 1];
        if (cr_hash_is_zero(&genesis->owners[seat]) || can_own(genesis, seat)) continue;
        cr_hex_encode(genesis->owners[seat].bytes, CR_HASH_BYTES, hex);
        return cr_genesis_fail(
            failure, CR_ERR_CONFIG,
            "validator '%s': its owner %s is not among the accounts or groups of the genesis",
            genesis->validators[seat].name, hex);
    }
    return CR_OK;
}

bool cr_genesis_encode_owners(const struct cr_genesis *genesis, json_t *root)
{
    const json_t *list = json_object_get(root, "validators");
    bool done = true;
    for (uint32_t seat = 0; done && seat < genesis->validators_count; seat++) {
        const struct cr_hash *owner = &genesis->owners[seat];
        if (cr_hash_is_zero(owner)) continue;
        done = json_object_set_new(json_array_get(list, seat), "owner", cr_json_id(owner)) == 0;
    }
    return done;
}

enum cr_err cr_genesis_decode_owners(const json_t *root, struct cr_genesis *out,
                                     struct cr_config_failure *failure)
{
    const json_t *list = json_object_get(root, "validators");
    for (uint32_t seat = 0; seat < out->validators_count; seat++) {
        const json_t *owner = json_object_get(json_array_get(list, seat), "owner");
        if (owner == NULL || cr_json_read_hex(owner, out->owners[seat].bytes, CR_HASH_BYTES))
            continue;
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "validator '%s': its owner is not %d hexadecimal digits",
                               out->validators[seat].name, 2 * CR_HASH_BYTES);
    }
    return CR_OK;
}
