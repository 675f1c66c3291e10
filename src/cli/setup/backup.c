/* SPDX-License-Identifier: Apache-2.0 */
/* creto backup: makes, checks and restores backups of a node. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/repair/job.h"
#include "cli/setup/backup_home.h"
#include "cli/setup/saved_protocol.h"
#include "cli/shell.h"
#include "config/genesis/genesis_file.h"
#include "repair/backup_manifest.h"
#include "repair/last_copy.h"
#include "repair/members.h"
#include "repair/reach.h"
#include "store/history/merge.h"
#include "store/log/hole.h"
#include "wire/features.h"

enum { REREAD_BYTES = 256 * 1024 * 1024 }; /* a few seconds of a slow disk */

struct wishes {
    const char *home;
    bool json, keeps_log;
    uint64_t until;
    bool is_manifest_damaged;
    struct cr_backup_job job;
    struct cr_words words; /* the folder of the backup */
};

#define OPT_UNTIL(to)                                  \
    CR_OPT_NUMBER("until", "COMMIT", to, 1, INT64_MAX, \
                  "use the former backup that was kept as manifest-COMMIT.json")

static void report(const char *text)
{
    (void)cr_cli_fail(CR_EXIT_OK, "%s", text);
}

/* -1: go on. */
static int read_options(const struct cr_command *command, int words, char **word,
                        const struct cr_option *list, size_t count, struct wishes *out)
{
    const int code = cr_options_read(command, words, word, list, count, &out->words);
    if (code >= 0) return code;
    out->job.io = cr_backup_files();
    out->job.folder = out->words.list[0];
    out->job.report = report;
    return code;
}

static int fail_job(const struct cr_backup_job *job, enum cr_err err)
{
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "%s", job->failure.text);
}

static int refuse_damage(const struct wishes *wishes)
{
    return cr_cli_fail(
        CR_EXIT_VERIFICATION,
        "the backup in %s is damaged: %s'creto backup restore --salvage' restores the intact parts",
        wishes->job.folder,
        wishes->until != 0
            ? ""
            : "'creto backup new --repair' replaces what a node still has; without a node, ");
}

static int load_node(struct wishes *wishes, struct cr_config *config, struct cr_hash *id)
{
    static struct cr_genesis genesis;
    struct cr_config_failure failure;
    const int code = cr_cli_config_load_mounted(wishes->home, config);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_genesis_load(config->genesis, &genesis, &failure);
    *id = genesis.id;
    wishes->job.genesis = &genesis;
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static int refuse_chain(const char *folder)
{
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "the backup in %s belongs to another chain than the genesis.json of this "
                       "node: use another folder",
                       folder);
}

/* `backup new --repair` gives up lost history for the whole folder, but rewrites only the newest
 * manifest. So a former backup expects no pieces that the newest one does not. The folder also has
 * only the newest files of the home. */
static void follow_newest(struct cr_backup_job *job, struct cr_backup *former)
{
    struct cr_backup newest = {0};
    struct cr_commit_ranges both = {0};
    const enum cr_err err = cr_backup_manifest_load(job, 0, &newest, &(bool){false});
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) report(job->failure.text);
    bool is_known = err == CR_OK;
    for (size_t i = 0; is_known && i < former->history.count; i++) {
        for (size_t k = 0; is_known && k < newest.history.count; k++) {
            const struct cr_commit_range a = former->history.list[i], b = newest.history.list[k];
            const struct cr_commit_range common = {cr_max(a.first, b.first),
                                                   cr_min(a.last, b.last)};
            is_known = common.first > common.last || cr_commit_ranges_add(&both, common);
        }
    }
    free(is_known ? former->history.list : both.list);
    if (is_known) former->history = both;
    memcpy(former->home, newest.home, sizeof former->home);
    cr_backup_free(&newest);
}

/* Loads the backup in a folder, and locks it: meanwhile nobody deletes its chunks. */
static int open_backup(struct wishes *wishes, struct cr_backup *out, int *lock)
{
    struct cr_backup_job *job = &wishes->job;
    *lock = cr_cli_lock(job->folder);
    const enum cr_err err =
        cr_backup_manifest_load(job, wishes->until, out, &wishes->is_manifest_damaged);
    if (err == CR_OK && wishes->until != 0) follow_newest(job, out);
    return fail_job(job, err);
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
                         const char *verb, const char *member, const uint64_t *new_bytes)
{
    const uint64_t all = cr_backup_bytes(backup) + wishes->job.history_bytes;
    const uint64_t commit = cr_backup_commit(backup), bytes = new_bytes != NULL ? *new_bytes : all;
    if (wishes->json) {
        cr_cli_print_json(json_pack("{s:I,s:I,s:I}", "commit", (json_int_t)commit, "bytes",
                                    (json_int_t)all, member, (json_int_t)bytes));
        return;
    }
    printf("%s up to commit %" PRIu64 ": %.1f MB", verb, commit, (double)all / 1e6);
    if (bytes != all) printf(", %.1f MB of it new", (double)bytes / 1e6);
    if (!has_state(backup)) printf("; no saved state: a restored node executes the whole log");
    if (wishes->job.has_unread) printf("; only a part of the old files was checked");
    printf("\n");
}

/* ---- create ---- */

/* Two backups can end with the same commit, and the first one was kept as a last copy. */
static int save_former(struct cr_backup_job *job, const struct cr_backup *older)
{
    const uint64_t until = cr_backup_commit(older);
    struct cr_backup kept = {0};
    const enum cr_err err = cr_backup_manifest_load(job, until, &kept, &(bool){false});
    const bool is_other = err == CR_OK && kept.number != older->number;
    cr_backup_free(&kept);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return fail_job(job, err);
    if (!is_other) return fail_job(job, cr_backup_manifest_save(job, until, older));
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "the backup in %s has commits that this node does not have, and a former backup is already "
        "kept under its name: use another folder, or delete the former backup with 'creto backup "
        "forget --until %" PRIu64 "'",
        job->folder, until);
}

/* This reads both backups in full. Without new holes, the floors tell what leaves the log. */
static int keep_last_copy(struct cr_backup_job *folder, const struct cr_backup *older,
                          const struct cr_backup *backup)
{
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, NULL);
    struct cr_backup_job reading = *folder;
    const struct cr_last_copy last = cr_last_copy_find(
        job, &(struct cr_deletion){.former = older, .backup = backup, .folder = &reading});
    if (!cr_repair_ok(job) || last.what[0] == 0) return cr_cli_job_result(job);
    const int code = save_former(folder, older);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_OK,
                       "the log of this node is damaged, and only the former backup has %s; it is "
                       "kept for 'creto backup restore --until %" PRIu64 "'",
                       last.what, cr_backup_commit(older));
}

static int keep_older(struct cr_backup_job *job, const struct cr_backup *older)
{
    const uint64_t until = cr_backup_commit(older);
    const int code = save_former(job, older);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_OK,
                       "the former backup has commits that the node no longer has, so it is "
                       "kept for 'creto backup restore --until %" PRIu64
                       "'; for a history without gaps, back up more often or raise "
                       "storage.keep_days and keep_bytes",
                       until);
}

static int create(struct wishes *wishes, const struct cr_config *config, struct cr_backup *older,
                  struct cr_backup *backup)
{
    struct cr_backup_job *job = &wishes->job;
    const char *folder = job->folder;
    enum cr_err err = cr_backup_manifest_load(job, 0, older, &wishes->is_manifest_damaged);
    if (err == CR_OK && !cr_hash_equal(&older->genesis_id, &backup->genesis_id))
        return refuse_chain(folder);
    int code = err == CR_ERR_NOT_FOUND ? cr_cli_home_claim(job, config) : CR_EXIT_OK;
    if (code != CR_EXIT_OK) return code;
    if (err == CR_ERR_NOT_FOUND) err = cr_backup_claim_chunks(job);
    if (err != CR_OK) return fail_job(job, err);
    cr_progress("backing up into %s", folder);
    err = cr_backup_create(job, older, backup);
    code = fail_job(job, err);
    if (code == CR_EXIT_OK) code = cr_cli_home_stage(job, config, older, backup);
    if (code == CR_EXIT_OK && job->needs_older)
        code = keep_older(job, older);
    else if (code == CR_EXIT_OK && job->has_new_holes)
        code = keep_last_copy(job, older, backup);
    if (code == CR_EXIT_OK) code = fail_job(job, cr_backup_manifest_save(job, 0, backup));
    if (code == CR_EXIT_OK) code = cr_cli_home_commit(job, backup);
    /* Chunks of a failed backup would fill the disk, but they help the next try with a busy
     * node. */
    const uint64_t former = err != CR_ERR_BUSY ? cr_backup_manifest_clean(job) : UINT64_MAX;
    /* A former backup can use no piece that reaches beyond it. */
    if (code == CR_EXIT_OK && former != UINT64_MAX &&
        cr_backup_merge(job, backup, former, CR_MERGE_COMMITS) != CR_OK)
        report(job->failure.text);
    return code;
}

/* As for pruning: a lone validator and protocol 1 rebuild a state only from the log. */
static bool may_trim_log(const struct cr_config *config, const struct cr_genesis *genesis)
{
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, config);
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_SUMMARIES)) return false;
    const struct cr_members members = cr_members_find(job, genesis, NULL);
    return cr_repair_ok(job) && members.count > 1;
}

static int print_saved(const struct wishes *wishes, const struct cr_backup *backup)
{
    const struct cr_backup_job *job = &wishes->job;
    if (job->damaged > 0 && !job->repairs) {
        return cr_cli_fail(
            CR_EXIT_VERIFICATION,
            "the backup in %s reaches commit %" PRIu64
            " now, but has lost history that this node does not have: back up a node that has it "
            "into this folder, or accept the loss with 'creto backup new --repair'",
            job->folder, cr_backup_commit(backup));
    }
    print_backup(wishes, backup, "saved", "new_bytes", &job->new_bytes);
    return CR_EXIT_OK;
}

static int run_backup_create(const struct cr_command *command, int words, char **word)
{
    struct wishes wishes = {0};
    static struct cr_config config;
    struct cr_backup older = {0}, backup = {0};
    const struct cr_option list[] = {
        CR_OPT_SWITCH("repair", &wishes.job.repairs,
                      "read the whole backup, and replace what is damaged"),
        CR_OPT_SWITCH("whole-log", &wishes.keeps_log,
                      "include the log from before the snapshots, which only forensics needs"),
        CR_OPT_JSON(&wishes.json), CR_OPT_HOME(&wishes.home)};
    int code = read_options(command, words, word, list, CR_COUNT_OF(list), &wishes);
    if (code >= 0) return code;
    code = load_node(&wishes, &config, &backup.genesis_id);
    if (code != CR_EXIT_OK) return code;
    (void)cr_cli_check_saved_protocol(&config, CR_EXIT_OK);
    const char *folder = wishes.words.list[0];
    enum cr_err err = cr_cli_make_folder(folder);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", folder, cr_cli_reason(err));
    const int lock = cr_cli_lock(folder);
    int file_lock = -1; /* that of a folder does not reach other clients of NFS */
    err = cr_files_lock_file(&cr_files_system, folder, &file_lock, &wishes.job.failure);
    wishes.job.data = config.data;
    wishes.job.reread_bytes = REREAD_BYTES;
    wishes.job.trims_log = !wishes.keeps_log && may_trim_log(&config, wishes.job.genesis);
    wishes.job.is_archive = config.archive;
    wishes.job.trusted = config.trusted_epoch;
    wishes.job.allows_gaps = !config.archive && (cr_config_is_set(&config, "storage.keep_days") ||
                                                 cr_config_is_set(&config, "storage.keep_bytes"));
    /* Other errors: the file system has no locks, or the first write will fail, too. */
    code =
        err == CR_ERR_BUSY ? fail_job(&wishes.job, err) : create(&wishes, &config, &older, &backup);
    if (code == CR_EXIT_OK) code = print_saved(&wishes, &backup);
    if (file_lock >= 0) close(file_lock);
    cr_backup_free(&older);
    close_backup(&backup, lock);
    return code;
}

/* ---- verify ---- */

static int verify(struct wishes *wishes, const struct cr_backup *backup)
{
    cr_progress("verifying the backup in %s", wishes->job.folder);
    bool is_damaged = wishes->is_manifest_damaged;
    const int code = cr_cli_home_verify(&wishes->job, backup, &is_damaged);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_backup_verify(&wishes->job, backup);
    if (err != CR_OK && err != CR_ERR_CORRUPT) return fail_job(&wishes->job, err);
    if (err != CR_OK || is_damaged) return refuse_damage(wishes);
    print_backup(wishes, backup, "complete", "verified_bytes", NULL);
    return CR_EXIT_OK;
}

static int run_backup_verify(const struct cr_command *command, int words, char **word)
{
    struct wishes wishes = {0};
    struct cr_backup backup = {0};
    int lock;
    const struct cr_option list[] = {OPT_UNTIL(&wishes.until), CR_OPT_JSON(&wishes.json)};
    int code = read_options(command, words, word, list, CR_COUNT_OF(list), &wishes);
    if (code >= 0) return code;
    code = open_backup(&wishes, &backup, &lock);
    if (code == CR_EXIT_OK) code = verify(&wishes, &backup);
    close_backup(&backup, lock);
    return code;
}

/* ---- forget ---- */

/* A former backup is kept because it is a last copy, so that is no reason to refuse. */
static void name_losses(struct cr_backup_job *folder, uint64_t until,
                        const struct cr_backup *newest)
{
    struct cr_backup former = {0};
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, NULL);
    if (cr_backup_manifest_load(folder, until, &former, &(bool){false}) != CR_OK) return;
    const struct cr_last_copy last = cr_last_copy_find(
        job, &(struct cr_deletion){.former = &former, .backup = newest, .folder = folder});
    if (!cr_repair_ok(job))
        (void)cr_cli_fail(CR_EXIT_OK, "warning: the losses are not known: %s", job->failure.text);
    else if (last.what[0] != 0)
        (void)cr_cli_fail(CR_EXIT_OK, "warning: this folder loses %s", last.what);
    cr_backup_free(&former);
}

static int run_backup_forget(const struct cr_command *command, int words, char **word)
{
    struct wishes wishes = {0};
    struct cr_backup newest = {0};
    uint64_t until = 0;
    int lock;
    const struct cr_option list[] = {
        CR_OPT_NUMBER("until", "COMMIT", &until, 1, INT64_MAX, "the last commit of that backup")};
    int code = read_options(command, words, word, list, CR_COUNT_OF(list), &wishes);
    if (code >= 0) return code;
    if (until == 0) return cr_cli_fail(CR_EXIT_USAGE, "name the former backup with --until COMMIT");
    code = open_backup(&wishes, &newest, &lock); /* without it, the former one is the last copy */
    if (code == CR_EXIT_OK) {
        name_losses(&wishes.job, until, &newest);
        const enum cr_err err = cr_backup_manifest_remove(&wishes.job, until);
        if (err != CR_OK)
            code = cr_cli_fail(err == CR_ERR_NOT_FOUND ? CR_EXIT_NOT_FOUND : CR_EXIT_IO, "%s",
                               wishes.job.failure.text);
        (void)cr_backup_manifest_clean(&wishes.job);
    }
    if (code == CR_EXIT_OK) printf("deleted the former backup up to commit %" PRIu64 "\n", until);
    close_backup(&newest, lock);
    return code;
}

/* ---- restore ---- */

/* A guard that is still there tells what the key has signed. It also tells how long the log was,
 * and the restored one may be shorter. */
static int prepare_guard(const struct cr_config *config, const struct cr_public_key *key,
                         struct cr_guard **guard)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_guard_record record;
    struct cr_store_failure failure = {0};
    bool found;
    if (!cr_path_join(path, config->keys, "guard") ||
        !cr_files_has(&cr_files_system, CR_NO_FOLDER, path))
        return CR_EXIT_OK;
    const struct cr_hash owner = cr_public_key_account(key);
    const enum cr_err err = cr_guard_open(path, &owner, guard, &record, &found, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static void name_newer_commits(const struct cr_config *config, const struct cr_backup *backup)
{
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, config);
    const struct cr_reach aside = cr_reach_find_aside(job, &backup->genesis_id);
    const struct cr_reached kept = cr_reach_newest(&aside);
    const struct cr_reach own =
        kept.commit > 0 ? cr_reach_find(job, &backup->genesis_id, 0) : aside;
    const struct cr_reached restored = cr_reach_newest(&own);
    if (!cr_repair_ok(job)) {
        cr_repair_warn(job, "warning: a repair may have set newer commits aside: %s",
                       job->failure.text);
    } else if (cr_reached_is_before(&restored, &kept)) {
        cr_repair_warn(job,
                       "warning: repair %" PRIu64 " has set aside commits up to %" PRIu64
                       ", which are newer than this backup; if no other node has them, "
                       "'creto repair --undo %" PRIu64 "' puts them back",
                       kept.repair, kept.commit, kept.repair);
    }
}

/* For a restore without room: files that were set aside may fill the disk. */
static void name_discard(const struct cr_config *config, const struct cr_backup *backup,
                         const char *folder)
{
    struct cr_cli_job run;
    char word[CR_SHELL_WORD_BYTES];
    struct cr_repair_job *job = cr_cli_job_init(&run, config);
    const struct cr_reach aside = cr_reach_find_aside(job, &backup->genesis_id);
    const uint64_t repair = cr_reach_newest(&aside).repair;
    if (!cr_repair_ok(job) || repair == 0) return;
    cr_repair_warn(
        job,
        "to free the space of files that this backup has, too, run 'creto repair --discard %" PRIu64
        " --from %s --apply'",
        repair, cr_shell_word(folder, word));
}

static int restore(struct wishes *wishes, const struct cr_config *config,
                   const struct cr_backup *backup)
{
    const char *folder = wishes->words.list[0];
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    struct cr_guard *guard = NULL;
    int code = cr_cli_validator_key(config, "consensus.key", path, &key);
    if (code == CR_EXIT_OK) code = prepare_guard(config, &key, &guard);
    if (code != CR_EXIT_OK) return code;
    cr_progress("restoring the backup in %s", folder);
    wishes->job.io = &cr_files_system; /* a node needs a disk that syncs folders */
    wishes->job.data = config->data;
    const enum cr_err err = cr_backup_restore(&wishes->job, backup, guard);
    if (err == CR_OK)
        cr_log_mark_holes(cr_repair_path("%s/log", config->data).text, &backup->genesis_id);
    cr_guard_close(guard);
    if (err == CR_ERR_CORRUPT) return refuse_damage(wishes);
    code = fail_job(&wishes->job, err);
    if (err == CR_ERR_NO_SPACE) name_discard(config, backup, folder);
    if (code != CR_EXIT_OK) return code;
    name_newer_commits(config, backup);
    if (cr_cli_validator_follow_keys(config, &key)) cr_cli_home_warn_of_keys();
    (void)cr_cli_check_saved_protocol(config, CR_EXIT_OK);
    print_backup(wishes, backup, wishes->job.damaged > 0 ? "salvaged" : "restored",
                 "restored_bytes", NULL);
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
    const struct cr_option list[] = {CR_OPT_SWITCH("salvage", &wishes.job.salvages,
                                                   "restore the intact parts of a damaged backup"),
                                     OPT_UNTIL(&wishes.until), CR_OPT_JSON(&wishes.json),
                                     CR_OPT_HOME(&wishes.home)};
    int code = read_options(command, words, word, list, CR_COUNT_OF(list), &wishes);
    if (code >= 0) return code;
    code = open_backup(&wishes, &backup, &lock);
    if (code == CR_EXIT_OK) code = cr_cli_home_restore(wishes.home, &wishes.job, &backup);
    if (code == CR_EXIT_OK) code = load_node(&wishes, &config, &genesis_id);
    if (code == CR_EXIT_OK && !cr_hash_equal(&backup.genesis_id, &genesis_id))
        code = refuse_chain(wishes.words.list[0]);
    if (code == CR_EXIT_OK) code = restore(&wishes, &config, &backup);
    close_backup(&backup, lock);
    return code;
}

const struct cr_command cr_backup_commands[] = {
    {"backup new", "FOLDER", run_backup_create,
     "Back up a running or stopped node's data, without its keys",
     "  $ creto backup new --home /var/lib/creto /backup/creto\n"
     "\nThe next backup into the same folder writes only what is new.\n",
     "backup create"},
    {"backup verify", "FOLDER", run_backup_verify, "Check that a backup is complete and undamaged",
     "  $ creto backup verify /backup/creto\n", NULL},
    {"backup forget", "FOLDER", run_backup_forget,
     "Delete a former backup that was kept beside the newest one",
     "  $ creto backup forget /backup/creto --until 81234\n\n"
     "The folder loses the commits that only the deleted backup's log contains.\n",
     NULL},
    {"backup restore", "FOLDER", run_backup_restore,
     "Restore a backup into a node that has no data",
     "  $ creto backup restore /backup/creto --home /var/lib/creto\n", NULL},
    {0},
};
