/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract test */
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/contract/script_import.h"
#include "config/text_file.h"
#include "os/clock.h"

enum { SCRIPT_MIB_MAX = 8 };

/* How a statement relates to the outcome of the last run. */
enum role {
    IGNORES, /* it prepares something, or looks at the state */
    RUNS,
    READS,
    ACCEPTS_FAILURE, /* it reads, and one such statement must follow a run that has failed */
};

static const struct {
    cr_run_statement *run;
    enum role role;
} table[] = {
    [CR_STATEMENT_ACCOUNT] = {cr_run_account, IGNORES},
    [CR_STATEMENT_ORGANISATION] = {cr_run_organisation, IGNORES},
    [CR_STATEMENT_GROUP] = {cr_run_group, IGNORES},
    [CR_STATEMENT_IMPORT] = {NULL, IGNORES}, /* see import_state */
    [CR_STATEMENT_WAIT] = {cr_run_wait, IGNORES},
    [CR_STATEMENT_PAUSE] = {cr_run_wait, IGNORES},
    [CR_STATEMENT_PUT] = {cr_run_put, RUNS},
    [CR_STATEMENT_DEPLOY] = {cr_run_deploy, RUNS},
    [CR_STATEMENT_CALL] = {cr_run_call, RUNS},
    [CR_STATEMENT_UPGRADE] = {cr_run_upgrade, RUNS},
    [CR_STATEMENT_QUERY] = {cr_run_query, RUNS},
    [CR_EXPECT_RESULT] = {cr_expect_result, ACCEPTS_FAILURE},
    [CR_EXPECT_MESSAGE] = {cr_expect_message, ACCEPTS_FAILURE},
    [CR_EXPECT_TRAP] = {cr_expect_trap, ACCEPTS_FAILURE},
    [CR_EXPECT_OUTPUT] = {cr_expect_output, READS},
    [CR_EXPECT_EVENT] = {cr_expect_event, READS},
    [CR_EXPECT_NO_EVENT] = {cr_expect_no_event, READS},
    [CR_EXPECT_LOG] = {cr_expect_log, READS},
    [CR_EXPECT_FUEL] = {cr_expect_fuel, READS},
    [CR_EXPECT_RECORD] = {cr_expect_record, IGNORES},
    [CR_EXPECT_NO_RECORD] = {cr_expect_no_record, IGNORES},
    [CR_EXPECT_BALANCE] = {cr_expect_balance, IGNORES},
};

struct test {
    const char *path;
    const char *modules; /* NULL: the folder of the script */
    bool verbose, json;
    json_t *report; /* of this script; NULL without --json */
    struct cr_text_file file;
    bool has_imports;
    struct cr_nodes nodes;
    struct cr_urls urls; /* opened for the first import */
};

static int fail_at(const struct test *test, int code, uint32_t line, const char *why)
{
    json_object_set_new(test->report, "line", cr_json_number(line));
    json_object_set_new(test->report, "message", cr_json_bytes((const uint8_t *)why, strlen(why)));
    (void)fflush(stdout); /* The message follows the lines that lead to it. */
    return cr_cli_fail(code, "%s:%u: %s", test->path, line, why);
}

/* Nothing runs before the whole script has its form. */
static int check_form(struct test *test)
{
    struct cr_script script = {.text = test->file.text, .count = test->file.count};
    struct cr_statement statement;
    bool has_run = false, has_others = false;
    test->has_imports = false;
    while (cr_script_next(&script, &statement)) {
        const enum role role = table[statement.kind].role;
        const bool is_import = statement.kind == CR_STATEMENT_IMPORT;
        if (is_import && has_others)
            return fail_at(test, CR_EXIT_USAGE, script.line, "move each import to the beginning");
        test->has_imports |= is_import;
        has_others |= !is_import;
        has_run |= role == RUNS;
        if (!has_run && role != IGNORES)
            return fail_at(test, CR_EXIT_USAGE, script.line,
                           "this expectation must follow a deploy, call, upgrade, query or put");
    }
    if (script.why[0] != 0) return fail_at(test, CR_EXIT_USAGE, script.line, script.why);
    return has_run ? CR_EXIT_OK
                   : cr_cli_fail(CR_EXIT_USAGE,
                                 "%s tests nothing; `creto contract test --help` shows a script",
                                 test->path);
}

static int fail_unexpected(const struct test *test, struct cr_script_run *run, uint32_t line)
{
    char result[2 * CR_SHOWN_BYTES];
    (void)cr_run_refuse(run,
                        "%s. If it must fail, say so in the next line: expect message, expect trap "
                        "or expect result",
                        cr_run_show_result(run, result));
    return fail_at(test, CR_EXIT_FAILED, line, run->why);
}

static void report_run(const struct test *test, struct cr_script_run *run, uint32_t line,
                       const struct cr_statement *statement)
{
    if (!test->json) {
        cr_run_print(run, line, statement, test->verbose);
        return;
    }
    json_array_append_new(json_object_get(test->report, "runs"),
                          json_pack("{s:I, s:s, s:I}", "line", (json_int_t)line, "result",
                                    cr_result_label(run->outcome.result), "fuel_used",
                                    (json_int_t)run->outcome.step.fuel_used));
}

static int run_statements(const struct test *test, struct cr_script_run *run)
{
    struct cr_script script = {.text = test->file.text, .count = test->file.count};
    struct cr_statement statement;
    uint32_t failed_line = 0, runs = 0, expectations = 0;
    while (cr_script_next(&script, &statement)) {
        const enum role role = table[statement.kind].role;
        if (statement.kind == CR_STATEMENT_IMPORT) continue;
        if (failed_line != 0 && role != ACCEPTS_FAILURE) break;
        if (!cr_sandbox_has_room(run->sandbox))
            return fail_at(test, CR_EXIT_USAGE, script.line,
                           "the ledger in memory is full; split the script");
        (void)fflush(stdout); /* A module that cannot be loaded prints a message. */
        if (!table[statement.kind].run(run, &statement))
            return fail_at(test, run->is_unmet ? CR_EXIT_FAILED : CR_EXIT_USAGE, script.line,
                           run->why);
        if (role == RUNS) report_run(test, run, script.line, &statement);
        failed_line = role == RUNS && run->outcome.result != CR_RESULT_OK ? script.line : 0;
        runs += role == RUNS;
        expectations += statement.kind >= CR_EXPECT_RESULT;
    }
    if (failed_line != 0) return fail_unexpected(test, run, failed_line);
    if (!test->json)
        printf("%s: passed (runs: %u, expectations: %u)\n", test->path, runs, expectations);
    return CR_EXIT_OK;
}

static int import_state(struct test *test, struct cr_script_run *run)
{
    struct cr_script script = {.text = test->file.text, .count = test->file.count};
    struct cr_script_import import = {.run = run, .urls = &test->urls};
    struct cr_statement statement;
    uint32_t line = 0;
    int code = test->urls.client != NULL ? CR_EXIT_OK : cr_cli_urls(&test->nodes, &test->urls);
    if (code != CR_EXIT_OK) return code;
    while (code == CR_EXIT_OK && cr_script_next(&script, &statement) &&
           statement.kind == CR_STATEMENT_IMPORT) {
        line = script.line;
        code = cr_import_party(&import, &statement);
    }
    if (code == CR_EXIT_OK) code = cr_import_contents(&import);
    if (code != CR_EXIT_OK) return fail_at(test, code, line, run->why);
    json_object_set_new(test->report, "commit_index", cr_json_number(import.commit));
    if (!test->json)
        printf("imported  commit=%" PRIu64 " records=%" PRIu64 "\n", import.commit,
               import.records_count);
    return CR_EXIT_OK;
}

static int run_in_sandbox(struct test *test)
{
    char folder[CR_PATH_BYTES_MAX];
    if (!cr_path_copy(folder, test->path))
        return cr_cli_fail(CR_EXIT_USAGE, "the path of the script is too long");
    struct cr_script_run *run = calloc(1, sizeof *run);
    if (run != NULL)
        run->sandbox = test->has_imports ? cr_sandbox_open_at(cr_wall_ms()) : cr_sandbox_open();
    if (run == NULL || run->sandbox == NULL) {
        free(run);
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    }
    run->modules = test->modules != NULL ? test->modules : dirname(folder);
    int code = test->has_imports ? import_state(test, run) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = run_statements(test, run);
    cr_sandbox_close(run->sandbox);
    free(run);
    return code;
}

static int run_script(struct test *test)
{
    if (!cr_text_file_open(test->path, (size_t)SCRIPT_MIB_MAX << 20, &test->file)) {
        const int number = errno;
        if (number == EFBIG)
            return cr_cli_fail(CR_EXIT_USAGE, "%s is too large: a script has at most %d MiB",
                               test->path, SCRIPT_MIB_MAX);
        return cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", test->path,
                           strerror(number));
    }
    int code = check_form(test);
    if (code == CR_EXIT_OK) code = run_in_sandbox(test);
    cr_text_file_free(&test->file);
    return code;
}

static int run_test(const struct cr_command *command, int words, char **word)
{
    static struct test test;
    struct cr_words scripts;
    const struct cr_option list[] = {
        CR_OPT_TEXT("modules", "DIR", &test.modules,
                    "where the modules are; default: the folder of the script"),
        CR_OPT_SWITCH("verbose", &test.verbose, "also print the actions and the output of each run",
                      .letter = 'v', .overridden_by = "json"),
        CR_OPT_JSON(&test.json), CR_OPT_NODES(&test.nodes)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &scripts);
    if (code >= 0) return code;
    code = CR_EXIT_OK;
    for (uint32_t i = 0; i < scripts.count; i++) {
        test.path = scripts.list[i];
        if (test.json) {
            test.report =
                json_pack("{s:o, s:[]}", "script",
                          cr_json_bytes((const uint8_t *)test.path, strlen(test.path)), "runs");
        }
        const int its_code = run_script(&test);
        json_object_set_new(test.report, "passed", json_boolean(its_code == CR_EXIT_OK));
        if (test.json) cr_cli_print_json(test.report);
        if (code == CR_EXIT_OK) code = its_code;
    }
    static const char *const of_network[] = {"api", "context", "home"};
    for (size_t i = 0; i < CR_COUNT_OF(of_network) && test.urls.client == NULL; i++)
        if (code <= CR_EXIT_FAILED) cr_options_warn_unused(of_network[i], "without an import");
    return code;
}

const struct cr_command cr_contract_test_commands[] = {
    {"contract test", "SCRIPT...", run_test,
     "Run scripts of calls and expectations on a ledger in memory",
     "  $ creto contract test escrow/escrow.test\n\n"
     "  A script contains one statement per line, and stops at the first failure:\n"
     "    import NAME CONTRACT|ACCOUNT     (copies it from a network; nothing else asks a node)\n"
     "    account NAME [--balance N] [--organisation NAME]\n"
     "    organisation NAME [--balance N]\n"
     "    group NAME MEMBER[:WEIGHT]... [--threshold N] [--balance N]\n"
     "    SENDER: deploy NAME FILE [INPUT] [--pay N] [--owner NAME] [--notice TIME]\n"
     "    SENDER: call CONTRACT FUNCTION [INPUT] [--pay N] [--fuel N]\n"
     "    SENDER: upgrade CONTRACT [INPUT] [--code FILE] [--owner NAME] [--freeze]\n"
     "    SENDER: put KEY VALUE\n"
     "    query CONTRACT FUNCTION [INPUT]\n"
     "    wait TIME | pause TIME\n"
     "    expect message VALUE | trap REASON | result RESULT     (right after a failure)\n"
     "    expect output VALUE | event NAME [VALUE] | no-event NAME | log VALUE | fuel MOST\n"
     "    expect record CONTRACT KEY VALUE | no-record CONTRACT KEY | balance NAME N\n"
     "  In values, $NAME is an id and ${now+2d} a time. See contracts/kits/contract-tests.md.\n",
     NULL},
    {0},
};
