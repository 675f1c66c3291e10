/* SPDX-License-Identifier: Apache-2.0 */
/* creto join: checks a network file, and prepares the folder of a validator for that network. All
 * checks come before the first change. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/context/chosen.h"
#include "cli/context/network_file.h"
#include "cli/setup/access.h"
#include "cli/shell.h"
#include "client/answers.h"
#include "client/trust/update.h"
#include "config/genesis/genesis_file.h"
#include "repair/job.h"

#define NEW_FILE_ADVICE \
    "send validator.json to the other operators again, and ask for a new network file"

static struct {
    const char *path;
    struct cr_config config;
    struct cr_user_context context;
    const json_t *trust; /* as the file has it */
    struct cr_genesis genesis;
    struct cr_genesis_validator own; /* by validator.json */
    json_t *validator;
} the;

static struct cr_repair_path in_home(const char *name)
{
    return cr_repair_path("%s/%s", the.config.home, name);
}

static int refuse(const char *fault)
{
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s %s; " NEW_FILE_ADVICE, the.path, fault);
}

/* ---- this node in the file ---- */

static bool has_own_keys(const struct cr_genesis_validator *v)
{
    return strcmp(v->name, the.own.name) == 0 &&
           cr_public_key_equal(&v->consensus_key, &the.own.consensus_key) &&
           cr_public_key_equal(&v->transport_key, &the.own.transport_key);
}

static int check_owner(uint32_t seat)
{
    struct cr_public_key key;
    const json_t *owner = json_object_get(the.validator, "owner");
    if (owner == NULL) return CR_EXIT_OK;
    const int code = cr_cli_public_key_read(in_home("validator.json").text, owner, &key);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash id = cr_public_key_account(&key);
    if (cr_hash_equal(&id, &the.genesis.owners[seat])) return CR_EXIT_OK;
    return refuse("gives this validator another owner");
}

/* The founders may have agreed on these, and a vote can change them. */
static void warn_of_changes(const struct cr_genesis_validator *v)
{
    if (strcmp(v->address, the.own.address) == 0 && v->stake == the.own.stake) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: the genesis gives this validator the address %s and stake %" PRIu64
                      ", but validator.json has %s and %" PRIu64,
                      v->address, v->stake, the.own.address, the.own.stake);
}

static int check_keys(void)
{
    char path[CR_PATH_BYTES_MAX];
    int code = cr_cli_validator_key(&the.config, "consensus.key", path, &the.own.consensus_key);
    if (code == CR_EXIT_OK)
        code = cr_cli_validator_key(&the.config, "transport.key", path, &the.own.transport_key);
    if (code != CR_EXIT_OK) return code;
    for (uint32_t seat = 0; seat < the.genesis.validators_count; seat++) {
        if (!has_own_keys(&the.genesis.validators[seat])) continue;
        warn_of_changes(&the.genesis.validators[seat]);
        return check_owner(seat);
    }
    if (cr_network_file_has_keys(the.trust, &the.own)) return CR_EXIT_OK;
    return refuse("does not contain the keys of this node");
}

static bool is_same(const json_t *a, const json_t *b, const char *field)
{
    a = json_object_get(a, field);
    b = json_object_get(b, field);
    return a == b || json_equal(a, b);
}

/* With any further CA certificate, somebody else could answer in the name of this node. */
static int check_url(void)
{
    const json_t *node = cr_context_find_node(&the.context, the.own.name);
    if (json_object_get(the.validator, "url") == NULL) return CR_EXIT_OK;
    if (!is_same(node, the.validator, "url"))
        return refuse("does not contain the URL of this node");
    if (is_same(node, the.validator, "authority")) return CR_EXIT_OK;
    return refuse("contains another CA certificate for this node");
}

/* ---- the rest of the file ---- */

/* The file of a founding follows from its genesis. A later one needs the proofs of a node. */
static int check_trust(bool *is_proven)
{
    static const char *const fields[] = {"chain", "origin", "committees", "earlier"};
    json_t *first = cr_trust_of_genesis(&the.genesis);
    const bool is_first_epoch = is_same(first, the.trust, "epoch");
    bool agrees = true;
    for (size_t i = 0; i < CR_COUNT_OF(fields); i++)
        agrees &= is_same(first, the.trust, fields[i]);
    *is_proven = is_first_epoch && is_same(first, the.trust, "keys") &&
                 is_same(first, the.trust, "transport_keys");
    json_decref(first);
    if (agrees || !is_first_epoch) return CR_EXIT_OK;
    return refuse("lists other validators or stakes than its genesis");
}

static int check_installed_genesis(void)
{
    static struct cr_genesis installed;
    struct cr_config_failure failure;
    if (access(the.config.genesis, F_OK) != 0) return CR_EXIT_OK;
    const enum cr_err err = cr_genesis_load(the.config.genesis, &installed, &failure);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    if (cr_hash_equal(&installed.id, &the.genesis.id)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s is the genesis of another network. If this node has never started, "
                       "move that file away; otherwise run 'creto init' with another --home",
                       the.config.genesis);
}

/* A node that has joined may have changed its keys since, and a container joins at each start. */
static int check_membership(void)
{
    struct cr_user_context joined = {0};
    char why[CR_WHY_BYTES];
    const bool has_joined = cr_context_open(in_home("network.json").text, &joined, why) == CR_OK &&
                            cr_hash_equal(&joined.trust.genesis_id, &the.genesis.id);
    const bool is_repeated =
        has_joined && cr_hash_equal(&joined.fingerprint, &the.context.fingerprint);
    cr_context_free(&joined);
    if (is_repeated) return CR_EXIT_OK;
    const int code = has_joined ? CR_EXIT_OK : check_keys();
    return code == CR_EXIT_OK ? check_url() : code;
}

/* ---- the changes ---- */

/* The members have vouched for the epoch of the file, by confirming its fingerprint. */
static int set_trusted_epoch(void)
{
    const struct cr_repair_path path = in_home("creto.conf");
    const uint64_t epoch = cr_client_number(the.trust, "epoch");
    struct cr_text_file file;
    char *text;
    if (epoch == CR_GENESIS_EPOCH || the.config.trusted_epoch.number != 0) return CR_EXIT_OK;
    if (!cr_text_file_open(path.text, CR_GENESIS_FILE_BYTES_MAX, &file))
        return cr_cli_fail(CR_EXIT_IO, "cannot read %s: %s", path.text, strerror(errno));
    CR_ASSERT(asprintf(&text, "%s\n[node]\ntrusted_epoch = %" PRIu64 ":%s\n", file.text, epoch,
                       cr_client_text(the.trust, "origin")) > 0);
    const int code = cr_cli_check_written(path.text, cr_cli_replace_file(path.text, text));
    free(text);
    cr_text_file_free(&file);
    return code;
}

/* That of the chain, unless it is no name for a context, or another network has it. */
static const char *choose_context_name(void)
{
    static char by_id[32] = "network-";
    struct cr_user_context other = {0};
    char why[CR_WHY_BYTES];
    const char *chain = the.genesis.chain;
    const bool is_free = cr_context_name_ok(chain) && strcmp(chain, "none") != 0 &&
                         (cr_context_open(chain, &other, why) != CR_OK ||
                          cr_hash_equal(&other.trust.genesis_id, &the.genesis.id));
    cr_context_free(&other);
    cr_hex_encode(the.genesis.id.bytes, 4, by_id + strlen("network-"));
    return is_free ? chain : by_id;
}

static int store_context(const char *name)
{
    char url[CR_URL_BYTES_MAX], token[CR_TOKEN_TEXT_BYTES];
    const struct cr_repair_path tokens = in_home(CR_LOCAL_TOKEN_FILE);
    cr_cli_local_url(&the.config, url);
    const int code =
        cr_cli_context_store(name, the.context.network, url,
                             cr_cli_local_token(&the.config, token) ? tokens.text : NULL);
    if (code == CR_EXIT_OK || code == CR_EXIT_CONFLICT) return code;
    return cr_cli_fail(code, "join stores a context below $XDG_DATA_HOME or $HOME; set one of them "
                             "to a folder that this user can write");
}

static int install(const char *context_name, bool has_started)
{
    const char *genesis = json_string_value(json_object_get(the.context.network, "genesis"));
    int code = store_context(context_name);
    if (code == CR_EXIT_OK && !has_started) code = set_trusted_epoch();
    if (code == CR_EXIT_OK && access(the.config.genesis, F_OK) != 0)
        code =
            cr_cli_check_written(the.config.genesis, cr_cli_write_new(the.config.genesis, genesis));
    if (code != CR_EXIT_OK) return code;
    return cr_cli_save_json(in_home("network.json").text, the.context.network, cr_cli_replace_file);
}

/* ---- the command ---- */

static int open_files(const char *home, const char *fingerprint)
{
    char why[CR_WHY_BYTES], word[CR_SHELL_WORD_BYTES];
    int code = cr_cli_config_load(home, &the.config);
    if (code != CR_EXIT_OK) return code;
    if (access(in_home("validator.json").text, F_OK) != 0) {
        return cr_cli_fail(
            CR_EXIT_NOT_FOUND, "%s contains no validator; first run: %s init --home %s --url URL",
            the.config.home, cr_shell_program(), cr_shell_word(the.config.home, word));
    }
    the.validator = cr_cli_validator_open(in_home("validator.json").text, &the.own, &code);
    if (code == CR_EXIT_OK) code = cr_network_file_open(the.path, &the.context);
    if (code == CR_EXIT_OK) code = cr_network_file_check_fingerprint(&the.context, fingerprint);
    if (code != CR_EXIT_OK) return code;
    the.trust = json_object_get(the.context.network, "trust");
    if (cr_context_genesis(&the.context, &the.genesis, why) == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

/* A new node knows only the keys of the genesis. If its own are not among them, it dials nobody,
 * and only the seats before its own dial it. */
static bool can_meet_a_peer(void)
{
    for (uint32_t seat = 0; seat < the.genesis.validators_count; seat++) {
        const struct cr_genesis_validator *founder = &the.genesis.validators[seat];
        if (strcmp(founder->name, the.own.name) == 0 && !has_own_keys(founder)) break;
        if (cr_network_file_has_keys(the.trust, founder)) return true;
    }
    return access(in_home("epochs.json").text, F_OK) == 0;
}

static void print_next_steps(bool has_started, bool is_proven)
{
    char word[CR_SHELL_WORD_BYTES];
    const char *creto = cr_shell_program(), *home = cr_shell_word(the.config.home, word);
    if (has_started) return;
    if (!can_meet_a_peer()) {
        fprintf(stderr,
                "first: keys have changed since the genesis, so this node needs a proof of them to "
                "connect.\n"
                "      When this node's keys are in force, a member runs: creto epoch show --proof "
                "--out epochs.json\n"
                "      Then run here: %s init --epochs epochs.json --home %s\n",
                creto, home);
    }
    fprintf(stderr,
            "next: start the service, or run: %s start --home %s\n"
            "      and back up the keys: %s key backup FOLDER --home %s\n",
            creto, home, creto, home);
    if (is_proven) return;
    fprintf(stderr,
            "      when the node is ready, prove the file's keys: %s context check --home %s\n",
            creto, home);
}

static int run_join(const struct cr_command *command, int words, char **word)
{
    static struct cr_words files;
    const char *home = NULL, *fingerprint = NULL;
    bool json = false, is_proven = false;
    const struct cr_option list[] = {
        CR_OPT_TEXT("fingerprint", "HEX", &fingerprint,
                    "the file's fingerprint, as confirmed by the other operators (required)",
                    .repeat = CR_REPEAT_SAME),
        CR_OPT_HOME(&home), CR_OPT_JSON(&json)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &files);
    if (code >= 0) return code;
    the.path = files.list[0];
    if (fingerprint == NULL) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--fingerprint HEX is required: 'creto context show FILE' prints it, and the other "
            "operators must confirm it");
    }
    code = open_files(home, fingerprint);
    if (code != CR_EXIT_OK) return code;
    const bool has_started = access(the.config.data, F_OK) == 0;
    const char *name = choose_context_name();
    code = check_installed_genesis();
    if (code == CR_EXIT_OK) code = check_membership();
    if (code == CR_EXIT_OK) code = check_trust(&is_proven);
    if (code == CR_EXIT_OK && !has_started) code = cr_cli_check_node(&the.config, &the.genesis);
    if (code == CR_EXIT_OK) code = install(name, has_started);
    if (code != CR_EXIT_OK) return code;
    cr_network_file_print_stored(name, json);
    print_next_steps(has_started, is_proven);
    return CR_EXIT_OK;
}

const struct cr_command cr_join_commands[] = {
    {"join", "FILE", run_join,
     "Check a network file, and prepare this node to start in that network",
     "  $ creto join network.json --fingerprint 08d26e68... --home /var/lib/creto\n\n"
     "The file must contain this node's keys, owner, URL and CA certificate. The command installs\n"
     "the genesis, checks the configuration, and stores a context for this node.\n",
     NULL},
    {0},
};
