/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "wasm/machine.h"
#include "wasm/testing.h"

enum { FUEL = 20000, EXPORTS_MAX = 4, PAGES = 3, SLOTS = 2048, INSTANCES = 2 };

/* Small, so that a short run reaches them. */
static const struct cr_wasm_limits limits = {
    .parameters = 32,
    .results = 16,
    .exports = 256,
    .globals = 256,
    .table_elements = 4096,
    .locals = 1024,
    .operands = 1024,
    .blocks = 1024,
    .pages = PAGES,
    .frames = 64,
    .slots = SLOTS,
    .instances = INSTANCES,
};

struct run {
    const struct cr_wasm_module *module;
    uint64_t digest; /* of all results and traps */
};

static void note(struct run *run, uint64_t value)
{
    run->digest = (run->digest ^ value) * UINT64_C(0x100000001b3) + 1;
}

/* The caller leaves the instance. */
static enum cr_wasm_trap run_exports(struct cr_wasm_machine *machine, struct run *run)
{
    enum cr_wasm_trap trap = cr_wasm_enter(machine, run->module, run);
    if (trap != CR_WASM_OK) return trap;
    struct cr_wasm_export export;
    for (uint32_t i = 0; i < EXPORTS_MAX && cr_wasm_export_at(run->module, i, &export); i++) {
        uint64_t values[32] = {i, UINT64_MAX, 7};
        trap = cr_wasm_invoke(machine, export.function, values);
        note(run, trap);
        note(run, cr_wasm_trapped_function(machine));
        for (uint32_t j = 0; trap == CR_WASM_OK && j < export.results; j++)
            note(run, values[j]);
    }
    return trap;
}

/* Writes to the memory, or runs another instance of the module. */
static enum cr_wasm_trap mix(void *context, struct cr_wasm_machine *machine, uint64_t *values)
{
    if (!cr_wasm_pay(machine, 50)) return CR_WASM_OUT_OF_FUEL;
    uint8_t *view = cr_wasm_memory(machine, values[0], values[1]);
    if (view) memset(view, 1, values[1]);
    if (view || machine->instances_count == INSTANCES) return CR_WASM_OK;
    const enum cr_wasm_trap trap = run_exports(machine, context);
    cr_wasm_leave(machine);
    return trap;
}

/* A module runs twice, on machines that hold different garbage. Results, fuel and memory are the
 * same, so it has read nothing but its own state. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_wasm_import imports[] = {{"test", "mix", "iI:i", mix}};
    static const struct cr_wasm_environment environment = {&limits, imports, 1};
    static struct cr_wasm_machine *machines[2];
    static void *memory;
    struct cr_wasm_refusal refusal;
    const struct cr_wasm_module *module =
        wasm_load(&environment, (struct wasm_bytes){bytes, bytes_count}, &memory, &refusal);
    if (!module) return 0;

    struct run runs[2] = {{module, 0}, {module, 0}};
    for (uint32_t i = 0; i < 2; i++) {
        if (!machines[i]) machines[i] = wasm_machine(&limits);
        const int garbage = i == 0 ? 0x5a : 0xff;
        memset(machines[i]->slots, garbage, SLOTS * sizeof(uint64_t));
        memset(machines[i]->globals, garbage, sizeof(uint64_t) * INSTANCES * limits.globals);
        memset(machines[i]->pages, garbage, (size_t)PAGES * CR_WASM_PAGE_BYTES);
        cr_wasm_set_fuel(machines[i], FUEL);
        note(&runs[i], run_exports(machines[i], &runs[i]));
        CR_ASSERT(cr_wasm_fuel(machines[i]) <= FUEL);
        note(&runs[i], cr_wasm_fuel(machines[i]));
    }
    const struct cr_wasm_linear_memory a = top_instance(machines[0])->memory;
    const struct cr_wasm_linear_memory b = top_instance(machines[1])->memory;
    CR_ASSERT(runs[0].digest == runs[1].digest);
    CR_ASSERT(a.count == b.count && memcmp(a.bytes, b.bytes, a.count) == 0);
    cr_wasm_leave(machines[0]);
    cr_wasm_leave(machines[1]);
    return 0;
}
