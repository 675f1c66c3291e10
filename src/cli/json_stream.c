/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/json_stream.h"

#include <errno.h>
#include <stdlib.h>

#include "base/text.h"
#include "json/parse.h"

enum { OBJECT_MIB_MAX = 16, BYTE_ORDER_MARK = 0xfeff };

static int fail_to_read(const struct cr_json_stream *s)
{
    const int number = errno;
    return cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", s->name,
                       strerror(number));
}

static int fail_in_line(const struct cr_json_stream *s, size_t line, const char *why)
{
    if (ferror(s->file)) return fail_to_read(s);
    return cr_cli_fail(CR_EXIT_USAGE, "%s: line %zu: %s", s->name, line, why);
}

int cr_json_stream_open(struct cr_json_stream *s, const char *path)
{
    if (strcmp(path, "-") == 0) return cr_json_stream_take(s, "standard input", stdin);
    cr_progress("checking %s", path);
    return cr_json_stream_take(s, path, fopen(path, "re"));
}

/* A shell of Windows writes UTF-16 with a byte order mark. */
int cr_json_stream_take(struct cr_json_stream *s, const char *name, FILE *file)
{
    *s = (struct cr_json_stream){.name = name, .file = file, .next_line = 1};
    if (s->file == NULL) return fail_to_read(s);
    const int first = getc(s->file);
    s->is_wide = first == 0xff || first == 0xfe;
    s->is_big_endian = first == 0xfe;
    if (first == 0xef) (void)getc(s->file);
    if (first == 0xef || s->is_wide)
        (void)getc(s->file);
    else
        (void)ungetc(first, s->file);
    return CR_EXIT_OK;
}

void cr_json_stream_close(struct cr_json_stream *s)
{
    if (s->file != NULL && s->file != stdin) (void)fclose(s->file);
    free(s->bytes);
    s->file = NULL;
    free(s->text);
    s->bytes = NULL;
    s->text = NULL;
}

/* A byte, or a code unit of UTF-16. */
static int read_unit(struct cr_json_stream *s)
{
    int unit = getc_unlocked(s->file);
    if (s->is_wide && unit != EOF) {
        const int second = getc_unlocked(s->file);
        if (second == EOF) return EOF;
        unit = s->is_big_endian ? unit << 8 | second : second << 8 | unit;
    }
    s->next_line += unit == '\n';
    return unit;
}

/* False: the object is too large. */
static bool keep_unit(struct cr_json_stream *s, int unit)
{
    if (s->count + 2 > s->count_max) {
        const size_t count_max = 2 * s->count_max + 4096;
        uint8_t *bytes =
            s->count < (size_t)OBJECT_MIB_MAX << 20 ? realloc(s->bytes, count_max) : NULL;
        if (bytes == NULL) return false;
        s->bytes = bytes;
        s->count_max = count_max;
    }
    s->bytes[s->count++] = (uint8_t)unit;
    if (s->is_wide) s->bytes[s->count++] = (uint8_t)(unit >> 8);
    return true;
}

/* Returns what is wrong, or NULL. The opening brace has been read. */
static const char *read_object(struct cr_json_stream *s)
{
    bool is_in_string = false, is_escaped = false;
    s->count = 0;
    if ((s->is_wide && !keep_unit(s, BYTE_ORDER_MARK)) || !keep_unit(s, '{'))
        return "out of memory";
    for (size_t depth = 1; depth > 0;) {
        const int unit = read_unit(s);
        if (unit == EOF) return "the file ends within this object; is it complete?";
        if (!keep_unit(s, unit)) return "this object is too large; is it the right file?";
        if (unit == '"' && !is_escaped) is_in_string = !is_in_string;
        is_escaped = unit == '\\' && !is_escaped;
        if (!is_in_string && unit == '{') depth++;
        if (!is_in_string && unit == '}') depth--;
    }
    return NULL;
}

static json_t *parse_object(struct cr_json_stream *s, int *code)
{
    char why[CR_JSON_WHY_BYTES], detail[CR_JSON_WHY_BYTES + 32];
    s->line = s->next_line;
    const char *fault = read_object(s);
    char *text = fault == NULL ? malloc(CR_TEXT_PLAIN_BYTES(s->count) + 1) : NULL;
    if (text == NULL) {
        *code = fail_in_line(s, s->line, fault != NULL ? fault : "out of memory");
        return NULL;
    }
    const size_t count = cr_text_plain(s->bytes, s->count, text);
    text[count] = 0;
    json_t *json = cr_json_parse(text, count, JSON_ALLOW_NUL | s->flags, why);
    free(s->text);
    s->text = text;
    if (json != NULL) return json;
    (void)snprintf(detail, sizeof detail, "in the object that begins here, %s", why);
    *code = fail_in_line(s, s->line, detail);
    return NULL;
}

json_t *cr_json_stream_next(struct cr_json_stream *s, int *code)
{
    *code = CR_EXIT_OK;
    for (int unit; (unit = read_unit(s)) != EOF;) {
        const bool is_in_list = s->place == CR_STREAM_IN_LIST;
        if (unit == ' ' || unit == '\t' || unit == '\r' || unit == '\n') continue;
        if (unit == '{' && s->place != CR_STREAM_AFTER_LIST) {
            if (!is_in_list) s->place = CR_STREAM_OF_LINES;
            return parse_object(s, code);
        }
        if (unit == '[' && s->place == CR_STREAM_BEGINS) {
            s->place = CR_STREAM_IN_LIST;
        } else if (unit == ']' && is_in_list) {
            s->place = CR_STREAM_AFTER_LIST;
        } else if (unit != ',' || !is_in_list) {
            *code = fail_in_line(s, s->next_line,
                                 "this is not JSON with objects; is it the right file?");
            return NULL;
        }
    }
    if (ferror(s->file) || s->place == CR_STREAM_IN_LIST)
        *code = fail_in_line(s, s->next_line, "the file ends within its list; is it complete?");
    return NULL;
}
