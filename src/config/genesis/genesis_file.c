/* SPDX-License-Identifier: Apache-2.0 */
#include "config/genesis/genesis_file.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/genesis/genesis_internal.h"
#include "config/text_file.h"
#include "crypto/hash.h"
#include "crypto/new_file.h"
#include "os/protocol.h"
#include "wire/commit.h"
#include "json/members.h"
#include "json/parse.h"

enum {
    FORMAT_1 = 1, /* protocol 1 */
    FORMAT_2 = 2, /* the draft: the member `protocol` has its number */
    FORMAT_3 = 3, /* the same with the settings of protocol 2 */
    FORMAT_4 = 4, /* the same, and a validator has an owner */
};
/* Sums of stakes and of balances stay below 2^63: JSON integers are signed here. */
static const uint64_t sum_max = INT64_MAX;

/* ---- checks, before writing and after reading ---- */

/* Returns the name of a field that must be unique but that both validators share. No key may have
 * two roles. */
static const char *find_shared_field(const struct cr_genesis_validator *a,
                                     const struct cr_genesis_validator *b)
{
    if (strcmp(a->name, b->name) == 0) return "name";
    if (strcmp(a->address, b->address) == 0) return "address";
    if (cr_public_key_equal(&a->consensus_key, &b->consensus_key)) return "consensus_key";
    if (cr_public_key_equal(&a->transport_key, &b->transport_key)) return "transport_key";
    if (cr_public_key_equal(&a->consensus_key, &b->transport_key)) return "key";
    if (cr_public_key_equal(&a->transport_key, &b->consensus_key)) return "key";
    return NULL;
}

static int by_consensus_key(const struct cr_genesis_validator *left,
                            const struct cr_genesis_validator *right)
{
    return memcmp(left->consensus_key.bytes, right->consensus_key.bytes, CR_MLDSA65_KEY_BYTES);
}

static enum cr_err check_validator(const struct cr_genesis *genesis, uint32_t index,
                                   struct cr_config_failure *failure)
{
    const struct cr_genesis_validator *v = &genesis->validators[index];
    if (!cr_name_ok(v->name)) {
        return cr_genesis_fail(
            failure, CR_ERR_CONFIG,
            "validators[%u]: '%s' is no name: 1 to %d letters, digits, '-', '_', '.'", index,
            v->name, CR_NAME_BYTES_MAX);
    }
    if (!cr_address_ok(v->address)) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validator '%s': '%s' is no host:port",
                               v->name, v->address);
    }
    if (v->standby_votes > 0 &&
        (v->stake > 0 || !cr_protocol_has(genesis->protocol, CR_FEATURE_REPLACEMENT))) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validator '%s': a standby needs %s",
                               v->name, v->stake > 0 ? "the stake 0" : "protocol 2");
    }
    if (v->stake == 0 && v->standby_votes == 0)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validator '%s': no stake", v->name);
    if (v->consensus_key.alg != CR_ALG_MLDSA65 || v->transport_key.alg != CR_ALG_MLDSA65) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validator '%s': keys must be ML-DSA-65",
                               v->name);
    }
    if (cr_public_key_equal(&v->consensus_key, &v->transport_key)) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validator '%s': one key in two roles",
                               v->name);
    }
    for (uint32_t i = 0; i < index; i++) {
        const char *what = find_shared_field(v, &genesis->validators[i]);
        if (what == NULL) continue;
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validators '%s' and '%s' share their %s",
                               genesis->validators[i].name, v->name, what);
    }
    if (index > 0 && by_consensus_key(v - 1, v) > 0) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "validators are not sorted by consensus_key");
    }
    return CR_OK;
}

static enum cr_err check_validators(const struct cr_genesis *genesis,
                                    struct cr_config_failure *failure)
{
    const uint32_t count = genesis->validators_count;
    if (count == 0 || count > CR_VALIDATORS_MAX) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "validators: %u of them; there must be 1 to %d", count,
                               CR_VALIDATORS_MAX);
    }
    uint64_t total = 0, largest = 0, spare = 0;
    uint32_t members = 0;
    for (uint32_t i = 0; i < count; i++) {
        const enum cr_err err = check_validator(genesis, i, failure);
        if (err != CR_OK) return err;
        const uint64_t stake = genesis->validators[i].stake;
        const uint64_t standby_votes = genesis->validators[i].standby_votes;
        if (stake + standby_votes > sum_max - total - spare) { /* one of the two is 0 */
            return cr_genesis_fail(failure, CR_ERR_CONFIG,
                                   "the sum of the stakes exceeds 2^63 - 1");
        }
        total += stake;
        spare += standby_votes;
        members += stake > 0;
        if (stake > largest) largest = stake;
    }
    if (spare > 0 && members < 4) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "standbys need four members: fewer stop when one of them fails");
    }
    if (count > 3 && largest > (total - 1) / 3) {
        return cr_genesis_fail(
            failure, CR_ERR_CONFIG,
            "one validator has a stake of %" PRIu64 " of %" PRIu64
            ": alone it could stop the chain; keep every stake at a third or less",
            largest, total);
    }
    return CR_OK;
}

struct ranked {
    struct cr_hash id;
    uint32_t index;
};

static int by_id(const void *a, const void *b)
{
    const struct ranked *left = a, *right = b;
    return cr_hash_compare(&left->id, &right->id);
}

static enum cr_err check_accounts(const struct cr_genesis *genesis,
                                  struct cr_config_failure *failure)
{
    if (genesis->accounts_count > CR_GENESIS_ACCOUNTS_MAX) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "accounts: more than %d",
                               CR_GENESIS_ACCOUNTS_MAX);
    }
    uint64_t total = 0;
    struct cr_hash before = {{0}};
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_genesis_account *account = &genesis->accounts[i];
        if (cr_alg_key_bytes(account->key.alg) == 0) {
            return cr_genesis_fail(failure, CR_ERR_CONFIG, "accounts[%u].key: unknown algorithm",
                                   i);
        }
        if (account->balance > sum_max - total) {
            return cr_genesis_fail(failure, CR_ERR_CONFIG,
                                   "the sum of the balances exceeds 2^63 - 1");
        }
        total += account->balance;
        const struct cr_hash id = cr_public_key_account(&account->key);
        if (i > 0 && cr_hash_compare(&before, &id) >= 0) {
            return cr_genesis_fail(failure, CR_ERR_CONFIG,
                                   "accounts[%u]: repeated, or not sorted by id", i);
        }
        before = id;
    }
    return CR_OK;
}

static enum cr_err check_protocol(uint64_t number, struct cr_config_failure *failure)
{
    char why[CR_PROTOCOL_WHY_BYTES];
    if (cr_knows_protocol(number, why)) return CR_OK;
    return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s", why);
}

static enum cr_err check(const struct cr_genesis *genesis, struct cr_config_failure *failure)
{
    if (!cr_name_ok(genesis->chain)) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "chain: '%s' is no name: 1 to %d letters, digits, '-', '_', '.'",
                               genesis->chain, CR_NAME_BYTES_MAX);
    }
    if (genesis->timestamp_ms == 0 || genesis->timestamp_ms > sum_max) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "timestamp_ms: out of range");
    }
    enum cr_err err = check_protocol(genesis->protocol, failure);
    if (err == CR_OK) err = cr_genesis_check_parameters(genesis, failure);
    if (err == CR_OK) err = check_validators(genesis, failure);
    if (err == CR_OK) err = check_accounts(genesis, failure);
    if (err == CR_OK) err = cr_genesis_check_governance(genesis, failure);
    return err;
}

/* ---- to JSON ---- */

static json_t *hex_of(const struct cr_public_key *key)
{
    return cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg));
}

static json_t *validator_json(const struct cr_genesis_validator *v)
{
    json_t *standby = v->standby_votes > 0 ? json_integer((json_int_t)v->standby_votes) : NULL;
    return json_pack("{s:s,s:I,s:s,s:o,s:o,s:o*}", "name", v->name, "stake", (json_int_t)v->stake,
                     "address", v->address, "consensus_key", hex_of(&v->consensus_key),
                     "transport_key", hex_of(&v->transport_key), "standby", standby);
}

static json_t *account_json(const struct cr_genesis_account *account)
{
    return json_pack("{s:s,s:o,s:I}", "algorithm", cr_alg_name(account->key.alg), "key",
                     hex_of(&account->key), "balance", (json_int_t)account->balance);
}

static int format_of(const struct cr_genesis *genesis)
{
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE)) return FORMAT_1;
    if (cr_protocol_is_draft(genesis->protocol)) return FORMAT_2;
    return cr_genesis_has_owners(genesis) ? FORMAT_4 : FORMAT_3;
}

/* The canonical bytes with the newline; the caller frees them. NULL: out of memory. */
static char *encode(const struct cr_genesis *genesis, size_t *count)
{
    json_t *validators = json_array(), *accounts = json_array();
    bool ok = true;
    for (uint32_t i = 0; i < genesis->validators_count; i++)
        ok &= json_array_append_new(validators, validator_json(&genesis->validators[i])) == 0;
    for (uint32_t i = 0; i < genesis->accounts_count; i++)
        ok &= json_array_append_new(accounts, account_json(&genesis->accounts[i])) == 0;
    json_t *root = json_pack("{s:i,s:s,s:I,s:o,s:o,s:o}", "format", format_of(genesis), "chain",
                             genesis->chain, "timestamp_ms", (json_int_t)genesis->timestamp_ms,
                             "parameters", cr_genesis_encode_parameters(genesis), "validators",
                             validators, "accounts", accounts);
    if (cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE))
        ok &= json_object_set_new(root, "protocol", json_integer(genesis->protocol)) == 0;
    ok = ok && root != NULL && cr_genesis_encode_governance(genesis, root);
    char *text = ok ? json_dumps(root, JSON_SORT_KEYS | JSON_COMPACT) : NULL;
    json_decref(root);
    if (text == NULL) return NULL;
    const size_t bytes = strlen(text);
    char *line = realloc(text, bytes + 2);
    if (line == NULL) {
        free(text);
        return NULL;
    }
    memcpy(line + bytes, "\n", 2);
    *count = bytes + 1;
    return line;
}

/* ---- from JSON ---- */

static enum cr_err decode_key(const char *hex, enum cr_alg alg, const char *whose,
                              struct cr_public_key *out, struct cr_config_failure *failure)
{
    out->alg = alg;
    if (cr_hex_decode(hex, strlen(hex), out->bytes, cr_alg_key_bytes(alg)) != CR_OK) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s: not %u bytes of %s key in hexadecimal",
                               whose, cr_alg_key_bytes(alg), cr_alg_name(alg));
    }
    return CR_OK;
}

static enum cr_err copy_text(char *out, size_t out_bytes, const char *text, const char *whose,
                             struct cr_config_failure *failure)
{
    const size_t bytes = strlen(text);
    if (bytes >= out_bytes)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s: the text is too long", whose);
    memcpy(out, text, bytes + 1);
    return CR_OK;
}

/* Whether the object has these members, and only these. */
static enum cr_err check_members(json_t *json, const char *where,
                                 const struct cr_json_member *members, uint32_t count,
                                 struct cr_config_failure *failure)
{
    char why[CR_JSON_WHY_BYTES];
    if (cr_json_has_only(json, where, members, count, why)) return CR_OK;
    return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s", why);
}

static const char *text_of(const json_t *json, const char *name)
{
    return json_string_value(json_object_get(json, name));
}

static json_int_t number_of(const json_t *json, const char *name)
{
    return json_integer_value(json_object_get(json, name));
}

static enum cr_err decode_validator(json_t *json, uint32_t index, struct cr_genesis_validator *out,
                                    struct cr_config_failure *failure)
{
    static const struct cr_json_member members[] = {
        {"name", JSON_STRING, false},          {"address", JSON_STRING, false},
        {"stake", JSON_INTEGER, false},        {"consensus_key", JSON_STRING, false},
        {"transport_key", JSON_STRING, false}, {"owner", JSON_STRING, true},
        {"standby", JSON_INTEGER, true}};
    char where[32];
    (void)snprintf(where, sizeof where, "validators[%" PRIu32 "]", index);
    enum cr_err err = check_members(json, where, members, CR_COUNT_OF(members), failure);
    if (err != CR_OK) return err;
    const char *name = text_of(json, "name");
    const json_int_t stake = number_of(json, "stake"), standby = number_of(json, "standby");
    if (stake < 0 || standby < 0 || (stake == 0 && standby == 0))
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validator '%s': no stake", name);
    out->stake = (uint64_t)stake;
    out->standby_votes = (uint64_t)standby;
    err = copy_text(out->name, sizeof out->name, name, "name", failure);
    if (err == CR_OK) {
        err = copy_text(out->address, sizeof out->address, text_of(json, "address"), "address",
                        failure);
    }
    if (err == CR_OK) {
        err = decode_key(text_of(json, "consensus_key"), CR_ALG_MLDSA65, "consensus_key",
                         &out->consensus_key, failure);
    }
    if (err == CR_OK) {
        err = decode_key(text_of(json, "transport_key"), CR_ALG_MLDSA65, "transport_key",
                         &out->transport_key, failure);
    }
    return err;
}

static enum cr_err decode_account(json_t *json, uint32_t index, struct cr_genesis_account *out,
                                  struct cr_config_failure *failure)
{
    static const struct cr_json_member members[] = {{"algorithm", JSON_STRING, false},
                                                    {"key", JSON_STRING, false},
                                                    {"balance", JSON_INTEGER, false}};
    char where[32];
    (void)snprintf(where, sizeof where, "accounts[%" PRIu32 "]", index);
    const enum cr_err err = check_members(json, where, members, CR_COUNT_OF(members), failure);
    if (err != CR_OK) return err;
    const char *algorithm = text_of(json, "algorithm");
    const json_int_t balance = number_of(json, "balance");
    const enum cr_alg alg = cr_alg_parse(algorithm);
    if (alg == 0) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "accounts: unknown algorithm '%s'",
                               algorithm);
    }
    if (balance < 0) return cr_genesis_fail(failure, CR_ERR_CONFIG, "accounts: a balance below 0");
    out->balance = (uint64_t)balance;
    return decode_key(text_of(json, "key"), alg, "accounts: key", &out->key, failure);
}

static enum cr_err decode_lists(json_t *validators, json_t *accounts, struct cr_genesis *out,
                                struct cr_config_failure *failure)
{
    const size_t validators_count = json_array_size(validators);
    const size_t accounts_count = json_array_size(accounts);
    if (validators_count > CR_VALIDATORS_MAX)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "validators: more than %d",
                               CR_VALIDATORS_MAX);
    if (accounts_count > CR_GENESIS_ACCOUNTS_MAX)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "accounts: more than %d",
                               CR_GENESIS_ACCOUNTS_MAX);
    out->validators_count = (uint32_t)validators_count;
    out->accounts_count = (uint32_t)accounts_count;
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < validators_count; i++)
        err = decode_validator(json_array_get(validators, i), i, &out->validators[i], failure);
    for (uint32_t i = 0; err == CR_OK && i < accounts_count; i++)
        err = decode_account(json_array_get(accounts, i), i, &out->accounts[i], failure);
    return err;
}

static enum cr_err decode_protocol(const json_t *root, struct cr_genesis *out,
                                   struct cr_config_failure *failure)
{
    const json_t *member = json_object_get(root, "protocol");
    const json_int_t format = number_of(root, "format");
    const json_int_t number = member == NULL ? CR_PROTOCOL_1 : json_integer_value(member);
    if (number < 1 || number > UINT32_MAX)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "protocol: out of range");
    out->protocol = (uint32_t)number;
    if (format >= FORMAT_1 && format <= FORMAT_4) return CR_OK;
    return cr_genesis_fail(failure, CR_ERR_CONFIG,
                           "format %" JSON_INTEGER_FORMAT " is not known here, only %d to %d",
                           format, FORMAT_1, FORMAT_4);
}

static enum cr_err check_format(const json_t *root, const struct cr_genesis *genesis,
                                struct cr_config_failure *failure)
{
    if (number_of(root, "format") == format_of(genesis)) return CR_OK;
    return cr_genesis_fail(failure, CR_ERR_CONFIG, "protocol: %" PRIu32 " needs format %d%s",
                           genesis->protocol, format_of(genesis),
                           format_of(genesis) == FORMAT_4 ? " if a validator has an owner" : "");
}

static enum cr_err decode(json_t *root, struct cr_genesis *out, struct cr_config_failure *failure)
{
    static const struct cr_json_member members[] = {
        {"format", JSON_INTEGER, false},       {"chain", JSON_STRING, false},
        {"timestamp_ms", JSON_INTEGER, false}, {"parameters", JSON_OBJECT, false},
        {"validators", JSON_ARRAY, false},     {"accounts", JSON_ARRAY, false},
        {"operator", JSON_STRING, true},       {"protocol", JSON_INTEGER, true},
        {"registrar", JSON_STRING, true},      {"groups", JSON_ARRAY, true},
        {"organisations", JSON_ARRAY, true},   {"prefixes", JSON_ARRAY, true}};
    /* The protocol comes first: a later one may have another format and other members. */
    const json_int_t number = number_of(root, "protocol");
    enum cr_err err = number > 0 ? check_protocol((uint64_t)number, failure) : CR_OK;
    if (err == CR_OK) err = check_members(root, "", members, CR_COUNT_OF(members), failure);
    if (err == CR_OK) err = decode_protocol(root, out, failure);
    if (err != CR_OK) return err;
    const json_int_t timestamp = number_of(root, "timestamp_ms");
    if (timestamp <= 0)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "timestamp_ms: out of range");
    out->timestamp_ms = (uint64_t)timestamp;
    err = copy_text(out->chain, sizeof out->chain, text_of(root, "chain"), "chain", failure);
    if (err == CR_OK) {
        err = decode_lists(json_object_get(root, "validators"), json_object_get(root, "accounts"),
                           out, failure);
    }
    if (err == CR_OK) err = cr_genesis_decode_governance(root, out, failure);
    if (err == CR_OK) err = check_format(root, out, failure);
    if (err != CR_OK) return err;
    return cr_genesis_decode_parameters(json_object_get(root, "parameters"), out, failure);
}

/* ---- files ---- */

/* The id covers the exact bytes, so a file that an editor has changed is refused, not repaired. */
static enum cr_err check_form(const struct cr_text_file *file, const struct cr_genesis *genesis,
                              struct cr_config_failure *failure)
{
    size_t count = 0;
    char *canonical = encode(genesis, &count);
    if (canonical == NULL) return cr_genesis_fail(failure, CR_ERR_IO, "memory is out");
    const bool same = count == file->count && memcmp(canonical, file->text, count) == 0;
    free(canonical);
    if (same && !file->is_edited) return CR_OK;
    if (same) {
        return cr_genesis_fail(
            failure, CR_ERR_CONFIG,
            "an edited copy: an editor or a transfer has changed its encoding or line ends "
            "(UTF-16, byte order mark, CR LF); fetch the original");
    }
    return cr_genesis_fail(failure, CR_ERR_CONFIG,
                           "not canonical JSON (sorted keys, no spaces, one newline at the end); "
                           "was it edited? fetch the original");
}

static enum cr_err load(const struct cr_text_file *file, struct cr_genesis *out,
                        struct cr_config_failure *failure)
{
    char why[CR_JSON_WHY_BYTES];
    json_t *root = cr_json_parse(file->text, file->count, 0, why);
    if (root == NULL) return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s", why);
    enum cr_err err = decode(root, out, failure);
    json_decref(root);
    if (err == CR_OK) err = check(out, failure);
    if (err == CR_OK) err = check_form(file, out, failure);
    out->id = cr_hash_of(file->text, file->count);
    return err;
}

enum cr_err cr_genesis_parse(const char *text, struct cr_genesis *out,
                             struct cr_config_failure *failure)
{
    const struct cr_text_file file = {.text = strdup(text), .count = strlen(text)};
    if (file.text == NULL) return cr_genesis_fail(failure, CR_ERR_IO, "out of memory");
    memset(out, 0, sizeof *out);
    const enum cr_err err = load(&file, out, failure);
    free(file.text);
    return err;
}

/* Puts the path in front of the message. */
static enum cr_err with_path(enum cr_err err, const char *path, struct cr_config_failure *failure)
{
    if (err == CR_OK) return CR_OK;
    char reason[sizeof failure->text];
    memcpy(reason, failure->text, sizeof reason);
    return cr_genesis_fail(failure, err, "%s: %s", path, reason);
}

enum cr_err cr_genesis_load(const char *path, struct cr_genesis *out,
                            struct cr_config_failure *failure)
{
    struct cr_text_file file;
    if (!cr_text_file_open(path, CR_GENESIS_FILE_BYTES_MAX, &file)) {
        if (errno == EFBIG) {
            return cr_genesis_fail(
                failure, CR_ERR_CONFIG,
                "%s is too large: a genesis has at most %d MiB; is it the right file?", path,
                CR_GENESIS_FILE_BYTES_MAX >> 20);
        }
        const enum cr_err err = errno == ENOENT ? CR_ERR_NOT_FOUND : CR_ERR_IO;
        return with_path(cr_genesis_fail(failure, err, "cannot read: %s", strerror(errno)), path,
                         failure);
    }
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    const enum cr_err err = genesis == NULL ? cr_genesis_fail(failure, CR_ERR_IO, "memory is out")
                                            : load(&file, genesis, failure);
    if (genesis != NULL && err == CR_OK) *out = *genesis;
    free(genesis);
    cr_text_file_free(&file);
    return with_path(err, path, failure);
}

/* Each takes its owner along. */
static void sort_validators(struct cr_genesis *genesis)
{
    struct cr_genesis_validator *validators = genesis->validators;
    for (uint32_t i = 1; i < genesis->validators_count; i++) {
        const struct cr_genesis_validator validator = validators[i];
        const struct cr_hash owner = genesis->owners[i];
        uint32_t at = i;
        for (; at > 0 && by_consensus_key(&validators[at - 1], &validator) > 0; at--) {
            validators[at] = validators[at - 1];
            genesis->owners[at] = genesis->owners[at - 1];
        }
        validators[at] = validator;
        genesis->owners[at] = owner;
    }
}

static enum cr_err sort(struct cr_genesis *genesis, struct cr_config_failure *failure)
{
    if (genesis->validators_count > CR_VALIDATORS_MAX ||
        genesis->accounts_count > CR_GENESIS_ACCOUNTS_MAX) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "more than %d validators or %d accounts",
                               CR_VALIDATORS_MAX, CR_GENESIS_ACCOUNTS_MAX);
    }
    const uint32_t count = genesis->accounts_count;
    sort_validators(genesis);
    if (count == 0) return CR_OK;

    struct ranked *ranks = calloc(count, sizeof *ranks);
    struct cr_genesis_account *sorted = calloc(count, sizeof *sorted);
    const bool ok = ranks != NULL && sorted != NULL;
    for (uint32_t i = 0; ok && i < count; i++)
        ranks[i] = (struct ranked){cr_public_key_account(&genesis->accounts[i].key), i};
    if (ok) {
        qsort(ranks, count, sizeof *ranks, by_id);
        for (uint32_t i = 0; i < count; i++)
            sorted[i] = genesis->accounts[ranks[i].index];
        memcpy(genesis->accounts, sorted, count * sizeof *sorted);
    }
    free(sorted);
    free(ranks);
    return ok ? CR_OK : cr_genesis_fail(failure, CR_ERR_IO, "memory is out");
}

static enum cr_err publish(const char *path, const char *bytes, size_t count,
                           struct cr_config_failure *failure)
{
    if (cr_new_file(path, bytes, count, CR_READERS_ALL)) return CR_OK;
    if (errno == EEXIST)
        return cr_genesis_fail(failure, CR_ERR_EXISTS, "it exists already; remove it first");
    if (strlen(path) >= CR_PATH_BYTES_MAX)
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "the path is too long");
    return cr_genesis_fail(failure, CR_ERR_IO, "cannot create: %s", strerror(errno));
}

/* `path` NULL: writes nothing. */
static enum cr_err finish(struct cr_genesis *genesis, const char *path,
                          struct cr_config_failure *failure)
{
    enum cr_err err = sort(genesis, failure);
    if (err == CR_OK) err = check(genesis, failure);
    if (err != CR_OK) return err;
    size_t count = 0;
    char *bytes = encode(genesis, &count);
    if (bytes == NULL) return cr_genesis_fail(failure, CR_ERR_IO, "memory is out");
    if (path != NULL) err = publish(path, bytes, count, failure);
    if (err == CR_OK) genesis->id = cr_hash_of(bytes, count);
    free(bytes);
    return err;
}

enum cr_err cr_genesis_save(struct cr_genesis *genesis, const char *path,
                            struct cr_config_failure *failure)
{
    return with_path(finish(genesis, path, failure), path, failure);
}

enum cr_err cr_genesis_identify(struct cr_genesis *genesis, struct cr_config_failure *failure)
{
    return finish(genesis, NULL, failure);
}
