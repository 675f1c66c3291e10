/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/context/network_file.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/context/chosen.h"
#include "client/answers.h"
#include "client/context/nodes.h"
#include "client/trust/update.h"
#include "config/genesis/genesis_file.h"
#include "receipt/endorsed.h"
#include "json/parse.h"

static int set_text_of_file(json_t *object, const char *member, const char *path)
{
    struct cr_text_file file;
    if (!cr_text_file_open(path, CR_GENESIS_FILE_BYTES_MAX, &file))
        return cr_cli_fail(cr_cli_exit_of(cr_path_error(errno)), "%s: %s", path, strerror(errno));
    const bool is_set = json_object_set_new(object, member, json_string(file.text)) == 0;
    cr_text_file_free(&file);
    return is_set ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_USAGE, "%s is not text", path);
}

int cr_network_file_begin(const char *genesis_path, struct cr_genesis *genesis, json_t **out)
{
    struct cr_config_failure failure;
    *out = json_pack("{s:s, s:[], s:n}", "format", CR_NETWORK_FORMAT, "nodes", "trust");
    const int code = set_text_of_file(*out, "genesis", genesis_path);
    if (code != CR_EXIT_OK) return code;
    const char *text = json_string_value(json_object_get(*out, "genesis"));
    const enum cr_err err = cr_genesis_parse(text, genesis, &failure);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s: %s", genesis_path, failure.text);
    if (json_object_set_new(*out, "trust", cr_trust_of_genesis(genesis)) == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
}

int cr_network_file_set_authority(json_t *node, const char *path)
{
    const int code = set_text_of_file(node, "authority", path);
    if (code != CR_EXIT_OK) return code;
    X509_STORE *store = cr_context_authority(json_string_value(json_object_get(node, "authority")));
    if (store == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "%s must contain PEM certificates, and no key", path);
    X509_STORE_free(store);
    return CR_EXIT_OK;
}

json_t *cr_network_file_set_node(json_t *nodes, const json_t *validator)
{
    json_t *name = json_object_get(validator, "name"), *url = json_object_get(validator, "url");
    if (url == NULL) return NULL;
    json_t *node = json_pack("{s:O, s:O, s:O*}", "name", name, "url", url, "authority",
                             json_object_get(validator, "authority"));
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        if (json_equal(json_object_get(json_array_get(nodes, i), "name"), name))
            return json_array_set_new(nodes, i, node) == 0 ? node : NULL;
    }
    return json_array_append_new(nodes, node) == 0 ? node : NULL;
}

static json_t *candidate_of(const struct cr_genesis_validator *validator)
{
    const struct cr_hash consensus = cr_public_key_account(&validator->consensus_key);
    const struct cr_hash transport = cr_public_key_account(&validator->transport_key);
    return json_pack("{s:o, s:o}", "consensus", cr_json_id(&consensus), "transport",
                     cr_json_id(&transport));
}

/* NAME/ID/ERA, with the id of the consensus key. NULL: the newest committee has no such name. */
static const char *find_signer(const json_t *trust, const char *name)
{
    const json_t *committees = json_object_get(trust, "committees");
    const json_t *newest = json_array_get(committees, json_array_size(committees) - 1);
    return cr_trust_find_signer(json_object_get(newest, "stakes"), name);
}

bool cr_network_file_has_member(const json_t *trust, const char *name)
{
    return find_signer(trust, name) != NULL;
}

static bool is_in_committee(const json_t *trust, const struct cr_genesis_validator *validator)
{
    const char *signer = find_signer(trust, validator->name);
    char id[2 * CR_HASH_BYTES + 1];
    uint8_t transport[CR_MLDSA65_KEY_BYTES];
    cr_hex_encode(cr_public_key_account(&validator->consensus_key).bytes, CR_HASH_BYTES, id);
    return signer != NULL && strstr(strchrnul(signer, '/'), id) != NULL &&
           cr_json_read_hex(
               json_object_get(json_object_get(trust, "transport_keys"), validator->name),
               transport, sizeof transport) &&
           memcmp(transport, validator->transport_key.bytes, sizeof transport) == 0;
}

bool cr_network_file_has_keys(const json_t *trust, const struct cr_genesis_validator *validator)
{
    json_t *own = candidate_of(validator);
    const bool is_candidate =
        json_equal(own, json_object_get(json_object_get(trust, CR_CANDIDATES), validator->name));
    json_decref(own);
    return is_candidate || is_in_committee(trust, validator);
}

void cr_network_file_add_candidate(json_t *trust, const struct cr_genesis_validator *validator)
{
    json_object_update_missing_new(trust, json_pack("{s:{}}", CR_CANDIDATES));
    json_object_set_new(json_object_get(trust, CR_CANDIDATES), validator->name,
                        candidate_of(validator));
}

void cr_network_file_set_trust(json_t *file, json_t *proven)
{
    const json_t *former = json_object_get(file, "trust");
    json_t *candidates = json_object_get(former, CR_CANDIDATES), *waiting = json_object(), *keys;
    const char *name;
    json_object_foreach(candidates, name, keys)
    {
        if (!cr_network_file_has_member(proven, name)) json_object_set(waiting, name, keys);
    }
    if (json_object_size(waiting) > 0) json_object_set(proven, CR_CANDIDATES, waiting);
    json_decref(waiting);
    if (json_object_get(former, CR_ENDORSEMENTS) != NULL)
        json_object_set_new(proven, CR_ENDORSEMENTS, json_array());
    json_object_set(file, "trust", proven);
}

static bool has_key_of(const json_t *list, const json_t *endorsement)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_object_get(json_array_get(list, i), "key"),
                       json_object_get(endorsement, "key")))
            return true;
    }
    return false;
}

bool cr_network_file_endorse(json_t *file, const json_t *proven, const json_t *endorsements)
{
    static const char *const fields[] = {"committees", "transport_keys"};
    const json_t *trust = json_object_get(file, "trust");
    json_t *list = json_object_get(trust, CR_ENDORSEMENTS);
    if (list == NULL) return false;
    for (size_t i = 0; i < CR_COUNT_OF(fields); i++) {
        if (!json_equal(json_object_get(trust, fields[i]), json_object_get(proven, fields[i])))
            return false;
    }
    for (size_t i = 0; i < json_array_size(endorsements); i++) {
        json_t *endorsement = json_array_get(endorsements, i);
        if (!has_key_of(list, endorsement)) json_array_append(list, endorsement);
    }
    return json_array_size(list) <= CR_ENDORSEMENTS_MAX;
}

/* ---- reading ---- */

bool cr_network_file_is(const char *path)
{
    struct cr_text_file file;
    struct stat status;
    char why[CR_JSON_WHY_BYTES];
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) ||
        !cr_text_file_open(path, CR_NETWORK_FILE_BYTES_MAX, &file))
        return false;
    json_t *json = cr_json_parse(file.text, file.count, 0, why);
    const bool is = cr_is_network_file(json);
    json_decref(json);
    cr_text_file_free(&file);
    return is;
}

int cr_network_file_open(const char *path, struct cr_user_context *out)
{
    char word[CR_PATH_BYTES_MAX + 2];
    (void)snprintf(word, sizeof word, "%s%s", cr_context_is_stored(path) ? "./" : "", path);
    return cr_cli_context_open(word, out);
}

int cr_network_file_check_fingerprint(const struct cr_user_context *context, const char *hex)
{
    const char *why;
    const enum cr_err err = cr_context_check_fingerprint(context, hex, &why);
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(err == CR_ERR_CONFIG ? CR_EXIT_USAGE : CR_EXIT_VERIFICATION, "%s", why);
}

/* ---- replacing ---- */

/* Nothing else may verify the receipts of the validators that a recovery has dropped. */
static int keep_former_trust(const char *path, const struct cr_user_context *before, uint64_t era)
{
    char aside[CR_PATH_BYTES_MAX + 64];
    (void)snprintf(aside, sizeof aside, "%s.trust-before-%" PRIu64, path, era);
    if (era == cr_trust_era(&before->trust) || access(aside, F_OK) == 0) return CR_EXIT_OK;
    const int code = cr_cli_save_json(aside, before->proven, cr_cli_write_new);
    return code != CR_EXIT_OK ? code : cr_cli_fail(code, "the former trust file is %s", aside);
}

int cr_network_file_replace(const char *word, const struct cr_user_context *before,
                            const struct cr_user_context *after)
{
    char stored[CR_CONTEXT_PATH_BYTES], advice[CR_ADVICE_BYTES];
    const bool is_stored =
        cr_context_is_stored(word) && cr_context_path(word, "network.json", stored);
    const char *path = is_stored ? stored : word;
    if (cr_context_is_narrow(after) && !cr_context_is_narrow(before)) {
        (void)cr_context_count_missing(after, advice);
        return cr_cli_fail(CR_EXIT_USAGE, "too few validators would have a URL: %s", advice);
    }
    int code = keep_former_trust(path, before, cr_trust_era(&after->trust));
    if (code == CR_EXIT_OK) code = cr_cli_save_json(path, after->network, cr_cli_replace_file);
    /* What was proven from the former file must not outrank the new one. */
    if (code != CR_EXIT_OK || !is_stored || cr_context_save_proven(before, after->proven))
        return code;
    return cr_cli_check_written(before->proven_path, cr_path_error(errno));
}

/* ---- printing ---- */

static json_t *describe(const char *word, const struct cr_user_context *context)
{
    json_t *nodes = json_deep_copy(cr_context_nodes(context));
    uint64_t total;
    (void)cr_trust_quorum_of(cr_trust_newest(&context->trust), &total);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        json_object_set_new(node, "stake",
                            cr_json_number(cr_context_weight(&context->trust, node)));
    }
    json_t *json = json_pack(
        "{s:o?, s:s, s:o, s:o, s:O, s:o, s:b, s:o}", "context", json_string(word), "chain",
        context->trust.chain, "genesis_id", cr_json_id(&context->trust.genesis_id), "fingerprint",
        cr_json_id(&context->fingerprint), "epoch", json_object_get(context->proven, "epoch"),
        "stake_total", cr_json_number(total), "narrow", cr_context_is_narrow(context), "nodes",
        nodes);
    json_object_update(json, context->local);
    return json;
}

static void print_description(const json_t *json)
{
    static const char *const members[] = {"context", "chain",      "genesis_id", "fingerprint",
                                          "own",     "token_file", "ca_file",    "cert_file"};
    json_t *nodes = json_object_get(json, "nodes"), *names = json_object_get(json, "names"), *id;
    const char *name;
    for (size_t i = 0; i < CR_COUNT_OF(members); i++) {
        const char *text = cr_client_text(json, members[i]);
        if (text[0] != 0) printf("%-12s %s\n", members[i], text);
    }
    printf("%-12s %" PRIu64 "\n", "epoch", cr_client_number(json, "epoch"));
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        printf("%-12s %s  %s  stake %" PRIu64 " of %" PRIu64 "%s\n", "node",
               cr_client_text(node, "name"), cr_client_text(node, "url"),
               cr_client_number(node, "stake"), cr_client_number(json, "stake_total"),
               json_object_get(node, "authority") != NULL ? "  with its authority" : "");
    }
    json_object_foreach(names, name, id)
    {
        printf("%-12s %s  %s\n", "name", name, cr_client_word(id));
    }
}

void cr_network_file_print(const char *word, const struct cr_user_context *context, bool as_json)
{
    json_t *json = describe(word, context);
    char advice[CR_ADVICE_BYTES];
    if (json_object_get(json, "own") == NULL && cr_context_count_missing(context, advice) > 0) {
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s%s",
                          cr_context_suffices(context, &context->trust)
                              ? ""
                              : "these nodes are too few to confirm an answer: ",
                          advice);
    }
    if (as_json)
        cr_cli_print_json(json_incref(json));
    else
        print_description(json);
    json_decref(json);
}
