/* SPDX-License-Identifier: Apache-2.0 */
/* creto repair: says what is wrong with a stopped node, shows a plan, applies it, and undoes it. */
#include "repair/repair.h"

#include <inttypes.h>

#include "cli/repair/job.h"
#include "cli/shell.h"
#include "config/genesis/genesis_file.h"
#include "repair/downgrade.h"

static struct {
    const char *home, *from;
    struct cr_words set_aside;
    uint64_t undo, discard, from_repair;
    bool applies, accepts_loss, clears_halt, recalls_state, downgrades_state, json;
} wishes;

static struct cr_config config;
static struct cr_genesis genesis;
static struct cr_repair repair;

/* ---- steps that the options ask for ---- */

static void plan_set_aside(const char *word)
{
    enum cr_part part = 0;
    while (part < CR_PART_HALT && strcmp(word, cr_part_name(part)) != 0)
        part++;
    if (part < CR_PART_HALT) {
        cr_repair_plan_set_aside(&repair, part);
    } else if (strcmp(word, "data") == 0) {
        cr_repair_plan_set_aside(&repair, CR_PARTS);
    } else {
        cr_repair_fail(repair.job, CR_ERR_CONFIG,
                       "--set-aside takes log, state, index, history, "
                       "certificates, or data for all of them");
    }
}

static void make_plan(void)
{
    if (wishes.undo > 0) {
        cr_repair_plan_undo(&repair, wishes.undo);
    } else if (wishes.discard > 0) {
        cr_progress("looking for other copies of what repair %" PRIu64 " keeps", wishes.discard);
        cr_repair_plan_discard(&repair, wishes.discard, wishes.from, wishes.accepts_loss);
    } else if (wishes.from_repair > 0) {
        cr_progress("comparing the history with that of repair %" PRIu64, wishes.from_repair);
        cr_repair_plan_take_back(&repair, wishes.from_repair);
    } else if (wishes.from != NULL) {
        cr_progress("comparing the files with those in %s", wishes.from);
        cr_repair_plan_supply(&repair, wishes.from);
    } else if (wishes.recalls_state) {
        cr_repair_plan_recall(&repair);
    } else if (wishes.downgrades_state) {
        cr_downgrade_plan(&repair);
        if (!wishes.applies) cr_downgrade_try(&repair);
    } else if (wishes.set_aside.count == 0 && !wishes.clears_halt) {
        cr_progress("reading all files in %s", config.data);
        cr_repair_find(&repair);
        cr_progress_end();
    }
    for (uint32_t i = 0; i < wishes.set_aside.count; i++)
        plan_set_aside(wishes.set_aside.list[i]);
    if (wishes.clears_halt) cr_repair_plan_clear_halt(&repair);
}

/* ---- output ---- */

static const char *text_of(const json_t *object, const char *member)
{
    return json_string_value(json_object_get(object, member));
}

static void print_findings(const char *label, const json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);
        printf("%-8s %s %s\n         %s\n", label, text_of(finding, "file"),
               text_of(finding, "problem"), text_of(finding, "remedy"));
    }
}

static void print_sentences(const char *label, const json_t *sentences)
{
    for (size_t i = 0; i < json_array_size(sentences); i++)
        printf("%-8s %s\n", label, json_string_value(json_array_get(sentences, i)));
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
               repair.plan.number, cr_shell_word(config.home, word));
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
        cr_cli_print_json(
            json_pack("{s:O, s:O, s:b, s:o*, s:O, s:O, s:O}", "findings", repair.findings, "plan",
                      repair.plan.steps, "applied", wishes.applies, "number",
                      has_number ? json_integer((json_int_t)repair.plan.number) : NULL, "kept",
                      records, "notes", repair.notes, "consequences", repair.consequences));
        return;
    }
    print_findings("found", repair.findings);
    print_findings("note", repair.notes);
    print_sentences(wishes.applies ? "done" : "plan", repair.plan.steps);
    print_sentences("then", repair.consequences);
    print_records(records);
    print_next(has_number);
}

/* ---- the command ---- */

static int run_locked(struct cr_repair_job *job, const struct cr_stopped *stopped)
{
    cr_repair_init(&repair, job, &genesis, stopped);
    json_decref(cr_aside_list(job)); /* a damaged record ends the command before any change */
    if (!cr_plan_is_interrupted(job)) {
        make_plan();
        if (wishes.applies) cr_repair_apply(&repair);
    } else if (wishes.applies) {
        cr_plan_complete(job, stopped->guard);
        cr_plan_describe(&repair.plan, "complete the interrupted repair, and nothing else");
    } else {
        cr_repair_fail(job, CR_ERR_MISMATCH, CR_PLAN_INTERRUPTED);
    }
    cr_progress_end();
    json_t *records = cr_aside_list(job);
    int code = cr_cli_job_result(job);
    if (code == CR_EXIT_OK) print_report(records);
    if (code == CR_EXIT_OK && json_array_size(repair.findings) > 0 &&
        (repair.needs_operator || !wishes.applies))
        code = CR_EXIT_VERIFICATION;
    json_decref(records);
    cr_repair_deinit(&repair);
    return code;
}

static int lock_and_run(void)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    struct cr_stopped stopped;
    struct cr_cli_job run;
    struct cr_repair_job *job = cr_cli_job_init(&run, &config);
    cr_stopped_lock(job, &stopped);
    int code = cr_cli_job_result(job);
    if (code == CR_EXIT_OK) code = cr_cli_validator_key(&config, "consensus.key", path, &key);
    if (code == CR_EXIT_OK) {
        cr_stopped_open_guard(job, &key, &stopped);
        code = run_locked(job, &stopped);
    }
    cr_stopped_unlock(job, &stopped);
    return code;
}

static int load_node(void)
{
    struct cr_config_failure failure;
    int code = cr_cli_config_load_mounted(wishes.home, &config);
    if (code == CR_EXIT_OK) code = cr_cli_find_home(config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_genesis_load(config.genesis, &genesis, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static int run_repair(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {
        CR_OPT_SWITCH("apply", &wishes.applies, "carry out the plan; without it nothing changes"),
        CR_OPT_TEXT("from", "FOLDER", &wishes.from,
                    "copy missing records and history from a backup, or history from a node"),
        CR_OPT_NUMBER("from-repair", "N", &wishes.from_repair, 1, UINT32_MAX,
                      "copy missing history and certificates from the files of repair N"),
        CR_OPT_LIST("set-aside", "PART", &wishes.set_aside,
                    "log, state, index, history, certificates; or data, for all of them"),
        CR_OPT_SWITCH("clear-halt", &wishes.clears_halt, "let a node that has halted start again"),
        CR_OPT_SWITCH("former-state", &wishes.recalls_state,
                      "put back the damaged state that the node has replaced"),
        CR_OPT_SWITCH("downgrade-state", &wishes.downgrades_state,
                      "convert the state, so that version 0.4.0 can read it"),
        CR_OPT_NUMBER("undo", "N", &wishes.undo, 1, UINT32_MAX, "put back the files of repair N"),
        CR_OPT_NUMBER("discard", "N", &wishes.discard, 1, UINT32_MAX,
                      "delete the files of repair N; with --from, that backup counts as a copy"),
        CR_OPT_SWITCH("accept-loss", &wishes.accepts_loss,
                      "with --discard: also if they are the last copy"),
        CR_OPT_JSON(&wishes.json),
        CR_OPT_HOME(&wishes.home)};
    memset(&wishes, 0, sizeof wishes); /* the simulator runs many commands in one process */
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    const int tasks = (wishes.from != NULL || wishes.discard > 0) + (wishes.from_repair > 0) +
                      (wishes.set_aside.count > 0 || wishes.clears_halt) + wishes.recalls_state +
                      wishes.downgrades_state + (wishes.undo > 0);
    if (tasks > 1) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "only --set-aside and --clear-halt can be combined, or --discard and --from");
    }
    if (wishes.accepts_loss && wishes.discard == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--accept-loss needs --discard");
    code = load_node();
    return code == CR_EXIT_OK ? lock_and_run() : code;
}

const struct cr_command cr_repair_commands[] = {
    {"repair", "", run_repair, "Check the files of a stopped node, and repair them",
     "  $ creto repair --home /var/lib/creto\n"
     "  $ creto repair --home /var/lib/creto --apply\n"
     "  $ creto repair --home /var/lib/creto --from /backup/creto --apply\n\n"
     "The command sets files aside, and deletes them only with --discard. It exits with code 4 if\n"
     "damage remains unrepaired. docs/guides/incidents.md#damaged-files has the steps.\n",
     NULL},
    {0},
};
