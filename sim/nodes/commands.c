/* SPDX-License-Identifier: Apache-2.0 */
#include "commands.h"

#include <stdarg.h>
#include <string.h>

#include "cli/cli.h"
#include "os/report.h"

enum { WORDS_MAX = 16 };

extern const struct cr_command cr_backup_commands[], cr_guard_commands[], cr_recover_commands[],
    cr_repair_commands[], cr_signer_commands[], cr_signer_folder_commands[];

static int load_config(const char *home, struct cr_config *out)
{
    (void)home;
    *out = cr_machine(cr_threads_process()->machine)->config;
    return CR_EXIT_OK;
}
CR_REPLACE(cr_cli_config_load, load_config);

static void hide_progress(const char *format, ...)
{
    (void)format;
}
CR_REPLACE(cr_progress, hide_progress);

/* All nodes share the level, and the operator needs their lines. */
static void keep_log_level(enum cr_log_level level)
{
    (void)level;
}
CR_REPLACE(cr_report_level, keep_log_level);

static const struct cr_command *find_command(const char *line)
{
    static const struct cr_command *const tables[] = {
        cr_backup_commands, cr_guard_commands,  cr_recover_commands,
        cr_repair_commands, cr_signer_commands, cr_signer_folder_commands};
    for (size_t i = 0; i < CR_COUNT_OF(tables); i++) {
        for (const struct cr_command *command = tables[i]; command->name; command++)
            if (strncmp(line, command->name, strlen(command->name)) == 0) return command;
    }
    cr_world_fail("ADVICE: there is no command 'creto %s'", line);
}

static int run_line(void *line)
{
    const struct cr_command *command = find_command(line);
    char *words[WORDS_MAX], *rest = (char *)line + strlen(command->name);
    int count = 0;
    while ((words[count] = strtok_r(rest, " ", &rest)) != NULL) {
        count++;
        CR_ASSERT(count < WORDS_MAX);
    }
    return command->run(command, count, words);
}

static int run_on(struct cr_machine *machine, char *line)
{
    if (!machine->process) return cr_machine_run(machine, run_line, line);
    cr_threads_enter(machine->process);
    const int code = run_line(line);
    cr_threads_enter(NULL);
    return code;
}

struct cr_output cr_creto(struct cr_machine *machine, const char *format, ...)
{
    struct cr_output output = {0};
    FILE *const out = stdout, *const err = stderr;
    char line[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    cr_world_note(machine->number, "--- $ creto %s", line);
    machine->failure[0] = 0;
    stdout = stderr = fmemopen(output.text, sizeof output.text - 1, "w");
    CR_ASSERT(stdout != NULL);
    output.code = run_on(machine, line);
    fputs(machine->failure, stdout);
    fclose(stdout);
    stdout = out;
    stderr = err;
    if (output.code != CR_KILLED)
        cr_world_note(machine->number, "--- exit code %d\n%s", output.code, output.text);
    return output;
}
