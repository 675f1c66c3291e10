/* SPDX-License-Identifier: Apache-2.0 */
/* machine.c: fuel, pages, and the calls of host functions. */
#include "wasm/machine.h"

struct cr_wasm_machine *cr_wasm_machine_init(struct cr_arena *arena,
                                             const struct cr_wasm_limits *limits)
{
    struct cr_wasm_machine *machine = cr_arena_take(arena, 1, sizeof *machine);
    struct cr_wasm_machine parts = {.limits = *limits};
    parts.instances = cr_arena_take_raw(arena, limits->instances, sizeof *parts.instances);
    parts.frames = cr_arena_take_raw(arena, limits->frames, sizeof *parts.frames);
    parts.globals = cr_arena_take_raw(arena, (size_t)limits->instances * limits->globals,
                                      sizeof *parts.globals);
    parts.slots = cr_arena_take_raw(arena, limits->slots, sizeof *parts.slots);
    parts.pages = cr_arena_take_raw(arena, limits->pages, CR_WASM_PAGE_BYTES);
    if (machine) *machine = parts;
    return machine;
}

void cr_wasm_set_fuel(struct cr_wasm_machine *machine, uint64_t fuel)
{
    CR_ASSERT(machine->instances_count == 0);
    machine->fuel = fuel;
}

uint64_t cr_wasm_fuel(const struct cr_wasm_machine *machine)
{
    return machine->fuel;
}

bool cr_wasm_pay(struct cr_wasm_machine *machine, uint64_t fuel)
{
    const bool suffices = fuel <= machine->fuel;
    machine->fuel = suffices ? machine->fuel - fuel : 0;
    return suffices;
}

uint8_t *cr_wasm_memory(struct cr_wasm_machine *machine, uint64_t address, uint64_t count)
{
    const struct cr_wasm_linear_memory memory = top_instance(machine)->memory;
    return in_bounds(memory, address, count) ? memory.bytes + address : NULL;
}

enum cr_wasm_trap cr_wasm_add_pages(struct cr_wasm_machine *machine, uint32_t count)
{
    struct cr_wasm_linear_memory *memory = &top_instance(machine)->memory;
    if (count > machine->limits.pages - machine->pages_count) return CR_WASM_TOO_MANY_PAGES;
    if (!cr_wasm_pay(machine, (uint64_t)count * FUEL_PAGE)) return CR_WASM_OUT_OF_FUEL;
    uint8_t *added = machine->pages + (size_t)machine->pages_count * CR_WASM_PAGE_BYTES;
    CR_ASSERT(added == memory->bytes + memory->count);
    memset(added, 0, (size_t)count * CR_WASM_PAGE_BYTES);
    memory->count += (uint64_t)count * CR_WASM_PAGE_BYTES;
    machine->pages_count += count;
    return CR_WASM_OK;
}

void cr_wasm_narrow(uint64_t *values, const uint8_t *types, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (types[i] == TYPE_I32 || types[i] == TYPE_F32) values[i] = (uint32_t)values[i];
}

enum cr_wasm_trap cr_wasm_call_host(struct cr_wasm_machine *machine, uint32_t function,
                                    uint64_t *values)
{
    const struct cr_wasm_instance *instance = top_instance(machine);
    const struct cr_wasm_module *module = instance->module;
    CR_ASSERT(function < module->imports_count);
    const struct cr_wasm_function *import = &module->functions[function];
    const enum cr_wasm_trap trap =
        module->host[import->entry].call(instance->context, machine, values);
    CR_ASSERT(top_instance(machine) == instance);
    if (trap == CR_WASM_OK)
        cr_wasm_narrow(values, import->type->results, import->type->results_count);
    return trap;
}
