/* SPDX-License-Identifier: Apache-2.0 */
/* creto guard: shows the last round that the key of a validator has signed, and whether the file is
 * reliable. */
#include <inttypes.h>

#include "cli/repair/job.h"
#include "config/genesis/genesis_file.h"
#include "repair/last_signed.h"
#include "repair/members.h"
#include "repair/stopped.h"
#include "store/epochs.h"
#include "store/keys/key_folder.h"
#include "store/log/hole.h"
#include "store/log/survey.h"

/* Opens the guard of a home folder. No node may be running there. */
static int open_guard(const char *flag, char path[CR_PATH_BYTES_MAX], struct cr_guard **out,
                      struct cr_guard_record *record)
{
    struct cr_config config;
    struct cr_store_failure failure = {0};
    struct cr_public_key public;
    bool found;
    int code = cr_cli_config_load(flag, &config);
    if (code == CR_EXIT_OK) code = cr_cli_validator_key(&config, "consensus.key", path, &public);
    if (code != CR_EXIT_OK) return code;
    CR_ASSERT(cr_path_join(path, config.keys, "guard")); /* a shorter name */
    if (!cr_files_has(&cr_files_system, CR_NO_FOLDER, path)) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "there is no %s; the next start makes one and asks the others", path);
    }
    const struct cr_hash owner = cr_public_key_account(&public);
    const enum cr_err err = cr_guard_open(path, &owner, out, record, &found, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static void print_record(const char *path, const struct cr_guard_record *record, bool json)
{
    if (json) {
        cr_cli_print_json(json_pack("{s:s,s:I,s:I,s:b}", "file", path, "epoch",
                                    (json_int_t)record->epoch, "round", (json_int_t)record->round,
                                    "lost", (int)record->lost));
        return;
    }
    printf("%s: epoch %" PRIu64 ", round %" PRIu32 "; %s\n", path, record->epoch, record->round,
           record->lost ? "a copy, or in place of one that was lost: the next start asks the others"
                        : "the file that the validator wrote");
}

/* Each guard that was forgotten here shows something that the key has signed. */
static enum cr_err check_forgotten(const char *keys, const struct cr_hash *owner,
                                   const struct cr_guard_record *adopted, const char *source,
                                   struct cr_store_failure *failure)
{
    enum cr_err err = CR_OK;
    for (unsigned number = 1; err == CR_OK; number++) {
        char name[32], path[CR_PATH_BYTES_MAX];
        struct cr_guard *guard = NULL;
        struct cr_guard_record record;
        bool found;
        (void)snprintf(name, sizeof name, "guard.forgotten-%u", number);
        if (!cr_path_join(path, keys, name) || !cr_files_has(&cr_files_system, CR_NO_FOLDER, path))
            break;
        err = cr_guard_open(path, owner, &guard, &record, &found, failure);
        if (err == CR_OK) err = cr_guard_check_newest(guard, adopted, source, failure);
        /* The one that is locked is `source` itself. */
        if (err == CR_ERR_CORRUPT || err == CR_ERR_MISMATCH || err == CR_ERR_BUSY) err = CR_OK;
        cr_guard_close(guard);
    }
    return err;
}

/* An adopted record has no log sequence. A guard can also be adopted before there is a genesis. */
static void mark_holes(const struct cr_config *config)
{
    static struct cr_genesis genesis;
    struct cr_config_failure ignored;
    if (cr_genesis_load(config->genesis, &genesis, &ignored) == CR_OK)
        cr_log_mark_holes(cr_repair_path("%s/log", config->data).text, &genesis.id);
}

static int adopt_from(const char *flag, const char *file, bool json)
{
    static struct cr_config config;
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key public;
    struct cr_guard *own = NULL, *other = NULL;
    struct cr_guard_record record, present;
    struct cr_store_failure failure;
    bool found;
    int code = cr_cli_config_load(flag, &config);
    if (code == CR_EXIT_OK) code = cr_cli_validator_key(&config, "consensus.key", path, &public);
    if (code != CR_EXIT_OK) return code;
    if (!cr_files_has(&cr_files_system, CR_NO_FOLDER, file))
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "there is no %s", file);
    CR_ASSERT(cr_path_join(path, config.keys, "guard")); /* a shorter name */
    const struct cr_hash owner = cr_public_key_account(&public);
    enum cr_err err = cr_guard_open(file, &owner, &other, &record, &found, &failure);
    if (err == CR_OK) err = check_forgotten(config.keys, &owner, &record, file, &failure);
    if (err == CR_OK) err = cr_guard_open(path, &owner, &own, &present, &found, &failure);
    if (err == CR_OK) mark_holes(&config);
    if (err == CR_OK) err = cr_guard_adopt_from(own, other, &failure);
    /* The original must not look like the newest guard any more. */
    if (err == CR_OK) err = cr_guard_mark_lost(other, &failure);
    cr_guard_close(own);
    cr_guard_close(other);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    record.lost = false;
    print_record(path, &record, json);
    return CR_EXIT_OK;
}

struct home {
    struct cr_config config;
    struct cr_genesis genesis;
    struct cr_public_key key;
    struct cr_repair_path log;
};

static int read_home(const char *flag, struct home *home)
{
    struct cr_config_failure failure;
    char path[CR_PATH_BYTES_MAX];
    const int code = cr_cli_config_load_mounted(flag, &home->config);
    if (code != CR_EXIT_OK) return code;
    if (cr_genesis_load(home->config.genesis, &home->genesis, &failure) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", failure.text);
    home->log = cr_repair_path("%s/log", home->config.data);
    return cr_cli_validator_key(&home->config, "consensus.key", path, &home->key);
}

/* The log may end with the commit that begins the next epoch. */
static enum cr_err check_epoch(const struct home *home, uint64_t logged,
                               struct cr_store_failure *failure)
{
    uint64_t voted = 0;
    const enum cr_err err =
        cr_epochs_read_vote(cr_repair_path("%s/epoch", home->config.keys).text, &voted, failure);
    const uint64_t known = cr_max(voted, home->config.trusted_epoch.number);
    if (err != CR_OK || known <= logged + 1) return err;
    return cr_store_fail(
        failure, CR_ERR_EXISTS,
        "'%s' is out of date: this validator has voted on or trusts epoch %" PRIu64, home->log.text,
        known);
}

static int adopt_log(const char *flag, bool json)
{
    static struct home home;
    struct cr_guard *guard = NULL;
    struct cr_guard_record record;
    struct cr_store_failure failure;
    bool found;
    const int code = read_home(flag, &home);
    if (code != CR_EXIT_OK) return code;
    const struct cr_repair_path path = cr_repair_path("%s/guard", home.config.keys);
    const struct cr_hash owner = cr_public_key_account(&home.key);
    const char *log = home.log.text;
    enum cr_err err = cr_guard_open(path.text, &owner, &guard, &record, &found, &failure);
    if (err == CR_OK && record.lost) {
        cr_log_mark_holes(log, &home.genesis.id);
        err = cr_last_signed_find(log, &home.genesis.id, &home.key, &record, &failure);
        if (err == CR_OK) err = check_epoch(&home, record.epoch, &failure);
        if (err == CR_OK) err = check_forgotten(home.config.keys, &owner, &record, log, &failure);
        if (err == CR_OK) err = cr_guard_adopt_record(guard, &record, log, &failure);
    }
    cr_guard_close(guard);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    print_record(path.text, &record, json);
    return CR_EXIT_OK;
}

static int run(const struct cr_command *command, int words, char **word, bool adopt)
{
    const char *flag = NULL, *from = NULL;
    bool json = false, by_log = false;
    const struct cr_option list[] = {
        CR_OPT_HOME(&flag),
        CR_OPT_JSON(&json),
        CR_OPT_TEXT("from", "FILE", &from, "the guard on a former disk of this validator"),
        CR_OPT_SWITCH("log", &by_log,
                      "rebuild a lost guard from the log that this validator wrote last"),
    };
    int code = cr_options_read(command, words, word, list, adopt ? CR_COUNT_OF(list) : 2, NULL);
    if (code >= 0) return code;
    if (by_log && from != NULL) return cr_cli_fail(CR_EXIT_USAGE, "give either --from or --log");
    if (by_log) return adopt_log(flag, json);
    if (from != NULL) return adopt_from(flag, from, json);
    char path[CR_PATH_BYTES_MAX];
    struct cr_guard *guard = NULL;
    struct cr_guard_record record = {0};
    struct cr_store_failure failure = {0};
    code = open_guard(flag, path, &guard, &record);
    if (code != CR_EXIT_OK) return code;
    if (adopt && cr_guard_adopt(guard, &failure) != CR_OK) {
        code = cr_cli_fail(cr_cli_exit_of(failure.err), "%s", failure.text);
    } else {
        record.lost = record.lost && !adopt;
        print_record(path, &record, json);
    }
    cr_guard_close(guard);
    return code;
}

static int run_guard_show(const struct cr_command *command, int words, char **word)
{
    return run(command, words, word, false);
}

static int run_guard_adopt(const struct cr_command *command, int words, char **word)
{
    return run(command, words, word, true);
}

static bool note_record(void *has_record, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    (void)kind, (void)body, (void)bytes;
    *(bool *)has_record = true;
    return false;
}

/* Without its known length, a damaged log would pass for one that a crash has cut. */
static enum cr_err check_log_is_lost(const struct home *home, struct cr_store_failure *failure)
{
    struct cr_log_survey survey;
    bool has_record = false;
    const enum cr_err err = cr_log_survey(home->log.text, &home->genesis.id, note_record,
                                          &has_record, &survey, failure);
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    if (!has_record && survey.damaged == 0) return CR_OK;
    return cr_store_fail(failure, CR_ERR_EXISTS,
                         "the log '%s' is not lost; if it is damaged, run 'creto repair'",
                         home->log.text);
}

static bool may_stall_chain(const struct home *home)
{
    struct cr_repair_job job = {.io = &cr_files_system, .config = &home->config};
    const struct cr_members members = cr_members_find(&job, &home->genesis, NULL);
    return cr_repair_ok(&job) && !members.is_alone && !members.others_are_quorum;
}

/* A log without its end, where `creto repair` leaves the decision to the operator. */
static bool may_keep_short_log(const struct home *home, const struct cr_guard_record *record)
{
    const struct cr_files *io = &cr_files_system;
    const struct cr_hash *id = &home->genesis.id;
    struct cr_store_failure failure;
    return (home->config.archive || may_stall_chain(home)) &&
           cr_log_try_open(io, home->log.text, id, record->log_sequence, &failure) ==
               CR_ERR_CORRUPT &&
           cr_log_try_open(io, home->log.text, id, 0, &failure) == CR_OK;
}

static const char *explain_new_log(const struct cr_guard_record *record)
{
    if (record->lost) {
        return "the guard may be old, so the node asks the others what its key has signed;\n"
               "if they are no quorum without it, the chain needs a recovery";
    }
    if (cr_guard_names_vertex(record)) {
        return "the node leaves out a round it may have signed, unless its signer still runs;\n"
               "if a third of the stake leaves out the same round, the chain needs a recovery";
    }
    return "the guard knows the last round, so the node leaves out no further one";
}

static int run_guard_keep(const struct cr_command *command, int words, char **word)
{
    static struct home home;
    char path[CR_PATH_BYTES_MAX];
    struct cr_guard *guard = NULL;
    struct cr_guard_record record = {0};
    struct cr_store_failure failure;
    const char *flag = NULL;
    const struct cr_option list[] = {CR_OPT_HOME(&flag)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = read_home(flag, &home);
    if (code == CR_EXIT_OK) code = open_guard(flag, path, &guard, &record);
    if (code != CR_EXIT_OK) return code;
    enum cr_err err = check_log_is_lost(&home, &failure);
    if (err == CR_ERR_EXISTS && may_keep_short_log(&home, &record)) {
        cr_log_mark_holes(home.log.text, &home.genesis.id);
        err = CR_OK;
    }
    if (err == CR_OK) err = cr_guard_forget_log(guard, &failure);
    record = cr_guard_last(guard);
    cr_guard_close(guard);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    puts("the next start fetches the data from the other validators; a lone one needs a backup");
    puts(explain_new_log(&record));
    return CR_EXIT_OK;
}

/* The guard of the next keys may be as old, and takes over when their epoch has begun. */
static int forget_guards(const struct cr_config *config, const struct cr_public_key *key,
                         struct cr_repair_path *kept)
{
    const struct cr_hash account = cr_public_key_account(key);
    const struct cr_key_folder keys = {&cr_files_system, config->keys};
    struct cr_store_failure failure;
    struct cr_stopped stopped;
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, config);
    cr_stopped_lock(job, &stopped);
    if (cr_repair_ok(job) && cr_key_folder_recover(&keys, &account, &failure) != CR_OK)
        cr_repair_fail(job, CR_ERR_UNAVAILABLE, "%s", failure.text);
    cr_stopped_forget_guard(job, "next/guard", kept);
    cr_stopped_forget_guard(job, "guard", kept);
    cr_stopped_unlock(job, &stopped);
    return cr_cli_job_result(job);
}

static int run_guard_forget(const struct cr_command *command, int words, char **word)
{
    static struct cr_config config;
    char path[CR_PATH_BYTES_MAX];
    struct cr_repair_path kept = {""};
    struct cr_public_key public;
    const char *flag = NULL;
    const struct cr_option list[] = {CR_OPT_HOME(&flag)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_config_load(flag, &config);
    if (code == CR_EXIT_OK) code = cr_cli_validator_key(&config, "consensus.key", path, &public);
    if (code == CR_EXIT_OK) code = forget_guards(&config, &public, &kept);
    if (code != CR_EXIT_OK) return code;
    puts("the next start asks the other validators what this key has signed");
    if (kept.text[0] != 0) printf("a copy of the guard is in %s\n", kept.text);
    return CR_EXIT_OK;
}

const struct cr_command cr_guard_commands[] = {
    {"guard show", "", run_guard_show, "Show what a validator's key has signed last",
     "  $ creto guard show --home /var/lib/creto\n", NULL},
    {"guard adopt", "", run_guard_adopt, "Vouch for a guard that was moved here",
     "  $ creto guard adopt --home /var/lib/creto\n\n"
     "Adopt only the newest copy of a guard, and only if the original will never be "
     "started again.\n"
     "A mistake lets the key sign a round twice. For the same reason, never use --log with a log\n"
     "that was restored or fetched again after the key last signed.\n",
     NULL},
    {"guard keep", "", run_guard_keep, "Keep using the guard after the node's data was lost",
     "  $ creto guard keep --home /var/lib/creto\n"
     "\nThe node then starts without its log, and still knows what its key has signed.\n",
     NULL},
    {"guard forget", "", run_guard_forget, "Stop trusting a guard that may be old",
     "  $ creto guard forget --home /var/lib/creto\n\n"
     "Do this for one validator at a time: the others must form a quorum until it signs again.\n",
     NULL},
    {0},
};
