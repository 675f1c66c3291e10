/* SPDX-License-Identifier: Apache-2.0 */
/* creto key new|attach|encrypt|show|list */
#include <sys/stat.h>
#include <unistd.h>

#include "cli/passphrase.h"
#include "cli/pkcs11.h"
#include "store/files.h"

static void print_key(const struct cr_public_key *key, bool with_bytes, bool json)
{
    json_t *object = cr_cli_public_key_json(key);
    if (json) {
        cr_cli_print_json(object);
        return;
    }
    const char *algorithm = NULL, *account = NULL, *hex = NULL;
    if (json_unpack(object, "{s:s,s:s,s:s}", "algorithm", &algorithm, "account", &account, "key",
                    &hex) == 0) {
        printf("algorithm  %s\naccount    %s\n", algorithm, account);
        if (with_bytes && isatty(STDOUT_FILENO) == 1) /* scripts read the whole line */
            printf("key        %.32s... (--json prints the whole key)\n", hex);
        else if (with_bytes)
            printf("key        %s\n", hex);
    }
    json_decref(object);
}

/* With `alg` 0 the module has the key already. */
static int make_in_module(const struct cr_pkcs11_options *options, enum cr_alg alg,
                          const char *path, bool json)
{
    struct cr_pkcs11_place place;
    struct cr_public_key public;
    int code = cr_cli_pkcs11_place(options, &place);
    if (code == CR_EXIT_OK) code = cr_cli_pkcs11_make(&place, alg, path, &public);
    if (code == CR_EXIT_OK) print_key(&public, false, json);
    return code;
}

static int refuse_encryption(void)
{
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "this file refers to a key in a hardware module, and has no secret to encrypt; change the "
        "PIN with the vendor's tool");
}

static int run_keys_attach(const struct cr_command *command, int words, char **word)
{
    static struct cr_words files;
    struct cr_pkcs11_options pkcs11 = {0};
    bool json = false;
    const struct cr_option list[] = {CR_OPT_PKCS11(&pkcs11), CR_OPT_PASSPHRASE, CR_OPT_JSON(&json)};
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &files);
    return code >= 0 ? code : make_in_module(&pkcs11, (enum cr_alg)0, files.list[0], json);
}

static int run_keys_new(const struct cr_command *command, int words, char **word)
{
    const char *name = "ml-dsa-44";
    bool json = false, encrypts = false;
    struct cr_pkcs11_options pkcs11 = {0};
    static struct cr_words files;
    const struct cr_option list[] = {
        CR_OPT_TEXT("alg", "NAME", &name,
                    "ml-dsa-44 (default, for clients), ml-dsa-65 or ml-dsa-87"),
        CR_OPT_SWITCH("encrypt", &encrypts, "protect the key with a passphrase"),
        CR_OPT_PKCS11(&pkcs11),
        CR_OPT_PASSPHRASE,
        CR_OPT_JSON(&json),
    };
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &files);
    if (code >= 0) return code;
    const enum cr_alg alg = cr_alg_parse(name);
    if (alg == 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "unknown algorithm '%s'; choose ml-dsa-44, ml-dsa-65 or ml-dsa-87",
                           name);
    }
    if (cr_cli_pkcs11_is_given(&pkcs11))
        return encrypts ? refuse_encryption() : make_in_module(&pkcs11, alg, files.list[0], json);
    encrypts |= cr_passphrase_file != NULL;
    const char *passphrase = encrypts ? cr_passphrase_ask_new(files.list[0]) : NULL;
    if (encrypts && passphrase == NULL) return CR_EXIT_AUTH;
    struct cr_secret_key *key = NULL;
    enum cr_err err = cr_secret_key_new(alg, &key);
    if (err != CR_OK) return cr_cli_fail(CR_EXIT_FAILED, "%s", cr_err_text(err));
    err = cr_secret_key_lock(key, files.list[0], passphrase);
    cr_passphrase_forget();
    struct cr_public_key public;
    cr_secret_key_public(key, &public);
    cr_secret_key_free(key);
    if (err == CR_ERR_EXISTS) {
        return cr_cli_fail(CR_EXIT_CONFLICT, "%s exists; a key is never overwritten",
                           files.list[0]);
    }
    if (err != CR_OK) {
        return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", files.list[0],
                           cr_cli_reason(err));
    }
    print_key(&public, false, json);
    return CR_EXIT_OK;
}

/* The new file is read back before it replaces the only copy. */
static enum cr_err replace_key(const char *path, const struct cr_secret_key *key,
                               const char *passphrase)
{
    char aside[CR_PATH_BYTES_MAX + 32];
    struct cr_secret_key *again = NULL;
    (void)snprintf(aside, sizeof aside, "%s.creto-%d", path, (int)getpid());
    enum cr_err err = cr_secret_key_lock(key, aside, passphrase);
    if (err != CR_OK) return err;
    err = cr_secret_key_unlock(aside, cr_passphrase_repeat, &again);
    cr_secret_key_free(again);
    if (err == CR_OK && rename(aside, path) == 0)
        return cr_files_sync_parent(&cr_files_system, path) ? CR_OK : CR_ERR_IO;
    (void)unlink(aside); /* made above */
    return err == CR_OK ? CR_ERR_IO : err;
}

static int run_keys_encrypt(const struct cr_command *command, int words, char **word)
{
    static struct cr_words files;
    const char *next = NULL;
    struct cr_secret_key *key = NULL;
    const struct cr_option list[] = {
        CR_OPT_PASSPHRASE, CR_OPT_TEXT("new-passphrase-file", "FILE", &next,
                                       "read the new passphrase from this file, for scripts")};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &files);
    if (code >= 0) return code;
    const char *path = files.list[0];
    code = cr_cli_check_only_name(path);
    if (code == CR_EXIT_OK) code = cr_cli_secret_key_read(path, &key);
    if (code != CR_EXIT_OK) return code;
    if (cr_pkcs11_file_of(key)) {
        cr_secret_key_free(key);
        return refuse_encryption();
    }
    if (next != NULL) cr_passphrase_file = next;
    const char *passphrase = cr_passphrase_ask_new(path);
    code = passphrase != NULL ? cr_cli_check_written(path, replace_key(path, key, passphrase))
                              : CR_EXIT_AUTH;
    cr_passphrase_forget();
    cr_secret_key_free(key);
    return code;
}

static int run_keys_show(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    static struct cr_words files;
    const struct cr_option list[] = {
        CR_OPT_PASSPHRASE,
        CR_OPT_JSON(&json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &files);
    if (code >= 0) return code;
    struct cr_public_key public;
    code = cr_cli_public_key_of(files.list[0], &public);
    if (code != CR_EXIT_OK) return code;
    print_key(&public, true, json);
    return CR_EXIT_OK;
}

static int run_keys_list(const struct cr_command *command, int words, char **word)
{
    static const char *const roles[] = {"consensus", "transport"};
    const char *flag = NULL;
    bool json = false;
    const struct cr_option list[] = {
        CR_OPT_HOME(&flag),
        CR_OPT_JSON(&json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    struct cr_config config;
    code = cr_cli_config_load(flag, &config);
    if (code != CR_EXIT_OK) return code;
    json_t *all = json_object();
    for (uint32_t i = 0; i < CR_COUNT_OF(roles); i++) {
        char name[32], path[CR_PATH_BYTES_MAX];
        (void)snprintf(name, sizeof name, "%s.key", roles[i]);
        struct cr_public_key public;
        code = cr_cli_validator_key(&config, name, path, &public);
        if (code != CR_EXIT_OK) break;
        json_t *object = cr_cli_public_key_json(&public);
        json_object_set_new(object, "file", json_string(path));
        if (!json) {
            printf("%-10s %s  %s  %s\n", roles[i], cr_alg_name(public.alg),
                   json_string_value(json_object_get(object, "account")), path);
        }
        json_object_set_new(all, roles[i], object);
    }
    if (json && code == CR_EXIT_OK)
        cr_cli_print_json(all);
    else
        json_decref(all);
    return code;
}

const struct cr_command cr_keys_commands[] = {
    {"key new", "FILE", run_keys_new, "Generate a secret key in a new file with mode 0600",
     "  $ creto key new client.key --alg ml-dsa-44\n\n"
     "With --pkcs11-uri, a hardware module (HSM) generates the key, and FILE only refers to it.\n",
     "keys new"},
    {"key attach", "FILE", run_keys_attach,
     "Create a key file for an existing key in a hardware module",
     "  $ creto key attach bank.key --pkcs11-module /opt/hsm/pkcs11.so \\\n"
     "      --pkcs11-uri 'pkcs11:token=bank;object=payments'\n",
     NULL},
    {"key encrypt", "FILE", run_keys_encrypt,
     "Protect a key file with a passphrase, or change the passphrase",
     "  $ creto key encrypt client.key\n\n"
     "Existing copies and backups of the key file are not changed.\n",
     "keys encrypt"},
    {"key show", "FILE", run_keys_show, "Show algorithm, account id and public key of a key file",
     "  $ creto key show client.key --json > client.json\n", "keys show"},
    {"key list", "", run_keys_list, "List the keys in a node's home folder",
     "  $ creto key list --home /var/lib/creto\n", "keys list"},
    {0},
};
