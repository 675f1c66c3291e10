/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/event_data.h"

#include <string.h>

/* The members of an object, without blanks between their tokens. A zero byte ends each. */
struct members {
    size_t count;
    char text[CR_CALL_BYTES_MAX];
};

/* False: it is no object. */
static bool split(const char *text, size_t count, struct members *out)
{
    bool is_quoted = false, is_escaped = false;
    int depth = 0;
    if (count < 2 || count > sizeof out->text || text[0] != '{' || text[count - 1] != '}' ||
        memchr(text, 0, count) != NULL)
        return false;
    out->count = 0;
    for (size_t at = 1; at < count - 1 && depth >= 0; at++) {
        char c = text[at];
        if (!is_quoted) {
            if (strchr(" \t\r\n", c) != NULL) continue;
            if (c == '{' || c == '[') depth++;
            if (c == '}' || c == ']') depth--;
            if (c == ',' && depth == 0) c = 0;
        }
        if (c == '"' && !is_escaped) is_quoted = !is_quoted;
        is_escaped = is_quoted && !is_escaped && c == '\\';
        out->text[out->count++] = c;
    }
    out->text[out->count++] = 0;
    return depth == 0 && !is_quoted;
}

/* Every member with its name must be equal to it. */
static bool has_member(const struct members *members, const char *wanted)
{
    const char *name_end = strstr(wanted, "\":");
    bool has = false;
    if (name_end == NULL) return false;
    for (size_t at = 0; at < members->count; at += strlen(members->text + at) + 1) {
        if (strncmp(members->text + at, wanted, (size_t)(name_end + 2 - wanted)) != 0) continue;
        if (strcmp(members->text + at, wanted) != 0) return false;
        has = true;
    }
    return has;
}

bool cr_event_data_has(const uint8_t *data, size_t count, const char *wanted)
{
    struct members all, some;
    if (strlen(wanted) == count && (count == 0 || memcmp(data, wanted, count) == 0)) return true;
    if (!split((const char *)data, count, &all) || !split(wanted, strlen(wanted), &some))
        return false;
    for (size_t at = 0; at < some.count; at += strlen(some.text + at) + 1)
        if (!has_member(&all, some.text + at)) return false;
    return true;
}
