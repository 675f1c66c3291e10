/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract check */
#include "cli/contract/module.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/contract/cost.h"
#include "cli/contract/interface_checks.h"
#include "ledger/contracts/runner.h"
#include "os/protocol.h"
#include "wire/op_form.h"

static int read_file(const char *path, uint8_t bytes[CR_MODULE_BYTES_MAX], size_t *count)
{
    FILE *file = fopen(path, "rbe");
    *count = file != NULL ? fread(bytes, 1, CR_MODULE_BYTES_MAX, file) : 0;
    const int number = errno;
    const bool is_read = file != NULL && !ferror(file);
    const bool has_more = is_read && fgetc(file) != EOF;
    if (file != NULL) (void)fclose(file);
    if (!is_read)
        return cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", path,
                           strerror(number));
    if (has_more) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "%s: bad-module: it has more than %d bytes. Optimise for size, and leave "
            "out debug information: -Os -Wl,--strip-debug for clang; --release with "
            "strip = \"debuginfo\" for cargo",
            path, CR_MODULE_BYTES_MAX);
    }
    return CR_EXIT_OK;
}

static int report_refusal(const char *path, const struct cr_wasm_refusal *refusal)
{
    char name[96] = "";
    if (refusal->name_bytes > 0)
        (void)snprintf(name, sizeof name, " (%.*s)", (int)cr_min(refusal->name_bytes, 80),
                       (const char *)refusal->name);
    return cr_cli_fail(CR_EXIT_USAGE, "%s: bad-module: at byte 0x%x%s: %s%s%s", path,
                       refusal->offset, name, refusal->reason, refusal->advice ? "; " : "",
                       refusal->advice ? refusal->advice : "");
}

static void *allocate_for(size_t count)
{
    return aligned_alloc(64, (cr_wasm_load_bytes(&cr_wasm_contract_limits, count) + 63) / 64 * 64);
}

uint32_t cr_cli_module_protocol(const uint8_t *bytes, size_t count)
{
    void *memory = allocate_for(count);
    uint32_t found = 0, next = CR_PROTOCOL_3;
    while (memory != NULL && found == 0 && cr_protocol_is_known(next, CR_PROTOCOL_NEWEST)) {
        const struct cr_wasm_environment environment = cr_contract_environment(next);
        struct cr_wasm_refusal refusal;
        if (cr_wasm_load(&environment, bytes, count, memory, &refusal) != NULL) found = next;
        next = cr_protocol_after(next);
    }
    free(memory);
    return found;
}

/* Appends the exports that the ledger can run. */
static void list_functions(const struct cr_wasm_module *module, json_t *names)
{
    struct cr_wasm_export export;
    for (uint32_t i = 0; cr_wasm_export_at(module, i, &export); i++) {
        json_t *name = cr_json_bytes(export.name, export.name_bytes);
        if (export.parameters + export.results == 0 && cr_label_ok(export.name, export.name_bytes))
            (void)json_array_append(names, name);
        json_decref(name);
    }
}

/* `functions` may be NULL. */
static int load(const char *path, uint8_t bytes[CR_MODULE_BYTES_MAX], size_t *count,
                json_t *functions)
{
    int code = read_file(path, bytes, count);
    if (code != CR_EXIT_OK) return code;
    const struct cr_wasm_environment environment = cr_contract_environment(cr_newest_protocol());
    void *memory = allocate_for(*count);
    if (memory == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    struct cr_wasm_refusal refusal;
    const struct cr_wasm_module *module =
        cr_wasm_load(&environment, bytes, *count, memory, &refusal);
    if (module == NULL)
        code = report_refusal(path, &refusal);
    else if (functions != NULL)
        list_functions(module, functions);
    free(memory);
    return code;
}

json_t *cr_cli_module_functions(const uint8_t *bytes, size_t count)
{
    const struct cr_wasm_environment environment = cr_contract_environment(cr_newest_protocol());
    if (count > CR_MODULE_BYTES_MAX) return NULL;
    void *memory = allocate_for(count);
    CR_ASSERT(memory != NULL);
    struct cr_wasm_refusal refusal;
    const struct cr_wasm_module *module =
        cr_wasm_load(&environment, bytes, count, memory, &refusal);
    json_t *functions = module != NULL ? json_array() : NULL;
    if (module != NULL) list_functions(module, functions);
    free(memory);
    return functions;
}

int cr_cli_module_load(const char *path, uint8_t bytes[CR_MODULE_BYTES_MAX], size_t *count)
{
    return load(path, bytes, count, NULL);
}

static void print_module(const json_t *module)
{
    const json_t *functions = json_object_get(module, "functions");
    printf("code       %s\n", json_string_value(json_object_get(module, "code")));
    printf("bytes      %lld\n", json_integer_value(json_object_get(module, "bytes")));
    const json_int_t needed = json_integer_value(json_object_get(module, "protocol"));
    if (cr_protocol_has((uint32_t)needed, CR_FEATURE_CONTRACT_FACTS))
        printf("needs      protocol %lld\n", needed);
    printf("functions ");
    for (size_t i = 0; i < json_array_size(functions); i++)
        printf(" %s", json_string_value(json_array_get(functions, i)));
    puts(json_array_size(functions) > 0 ? "" : " none: export one without parameters and results");
    cr_cli_cost_print(module);
}

static int run_check(const struct cr_command *command, int words, char **word)
{
    static uint8_t bytes[CR_MODULE_BYTES_MAX];
    bool json = false;
    struct cr_words rest;
    const struct cr_option list[] = {CR_OPT_JSON(&json)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &rest);
    if (code >= 0) return code;

    size_t count;
    json_t *functions = json_array();
    code = load(rest.list[0], bytes, &count, functions);
    if (code == CR_EXIT_OK) code = cr_interface_check_module(rest.list[0], bytes, count, functions);
    if (code == CR_EXIT_OK) {
        const struct cr_hash hash = cr_hash_of(bytes, count);
        json_t *module = json_pack("{s:o,s:I,s:O}", "code", cr_json_id(&hash), "bytes",
                                   (json_int_t)count, "functions", functions);
        json_object_set_new(module, "protocol", json_integer(cr_cli_module_protocol(bytes, count)));
        cr_cli_cost_add(module, bytes, count);
        if (json)
            cr_cli_print_json(json_incref(module));
        else
            print_module(module);
        json_decref(module);
    }
    json_decref(functions);
    return code;
}

const struct cr_command cr_contract_check_commands[] = {
    {"contract check", "FILE", run_check,
     "Validate a module as the ledger would, and print its code hash and functions",
     "  $ creto contract check escrow/escrow.wasm\n\n"
     "  The command works offline. It lists the exports without parameters and results, and the\n"
     "  largest functions. It also prints the fuel that each call pays for the module's size, and\n"
     "  the resulting limit of calls per second in protocol 3 with the default budget.\n",
     NULL},
    {0},
};
