/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/signer.h"

#include <stdlib.h>
#include <unistd.h>

#include "cli/shell.h"
#include "config/genesis/genesis_file.h"
#include "crypto/pkcs11_key.h"

static bool find_in(const char *home, const char *name, char *out)
{
    return cr_cli_localnet_home(home, out) && cr_path_join(out, out, name) &&
           access(out, F_OK) == 0;
}

static bool find_local(const struct cr_nodes *nodes, const char *name, char *out)
{
    const bool is_named = nodes->home != NULL && find_in(nodes->home, "localnet.json", out);
    return find_in(is_named ? nodes->home : NULL, name, out);
}

/* The user has not named this file, and its folder may be from somebody else. */
static bool check_no_module(const char *path)
{
    struct cr_secret_key *key = NULL;
    const bool names_module =
        cr_secret_key_load(path, &key) == CR_OK && cr_pkcs11_file_of(key) != NULL;
    cr_secret_key_free(key);
    if (names_module) {
        (void)cr_cli_fail(
            CR_EXIT_USAGE,
            "%s names a hardware module; if you created that file, name it with --key", path);
    }
    return !names_module;
}

const char *cr_cli_signer(const char *flag, const struct cr_nodes *nodes, bool *is_local)
{
    static char path[CR_PATH_BYTES_MAX];
    const char *named = flag != NULL ? flag : getenv("CRETO_KEY");
    if (is_local != NULL) *is_local = named == NULL;
    if (named != NULL) return named;
    if (find_local(nodes, "client.key", path)) return check_no_module(path) ? path : NULL;
    (void)cr_cli_fail(
        CR_EXIT_USAGE,
        "--key FILE is missing: the key of the account; CRETO_KEY can name it, too. To generate a "
        "new key, run: %s key new client.key",
        cr_shell_program());
    return NULL;
}

int cr_cli_genesis_load(const char *flag, const struct cr_nodes *nodes, struct cr_genesis *out)
{
    struct cr_config_failure failure;
    char path[CR_PATH_BYTES_MAX];
    char why[CR_WHY_BYTES];
    int code = CR_EXIT_OK;
    const struct cr_user_context *context = flag == NULL ? cr_cli_context(&code) : NULL;
    if (context != NULL && cr_context_genesis(context, out, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    if (context != NULL || code != CR_EXIT_OK) return code;
    if (flag == NULL && !find_in(nodes->home, "genesis.json", path)) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--genesis FILE is missing: the genesis.json of the chain, from a source that you "
            "trust");
    }
    const enum cr_err err = cr_genesis_load(flag != NULL ? flag : path, out, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

bool cr_cli_is_person(void)
{
    return isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

bool cr_cli_is_local_chain(const struct cr_nodes *nodes, const struct cr_hash *genesis_id)
{
    static struct cr_genesis genesis;
    struct cr_config_failure failure;
    char path[CR_PATH_BYTES_MAX];
    return find_local(nodes, "genesis.json", path) &&
           cr_genesis_load(path, &genesis, &failure) == CR_OK &&
           cr_hash_equal(&genesis.id, genesis_id);
}

int cr_cli_check_local_signer(const struct cr_nodes *nodes, const struct cr_hash *genesis_id)
{
    if (cr_cli_is_local_chain(nodes, genesis_id)) return CR_EXIT_OK;
    const char *key = cr_cli_signer(NULL, nodes, NULL);
    if (cr_cli_is_person()) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--key FILE is missing: these nodes are not the local network, so its key %s does "
            "not sign here",
            key);
    }
    return cr_cli_fail(
        CR_EXIT_OK,
        "warning: signing with %s, the key of the local network, for another chain; name the "
        "right key with --key or CRETO_KEY",
        key);
}
