/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/query/whole_list.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"
#include "os/exit.h"

static struct open_list {
    FILE *output; /* the real one; NULL: no list is open */
    enum cr_list_form form;
    bool holds_back, has_rows, is_in_quotes;
    size_t count, cut;   /* output that ends after `cut` of the held bytes is visibly broken */
    char held[PIPE_BUF]; /* a pipe takes so much at once, or nothing */
} list;

static void release(size_t count)
{
    (void)fwrite(list.held, 1, count, list.output);
    (void)fflush(list.output);
    memmove(list.held, list.held + count, list.count -= count);
    list.cut = 0;
}

static bool is_within_row(char next)
{
    if (list.form == CR_LIST_CSV) return list.is_in_quotes;
    return list.count > 0 && list.held[list.count - 1] != '\n' && next != '\n';
}

static ssize_t hold(void *unused, const char *bytes, size_t count)
{
    (void)unused;
    list.has_rows |= count > 0;
    for (size_t i = 0; i < count; i++) {
        if (is_within_row(bytes[i])) list.cut = list.count;
        if (list.count == sizeof list.held) release(list.cut > 0 ? list.cut : list.count);
        list.held[list.count++] = bytes[i];
        list.is_in_quotes ^= bytes[i] == '"';
    }
    if (!list.holds_back) release(list.count);
    return ferror(list.output) ? 0 : (ssize_t)count;
}

/* Then a warning would land in the middle of a row that is held back. */
static bool shares_file_with_messages(void)
{
    struct stat out, err;
    return fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &err) == 0 &&
           out.st_dev == err.st_dev && out.st_ino == err.st_ino;
}

void cr_list_begin(enum cr_list_form form)
{
    CR_ASSERT(list.output == NULL);
    if (isatty(STDOUT_FILENO)) return;
    FILE *holder = fopencookie(NULL, "w", (cookie_io_functions_t){.write = hold});
    CR_ASSERT(holder != NULL);
    list = (struct open_list){
        .output = stdout, .form = form, .holds_back = !shares_file_with_messages()};
    stdout = holder;
}

static void mark_failure(int code)
{
    switch (list.form) {
    case CR_LIST_TEXT: puts("(" CR_LIST_INCOMPLETE ")"); break;
    case CR_LIST_JSON:
        printf("{\"error\":\"" CR_LIST_INCOMPLETE "\",\"exit_code\":%d}\n", code);
        break;
    case CR_LIST_CSV: puts("\"" CR_LIST_INCOMPLETE); break; /* the open quote stops a parser */
    }
}

void cr_list_end(int code)
{
    FILE *holder = stdout;
    if (list.output == NULL) return;
    (void)fflush(holder);
    if (code != CR_EXIT_OK && list.has_rows) mark_failure(code);
    stdout = list.output;
    (void)fclose(holder);
    release(list.count);
    list.output = NULL;
}
