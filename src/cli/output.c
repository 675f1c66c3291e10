/* SPDX-License-Identifier: Apache-2.0 */
/* output.c: output of all commands. Messages for people go to stderr. With --json, exactly one JSON
 * object goes to stdout, also after a failure. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/query/whole_list.h"
#include "os/log_lines.h"
#include "os/report.h"

static char failure[1024]; /* the last message of cr_cli_fail */
static bool printed;       /* JSON was printed to stdout */
static bool is_service;    /* messages are queued with the lines of the log */

int cr_cli_become_service(void)
{
    cr_progress_end();
    is_service = cr_log_lines_start(STDERR_FILENO);
    return is_service ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_FAILED, "cannot start a thread");
}

int cr_cli_fail(int code, const char *format, ...)
{
    char text[sizeof failure], line[sizeof "creto: \n" + sizeof text];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list); /* a cut text still helps */
    va_end(list);
    cr_text_make_visible(text); /* the message may quote text from a file or a node */
    (void)snprintf(line, sizeof line, "creto: %s\n", text);
    if (is_service)
        cr_report_line(line);
    else
        fputs(line, stderr);
    if (code != CR_EXIT_OK) memcpy(failure, text, sizeof text);
    return code;
}

void cr_cli_print_json(json_t *json)
{
    CR_ASSERT(json != NULL);
    (void)cr_print_quoted(json);
    fputc('\n', stdout);
    fflush(stdout);
    json_decref(json);
    printed = true;
}

bool cr_cli_confirm(const char *question)
{
    char answer[8] = "";
    (void)fflush(stdout);
    cr_progress_end();
    fprintf(stderr, "%s [y/N] ", question);
    return fgets(answer, sizeof answer, stdin) &&
           (strcmp(answer, "y\n") == 0 || strcmp(answer, "yes\n") == 0);
}

bool cr_cli_printed(void)
{
    if (fflush(stdout) == 0 && !ferror(stdout)) return true;
    static bool told;
    if (!told) (void)cr_cli_fail(0, "cannot write to standard output: its disk may be full");
    told = true;
    return false;
}

int cr_cli_finish(int code, int words, char **word)
{
    cr_list_end(code);
    cr_progress_end();
    const bool lost = !cr_cli_printed();
    if (is_service) cr_log_lines_flush();
    if (code == CR_EXIT_OK && lost) return CR_EXIT_UNKNOWN; /* the command itself has succeeded */
    if (code == CR_EXIT_OK || printed || !cr_options_have(words, word, "json")) return code;
    if (failure[0] == 0) (void)snprintf(failure, sizeof failure, "failed; see standard error");
    cr_cli_print_json(json_pack("{s:s,s:i}", "error", failure, "exit_code", code));
    return code;
}
