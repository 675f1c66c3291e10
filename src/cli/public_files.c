/* SPDX-License-Identifier: Apache-2.0 */
/* public_files.c: reads what members hand to each other: validator.json and public keys. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/pkcs11.h"
#include "json/members.h"

static bool decode_key(const json_t *hex, enum cr_alg alg, struct cr_public_key *out)
{
    out->alg = alg;
    return cr_json_read_hex(hex, out->bytes, cr_alg_key_bytes(alg));
}

static const char *text_of(const json_t *json, const char *name)
{
    return json_string_value(json_object_get(json, name));
}

static int read_validator(const char *path, json_t *json, struct cr_genesis_validator *out)
{
    static const struct cr_json_member members[] = {
        {"name", JSON_STRING, false},          {"address", JSON_STRING, false},
        {"stake", JSON_INTEGER, false},        {"consensus_key", JSON_STRING, false},
        {"transport_key", JSON_STRING, false}, {"url", JSON_STRING, true},
        {"authority", JSON_STRING, true},      {"owner", JSON_OBJECT, true}};
    char why[CR_JSON_WHY_BYTES];
    if (!cr_json_has_only(json, "", members, CR_COUNT_OF(members), why))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s; expected a file from 'creto init'", path, why);
    const char *name = text_of(json, "name"), *address = text_of(json, "address");
    const json_int_t stake = json_integer_value(json_object_get(json, "stake"));
    if (!cr_name_ok(name)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s: invalid name '%s': 1 to %d letters, digits, '-', '_', '.'", path,
                           name, CR_NAME_BYTES_MAX);
    }
    if (!cr_address_ok(address))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: address '%s' is not a host:port", path, address);
    if (stake < 0) return cr_cli_fail(CR_EXIT_USAGE, "%s: stake is negative", path);
    if (!decode_key(json_object_get(json, "consensus_key"), CR_ALG_MLDSA65, &out->consensus_key) ||
        !decode_key(json_object_get(json, "transport_key"), CR_ALG_MLDSA65, &out->transport_key))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: a key is not ML-DSA-65 in hexadecimal", path);
    memcpy(out->name, name, strlen(name) + 1);
    memcpy(out->address, address, strlen(address) + 1);
    out->stake = (uint64_t)stake;
    return CR_EXIT_OK;
}

const char *const cr_cli_off_chain_fields[] = {"url", "authority", "owner", NULL};

json_t *cr_cli_validator_open(const char *path, struct cr_genesis_validator *out, int *code)
{
    json_t *json = cr_cli_load_json(path, code);
    if (json == NULL) return NULL;
    *out = (struct cr_genesis_validator){0};
    *code = read_validator(path, json, out);
    const char *url = json_string_value(json_object_get(json, "url"));
    if (*code == CR_EXIT_OK && url != NULL && strncmp(url, "https://", strlen("https://")) != 0)
        *code = cr_cli_fail(CR_EXIT_USAGE, "%s: its url must begin with https://", path);
    if (*code == CR_EXIT_OK) return json;
    json_decref(json);
    return NULL;
}

int cr_cli_validator_load(const char *path, struct cr_genesis_validator *out)
{
    int code;
    json_decref(cr_cli_validator_open(path, out, &code));
    return code;
}

static json_t *hex_of(const struct cr_public_key *key)
{
    return cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg));
}

/* The public key of a file in the folder of keys, in hexadecimal; NULL: there is none. */
static json_t *key_in_folder(const struct cr_config *config, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    if (!cr_path_join(path, config->keys, name) || access(path, R_OK) != 0 ||
        cr_cli_node_public_key(path, &key) != CR_EXIT_OK)
        return NULL;
    return hex_of(&key);
}

static void rewrite_validator(const char *path, const json_t *json)
{
    char *text = json_dumps(json, JSON_INDENT(2));
    CR_ASSERT(text != NULL);
    const enum cr_err err = cr_cli_replace_file(path, text);
    free(text);
    if (err == CR_OK)
        (void)cr_cli_fail(CR_EXIT_OK, "%s now names the keys of this folder", path);
    else
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s keeps other keys: %s", path, cr_cli_reason(err));
}

bool cr_cli_validator_follow_keys(const struct cr_config *config, const struct cr_public_key *known)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, config->home, "validator.json")) return false;
    json_t *json = json_load_file(path, 0, NULL);
    const json_t *named = json_object_get(json, "consensus_key");
    json_t *consensus = NULL;
    if (named != NULL)
        consensus = known != NULL ? hex_of(known) : key_in_folder(config, "consensus.key");
    const bool differs = consensus != NULL && !json_equal(named, consensus);
    json_t *next = differs ? key_in_folder(config, "next/consensus.key") : NULL;
    json_t *transport =
        differs && !json_equal(named, next) ? key_in_folder(config, "transport.key") : NULL;
    const bool is_outdated = transport != NULL;
    if (is_outdated) {
        json_object_set(json, "consensus_key", consensus);
        json_object_set(json, "transport_key", transport);
        rewrite_validator(path, json);
    }
    json_decref(transport);
    json_decref(next);
    json_decref(consensus);
    json_decref(json);
    return is_outdated;
}

int cr_cli_check_named_id(const char *path, const json_t *named, const struct cr_hash *id)
{
    struct cr_hash given;
    if (named == NULL ||
        (cr_json_read_hex(named, given.bytes, CR_HASH_BYTES) && cr_hash_equal(&given, id)))
        return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_VERIFICATION,
        "%s was changed: its id belongs to another key or group than the one in the file; ask for "
        "a new copy",
        path);
}

json_t *cr_cli_public_key_json(const struct cr_public_key *key)
{
    const struct cr_hash account = cr_public_key_account(key);
    return json_pack("{s:s, s:o, s:o}", "algorithm", cr_alg_name(key->alg), "account",
                     cr_json_id(&account), "key", hex_of(key));
}

int cr_cli_public_key_read(const char *path, const json_t *json, struct cr_public_key *out)
{
    static const struct cr_json_member members[] = {{"algorithm", JSON_STRING, false},
                                                    {"key", JSON_STRING, false}};
    char why[CR_JSON_WHY_BYTES];
    const json_t *proven = json_object_get(json, "key"); /* an object, from `creto account prove` */
    const bool is_proof = json_is_string(json_object_get(proven, "algorithm"));
    if (!is_proof && !cr_json_has(json, "", members, CR_COUNT_OF(members), why)) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s; expected the output of 'creto key show --json'",
                           path, why);
    }
    const enum cr_alg alg = cr_alg_parse(text_of(is_proof ? proven : json, "algorithm"));
    if (alg == 0 || !decode_key(is_proof ? json_object_get(proven, "hex") : proven, alg, out))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: no ML-DSA key in hexadecimal", path);
    const struct cr_hash id = cr_public_key_account(out);
    return cr_cli_check_named_id(path, json_object_get(json, "account"), &id);
}

/* Reads the output of `creto key show --json`, the owner in a validator.json, or a secret key. */
int cr_cli_public_key_load(const char *path, struct cr_public_key *out)
{
    bool is_key;
    int code = CR_EXIT_OK;
    json_t *json = cr_cli_json_or_key(path, &is_key, &code);
    if (json != NULL) {
        const json_t *owner = json_object_get(json, "owner");
        code = cr_cli_public_key_read(path, json_is_object(owner) ? owner : json, out);
        json_decref(json);
    }
    if (!is_key) return code;
    struct cr_secret_key *key = NULL;
    code = cr_cli_secret_key_read(path, &key);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(key, out);
    cr_secret_key_free(key);
    return CR_EXIT_OK;
}
