/* SPDX-License-Identifier: Apache-2.0 */
/* json_file.c: reads JSON files that people have written. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "config/text_file.h"

/* The first has room for the largest transaction, with each of its bytes escaped. */
enum { MIB_MAX = 4, LONG_MIB_MAX = 2048 };

/* How to correct the mistakes that people and word processors make. */
static const char *hint(const struct cr_text_file *file, const json_error_t *error)
{
    if (json_error_code(error) == json_error_invalid_utf8) return "; save the file as UTF-8";
    if (strstr(error->text, "\xe2\x80") !=
        NULL) /* the first bytes of typographic quotation marks */
        return "; quotation marks must be plain ones (\")";
    if (strstr(error->text, "near '/'") != NULL || strstr(error->text, "near '#'") != NULL)
        return "; JSON has no comments";
    size_t at = error->position > 0 ? (size_t)error->position - 1 : 0;
    if (at >= file->count || (file->text[at] != '}' && file->text[at] != ']')) return "";
    while (at > 0 && strchr(" \t\n", file->text[at - 1]) != NULL)
        at--;
    return at > 0 && file->text[at - 1] == ',' ? "; remove the comma before it" : "";
}

static json_t *parse(const char *name, const struct cr_text_file *file, int *code)
{
    json_error_t error;
    if (file->text[strspn(file->text, " \t\n")] == 0) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "%s is empty", name);
        return NULL;
    }
    json_t *json =
        json_loadb(file->text, file->count, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    *code = json != NULL ? CR_EXIT_OK
                         : cr_cli_fail(CR_EXIT_USAGE, "%s: line %d: %s%s", name, error.line,
                                       error.text, hint(file, &error));
    return json;
}

static json_t *load(const char *path, size_t mib_max, int *code)
{
    const size_t bytes_max = mib_max << 20;
    struct cr_text_file file;
    const bool is_stdin = strcmp(path, "-") == 0;
    const char *name = is_stdin ? "standard input" : path;
    const bool ok = is_stdin ? cr_text_file_read(STDIN_FILENO, bytes_max, &file)
                             : cr_text_file_open(path, bytes_max, &file);
    if (!ok && errno == EFBIG) {
        *code = cr_cli_fail(CR_EXIT_USAGE,
                            "%s is too large: this command reads at most %zu MiB. Is it the right "
                            "file? Operations can be split into several transactions",
                            name, mib_max);
        return NULL;
    }
    if (!ok) {
        const int number = errno;
        *code = cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", name,
                            strerror(number));
        return NULL;
    }
    json_t *json = parse(name, &file, code);
    cr_text_file_free(&file);
    return json;
}

json_t *cr_cli_load_json(const char *path, int *code)
{
    return load(path, MIB_MAX, code);
}

json_t *cr_cli_load_long_json(const char *path, int *code)
{
    return load(path, LONG_MIB_MAX, code);
}

json_t *cr_cli_json_or_key(const char *path, bool *is_key, int *code)
{
    struct cr_text_file file;
    *is_key = true;
    if (!cr_text_file_open(path, (size_t)MIB_MAX << 20, &file)) return NULL;
    *is_key = strstr(file.text, "-----BEGIN") != NULL;
    json_t *json = *is_key ? NULL : parse(path, &file, code);
    cr_text_file_free(&file);
    return json;
}
