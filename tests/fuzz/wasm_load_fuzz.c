/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "wasm/testing.h"

static const struct cr_wasm_import imports[] = {{"test", "mix", "iI:i", NULL}};
static const struct cr_wasm_environment environment = {&cr_wasm_contract_limits, imports, 1};

static void check_view(const uint8_t *view, size_t count, struct wasm_bytes whole)
{
    CR_ASSERT(view >= whole.bytes && view + count <= whole.bytes + whole.count);
}

/* What the interpreter relies on. A sanitizer would not see an overrun inside a machine. */
static void check_function(const struct cr_wasm_module *module,
                           const struct cr_wasm_function *function)
{
    const uint32_t locals = function->type->parameters_count + (uint32_t)function->locals;
    const struct cr_wasm_word *word = &module->words[function->entry];
    uint32_t moved = 0, targets = 0;
    CR_ASSERT(word->op == OP_STRETCH);
    CR_ASSERT(locals + function->type->results_count <= function->slots);
    /* No word can run that lies behind all targets and a RETURN. */
    for (const struct cr_wasm_word *last = word;; word++) {
        CR_ASSERT(word->slot >= locals && word->slot <= function->slots);
        CR_ASSERT((word->op == OP_TARGET) == (targets > 0));
        if (word->op == OP_TARGET) {
            const struct cr_wasm_word *target = &module->words[word->value];
            CR_ASSERT(word->value >= function->entry && target->op == OP_STRETCH);
            CR_ASSERT(word->slot + moved <= function->slots);
            if (target > last) last = target;
            targets--;
        } else if (word->op == OP_IF || (word->op >= OP_BR && word->op <= OP_BR_TABLE)) {
            moved = word->count;
            targets = word->value + 1;
        }
        if (word->op == OP_LOCAL_GET || word->op == OP_LOCAL_SET) CR_ASSERT(word->value < locals);
        if (word->op == OP_CALL) CR_ASSERT(word->value < module->functions_count);
        if (word->op == OP_RETURN && word > last) return;
    }
}

/* A module is refused with a place in it, or its translation is consistent. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    const struct wasm_bytes code = {bytes, bytes_count};
    struct cr_wasm_refusal refusal = {0};
    void *memory = NULL;
    uint32_t name_bytes;
    const uint8_t *name = cr_wasm_function_name(bytes, bytes_count, 1, &name_bytes);
    if (name) check_view(name, name_bytes, code);
    struct cr_wasm_size sizes[2];
    if (cr_wasm_largest_functions(bytes, bytes_count, sizes, 2) == 2)
        CR_ASSERT(sizes[0].bytes >= sizes[1].bytes);

    const struct cr_wasm_module *module = wasm_load(&environment, code, &memory, &refusal);
    if (module) {
        const struct wasm_bytes kept = {memory, cr_wasm_module_bytes(module)};
        struct cr_wasm_export export, found;
        for (uint32_t i = 0; cr_wasm_export_at(module, i, &export); i++) {
            check_view(export.name, export.name_bytes, kept);
            CR_ASSERT(cr_wasm_find_export(module, export.name, export.name_bytes, &found));
            CR_ASSERT(found.function == export.function);
        }
        for (uint32_t i = module->imports_count; i < module->functions_count; i++)
            check_function(module, &module->functions[i]);
    } else {
        CR_ASSERT(refusal.reason != NULL && refusal.offset <= bytes_count);
        if (refusal.name_bytes > 0) check_view(refusal.name, refusal.name_bytes, code);
    }
    free(memory);
    return 0;
}
