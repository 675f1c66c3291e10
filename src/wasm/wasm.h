/* SPDX-License-Identifier: Apache-2.0 */
/* wasm.h: loads and runs WebAssembly modules of the feature set Lime1, with fuel
 * (docs/spec/wasm.md).
 *
 * The same module, host functions and fuel give the same result on every machine. No module reaches
 * an assertion. Pure: the caller supplies all memory. A loaded module is never written again, so
 * threads may share it; a machine belongs to one thread. */
#ifndef CR_WASM_WASM_H
#define CR_WASM_WASM_H

#include "base/arena.h"

enum { CR_WASM_PAGE_BYTES = 64 * 1024 };
/* A longer module is refused, so that offsets and the fuel of a stretch have 32 bits. */
enum { CR_WASM_CODE_BYTES_MAX = 1 << 24 };

struct cr_wasm_limits {
    /* Of a module. More is refused when it is loaded. */
    uint32_t parameters, results, exports, globals, table_elements;
    uint32_t locals, operands, blocks; /* in one function; parameters count as locals */
    /* Of all running instances together. More is a trap. A module that begins with more pages could
     * never run, and is refused. */
    uint32_t pages, frames, slots;
    uint32_t instances; /* the host must not exceed it */
};
/* Those of contracts. Conformance tests need wider ones. */
extern const struct cr_wasm_limits cr_wasm_contract_limits;

/* Why a run has ended. Stable numbers: traces contain them. */
enum cr_wasm_trap {
    CR_WASM_OK = 0,
    CR_WASM_UNREACHABLE = 1,
    CR_WASM_OUT_OF_BOUNDS = 2,
    CR_WASM_DIVISION_BY_ZERO = 3,
    CR_WASM_INTEGER_OVERFLOW = 4,
    CR_WASM_INVALID_CONVERSION = 5,
    CR_WASM_BAD_INDIRECT_CALL = 6,
    CR_WASM_STACK_EXHAUSTED = 7,
    CR_WASM_TOO_MANY_PAGES = 8,
    CR_WASM_OUT_OF_FUEL = 9,
    CR_WASM_STOPPED = 10, /* by a host function, which keeps its reason to itself */
};

struct cr_wasm_machine;
struct cr_wasm_module;

/* ---- host functions ---- */

/* `values` has the arguments, and receives the results. An i32 is zero-extended. Any return value
 * but CR_WASM_OK ends the run with that trap. A host function may run another instance, but
 * must not invoke its own. */
typedef enum cr_wasm_trap cr_wasm_host_call(void *context, struct cr_wasm_machine *machine,
                                            uint64_t *values);

struct cr_wasm_import {
    const char *module, *name;
    const char *signature; /* "iI:i": parameters, then results; i32 i, i64 I, f32 f, f64 F */
    cr_wasm_host_call *call;
};

/* What a module may use. Borrowed by the modules that are loaded with it. */
struct cr_wasm_environment {
    const struct cr_wasm_limits *limits;
    const struct cr_wasm_import *imports;
    uint32_t imports_count;
};

/* ---- loading ---- */

/* Why a module was refused. It is for people, and not agreed. */
struct cr_wasm_refusal {
    const char *reason; /* a static text */
    const char *advice; /* such as the compiler option that helps; may be NULL */
    uint32_t offset;    /* in the module */
    /* The import or export in question: a view of the module, with any bytes. May be empty. */
    const uint8_t *name;
    uint32_t name_bytes;
};

/* Memory that suffices to load any module of this length. It is 16 times the length, and for
 * contracts less than 70 KiB more. */
size_t cr_wasm_load_bytes(const struct cr_wasm_limits *limits, size_t code_bytes);
/* Validates and translates, in linear time. `memory` has cr_wasm_load_bytes, is aligned to 64 and
 * may hold anything. The module lies at its beginning, cannot be moved, and does not refer to
 * `code`. NULL: refused. */
const struct cr_wasm_module *cr_wasm_load(const struct cr_wasm_environment *environment,
                                          const uint8_t *code, size_t code_bytes, void *memory,
                                          struct cr_wasm_refusal *refusal);
/* How much of that memory the module keeps. */
size_t cr_wasm_module_bytes(const struct cr_wasm_module *module);

struct cr_wasm_export {
    const uint8_t *name; /* a view of the loaded module */
    uint32_t name_bytes;
    uint32_t function; /* its index */
    uint32_t parameters, results;
};
/* Exported functions, by name or from number 0 on. False: there is none. */
bool cr_wasm_find_export(const struct cr_wasm_module *module, const uint8_t *name,
                         size_t name_bytes, struct cr_wasm_export *out);
bool cr_wasm_export_at(const struct cr_wasm_module *module, uint32_t number,
                       struct cr_wasm_export *out);
/* The name that the custom section "name" of any bytes gives to a function: a view of `code`, with
 * any bytes. NULL: it has none. */
const uint8_t *cr_wasm_function_name(const uint8_t *code, size_t code_bytes, uint32_t function,
                                     uint32_t *name_bytes);

struct cr_wasm_size {
    uint32_t function; /* its index */
    uint32_t bytes;    /* of its body */
};
/* Writes up to `room` functions, the largest first, and returns their count. `code` may be any
 * bytes, but the result has a meaning only for a module that loads. */
size_t cr_wasm_largest_functions(const uint8_t *code, size_t code_bytes, struct cr_wasm_size *out,
                                 size_t room);

/* ---- running ---- */

/* NULL when the arena only measures. Memory is touched only when it is used. */
struct cr_wasm_machine *cr_wasm_machine_init(struct cr_arena *arena,
                                             const struct cr_wasm_limits *limits);
/* Only while there is no instance. */
void cr_wasm_set_fuel(struct cr_wasm_machine *machine, uint64_t fuel);
/* What is left. Running out makes it 0; any other trap leaves it as it was. */
uint64_t cr_wasm_fuel(const struct cr_wasm_machine *machine);

/* Instances form a stack, and the following calls work on its top.
 *
 * Makes a new instance: pays for its pages and data segments, and runs its start function.
 * `context` goes to its host functions. Call cr_wasm_leave afterwards, also after a trap. */
CR_MUST_CHECK enum cr_wasm_trap cr_wasm_enter(struct cr_wasm_machine *machine,
                                              const struct cr_wasm_module *module, void *context);
/* Runs a function. `values` is as for a host function, and may be NULL if there are none. */
CR_MUST_CHECK enum cr_wasm_trap cr_wasm_invoke(struct cr_wasm_machine *machine, uint32_t function,
                                               uint64_t *values);
void cr_wasm_leave(struct cr_wasm_machine *machine);
/* After a trap and before cr_wasm_leave: the index of the function of the module that ran, or that
 * called the host. UINT32_MAX: none. */
uint32_t cr_wasm_trapped_function(const struct cr_wasm_machine *machine);

/* False: the fuel did not suffice, and is 0 now. */
CR_MUST_CHECK bool cr_wasm_pay(struct cr_wasm_machine *machine, uint64_t fuel);
/* `count` bytes of the memory of the instance. NULL: they are out of bounds; without a memory only
 * 0 bytes at 0 are not. The view is valid until cr_wasm_leave, also while other instances run. */
uint8_t *cr_wasm_memory(struct cr_wasm_machine *machine, uint64_t address, uint64_t count);

/* Whether floats of this build, processor and thread behave as the engine needs. */
bool cr_wasm_self_test(void);

#endif
