/* SPDX-License-Identifier: Apache-2.0 */
/* driver.c: the engine behind a line protocol, for spec.py and compare.js. It needs only the C
 * library, so that it also runs under qemu. Names and modules are hexadecimal, after an x.
 *
 *   module FUEL PAGES CODE   loads a module, and makes the instance that the other commands use
 *   try FUEL PAGES CODE      the same, but the earlier instance stays
 *   invoke NAME VALUE...     runs an exported function
 *   get NAME                 reads an exported global
 *   state                    the fuel that is left, the pages, and a checksum of the memory
 *
 * Each answer is a line: "ok VALUE...", "trap REASON FUNCTION", "refused TEXT" or "missing". */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "wasm/machine.h"

enum { VALUES_MAX = 128 };

struct session {
    struct cr_wasm_machine *machine;
    uint8_t *machine_memory;
    struct cr_wasm_limits limits;
    void *module_memory;
    const struct cr_wasm_module *module; /* NULL: there is no instance */
};

/* The conformance tests need these. */
static const struct cr_wasm_limits wide = {
    .parameters = VALUES_MAX,
    .results = VALUES_MAX,
    .exports = 512,
    .globals = 256,
    .table_elements = 4096,
    .locals = 4096,
    .operands = 1024,
    .blocks = 1024,
    .pages = 1024,
    .frames = 1024,
    .slots = 1 << 20,
    .instances = 1,
};

/* NOLINTNEXTLINE(readability-non-const-parameter): the type of host functions */
static enum cr_wasm_trap ignore(void *context, struct cr_wasm_machine *machine, uint64_t *values)
{
    (void)context, (void)machine, (void)values;
    return CR_WASM_OK;
}

/* compare.js has the same function. */
static enum cr_wasm_trap mix(void *context, struct cr_wasm_machine *machine, uint64_t *values)
{
    (void)context;
    if (!cr_wasm_pay(machine, 50)) return CR_WASM_OUT_OF_FUEL;
    values[0] = values[0] * 3 + values[1];
    return CR_WASM_OK;
}

static const struct cr_wasm_import imports[] = {
    {"spectest", "print", ":", ignore},
    {"spectest", "print_i32", "i:", ignore},
    {"spectest", "print_f32", "f:", ignore},
    {"test", "mix", "iI:i", mix},
};

static uint64_t read_number(char **line)
{
    return strtoull(*line, line, 10);
}

/* The caller frees the bytes. They have no spare room, so that a sanitizer sees an overrun. */
static uint8_t *read_hex(char **line, uint32_t *count)
{
    CR_ASSERT(strncmp(*line, " x", 2) == 0);
    const char *text = *line + 2;
    const size_t digits = strcspn(text, " \n");
    uint8_t *bytes = malloc(cr_max(digits / 2, 1));
    CR_ASSERT(bytes != NULL);
    CR_ASSERT(cr_hex_decode(text, digits, bytes, digits / 2) == CR_OK);
    *line += 2 + digits;
    *count = (uint32_t)(digits / 2);
    return bytes;
}

static void print_outcome(const struct session *session, enum cr_wasm_trap trap,
                          const uint64_t *values, uint32_t count)
{
    if (trap != CR_WASM_OK) {
        printf("trap %d %d\n", (int)trap, (int32_t)cr_wasm_trapped_function(session->machine));
        return;
    }
    printf("ok");
    for (uint32_t i = 0; i < count; i++)
        printf(" %" PRIu64, values[i]);
    printf("\n");
}

/* Every machine of a session has the same memory, with whatever the earlier ones left in it. */
static void reset_machine(struct session *session)
{
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    cr_wasm_machine_init(&arena, &wide);
    if (!session->machine_memory) session->machine_memory = aligned_alloc(64, arena.bytes_used);
    CR_ASSERT(session->machine_memory != NULL);
    cr_arena_init(&arena, session->machine_memory, arena.bytes_used);
    session->machine = cr_wasm_machine_init(&arena, &session->limits);
}

static void load(struct session *session, char *line)
{
    if (session->module) cr_wasm_leave(session->machine);
    const uint64_t fuel = read_number(&line);
    session->limits = wide;
    session->limits.pages = (uint32_t)read_number(&line);
    reset_machine(session);

    const struct cr_wasm_environment environment = {&wide, imports, CR_COUNT_OF(imports)};
    struct cr_wasm_refusal refusal;
    uint32_t count;
    uint8_t *code = read_hex(&line, &count);
    free(session->module_memory);
    session->module_memory = aligned_alloc(64, cr_wasm_load_bytes(&wide, count));
    CR_ASSERT(session->module_memory != NULL);
    session->module = cr_wasm_load(&environment, code, count, session->module_memory, &refusal);
    free(code);
    if (!session->module) {
        printf("refused %s, at %u\n", refusal.reason, refusal.offset);
        return;
    }
    cr_wasm_set_fuel(session->machine, fuel);
    print_outcome(session, cr_wasm_enter(session->machine, session->module, NULL), NULL, 0);
}

static void use_export(struct session *session, char *line, uint8_t kind)
{
    uint32_t count;
    uint8_t *name = read_hex(&line, &count);
    const struct cr_wasm_symbol *symbol =
        session->module ? cr_wasm_find_symbol(session->module, (struct cr_wasm_name){name, count})
                        : NULL;
    free(name);
    if (!symbol || symbol->kind != kind || !top_instance(session->machine)->is_ready) {
        printf("missing\n");
    } else if (kind == KIND_GLOBAL) {
        print_outcome(session, CR_WASM_OK, &top_instance(session->machine)->globals[symbol->index],
                      1);
    } else {
        const struct cr_wasm_type *type = session->module->functions[symbol->index].type;
        uint64_t values[VALUES_MAX];
        for (uint32_t i = 0; i < type->parameters_count; i++)
            values[i] = read_number(&line);
        const enum cr_wasm_trap trap = cr_wasm_invoke(session->machine, symbol->index, values);
        print_outcome(session, trap, values, type->results_count);
    }
}

/* The checksum is FNV-1a over words of 32 bits. */
static void print_state(const struct session *session)
{
    if (!session->module) {
        printf("missing\n");
        return;
    }
    const struct cr_wasm_linear_memory memory = top_instance(session->machine)->memory;
    uint32_t sum = 0x811c9dc5;
    for (uint64_t at = 0; at < memory.count; at += 4)
        sum = (sum ^ (uint32_t)cr_load_le(memory.bytes + at, 4)) * 0x01000193;
    const uint64_t values[] = {cr_wasm_fuel(session->machine), memory.count / CR_WASM_PAGE_BYTES,
                               sum};
    print_outcome(session, CR_WASM_OK, values, CR_COUNT_OF(values));
}

int main(void)
{
    static struct session current, trial;
    char *line = NULL;
    size_t capacity = 0;
    CR_ASSERT(cr_wasm_self_test());
    while (getline(&line, &capacity, stdin) > 0) {
        char *rest = line + strcspn(line, " \n");
        switch (line[0]) {
        case 'm': load(&current, rest); break;
        case 't': load(&trial, rest); break;
        case 'i': use_export(&current, rest, KIND_FUNCTION); break;
        case 'g': use_export(&current, rest, KIND_GLOBAL); break;
        case 's': print_state(&current); break;
        default: CR_UNREACHABLE();
        }
    }
    free(line);
    return EXIT_SUCCESS;
}
