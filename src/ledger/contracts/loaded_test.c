/* SPDX-License-Identifier: Apache-2.0 */
/* From protocol 4 on, the budgets pay for the bytes of a module only if it is not listed. */
#include "ledger/contracts/calls.h"
#include "ledger/testing/contracts.h"
#include "ledger/view.h"

/* A commit refills at most 1 fuel. */
static struct world *open_without_refills(uint32_t protocol)
{
    struct world *world = contracts_world_open_at(protocol);
    set_setting(world, "fuel_per_second", 1);
    return world;
}

static struct cr_hash deploy_variant(struct world *world, int32_t variant)
{
    return deploy(world, op_deploy(store_puppet(world, variant), &nothing));
}

static struct cr_loaded list_of(const struct world *world)
{
    struct cr_loaded loaded;
    cr_loaded_get(&world->host.state, &loaded);
    return loaded;
}

/* Returns for how many runs of a call the budgets have not paid the bytes. */
static uint64_t free_runs(struct world *world, struct cr_op call, enum cr_result expected)
{
    const uint64_t loading = (uint64_t)puppet_module(0).count * CR_FUEL_PER_CODE_BYTE;
    const int64_t before = cr_ledger_fuel_available(world->ledger, 0);
    assert_int_equal(send_op(world, CALLER, call), expected);
    const int64_t taken = before - cr_ledger_fuel_available(world->ledger, 0);
    const uint64_t spared = last_step(world, 0).fuel_used - (uint64_t)taken;
    assert_in_range(spared % loading, 0, 1);
    return spared / loading;
}

static void a_listed_module_takes_less_and_uses_the_same(void **unused)
{
    (void)unused;
    struct world *world = open_without_refills(CR_PROTOCOL_3);
    const struct cr_op call = op_call(deploy_puppet(world), &nothing);
    assert_int_equal(free_runs(world, call, CR_RESULT_OK), 0);
    const uint32_t used = last_step(world, 0).fuel_used;
    upgrade_to_protocol(world, CR_PROTOCOL_4);
    assert_int_equal(free_runs(world, call, CR_RESULT_OK), 0);
    assert_int_equal(free_runs(world, call, CR_RESULT_OK), 1);
    assert_int_equal(last_step(world, 0).fuel_used, used);
    world_close(world);
}

static void a_failure_lists_what_it_has_paid_for(void **unused)
{
    (void)unused;
    static struct script traps;
    DO(&traps, DO_TRAP);
    struct world *world = open_without_refills(CR_PROTOCOL_3);
    const struct cr_op call = op_call(deploy_puppet(world), &traps);
    struct cr_op poor = call;
    poor.fuel = CR_FUEL_PER_RUN;
    upgrade_to_protocol(world, CR_PROTOCOL_4);
    assert_int_equal(free_runs(world, poor, CR_RESULT_OUT_OF_FUEL), 0);
    assert_int_equal(free_runs(world, call, CR_RESULT_TRAPPED), 0);
    assert_int_equal(free_runs(world, call, CR_RESULT_TRAPPED), 1);
    assert_int_equal(free_runs(world, poor, CR_RESULT_OUT_OF_FUEL), 0);
    world_close(world);
}

static void all_runs_pay_once_their_transaction_has_emptied_the_list(void **unused)
{
    (void)unused;
    static struct script twice;
    struct world *world = open_without_refills(CR_PROTOCOL_3);
    const struct cr_hash inner = deploy_puppet(world);
    struct cr_hash outer;
    upgrade_to_protocol(world, CR_PROTOCOL_4);
    for (int32_t variant = 1; variant <= CR_LOADED_MODULES_MAX; variant++)
        outer = deploy_variant(world, variant);
    assert_int_equal(list_of(world).count, CR_LOADED_MODULES_MAX);
    script_call(&twice, inner, 0, &nothing);
    script_call(&twice, inner, 0, &nothing);
    assert_int_equal(free_runs(world, op_call(outer, &twice), CR_RESULT_OK), 1);
    assert_int_equal(list_of(world).count, 1);
    assert_int_equal(free_runs(world, op_call(outer, &twice), CR_RESULT_OK), 2);
    assert_int_equal(free_runs(world, op_call(outer, &twice), CR_RESULT_OK), 3);
    world_close(world);
}

static bool get_nothing(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    (void)context, (void)key, (void)out;
    return false;
}

static bool is_cached(const struct world *world, const struct cr_hash *code)
{
    const struct cr_state empty = {.get = get_nothing};
    return cr_code_cache_load(world->host.runner->cache, CR_PROTOCOL_4, &empty, code, 0) != NULL;
}

/* Others could displace the listed ones, whose loading nobody pays for. */
static void the_cache_has_only_listed_modules(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open_at(CR_PROTOCOL_4);
    struct cr_runner *runner = world->host.runner;
    const struct cr_hash code = get_contract(world, deploy_puppet(world)).code;
    for (int32_t variant = 1; variant <= CR_LOADED_MODULES_MAX; variant++) {
        assert_true(is_cached(world, &code));
        (void)deploy_variant(world, variant);
    }
    assert_false(is_cached(world, &code));

    struct cr_view view; /* as in a rehearsal */
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    cr_calls_begin_tx(runner, NULL);
    cr_calls_use_list(runner, &view.context);
    assert_non_null(cr_calls_load(runner, &view.context, &code));
    assert_false(is_cached(world, &code));
    world_close(world);
}

static void the_list_has_a_million_bytes(void **unused)
{
    (void)unused;
    struct cr_loaded loaded = {0};
    for (uint8_t i = 0; i < 4; i++)
        cr_loaded_add(&loaded, &(struct cr_hash){{i}}, 250000);
    assert_int_equal(loaded.count, 4);
    cr_loaded_add(&loaded, &(struct cr_hash){{4}}, 1);
    assert_true(loaded.count == 1 && loaded.bytes == 1);
}

/* Two calls use the whole limit, although they take less from the budgets. */
static void a_closing_commit_counts_listed_bytes(void **unused)
{
    (void)unused;
    static struct script traps;
    DO(&traps, DO_TRAP);
    struct world *world = open_without_refills(CR_PROTOCOL_4);
    struct cr_op call = op_call(deploy_puppet(world), &traps);
    call.fuel = CR_FUEL_MAX / 2;
    for (uint32_t i = 0; i < 3; i++) {
        tx_begin(world, CALLER, 0);
        cr_tx_add(&world->builder, &call);
        tx_end(world);
    }
    world->closing = true;
    world_commit(world);
    EXPECT(world->results[1].result, TRAPPED);
    EXPECT(world->results[2].result, OVER_FUEL);
    world_close(world);
}

static enum cr_result try_rate(struct world *world, uint64_t rate)
{
    uint8_t bytes[CR_SETTING_BYTES];
    cr_store_le(bytes, cr_setting_named("fuel_per_second")->id, 2);
    cr_store_le(bytes + 2, rate, 8);
    const struct cr_op op = {.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes};
    return send_op(world, 0, op);
}

static void the_rate_may_be_ten_times_higher(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open_at(CR_PROTOCOL_3);
    EXPECT(try_rate(world, 100000001), BAD_SETTING);
    upgrade_to_protocol(world, CR_PROTOCOL_4);
    EXPECT(try_rate(world, 1000000000), OK);
    EXPECT(try_rate(world, 1000000001), BAD_SETTING);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_listed_module_takes_less_and_uses_the_same),
        cmocka_unit_test(a_failure_lists_what_it_has_paid_for),
        cmocka_unit_test(all_runs_pay_once_their_transaction_has_emptied_the_list),
        cmocka_unit_test(the_cache_has_only_listed_modules),
        cmocka_unit_test(the_list_has_a_million_bytes),
        cmocka_unit_test(a_closing_commit_counts_listed_bytes),
        cmocka_unit_test(the_rate_may_be_ten_times_higher),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
