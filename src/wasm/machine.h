/* SPDX-License-Identifier: Apache-2.0 */
/* machine.h: the state of running instances. Pages, frames and slots are each one stack that all
 * instances share. Only the top instance runs, so only its memory can grow. */
#ifndef CR_WASM_MACHINE_H
#define CR_WASM_MACHINE_H

#include "wasm/module.h"

struct cr_wasm_linear_memory {
    uint8_t *bytes; /* never NULL */
    uint64_t count;
};

struct cr_wasm_instance {
    const struct cr_wasm_module *module;
    void *context;
    struct cr_wasm_linear_memory memory;
    uint64_t *globals;
    uint32_t trapped_function;
    bool is_ready; /* it has its memory and globals, and no function of it is running */
};

struct cr_wasm_frame {
    const struct cr_wasm_word *caller_next; /* NULL: the host has called */
    uint64_t *caller_slots;
    uint32_t function;
    uint32_t slots_count;
};

struct cr_wasm_machine {
    struct cr_wasm_limits limits;
    uint64_t fuel;
    struct cr_wasm_instance *instances;
    struct cr_wasm_frame *frames;
    uint64_t *slots, *globals;
    uint8_t *pages;
    uint32_t instances_count, frames_count, pages_count;
    /* The agreed sum over all frames. Fewer are in use, because the parameters of a frame are the
     * operands of its caller. */
    uint32_t slots_count;
};

static inline struct cr_wasm_instance *top_instance(const struct cr_wasm_machine *machine)
{
    CR_ASSERT(machine->instances_count > 0);
    return &machine->instances[machine->instances_count - 1];
}

/* The only check of addresses: for instructions, data segments and host functions. */
static inline bool in_bounds(struct cr_wasm_linear_memory memory, uint64_t address, uint64_t count)
{
    return count <= memory.count && address <= memory.count - count;
}

/* Pays for pages, and appends them to the memory of the top instance, zeroed. */
CR_MUST_CHECK enum cr_wasm_trap cr_wasm_add_pages(struct cr_wasm_machine *machine, uint32_t count);

/* Calls an imported function of the top instance. */
CR_MUST_CHECK enum cr_wasm_trap cr_wasm_call_host(struct cr_wasm_machine *machine,
                                                  uint32_t function, uint64_t *values);
/* Runs a function that the top instance defines. */
CR_MUST_CHECK enum cr_wasm_trap cr_wasm_interpret(struct cr_wasm_machine *machine,
                                                  uint32_t function, uint64_t *values);
/* Clears the upper half of each i32 and f32 that comes from the host. */
void cr_wasm_narrow(uint64_t *values, const uint8_t *types, uint32_t count);

/* Computes an instruction on floats. `*a` is its first operand and receives the result. */
CR_MUST_CHECK enum cr_wasm_trap cr_wasm_float(uint32_t opcode, uint64_t *a, uint64_t b);

#endif
