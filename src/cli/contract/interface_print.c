/* SPDX-License-Identifier: Apache-2.0 */
/* Prints an interface for people. */
#include "cli/contract/interface.h"

static void print_schema(FILE *out, const json_t *schema);

static void print_members(FILE *out, const json_t *schema)
{
    const char *name, *separator = "";
    json_t *member;
    fputc('{', out);
    json_object_foreach(json_object_get(schema, "properties"), name, member)
    {
        fprintf(out, "%s%s%s: ", separator, name,
                cr_schema_lists(schema, "required", name) ? "" : "?");
        print_schema(out, member);
        separator = ", ";
    }
    fputc('}', out);
}

static void print_types(FILE *out, const json_t *schema)
{
    const char *separator = "";
    for (enum cr_schema_type type = 0; type < CR_SCHEMA_TYPES; type++) {
        if (!cr_schema_names_type(schema, type)) continue;
        fputs(separator, out);
        separator = " | ";
        if (type == CR_SCHEMA_OBJECT) {
            print_members(out, schema);
        } else if (type == CR_SCHEMA_ARRAY) {
            fputc('[', out);
            print_schema(out, json_object_get(schema, "items"));
            fputc(']', out);
        } else {
            fputs(cr_schema_type_names[type], out);
        }
    }
    if (*separator == 0) fputs("any", out);
}

static void print_schema(FILE *out, const json_t *schema)
{
    const json_t *values = json_object_get(schema, "enum");
    const char *format = json_string_value(json_object_get(schema, "format"));
    if (values != NULL) {
        for (size_t i = 0; i < json_array_size(values); i++)
            fprintf(out, "%s\"%s\"", i ? " | " : "", json_string_value(json_array_get(values, i)));
    } else if (format != NULL) {
        fprintf(out, "%s%s", format, cr_schema_names_type(schema, CR_SCHEMA_NULL) ? " | null" : "");
    } else {
        print_types(out, schema);
    }
}

static void print_part(FILE *out, const char *before, const json_t *schema)
{
    if (schema == NULL) return;
    fputs(before, out);
    print_schema(out, schema);
}

static void end_item(FILE *out, const json_t *item)
{
    const json_t *description = json_object_get(item, "description");
    if (description != NULL) {
        fputs("\n              ", out);
        (void)json_dumpf(description, out, JSON_ENCODE_ANY);
    }
    fputc('\n', out);
}

void cr_interface_print(FILE *out, const json_t *interface)
{
    const char *name;
    json_t *item;
    json_object_foreach(json_object_get(interface, "functions"), name, item)
    {
        const bool is_query = json_is_true(json_object_get(item, "query"));
        fprintf(out, "%-11s %s", is_query ? "query" : "function", name);
        print_part(out, " ", json_object_get(item, "input"));
        print_part(out, " -> ", json_object_get(item, "output"));
        end_item(out, item);
    }
    json_object_foreach(json_object_get(interface, "events"), name, item)
    {
        fprintf(out, "event       %s", name);
        print_part(out, " ", item);
        end_item(out, item);
    }
}
