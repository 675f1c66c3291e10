/* SPDX-License-Identifier: Apache-2.0 */
#include "config/json_members.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/base.h"

static const char *type_name(json_type type)
{
    switch (type) {
    case JSON_OBJECT: return "an object";
    case JSON_ARRAY: return "a list";
    case JSON_STRING: return "text";
    case JSON_INTEGER: return "a whole number";
    case JSON_REAL: return "a number with a fraction or exponent";
    case JSON_TRUE:
    case JSON_FALSE: return "true or false";
    case JSON_NULL: break;
    }
    return "null";
}

__attribute__((format(printf, 4, 5))) static bool refuse(char *why, const char *where,
                                                         const char *name, const char *format, ...)
{
    char problem[96];
    va_list list;
    va_start(list, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): false positive of clang 14 */
    (void)vsnprintf(problem, sizeof problem, format, list);
    va_end(list);
    const char *dot = where[0] != 0 && name[0] != 0 ? "." : "";
    (void)snprintf(why, CR_JSON_WHY_BYTES, "%s%s%.48s%s", where, dot, name, problem);
    return false;
}

bool cr_json_has(const json_t *json, const char *where, const struct cr_json_member *members,
                 uint32_t count, char why[CR_JSON_WHY_BYTES])
{
    if (!json_is_object(json)) {
        return refuse(why, where, where[0] != 0 ? "" : "it", " is %s, not an object",
                      type_name(json_typeof(json)));
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_json_member *member = &members[i];
        const json_t *value = json_object_get(json, member->name);
        if (value == NULL && !member->is_optional)
            return refuse(why, where, member->name, " is missing");
        if (value != NULL && json_typeof(value) != member->type) {
            return refuse(why, where, member->name, " is %s, not %s", type_name(json_typeof(value)),
                          type_name(member->type));
        }
        if (json_string_length(value) > 0 &&
            strlen(json_string_value(value)) != json_string_length(value))
            return refuse(why, where, member->name, " has a character that is zero");
    }
    return true;
}

bool cr_json_has_only(json_t *json, const char *where, const struct cr_json_member *members,
                      uint32_t count, char why[CR_JSON_WHY_BYTES])
{
    if (!cr_json_has(json, where, members, count, why)) return false;
    const char *name;
    json_t *value;
    json_object_foreach(json, name, value)
    {
        uint32_t i = 0;
        while (i < count && strcmp(members[i].name, name) != 0)
            i++;
        if (i == count) return refuse(why, where, name, " is not known here");
    }
    return true;
}

bool cr_json_read_hex(const json_t *text, uint8_t *out, size_t count)
{
    static const char blanks[] = " \t\n";
    const char *hex = json_string_value(text);
    if (hex == NULL) return false;
    const char *end = hex + json_string_length(text); /* the text may contain NUL */
    hex += strspn(hex, blanks);
    const size_t digits = strcspn(hex, blanks);
    return hex + digits + strspn(hex + digits, blanks) == end &&
           cr_hex_decode(hex, digits, out, count) == CR_OK;
}
