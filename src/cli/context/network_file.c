/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/context/network_file.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "client/answers.h"
#include "client/context/nodes.h"
#include "client/trust/update.h"
#include "config/genesis/genesis_file.h"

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
        return cr_cli_fail(CR_EXIT_USAGE, "%s must have certificates in PEM, and no key", path);
    X509_STORE_free(store);
    return CR_EXIT_OK;
}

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
