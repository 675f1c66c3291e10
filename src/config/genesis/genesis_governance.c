/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_governance.c: the members of a genesis that say who decides. */
#include <string.h>

#include "config/genesis/genesis_internal.h"
#include "ledger/governance/settings.h"
#include "ledger/staking/economy.h"
#include "wire/commit.h"
#include "wire/features.h"

bool cr_genesis_is_open(const struct cr_genesis *genesis)
{
    return !cr_hash_is_zero(&genesis->operator_account) || cr_settings_of_genesis(genesis).economy;
}

/* ---- checks ---- */

enum cr_err cr_genesis_check_governance(const struct cr_genesis *genesis,
                                        struct cr_config_failure *failure)
{
    enum cr_err err = cr_genesis_check_groups(genesis, failure);
    if (err == CR_OK) err = cr_genesis_check_organisations(genesis, failure);
    if (err == CR_OK) err = cr_genesis_check_owners(genesis, failure);
    if (err != CR_OK) return err;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE)) {
        if (cr_hash_is_zero(&genesis->registrar)) return CR_OK;
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "registrar: it needs protocol 2");
    }
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    if (!settings.economy || cr_economy_can_start(genesis, NULL, settings.vote_value)) return CR_OK;
    return cr_genesis_fail(failure, CR_ERR_CONFIG,
                           "the balances and the stakes times vote_value exceed 2^63 - 1");
}

/* ---- JSON ---- */

static bool encode_account(const struct cr_genesis *genesis, json_t *root, const char *name,
                           const struct cr_hash *account)
{
    const struct cr_hash validators = cr_validators_group();
    char text[2 * CR_HASH_BYTES + 1] = CR_VALIDATORS_GROUP_NAME;
    if (cr_hash_is_zero(account)) return true;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE) ||
        !cr_hash_equal(account, &validators))
        cr_hex_encode(account->bytes, CR_HASH_BYTES, text);
    return json_object_set_new(root, name, json_string(text)) == 0;
}

bool cr_genesis_encode_governance(const struct cr_genesis *genesis, json_t *root)
{
    return encode_account(genesis, root, "operator", &genesis->operator_account) &&
           encode_account(genesis, root, "registrar", &genesis->registrar) &&
           cr_genesis_encode_groups(genesis, root) && cr_genesis_encode_owners(genesis, root) &&
           cr_genesis_encode_organisations(genesis, root);
}

static enum cr_err decode_account(const json_t *root, const char *name, uint32_t protocol,
                                  struct cr_hash *out, struct cr_config_failure *failure)
{
    const char *text = json_string_value(json_object_get(root, name));
    if (text == NULL) return CR_OK;
    if (cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE) &&
        strcmp(text, CR_VALIDATORS_GROUP_NAME) == 0) {
        *out = cr_validators_group();
        return CR_OK;
    }
    if (cr_hex_decode(text, strlen(text), out->bytes, CR_HASH_BYTES) == CR_OK) return CR_OK;
    return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s: no account id of %d hexadecimal digits",
                           name, 2 * CR_HASH_BYTES);
}

enum cr_err cr_genesis_decode_governance(json_t *root, struct cr_genesis *out,
                                         struct cr_config_failure *failure)
{
    enum cr_err err =
        decode_account(root, "operator", out->protocol, &out->operator_account, failure);
    if (err == CR_OK)
        err = decode_account(root, "registrar", out->protocol, &out->registrar, failure);
    if (err == CR_OK) err = cr_genesis_decode_groups(root, out, failure);
    if (err == CR_OK) err = cr_genesis_decode_organisations(root, out, failure);
    if (err == CR_OK) err = cr_genesis_decode_owners(root, out, failure);
    return err;
}
