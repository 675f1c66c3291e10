/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the tables of operations, actions, traps, results and settings for the libraries in
 * clients/. tests/e2e/operations.sh sends every operation through a node, and so checks the tables
 * against the decoder. */
#include "base/testing/golden.h"

#include "ledger/governance/settings.h"
#include "ledger/ledger.h"
#include "json/op.h"

#define NOTICE "Written by `make golden`, from src/json/libraries_golden_test.c. Do not edit."
#define LEGEND "The first bytes, then the members with their kinds. A member with ? is optional."

/* The types below CR_OP_CHECK have their own decoders in wire/tx.c, and never change. */
static const char *const first_operations[][2] = {
    {"register", "01 algorithm:algorithm key:hex"},
    {"transfer", "02 to:id amount:number"},
    {"put", "03 key:text value:value"},
    {"delete", "04 key:text"},
    {"evidence", "05 hex:evidence"},
    {"validator-add", "0601 stake:number profile:newcomer"},
    {"validator-stake", "0602 stake:number validator:id"},
    {"validator-standby", "0603 stake:number validator:id"},
};

static const char *kind_name(const struct cr_field *field)
{
    switch (field->kind) {
    case CR_FIELD_TO:
    case CR_FIELD_OTHER:
    case CR_FIELD_OWNER: return "id";
    case CR_FIELD_LABEL: return "label";
    case CR_FIELD_MODULE: return "module";
    case CR_FIELD_FUEL:
    case CR_FIELD_AMOUNT:
    case CR_FIELD_NUMBER_0:
    case CR_FIELD_NUMBER_1: return field->may_stay ? "limit" : "number";
    case CR_FIELD_FLAG_0:
    case CR_FIELD_FLAG_1: return "flag";
    case CR_FIELD_NAME: return "text";
    case CR_FIELD_VALUE: return "data";
    case CR_FIELD_PUBLIC_KEY: return "key";
    case CR_FIELD_MEMBERS: return "members";
    case CR_FIELD_PROFILE: return "profile";
    case CR_FIELD_SETTINGS: return "settings";
    case CR_FIELD_SALT:
    case CR_FIELD_PROPOSAL:
    case CR_FIELD_PROOF: return "hex";
    }
    CR_UNREACHABLE();
}

/* Both languages write the rows of a table in the same way. */
static void print_first_operation(FILE *out, const char *indent, size_t index)
{
    const char *const *row = first_operations[index];
    fprintf(out, "%s\"%s\": \"%s\",\n", indent, row[0], row[1]);
}

static void print_forms(FILE *out, const char *indent, bool of_actions)
{
    for (uint32_t type = CR_OP_CHECK; type <= UINT8_MAX; type++) {
        const struct cr_op_form *form = cr_op_form_find((enum cr_op_type)type);
        if (form == NULL || cr_op_is_only_action(form->type) != of_actions) continue;
        fprintf(out, "%s\"%s\": \"%02x", indent, form->name, type);
        for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
            const char mark = field->is_optional || field->may_stay ? '?' : ':';
            fprintf(out, " %s%c%s", field->name, mark, kind_name(field));
        }
        fputs("\",\n", out);
    }
}

static void print_operations(FILE *out, const char *indent)
{
    for (size_t i = 0; i < CR_COUNT_OF(first_operations); i++)
        print_first_operation(out, indent, i);
    print_forms(out, indent, false);
}

/* What a trace can have. The first operations are in the order of their types, from 1. */
static void print_actions(FILE *out, const char *indent)
{
    for (size_t type = CR_OP_TRANSFER; type <= CR_OP_DELETE; type++)
        print_first_operation(out, indent, type - 1);
    print_forms(out, indent, true);
}

static void print_runs(FILE *out)
{
    const char *separator = "";
    for (enum cr_op_type type = CR_OP_CHECK; type <= CR_OP_START; type++) {
        if (!cr_op_runs_code(type)) continue;
        fprintf(out, "%s\"%s\"", separator, cr_op_form_find(type)->name);
        separator = ", ";
    }
}

static void print_traps(FILE *out, const char *indent)
{
    for (uint32_t reason = 0; reason <= UINT8_MAX; reason++) {
        const char *label = cr_trap_label(reason), *text = cr_trap_text(reason);
        if (label != NULL) fprintf(out, "%s%u: [\"%s\", \"%s\"],\n", indent, reason, label, text);
    }
}

static void print_results(FILE *out, const char *indent)
{
    for (uint32_t code = 0; code < CR_RESULTS_END; code++) {
        const char *label = cr_result_label((enum cr_result)code);
        if (label != NULL) fprintf(out, "%s%u: \"%s\",\n", indent, code, label);
    }
}

static void print_settings(FILE *out, const char *indent)
{
    const struct cr_setting *setting;
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++)
        fprintf(out, "%s%u: \"%s\",\n", indent, setting->id, setting->name);
}

static void print_typescript(FILE *out)
{
    fputs("// SPDX-License-Identifier: Apache-2.0\n// " NOTICE "\n\n// " LEGEND "\n"
          "// biome-ignore format: generated\nexport const OPERATIONS = {\n",
          out);
    print_operations(out, "  ");
    fputs("};\n\n// biome-ignore format: generated\nexport const ACTIONS = {\n", out);
    print_actions(out, "  ");
    fputs("};\n\n// biome-ignore format: generated\n"
          "export const TRAPS: Record<number, [label: string, text: string]> = {\n",
          out);
    print_traps(out, "  ");
    fputs("};\n\nexport const RESULTS: Record<number, string> = {\n", out);
    print_results(out, "  ");
    fputs("};\n\nexport const SETTINGS: Record<number, string> = {\n", out);
    print_settings(out, "  ");
    fputs("};\n\nexport const RUNS_CODE = [", out);
    print_runs(out);
    fputs("];\n", out);
}

static void print_python(FILE *out)
{
    fputs("# SPDX-License-Identifier: Apache-2.0\n# " NOTICE "\n\n# " LEGEND "\n"
          "OPERATIONS: dict[str, str] = {\n",
          out);
    print_operations(out, "    ");
    fputs("}\n\nACTIONS: dict[str, str] = {\n", out);
    print_actions(out, "    ");
    fputs("}\n\nTRAPS: dict[int, list[str]] = {\n", out);
    print_traps(out, "    ");
    fputs("}\n\nRESULTS: dict[int, str] = {\n", out);
    print_results(out, "    ");
    fputs("}\n\nSETTINGS: dict[int, str] = {\n", out);
    print_settings(out, "    ");
    fputs("}\n\nRUNS_CODE: list[str] = [", out);
    print_runs(out);
    fputs("]\n", out);
}

static void the_tables_of_the_libraries_are_current(void **state)
{
    (void)state;
    golden_expect_printed("clients/js/src/tables.ts", print_typescript);
    golden_expect_printed("clients/python/creto/_tables.py", print_python);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_tables_of_the_libraries_are_current)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
