/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_organisations.c: the members `organisations` and `prefixes` of a genesis. */
#include <stdio.h>
#include <string.h>

#include "config/genesis/genesis_internal.h"
#include "ledger/governance/prefixes.h"
#include "wire/commit.h"
#include "wire/features.h"
#include "json/members.h"

/* ---- checks ---- */

static enum cr_err refuse(struct cr_config_failure *failure, const char *list, uint32_t i,
                          const char *why)
{
    return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s[%u]: %s", list, i, why);
}

static const char unknown[] = "its account is no account or group of the genesis";

/* NULL: nothing is wrong. */
static const char *judge_organisation(const struct cr_genesis *genesis, uint32_t i)
{
    const struct cr_genesis_organisation *own = &genesis->organisations[i];
    if ((own->quota.transactions | own->quota.bytes | own->quota.accounts) > INT64_MAX)
        return "its amounts are from 0 to 2^63 - 1";
    for (uint32_t k = 0; k < i; k++)
        if (cr_hash_equal(&genesis->organisations[k].account, &own->account))
            return "it is there twice";
    return cr_genesis_has_account(genesis, &own->account) ? NULL : unknown;
}

static const char *judge_prefix(const struct cr_genesis *genesis, uint32_t i)
{
    const struct cr_genesis_prefix *own = &genesis->prefixes[i];
    json_t *text = json_string(own->text);
    const bool is_text = text != NULL;
    json_decref(text);
    if (!is_text || cr_prefix_slashes((const uint8_t *)own->text, (uint32_t)strlen(own->text)) != 1)
        return "a prefix of the genesis is UTF-8 with one slash, at its end";
    for (uint32_t k = 0; k < i; k++)
        if (strcmp(genesis->prefixes[k].text, own->text) == 0) return "it is there twice";
    return cr_genesis_has_account(genesis, &own->account) ? NULL : unknown;
}

enum cr_err cr_genesis_check_organisations(const struct cr_genesis *genesis,
                                           struct cr_config_failure *failure)
{
    const char *why;
    if (genesis->organisations_count + genesis->prefixes_count > 0 &&
        !cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE))
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "organisations and prefixes need protocol 2");
    for (uint32_t i = 0; i < genesis->organisations_count; i++)
        if ((why = judge_organisation(genesis, i)) != NULL)
            return refuse(failure, "organisations", i, why);
    for (uint32_t i = 0; i < genesis->prefixes_count; i++)
        if ((why = judge_prefix(genesis, i)) != NULL) return refuse(failure, "prefixes", i, why);
    return CR_OK;
}

/* ---- JSON ---- */

static bool append(json_t *root, const char *name, const struct cr_hash *account, json_t *item)
{
    if (json_object_get(root, name) == NULL) (void)json_object_set_new(root, name, json_array());
    return json_array_append_new(json_object_get(root, name), item) == 0 &&
           json_object_set_new(item, "account", cr_json_id(account)) == 0;
}

bool cr_genesis_encode_organisations(const struct cr_genesis *genesis, json_t *root)
{
    bool done = true;
    for (uint32_t i = 0; done && i < genesis->organisations_count; i++) {
        const struct cr_quota *quota = &genesis->organisations[i].quota;
        done = append(root, "organisations", &genesis->organisations[i].account,
                      json_pack("{s:I, s:I, s:I}", "transactions", (json_int_t)quota->transactions,
                                "bytes", (json_int_t)quota->bytes, "accounts",
                                (json_int_t)quota->accounts));
    }
    for (uint32_t i = 0; done && i < genesis->prefixes_count; i++) {
        done = append(root, "prefixes", &genesis->prefixes[i].account,
                      json_pack("{s:s}", "prefix", genesis->prefixes[i].text));
    }
    return done;
}

static bool read_account(const json_t *json, struct cr_hash *out, char why[CR_JSON_WHY_BYTES])
{
    (void)snprintf(why, CR_JSON_WHY_BYTES, "its account is not 64 hexadecimal digits");
    return cr_json_read_hex(json_object_get(json, "account"), out->bytes, CR_HASH_BYTES);
}

/* A negative number becomes a large one, which the check refuses. */
static uint64_t amount_of(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

static bool read_organisation(json_t *json, struct cr_genesis_organisation *out,
                              char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"account", JSON_STRING, false},
                                                    {"transactions", JSON_INTEGER, false},
                                                    {"bytes", JSON_INTEGER, false},
                                                    {"accounts", JSON_INTEGER, false}};
    out->quota = (struct cr_quota){amount_of(json, "transactions"), amount_of(json, "bytes"),
                                   amount_of(json, "accounts")};
    return cr_json_has_only(json, "", members, CR_COUNT_OF(members), why) &&
           read_account(json, &out->account, why);
}

static bool read_prefix(json_t *json, struct cr_genesis_prefix *out, char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"account", JSON_STRING, false},
                                                    {"prefix", JSON_STRING, false}};
    if (!cr_json_has_only(json, "", members, CR_COUNT_OF(members), why)) return false;
    const char *text = json_string_value(json_object_get(json, "prefix"));
    if ((size_t)snprintf(out->text, sizeof out->text, "%s", text) < sizeof out->text)
        return read_account(json, &out->account, why);
    (void)snprintf(why, CR_JSON_WHY_BYTES, "a prefix has at most %d bytes", CR_STATE_KEY_BYTES_MAX);
    return false;
}

enum cr_err cr_genesis_decode_organisations(json_t *root, struct cr_genesis *out,
                                            struct cr_config_failure *failure)
{
    const json_t *organisations = json_object_get(root, "organisations");
    const json_t *prefixes = json_object_get(root, "prefixes");
    char why[CR_JSON_WHY_BYTES];
    if (json_array_size(organisations) > CR_GENESIS_ORGANISATIONS_MAX ||
        json_array_size(prefixes) > CR_GENESIS_PREFIXES_MAX) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "more than %d organisations or %d prefixes",
                               CR_GENESIS_ORGANISATIONS_MAX, CR_GENESIS_PREFIXES_MAX);
    }
    out->organisations_count = (uint32_t)json_array_size(organisations);
    out->prefixes_count = (uint32_t)json_array_size(prefixes);
    for (uint32_t i = 0; i < out->organisations_count; i++)
        if (!read_organisation(json_array_get(organisations, i), &out->organisations[i], why))
            return refuse(failure, "organisations", i, why);
    for (uint32_t i = 0; i < out->prefixes_count; i++)
        if (!read_prefix(json_array_get(prefixes, i), &out->prefixes[i], why))
            return refuse(failure, "prefixes", i, why);
    return CR_OK;
}
