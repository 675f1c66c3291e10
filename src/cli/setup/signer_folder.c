/* SPDX-License-Identifier: Apache-2.0 */
/* creto signer forget, remove, restore: what the user of a stopped signer does in its folder. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/setup/signer_token.h"
#include "node/signer/keyring.h"
#include "node/signer/pin_mark.h"
#include "node/signer/signed_headers.h"
#include "os/clock.h"
#include "repair/key_file.h"
#include "store/epochs.h"

enum { ID_BYTES = 2 * CR_HASH_BYTES + 1, NAME_BYTES = CR_PATH_BYTES_MAX + ID_BYTES + 48 };

struct key {
    char id[ID_BYTES];
    uint64_t epoch; /* in which it has last signed a vertex; 0: never */
    bool has_damaged_headers, has_damaged_vote;
    struct cr_token_label label;
};

struct folder {
    const char *path;
    bool applies, destroys;
    uint32_t count;
    struct key keys[2 * CR_KEYRING_KEYS_MAX];
};

struct name {
    char text[NAME_BYTES];
};

static struct name name_of(const struct folder *folder, const struct key *key, const char *kind)
{
    struct name name;
    (void)snprintf(name.text, sizeof name.text, "%s/%s.%s", folder->path, key->id, kind);
    return name;
}

static struct cr_token_label read_label(const char *path)
{
    struct cr_token_label label = {""};
    struct cr_secret_key *key = NULL;
    if (cr_secret_key_load(path, &key) == CR_OK && cr_pkcs11_file_of(key) != NULL)
        (void)cr_token_label_of(&cr_pkcs11_file_of(key)->place, &label);
    cr_secret_key_free(key);
    return label;
}

static bool add_key(void *context, const char *name)
{
    struct folder *folder = context;
    struct key key = {0};
    struct cr_guard_record last = {0};
    struct cr_store_failure failure;
    if (strspn(name, "0123456789abcdef") != ID_BYTES - 1 ||
        strcmp(name + ID_BYTES - 1, ".key") != 0)
        return true;
    memcpy(key.id, name, ID_BYTES - 1);
    key.label = read_label(name_of(folder, &key, "key").text);
    const int headers = open(name_of(folder, &key, "headers").text, O_RDONLY | O_CLOEXEC);
    if (headers >= 0) {
        key.has_damaged_headers = cr_signed_headers_check(headers) == CR_ERR_CORRUPT;
        /* Round 0 is no vertex, but the mark of 'signer restore --after-epoch'. */
        if (cr_signed_headers_last(headers, &last) == CR_OK && last.round > 0)
            key.epoch = last.epoch;
        (void)close(headers);
    }
    key.has_damaged_vote = cr_epochs_read_vote(name_of(folder, &key, "epoch").text, &(uint64_t){0},
                                               &failure) == CR_ERR_CORRUPT;
    folder->keys[folder->count++] = key;
    return folder->count < CR_COUNT_OF(folder->keys);
}

/* The lock lasts as long as the process. */
static int open_folder(struct folder *folder)
{
    struct cr_store_failure failure;
    char path[CR_PATH_BYTES_MAX];
    int lock;
    if (!cr_path_join(path, folder->path, "lock") || access(path, F_OK) != 0)
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s is not the folder of a signer", folder->path);
    const enum cr_err err = cr_files_lock_file(&cr_files_system, folder->path, &lock, &failure);
    if (err == CR_ERR_BUSY)
        return cr_cli_fail(CR_EXIT_CONFLICT, "the signer in %s runs; stop it first", folder->path);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of(err), "%s; run this as the signer's user", failure.text);
    const int fd = open(folder->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool is_listed = fd >= 0 && cr_files_list(&cr_files_system, fd, add_key, folder);
    if (fd >= 0) (void)close(fd);
    return is_listed ? CR_EXIT_OK
                     : cr_cli_fail(CR_EXIT_IO, "cannot list %s: %s", folder->path, strerror(errno));
}

static int set_aside(const struct folder *folder, const struct key *key, const char *kind)
{
    char suffix[48];
    (void)snprintf(suffix, sizeof suffix, "aside-%" PRIu64 "-%s", cr_wall_ms(), kind);
    const struct name from = name_of(folder, key, kind), to = name_of(folder, key, suffix);
    if (!folder->applies) {
        printf("would set aside %s; do it with --apply\n", from.text);
        return CR_EXIT_OK;
    }
    if (rename(from.text, to.text) != 0 || !cr_files_sync_parent(&cr_files_system, to.text))
        return cr_cli_check_written(to.text, CR_ERR_IO);
    printf("set aside %s as %s\n", from.text, to.text);
    return CR_EXIT_OK;
}

/* ---- forget ---- */

static int run_signer_forget(const struct cr_command *command, int words, char **word)
{
    struct cr_words given = {0};
    struct folder folder = {0};
    bool has_found = false;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("apply", &folder.applies,
                      "set the records aside; without this option they are only listed")};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given);
    if (code >= 0) return code;
    folder.path = given.list[0];
    code = open_folder(&folder);
    for (uint32_t i = 0; code == CR_EXIT_OK && i < folder.count; i++) {
        const struct key *key = &folder.keys[i];
        if (key->has_damaged_headers) code = set_aside(&folder, key, "headers");
        if (code == CR_EXIT_OK && key->has_damaged_vote) code = set_aside(&folder, key, "epoch");
        if (key->has_damaged_headers && key->label.text[0] != 0)
            printf("without that record, %s needs 'creto signer restore'\n", key->label.text);
        has_found = has_found || key->has_damaged_headers || key->has_damaged_vote;
    }
    if (code == CR_EXIT_OK && !has_found) puts("no record is damaged");
    return code;
}

/* ---- remove ---- */

static void list_keys(const struct folder *folder)
{
    for (uint32_t i = 0; i < folder->count; i++) {
        const struct key *key = &folder->keys[i];
        if (key->epoch == 0)
            printf("%s has no record of a vertex\n", key->id);
        else
            printf("%s has last signed in epoch %" PRIu64 "\n", key->id, key->epoch);
        if (key->label.text[0] != 0) printf("  it is %s in the hardware module\n", key->label.text);
    }
}

/* A key without a record may be the next one, so only the operator can give it up. */
static int remove_key(const struct folder *folder, const struct key *key)
{
    bool is_replaced = key->epoch == 0;
    if (key->epoch == 0 && key->label.text[0] != 0) {
        printf("this key may be needed: keep %s in the hardware module unless it was replaced\n",
               key->label.text);
        return set_aside(folder, key, "key");
    }
    if (key->epoch == 0 && !folder->destroys) {
        puts("this key may be needed; if it was replaced, --destroy destroys it");
        return set_aside(folder, key, "key");
    }
    for (uint32_t i = 0; i < folder->count; i++)
        is_replaced = is_replaced || folder->keys[i].epoch > key->epoch;
    if (!is_replaced) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "no other key is known to have signed after this one, so it may be in "
                           "use; rotate the keys, and wait for the next epoch");
    }
    if (key->label.text[0] != 0) {
        printf("the secret stays in the hardware module; only its own tools can destroy %s\n",
               key->label.text);
        return set_aside(folder, key, "key");
    }
    const struct name path = name_of(folder, key, "key");
    printf("%s %s\n", folder->applies ? "destroyed" : "with --apply, this destroys", path.text);
    if (!folder->applies) return CR_EXIT_OK;
    const bool is_done =
        cr_key_file_overwrite(&cr_files_system, path.text) && unlink(path.text) == 0;
    return cr_cli_check_written(path.text, is_done ? CR_OK : CR_ERR_IO);
}

static int run_signer_remove(const struct cr_command *command, int words, char **word)
{
    static struct cr_words given;
    static struct folder folder;
    const char *account = NULL;
    const struct cr_option list[] = {
        CR_OPT_TEXT("account", "ID", &account,
                    "the key's account id; without this option the keys are listed"),
        CR_OPT_SWITCH("destroy", &folder.destroys,
                      "destroy the key even if there is no record that it signed a vertex",
                      .needs = "account"),
        CR_OPT_SWITCH("apply", &folder.applies,
                      "remove the key; without this option nothing changes")};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given);
    if (code >= 0) return code;
    if (folder.applies && account == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "name the key with --account ID");
    folder.path = given.list[0];
    code = open_folder(&folder);
    if (code == CR_EXIT_OK && account == NULL) list_keys(&folder);
    if (code != CR_EXIT_OK || account == NULL) return code;
    for (uint32_t i = 0; i < folder.count; i++)
        if (strcmp(folder.keys[i].id, account) == 0) return remove_key(&folder, &folder.keys[i]);
    return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s has no such key; without --account they are listed",
                       folder.path);
}

/* ---- restore ---- */

static int make_folder(const char *path)
{
    char lock[CR_PATH_BYTES_MAX];
    if (!cr_path_join(lock, path, "lock")) return cr_cli_fail(CR_EXIT_USAGE, "%s: too long", path);
    const bool is_made = mkdir(path, 0710) == 0;
    if (is_made ? chmod(path, 0710) != 0 || !cr_files_sync_parent(&cr_files_system, path)
                : errno != EEXIST)
        return cr_cli_check_written(path, CR_ERR_IO);
    const enum cr_err err = cr_cli_write_secret(lock, "");
    return err == CR_ERR_EXISTS ? CR_EXIT_OK : cr_cli_check_written(lock, err);
}

/* The records come before the key file `made` gets the name under which a signer finds it. */
static int install_key(const struct folder *folder, const char *made,
                       const struct cr_public_key *public, uint64_t epoch)
{
    const struct cr_keyring ring = {.folder = folder->path};
    const struct cr_hash account = cr_public_key_account(public);
    struct cr_store_failure failure;
    struct key key = {0};
    if (public->alg != CR_ALG_MLDSA65)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "that key is not an ML-DSA-65 key, so no signer generated it");
    cr_hex_encode(account.bytes, CR_HASH_BYTES, key.id);
    const enum cr_err err = cr_keyring_restore_records(&ring, &account, epoch, &failure);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    const struct name path = name_of(folder, &key, "key");
    const int code = access(path.text, F_OK) == 0 ? set_aside(folder, &key, "key") : CR_EXIT_OK;
    if (code != CR_EXIT_OK) return code;
    if (rename(made, path.text) != 0 || !cr_files_sync_parent(&cr_files_system, path.text))
        return cr_cli_check_written(path.text, CR_ERR_IO);
    printf("restored %s\n", path.text);
    if (epoch > 0)
        printf("it signs nothing before epoch %" PRIu64 "\n", epoch + 1);
    else
        puts("if its record was lost, only the guard of the node protects it until the next epoch");
    return CR_EXIT_OK;
}

static int restore_key(const struct folder *folder, const struct cr_token_access *token,
                       const struct cr_token_label *label, uint64_t epoch)
{
    char made[NAME_BYTES], why[CR_PKCS11_WHY_BYTES] = CR_PIN_MARK_TEXT;
    struct cr_pin_mark mark;
    struct cr_pkcs11_place place;
    struct cr_pkcs11_file file;
    CR_ASSERT(cr_token_place_key(&token->place, label, &place)); /* the options were checked */
    (void)snprintf(made, sizeof made, "%s/%s.new", folder->path, label->text);
    (void)unlink(made); /* left by a crash */
    cr_pin_mark_open(&mark, folder->path);
    const enum cr_err err = cr_pin_mark_exists(&mark)
                                ? CR_ERR_PERMISSION
                                : cr_pkcs11_key_make(&place, 0, token->pin, made, &file, why);
    const bool is_refused = err == CR_ERR_PERMISSION && cr_pin_mark_exists(&mark);
    cr_pin_mark_close(&mark);
    if (is_refused) {
        return cr_cli_fail(cr_cli_exit_of(err),
                           "%s. When that is corrected, remove '%s' and run this again", why,
                           mark.path);
    }
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", why);
    return install_key(folder, made, &file.public, epoch);
}

static int run_signer_restore(const struct cr_command *command, int words, char **word)
{
    static struct cr_words given;
    static struct folder folder;
    struct cr_token_access token;
    struct cr_token_options options = {0};
    struct cr_token_label label;
    uint64_t epoch = 0;
    bool trusts_node = false;
    const struct cr_option list[] = {
        CR_OPT_NUMBER("after-epoch", "N", &epoch, 1, INT64_MAX,
                      "the network's current epoch; the key signs only in later epochs",
                      .repeat = CR_REPEAT_HIGHEST),
        CR_OPT_SWITCH("trust-node", &trusts_node, "sign immediately, and rely on the node's guard"),
        CR_OPT_SIGNER_TOKEN(&options)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given);
    if (code >= 0) return code;
    if (!cr_token_label_read(given.list[1], &label)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "'%s' is not the label of a consensus key; see token_label in "
                           "keys/consensus.key of the node",
                           given.list[1]);
    }
    if (trusts_node == (epoch > 0)) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "a hardware token does not know what its key has signed: give either --after-epoch or "
            "--trust-node; see docs/reference/hardware.md#consensus-keys");
    }
    folder.path = given.list[0];
    folder.applies = true;
    code = cr_cli_signer_token(&options, &token);
    if (code == CR_EXIT_OK) code = make_folder(folder.path);
    if (code == CR_EXIT_OK) code = open_folder(&folder);
    if (code == CR_EXIT_OK) code = restore_key(&folder, &token, &label, epoch);
    explicit_bzero(&token, sizeof token);
    return code;
}

const struct cr_command cr_signer_folder_commands[] = {
    {"signer forget", "FOLDER", run_signer_forget,
     "Set aside the damaged records of a stopped signer",
     "  $ sudo -u creto-signer creto signer forget /var/lib/creto-signer/main --apply\n\n"
     "Until the next epoch, only the node's guard then prevents the key from signing twice.\n",
     NULL},
    {"signer remove", "FOLDER", run_signer_remove,
     "Remove an old or unused key from a stopped signer",
     "  $ sudo -u creto-signer creto signer remove /var/lib/creto-signer/main\n\n"
     "A key that was replaced is destroyed. A key that has never signed is set aside.\n"
     "A key in a hardware module stays there, and only its file is set aside.\n",
     NULL},
    {"signer restore", "FOLDER LABEL", run_signer_restore,
     "Restore a stopped signer's access to a key in its hardware module",
     "  $ creto signer restore main creto-consensus-5f0c2a9e41d7b386 --after-epoch 812 \\\n"
     "      --pkcs11-module /usr/lib/vendor.so --pkcs11-uri pkcs11:token=creto --pin-file pin\n\n"
     "Restore a key only if no other signer can use it. Records in FOLDER are kept.\n",
     NULL},
    {0},
};
