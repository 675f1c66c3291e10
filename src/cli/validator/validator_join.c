/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator join, creto validator offer
 *
 * JOIN needs the signatures of two keys: the owner's, and the proof by the new consensus key. If
 * they are on two machines, `offer` makes the proof on that of the node. */
#include <string.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/shell.h"
#include "cli/tx/possession.h"
#include "cli/tx/tx.h"
#include "json/members.h"

static struct {
    const char *file, *home;
    bool in_units;        /* --amount */
    struct cr_hash owner; /* that an offer names; else zero */
} join;

/* An offer for the id of a validator is most likely one for PROFILE. */
static json_t *prove_for_offer(struct cr_urls *urls, const char *path, int *code)
{
    static const enum cr_op_type either[] = {CR_OP_JOIN, CR_OP_PROFILE, CR_OP_JOIN};
    char hex[2 * CR_HASH_BYTES + 1];
    json_t *answer = NULL;
    bool is_validator = false;
    *code = cr_cli_get_json(urls, "/v1/validators", &answer);
    if (*code != CR_EXIT_OK) return NULL;
    const json_t *list = json_object_get(answer, "validators");
    cr_hex_encode(join.owner.bytes, CR_HASH_BYTES, hex);
    for (size_t i = 0; i < json_array_size(list); i++)
        is_validator |= strcmp(cr_client_text(json_array_get(list, i), "validator"), hex) == 0;
    json_decref(answer);
    return cr_cli_prove_for_file(urls, path, either + is_validator, &join.owner, code);
}

/* Adds the proof to an object with the member "profile". Without `sender` it is an offer. */
static int prove(json_t *json, const struct cr_config *config, struct cr_urls *urls,
                 const struct cr_hash *sender)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, config->keys, "consensus.key") || access(path, F_OK) != 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "there is no consensus.key in %s. Name the validator's folder with "
                           "--home, or make a file for 'join' on its machine: %s validator offer "
                           "--owner ACCOUNT",
                           config->keys, cr_shell_program());
    }
    int code = CR_EXIT_OK;
    json_t *proven = sender != NULL ? cr_cli_prove_possession(urls, path, CR_OP_JOIN, sender, &code)
                                    : prove_for_offer(urls, path, &code);
    if (proven == NULL) return code;
    if (strcmp(cr_client_text(json_object_get(proven, "key"), "hex"),
               cr_client_text(json_object_get(json, "profile"), "consensus_key")) != 0)
        code = cr_cli_fail(CR_EXIT_USAGE, "%s is not the key that the validator.json names", path);
    json_object_del(proven, "key");
    json_object_update(json, proven);
    json_decref(proven);
    return code;
}

/* ---- offer ---- */

static int run_validator_offer(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    static struct cr_config config;
    char home[CR_PATH_BYTES_MAX], path[CR_PATH_BYTES_MAX], hex[2 * CR_HASH_BYTES + 1];
    const struct cr_option more[] = {
        CR_OPT_HOME(&join.home),
        CR_OPT_TEXT("owner", "ACCOUNT", &query.owner, "the account that will join and bond")};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    code = cr_cli_prefer_home(&query.nodes, join.home, &query.urls);
    if (code != CR_EXIT_OK) return code;
    if (query.owner == NULL) return cr_cli_fail(CR_EXIT_USAGE, "--owner ACCOUNT is missing");
    code = cr_cli_account_of(query.owner, &join.owner);
    if (code == CR_EXIT_OK) code = cr_cli_config_load(join.home, &config);
    if (code != CR_EXIT_OK) return code;
    if (!cr_cli_home(join.home, home) || !cr_path_join(path, home, "validator.json"))
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    json_t *profile = cr_cli_load_json(path, &code);
    if (profile == NULL) return code;
    cr_hex_encode(join.owner.bytes, CR_HASH_BYTES, hex);
    json_t *offer = json_pack("{s:s, s:o}", "owner", hex, "profile", profile);
    code = prove(offer, &config, &query.urls, NULL);
    if (code == CR_EXIT_OK) cr_cli_print_json(json_incref(offer));
    json_decref(offer);
    return code;
}

/* ---- join ---- */

static json_t *make_join(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    join.file = words->list[0];
    uint64_t amount;
    *code = cr_network_read_amount(words->list[1], join.in_units, &amount);
    if (*code != CR_EXIT_OK) return NULL;
    json_t *file = cr_cli_load_json(join.file, code);
    if (file == NULL) return NULL;
    json_t *root = json_pack("{s:s, s:I}", "op", "join", "amount", (json_int_t)amount);
    json_t *proof = cr_cli_proof_in(file, CR_OP_JOIN);
    json_object_set(root, "profile", proof != NULL ? json_object_get(file, "profile") : file);
    if (proof != NULL) json_object_set(root, "proof", proof);
    const bool has_owner =
        cr_json_read_hex(json_object_get(file, "owner"), join.owner.bytes, CR_HASH_BYTES);
    json_decref(file);
    if (proof == NULL || has_owner) return root;
    json_decref(root);
    *code = cr_cli_fail(CR_EXIT_USAGE,
                        "%s: \"owner\" is missing; expected the output of '%s validator offer'",
                        join.file, cr_shell_program());
    return NULL;
}

/* Without --home the validator's folder is the one in which its validator.json lies. */
static int complete_join(json_t *root, struct cr_urls *urls, const struct cr_hash *sender)
{
    static struct cr_config config;
    char folder[CR_PATH_BYTES_MAX];
    if (json_object_get(root, "proof") != NULL) return CR_EXIT_OK;
    if (json_object_get(json_object_get(root, "profile"), "consensus_key") == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "%s is neither a validator.json nor an offer", join.file);
    const char *slash = strrchr(join.file, '/');
    (void)snprintf(folder, sizeof folder, "%.*s.", slash != NULL ? (int)(slash - join.file) + 1 : 0,
                   join.file);
    const int code = cr_cli_config_load(join.home != NULL ? join.home : folder, &config);
    return code == CR_EXIT_OK ? prove(root, &config, urls, sender) : code;
}

static int run_validator_join(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_WORD("amount", &join.in_units),
        CR_OPT_TEXT("home", "DIR", &join.home,
                    "the node's home folder; a running node is queried; default: FILE's folder")};
    return cr_tx_submit_with(command, words, word,
                             &(struct cr_tx_command){.options = options,
                                                     .options_count = CR_COUNT_OF(options),
                                                     .make = make_join,
                                                     .home = &join.home,
                                                     .home_may_be_down = true,
                                                     .from = &join.owner,
                                                     .complete = complete_join});
}

const struct cr_command cr_validator_join_commands[] = {
    {"validator join", "FILE AMOUNT", run_validator_join,
     "Take a seat and bond money; the sender becomes the owner",
     "  $ creto validator join /var/lib/creto/validator.json 5000 --key owner.key\n\n"
     "FILE is the validator.json in the node's home folder, or the output of 'validator offer'.\n"
     "Unless the setting open_joining is 1, the decider must have run 'validator add' with it.\n",
     NULL},
    {"validator offer", "", run_validator_offer,
     "Print the file with which an owner on another machine can join",
     "  $ creto validator offer --home /var/lib/creto --owner fc6a... > offer.json\n", NULL},
    {0},
};
