/* SPDX-License-Identifier: Apache-2.0 */
#include "patterns.h"

#include <stdio.h>

#include "base/prng.h"

enum { CODE_BYTES = 240000 }; /* nearly the limit for contracts */

#define GET(local) OP_LOCAL_GET, local
#define SET(local) OP_LOCAL_SET, local
#define SIXTEEN    "iiiiiiiiiiiiiiii"

static struct wasm_buffer setup, body;
static struct cr_prng prng;

static uint8_t below(uint32_t bound)
{
    return (uint8_t)cr_prng_below(&prng, bound);
}

/* `setup` runs once, and `body` for ever. There are four locals. */
static void export_loop(struct wasm_builder *b)
{
    wasm_put(&setup, WASM(OP_LOOP, WASM_VOID));
    wasm_put(&setup, wasm_view(&body));
    wasm_put(&setup, WASM(OP_BR, 0, OP_END, OP_UNREACHABLE));
    wasm_export(b, "run", wasm_function(b, ":", 4, wasm_view(&setup)));
    setup.count = body.count = 0;
}

static void export_body(struct wasm_builder *b, const char *signature)
{
    wasm_export(b, "run", wasm_function(b, signature, 0, wasm_view(&body)));
    body.count = 0;
}

/* ---- branches that the processor cannot predict ---- */

static void random_instructions(struct wasm_builder *b, uint32_t variant)
{
    static const uint8_t unary[] = {OP_I32_EQZ,    OP_I32_CLZ,       OP_I32_CTZ,
                                    OP_I32_POPCNT, OP_I32_EXTEND8_S, OP_I32_EXTEND16_S};
    wasm_put(&body, WASM(GET(0)));
    while (body.count < CODE_BYTES) {
        if (variant == 0 || below(2) == 0)
            wasm_put(&body, WASM(unary[below(sizeof unary)]));
        else
            wasm_put(&body, WASM(below(2) ? OP_LOCAL_GET : OP_I32_CONST, below(4),
                                 (uint8_t)(OP_I32_AND + below(8))));
    }
    wasm_put(&body, WASM(SET(0)));
    export_loop(b);
}

static void random_br_tables(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    while (body.count < CODE_BYTES) {
        wasm_repeat(&body, 4, WASM(OP_BLOCK, WASM_VOID));
        wasm_put(&body, WASM(OP_I32_CONST, below(4), OP_BR_TABLE, 3, 0, 1, 2, 3));
        wasm_repeat(&body, 4, WASM(OP_END, OP_BR, 0));
        body.count -= 2;
    }
    export_loop(b);
}

static void random_ifs(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    while (body.count < CODE_BYTES)
        wasm_put(&body, WASM(OP_I32_CONST, below(2), OP_IF, WASM_VOID, OP_ELSE, OP_END));
    export_loop(b);
}

/* ---- many values ---- */

static void wide_branches(struct wasm_builder *b, uint32_t count)
{
    const uint8_t type =
        (uint8_t)wasm_type(b, count == 16 ? SIXTEEN ":" SIXTEEN : SIXTEEN SIXTEEN ":");
    wasm_repeat(&body, count, WASM(GET(0)));
    wasm_put(&body, WASM(OP_LOOP, type, GET(0), OP_BR, 0, OP_END));
    export_loop(b);
}

static void wide_calls(struct wasm_builder *b, uint32_t is_indirect)
{
    const uint8_t type = (uint8_t)wasm_type(b, SIXTEEN ":" SIXTEEN);
    wasm_repeat(&body, 15, WASM(GET(0)));
    wasm_put(&body, WASM(GET(1)));
    wasm_function(b, SIXTEEN ":" SIXTEEN, 1, wasm_view(&body));
    wasm_table(b, 1);
    wasm_segment(b, WASM_ELEMENTS, 0, WASM(0));
    wasm_repeat(&body, 100,
                is_indirect ? WASM(GET(0), OP_CALL_INDIRECT, type, 0) : WASM(OP_CALL, 0));
    export_loop(b);
}

static void random_calls(struct wasm_builder *b, uint32_t variant)
{
    enum { FUNCTIONS = 12000 };
    (void)variant;
    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        wasm_function(b, ":", below(2), WASM(OP_NOP));
        wasm_put_op(&body, OP_CALL, (int64_t)cr_prng_below(&prng, FUNCTIONS));
    }
    export_loop(b);
}

/* ---- slow arithmetic ---- */

static void divisions(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    for (uint32_t i = 0; i < 100; i++) {
        wasm_put_op(&body, OP_I64_CONST, INT64_MIN + 1);
        wasm_put(&body, WASM(OP_I64_CONST, 3, OP_I64_DIV_S, OP_DROP));
    }
    export_loop(b);
}

static void subnormals(struct wasm_builder *b, uint32_t opcode)
{
    for (uint32_t i = 0; i < 100; i++) {
        wasm_put(&body, WASM(OP_F64_CONST, 1, 2, 3, 4, 5, 6, 0, 0));
        if (opcode != OP_F64_SQRT)
            wasm_put(&body, WASM(OP_F64_CONST, 1, 1, 1, 1, 1, 1, 0xf1, 0x3f));
        wasm_put(&body, WASM((uint8_t)opcode, OP_DROP));
    }
    export_loop(b);
}

/* ---- memory ---- */

/* Each line of the cache gets the address of another one, in one cycle. Then loads follow it. */
static void chase_pointers(struct wasm_builder *b, uint32_t pages)
{
    wasm_memory(b, pages, pages);
    wasm_put(&setup, WASM(OP_LOOP, WASM_VOID, GET(0), GET(0)));
    wasm_put_op(&setup, OP_I32_CONST, 1664525);
    wasm_put(&setup, WASM(OP_I32_MUL, OP_I32_CONST, 0x40, OP_I32_ADD));
    wasm_put_op(&setup, OP_I32_CONST, (int64_t)pages * CR_WASM_PAGE_BYTES - 1);
    wasm_put(&setup, WASM(OP_I32_AND, OP_LOCAL_TEE, 0, OP_I32_STORE, 0, 0, GET(0), OP_BR_IF, 0));
    wasm_put(&setup, WASM(OP_END));
    wasm_put(&body, WASM(GET(0)));
    wasm_repeat(&body, 200, WASM(OP_I32_LOAD, 0, 0));
    wasm_put(&body, WASM(SET(0)));
    export_loop(b);
}

/* Each store spans two pages of the processor. */
static void scatter_stores(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    wasm_memory(b, 64, 64);
    while (body.count < CODE_BYTES) {
        wasm_put(&body, WASM(GET(0), GET(0)));
        wasm_put(&body, WASM(OP_I32_STORE));
        wasm_put_op(&body, 0, (int64_t)(1 + cr_prng_below(&prng, 1023)) * 4096 - 2);
    }
    export_loop(b);
}

static void copy_memory(struct wasm_builder *b, uint32_t bytes)
{
    wasm_memory(b, 64, 64);
    while (body.count < CODE_BYTES / 2) {
        for (uint32_t i = 0; i < 2; i++)
            wasm_put_op(&body, OP_I32_CONST,
                        (int64_t)cr_prng_below(&prng, 64 * CR_WASM_PAGE_BYTES - bytes));
        wasm_put_op(&body, OP_I32_CONST, bytes);
        wasm_put(&body, WASM(OP_PREFIX, PREFIXED_MEMORY_COPY, 0, 0));
    }
    export_loop(b);
}

/* ---- instances ---- */

static void many_pages(struct wasm_builder *b, uint32_t pages)
{
    wasm_memory(b, pages, pages);
    export_body(b, ":");
}

static void table_and_globals(struct wasm_builder *b, uint32_t globals)
{
    wasm_table(b, 4096);
    for (uint32_t i = 0; i < globals; i++)
        wasm_global(b, 0);
    export_body(b, ":");
}

static void many_segments(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    while (b->sections[WASM_DATA].count < CODE_BYTES)
        wasm_segment(b, WASM_DATA, (int32_t)cr_prng_below(&prng, 4000000), WASM(1));
    many_pages(b, 64);
}

const struct pattern run_patterns[] = {
    {"random_unary", random_instructions, 0},
    {"random_mixed", random_instructions, 1},
    {"random_br_tables", random_br_tables, 0},
    {"random_ifs", random_ifs, 0},
    {"random_calls", random_calls, 0},
    {"branches_of_16", wide_branches, 16},
    {"branches_of_32", wide_branches, 32},
    {"calls_of_16", wide_calls, false},
    {"indirect_calls_of_16", wide_calls, true},
    {"divisions", divisions, 0},
    {"subnormal_mul", subnormals, OP_F64_MUL},
    {"subnormal_div", subnormals, OP_F64_DIV},
    {"subnormal_sqrt", subnormals, OP_F64_SQRT},
    {"pointers_in_8_pages", chase_pointers, 8},
    {"pointers_in_64_pages", chase_pointers, 64},
    {"split_stores", scatter_stores, 0},
    {"small_copies", copy_memory, 15},
    {"large_copies", copy_memory, 1 << 21},
    {"instances_of_64_pages", many_pages, 64},
    {"instances_with_globals", table_and_globals, 256},
    {"instances_with_segments", many_segments, 0},
    {NULL, NULL, 0},
};

/* ---- loading ---- */

static void wide_br_table(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    const uint8_t type = (uint8_t)wasm_type(b, SIXTEEN SIXTEEN ":");
    wasm_repeat(&body, 32, WASM(OP_I32_CONST, 0));
    wasm_repeat(&body, 100, WASM(OP_LOOP, type));
    wasm_put(&body, WASM(OP_I32_CONST, 0));
    wasm_put_op(&body, OP_BR_TABLE, CODE_BYTES);
    for (uint32_t i = 0; i <= CODE_BYTES; i++)
        wasm_put(&body, WASM(below(100)));
    wasm_repeat(&body, 100, WASM(OP_END));
    export_body(b, ":");
}

static void wide_blocks(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    const uint8_t type = (uint8_t)wasm_type(b, SIXTEEN ":" SIXTEEN);
    wasm_put(&body, WASM(OP_UNREACHABLE));
    while (body.count < CODE_BYTES) {
        const struct wasm_bytes choices[] = {WASM(OP_RETURN), WASM(OP_LOOP, type, OP_END),
                                             WASM(OP_RETURN, OP_IF, type, OP_END),
                                             WASM(OP_RETURN, OP_IF, type, OP_ELSE, OP_END)};
        wasm_put(&body, choices[below(4)]);
    }
    export_body(b, ":" SIXTEEN);
}

/* In unreachable code any instruction may follow `unreachable`. */
static void random_dead_code(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    while (body.count < CODE_BYTES) {
        const uint8_t other[] = {OP_NOP, OP_DROP, OP_RETURN, OP_UNREACHABLE};
        wasm_put(&body, WASM(below(2) ? OP_RETURN : OP_UNREACHABLE));
        wasm_put(&body, WASM((uint8_t)(below(4) ? OP_I32_EQZ + below(128) : OP_SELECT)));
        if (below(2)) wasm_put(&body, WASM(other[below(4)]));
    }
    wasm_put(&body, WASM(OP_UNREACHABLE));
    export_body(b, ":");
}

static void many_locals(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    for (uint32_t i = 0; i < CODE_BYTES / 16; i++)
        wasm_function(b, ":", 1024, WASM(OP_NOP));
}

static void many_exports(struct wasm_builder *b, uint32_t variant)
{
    (void)variant;
    export_body(b, ":");
    for (uint32_t i = 1; i < 256; i++) {
        char name[4];
        (void)snprintf(name, sizeof name, "%02x", i * 167 % 256);
        wasm_export(b, name, 0);
    }
}

const struct pattern load_patterns[] = {
    {"random_unary", random_instructions, 0},
    {"random_dead_code", random_dead_code, 0},
    {"br_table_of_32", wide_br_table, 0},
    {"blocks_of_16", wide_blocks, 0},
    {"locals", many_locals, 0},
    {"exports", many_exports, 0},
    {"empty_table", table_and_globals, 0},
    {"segments", many_segments, 0},
    {NULL, NULL, 0},
};
