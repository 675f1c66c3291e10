/* SPDX-License-Identifier: Apache-2.0 */
#include "json/members.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 4, 5))) static bool refuse(char *why, const char *where,
                                                         const char *name, const char *format, ...)
{
    char problem[96];
    va_list list;
    va_start(list, format);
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
                      cr_json_type_name(json_typeof(json)));
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_json_member *member = &members[i];
        const json_t *value = json_object_get(json, member->name);
        if (value == NULL && !member->is_optional)
            return refuse(why, where, member->name, " is missing");
        if (value != NULL && json_typeof(value) != member->type) {
            return refuse(why, where, member->name, " is %s, not %s",
                          cr_json_type_name(json_typeof(value)), cr_json_type_name(member->type));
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

const char *cr_json_find_unknown(const json_t *json, const char *const *names)
{
    /* Iterating changes nothing, but jansson's parameter is not const. */
    const union {
        const json_t *given;
        json_t *iterated;
    } object = {.given = json};
    const char *name;
    json_t *value;
    json_object_foreach(object.iterated, name, value)
    {
        const char *const *known = names;
        while (*known != NULL && strcmp(*known, name) != 0)
            known++;
        if (*known == NULL) return name;
    }
    return NULL;
}
