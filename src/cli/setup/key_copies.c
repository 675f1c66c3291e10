/* SPDX-License-Identifier: Apache-2.0 */
/* creto key backup, key restore, key destroy: the copies of a validator's keys. */
#include "repair/key_copies.h"
#include "store/backup/backup.h"

#include "cli/passphrase.h"
#include "cli/repair/job.h"
#include "cli/setup/node_files.h"
#include "repair/old_keys.h"

static int run_key_backup(const struct cr_command *command, int words, char **word)
{
    static struct cr_words folder;
    static struct cr_config config;
    const char *home = NULL;
    bool takes_next = false;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("next", &takes_next,
                      "back up the new keys that 'validator rotate' has just generated"),
        CR_OPT_HOME(&home), CR_OPT_PASSPHRASE};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &folder);
    if (code >= 0) return code;
    code = cr_cli_config_load(home, &config);
    if (code != CR_EXIT_OK) return code;
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, &config);
    job->io = cr_backup_files();
    const bool has_secret = cr_keys_back_up(job, folder.list[0], takes_next);
    code = cr_cli_job_result(job);
    if (code == CR_EXIT_OK) code = cr_cli_node_files_save(&config, folder.list[0]);
    if (code == CR_EXIT_OK) {
        printf("%s in %s; keep that folder offline\n",
               has_secret ? "both keys are" : "only the transport key is", folder.list[0]);
    }
    return code;
}

/* ---- restore ---- */

static int restore_node(struct cr_repair_job *job, const char *folder, bool replaces,
                        bool takes_all)
{
    bool is_copied[CR_KEY_ROLES];
    cr_keys_restore(job, folder, replaces, is_copied);
    for (uint32_t role = CR_KEY_ROLES; cr_repair_ok(job) && role-- > 0;) {
        printf("%s: %s\n", cr_key_file_path(job->config->keys, role).text,
               is_copied[role] ? "restored" : "is this key already");
    }
    if (!cr_repair_ok(job)) return cr_cli_job_result(job);
    if (!takes_all) cr_cli_node_files_offer(job->config, folder);
    const int code =
        takes_all ? cr_cli_node_files_restore(job->config, folder, replaces) : CR_EXIT_OK;
    (void)cr_cli_validator_follow_keys(job->config, NULL);
    return code;
}

static int run_key_restore(const struct cr_command *command, int words, char **word)
{
    static struct cr_words folder;
    static struct cr_config config;
    const char *home = NULL;
    bool replaces = false, are_next = false, is_old = false, takes_all = false;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("next", &are_next,
                      "restore as the new keys of a rotation that the chain has accepted"),
        CR_OPT_SWITCH("old", &is_old,
                      "restore as the key from before a rotation, if its signer is lost"),
        CR_OPT_SWITCH("replace", &replaces,
                      "restore even if the node has other keys, or a signer holds its keys",
                      .overridden_by = "next"),
        CR_OPT_SWITCH("all", &takes_all,
                      "also restore the other missing files; the default for a node with a URL",
                      .overridden_by = "next"),
        CR_OPT_HOME(&home),
        CR_OPT_PASSPHRASE};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &folder);
    if (code >= 0) return code;
    if (is_old && (are_next || replaces))
        return cr_cli_fail(CR_EXIT_USAGE, "--old cannot be combined with --next or --replace");
    if (is_old) cr_options_warn_unused("all", "with --old");
    /* Released scripts run `creto init` after this command, and expect only keys in the folder. */
    takes_all = takes_all || cr_cli_node_files_have_url(folder.list[0]);
    code = cr_cli_config_load(home, &config);
    if (code == CR_EXIT_OK && takes_all && !is_old && !are_next) {
        code = cr_cli_node_files_restore_config(&config, folder.list[0]);
        if (code == CR_EXIT_OK) code = cr_cli_config_load(home, &config);
    }
    if (code != CR_EXIT_OK) return code;
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, &config);
    if (is_old) {
        struct cr_repair_path old;
        if (cr_keys_restore_old(job, folder.list[0], &old) && cr_repair_ok(job))
            printf("%s: restored\n", old.text);
    } else if (are_next) {
        cr_keys_restore_next(job, folder.list[0]);
        if (cr_repair_ok(job)) printf("%s/next: restored\n", config.keys);
    } else {
        return restore_node(job, folder.list[0], replaces, takes_all);
    }
    return cr_cli_job_result(job);
}

/* ---- destroy ---- */

struct listing {
    const char *verb;
    uint32_t count;
};

static void print_fate(void *context, enum cr_old_key_fate fate, const char *path)
{
    struct listing *listing = context;
    listing->count++;
    switch (fate) {
    case CR_OLD_KEY_DESTROYED: printf("%s %s\n", listing->verb, path); return;
    case CR_OLD_KEYS_DISPLACED:
        printf("kept %s: 'key restore --replace' has put these keys aside, so the chain may still "
               "name them; if the node is ready without them, add --displaced\n",
               path);
        return;
    case CR_OLD_KEYS_UNUSED:
        printf("kept %s: 'validator rotate' has put these keys aside; if neither the "
               "chain nor an open proposal names them, add --displaced\n",
               path);
        return;
    }
}

static int run_key_destroy(const struct cr_command *command, int words, char **word)
{
    static struct cr_config config;
    struct listing listing = {0};
    struct cr_old_keys_order order = {.context = &listing, .found = print_fate};
    const char *home = NULL;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("apply", &order.applies,
                      "destroy the keys; without this option they are only listed"),
        CR_OPT_SWITCH("displaced", &order.takes_displaced,
                      "include keys that 'restore --replace' or 'rotate --fresh' has set aside"),
        CR_OPT_SWITCH("signer-lost", &order.is_signer_lost,
                      "include old keys whose signer is lost"),
        CR_OPT_HOME(&home)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_config_load(home, &config);
    if (code == CR_EXIT_OK) code = cr_cli_find_home(config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, &config);
    listing.verb = order.applies ? "destroyed" : "would destroy";
    cr_old_keys_destroy(job, &order);
    if (cr_repair_ok(job) && listing.count == 0) puts("there are no old keys");
    return cr_cli_job_result(job);
}

const struct cr_command cr_key_copies_commands[] = {
    {"key backup", "FOLDER", run_key_backup,
     "Back up a node's keys and the files that it needs to start",
     "  $ creto key backup /media/safe/keys-2027 --home /var/lib/creto\n", NULL},
    {"key restore", "FOLDER", run_key_restore,
     "Restore the keys of a stopped node, also onto a new disk",
     "  $ creto key restore /media/safe/keys-2027 --home /var/lib/creto\n\n"
     "Restore keys only if no other machine can run with them.\n",
     NULL},
    {"key destroy", "", run_key_destroy, "Overwrite the keys that rotations have replaced",
     "  $ creto key destroy --home /var/lib/creto --apply\n\n"
     "First create a backup in an epoch that uses the new keys; see docs/guides/keys.md.\n",
     NULL},
    {0},
};
