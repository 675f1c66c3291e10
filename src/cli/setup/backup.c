/* SPDX-License-Identifier: Apache-2.0 */
/* creto backup: makes, checks and restores backups of a node. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/setup/backup_manifest.h"
#include "cli/shell.h"
#include "config/genesis/genesis_file.h"
#include "store/keys/guard.h"

struct wishes {
    const char *home;
    bool json;
    struct cr_words words; /* the folder of the backup */
};

/* -1: go on. */
static int read_options(const struct cr_command *command, int words, char **word, bool has_home,
                        struct wishes *out)
{
    const struct cr_option list[] = {CR_OPT_JSON(&out->json), CR_OPT_HOME(&out->home)};
    return cr_options_read(command, words, word, list, has_home ? 2 : 1, &out->words);
}

static int load_node(const struct wishes *wishes, struct cr_config *config, struct cr_hash *id)
{
    struct cr_config_failure failure;
    const int code = cr_cli_config_load(wishes->home, config);
    if (code != CR_EXIT_OK) return code;
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (genesis == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const enum cr_err err = cr_genesis_load(config->genesis, genesis, &failure);
    *id = genesis->id;
    free(genesis);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static int refuse_chain(const char *folder)
{
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "the backup in %s belongs to another chain than the genesis.json of this "
                       "node: use another folder",
                       folder);
}

/* Loads the backup in a folder, and locks it: meanwhile nobody deletes its chunks. */
static int open_backup(const char *folder, struct cr_backup *out, int *lock)
{
    *lock = cr_cli_lock(folder);
    const int code = cr_cli_manifest_load(folder, out);
    if (code != CR_EXIT_NOT_FOUND) return code;
    return cr_cli_fail(CR_EXIT_NOT_FOUND, "there is no backup in %s", folder);
}

static void close_backup(struct cr_backup *backup, int lock)
{
    cr_backup_free(backup);
    if (lock >= 0) close(lock);
}

static bool has_state(const struct cr_backup *backup)
{
    for (uint32_t i = 0; i < backup->files_count; i++)
        if (strncmp(backup->files[i].name, "state/", 6) == 0) return true;
    return false;
}

static void print_backup(const struct wishes *wishes, const struct cr_backup *backup,
                         const char *verb, const char *member, uint64_t bytes)
{
    const uint64_t all = cr_backup_bytes(backup), commit = cr_backup_commit(backup);
    if (wishes->json) {
        cr_cli_print_json(json_pack("{s:I,s:I,s:I}", "commit", (json_int_t)commit, "bytes",
                                    (json_int_t)all, member, (json_int_t)bytes));
        return;
    }
    printf("%s up to commit %" PRIu64 ": %.1f MB", verb, commit, (double)all / 1e6);
    if (bytes != all) printf(", %.1f MB of it new", (double)bytes / 1e6);
    if (!has_state(backup)) printf("; no saved state: a restored node executes the whole log");
    printf("\n");
}

/* ---- create ---- */

static int create(const struct wishes *wishes, const char *data, struct cr_backup *older,
                  struct cr_backup *backup)
{
    const char *folder = wishes->words.list[0];
    struct cr_store_failure failure = {0};
    uint64_t new_bytes = 0;
    int code = cr_cli_manifest_load(folder, older);
    if (code != CR_EXIT_OK && code != CR_EXIT_NOT_FOUND) return code;
    if (code == CR_EXIT_OK && !cr_hash_equal(&older->genesis_id, &backup->genesis_id))
        return refuse_chain(folder);
    if (code == CR_EXIT_NOT_FOUND && !cr_backup_owns_chunks(folder)) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "%s/" CR_BACKUP_CHUNKS
                           " has files that are no chunks of a backup; choose another folder",
                           folder);
    }
    cr_progress("backing up into %s", folder);
    const enum cr_err err =
        cr_backup_create(&cr_files_system, data, folder, older, backup, &new_bytes, &failure);
    /* Chunks that only the failed backup has would keep the disk full. */
    if ((err == CR_ERR_NO_SPACE || err == CR_ERR_EXISTS) && older->files_count > 0)
        cr_backup_clean(folder, older);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    code = cr_cli_manifest_save(folder, backup);
    if (code != CR_EXIT_OK) return code;
    cr_backup_clean(folder, backup);
    print_backup(wishes, backup, "saved", "new_bytes", new_bytes);
    return CR_EXIT_OK;
}

static int run_backup_create(const struct cr_command *command, int words, char **word)
{
    struct wishes wishes = {0};
    static struct cr_config config;
    struct cr_backup older = {0}, backup = {0};
    int code = read_options(command, words, word, true, &wishes);
    if (code >= 0) return code;
    code = load_node(&wishes, &config, &backup.genesis_id);
    if (code != CR_EXIT_OK) return code;
    const char *folder = wishes.words.list[0];
    const enum cr_err err = cr_cli_make_folder(folder);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", folder, cr_cli_reason(err));
    const int lock = cr_cli_lock(folder);
    code = create(&wishes, config.data, &older, &backup);
    cr_backup_free(&older);
    close_backup(&backup, lock);
    return code;
}

/* ---- verify ---- */

static void report(void *context, const char *file, const struct cr_hash *chunk, enum cr_err err)
{
    const struct wishes *wishes = context;
    const char *what = err == CR_ERR_NOT_FOUND  ? "is missing"
                       : err == CR_ERR_CHECKSUM ? "is damaged"
                                                : "cannot be read";
    (void)cr_cli_fail(CR_EXIT_VERIFICATION, "%s/" CR_BACKUP_CHUNKS "/%s, of %s, %s",
                      wishes->words.list[0], cr_chunk_name(chunk).text, file, what);
}

static int run_backup_verify(const struct cr_command *command, int words, char **word)
{
    struct wishes wishes = {0};
    struct cr_backup backup = {0};
    int lock;
    int code = read_options(command, words, word, false, &wishes);
    if (code >= 0) return code;
    const char *folder = wishes.words.list[0];
    code = open_backup(folder, &backup, &lock);
    cr_progress("verifying the backup in %s", folder);
    const uint64_t bad =
        code == CR_EXIT_OK ? cr_backup_verify(folder, &backup, report, &wishes) : 0;
    if (bad > 0) {
        code = cr_cli_fail(CR_EXIT_VERIFICATION,
                           "%" PRIu64 " chunks are missing, damaged or unreadable; delete only the "
                           "damaged ones, and the next backup into this folder writes them again",
                           bad);
    } else if (code == CR_EXIT_OK) {
        print_backup(&wishes, &backup, "complete", "verified_bytes", cr_backup_bytes(&backup));
    }
    close_backup(&backup, lock);
    return code;
}

/* ---- restore ---- */

/* A guard that is still there tells what the key has signed. It also tells how long the log was,
 * and the restored one may be shorter. */
static int prepare_guard(const struct cr_config *config, struct cr_guard **guard)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    struct cr_guard_record record;
    struct cr_store_failure failure = {0};
    bool found;
    const int code = cr_cli_validator_key(config, "consensus.key", path, &key);
    if (code != CR_EXIT_OK) return code;
    if (!cr_path_join(path, config->keys, "guard") || access(path, F_OK) != 0) return CR_EXIT_OK;
    const struct cr_hash owner = cr_public_key_account(&key);
    const enum cr_err err = cr_guard_open(path, &owner, guard, &record, &found, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static int restore(const struct wishes *wishes, const struct cr_config *config,
                   const struct cr_backup *backup)
{
    const char *folder = wishes->words.list[0];
    struct cr_store_failure failure = {0};
    struct cr_guard *guard = NULL;
    int code = prepare_guard(config, &guard);
    if (code != CR_EXIT_OK) return code;
    cr_progress("restoring the backup in %s", folder);
    enum cr_err err = cr_backup_restore(&cr_files_system, folder, backup, config->data, &failure);
    if (err == CR_OK && guard != NULL) err = cr_guard_forget_log(guard, &failure);
    cr_guard_close(guard);
    if (err == CR_ERR_CORRUPT) return cr_cli_fail(CR_EXIT_VERIFICATION, "%s", failure.text);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    const uint64_t bytes = cr_backup_bytes(backup);
    print_backup(wishes, backup, "restored", "restored_bytes", bytes);
    char word[CR_SHELL_WORD_BYTES];
    if (!wishes->json)
        printf("start it: %s start --home %s\n", cr_shell_program(),
               cr_shell_word(config->home, word));
    return CR_EXIT_OK;
}

static int run_backup_restore(const struct cr_command *command, int words, char **word)
{
    struct wishes wishes = {0};
    static struct cr_config config;
    struct cr_hash genesis_id;
    struct cr_backup backup = {0};
    int lock;
    int code = read_options(command, words, word, true, &wishes);
    if (code >= 0) return code;
    code = load_node(&wishes, &config, &genesis_id);
    if (code != CR_EXIT_OK) return code;
    code = open_backup(wishes.words.list[0], &backup, &lock);
    if (code == CR_EXIT_OK && !cr_hash_equal(&backup.genesis_id, &genesis_id))
        code = refuse_chain(wishes.words.list[0]);
    if (code == CR_EXIT_OK) code = restore(&wishes, &config, &backup);
    close_backup(&backup, lock);
    return code;
}

const struct cr_command cr_backup_commands[] = {
    {"backup new", "FOLDER", run_backup_create,
     "Back up the data of a node, which may run; keys are not included",
     "  $ creto backup new --home /var/lib/creto /backup/creto\n"
     "\nThe next backup into the same folder writes only what is new.\n",
     "backup create"},
    {"backup verify", "FOLDER", run_backup_verify, "Check that a backup is complete and undamaged",
     "  $ creto backup verify /backup/creto\n", NULL},
    {"backup restore", "FOLDER", run_backup_restore,
     "Restore a backup into the folder of a node without data",
     "  $ creto backup restore /backup/creto --home /var/lib/creto\n", NULL},
    {0},
};
