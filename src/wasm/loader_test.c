/* SPDX-License-Identifier: Apache-2.0 */
#include "wasm/testing.h"

#include <stdio.h>

#include "base/testing/unit.h"

static const struct cr_wasm_import imports[] = {{"host", "get", "iI:f", NULL}};
static const struct cr_wasm_environment environment = {&cr_wasm_contract_limits, imports, 1};

static struct wasm_builder b;
static struct wasm_buffer body;
static struct cr_wasm_refusal refusal;
static void *memory;

static const struct cr_wasm_module *load(struct wasm_bytes code)
{
    refusal = (struct cr_wasm_refusal){0};
    return wasm_load(&environment, code, &memory, &refusal);
}

static void begin(void)
{
    wasm_begin(&b);
    body.count = 0;
}

/* The texts must contain these words. */
static void expect_refusal(struct wasm_bytes code, const char *reason, const char *advice)
{
    assert_null(load(code));
    if (!strstr(refusal.reason, reason)) fail_msg("'%s' lacks '%s'", refusal.reason, reason);
    assert_true(!advice || (refusal.advice && strstr(refusal.advice, advice)));
    assert_true(refusal.offset <= code.count);
}

static struct wasm_bytes with_body(struct wasm_bytes instructions)
{
    wasm_begin(&b);
    wasm_memory(&b, 1, 1);
    wasm_function(&b, ":", 0, instructions);
    return wasm_finish(&b);
}

static struct wasm_bytes with_entry(enum wasm_section section, struct wasm_bytes entry)
{
    wasm_begin(&b);
    wasm_put(wasm_entry(&b, section), entry);
    return wasm_finish(&b);
}

static struct wasm_bytes with_import(const char *module, const char *name, const char *signature)
{
    wasm_begin(&b);
    wasm_import(&b, module, name, signature);
    return wasm_finish(&b);
}

/* Goal: a user who passes the wrong file learns what it is. */
static void other_files_are_named(void **state)
{
    (void)state;
    expect_refusal((struct wasm_bytes){NULL, 0}, "empty", NULL);
    expect_refusal(wasm_text("(module)"), "text format", "wat2wasm");
    expect_refusal(wasm_text(";; a counter\n(module)"), "text format", "wat2wasm");
    expect_refusal(WASM(0x7f, 'E', 'L', 'F', 2, 1, 1, 0), "not WebAssembly", "--target=wasm32");
    expect_refusal(WASM(0, 'a', 's', 'm', 0x0d, 0, 1, 0), "component", "wasm32-unknown-unknown");
    uint8_t *large = calloc(CR_WASM_CODE_BYTES_MAX + 1, 1);
    void *untouched = aligned_alloc(64, cr_wasm_load_bytes(environment.limits, SIZE_MAX));
    assert_null(cr_wasm_load(&environment, large, CR_WASM_CODE_BYTES_MAX + 1, untouched, &refusal));
    assert_string_equal(refusal.reason, "the module is too large");
    free(untouched);
    free(large);
}

/* Goal: every prefix of a module is refused as cut off, unless it is a module itself. Here those
 * are the preamble alone, and the preamble with the types. */
static void a_cut_module_is_refused(void **state)
{
    (void)state;
    const struct wasm_bytes code = with_body(WASM(OP_I32_CONST, 1, OP_DROP));
    assert_non_null(load(code));
    for (size_t count = 1; count < code.count; count++) {
        const struct wasm_bytes prefix = {code.bytes, count};
        if (count == 8 || count == 14)
            assert_non_null(load(prefix));
        else
            expect_refusal(prefix, "cut off", "again");
    }
}

/* Goal: a feature outside Lime1 is named, with the option that removes it and the offset. */
static void other_features_are_named(void **state)
{
    (void)state;
    const struct wasm_bytes simd = with_body(WASM(OP_NOP, 0xfd, 12));
    expect_refusal(simd, "SIMD", "-msimd128");
    assert_int_equal(simd.bytes[refusal.offset], 0xfd);
    expect_refusal(with_entry(WASM_TYPES, WASM(0x60, 1, 0x7b, 0)), "SIMD", "-msimd128");
    expect_refusal(with_body(WASM(0xd0, 0x70)), "reference types", "-mno-reference-types");
    expect_refusal(with_body(WASM(OP_BLOCK, 0x6f)), "reference types", NULL);
    expect_refusal(with_entry(WASM_TABLES, WASM(0x6f, 0, 1)), "reference types", NULL);
    expect_refusal(with_body(WASM(0xfe, 3, 0)), "threads", "-pthread");
    expect_refusal(with_entry(WASM_MEMORIES, WASM(3, 1, 1)), "threads", "--shared-memory");
    expect_refusal(with_entry(WASM_MEMORIES, WASM(4, 1)), "64-bit", "--target=wasm32");
    expect_refusal(with_body(WASM(OP_PREFIX, 9, 0)), "bulk memory", "-mno-bulk-memory");
    expect_refusal(with_entry(WASM_DATA, WASM(1, 1, 7)), "bulk memory", "-mno-bulk-memory");
    expect_refusal(with_body(WASM(0x06, WASM_VOID)), "exceptions", "-fno-exceptions");
    expect_refusal(with_body(WASM(0x12, 0)), "tail calls", "-mno-tail-call");
}

/* Goal: a module cannot contain the opcodes of translated code. */
static void internal_opcodes_are_refused(void **state)
{
    (void)state;
    for (uint32_t opcode = OP_STRETCH; opcode <= UINT8_MAX; opcode++)
        if (opcode != OP_PREFIX)
            assert_null(load(with_body(WASM(OP_UNREACHABLE, (uint8_t)opcode))));
}

/* Goal: an import must have the module, the name and the type of a host function. */
static void imports_must_match(void **state)
{
    (void)state;
    static const char *const wrong_types[] = {"iI:", "iI:F", "i:f", "iIi:f", "iI:ff", ":"};
    assert_non_null(load(with_import("host", "get", "iI:f")));
    for (size_t i = 0; i < CR_COUNT_OF(wrong_types); i++)
        expect_refusal(with_import("host", "get", wrong_types[i]), "wrong type", NULL);
    expect_refusal(with_import("host", "ge", "iI:f"), "unknown import", NULL);
    expect_refusal(with_import("hosts", "get", "iI:f"), "unknown import", NULL);
    expect_refusal(with_import("env", "abort", "iiii:"), "unknown import", "--use abort=");
    expect_refusal(with_import("wasi_snapshot_preview1", "fd_write", "iiii:i"), "WASI",
                   "-nostdlib");
    assert_int_equal(refusal.name_bytes, 8);
    assert_memory_equal(refusal.name, "fd_write", 8);
    expect_refusal(with_entry(WASM_IMPORTS, WASM(1, 'e', 1, 'm', KIND_MEMORY, 0, 1)),
                   "only functions", "--import-memory");
}

enum limit { PARAMETERS, RESULTS, EXPORTS, GLOBALS, TABLE, PAGES, LOCALS, OPERANDS, BLOCKS };

static struct wasm_bytes with_many(enum limit limit, uint32_t count)
{
    char text[64] = {0};
    begin();
    switch (limit) {
    case PARAMETERS:
    case RESULTS:
        memset(text, 'i', count + 1);
        text[limit == RESULTS ? 0 : count] = ':';
        wasm_type(&b, text);
        break;
    case EXPORTS:
        for (uint32_t i = 0; i < count; i++) {
            (void)snprintf(text, sizeof text, "%u", i * 7919 % 1000);
            wasm_export(&b, text, 0);
        }
        break;
    case GLOBALS:
        for (uint32_t i = 0; i < count; i++)
            wasm_global(&b, 0);
        break;
    case TABLE: wasm_table(&b, count); break;
    case PAGES: wasm_memory(&b, count, WASM_NO_MAXIMUM); break;
    case LOCALS: wasm_function(&b, "ii:", count - 2, WASM(OP_NOP)); break;
    case OPERANDS:
    case BLOCKS:
        wasm_repeat(&body, count,
                    limit == BLOCKS ? WASM(OP_LOOP, WASM_VOID) : WASM(OP_I32_CONST, 0));
        wasm_repeat(&body, count, WASM(limit == BLOCKS ? OP_END : OP_DROP));
        break;
    }
    wasm_function(&b, ":", 0, wasm_view(&body));
    return wasm_finish(&b);
}

/* Goal: each limit is exact. */
static void limits_are_exact(void **state)
{
    (void)state;
    static const struct {
        enum limit limit;
        uint32_t count;
        const char *reason;
    } cases[] = {
        {PARAMETERS, 32, "many parameters"},  {RESULTS, 16, "many results"},
        {EXPORTS, 256, "many exports"},       {GLOBALS, 256, "many globals"},
        {TABLE, 4096, "many elements"},       {PAGES, 64, "many pages"},
        {LOCALS, 1024, "many locals"},        {OPERANDS, 1024, "many operands"},
        {BLOCKS, 1024, "many nested blocks"},
    };
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        assert_non_null(load(with_many(cases[i].limit, cases[i].count)));
        expect_refusal(with_many(cases[i].limit, cases[i].count + 1), cases[i].reason, NULL);
    }
}

/* Goal: a segment may end at the end, but not beyond it, also not by wrapping. */
static void segments_must_fit(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 6; i++) {
        const bool is_data = i < 3;
        const int32_t size = is_data ? CR_WASM_PAGE_BYTES : 10,
                      offsets[] = {size - 2, size - 1, -1};
        with_body(WASM(OP_NOP));
        wasm_table(&b, 10);
        wasm_segment(&b, is_data ? WASM_DATA : WASM_ELEMENTS, offsets[i % 3], WASM(0, 0));
        if (i % 3 == 0)
            assert_non_null(load(wasm_finish(&b)));
        else
            expect_refusal(wasm_finish(&b), "does not fit", NULL);
    }
}

/* Goal: br_table checks the types of every label, also in unreachable code. */
static void every_label_is_checked(void **state)
{
    (void)state;
#define TWO_BLOCKS(...)                                                                         \
    with_body(WASM(OP_BLOCK, TYPE_I32, OP_BLOCK, TYPE_I64, __VA_ARGS__, OP_END, OP_UNREACHABLE, \
                   OP_END, OP_DROP))
    assert_non_null(load(TWO_BLOCKS(OP_I64_CONST, 0, OP_I32_CONST, 0, OP_BR_TABLE, 1, 0, 0)));
    expect_refusal(TWO_BLOCKS(OP_I64_CONST, 0, OP_I32_CONST, 0, OP_BR_TABLE, 1, 1, 0), "type",
                   NULL);
    expect_refusal(TWO_BLOCKS(OP_I32_CONST, 0, OP_BR_TABLE, 0, 0), "missing", NULL);
    assert_non_null(
        load(TWO_BLOCKS(OP_UNREACHABLE, OP_SELECT, OP_I32_CONST, 0, OP_BR_TABLE, 1, 1, 0)));
    expect_refusal(TWO_BLOCKS(OP_UNREACHABLE, OP_BR_TABLE, 1, 2, 0), "different numbers", NULL);
}

/* Goal: cr_wasm_load_bytes suffices for the densest code and sections, also where they are cut off
 * or claim more entries than they have. The loader asserts that its memory suffices. */
static void dense_modules_fit(void **state)
{
    (void)state;
    enum { COUNT = 50000 };
    const struct wasm_bytes patterns[] = {
        WASM(OP_RETURN), WASM(OP_BR_IF, 0), WASM(OP_I64_CONST, 0x7f, OP_RETURN),
        WASM(OP_IF, WASM_VOID, OP_ELSE, OP_END), WASM(OP_BR_TABLE, 0, 0)};
    for (size_t i = 0; i < CR_COUNT_OF(patterns); i++) {
        begin();
        wasm_table(&b, 4096);
        wasm_put(&body, WASM(OP_UNREACHABLE));
        wasm_repeat(&body, COUNT, patterns[i]);
        wasm_function(&b, ":", 0, wasm_view(&body));
        const struct wasm_bytes code = wasm_finish(&b);
        const struct cr_wasm_module *module = load(code);
        assert_non_null(module);
        assert_true(cr_wasm_module_bytes(module) <= 16 * code.count + 17000);
        assert_true(cr_wasm_load_bytes(environment.limits, code.count) < 16 * code.count + 71680);
    }
    for (enum wasm_section section = WASM_TYPES; section < WASM_SECTIONS; section++) {
        for (uint32_t entry_bytes = 1; entry_bytes <= 3; entry_bytes++) {
            begin();
            wasm_type(&b, ":");
            wasm_repeat(&b.sections[section], (size_t)COUNT * entry_bytes, WASM(0));
            b.entries[section] = COUNT;
            assert_null(load(wasm_finish(&b)));
        }
    }
}

/* Goal: functions are found by name and in their order, after the code is gone. Other kinds of
 * exports are not found. */
static void exports_are_found(void **state)
{
    (void)state;
    struct cr_wasm_export export;
    with_body(WASM(OP_NOP));
    wasm_export(&b, "zz", wasm_function(&b, "iI:i", 0, WASM(OP_LOCAL_GET, 0)));
    wasm_put(wasm_entry(&b, WASM_EXPORTS), WASM(1, 'm', KIND_MEMORY, 0));
    wasm_export(&b, "", 0);
    const struct cr_wasm_module *module = load(wasm_finish(&b));
    memset(b.module.bytes, 0, b.module.count);
    assert_true(cr_wasm_find_export(module, (const uint8_t *)"zz", 2, &export));
    assert_true(export.function == 1 && export.parameters == 2 && export.results == 1);
    assert_false(cr_wasm_find_export(module, (const uint8_t *)"z", 1, &export));
    assert_false(cr_wasm_find_export(module, (const uint8_t *)"m", 1, &export));
    assert_true(cr_wasm_export_at(module, 1, &export));
    assert_true(export.function == 0 && export.name_bytes == 0);
    assert_false(cr_wasm_export_at(module, 2, &export));
    wasm_export(&b, "m", 0);
    expect_refusal(wasm_finish(&b), "same name", NULL);
}

/* Goal: the name of a function is found behind other custom sections, and in no cut module. */
static void functions_have_names(void **state)
{
    (void)state;
    uint32_t count = 0;
    with_body(WASM(OP_NOP));
    wasm_put(&b.module, WASM(0, 3, 1, 'x', 1));
    wasm_put(&b.module, WASM(0, 19, 4, 'n', 'a', 'm', 'e', 0, 2, 1, 'm'));
    wasm_put(&b.module, WASM(1, 8, 2, 0, 1, 'a', 5, 2, 'b', 'c'));
    const struct wasm_bytes code = wasm_view(&b.module);
    assert_non_null(load(code));
    assert_ptr_equal(cr_wasm_function_name(code.bytes, code.count, 5, &count),
                     code.bytes + code.count - 2);
    assert_int_equal(count, 2);
    assert_null(cr_wasm_function_name(code.bytes, code.count, 1, &count));
    for (size_t cut = 0; cut < code.count; cut++)
        assert_null(cr_wasm_function_name(code.bytes, cut, 5, &count));
}

/* Goal: the first index beyond each list is refused, because the interpreter checks none of them.
 * Method: a module with one function, one type, and no local or global. */
static void indices_must_be_in_range(void **state)
{
    (void)state;
    expect_refusal(with_body(WASM(OP_LOCAL_GET, 0, OP_DROP)), "unknown local", NULL);
    expect_refusal(with_body(WASM(OP_GLOBAL_GET, 0, OP_DROP)), "unknown global", NULL);
    expect_refusal(with_body(WASM(OP_BR, 1)), "unknown label", NULL);
    expect_refusal(with_body(WASM(OP_CALL, 1)), "unknown function", NULL);
    expect_refusal(with_body(WASM(OP_BLOCK, 1, OP_END)), "unknown type", NULL);
    expect_refusal(with_entry(WASM_FUNCTIONS, WASM(0)), "unknown type", NULL);
    with_body(WASM(OP_I32_CONST, 0, OP_CALL_INDIRECT, 1, 0));
    wasm_table(&b, 1);
    expect_refusal(wasm_finish(&b), "unknown type", NULL);
    with_body(WASM(OP_NOP));
    wasm_table(&b, 1);
    wasm_segment(&b, WASM_ELEMENTS, 0, WASM(1));
    expect_refusal(wasm_finish(&b), "unknown function", NULL);
    with_body(WASM(OP_NOP));
    wasm_start(&b, 1);
    expect_refusal(wasm_finish(&b), "unknown function", NULL);
    with_body(WASM(OP_NOP));
    wasm_export(&b, "second", 1);
    expect_refusal(wasm_finish(&b), "refers to nothing", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(other_files_are_named),    cmocka_unit_test(a_cut_module_is_refused),
        cmocka_unit_test(other_features_are_named), cmocka_unit_test(internal_opcodes_are_refused),
        cmocka_unit_test(imports_must_match),       cmocka_unit_test(limits_are_exact),
        cmocka_unit_test(segments_must_fit),        cmocka_unit_test(every_label_is_checked),
        cmocka_unit_test(dense_modules_fit),        cmocka_unit_test(exports_are_found),
        cmocka_unit_test(functions_have_names),     cmocka_unit_test(indices_must_be_in_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
