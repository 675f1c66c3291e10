/* SPDX-License-Identifier: Apache-2.0 */
#include "json/list_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "json/parse.h"

enum { ITEM_BYTES_MAX = CR_LIST_ITEM_MIB_MAX << 20 };

struct reader {
    FILE *file;
    char *why;
    size_t number; /* of the item, from 1 */
    int end;       /* the character that has ended the text, or EOF */
    size_t count;
    char text[ITEM_BYTES_MAX + 1];
};

/* Reads up to the first character of `ends` that is outside strings and brackets. It only finds the
 * end of an item; the parser judges it. */
static bool read_text(struct reader *r, const char *ends)
{
    bool in_string = false, is_escaped = false;
    int depth = 0;
    for (r->count = 0; (r->end = getc(r->file)) != EOF; r->count++) {
        const char c = (char)r->end;
        if (!in_string && depth == 0 && c != 0 && strchr(ends, c)) break;
        if (r->count == ITEM_BYTES_MAX)
            return cr_json_refuse(r->why, "item %zu is larger than %d MiB", r->number,
                                  CR_LIST_ITEM_MIB_MAX);
        r->text[r->count] = c;
        if (!in_string) depth += (c == '{' || c == '[') - (c == '}' || c == ']');
        if (c == '"' && !is_escaped) in_string = !in_string;
        is_escaped = in_string && c == '\\' && !is_escaped;
    }
    r->text[r->count] = 0;
    return !ferror(r->file) || cr_json_refuse(r->why, "%s", strerror(errno));
}

static bool is_blank(const struct reader *r)
{
    return strspn(r->text, " \t\r\n") == r->count;
}

static bool take_item(struct reader *r, cr_list_file_each *each, void *context)
{
    char mistake[CR_JSON_WHY_BYTES];
    json_t *item = cr_json_parse(r->text, r->count, 0, mistake);
    const char *why = item ? each(context, item) : mistake;
    if (why) (void)cr_json_refuse(r->why, "item %zu: %s", r->number, why);
    json_decref(item);
    return why == NULL;
}

static bool read_items(struct reader *r, cr_list_file_each *each, void *context)
{
    r->number = 1;
    if (!read_text(r, "[")) return false;
    if (r->end == EOF) return take_item(r, each, context);
    if (!is_blank(r)) return cr_json_refuse(r->why, "there is text before its list");
    for (; r->end != ']'; r->number++) {
        if (!read_text(r, ",]")) return false;
        if (r->end == EOF) return cr_json_refuse(r->why, "it ends within item %zu", r->number);
        const bool is_empty_list = r->number == 1 && r->end == ']' && is_blank(r);
        if (!is_empty_list && !take_item(r, each, context)) return false;
    }
    return read_text(r, "") &&
           (is_blank(r) || cr_json_refuse(r->why, "there is text behind its list"));
}

bool cr_list_file_read(const char *path, cr_list_file_each *each, void *context,
                       char why[CR_JSON_WHY_BYTES])
{
    /* O_NONBLOCK: a FIFO must not hold up the start. */
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    struct reader *r = fd < 0 ? NULL : calloc(1, sizeof *r);
    if (r) r->file = fdopen(fd, "r");
    if (!r || !r->file) {
        (void)cr_json_refuse(why, "%s", strerror(errno));
        if (fd >= 0) close(fd);
        free(r);
        return false;
    }
    r->why = why;
    const bool is_read = read_items(r, each, context);
    (void)fclose(r->file); /* only read */
    free(r);
    return is_read;
}
