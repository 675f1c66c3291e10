/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/bindings.h"
#include "cli/contract/templates.h"

static void write_type(FILE *out, const json_t *schema);

static void write_object(FILE *out, const json_t *schema)
{
    const char *name;
    json_t *member;
    fputc('{', out);
    json_object_foreach(json_object_get(schema, "properties"), name, member)
    {
        fprintf(out, " \"%s\"%s: ", name, cr_schema_lists(schema, "required", name) ? "" : "?");
        write_type(out, member);
        fputc(';', out);
    }
    fputs(" }", out);
}

static void write_type(FILE *out, const json_t *schema)
{
    static const char *const plain[CR_SCHEMA_TYPES] = {
        "Record<string, unknown>", "unknown[]", "Numeric", "Numeric", "string", "boolean", "null"};
    const json_t *values = json_object_get(schema, "enum");
    for (size_t i = 0; i < json_array_size(values); i++)
        fprintf(out, "%s\"%s\"", i ? " | " : "", json_string_value(json_array_get(values, i)));
    if (values != NULL) return;

    const char *separator = "";
    for (enum cr_schema_type type = 0; type < CR_SCHEMA_TYPES; type++) {
        if (!cr_schema_names_type(schema, type)) continue;
        fputs(separator, out);
        separator = " | ";
        if (type == CR_SCHEMA_OBJECT && json_object_get(schema, "properties") != NULL) {
            write_object(out, schema);
        } else if (type == CR_SCHEMA_ARRAY && json_object_get(schema, "items") != NULL) {
            fputs("Array<", out);
            write_type(out, json_object_get(schema, "items"));
            fputc('>', out);
        } else {
            fputs(plain[type], out);
        }
    }
    if (*separator == 0) fputs("unknown", out);
}

/* `kind` is Input, Output or Event. */
static void write_alias(FILE *out, const char *kind, const char *name, const json_t *schema)
{
    if (schema == NULL) return;
    fprintf(out, "\nexport type %sOf%s = ", kind, cr_bindings_spell(name).camel);
    if (cr_schema_has_format(schema, "bytes"))
        fputs("Text | Uint8Array", out);
    else
        write_type(out, schema);
    fputs(";\n", out);
}

static void write_reader(FILE *out, const char *kind, const char *name, const json_t *schema)
{
    if (schema == NULL) return;
    const struct cr_spelling spelt = cr_bindings_spell(name);
    write_alias(out, kind, name, schema);
    fprintf(out, "export const read%sOf%s = (data: Text = \"\") => %s as %sOf%s;\n", kind,
            spelt.camel, cr_schema_has_format(schema, "bytes") ? "data" : "decode(data)", kind,
            spelt.camel);
}

static void write_method(FILE *out, const char *name, const json_t *function)
{
    const struct cr_spelling spelt = cr_bindings_spell(name);
    const json_t *input = json_object_get(function, "input");
    const char *data = cr_schema_has_format(input, "bytes") ? "input" : "encode(input)";
    char parameter[32 + sizeof spelt.camel] = "";
    if (input != NULL)
        (void)snprintf(parameter, sizeof parameter, "input: InputOf%s", spelt.camel);
    else
        data = "\"\"";

    if (!json_is_true(json_object_get(function, "query"))) {
        fprintf(out,
                "\n  async call%s(key: Signer, %s%soptions: Options = {}) {\n"
                "    return this.client.call(key, this.id, \"%s\", { ...options, input: %s });\n",
                spelt.camel, parameter, input != NULL ? ", " : "", name, data);
    } else if (json_object_get(function, "output") != NULL) {
        fprintf(
            out,
            "\n  async query%s(%s) {\n"
            "    return readOutputOf%s((await this.client.query(this.id, \"%s\", %s)).output);\n",
            spelt.camel, parameter, spelt.camel, name, data);
    } else {
        fprintf(out,
                "\n  async query%s(%s) {\n"
                "    await this.client.query(this.id, \"%s\", %s);\n",
                spelt.camel, parameter, name, data);
    }
    fputs("  }\n", out);
}

void cr_bindings_typescript(FILE *out, const json_t *interface)
{
    const char *name;
    json_t *item, *functions = json_object_get(interface, "functions");
    fputs(cr_typescript_prelude, out);
    json_object_foreach(functions, name, item)
    {
        write_alias(out, "Input", name, json_object_get(item, "input"));
        write_reader(out, "Output", name, json_object_get(item, "output"));
    }
    json_object_foreach(json_object_get(interface, "events"), name, item)
    {
        write_reader(out, "Event", name, item);
    }
    fputs("\nexport class Contract {\n"
          "  readonly client: Client;\n"
          "  readonly id: string;\n"
          "\n"
          "  constructor(client: Client, id: string) {\n"
          "    this.client = client;\n"
          "    this.id = id;\n"
          "  }\n",
          out);
    json_object_foreach(functions, name, item)
    {
        if (cr_interface_is_callable(name)) write_method(out, name, item);
    }
    fputs("}\n", out);
}
