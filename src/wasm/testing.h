/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: builds modules for tests and benchmarks, and machines to run them.
 *
 *   static struct wasm_builder b;
 *   wasm_begin(&b);
 *   wasm_export(&b, "one", wasm_function(&b, ":i", 0, WASM(OP_I32_CONST, 1)));
 *   const struct wasm_bytes code = wasm_finish(&b);
 */
#ifndef CR_WASM_TESTING_H
#define CR_WASM_TESTING_H

#include <stdlib.h>

#include "wasm/module.h"

enum { WASM_BUFFER_BYTES = 256 * 1024 };
enum { WASM_VOID = 0x40 }; /* the type of a block without parameters and results */
#define WASM_NO_MAXIMUM UINT32_MAX

enum wasm_section {
    WASM_TYPES = 1,
    WASM_IMPORTS,
    WASM_FUNCTIONS,
    WASM_TABLES,
    WASM_MEMORIES,
    WASM_GLOBALS,
    WASM_EXPORTS,
    WASM_START,
    WASM_ELEMENTS,
    WASM_CODE,
    WASM_DATA,
    WASM_SECTIONS
};

struct wasm_bytes {
    const uint8_t *bytes;
    size_t count;
};
#define WASM(...) \
    ((struct wasm_bytes){(const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__})})

/* ---- bytes ---- */

struct wasm_buffer {
    size_t count;
    uint8_t bytes[WASM_BUFFER_BYTES];
};

static inline struct wasm_bytes wasm_view(const struct wasm_buffer *buffer)
{
    return (struct wasm_bytes){buffer->bytes, buffer->count};
}

static inline struct wasm_bytes wasm_text(const char *text)
{
    return (struct wasm_bytes){(const uint8_t *)text, strlen(text)};
}

static inline void wasm_put(struct wasm_buffer *buffer, struct wasm_bytes bytes)
{
    CR_ASSERT(bytes.count <= sizeof buffer->bytes - buffer->count);
    memcpy(buffer->bytes + buffer->count, bytes.bytes, bytes.count);
    buffer->count += bytes.count;
}

static inline void wasm_repeat(struct wasm_buffer *buffer, size_t times, struct wasm_bytes bytes)
{
    for (size_t i = 0; i < times; i++)
        wasm_put(buffer, bytes);
}

/* Signed LEB128. Below 2^31, a number that is not negative is also a valid u32. */
static inline void wasm_put_number(struct wasm_buffer *buffer, int64_t number)
{
    for (; number < -64 || number > 63; number >>= 7)
        wasm_put(buffer, WASM((uint8_t)(number | 0x80)));
    wasm_put(buffer, WASM((uint8_t)(number & 0x7f)));
}

static inline size_t wasm_number_bytes(size_t number)
{
    size_t count = 1;
    for (; number > 63; number >>= 7)
        count++;
    return count;
}

static inline void wasm_put_vector(struct wasm_buffer *buffer, struct wasm_bytes bytes)
{
    wasm_put_number(buffer, (int64_t)bytes.count);
    wasm_put(buffer, bytes);
}

/* An instruction with one number, such as `i32.const` or `call`. */
static inline void wasm_put_op(struct wasm_buffer *buffer, uint8_t opcode, int64_t number)
{
    wasm_put(buffer, WASM(opcode));
    wasm_put_number(buffer, number);
}

/* ---- modules ---- */

/* It is large: make it static. */
struct wasm_builder {
    uint32_t entries[WASM_SECTIONS];
    struct wasm_buffer sections[WASM_SECTIONS], module;
};

static inline void wasm_begin(struct wasm_builder *b)
{
    for (uint32_t id = 0; id < WASM_SECTIONS; id++)
        b->sections[id].count = b->entries[id] = 0;
}

/* Counts an entry of a section. The caller writes it to the buffer. */
static inline struct wasm_buffer *wasm_entry(struct wasm_builder *b, enum wasm_section section)
{
    b->entries[section]++;
    return &b->sections[section];
}

/* A signature is written as in struct cr_wasm_import. These three return the index. */
static inline uint32_t wasm_type(struct wasm_builder *b, const char *signature)
{
    static const char letters[] = "iIfF";
    struct wasm_buffer *entry = wasm_entry(b, WASM_TYPES);
    wasm_put(entry, WASM(0x60));
    for (uint32_t half = 0; half < 2; half++, signature++) {
        wasm_put_number(entry, (int64_t)strspn(signature, letters));
        for (; *signature != ':' && *signature != 0; signature++)
            wasm_put(entry, WASM((uint8_t)(TYPE_I32 - (strchr(letters, *signature) - letters))));
    }
    return b->entries[WASM_TYPES] - 1;
}

static inline uint32_t wasm_import(struct wasm_builder *b, const char *module, const char *name,
                                   const char *signature)
{
    CR_ASSERT(b->entries[WASM_FUNCTIONS] == 0);
    struct wasm_buffer *entry = wasm_entry(b, WASM_IMPORTS);
    wasm_put_vector(entry, wasm_text(module));
    wasm_put_vector(entry, wasm_text(name));
    wasm_put_op(entry, KIND_FUNCTION, wasm_type(b, signature));
    return b->entries[WASM_IMPORTS] - 1;
}

/* The locals are i32. The last `end` is added. */
static inline uint32_t wasm_function(struct wasm_builder *b, const char *signature, uint32_t locals,
                                     struct wasm_bytes body)
{
    wasm_put_number(wasm_entry(b, WASM_FUNCTIONS), wasm_type(b, signature));
    struct wasm_buffer *entry = wasm_entry(b, WASM_CODE);
    wasm_put_number(entry, (int64_t)(wasm_number_bytes(locals) + body.count + 3));
    wasm_put_op(entry, 1, locals);
    wasm_put(entry, WASM(TYPE_I32));
    wasm_put(entry, body);
    wasm_put(entry, WASM(OP_END));
    return b->entries[WASM_IMPORTS] + b->entries[WASM_FUNCTIONS] - 1;
}

static inline void wasm_export(struct wasm_builder *b, const char *name, uint32_t function)
{
    struct wasm_buffer *entry = wasm_entry(b, WASM_EXPORTS);
    wasm_put_vector(entry, wasm_text(name));
    wasm_put_op(entry, KIND_FUNCTION, function);
}

static inline void wasm_start(struct wasm_builder *b, uint32_t function)
{
    wasm_put_number(wasm_entry(b, WASM_START), function);
}

static inline void wasm_memory(struct wasm_builder *b, uint32_t pages, uint32_t maximum)
{
    struct wasm_buffer *entry = wasm_entry(b, WASM_MEMORIES);
    wasm_put_op(entry, maximum != WASM_NO_MAXIMUM, pages);
    if (maximum != WASM_NO_MAXIMUM) wasm_put_number(entry, maximum);
}

static inline void wasm_table(struct wasm_builder *b, uint32_t elements)
{
    struct wasm_buffer *entry = wasm_entry(b, WASM_TABLES);
    wasm_put(entry, WASM(0x70));
    wasm_put_op(entry, 0, elements);
}

/* A mutable i32. */
static inline void wasm_global(struct wasm_builder *b, int32_t value)
{
    struct wasm_buffer *entry = wasm_entry(b, WASM_GLOBALS);
    wasm_put(entry, WASM(TYPE_I32, 1));
    wasm_put_op(entry, OP_I32_CONST, value);
    wasm_put(entry, WASM(OP_END));
}

/* Of WASM_DATA, or of WASM_ELEMENTS, where each byte is a function. */
static inline void wasm_segment(struct wasm_builder *b, enum wasm_section section, int32_t offset,
                                struct wasm_bytes bytes)
{
    struct wasm_buffer *entry = wasm_entry(b, section);
    wasm_put(entry, WASM(0));
    wasm_put_op(entry, OP_I32_CONST, offset);
    wasm_put(entry, WASM(OP_END));
    wasm_put_vector(entry, bytes);
}

/* A view of b->module. */
static inline struct wasm_bytes wasm_finish(struct wasm_builder *b)
{
    b->module.count = 0;
    wasm_put(&b->module, WASM(0, 'a', 's', 'm', 1, 0, 0, 0));
    for (uint32_t id = WASM_TYPES; id < WASM_SECTIONS; id++) {
        if (b->entries[id] == 0) continue;
        const size_t head = id == WASM_START ? 0 : wasm_number_bytes(b->entries[id]);
        wasm_put_op(&b->module, (uint8_t)id, (int64_t)(head + b->sections[id].count));
        if (id != WASM_START) wasm_put_number(&b->module, b->entries[id]);
        wasm_put(&b->module, wasm_view(&b->sections[id]));
    }
    return wasm_view(&b->module);
}

/* ---- loading and running, with memory of the C library that is filled with garbage ---- */

/* `*memory` is NULL or that of an earlier call, and is replaced. The caller frees the last one. */
static inline const struct cr_wasm_module *wasm_load(const struct cr_wasm_environment *environment,
                                                     struct wasm_bytes code, void **memory,
                                                     struct cr_wasm_refusal *refusal)
{
    const size_t bytes = cr_wasm_load_bytes(environment->limits, code.count);
    free(*memory);
    *memory = aligned_alloc(64, bytes);
    CR_ASSERT(*memory != NULL);
    memset(*memory, 0xa5, bytes);
    return cr_wasm_load(environment, code.bytes, code.count, *memory, refusal);
}

/* The machine is at the beginning of its memory, so free() releases it. */
static inline struct cr_wasm_machine *wasm_machine(const struct cr_wasm_limits *limits)
{
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    cr_wasm_machine_init(&arena, limits);
    void *memory = aligned_alloc(64, arena.bytes_used);
    CR_ASSERT(memory != NULL);
    memset(memory, 0xa5, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    return cr_wasm_machine_init(&arena, limits);
}

#endif
