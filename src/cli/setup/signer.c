/* SPDX-License-Identifier: Apache-2.0 */
/* creto signer: the process that keeps consensus keys from the node, and how they get there. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/node_key.h"
#include "cli/passphrase.h"
#include "cli/setup/signer_token.h"
#include "node/mounts.h"
#include "node/signer/consensus_key.h"
#include "node/signer/process.h"

static int run_signer_start(const struct cr_command *command, int words, char **word)
{
    static struct cr_words folder;
    static struct cr_token_access token;
    struct cr_token_options options = {0};
    bool expects_disks = false;
    const struct cr_option list[] = {
        CR_OPT_KEPT_PASSPHRASE,
        CR_OPT_SWITCH("late-disks", &expects_disks,
                      "exit with code 74 if the folder is missing or empty"),
        CR_OPT_SIGNER_TOKEN(&options),
    };
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &folder);
    if (code >= 0) return code;
    if (expects_disks && cr_folder_is_bare(folder.list[0])) {
        return cr_cli_fail(
            CR_EXIT_IO,
            "%s shows no key: is its disk mounted? Start a new signer without --late-disks",
            folder.list[0]);
    }
    const bool has_token = cr_cli_pkcs11_is_given(&options.pkcs11) || options.pin_file != NULL;
    if (has_token && cr_cli_signer_token(&options, &token) != CR_EXIT_OK) return CR_EXIT_USAGE;
    if (!cr_passphrase_keep()) return CR_EXIT_USAGE;
    return cr_signer_process_run(folder.list[0], cr_passphrase_repeat(NULL),
                                 has_token ? &token : NULL);
}

static int send_key(const char *path, const struct cr_secret_key *secret, const char *socket)
{
    struct cr_store_failure failure;
    struct cr_public_key public;
    union cr_key_answer answer;
    struct cr_hash seed;
    cr_secret_key_public(secret, &public);
    if (!cr_secret_key_seed(secret, &seed))
        return cr_cli_fail(CR_EXIT_USAGE, "%s has no seed; rotate the keys first", path);
    struct cr_consensus_key *key = cr_consensus_key_at(socket, &public);
    if (!key) return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long for a socket", socket);
    json_t *reference = cr_consensus_key_reference(key);
    const enum cr_err err = cr_consensus_key_use(key, CR_KEY_ADD, &(struct cr_hash){0}, &seed,
                                                 sizeof seed, &answer, &failure);
    explicit_bzero(&seed, sizeof seed);
    const int code = err == CR_OK ? cr_cli_save_json(path, reference, cr_cli_replace_file)
                                  : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    json_decref(reference);
    cr_consensus_key_free(key);
    return code;
}

static int move_key(const char *path, const char *socket)
{
    struct cr_consensus_key *moved = cr_consensus_key_read_reference(path);
    struct cr_secret_key *secret = NULL;
    struct cr_store_failure failure;
    int code = CR_EXIT_OK;
    if (!moved) {
        code = cr_cli_check_only_name(path);
        if (code == CR_EXIT_OK) code = cr_cli_node_key_load(path, &secret);
        if (code == CR_EXIT_OK) code = send_key(path, secret, socket);
    } else if (strcmp(moved->signer.sun_path, socket) != 0) {
        code = cr_cli_fail(CR_EXIT_CONFLICT, "%s refers to another signer, at %s", path,
                           moved->signer.sun_path);
    } else if (cr_consensus_key_use(moved, CR_KEY_LAST, &(struct cr_hash){0}, "", 0,
                                    &(union cr_key_answer){0}, &failure) != CR_OK) {
        code = cr_cli_fail(cr_cli_exit_of(failure.err), "%s", failure.text);
    }
    if (code == CR_EXIT_OK) {
        printf("%s: %s\n", path,
               moved ? "the signer has it"
                     : "moved; it is encrypted only if the signer has a passphrase");
    }
    cr_consensus_key_free(moved);
    cr_secret_key_free(secret);
    return code;
}

static int run_signer_add(const struct cr_command *command, int words, char **word)
{
    static struct cr_words folder;
    static struct cr_config config;
    char socket[CR_PATH_BYTES_MAX], key[CR_PATH_BYTES_MAX], next[CR_PATH_BYTES_MAX];
    struct cr_public_key public;
    const char *home = NULL;
    const struct cr_option list[] = {CR_OPT_HOME(&home), CR_OPT_PASSPHRASE};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &folder);
    if (code >= 0) return code;
    code = cr_cli_config_load(home, &config);
    if (code == CR_EXIT_OK) code = cr_cli_validator_key(&config, "consensus.key", key, &public);
    if (code == CR_EXIT_OK) code = cr_cli_signer_socket(folder.list[0], socket);
    if (code == CR_EXIT_OK) code = move_key(key, socket);
    if (code != CR_EXIT_OK || !cr_path_join(next, config.keys, "next/consensus.key")) return code;
    /* A rotation moves the key out of that folder, but no copy that was left beside it. */
    return access(next, F_OK) == 0 ? move_key(next, socket) : cr_cli_check_only_name(next);
}

static int run_signer_allow(const struct cr_command *command, int words, char **word)
{
    struct cr_words given = {0};
    char name[32], path[CR_PATH_BYTES_MAX], *end;
    const int code = cr_options_read(command, words, word, NULL, 0, &given);
    if (code >= 0) return code;
    const char *folder = given.list[0];
    uint64_t number = strtoull(given.list[1], &end, 10);
    if (number % CR_ERA_EPOCHS == 0) number /= CR_ERA_EPOCHS; /* as 'recover show' prints it */
    if (*end != 0 || number == 0 || number > CR_ERAS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "name the number of the recovery, such as 1");
    if (!cr_path_join(path, folder, CR_SIGNER_SOCKET) || access(path, F_OK) != 0)
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s is not the folder of a running signer", folder);
    (void)snprintf(name, sizeof name, "recovery-%" PRIu64, number);
    const enum cr_err err =
        cr_path_join(path, folder, name) ? cr_cli_write_new(path, "") : CR_ERR_TOO_BIG;
    if (err != CR_OK && err != CR_ERR_EXISTS) {
        return cr_cli_fail(cr_cli_exit_of(err),
                           "cannot write %s: %s; run this as the signer's user", path,
                           cr_cli_reason(err));
    }
    printf("the signer in %s may sign recovery %" PRIu64 ", and the epochs after it\n", folder,
           number);
    return CR_EXIT_OK;
}

const struct cr_command cr_signer_commands[] = {
    {"signer start", "FOLDER", run_signer_start, "Run a signer until SIGTERM",
     "  $ creto signer start /var/lib/creto-signer/main\n\n"
     "With a hardware module, 'init --signer' and 'validator rotate --signer' generate "
     "keys in it.\n"
     "A key from 'signer add' stays in a file. See docs/reference/hardware.md#consensus-keys.\n",
     NULL},
    {"signer add", "FOLDER", run_signer_add, "Move the consensus key of a node to a running signer",
     "  $ creto signer add /var/lib/creto-signer/main --home /var/lib/creto\n"
     "\nThe key file then only refers to the signer. A running node keeps the key in its memory\n"
     "until it is restarted.\n",
     NULL},
    {"signer allow", "FOLDER NUMBER", run_signer_allow,
     "Let a signer take part in a recovery that the operators have agreed on",
     "  $ sudo -u creto-signer creto signer allow /var/lib/creto-signer/main 1\n", NULL},
    {0},
};
