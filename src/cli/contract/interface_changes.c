/* SPDX-License-Identifier: Apache-2.0 */
/* Compares two interfaces. A client keeps working if the new contract accepts every old input, and
 * if the client accepts every new output and event. */
#include <string.h>

#include "cli/contract/interface.h"

enum { PATH_BYTES = 300 };

static void print_change(FILE *out, const char *path, const char *change)
{
    fprintf(out, "creto: with this upgrade, %s %s\n", path, change);
}

static bool keeps_bounds(const json_t *reader, const json_t *writer)
{
    static const char *const bounds[] = {"minimum", "minLength", "minItems",
                                         "maximum", "maxLength", "maxItems"};
    for (size_t i = 0; i < CR_COUNT_OF(bounds); i++) {
        const json_t *needed = json_object_get(reader, bounds[i]);
        const json_t *promised = json_object_get(writer, bounds[i]);
        if (needed == NULL) continue;
        const json_int_t limit = json_integer_value(needed), value = json_integer_value(promised);
        const bool is_lower = strncmp(bounds[i], "min", 3) == 0;
        if (promised == NULL || (is_lower ? value < limit : value > limit)) return false;
    }
    return true;
}

/* Whether `reader` allows each value of `writer`, apart from its members and items. */
static bool accepts(const json_t *reader, const json_t *writer)
{
    for (enum cr_schema_type type = 0; type < CR_SCHEMA_TYPES; type++)
        if (cr_schema_allows_type(writer, type) && !cr_schema_allows_type(reader, type))
            return false;
    const char *format = json_string_value(json_object_get(reader, "format"));
    if (format != NULL && !cr_schema_has_format(writer, format)) return false;
    if (json_object_get(reader, "enum") != NULL) {
        const json_t *values = json_object_get(writer, "enum");
        if (values == NULL) return false;
        for (size_t i = 0; i < json_array_size(values); i++) {
            const char *value = json_string_value(json_array_get(values, i));
            if (!cr_schema_lists(reader, "enum", value)) return false;
        }
    }
    return keeps_bounds(reader, writer);
}

static bool is_closed(const json_t *schema)
{
    return json_is_false(json_object_get(schema, "additionalProperties"));
}

static void compare_schemas(FILE *out, const char *path, const json_t *before, const json_t *after,
                            bool is_input)
{
    const json_t *reader = is_input ? after : before, *writer = is_input ? before : after;
    if (reader == NULL) return;
    if (!accepts(reader, writer) || (is_input && is_closed(after) && !is_closed(before)))
        print_change(out, path, is_input ? "accepts fewer values" : "can have other values");

    char inner[PATH_BYTES];
    const char *name;
    json_t *member, *members = json_object_get(after, "properties");
    json_object_foreach(json_object_get(before, "properties"), name, member)
    {
        (void)snprintf(inner, sizeof inner, "%.200s.%.64s", path, name);
        if (json_object_get(members, name) == NULL)
            print_change(out, inner, "goes away");
        else
            compare_schemas(out, inner, member, json_object_get(members, name), is_input);
    }
    json_object_foreach(members, name, member)
    {
        (void)snprintf(inner, sizeof inner, "%.200s.%.64s", path, name);
        if (cr_schema_lists(reader, "required", name) && !cr_schema_lists(writer, "required", name))
            print_change(out, inner, is_input ? "becomes required" : "can be missing");
    }
    (void)snprintf(inner, sizeof inner, "%.200s[]", path);
    compare_schemas(out, inner, json_object_get(before, "items"), json_object_get(after, "items"),
                    is_input);
}

/* `part` is "input" or "output". */
static void compare_part(FILE *out, const char *function, const char *part, const json_t *before,
                         const json_t *after)
{
    char path[PATH_BYTES];
    const bool is_input = strcmp(part, "input") == 0;
    (void)snprintf(path, sizeof path, "%.64s.%s", function, part);
    before = json_object_get(before, part);
    after = json_object_get(after, part);
    const bool needs_data = json_array_size(json_object_get(after, "required")) > 0 ||
                            !cr_schema_allows_type(after, CR_SCHEMA_OBJECT);
    if (before != NULL && after != NULL)
        compare_schemas(out, path, before, after, is_input);
    else if (before != NULL)
        print_change(out, path, "goes away");
    else if (is_input && needs_data)
        print_change(out, path, "becomes required");
}

void cr_interface_print_changes(FILE *out, const json_t *before, const json_t *after)
{
    char path[PATH_BYTES];
    const char *name;
    json_t *old;
    json_object_foreach(json_object_get(before, "functions"), name, old)
    {
        const json_t *next = json_object_get(json_object_get(after, "functions"), name);
        if (next == NULL || !cr_interface_is_callable(name)) continue;
        (void)snprintf(path, sizeof path, "the function %.64s", name);
        if (json_is_true(json_object_get(old, "query")) &&
            !json_is_true(json_object_get(next, "query")))
            print_change(out, path, "stops being a query");
        compare_part(out, name, "input", old, next);
        compare_part(out, name, "output", old, next);
    }
    json_object_foreach(json_object_get(before, "events"), name, old)
    {
        const json_t *next = json_object_get(json_object_get(after, "events"), name);
        (void)snprintf(path, sizeof path, "the event %.64s", name);
        if (next == NULL)
            print_change(out, path, "goes away");
        else
            compare_schemas(out, path, old, next, false);
    }
}
