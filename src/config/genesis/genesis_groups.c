/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_groups.c: the member `groups` of a genesis. */
#include <string.h>

#include "config/genesis/genesis_internal.h"
#include "ledger/governance/groups.h"
#include "wire/features.h"
#include "json/group.h"

enum { ACCOUNTS_MAX = CR_GENESIS_GROUPS_MAX + 1 + CR_GENESIS_ACCOUNTS_MAX + CR_VALIDATORS_MAX };

/* ---- checks ---- */

static bool is_among(const struct cr_hash *ids, uint32_t count, const uint8_t *account)
{
    for (uint32_t i = 0; i < count; i++)
        if (memcmp(ids[i].bytes, account, CR_HASH_BYTES) == 0) return true;
    return false;
}

/* Returns the count of the accounts that can be members; the groups come first. */
static uint32_t list_accounts(const struct cr_genesis *genesis, struct cr_hash *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < genesis->groups_count; i++) {
        const struct cr_op op = cr_groups_op_of(&genesis->groups[i]);
        out[count++] = cr_groups_id(&op);
    }
    out[count++] = cr_validators_group();
    for (uint32_t i = 0; i < genesis->accounts_count; i++)
        out[count++] = cr_public_key_account(&genesis->accounts[i].key);
    for (uint32_t i = 0; i < genesis->validators_count; i++)
        out[count++] = cr_public_key_account(&genesis->validators[i].consensus_key);
    return count;
}

bool cr_genesis_has_account(const struct cr_genesis *genesis, const struct cr_hash *id)
{
    struct cr_hash ids[ACCOUNTS_MAX];
    return is_among(ids, list_accounts(genesis, ids), id->bytes);
}

enum cr_err cr_genesis_check_groups(const struct cr_genesis *genesis,
                                    struct cr_config_failure *failure)
{
    struct cr_hash ids[ACCOUNTS_MAX];
    char hex[2 * CR_HASH_BYTES + 1];
    if (genesis->groups_count == 0) return CR_OK;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE))
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "groups: they need protocol 2");
    const uint32_t count = list_accounts(genesis, ids);
    for (uint32_t i = 0; i < genesis->groups_count; i++) {
        const struct cr_genesis_group *group = &genesis->groups[i];
        if (is_among(ids, i, ids[i].bytes))
            return cr_genesis_fail(failure, CR_ERR_CONFIG, "groups[%u]: it is there twice", i);
        for (uint32_t k = 0; k < group->count; k++) {
            const uint8_t *member = group->members + (size_t)k * CR_MEMBER_BYTES;
            if (is_among(ids, count, member)) continue;
            cr_hex_encode(member, CR_HASH_BYTES, hex);
            return cr_genesis_fail(
                failure, CR_ERR_CONFIG,
                "groups[%u]: its member %s is no account or group of the genesis", i, hex);
        }
    }
    return CR_OK;
}

/* ---- JSON ---- */

bool cr_genesis_encode_groups(const struct cr_genesis *genesis, json_t *root)
{
    if (genesis->groups_count == 0) return true;
    json_t *list = json_array();
    bool done = json_object_set_new(root, "groups", list) == 0;
    for (uint32_t i = 0; done && i < genesis->groups_count; i++)
        done = json_array_append_new(list, cr_group_json(&genesis->groups[i])) == 0;
    return done;
}

enum cr_err cr_genesis_decode_groups(json_t *root, struct cr_genesis *out,
                                     struct cr_config_failure *failure)
{
    const json_t *list = json_object_get(root, "groups");
    char why[CR_JSON_WHY_BYTES];
    if (json_array_size(list) > CR_GENESIS_GROUPS_MAX)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "groups: more than %d",
                               CR_GENESIS_GROUPS_MAX);
    out->groups_count = (uint32_t)json_array_size(list);
    for (uint32_t i = 0; i < out->groups_count; i++) {
        if (!cr_group_json_read(json_array_get(list, i), &out->groups[i], why))
            return cr_genesis_fail(failure, CR_ERR_CONFIG, "groups[%u]: %s", i, why);
    }
    return CR_OK;
}
