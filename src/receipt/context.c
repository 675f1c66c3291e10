/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/context.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/name.h"
#include "ledger/governance/settings.h"
#include "receipt/endorsed.h"
#include "json/members.h"

static uint64_t number_in(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static const char *name_of(const json_t *node)
{
    return json_string_value(json_object_get(node, "name"));
}

/* ---- names and places ---- */

bool cr_context_name_ok(const char *name)
{
    return isalpha((unsigned char)name[0]) && strlen(name) <= CR_OWN_NAME_BYTES_MAX &&
           cr_name_ok(name) && cr_context_is_stored(name);
}

bool cr_context_is_stored(const char *word)
{
    return strpbrk(word, "/.") == NULL;
}

bool cr_context_path(const char *name, const char *file, char out[CR_CONTEXT_PATH_BYTES])
{
    const char *data = getenv("XDG_DATA_HOME"), *home = getenv("HOME");
    const bool has_data = data && data[0] == '/';
    if (!has_data && !(home && home[0] == '/')) return false;
    return snprintf(out, CR_CONTEXT_PATH_BYTES, "%s%s/creto/contexts/%s%s%s",
                    has_data ? data : home, has_data ? "" : "/.local/share", name, file ? "/" : "",
                    file ? file : "") < CR_CONTEXT_PATH_BYTES;
}

const char *cr_context_of_environment(void)
{
    const char *word = getenv("CRETO_CONTEXT");
    return word && word[0] ? word : NULL;
}

bool cr_context_current(char out[CR_OWN_NAME_BYTES_MAX + 1])
{
    char path[CR_CONTEXT_PATH_BYTES];
    memset(out, 0, CR_OWN_NAME_BYTES_MAX + 1);
    return cr_context_path(".current", NULL, path) &&
           readlink(path, out, CR_OWN_NAME_BYTES_MAX) > 0;
}

/* ---- weights ---- */

json_t *cr_context_nodes(const struct cr_user_context *context)
{
    return json_object_get(context->network, "nodes");
}

json_t *cr_context_find_node(const struct cr_user_context *context, const char *name)
{
    const json_t *nodes = cr_context_nodes(context);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (strcmp(name_of(json_array_get(nodes, i)), name) == 0) return json_array_get(nodes, i);
    return NULL;
}

/* Their eras may differ. */
static bool have_same_key(const char *signer, const char *other)
{
    const char *era = strrchr(signer, '/');
    return era && strncmp(signer, other, (size_t)(era + 1 - signer)) == 0;
}

uint64_t cr_context_weight(const struct cr_trust *trust, const json_t *node)
{
    const char *last = NULL;
    uint64_t stake = 0;
    for (size_t i = 0; node && i < cr_trust_count(trust); i++) {
        const json_t *committee = cr_trust_committee(trust, i);
        json_t *stakes = json_object_get(committee, "stakes");
        const char *signer = cr_trust_find_signer(stakes, name_of(node));
        const bool is_taken = signer && last && stake == 0 && !have_same_key(signer, last);
        if (is_taken && number_in(committee, "epoch") > number_in(node, "since")) return 0;
        stake = signer ? number_in(stakes, signer) : 0;
        if (signer) last = signer;
    }
    return stake;
}

bool cr_context_suffices(const struct cr_user_context *context, const struct cr_trust *trust)
{
    const json_t *nodes = cr_context_nodes(context);
    uint64_t total, weight = 0;
    (void)cr_trust_quorum_of(cr_trust_newest(trust), &total);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        weight += cr_context_weight(trust, json_array_get(nodes, i));
    return weight > total / 3;
}

bool cr_context_is_narrow(const struct cr_user_context *context)
{
    char why[CR_JSON_WHY_BYTES];
    struct cr_trust first;
    if (cr_context_suffices(context, &context->trust)) return false;
    CR_ASSERT(cr_trust_read(json_object_get(context->network, "trust"), &first, why));
    return !cr_context_suffices(context, &first);
}

/* ---- the members ---- */

static bool check_nodes(const struct cr_user_context *context, char *why)
{
    static const struct cr_json_member members[] = {{"name", JSON_STRING, false},
                                                    {"url", JSON_STRING, false},
                                                    {"authority", JSON_STRING, true},
                                                    {"since", JSON_INTEGER, true}};
    const json_t *nodes = cr_context_nodes(context);
    if (json_array_size(nodes) == 0 || json_array_size(nodes) > CR_VALIDATORS_MAX)
        return cr_json_refuse(why, "nodes must have 1 to %d items", CR_VALIDATORS_MAX);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        char where[32];
        (void)snprintf(where, sizeof where, "nodes[%zu]", i);
        if (!cr_json_has_only(node, where, members, CR_COUNT_OF(members), why)) return false;
        if (!cr_name_ok(name_of(node)))
            return cr_json_refuse(why, "%s.name is not the name of a validator", where);
        if (cr_context_find_node(context, name_of(node)) != node)
            return cr_json_refuse(why, "%s.name occurs twice", where);
        if (number_in(node, "since") > INT64_MAX)
            return cr_json_refuse(why, "%s.since is negative", where);
    }
    return true;
}

static bool read_trust(const json_t *json, struct cr_trust *out, char *why)
{
    char fault[CR_JSON_WHY_BYTES];
    uint8_t bytes[CR_MLDSA65_KEY_BYTES];
    json_t *keys = json_object_get(json, "transport_keys"), *key;
    const char *name;
    if (!cr_trust_read(json, out, fault))
        return cr_json_refuse(why, "trust: %.*s", (int)strcspn(fault, ";"), fault);
    if (json_integer_value(json_object_get(json, "epoch")) <= 0)
        return cr_json_refuse(why, "trust.epoch is damaged");
    if (!cr_json_read_hex(json_object_get(json, "origin"), bytes, CR_HASH_BYTES))
        return cr_json_refuse(why, "trust.origin is damaged");
    json_object_foreach(keys, name, key)
    {
        if (!cr_json_read_hex(key, bytes, sizeof bytes))
            return cr_json_refuse(why, "trust.transport_keys is damaged");
    }
    return true;
}

static bool add_endorsed(const struct cr_user_context *context)
{
    const json_t *list =
        json_object_get(json_object_get(context->network, "trust"), CR_ENDORSEMENTS);
    return !list || cr_trust_add_endorsed(&context->trust, list);
}

static bool take_fingerprint(const json_t *network, struct cr_hash *out)
{
    json_t *covered = json_deep_copy(network);
    json_array_clear(json_object_get(json_object_get(covered, "trust"), CR_ENDORSEMENTS));
    char *text = json_dumps(covered, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(covered);
    if (!text) return false;
    *out = cr_hash_of(text, strlen(text));
    free(text);
    return true;
}

bool cr_context_read(json_t *network, struct cr_user_context *out, char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"format", JSON_STRING, false},
                                                    {"nodes", JSON_ARRAY, false},
                                                    {"trust", JSON_OBJECT, false},
                                                    {"genesis", JSON_STRING, false}};
    const json_t *genesis = json_object_get(network, "genesis");
    out->network = network;
    if (!cr_is_network_file(network))
        return cr_json_refuse(why, "its format is not " CR_NETWORK_FORMAT);
    if (!cr_json_has_only(network, "", members, CR_COUNT_OF(members), why)) return false;
    out->proven = json_deep_copy(json_object_get(network, "trust"));
    json_object_del(out->proven, "checked"); /* the maker of the file must not put off a check */
    json_object_del(out->proven, CR_ENDORSEMENTS);
    json_object_del(out->proven, CR_CANDIDATES);
    if (!check_nodes(out, why) || !read_trust(out->proven, &out->trust, why)) return false;
    const struct cr_hash id = cr_hash_of(json_string_value(genesis), json_string_length(genesis));
    if (!cr_hash_equal(&id, &out->trust.genesis_id))
        return cr_json_refuse(why, "genesis does not have the hash trust.genesis_id");
    if (!add_endorsed(out)) return cr_json_refuse(why, "trust." CR_ENDORSEMENTS " is damaged");
    return take_fingerprint(network, &out->fingerprint) || cr_json_refuse(why, "out of memory");
}

bool cr_is_network_file(const json_t *json)
{
    const char *format = cr_json_word(json_object_get(json, "format"));
    return format && strcmp(format, CR_NETWORK_FORMAT) == 0;
}

json_t *cr_trust_take(json_t *file, struct cr_trust *out, char why[CR_JSON_WHY_BYTES])
{
    if (!cr_is_network_file(file)) return cr_trust_read(file, out, why) ? json_incref(file) : NULL;
    struct cr_user_context context = {0};
    json_t *trust =
        cr_context_read(json_incref(file), &context, why) ? json_incref(context.proven) : NULL;
    *out = context.trust;
    cr_context_free(&context);
    return trust;
}

enum cr_err cr_context_check_fingerprint(const struct cr_user_context *context, const char *hex,
                                         const char **why)
{
    struct cr_hash expected;
    *why = "--fingerprint needs all 64 hexadecimal digits";
    if (cr_hex_decode(hex, strlen(hex), expected.bytes, CR_HASH_BYTES) != CR_OK)
        return CR_ERR_CONFIG;
    *why =
        "the file has another fingerprint; get the network file from the operator who gave you the "
        "fingerprint";
    return cr_hash_equal(&expected, &context->fingerprint) ? CR_OK : CR_ERR_MISMATCH;
}

bool cr_context_read_local(json_t *local, struct cr_user_context *context,
                           char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"own", JSON_STRING, true},
                                                    {"token_file", JSON_STRING, true},
                                                    {"ca_file", JSON_STRING, true},
                                                    {"cert_file", JSON_STRING, true},
                                                    {"names", JSON_OBJECT, true}};
    json_t *names = json_object_get(local, "names"), *id;
    const char *name;
    context->local = local;
    if (!cr_json_has_only(local, "", members, CR_COUNT_OF(members), why)) return false;
    json_object_foreach(names, name, id)
    {
        uint8_t bytes[CR_HASH_BYTES];
        if (!cr_context_name_ok(name))
            return cr_json_refuse(why, "names.%.40s: a name has " CR_OWN_NAME_FORM, name);
        if (strcmp(name, CR_VALIDATORS_GROUP_NAME) == 0 || strcmp(name, "any") == 0 ||
            strcmp(name, "none") == 0)
            return cr_json_refuse(why, "names.%s: commands give this word another meaning", name);
        if (!cr_json_read_hex(id, bytes, sizeof bytes))
            return cr_json_refuse(why, "names.%s is not an id of 64 hexadecimal digits", name);
    }
    return true;
}

/* ---- the files ---- */

static bool is_absent(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* All of it can be proven again, so a damaged file is no error. */
static void load_proven(const char *word, cr_context_source *source,
                        struct cr_user_context *context)
{
    char why[CR_JSON_WHY_BYTES], hex[2 * CR_HASH_BYTES + 1], *path = context->proven_path;
    struct cr_trust trust;
    cr_hex_encode(context->fingerprint.bytes, CR_HASH_BYTES, hex);
    const bool has_place = cr_context_is_stored(word)
                               ? cr_context_path(word, "trust.json", path)
                               : cr_context_path(CR_CONTEXT_CACHE, hex, path);
    if (!has_place) path[0] = 0;
    json_t *json = access(path, R_OK) == 0 ? source(path, why) : NULL;
    if (json && read_trust(json, &trust, why) &&
        cr_hash_equal(&trust.genesis_id, &context->trust.genesis_id) &&
        number_in(json, "epoch") >= number_in(context->proven, "epoch")) {
        json_decref(context->proven);
        context->proven = json_incref(json);
        context->trust = trust;
        (void)add_endorsed(context); /* they were valid for the network file */
    }
    json_decref(json);
}

static enum cr_err refuse(enum cr_err err, const char *path, const char *fault, const char *advice,
                          char *why)
{
    (void)snprintf(why, CR_CONTEXT_WHY_BYTES, "%.300s: %.255s; %.80s", path, fault, advice);
    return err;
}

enum cr_err cr_context_load(const char *word, cr_context_source *source,
                            struct cr_user_context *out, char why[CR_CONTEXT_WHY_BYTES])
{
    char stored[CR_CONTEXT_PATH_BYTES], fault[CR_JSON_WHY_BYTES];
    const bool is_stored = cr_context_is_stored(word);
    const char *path = is_stored ? stored : word;
    if (is_stored && (!cr_context_path(word, "network.json", stored) || is_absent(stored))) {
        return refuse(CR_ERR_NOT_FOUND, word, "no such context",
                      "see 'creto context list'; the path of a file needs a '/' or a '.'", why);
    }
    json_t *json = source(path, fault);
    if (!json || !cr_context_read(json, out, fault)) {
        return refuse(is_absent(path) ? CR_ERR_NOT_FOUND : CR_ERR_CONFIG, path, fault,
                      "ask a validator's operator for the network file", why);
    }
    load_proven(word, source, out);
    if (!is_stored || !cr_context_path(word, "local.json", stored) || is_absent(stored))
        return CR_OK;
    json = source(stored, fault);
    if (json && cr_context_read_local(json, out, fault)) return CR_OK;
    return refuse(CR_ERR_CONFIG, stored, fault, "correct it with an editor", why);
}

void cr_context_free(struct cr_user_context *context)
{
    json_decref(context->network);
    json_decref(context->local);
    json_decref(context->proven);
    *context = (struct cr_user_context){0};
}
