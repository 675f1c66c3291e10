/* SPDX-License-Identifier: Apache-2.0 */
/* json_file.c: reads JSON files that people have written. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "config/text_file.h"
#include "json/parse.h"
#include "json/stream.h"

/* The first has room for the largest transaction, with each of its bytes escaped. */
enum { MIB_MAX = 4, LONG_MIB_MAX = 2048 };

static json_t *parse(const char *name, const struct cr_text_file *file, size_t flags, int *code)
{
    char why[CR_JSON_WHY_BYTES];
    json_t *json = cr_json_parse(file->text, file->count, flags, why);
    *code = json != NULL ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_USAGE, "%s: %s", name, why);
    return json;
}

static const char *name_of(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

static bool read_text(const char *path, size_t mib_max, struct cr_text_file *out, int *code)
{
    const char *name = name_of(path);
    const bool ok = strcmp(path, "-") == 0 ? cr_text_file_read(STDIN_FILENO, mib_max << 20, out)
                                           : cr_text_file_open(path, mib_max << 20, out);
    if (!ok && errno == EFBIG && mib_max > MIB_MAX) {
        *code = cr_cli_fail(
            CR_EXIT_USAGE,
            "%s is too large: this command reads at most %zu MiB of certificates or proofs, and "
            "8 MiB of anything else. Is it the right file?",
            name, mib_max);
    } else if (!ok && errno == EFBIG) {
        *code = cr_cli_fail(CR_EXIT_USAGE,
                            "%s is too large: this command reads at most %zu MiB. Is it the right "
                            "file? Operations can be split into several transactions",
                            name, mib_max);
    } else if (!ok) {
        const int number = errno;
        *code = cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", name,
                            strerror(number));
    }
    return ok;
}

static json_t *load(const char *path, size_t mib_max, size_t flags, int *code)
{
    struct cr_text_file file;
    if (!read_text(path, mib_max, &file, code)) return NULL;
    json_t *json = parse(name_of(path), &file, flags, code);
    cr_text_file_free(&file);
    return json;
}

json_t *cr_cli_load_json(const char *path, int *code)
{
    return load(path, MIB_MAX, JSON_ALLOW_NUL, code);
}

json_t *cr_cli_load_long_json(const char *path, int *code)
{
    if (strcmp(path, "-") != 0) cr_progress("checking %s", path);
    return load(path, LONG_MIB_MAX, 0, code);
}

void cr_cli_stream_open(struct cr_json_stream *stream, const char *path)
{
    const bool is_input = strcmp(path, "-") == 0;
    if (!is_input) cr_progress("checking %s", path);
    cr_json_stream_open(stream, is_input ? stdin : fopen(path, "re"));
}

int cr_cli_stream_close(struct cr_json_stream *stream, const char *path, int code)
{
    if (cr_json_stream_close(stream)) return code;
    const enum cr_err err =
        stream->read_error != 0 ? cr_path_error(stream->read_error) : CR_ERR_MALFORMED;
    return cr_cli_fail(cr_cli_exit_of(err), "%s: %s", name_of(path), stream->why);
}

static void warn_of_overwritten(const char *name, const json_t *root)
{
    struct cr_tx_file file;
    struct cr_tx_file_failure failure;
    size_t first, second;
    if (cr_tx_file_read(root, &file, &failure) != CR_OK ||
        !cr_tx_file_find_overwritten(&file, &first, &second))
        return;
    char *key =
        json_dumps(json_object_get(json_array_get(file.operations, first), "key"), JSON_ENCODE_ANY);
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: %s: operations %zu and %zu (counted from 0) both put %s; only the "
                      "later value is kept",
                      name, first, second, key != NULL ? key : "one key");
    free(key);
}

json_t *cr_cli_load_operations(const char *path, cr_account_finder *find, int *code)
{
    struct cr_text_file file;
    struct cr_tx_file_failure failure;
    if (!read_text(path, MIB_MAX, &file, code)) return NULL;
    json_t *json = cr_tx_file_parse(file.text, file.count, find, &failure);
    cr_text_file_free(&file);
    if (json != NULL) warn_of_overwritten(name_of(path), json);
    *code = json != NULL ? CR_EXIT_OK
                         : cr_cli_fail(CR_EXIT_USAGE, "%s: %s", name_of(path), failure.text);
    return json;
}

json_t *cr_cli_json_or_key(const char *path, bool *is_key, int *code)
{
    struct cr_text_file file;
    *is_key = true;
    if (!cr_text_file_open(path, (size_t)MIB_MAX << 20, &file)) return NULL;
    /* A validator.json contains a certificate in PEM. */
    *is_key = file.text[strspn(file.text, " \t\r\n")] != '{' && strstr(file.text, "-----BEGIN");
    json_t *json = *is_key ? NULL : parse(path, &file, JSON_ALLOW_NUL, code);
    cr_text_file_free(&file);
    return json;
}
