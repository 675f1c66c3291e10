/* SPDX-License-Identifier: Apache-2.0 */
#include "json/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "json/parse.h"

enum { OBJECT_MIB_MAX = 16, BYTE_ORDER_MARK = 0xfeff };

static void fail_to_read(struct cr_json_stream *s)
{
    s->has_failed = true;
    s->read_error = errno;
    (void)cr_json_refuse(s->why, "cannot read: %s", strerror(s->read_error));
}

/* Returns false. */
static bool fail_in_line(struct cr_json_stream *s, size_t line, const char *why)
{
    s->has_failed = true;
    if (ferror(s->file))
        fail_to_read(s);
    else
        (void)cr_json_refuse(s->why, "line %zu: %s", line, why);
    return false;
}

/* A shell of Windows writes UTF-16 with a byte order mark. */
void cr_json_stream_open(struct cr_json_stream *s, FILE *file)
{
    *s = (struct cr_json_stream){.mib_max = OBJECT_MIB_MAX, .file = file, .next_line = 1};
    if (s->file == NULL) {
        fail_to_read(s);
        return;
    }
    const int first = getc(s->file);
    s->is_wide = first == 0xff || first == 0xfe;
    s->is_big_endian = first == 0xfe;
    if (first == 0xef) (void)getc(s->file);
    if (first == 0xef || s->is_wide)
        (void)getc(s->file);
    else
        (void)ungetc(first, s->file);
}

bool cr_json_stream_close(struct cr_json_stream *s)
{
    if (s->file != NULL && s->file != stdin) (void)fclose(s->file);
    free(s->bytes);
    s->file = NULL;
    free(s->text);
    s->bytes = NULL;
    s->text = NULL;
    return !s->has_failed;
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

void cr_json_stream_go_to(struct cr_json_stream *s, size_t line)
{
    while (!s->has_failed && s->next_line < line && read_unit(s) != EOF)
        continue;
}

static bool keep_unit(struct cr_json_stream *s, int unit)
{
    if (s->count >= s->mib_max << 20)
        return fail_in_line(s, s->line, "this object is too large; is it the right file?");
    if (s->count + 2 > s->count_max) {
        const size_t count_max = 2 * s->count_max + 4096;
        uint8_t *bytes = realloc(s->bytes, count_max);
        if (bytes == NULL) return fail_in_line(s, s->line, "out of memory");
        s->bytes = bytes;
        s->count_max = count_max;
    }
    s->bytes[s->count++] = (uint8_t)unit;
    if (s->is_wide) s->bytes[s->count++] = (uint8_t)(unit >> 8);
    return true;
}

/* The opening brace has been read. */
static bool read_object(struct cr_json_stream *s)
{
    bool is_in_string = false, is_escaped = false;
    s->count = 0;
    if ((s->is_wide && !keep_unit(s, BYTE_ORDER_MARK)) || !keep_unit(s, '{')) return false;
    for (size_t depth = 1; depth > 0;) {
        const int unit = read_unit(s);
        if (unit == EOF)
            return fail_in_line(s, s->line, "the file ends within this object; is it complete?");
        if (!keep_unit(s, unit)) return false;
        if (unit == '"' && !is_escaped) is_in_string = !is_in_string;
        is_escaped = unit == '\\' && !is_escaped;
        if (!is_in_string && unit == '{') depth++;
        if (!is_in_string && unit == '}') depth--;
    }
    return true;
}

static json_t *parse_object(struct cr_json_stream *s)
{
    char why[CR_JSON_WHY_BYTES], detail[CR_JSON_WHY_BYTES + 32];
    s->line = s->next_line;
    if (!read_object(s)) return NULL;
    char *text = malloc(CR_TEXT_PLAIN_BYTES(s->count) + 1);
    if (text == NULL) {
        fail_in_line(s, s->line, "out of memory");
        return NULL;
    }
    const size_t count = cr_text_plain(s->bytes, s->count, text);
    text[count] = 0;
    json_t *json = cr_json_parse(text, count, JSON_ALLOW_NUL | s->flags, why);
    free(s->text);
    s->text = text;
    if (json != NULL) return json;
    (void)snprintf(detail, sizeof detail, "in the object that begins here, %s", why);
    fail_in_line(s, s->line, detail);
    return NULL;
}

json_t *cr_json_stream_next(struct cr_json_stream *s)
{
    if (s->has_failed) return NULL;
    for (int unit; (unit = read_unit(s)) != EOF;) {
        const bool is_in_list = s->place == CR_STREAM_IN_LIST;
        if (unit == ' ' || unit == '\t' || unit == '\r' || unit == '\n') continue;
        if (unit == '{' && s->place != CR_STREAM_AFTER_LIST) {
            if (!is_in_list) s->place = CR_STREAM_OF_LINES;
            return parse_object(s);
        }
        if (unit == '[' && s->place == CR_STREAM_BEGINS) {
            s->place = CR_STREAM_IN_LIST;
        } else if (unit == ']' && is_in_list) {
            s->place = CR_STREAM_AFTER_LIST;
        } else if (unit != ',' || !is_in_list) {
            fail_in_line(s, s->next_line, "this is not JSON with objects; is it the right file?");
            return NULL;
        }
    }
    if (ferror(s->file) || s->place == CR_STREAM_IN_LIST)
        fail_in_line(s, s->next_line, "the file ends within its list; is it complete?");
    return NULL;
}

bool cr_json_stream_each(const char *path, cr_json_stream_taker *take, void *context,
                         char why[CR_JSON_WHY_BYTES])
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    if (fd >= 0 && file == NULL) (void)close(fd);
    return cr_json_stream_each_from(file, take, context, why);
}

bool cr_json_stream_each_from(FILE *file, cr_json_stream_taker *take, void *context,
                              char why[CR_JSON_WHY_BYTES])
{
    struct cr_json_stream stream;
    cr_json_stream_open(&stream, file);
    stream.mib_max = CR_LIST_ITEM_MIB_MAX;
    const char *refusal = NULL;
    size_t number = 0;
    for (json_t *object; refusal == NULL && (object = cr_json_stream_next(&stream)) != NULL;) {
        number++;
        refusal = take(context, object);
        json_decref(object);
    }
    if (!cr_json_stream_close(&stream)) {
        if (stream.read_error != 0) return cr_json_refuse(why, "%s", strerror(stream.read_error));
        return cr_json_refuse(why, "expected objects no larger than %d MiB: %s",
                              CR_LIST_ITEM_MIB_MAX, stream.why);
    }
    if (refusal != NULL) return cr_json_refuse(why, "item %zu: %s", number, refusal);
    return stream.place != CR_STREAM_BEGINS || cr_json_refuse(why, "it is empty");
}
