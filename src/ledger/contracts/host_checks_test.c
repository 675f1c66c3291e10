/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: each host function checks each of its addresses, and has the price of docs/spec/host.md.
 * Method: a table has one valid request for each function, which a puppet makes. */
#include "ledger/testing/contracts.h"

/* The data of every script, by address. The own record "run" exists. */
enum { ACCOUNT = 8, CALLEE = 40, WHOLE_KEY = 72, NAME = WHOLE_KEY + 65, ZEROS = PUPPET_SCRATCH };
enum { OLD_VALUE_BYTES = 11, ENOUGH_FUEL = 150000 };

#define ACTION(body_bytes) (16 * (32 + 1 + (body_bytes)))

static const struct request {
    const char *arguments; /* a: an address whose length follows; h: of 32 bytes; -: a number */
    uint64_t words[10];
    uint32_t fuel; /* without the input of this call, and without the run of a callee */
} requests[] = {
    {"a-", {DO_INPUT, ZEROS, 5}, 50},
    {"a-", {DO_OUTPUT, ZEROS, 5}, 50 + 5 + 16 * 5},
    {"", {DO_AMOUNT}, 50},
    {"a-", {DO_FAIL, ZEROS, 5}, 50 + 5},
    {"a-", {DO_LOG, ZEROS, 5}, 50 + 5},
    {"a-", {DO_CONTEXT, ZEROS, 5}, 2000 + 216},
    {"a-a-", {DO_GET, NAME, 3, ZEROS, 5}, 2000 + 3 + OLD_VALUE_BYTES},
    {"a-a-", {DO_READ, WHOLE_KEY, 68, ZEROS, 5}, 2000 + 68 + 72 + OLD_VALUE_BYTES},
    {"h", {DO_BALANCE, ACCOUNT}, 2000},
    {"hh", {DO_WEIGHT, ACCOUNT, ACCOUNT}, 2000},
    {"a-a-", {DO_PUT, NAME, 3, ZEROS, 5}, 2000 + 3 + 5 + OLD_VALUE_BYTES + ACTION(2 + 68 + 4 + 5)},
    {"a-", {DO_DELETE, NAME, 3}, 2000 + 3 + OLD_VALUE_BYTES + ACTION(2 + 68)},
    {"h-", {DO_TRANSFER, ACCOUNT, 0}, 4000 + ACTION(32 + 8)},
    {"a-a-", {DO_EMIT, NAME, 3, ZEROS, 5}, 2000 + 3 + 5 + ACTION(2 + 3 + 2 + 5)},
    {"hha--a-a-", {DO_CALL, CALLEE, ZEROS, NAME, 3, 0, ZEROS, 5, ZEROS, 7}, 50 + 3 + 5},
    {"a-a-h", {DO_BLAKE3, ZEROS, 32, ZEROS, 5, ZEROS}, 200 + 32 + 5},
    {"a-h", {DO_SHA256, ZEROS, 5, ZEROS}, 200 + 5 + 4 * 5},
    {"a-a-a-a-", {DO_VERIFY, ZEROS, 2, ZEROS, 5, ZEROS, 3, ZEROS, 7}, 100000 + 17 + 4 * 5},
};
_Static_assert(CR_COUNT_OF(requests) == DO_TRAP - DO_INPUT, "each host function has a request");

static struct world *world;
static struct cr_hash puppet, callee; /* the callee does nothing */
static uint32_t callee_fuel;

static int deploy_both(void **unused)
{
    static struct wasm_builder b;
    (void)unused;
    world = contracts_world_open();
    puppet = deploy_puppet(world);
    wasm_export(&b, "run", wasm_function(&b, ":", 0, WASM(OP_NOP)));
    const struct wasm_bytes code = wasm_finish(&b);
    const struct cr_op op = {
        .type = CR_OP_CODE, .value = code.bytes, .value_bytes = (uint32_t)code.count};
    EXPECT(send_op(world, OWNER, op), OK);
    callee = deploy(world, op_deploy(cr_hash_of(code.bytes, code.count), &nothing));
    callee_fuel = 2000 + 4 * op.value_bytes + ACTION(32 + 32 + 2 + 3);
    return 0;
}

static int close_world(void **unused)
{
    (void)unused;
    world_close(world);
    return 0;
}

static struct script script_of(const struct request *request)
{
    struct script script = {0};
    assert_int_equal(ID(&script, test_account(0)), ACCOUNT);
    assert_int_equal(ID(&script, callee), CALLEE);
    assert_int_equal(script_data(&script, key_of(puppet, "run"), 68), WHOLE_KEY);
    script_add(&script, request->words, CR_COUNT_OF(request->words));
    return script;
}

static enum cr_result make_request(const struct request *request, uint32_t fuel)
{
    struct script script = {0};
    world->waited_ms += 1000; /* for the budget */
    DO(&script, DO_PUT, TEXT(&script, "run"), ZEROS, OLD_VALUE_BYTES);
    EXPECT(play(world, puppet, &script), OK);
    script = script_of(request);
    struct cr_op call = op_call(puppet, &script);
    call.fuel = fuel;
    return send_op(world, CALLER, call);
}

/* The puppet's instructions load the arguments, call, and store the result. */
static uint32_t fuel_of_instructions(const struct request *request)
{
    const char *signature =
        cr_contract_environment(CR_PROTOCOL_3).imports[request->words[0] - 1].signature;
    const char result = strchr(signature, ':')[1];
    const uint32_t arguments = (uint32_t)strcspn(signature, ":");
    assert_int_equal(arguments, strlen(request->arguments));
    return arguments * (FUEL_PLAIN + FUEL_FAR_LOAD) + FUEL_CALL +
           (result != 0 ? FUEL_PLAIN + FUEL_ACCESS : 0u) + (result == 'i' ? FUEL_PLAIN : 0u);
}

/* `fail` ends the run before the puppet's tests for the later commands, and the end of its loop. */
enum {
    FUEL_AFTER_FAIL =
        (PUPPET_COMMANDS - DO_FAIL - 1) * (3 * FUEL_PLAIN + FUEL_FAR_LOAD + FUEL_BRANCH) +
        2 * FUEL_PLAIN + FUEL_FAR_LOAD + FUEL_BRANCH
};

/* A request is compared with a script of the same length that requests nothing. */
static void each_function_has_its_exact_price(void **unused)
{
    (void)unused;
    EXPECT(make_request(&(struct request){.words = {DO_NOTHING}}, ENOUGH_FUEL), OK);
    const uint32_t idle_fuel = last_step(world, 0).fuel_used;
    for (const struct request *r = requests; r < requests + CR_COUNT_OF(requests); r++) {
        const bool fails = r->words[0] == DO_FAIL;
        uint32_t fuel = idle_fuel + fuel_of_instructions(r) + r->fuel;
        if (r->words[0] == DO_INPUT) fuel += script_of(r).count;
        if (r->words[0] == DO_CALL) fuel += callee_fuel;
        if (fails) fuel -= FUEL_AFTER_FAIL;
        assert_int_equal(make_request(r, fuel), fails ? CR_RESULT_CONTRACT_FAILED : CR_RESULT_OK);
        assert_int_equal(last_step(world, 0).fuel_used, fuel);
        EXPECT(make_request(r, fuel - 1), OUT_OF_FUEL);
    }
}

/* Only a run that has paid learns that the module lacks the function. */
static void a_module_is_paid_for_before_it_is_loaded(void **unused)
{
    (void)unused;
    struct cr_op call = op_call(callee, &nothing);
    call.key_bytes--;
    call.fuel = 2000 + 4 * get_contract(world, callee).code_bytes;
    EXPECT(send_op(world, CALLER, call), NO_SUCH_FUNCTION);
    call.fuel--;
    EXPECT(send_op(world, CALLER, call), OUT_OF_FUEL);
}

static bool is_out_of_bounds(struct request request, size_t word, uint64_t address)
{
    struct cr_trap trap;
    request.words[word] = address;
    if (make_request(&request, ENOUGH_FUEL) != CR_RESULT_TRAPPED) return false;
    const struct cr_step step = last_step(world, 0);
    assert_true(cr_trap_decode(step.output, step.output_bytes, &trap));
    return trap.reason == CR_TRAP_OUT_OF_BOUNDS;
}

/* Each range may end where the memory ends, but not a byte later, and it does not wrap. */
static void each_address_is_checked(void **unused)
{
    (void)unused;
    for (const struct request *r = requests; r < requests + CR_COUNT_OF(requests); r++) {
        for (size_t word = 1; word <= strlen(r->arguments); word++) {
            const char kind = r->arguments[word - 1];
            if (kind == '-') continue;
            const uint64_t count = kind == 'h' ? CR_HASH_BYTES : r->words[word + 1];
            assert_false(is_out_of_bounds(*r, word, CR_WASM_PAGE_BYTES - count));
            assert_true(is_out_of_bounds(*r, word, CR_WASM_PAGE_BYTES - count + 1));
            assert_true(is_out_of_bounds(*r, word, UINT32_MAX));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_function_has_its_exact_price),
        cmocka_unit_test(a_module_is_paid_for_before_it_is_loaded),
        cmocka_unit_test(each_address_is_checked),
    };
    return cmocka_run_group_tests(tests, deploy_both, close_world);
}
