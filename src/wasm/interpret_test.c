/* SPDX-License-Identifier: Apache-2.0 */
#include "wasm/testing.h"

#include <fenv.h>

#include "base/testing/unit.h"

enum { FUEL = 10 * 1000 * 1000, PAGE = CR_WASM_PAGE_BYTES };

#define CONST(small) OP_I32_CONST, ((small)&0x7f)

static struct cr_wasm_machine *machine;
static struct wasm_builder b;
static struct wasm_buffer body;
static void *memories[2];

/* What the host function `nest` runs, and what it has seen. */
static struct {
    const struct cr_wasm_module *module;
    uint32_t function, trapped_function;
    uint64_t value;
} inner;
static uint32_t trapped_function;

static enum cr_wasm_trap run(const struct cr_wasm_module *module, uint32_t function,
                             uint64_t *values, uint32_t *trapped)
{
    enum cr_wasm_trap trap = cr_wasm_enter(machine, module, &inner);
    if (trap == CR_WASM_OK) trap = cr_wasm_invoke(machine, function, values);
    *trapped = cr_wasm_trapped_function(machine);
    cr_wasm_leave(machine);
    return trap;
}

/* It returns -1 with all 64 bits. */
static enum cr_wasm_trap nest(void *context, struct cr_wasm_machine *own, uint64_t *values)
{
    assert_ptr_equal(context, &inner);
    assert_ptr_equal(own, machine);
    if (!cr_wasm_pay(own, 100)) return CR_WASM_OUT_OF_FUEL;
    values[0] = UINT64_MAX;
    if (!inner.module) return CR_WASM_STOPPED;
    return run(inner.module, inner.function, &inner.value, &inner.trapped_function);
}

static const struct cr_wasm_import imports[] = {{"host", "nest", ":i", nest}};
static const struct cr_wasm_environment environment = {&cr_wasm_contract_limits, imports, 1};

static const struct cr_wasm_module *load(uint32_t place)
{
    struct cr_wasm_refusal refusal;
    const struct cr_wasm_module *module =
        wasm_load(&environment, wasm_finish(&b), &memories[place], &refusal);
    if (!module) fail_msg("refused at %u: %s", refusal.offset, refusal.reason);
    wasm_begin(&b);
    body.count = 0;
    return module;
}

static enum cr_wasm_trap run_with(uint64_t fuel, const struct cr_wasm_module *module,
                                  uint32_t function, uint64_t *values)
{
    cr_wasm_set_fuel(machine, fuel);
    return run(module, function, values, &trapped_function);
}

/* Exactly this much fuel suffices for the last function that was built. */
static void expect_fuel(uint64_t fuel)
{
    const uint32_t function = b.entries[WASM_IMPORTS] + b.entries[WASM_FUNCTIONS] - 1;
    const struct cr_wasm_module *module = load(0);
    assert_int_equal(run_with(FUEL, module, function, NULL), CR_WASM_OK);
    assert_int_equal(FUEL - cr_wasm_fuel(machine), fuel);
    assert_int_equal(run_with(fuel, module, function, NULL), CR_WASM_OK);
    if (fuel == 0) return;
    assert_int_equal(run_with(fuel - 1, module, function, NULL), CR_WASM_OUT_OF_FUEL);
    assert_int_equal(cr_wasm_fuel(machine), 0);
}

static void expect_price(uint64_t fuel, struct wasm_bytes instructions)
{
    wasm_function(&b, ":", 0, instructions);
    expect_fuel(fuel);
}

static void expect_memory_price(uint32_t maximum, uint64_t fuel, struct wasm_bytes instructions)
{
    wasm_memory(&b, 1, maximum);
    expect_price(2048 + fuel, instructions);
}

/* Goal: the prices of docs/spec/wasm.md. Method: small functions with known sums. */
static void instructions_have_their_prices(void **state)
{
    (void)state;
    expect_price(0, WASM(OP_NOP, OP_BLOCK, WASM_VOID, OP_LOOP, WASM_VOID, OP_END, OP_END));
    expect_price(10, WASM(CONST(1), CONST(1), OP_I32_ADD, OP_I64_EXTEND_I32_U, OP_DROP));
    expect_price(6 + 4, WASM(CONST(1), CONST(1), OP_I32_REM_U, OP_DROP));
    expect_price(6 + 16, WASM(CONST(1), OP_F32_REINTERPRET_I32, OP_F32_NEG, OP_DROP));
    expect_price(4 + 32, WASM(CONST(1), OP_F32_CONVERT_I32_S, OP_PREFIX, 0, OP_DROP));
    expect_price(10, WASM(CONST(1), CONST(1), CONST(1), OP_SELECT, OP_DROP));
    wasm_global(&b, 0);
    expect_price(4, WASM(OP_GLOBAL_GET, 0, OP_GLOBAL_SET, 0));
    expect_price(4, WASM(OP_BR, 0));
    expect_price(2 + 16, WASM(CONST(1), OP_BR_TABLE, 1, 0, 0));
    expect_price(2 + 16, WASM(CONST(-1), OP_BR_TABLE, 1, 0, 0));
    expect_price(2, WASM(OP_RETURN));
    wasm_function(&b, "i:", 7, WASM(OP_NOP));
    expect_price(2 + 16 + 7, WASM(CONST(1), OP_CALL, 0));
    wasm_function(&b, ":", 0, WASM(OP_NOP));
    wasm_table(&b, 1);
    wasm_segment(&b, WASM_ELEMENTS, 0, WASM(0));
    expect_price(2 + 16, WASM(CONST(0), OP_CALL_INDIRECT, 1, 0));
}

static void memory_has_its_prices(void **state)
{
    (void)state;
    expect_memory_price(8, 4 + 4, WASM(CONST(0), OP_I32_LOAD, 0, 0, OP_DROP));
    expect_memory_price(9, 4 + 16, WASM(CONST(0), OP_I32_LOAD, 0, 0, OP_DROP));
    expect_memory_price(WASM_NO_MAXIMUM, 4 + 16, WASM(CONST(0), OP_I64_LOAD8_U, 0, 0, OP_DROP));
    expect_memory_price(9, 4 + 4, WASM(CONST(0), CONST(0), OP_I32_STORE, 0, 0));
    expect_memory_price(3, 4 + 16 + 2 * 2048, WASM(CONST(2), OP_MEMORY_GROW, 0, OP_DROP));
    expect_memory_price(2, 4 + 16, WASM(CONST(2), OP_MEMORY_GROW, 0, OP_DROP));
    expect_memory_price(2, 6 + 16 + 2, WASM(CONST(0), CONST(0), CONST(47), OP_PREFIX, 11, 0));
    expect_memory_price(2, 6 + 16 + 3, WASM(CONST(0), CONST(1), CONST(48), OP_PREFIX, 10, 0, 0));
    wasm_segment(&b, WASM_DATA, 0, wasm_text("seventeen bytes.."));
    wasm_segment(&b, WASM_DATA, 0, wasm_text(""));
    wasm_start(&b, wasm_function(&b, ":", 5, WASM(OP_NOP)));
    expect_memory_price(2, 17 + 16 + 5, WASM(OP_NOP));
}

/* Goal: only the stretches that are entered are paid, each as a whole and in advance. */
static void stretches_are_paid_when_entered(void **state)
{
    (void)state;
#define TWO CONST(0), OP_DROP
    expect_price(6 + 4, WASM(CONST(1), OP_IF, WASM_VOID, TWO, OP_ELSE, TWO, TWO, OP_END));
    expect_price(6 + 8, WASM(CONST(0), OP_IF, WASM_VOID, TWO, OP_ELSE, TWO, TWO, OP_END));
    expect_price(6 + 4, WASM(CONST(0), OP_IF, WASM_VOID, TWO, TWO, OP_END, TWO));
    expect_price(6, WASM(CONST(1), OP_BR_IF, 0, TWO));
    expect_price(6 + 4, WASM(CONST(0), OP_BR_IF, 0, TWO));
    expect_price(2, WASM(OP_RETURN, TWO));
    /* The local is paid once, and the loop three times. */
    wasm_function(&b, ":", 1,
                  WASM(OP_LOOP, WASM_VOID, OP_LOCAL_GET, 0, CONST(1), OP_I32_ADD, OP_LOCAL_TEE, 0,
                       CONST(3), OP_I32_NE, OP_BR_IF, 0, OP_END));
    expect_fuel(1 + 3 * 16);

    wasm_function(&b, ":", 0, WASM(CONST(1), CONST(0), OP_I32_DIV_U, OP_DROP, TWO));
    const struct cr_wasm_module *module = load(0);
    assert_int_equal(run_with(13, module, 0, NULL), CR_WASM_OUT_OF_FUEL);
    assert_int_equal(run_with(14, module, 0, NULL), CR_WASM_DIVISION_BY_ZERO);
}

/* Goal: instructions that cost nothing leave no words that take time. */
static void free_instructions_leave_no_code(void **state)
{
    (void)state;
    size_t bytes[2];
    for (uint32_t i = 0; i < 2; i++) {
        wasm_repeat(&body, 1 + i * 500, WASM(OP_LOOP, WASM_VOID, OP_BLOCK, WASM_VOID, OP_NOP));
        wasm_repeat(&body, 1 + i * 500, WASM(OP_END, OP_END));
        wasm_function(&b, ":", 0, wasm_view(&body));
        bytes[i] = cr_wasm_module_bytes(load(0));
    }
    assert_int_equal(bytes[0], bytes[1]);
}

/* Goal: each trap has its reason, and names the function that ran. */
static void traps_name_reason_and_function(void **state)
{
    (void)state;
    const struct {
        enum cr_wasm_trap trap;
        struct wasm_bytes body;
    } cases[] = {
        {CR_WASM_UNREACHABLE, WASM(OP_UNREACHABLE)},
        {CR_WASM_OUT_OF_BOUNDS, WASM(CONST(-1), OP_I32_LOAD8_U, 0, 1, OP_DROP)},
        {CR_WASM_OUT_OF_BOUNDS, WASM(CONST(0), CONST(0), OP_I32_STORE, 0, 0xfd, 0xff, 3)},
        {CR_WASM_OUT_OF_BOUNDS, WASM(CONST(2), CONST(0), CONST(-1), OP_PREFIX, 11, 0)},
        {CR_WASM_OUT_OF_BOUNDS, WASM(CONST(0), CONST(-1), CONST(2), OP_PREFIX, 10, 0, 0)},
        {CR_WASM_DIVISION_BY_ZERO, WASM(CONST(1), CONST(0), OP_I32_REM_S, OP_DROP)},
        {CR_WASM_INTEGER_OVERFLOW,
         WASM(CONST(1), CONST(31), OP_I32_SHL, CONST(-1), OP_I32_DIV_S, OP_DROP)},
        {CR_WASM_INVALID_CONVERSION,
         WASM(CONST(-1), OP_F32_REINTERPRET_I32, OP_I32_TRUNC_F32_S, OP_DROP)},
        {CR_WASM_BAD_INDIRECT_CALL, WASM(CONST(0), OP_CALL_INDIRECT, 1, 0)},
        {CR_WASM_BAD_INDIRECT_CALL, WASM(CONST(1), OP_CALL_INDIRECT, 1, 0)},
        {CR_WASM_BAD_INDIRECT_CALL, WASM(CONST(2), OP_CALL_INDIRECT, 1, 0)},
        {CR_WASM_STACK_EXHAUSTED, WASM(OP_CALL, 1)},
        {CR_WASM_TOO_MANY_PAGES, WASM(OP_I32_CONST, 0xc0, 0, OP_MEMORY_GROW, 0, OP_DROP)},
        {CR_WASM_OUT_OF_FUEL, WASM(OP_LOOP, WASM_VOID, OP_BR, 0, OP_END)},
        {CR_WASM_STOPPED, WASM(OP_CALL, 0, OP_DROP)},
        {CR_WASM_STOPPED, WASM(CONST(0), OP_CALL_INDIRECT, 0, 0, OP_DROP)},
    };
    inner.module = NULL;
    for (size_t i = 0; i < 2 * CR_COUNT_OF(cases); i++) {
        wasm_import(&b, "host", "nest", ":i");
        wasm_memory(&b, 1, WASM_NO_MAXIMUM);
        wasm_table(&b, 2);
        wasm_segment(&b, WASM_ELEMENTS, 0, WASM(0));
        wasm_function(&b, ":", 0, cases[i / 2].body);
        const uint32_t caller = wasm_function(&b, ":", 0, WASM(OP_CALL, 1));
        if (i % 2 == 1) wasm_start(&b, caller);
        assert_int_equal(run_with(100000, load(0), caller, NULL), cases[i / 2].trap);
        assert_int_equal(trapped_function, 1);
    }
}

/* A function that takes as many frames as its argument says. It has 2 operands at most. */
static const struct cr_wasm_module *load_recursion(uint32_t locals, uint32_t place)
{
    wasm_function(&b, "i:", locals,
                  WASM(OP_LOCAL_GET, 0, CONST(1), OP_I32_SUB, OP_LOCAL_TEE, 0, OP_IF, WASM_VOID,
                       OP_LOCAL_GET, 0, OP_CALL, 0, OP_END));
    return load(place);
}

/* Goal: 1,024 frames and 65,536 slots, exactly. */
static void the_stack_has_exact_limits(void **state)
{
    (void)state;
    static const struct {
        uint32_t locals;
        uint64_t depth;
    } cases[] = {{0, 1024}, {128 - 3, 512}, {129 - 3, 508}};
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const struct cr_wasm_module *module = load_recursion(cases[i].locals, 0);
        assert_int_equal(run_with(FUEL, module, 0, &(uint64_t){cases[i].depth + 1}),
                         CR_WASM_STACK_EXHAUSTED);
        assert_int_equal(run_with(FUEL, module, 0, &(uint64_t){cases[i].depth}), CR_WASM_OK);
    }
}

/* Goal: instances share frames, pages and fuel, and the lack of a page is never -1. */
static void nested_instances_share_limits(void **state)
{
    (void)state;
    wasm_import(&b, "host", "nest", ":i");
    wasm_memory(&b, 60, 60);
    wasm_function(&b, ":", 0, WASM(OP_CALL, 0, OP_DROP));
    const struct cr_wasm_module *outer = load(0);

    inner.module = load_recursion(0, 1);
    inner.function = 0;
    inner.value = 1023;
    assert_int_equal(run_with(FUEL, outer, 1, NULL), CR_WASM_OK);
    inner.value = 1024;
    assert_int_equal(run_with(FUEL, outer, 1, NULL), CR_WASM_STACK_EXHAUSTED);
    assert_true(inner.trapped_function == 0 && trapped_function == 1);

    wasm_memory(&b, 1, 10);
    wasm_function(&b, "i:i", 0, WASM(OP_LOCAL_GET, 0, OP_MEMORY_GROW, 0));
    inner.module = load(1);
    inner.value = 3;
    assert_int_equal(run_with(FUEL, outer, 1, NULL), CR_WASM_OK);
    assert_int_equal(inner.value, 1);
    assert_int_equal(FUEL - cr_wasm_fuel(machine), 64 * 2048 + 18 + 100 + 18);
    inner.value = 4;
    assert_int_equal(run_with(FUEL, outer, 1, NULL), CR_WASM_TOO_MANY_PAGES);
    inner.value = 10;
    assert_int_equal(run_with(FUEL, outer, 1, NULL), CR_WASM_OK);
    assert_int_equal(inner.value, UINT32_MAX);

    inner.module = outer;
    assert_int_equal(run_with(FUEL, outer, 1, NULL), CR_WASM_TOO_MANY_PAGES);
    assert_int_equal(inner.trapped_function, UINT32_MAX);
}

/* Goal: no instance sees the memory, globals or slots of another. Method: the inner one reads its
 * own and then overwrites them. The outer one calls it twice, and grows over its page. */
static void instances_are_isolated(void **state)
{
    (void)state;
    wasm_memory(&b, 1, 1);
    wasm_global(&b, 1);
    wasm_put(&body, WASM(CONST(0), OP_I32_LOAD, 0, 0, OP_GLOBAL_GET, 0, OP_I32_ADD));
    wasm_put(&body, WASM(OP_LOCAL_GET, 0, OP_I32_ADD));
    wasm_put(&body, WASM(CONST(-1), OP_LOCAL_TEE, 0, OP_GLOBAL_SET, 0));
    wasm_put(&body, WASM(CONST(0), CONST(-1), OP_I32_CONST, 0x80, 0x80, 4, OP_PREFIX, 11, 0));
    inner.function = wasm_function(&b, ":i", 1, wasm_view(&body));
    inner.module = load(1);

    wasm_import(&b, "host", "nest", ":i");
    wasm_memory(&b, 1, 2);
    wasm_global(&b, 5);
    wasm_segment(&b, WASM_DATA, 0, WASM(7));
    wasm_function(&b, "i:iiiii", 0,
                  WASM(CONST(9), OP_CALL, 0, OP_CALL, 0, OP_I32_OR, OP_LOCAL_GET, 0, OP_GLOBAL_GET,
                       0, CONST(1), OP_MEMORY_GROW, 0));
    uint64_t values[5] = {UINT64_C(0xffffffff00000003)};
    const uint64_t expected[5] = {9, UINT32_MAX, 3, 5, 1};
    cr_wasm_set_fuel(machine, FUEL);
    assert_int_equal(cr_wasm_enter(machine, load(0), &inner), CR_WASM_OK);
    assert_int_equal(cr_wasm_invoke(machine, 1, values), CR_WASM_OK);
    assert_memory_equal(values, expected, sizeof expected);
    assert_int_equal(inner.value, 1);
    static const uint8_t pages[2 * PAGE] = {7};
    assert_memory_equal(cr_wasm_memory(machine, 0, sizeof pages), pages, sizeof pages);
    cr_wasm_leave(machine);
}

/* Goal: the host gets no view that leaves the memory, also not by wrapping. */
static void views_stay_in_the_memory(void **state)
{
    (void)state;
    cr_wasm_set_fuel(machine, FUEL);
    wasm_memory(&b, 1, 1);
    assert_int_equal(cr_wasm_enter(machine, load(0), NULL), CR_WASM_OK);
    assert_non_null(cr_wasm_memory(machine, 0, PAGE));
    assert_non_null(cr_wasm_memory(machine, PAGE, 0));
    assert_null(cr_wasm_memory(machine, PAGE + 1, 0));
    assert_null(cr_wasm_memory(machine, 1, PAGE));
    assert_null(cr_wasm_memory(machine, UINT64_MAX, 2));
    assert_null(cr_wasm_memory(machine, 2, UINT64_MAX));
    assert_int_equal(cr_wasm_enter(machine, load(1), NULL), CR_WASM_OK);
    assert_non_null(cr_wasm_memory(machine, 0, 0));
    assert_null(cr_wasm_memory(machine, 0, 1));
    cr_wasm_leave(machine);
    cr_wasm_leave(machine);
}

/* Goal: arithmetic gives the canonical NaN, and `neg` keeps the bits of any other. */
static void nans_are_canonical(void **state)
{
    (void)state;
    wasm_function(&b, "f:ffF", 0,
                  WASM(OP_LOCAL_GET, 0, OP_LOCAL_GET, 0, OP_F32_MUL, OP_LOCAL_GET, 0, OP_F32_NEG,
                       OP_LOCAL_GET, 0, OP_F64_PROMOTE_F32));
    uint64_t values[3] = {0xffa00001};
    const uint64_t expected[3] = {0x7fc00000, 0x7fa00001, 0x7ff8000000000000};
    assert_int_equal(run_with(FUEL, load(0), 0, values), CR_WASM_OK);
    assert_memory_equal(values, expected, sizeof expected);
}

static void the_self_test_notices_other_rounding(void **state)
{
    (void)state;
    const int modes[] = {FE_UPWARD, FE_DOWNWARD, FE_TOWARDZERO, FE_TONEAREST};
    for (size_t i = 0; i < CR_COUNT_OF(modes); i++) {
        assert_int_equal(fesetround(modes[i]), 0);
        assert_int_equal(cr_wasm_self_test(), modes[i] == FE_TONEAREST);
    }
}

/* The instructions access `count` bytes at the address in their parameter. */
static void expect_exact_bounds(uint32_t count, struct wasm_bytes instructions)
{
    wasm_memory(&b, 1, 1);
    wasm_function(&b, "i:", 0, instructions);
    const struct cr_wasm_module *module = load(0);
    assert_int_equal(run_with(FUEL, module, 0, &(uint64_t){PAGE - count}), CR_WASM_OK);
    assert_int_equal(run_with(FUEL, module, 0, &(uint64_t){PAGE - count + 1}),
                     CR_WASM_OUT_OF_BOUNDS);
    assert_int_equal(run_with(FUEL, module, 0, &(uint64_t){UINT32_MAX}), CR_WASM_OUT_OF_BOUNDS);
}

/* Goal: each access may end where the memory ends, but not a byte later, and no offset wraps. */
static void accesses_have_exact_bounds(void **state)
{
    (void)state;
#define ADDRESS OP_LOCAL_GET, 0
    expect_exact_bounds(3 + 1, WASM(ADDRESS, OP_I32_LOAD8_S, 0, 3, OP_DROP));
    expect_exact_bounds(3 + 8, WASM(ADDRESS, OP_I64_LOAD, 0, 3, OP_DROP));
    expect_exact_bounds(3 + 1, WASM(ADDRESS, CONST(0), OP_I32_STORE8, 0, 3));
    expect_exact_bounds(3 + 8, WASM(ADDRESS, OP_I64_CONST, 0, OP_I64_STORE, 0, 3));
    for (uint8_t count = 0; count <= 2; count++) {
        expect_exact_bounds(count, WASM(ADDRESS, CONST(0), CONST(count), OP_PREFIX, 10, 0, 0));
        expect_exact_bounds(count, WASM(CONST(0), ADDRESS, CONST(count), OP_PREFIX, 10, 0, 0));
        expect_exact_bounds(count, WASM(ADDRESS, CONST(0), CONST(count), OP_PREFIX, 11, 0));
    }
}

/* Goal: a run ends if it cannot pay for pages or data, although nothing after them costs fuel. */
static void pages_and_data_are_paid_before_the_run(void **state)
{
    (void)state;
    expect_memory_price(1, 0, WASM(OP_NOP));
    wasm_segment(&b, WASM_DATA, 0, wasm_text("seventeen bytes.."));
    expect_memory_price(1, 16 + 1, WASM(OP_NOP));
}

/* Goal: an instance whose first frame does not fit traps before any of its functions runs. Method:
 * the outer instance calls it from the depth in its argument. */
static void no_instance_begins_on_a_full_stack(void **state)
{
    (void)state;
    inner.function = wasm_function(&b, ":", 0, WASM(OP_NOP));
    inner.module = load(1);
    wasm_import(&b, "host", "nest", ":i");
    wasm_function(&b, "i:", 0,
                  WASM(OP_LOCAL_GET, 0, CONST(1), OP_I32_SUB, OP_LOCAL_TEE, 0, OP_IF, WASM_VOID,
                       OP_LOCAL_GET, 0, OP_CALL, 1, OP_ELSE, OP_CALL, 0, OP_DROP, OP_END));
    const struct cr_wasm_module *outer = load(0);
    assert_int_equal(run_with(FUEL, outer, 1, &(uint64_t){1023}), CR_WASM_OK);
    assert_int_equal(run_with(FUEL, outer, 1, &(uint64_t){1024}), CR_WASM_STACK_EXHAUSTED);
    assert_int_equal(inner.trapped_function, UINT32_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(instructions_have_their_prices),
        cmocka_unit_test(memory_has_its_prices),
        cmocka_unit_test(stretches_are_paid_when_entered),
        cmocka_unit_test(free_instructions_leave_no_code),
        cmocka_unit_test(traps_name_reason_and_function),
        cmocka_unit_test(the_stack_has_exact_limits),
        cmocka_unit_test(nested_instances_share_limits),
        cmocka_unit_test(instances_are_isolated),
        cmocka_unit_test(views_stay_in_the_memory),
        cmocka_unit_test(nans_are_canonical),
        cmocka_unit_test(the_self_test_notices_other_rounding),
        cmocka_unit_test(accesses_have_exact_bounds),
        cmocka_unit_test(pages_and_data_are_paid_before_the_run),
        cmocka_unit_test(no_instance_begins_on_a_full_stack),
    };
    machine = wasm_machine(&cr_wasm_contract_limits);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
