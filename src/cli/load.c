/* SPDX-License-Identifier: Apache-2.0 */
/* load.c: configuration and keys from files, and what to do when that fails. */
#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/passphrase.h"
#include "cli/pkcs11.h"
#include "cli/shell.h"
#include "node/signer/consensus_key.h"

int cr_cli_config_load(const char *flag, struct cr_config *out)
{
    char home[CR_PATH_BYTES_MAX];
    struct cr_config_failure failure;
    if (!cr_cli_home(flag, home)) return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    if (cr_config_load(home, out, &failure) == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", failure.text);
}

int cr_cli_find_home(const char *home, int code)
{
    char word[CR_SHELL_WORD_BYTES];
    if (access(home, F_OK) == 0 || errno != ENOENT) return CR_EXIT_OK;
    return cr_cli_fail(code,
                       "there is no folder %s; to create a validator there, run: %s init --home %s",
                       home, cr_shell_program(), cr_shell_word(home, word));
}

static int explain_permission(const char *path)
{
    struct stat status;
    char word[CR_SHELL_WORD_BYTES], name[CR_USER_NAME_BYTES];
    const char *user = cr_secret_key_other_user(path, name);
    if (user != NULL) {
        return cr_cli_fail(CR_EXIT_AUTH,
                           "%s belongs to user '%s', who alone may use this key: run this command "
                           "as that user (sudo -u %s), or change the owner (chown)",
                           path, user, cr_shell_word(user, word));
    }
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode))
        return cr_cli_fail(CR_EXIT_AUTH, "%s is not a regular file; specify a secret key file",
                           path);
    return cr_cli_fail(CR_EXIT_AUTH,
                       "%s: a secret key must be your own regular file with mode 0600; try: chmod "
                       "600 %s",
                       path, cr_shell_word(path, word));
}

static bool is_json(const char *path)
{
    struct stat status;
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    const bool begins_so = file != NULL && fgetc(file) == '{';
    if (file != NULL) (void)fclose(file);
    return begins_so;
}

static bool read_reference(const char *path, struct cr_public_key *out)
{
    struct cr_consensus_key *key = cr_consensus_key_read_reference(path);
    if (!key) return false;
    *out = key->public;
    cr_consensus_key_free(key);
    return true;
}

int cr_cli_secret_key_read(const char *path, struct cr_secret_key **out)
{
    struct stat status;
    char word[CR_SHELL_WORD_BYTES];
    const enum cr_err err = cr_secret_key_unlock(path, cr_passphrase_ask, out);
    const bool has_tried = cr_passphrase_repeat(path) != NULL;
    cr_passphrase_forget();
    if (err == CR_ERR_SIGNATURE)
        return has_tried ? cr_cli_fail(CR_EXIT_AUTH, "wrong passphrase for %s", path)
                         : CR_EXIT_AUTH;
    if (err == CR_OK) return CR_EXIT_OK;
    if (read_reference(path, &(struct cr_public_key){0})) {
        return cr_cli_fail(
            CR_EXIT_AUTH,
            "a signer has the key of %s, and signs only for the node; see docs/guides/signer.md",
            path);
    }
    if (is_json(path)) {
        return cr_cli_fail(
            err == CR_ERR_PERMISSION ? CR_EXIT_AUTH : CR_EXIT_USAGE,
            "%s is JSON, such as the public file of a key; specify the secret key file from "
            "'creto key new'",
            path);
    }
    if (err == CR_ERR_PERMISSION) return explain_permission(path);
    if (err == CR_ERR_NOT_FOUND) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s: no such key; to generate it, run: %s key new %s",
                           path, cr_shell_program(), cr_shell_word(path, word));
    }
    if (err == CR_ERR_MALFORMED && stat(path, &status) == 0 && status.st_size == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "%s is empty", path);
    if (err == CR_ERR_MALFORMED) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s is not an ML-DSA key in PKCS#8 PEM", path);
    }
    const char *fault = cr_pkcs11_file_fault(err);
    return cr_cli_fail(cr_cli_exit_of(err), "%s: %s", path, fault ? fault : cr_err_text(err));
}

int cr_cli_secret_key_load(const char *path, struct cr_secret_key **out)
{
    struct cr_secret_key *key = NULL;
    int code = cr_cli_secret_key_read(path, &key);
    if (code == CR_EXIT_OK) code = cr_cli_pkcs11_login(path, key, false);
    if (code == CR_EXIT_OK)
        *out = key;
    else
        cr_secret_key_free(key);
    return code;
}

int cr_cli_node_key_load(const char *path, struct cr_secret_key **out)
{
    struct cr_secret_key *key = NULL;
    const int code = cr_cli_secret_key_read(path, &key);
    if (code != CR_EXIT_OK) return code;
    if (cr_pkcs11_file_of(key) != NULL) {
        cr_secret_key_free(key);
        return cr_cli_fail(CR_EXIT_USAGE, "%s " CR_NODE_KEY_NAMES_MODULE, path);
    }
    *out = key;
    return CR_EXIT_OK;
}

static int explain_missing_key(const struct cr_config *config, const char *path)
{
    char made[CR_PATH_BYTES_MAX], word[CR_SHELL_WORD_BYTES];
    if (cr_path_join(made, config->home, "validator.json") && access(made, F_OK) == 0) {
        return cr_cli_fail(
            CR_EXIT_NOT_FOUND,
            "there is no %s; run 'creto key restore' with its backup, because a new key cannot "
            "replace it",
            path);
    }
    return cr_cli_fail(CR_EXIT_NOT_FOUND,
                       "there is no %s; to create a validator, run: %s init --home %s", path,
                       cr_shell_program(), cr_shell_word(config->home, word));
}

int cr_cli_validator_key(const struct cr_config *config, const char *name, char *path,
                         struct cr_public_key *out)
{
    if (!cr_path_join(path, config->keys, name))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", config->keys);
    if (access(path, F_OK) != 0) return explain_missing_key(config, path);
    const int code = cr_cli_node_public_key(path, out);
    if (code != CR_EXIT_USAGE) return code;
    return cr_cli_fail(code, "if the key is damaged, run 'creto key restore' with its backup");
}

static int load_public_key(const char *path, int (*load)(const char *, struct cr_secret_key **),
                           struct cr_public_key *out)
{
    struct cr_secret_key *key = NULL;
    if (read_reference(path, out)) return CR_EXIT_OK;
    const int code = load(path, &key);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(key, out);
    cr_secret_key_free(key);
    return CR_EXIT_OK;
}

int cr_cli_public_key_of(const char *path, struct cr_public_key *out)
{
    return load_public_key(path, cr_cli_secret_key_read, out);
}

int cr_cli_node_public_key(const char *path, struct cr_public_key *out)
{
    return load_public_key(path, cr_cli_node_key_load, out);
}

static bool refers_to_signer(const char *folder, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, folder, name)) return false;
    struct cr_consensus_key *key = NULL;
    const bool refers = cr_consensus_key_load(path, &key) == CR_OK && key->secret == NULL;
    cr_consensus_key_free(key);
    return refers;
}

/* A command that was killed while it replaced the key leaves KEY.creto-NUMBER. The file that
 * 'signer add' leaves has no secret, and does not count. */
static bool has_leftover(const char *key_path)
{
    char path[CR_PATH_BYTES_MAX + 16];
    const struct dirent *entry;
    bool has = false;
    (void)snprintf(path, sizeof path, "%s/%s.creto-", key_path[0] == '/' ? "" : ".", key_path);
    char *prefix = strrchr(path, '/');
    *prefix++ = 0;
    DIR *folder = opendir(path);
    if (folder == NULL) return false;
    while (!has && (entry = readdir(folder)) != NULL)
        has = strncmp(entry->d_name, prefix, strlen(prefix)) == 0 &&
              !refers_to_signer(path, entry->d_name);
    closedir(folder);
    return has;
}

int cr_cli_check_only_name(const char *key_path)
{
    struct stat status;
    if (has_leftover(key_path)) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "an interrupted command has left %s.creto-*, which may be a copy of the key; for a "
            "node's key run 'creto key destroy', and otherwise delete the file",
            key_path);
    }
    if (lstat(key_path, &status) != 0) return CR_EXIT_OK;
    if (!S_ISLNK(status.st_mode) && !(S_ISREG(status.st_mode) && status.st_nlink > 1))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s is a link or has other names, so the key would stay readable", key_path);
}
