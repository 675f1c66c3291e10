/* SPDX-License-Identifier: Apache-2.0 */
/* output.c: output of all commands. Messages for people go to stderr. With --json, exactly one JSON
 * object goes to stdout, also after a failure. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text.h"
#include "cli/cli.h"

static char failure[1024]; /* the last message of cr_cli_fail */
static bool printed;       /* JSON was printed to stdout */

int cr_cli_fail(int code, const char *format, ...)
{
    char text[sizeof failure];
    va_list list;
    va_start(list, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): false positive of clang 14 */
    (void)vsnprintf(text, sizeof text, format, list); /* a cut text still helps */
    va_end(list);
    for (char *at = text; *at != 0;) { /* the message may quote text from a file or a node */
        const size_t bytes = cr_text_visible(at);
        if (bytes == 0) *at = '?';
        at += bytes > 0 ? bytes : 1;
    }
    fprintf(stderr, "creto: %s\n", text);
    if (code != CR_EXIT_OK) memcpy(failure, text, sizeof text);
    return code;
}

const char *cr_cli_time(uint64_t unix_ms, char out[CR_CLI_TIME_BYTES])
{
    const time_t seconds = (time_t)(unix_ms / 1000);
    struct tm utc;
    if (unix_ms == 0 || gmtime_r(&seconds, &utc) == NULL ||
        strftime(out, CR_CLI_TIME_BYTES, "%Y-%m-%dT%H:%M:%SZ", &utc) == 0)
        out[0] = 0;
    return out;
}

/* Escapes the character at `at`, which jansson has written as valid UTF-8. Returns its bytes. */
static size_t print_escaped(const char *at)
{
    const uint8_t first = (uint8_t)at[0];
    const size_t count = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    uint32_t point = count == 1 ? first : first & (0x7fU >> count);
    for (size_t i = 1; i < count; i++)
        point = point << 6 | ((uint8_t)at[i] & 0x3f);
    if (point > 0xffff) printf("\\u%04X", 0xd7c0 + (point >> 10));
    printf("\\u%04X", point > 0xffff ? 0xdc00 + (point & 0x3ff) : point);
    return count;
}

size_t cr_cli_print_quoted(const json_t *json)
{
    char *text = json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(9));
    size_t at = 0;
    while (text != NULL && text[at] != 0) {
        const size_t first = at;
        for (size_t bytes; (bytes = cr_text_visible(text + at)) > 0;)
            at += bytes;
        (void)fwrite(text + first, 1, at - first, stdout);
        if (text[at] != 0) at += print_escaped(text + at);
    }
    free(text);
    return at;
}

void cr_cli_print_json(json_t *json)
{
    CR_ASSERT(json != NULL);
    (void)cr_cli_print_quoted(json);
    fputc('\n', stdout);
    fflush(stdout);
    json_decref(json);
    printed = true;
}

static bool wants_json(int words, char **word)
{
    for (int i = 0; i < words && strcmp(word[i], "--") != 0; i++) {
        if (strcmp(word[i], "--json") == 0) return true;
    }
    return false;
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
    cr_progress_end();
    const bool lost = !cr_cli_printed();
    if (code == CR_EXIT_OK && lost) return CR_EXIT_UNKNOWN; /* the command itself has succeeded */
    if (code == CR_EXIT_OK || printed || !wants_json(words, word)) return code;
    if (failure[0] == 0) (void)snprintf(failure, sizeof failure, "failed; see standard error");
    cr_cli_print_json(json_pack("{s:s,s:i}", "error", failure, "exit_code", code));
    return code;
}
