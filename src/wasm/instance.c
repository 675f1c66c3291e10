/* SPDX-License-Identifier: Apache-2.0 */
/* instance.c: instantiation (§4.5.4) and invocation (§4.5.5). */
#include "wasm/machine.h"

static enum cr_wasm_trap copy_segments(struct cr_wasm_machine *machine,
                                       const struct cr_wasm_module *module)
{
    for (uint32_t i = 0; i < module->segments_count; i++) {
        const struct cr_wasm_segment *segment = &module->segments[i];
        if (!cr_wasm_pay(machine, FUEL_BULK + segment->count / BULK_BYTES_PER_FUEL))
            return CR_WASM_OUT_OF_FUEL;
        uint8_t *bytes = cr_wasm_memory(machine, segment->address, segment->count);
        CR_ASSERT(bytes != NULL); /* the loader refuses a segment that does not fit */
        memcpy(bytes, segment->bytes, segment->count);
    }
    return CR_WASM_OK;
}

enum cr_wasm_trap cr_wasm_enter(struct cr_wasm_machine *machine,
                                const struct cr_wasm_module *module, void *context)
{
    CR_ASSERT(machine->instances_count < machine->limits.instances);
    CR_ASSERT(module->globals_count <= machine->limits.globals);
    const size_t depth = machine->instances_count++;
    struct cr_wasm_instance *instance = &machine->instances[depth];
    *instance = (struct cr_wasm_instance){
        .module = module,
        .context = context,
        .memory = {.bytes = machine->pages + (size_t)machine->pages_count * CR_WASM_PAGE_BYTES},
        .globals = machine->globals + depth * machine->limits.globals,
        .trapped_function = NO_FUNCTION,
    };
    enum cr_wasm_trap trap = cr_wasm_add_pages(machine, module->pages);
    if (trap == CR_WASM_OK) trap = copy_segments(machine, module);
    if (trap != CR_WASM_OK) return trap;
    for (uint32_t i = 0; i < module->globals_count; i++)
        instance->globals[i] = module->globals[i].initial;
    instance->is_ready = true;
    return module->start == NO_FUNCTION ? CR_WASM_OK : cr_wasm_invoke(machine, module->start, NULL);
}

enum cr_wasm_trap cr_wasm_invoke(struct cr_wasm_machine *machine, uint32_t function,
                                 uint64_t *values)
{
    struct cr_wasm_instance *instance = top_instance(machine);
    const struct cr_wasm_module *module = instance->module;
    CR_ASSERT(instance->is_ready);
    CR_ASSERT(function < module->functions_count);
    const struct cr_wasm_type *type = module->functions[function].type;
    uint64_t none = 0;
    if (!values) {
        CR_ASSERT(type->parameters_count == 0 && type->results_count == 0);
        values = &none;
    }
    cr_wasm_narrow(values, type->parameters, type->parameters_count);
    instance->trapped_function = NO_FUNCTION;
    instance->is_ready = false;
    const enum cr_wasm_trap trap = function < module->imports_count
                                       ? cr_wasm_call_host(machine, function, values)
                                       : cr_wasm_interpret(machine, function, values);
    instance->is_ready = true;
    return trap;
}

void cr_wasm_leave(struct cr_wasm_machine *machine)
{
    machine->pages_count -= (uint32_t)(top_instance(machine)->memory.count / CR_WASM_PAGE_BYTES);
    if (--machine->instances_count > 0) return;
    CR_ASSERT(machine->pages_count == 0);
    CR_ASSERT(machine->frames_count == 0);
    CR_ASSERT(machine->slots_count == 0);
}

uint32_t cr_wasm_trapped_function(const struct cr_wasm_machine *machine)
{
    return top_instance(machine)->trapped_function;
}
