/* SPDX-License-Identifier: Apache-2.0 */
/* module.h: a loaded module, as the loader writes it and the interpreter reads it.
 *
 * In this layer, § cites the WebAssembly Core Specification, release 2.0. */
#ifndef CR_WASM_MODULE_H
#define CR_WASM_MODULE_H

#include "wasm/opcodes.h"
#include "wasm/wasm.h"

/* Agreed prices (docs/spec/wasm.md#fuel). */
enum {
    FUEL_PLAIN = 2, /* in a random order, each one is a mispredicted jump */
    FUEL_LOCAL = 1,
    FUEL_BRANCH = 4,
    FUEL_DIVISION = 4,
    FUEL_ACCESS = 4,
    FUEL_FAR_LOAD = 16, /* from a memory that may outgrow the processor's cache */
    FUEL_BR_TABLE = 16,
    FUEL_CALL = 16,
    FUEL_FLOAT = 16,
    FUEL_BULK = 16, /* memory.grow, memory.copy, memory.fill, a data segment */
    FUEL_PAGE = 2048,
    BULK_BYTES_PER_FUEL = 16,
    NEAR_PAGES_MAX = 8,
};

enum { TYPE_I32 = 0x7f, TYPE_I64 = 0x7e, TYPE_F32 = 0x7d, TYPE_F64 = 0x7c }; /* §5.3.1 */
enum { KIND_FUNCTION, KIND_TABLE, KIND_MEMORY, KIND_GLOBAL };                /* §5.5.5, §5.5.10 */

#define NO_FUNCTION UINT32_MAX

/* A unit of translated code. Validation knows the height of the operand stack at each instruction,
 * so a word names the slot of its first operand, and the interpreter needs no stack pointer. A
 * frame has a slot of 64 bits for each parameter, local and operand, in this order. The upper half
 * of an i32 or f32 is zero.
 *
 *   op                  count         value           is followed by
 *   STRETCH                           its fuel
 *   IF, BR, BR_IF       values moved                  a TARGET
 *   BR_TABLE            values moved  last target     value + 1 TARGETs
 *   TARGET                            a STRETCH       (`slot` receives the moved values)
 *   RETURN              results
 *   CALL, CALL_HOST                   function
 *   CALL_INDIRECT       parameters    type
 *   LOCAL_, GLOBAL_...                index
 *   loads, stores                     offset
 *   I32_CONST                         bits
 *   I64_CONST                         lower half      a word with the upper half
 *   FLOAT               operands      opcode
 *
 * A function begins with a STRETCH, and one follows the TARGET of IF and BR_IF. */
struct cr_wasm_word {
    uint8_t op;
    uint8_t count;
    uint16_t slot;
    uint32_t value;
};

struct cr_wasm_type {
    const uint8_t *parameters, *results;
    uint8_t parameters_count, results_count;
};

struct cr_wasm_function {
    const struct cr_wasm_type *type;
    uint32_t entry;  /* its first word; if it is imported, its place in the environment */
    uint16_t locals; /* without the parameters */
    uint16_t slots;  /* of its frame */
};

struct cr_wasm_global {
    uint64_t initial;
    uint8_t type;
    bool is_mutable;
};

struct cr_wasm_name {
    const uint8_t *bytes;
    uint32_t count;
};

/* An export of any kind. */
struct cr_wasm_symbol {
    struct cr_wasm_name name;
    uint32_t index;
    uint8_t kind;
};

struct cr_wasm_segment {
    const uint8_t *bytes;
    uint32_t count, address;
};

struct cr_wasm_module {
    const struct cr_wasm_import *host;
    const struct cr_wasm_type *types;
    struct cr_wasm_function *functions; /* the imported ones first */
    const struct cr_wasm_global *globals;
    const struct cr_wasm_segment *segments;
    const struct cr_wasm_word *words;
    uint32_t *table; /* no instruction of Lime1 writes to it, so instances share it */
    struct cr_wasm_symbol *symbols;
    uint16_t *symbols_by_name;
    uint32_t types_count, functions_count, imports_count, globals_count, segments_count;
    uint32_t table_count, symbols_count;
    uint32_t pages, pages_max;
    uint32_t start;
    bool has_table, has_memory;
    size_t bytes;
};

static inline bool cr_wasm_same_types(const uint8_t *a, size_t a_count, const uint8_t *b,
                                      size_t b_count)
{
    return a_count == b_count && (a_count == 0 || memcmp(a, b, a_count) == 0);
}

/* NULL: nothing is exported under this name. */
const struct cr_wasm_symbol *cr_wasm_find_symbol(const struct cr_wasm_module *module,
                                                 struct cr_wasm_name name);
/* Appends to `symbols`, which has room. False: the name is taken. */
bool cr_wasm_add_symbol(struct cr_wasm_module *module, const struct cr_wasm_symbol *symbol);

#endif
