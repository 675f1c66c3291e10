/* SPDX-License-Identifier: Apache-2.0 */
/* A TypedDict needs a name, and must come before its use. That of a member has the name of its
 * parent and its position, as in InputOfPay_2; that of an item has the position 0. */
#include "cli/contract/bindings.h"
#include "cli/contract/templates.h"

struct name {
    char text[256]; /* a label, and 16 levels of up to 5 digits */
};

static struct name name_of(const char *kind, const char *label)
{
    struct name out;
    (void)snprintf(out.text, sizeof out.text, "%sOf%s", kind, cr_bindings_spell(label).camel);
    return out;
}

static struct name name_below(const char *parent, uint32_t position)
{
    struct name out;
    (void)snprintf(out.text, sizeof out.text, "%.240s_%u", parent, position);
    return out;
}

static void write_type(FILE *out, const char *name, const json_t *schema)
{
    static const char *const plain[CR_SCHEMA_TYPES] = {
        "dict[str, t.Any]", "list[t.Any]", "int", "float", "str", "bool", "None"};
    const json_t *values = json_object_get(schema, "enum");
    if (values != NULL) {
        fputs("t.Literal", out);
        (void)json_dumpf(values, out, 0);
        return;
    }
    const char *separator = "";
    for (enum cr_schema_type type = 0; type < CR_SCHEMA_TYPES; type++) {
        if (!cr_schema_names_type(schema, type)) continue;
        fputs(separator, out);
        separator = " | ";
        if (type == CR_SCHEMA_OBJECT && json_object_get(schema, "properties") != NULL) {
            fprintf(out, "_%s", name);
        } else if (type == CR_SCHEMA_ARRAY && json_object_get(schema, "items") != NULL) {
            fputs("list[", out);
            write_type(out, name_below(name, 0).text, json_object_get(schema, "items"));
            fputc(']', out);
        } else {
            fputs(plain[type], out);
        }
    }
    if (*separator == 0) fputs("object", out);
}

static void write_dicts(FILE *out, const char *name, const json_t *schema)
{
    if (schema == NULL) return;
    write_dicts(out, name_below(name, 0).text, json_object_get(schema, "items"));

    const char *key;
    json_t *member, *members = json_object_get(schema, "properties");
    uint32_t position = 0;
    if (members == NULL) return;
    json_object_foreach(members, key, member)
    {
        write_dicts(out, name_below(name, ++position).text, member);
    }
    fprintf(out, "_%s = t.TypedDict(\"_%s\", {\n", name, name);
    position = 0;
    json_object_foreach(members, key, member)
    {
        const bool is_required = cr_schema_lists(schema, "required", key);
        fprintf(out, "    \"%s\": %s", key, is_required ? "" : "t.NotRequired[");
        write_type(out, name_below(name, ++position).text, member);
        fputs(is_required ? ",\n" : "],\n", out);
    }
    fputs("})\n", out);
}

static void write_alias(FILE *out, const char *name, const json_t *schema)
{
    if (schema == NULL) return;
    fputs("\n\n", out);
    write_dicts(out, name, schema);
    fprintf(out, "%s: t.TypeAlias = ", name);
    if (cr_schema_has_format(schema, "bytes"))
        fputs("Text | bytes", out);
    else
        write_type(out, name, schema);
    fputc('\n', out);
}

static void write_reader(FILE *out, bool is_event, const char *label, const json_t *schema)
{
    if (schema == NULL) return;
    const struct name type = name_of(is_event ? "Event" : "Output", label);
    write_alias(out, type.text, schema);
    fprintf(out, "\n\ndef read_%s_of_%s(data: Text) -> %s:\n", is_event ? "event" : "output",
            cr_bindings_spell(label).snake, type.text);
    if (cr_schema_has_format(schema, "bytes"))
        fputs("    return data\n", out);
    else
        fprintf(out, "    return t.cast(%s, decode(data))\n", type.text);
}

static void write_method(FILE *out, const char *name, const json_t *function)
{
    const struct cr_spelling spelt = cr_bindings_spell(name);
    const json_t *input = json_object_get(function, "input");
    const char *data = cr_schema_has_format(input, "bytes") ? "input" : "encode(input)";
    char parameter[32 + sizeof spelt.camel] = "";
    if (input != NULL)
        (void)snprintf(parameter, sizeof parameter, ", input: InputOf%s", spelt.camel);
    else
        data = "\"\"";

    if (!json_is_true(json_object_get(function, "query"))) {
        fprintf(
            out,
            "\n    def call_%s(self, key: creto.Signer%s, **options: t.Any) -> creto.Execution:\n"
            "        return self.client.call(key, self.id, \"%s\", %s, **options)\n",
            spelt.snake, parameter, name, data);
    } else if (json_object_get(function, "output") != NULL) {
        fprintf(out,
                "\n    def query_%s(self%s) -> OutputOf%s:\n"
                "        answer = self.client.query(self.id, \"%s\", %s)\n"
                "        return read_output_of_%s(answer[\"output\"])\n",
                spelt.snake, parameter, spelt.camel, name, data, spelt.snake);
    } else {
        fprintf(out,
                "\n    def query_%s(self%s) -> None:\n"
                "        self.client.query(self.id, \"%s\", %s)\n",
                spelt.snake, parameter, name, data);
    }
}

void cr_bindings_python(FILE *out, const json_t *interface)
{
    const char *name;
    json_t *item, *functions = json_object_get(interface, "functions");
    fputs(cr_python_prelude, out);
    json_object_foreach(functions, name, item)
    {
        write_alias(out, name_of("Input", name).text, json_object_get(item, "input"));
        write_reader(out, false, name, json_object_get(item, "output"));
    }
    json_object_foreach(json_object_get(interface, "events"), name, item)
    {
        write_reader(out, true, name, item);
    }
    fputs("\n\nclass Contract:\n"
          "    def __init__(self, client: creto.Client, id: str) -> None:\n"
          "        self.client, self.id = client, id\n",
          out);
    json_object_foreach(functions, name, item)
    {
        if (cr_interface_is_callable(name)) write_method(out, name, item);
    }
}
