/* SPDX-License-Identifier: Apache-2.0 */
#include "json/parse.h"

#include <string.h>

/* Each bracket, comma and colon costs jansson up to 150 bytes. The first number has room for a
 * transaction whose values are lists of digits, the second for long files of signatures. */
enum { MARKS_FREE = 300 * 1000, BYTES_PER_MARK = 64 };

size_t cr_json_skip_string(const char *text, size_t count, size_t at)
{
    for (at++; at < count && text[at] != '"'; at++)
        at += text[at] == '\\';
    return at < count ? at + 1 : count;
}

static size_t count_marks(const char *text, size_t count)
{
    size_t marks = 0;
    for (size_t at = 0; at < count;) {
        const char c = text[at];
        marks += c == '{' || c == '[' || c == ',' || c == ':';
        at = c == '"' ? cr_json_skip_string(text, count, at) : at + 1;
    }
    return marks;
}

/* Moves `bytes` ahead, and then past white space. */
static void advance(struct cr_json_parser *parser, size_t bytes)
{
    size_t end = parser->at + bytes;
    while (end < parser->count && memchr(" \t\r\n", parser->text[end], 4) != NULL)
        end++;
    for (; parser->at < end; parser->at++)
        parser->line += parser->text[parser->at] == '\n';
}

bool cr_json_parse_begin(struct cr_json_parser *parser, const char *text, size_t count,
                         size_t flags, char why[CR_JSON_WHY_BYTES])
{
    const size_t marks_max = cr_max(MARKS_FREE, count / BYTES_PER_MARK);
    *parser = (struct cr_json_parser){.text = text, .count = count, .flags = flags, .line = 1};
    advance(parser, 0);
    if (parser->at == count) return cr_json_refuse(why, "it is empty");
    if (count_marks(text, count) <= marks_max) return true;
    return cr_json_refuse(why, "it is too large: more than %zu brackets, commas and colons",
                          marks_max);
}

/* How to correct the mistakes that people and word processors make. */
static const char *hint(const char *text, size_t count, const json_error_t *error)
{
    if (json_error_code(error) == json_error_invalid_utf8) return "; save the file as UTF-8";
    if (strstr(error->text, "\xe2\x80") != NULL) /* the first bytes of typographic quotes */
        return "; quotation marks must be plain ones (\")";
    if (strstr(error->text, "near '''") != NULL) return "; JSON has only double quotes (\")";
    if (strstr(error->text, "near '/'") != NULL || strstr(error->text, "near '#'") != NULL)
        return "; JSON has no comments";
    if (text[0] == ',') return "; remove the comma, or put [ ] around the list";
    size_t at = error->position > 0 ? (size_t)error->position - 1 : 0;
    if (at >= count || (text[at] != '}' && text[at] != ']')) return "";
    while (at > 0 && strchr(" \t\n", text[at - 1]) != NULL)
        at--;
    return at > 0 && text[at - 1] == ',' ? "; remove the comma before it" : "";
}

static json_t *load(const struct cr_json_parser *parser, size_t flags, json_error_t *error,
                    char why[CR_JSON_WHY_BYTES])
{
    const char *text = parser->text + parser->at;
    const size_t count = parser->count - parser->at;
    json_t *json = json_loadb(text, count, parser->flags | flags | JSON_REJECT_DUPLICATES, error);
    if (json != NULL) return json;
    /* A line of JSON Lines without its end is noticed only in the next one. */
    const bool is_unclosed = error->line == 2 && strstr(error->text, "expected near '{'") != NULL;
    if (error->line < 1) {
        (void)cr_json_refuse(why, "out of memory");
    } else if (is_unclosed && text[0] == '{') {
        (void)cr_json_refuse(why, "line %zu: a '}' or a comma is missing at its end", parser->line);
    } else {
        (void)cr_json_refuse(why, "line %zu: %s%s", parser->line + (size_t)error->line - 1,
                             error->text, hint(text, count, error));
    }
    return NULL;
}

json_t *cr_json_parse_next(struct cr_json_parser *parser, char why[CR_JSON_WHY_BYTES])
{
    json_error_t error;
    json_t *json = load(parser, JSON_DISABLE_EOF_CHECK, &error, why);
    if (json != NULL) advance(parser, (size_t)error.position);
    return json;
}

json_t *cr_json_parse(const char *text, size_t count, size_t flags, char why[CR_JSON_WHY_BYTES])
{
    struct cr_json_parser parser;
    json_error_t error;
    if (!cr_json_parse_begin(&parser, text, count, flags, why)) return NULL;
    return load(&parser, 0, &error, why);
}
