/* SPDX-License-Identifier: Apache-2.0 */
/* creto repair: says what is wrong with a stopped node, shows a plan, applies it, and undoes it. */
#include "repair/repair.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/shell.h"
#include "config/genesis/genesis_file.h"
#include "node/peers/epochs_file.h"
#include "repair/backup_manifest.h"
#include "store/repair/supply.h"

static struct {
    const char *home, *from;
    struct cr_words set_aside;
    uint64_t undo, discard;
    bool applies, clears_halt, recalls_state, json;
} wishes;

/* The folder of --from. */
static struct {
    char folder[CR_PATH_BYTES_MAX];
    struct cr_backup backup; /* without files: it is the folder of a node */
    struct cr_backup_job job;
} source;

static struct cr_repair repair;

static int fail_job(enum cr_err err)
{
    return err == CR_OK ? CR_EXIT_OK
                        : cr_cli_fail(cr_cli_exit_of(err), "%s", source.job.failure.text);
}

/* ---- steps that the options ask for ---- */

static int plan_set_aside(const char *word)
{
    const bool is_all = strcmp(word, "data") == 0;
    bool is_known = is_all;
    for (enum cr_part part = 0; part < CR_PARTS; part++) {
        const bool is_named = part < CR_PART_HALT && strcmp(word, cr_part_name(part)) == 0;
        if (is_named || (is_all && part != CR_PART_HALT))
            cr_plan_set_part_aside(&repair.plan, part);
        is_known = is_known || is_named;
    }
    if (!is_known) {
        return cr_cli_fail(CR_EXIT_USAGE, "--set-aside takes log, state, index, history, "
                                          "certificates, or data for all of them");
    }
    cr_plan_describe(&repair.plan, "set the %s aside", word);
    return CR_EXIT_OK;
}

static int plan_recall(void)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, repair.config.data, "state/aside/complete") || access(path, F_OK) != 0)
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "this node keeps no former state");
    cr_plan_describe(&repair.plan, "set the state aside, and put the former one back");
    cr_plan_recall_state(&repair.plan);
    return CR_EXIT_OK;
}

static void report(const char *text)
{
    (void)cr_cli_fail(CR_EXIT_OK, "%s", text);
}

static bool has_entry(const char *folder, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    return cr_path_join(path, folder, name) && access(path, F_OK) == 0;
}

static int open_source(void)
{
    bool is_manifest_damaged = false;
    const char *below = has_entry(wishes.from, "data/history") ? "data" : ".";
    if (!cr_path_join(source.folder, wishes.from, below) || !has_entry(source.folder, "history"))
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s is neither a backup nor the folder of a node",
                           wishes.from);
    const int code = cr_cli_manifest_load(source.folder, 0, &source.backup, &is_manifest_damaged);
    if (code == CR_EXIT_VERIFICATION) { /* pieces are verified without a manifest */
        cr_backup_free(&source.backup);
        return cr_cli_fail(CR_EXIT_OK, "warning: only the history of this backup is used");
    }
    if (code != CR_EXIT_OK) return code == CR_EXIT_NOT_FOUND ? CR_EXIT_OK : code;
    if (cr_hash_equal(&source.backup.genesis_id, &repair.genesis.id)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "the backup in %s is of another chain", wishes.from);
}

struct piece_name {
    char text[CR_PART_NAME_BYTES];
};

static struct piece_name name_of(struct cr_commit_range range)
{
    struct piece_name out;
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    (void)snprintf(out.text, sizeof out.text, "history/%s", name);
    return out;
}

static int plan_supply(void)
{
    struct cr_supply_certificates order = {.backup = &source.backup, .until = UINT64_MAX};
    const int code = open_source();
    if (code != CR_EXIT_OK) return code;
    cr_progress("comparing the history with that in %s", wishes.from);
    enum cr_err err = cr_supply_find_pieces(&source.job, &repair.genesis.id, &repair.pieces);
    if (err == CR_OK && source.backup.files_count > 0)
        err = cr_supply_certificates(&source.job, &order);
    if (err != CR_OK) return fail_job(err);
    if (repair.pieces.count > 0)
        cr_plan_describe(&repair.plan, "copy pieces of the history: %zu", repair.pieces.count);
    for (size_t i = 0; i < repair.pieces.count; i++)
        cr_plan_replace_file(&repair.plan, name_of(repair.pieces.list[i]).text);
    if (order.added == 0) return CR_EXIT_OK;
    repair.rewrites_certificates = true;
    cr_plan_describe(&repair.plan, "copy certificates and keys: %" PRIu64, order.added);
    cr_plan_replace_file(&repair.plan, "epochs");
    return CR_EXIT_OK;
}

/* NULL: it has printed the failure. */
static const json_t *find_record(const json_t *records, uint64_t number)
{
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (json_integer_value(json_object_get(record, "number")) == (json_int_t)number)
            return record;
    }
    (void)cr_cli_fail(CR_EXIT_OK, "there is no repair %" PRIu64 "; 'creto repair' lists them",
                      number);
    return NULL;
}

static int make_plan(const json_t *earlier)
{
    int code = CR_EXIT_OK;
    if (earlier != NULL && wishes.undo > 0) {
        cr_plan_describe(&repair.plan, "undo repair %" PRIu64, wishes.undo);
        if (!cr_plan_is_undone(repair.config.data, earlier)) cr_plan_undo(&repair.plan, earlier);
    } else if (earlier != NULL) {
        cr_plan_describe(&repair.plan, "delete for good what repair %" PRIu64 " has set aside",
                         wishes.discard);
    } else if (wishes.from != NULL) {
        code = plan_supply();
    } else if (wishes.recalls_state) {
        code = plan_recall();
    } else if (wishes.set_aside.count == 0 && !wishes.clears_halt) {
        code = cr_repair_find(&repair);
    }
    for (uint32_t i = 0; code == CR_EXIT_OK && i < wishes.set_aside.count; i++)
        code = plan_set_aside(wishes.set_aside.list[i]);
    if (wishes.clears_halt && cr_part_exists(repair.config.data, CR_PART_HALT)) {
        cr_plan_describe(&repair.plan, "clear the halt");
        cr_plan_set_part_aside(&repair.plan, CR_PART_HALT);
    }
    return code == CR_EXIT_OK ? repair.plan.code : code;
}

/* ---- applying ---- */

static int stage_pieces(void)
{
    struct cr_plan_path path;
    const int code = cr_plan_stage(&repair.plan, name_of(repair.pieces.list[0]).text, &path);
    if (code != CR_EXIT_OK) return code;
    *strrchr(path.text, '/') = 0;
    return fail_job(cr_supply_copy_pieces(&source.job, &repair.genesis.id, &repair.pieces,
                                          path.text + strlen(repair.config.data) + 1));
}

static int stage_files(void)
{
    struct cr_plan_path path;
    struct cr_supply_certificates order = {.backup = wishes.from != NULL ? &source.backup : NULL,
                                           .until = UINT64_MAX,
                                           .path = path.text};
    int code = repair.pieces.count > 0 ? stage_pieces() : CR_EXIT_OK;
    if (code == CR_EXIT_OK && repair.rewrites_certificates) {
        code = cr_plan_stage(&repair.plan, "epochs", &path);
        if (code == CR_EXIT_OK) code = fail_job(cr_supply_certificates(&source.job, &order));
    }
    if (code == CR_EXIT_OK && repair.condemns_state) {
        code = cr_plan_stage(&repair.plan, "state/condemned", &path);
        if (code == CR_EXIT_OK)
            code = cr_cli_check_written(path.text, cr_cli_replace_file(path.text, ""));
    }
    return code;
}

static int apply(const json_t *earlier)
{
    char kept[CR_PATH_BYTES_MAX];
    const char *data = repair.config.data;
    if (wishes.discard > 0) return cr_plan_discard(data, earlier);
    int code = repair.forgets_guard ? cr_stopped_forget(&repair.config, "guard", kept) : CR_EXIT_OK;
    if (code == CR_EXIT_OK && repair.forgets_vote)
        code = cr_stopped_forget(&repair.config, "epoch", kept);
    if (code == CR_EXIT_OK && repair.forgets_epochs_file)
        code = cr_stopped_set_aside(&repair.config, CR_EPOCHS_FILE);
    if (code == CR_EXIT_OK) code = stage_files();
    if (code == CR_EXIT_OK && json_array_size(repair.plan.moves) > 0)
        code = cr_plan_apply(&repair.plan, repair.stopped.guard);
    if (code != CR_EXIT_OK || earlier == NULL || cr_plan_keeps_files(data, earlier)) return code;
    return cr_plan_discard(data, earlier);
}

/* ---- output ---- */

static const char *text_of(const json_t *object, const char *member)
{
    return json_string_value(json_object_get(object, member));
}

static void print_records(const json_t *records)
{
    char time[CR_UTC_TIME_BYTES];
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        printf("kept     %.1f MB by repair %lld of %s\n",
               (double)json_integer_value(json_object_get(record, "bytes")) / 1e6,
               json_integer_value(json_object_get(record, "number")),
               cr_utc_time((uint64_t)json_integer_value(json_object_get(record, "time_ms")), time));
    }
}

static void print_next(bool has_number)
{
    char word[CR_SHELL_WORD_BYTES];
    if (json_array_size(repair.plan.steps) == 0) {
        if (json_array_size(repair.findings) == 0) puts("nothing to repair");
    } else if (!wishes.applies) {
        puts("next     nothing was changed; to do this, run the command again with --apply");
    } else if (has_number) {
        printf("undo     %s repair --undo %" PRIu64 " --home %s\n", cr_shell_program(),
               repair.plan.number, cr_shell_word(repair.config.home, word));
    }
}

static void print_report(json_t *records)
{
    const bool has_number = wishes.applies && json_array_size(repair.plan.moves) > 0;
    for (size_t i = 0; i < json_array_size(records); i++) {
        json_t *record = json_array_get(records, i);
        json_array_set_new(
            records, i,
            json_pack("{s:O?, s:O?, s:O?, s:O?}", "number", json_object_get(record, "number"),
                      "time_ms", json_object_get(record, "time_ms"), "steps",
                      json_object_get(record, "steps"), "bytes", json_object_get(record, "bytes")));
    }
    if (wishes.json) {
        cr_cli_print_json(json_pack(
            "{s:O, s:O, s:b, s:o*, s:O}", "findings", repair.findings, "plan", repair.plan.steps,
            "applied", wishes.applies, "number",
            has_number ? json_integer((json_int_t)repair.plan.number) : NULL, "kept", records));
        return;
    }
    for (size_t i = 0; i < json_array_size(repair.findings); i++) {
        const json_t *finding = json_array_get(repair.findings, i);
        printf("found    %s %s\n         %s\n", text_of(finding, "file"),
               text_of(finding, "problem"), text_of(finding, "remedy"));
    }
    for (size_t i = 0; i < json_array_size(repair.plan.steps); i++) {
        printf("%-8s %s\n", wishes.applies ? "done" : "plan",
               json_string_value(json_array_get(repair.plan.steps, i)));
    }
    print_records(records);
    print_next(has_number);
}

/* ---- the command ---- */

static int lock_node(void)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    int code = cr_stopped_lock(&repair.config, &repair.stopped);
    if (code == CR_EXIT_OK)
        code = cr_cli_validator_key(&repair.config, "consensus.key", path, &key);
    return code == CR_EXIT_OK ? cr_stopped_open_guard(&repair.config, &key, &repair.stopped) : code;
}

static int complete_interrupted(void)
{
    if (!wishes.applies)
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "a repair was interrupted: run 'creto repair --apply' to complete it");
    const int code = cr_plan_complete(repair.config.data, repair.stopped.guard);
    if (code != CR_EXIT_OK) return code;
    cr_plan_describe(&repair.plan, "complete the interrupted repair, and nothing else");
    return CR_EXIT_OK;
}

static int plan_and_apply(const json_t *records)
{
    const uint64_t number = cr_max(wishes.undo, wishes.discard);
    const json_t *earlier = number > 0 ? find_record(records, number) : NULL;
    if (number > 0 && earlier == NULL) return CR_EXIT_NOT_FOUND;
    int code = wishes.discard > 0 ? cr_repair_check_replaced(&repair, earlier) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = make_plan(earlier);
    return code == CR_EXIT_OK && wishes.applies ? apply(earlier) : code;
}

static int run_locked(void)
{
    const char *data = repair.config.data;
    json_t *before = NULL, *after = NULL;
    repair.findings = json_array();
    cr_plan_init(&repair.plan, data);
    int code = cr_plan_list(data, &before);
    if (code == CR_EXIT_OK)
        code = cr_plan_is_interrupted(data) ? complete_interrupted() : plan_and_apply(before);
    cr_progress_end();
    if (code == CR_EXIT_OK) code = cr_plan_list(data, &after);
    if (code == CR_EXIT_OK) print_report(after);
    if (code == CR_EXIT_OK && json_array_size(repair.findings) > 0 &&
        (repair.needs_operator || !wishes.applies))
        code = CR_EXIT_VERIFICATION;
    json_decref(before);
    json_decref(after);
    json_decref(repair.findings);
    cr_plan_deinit(&repair.plan);
    return code;
}

static int load_node(void)
{
    struct cr_config_failure failure;
    int code = cr_cli_config_load(wishes.home, &repair.config);
    if (code == CR_EXIT_OK) code = cr_cli_find_home(repair.config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_genesis_load(repair.config.genesis, &repair.genesis, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static int run_repair(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {
        CR_OPT_SWITCH("apply", &wishes.applies, "carry out the plan; without it nothing changes"),
        CR_OPT_TEXT("from", "FOLDER", &wishes.from,
                    "take missing history from a backup, or from the folder of a node"),
        CR_OPT_LIST("set-aside", "PART", &wishes.set_aside,
                    "log, state, index, history, certificates; or data, for all of them"),
        CR_OPT_SWITCH("clear-halt", &wishes.clears_halt, "let a node that has halted start again"),
        CR_OPT_SWITCH("former-state", &wishes.recalls_state,
                      "put back the damaged state that the node has replaced"),
        CR_OPT_NUMBER("undo", "N", &wishes.undo, 1, UINT32_MAX, "put back the files of repair N"),
        CR_OPT_NUMBER("discard", "N", &wishes.discard, 1, UINT32_MAX,
                      "delete the files that repair N has set aside"),
        CR_OPT_JSON(&wishes.json),
        CR_OPT_HOME(&wishes.home)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    const int tasks = (wishes.from != NULL) + (wishes.set_aside.count > 0 || wishes.clears_halt) +
                      wishes.recalls_state + (wishes.undo > 0) + (wishes.discard > 0);
    if (tasks > 1)
        return cr_cli_fail(CR_EXIT_USAGE, "only --set-aside and --clear-halt can be combined");
    code = load_node();
    if (code != CR_EXIT_OK) return code;
    source.job = (struct cr_backup_job){.io = &cr_files_system,
                                        .genesis = &repair.genesis,
                                        .folder = source.folder,
                                        .data = repair.config.data,
                                        .report = report};
    code = lock_node();
    if (code == CR_EXIT_OK) code = run_locked();
    cr_stopped_unlock(&repair.stopped);
    cr_backup_free(&source.backup);
    free(repair.pieces.list);
    return code;
}

const struct cr_command cr_repair_commands[] = {
    {"repair", "", run_repair, "Check the files of a stopped node, and repair them",
     "  $ creto repair --home /var/lib/creto\n"
     "  $ creto repair --home /var/lib/creto --apply\n"
     "  $ creto repair --home /var/lib/creto --from /backup/creto --apply\n"
     "\nIt sets files aside, and deletes them only with --discard. Exit code 4: it has found\n"
     "something that is not repaired. docs/guides/damage.md has the steps.\n",
     NULL},
    {0},
};
