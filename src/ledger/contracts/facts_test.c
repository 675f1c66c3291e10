/* SPDX-License-Identifier: Apache-2.0 */
/* The host functions of protocol 4. */
#include "ledger/epochs/clock.h"
#include "ledger/testing/contracts.h"

/* Its function `run` takes an id, and returns its kind u32 and the paused time u64. */
static struct cr_op op_store(void)
{
    enum { INPUT, OUTPUT, KIND, PAUSED };
    static struct wasm_builder b;
    static struct wasm_buffer body;
    wasm_begin(&b);
    wasm_import(&b, "creto1", "input", "ii:i");
    wasm_import(&b, "creto1", "output", "ii:");
    wasm_import(&b, "creto1", "kind", "i:i");
    wasm_import(&b, "creto1", "paused", ":I");
    wasm_memory(&b, 1, WASM_NO_MAXIMUM);
    body.count = 0;
    wasm_put(&body, WASM(OP_I32_CONST, 0, OP_I32_CONST, 32, OP_CALL, INPUT, OP_DROP));
    wasm_put(&body, WASM(OP_I32_CONST, 0, OP_I32_CONST, 0, OP_CALL, KIND, OP_I32_STORE, 0, 0));
    wasm_put(&body, WASM(OP_I32_CONST, 4, OP_CALL, PAUSED, OP_I64_STORE, 0, 0));
    wasm_put(&body, WASM(OP_I32_CONST, 0, OP_I32_CONST, 12, OP_CALL, OUTPUT));
    wasm_export(&b, "run", wasm_function(&b, ":", 0, wasm_view(&body)));
    const struct wasm_bytes module = wasm_finish(&b);
    return (struct cr_op){
        .type = CR_OP_CODE, .value = module.bytes, .value_bytes = (uint32_t)module.count};
}

static struct cr_hash deploy_asker(struct world *world)
{
    const struct cr_op op = op_store();
    EXPECT(send_op(world, OWNER, op), OK);
    return deploy(world, op_deploy(cr_hash_of(op.value, op.value_bytes), &nothing));
}

struct facts {
    uint64_t kind, paused_ms;
};

static struct facts ask(struct world *world, struct cr_hash asker, struct cr_hash id)
{
    struct cr_op op = op_call(asker, &nothing);
    op.value = id.bytes;
    op.value_bytes = sizeof id.bytes;
    EXPECT(send_op(world, CALLER, op), OK);
    const uint8_t *output = last_step(world, 0).output;
    return (struct facts){cr_load_le(output, 4), cr_load_le(output + 4, 8)};
}

static void a_contract_learns_the_kind_of_an_id(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open_at(CR_PROTOCOL_4);
    const struct cr_genesis_group rule = rule_of(1, CALLER, 1);
    const struct cr_hash asker = deploy_asker(world), group = create_group(world, &rule);
    assert_int_equal(ask(world, asker, (struct cr_hash){{0}}).kind, 0);
    assert_int_equal(ask(world, asker, test_account(OWNER)).kind, 1);
    assert_int_equal(ask(world, asker, group).kind, 2);
    assert_int_equal(ask(world, asker, cr_validators_group()).kind, 2);
    assert_int_equal(ask(world, asker, asker).kind, 3);
    world_close(world);
}

static uint64_t epoch_began_ms(const struct world *world)
{
    return cr_clock_at_end(&world->host.state, world_head(world)->epoch.number - 1);
}

/* Ends a pause after two more epochs, and returns their ledger time. */
static uint64_t end_pause(struct world *world)
{
    const uint64_t began_ms = epoch_began_ms(world);
    world->waited_ms += 700;
    end_epoch(world);
    set_setting(world, "fuel_per_second", CR_FUEL_MAX);
    assert_true(epoch_began_ms(world) - began_ms >= 700);
    return epoch_began_ms(world) - began_ms;
}

/* The chain changes its protocol in the middle of the first pause. */
static void pauses_add_up_from_protocol_4_on(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open_at(CR_PROTOCOL_3);
    EXPECT(send_op(world, OWNER, op_store()), BAD_MODULE);
    set_setting(world, "fuel_per_second", 0);
    upgrade_to_protocol(world, CR_PROTOCOL_4);
    uint64_t paused_ms = end_pause(world);
    const struct cr_hash asker = deploy_asker(world);
    assert_int_equal(ask(world, asker, asker).paused_ms, paused_ms);
    set_setting(world, "fuel_per_second", 0);
    paused_ms += end_pause(world);
    assert_int_equal(ask(world, asker, asker).paused_ms, paused_ms);
    world_close(world);
}

static void a_paused_epoch_counts_if_a_recovery_ends_it(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open_at(CR_PROTOCOL_4);
    const struct cr_hash asker = deploy_asker(world);
    const struct cr_commit recovery = {.epoch = CR_ERA_EPOCHS - 1};
    set_setting(world, "fuel_per_second", 0);
    const uint64_t began_ms = epoch_began_ms(world);
    world_commit(world);
    world->recovery = &recovery;
    end_epoch(world);
    world->recovery = NULL;
    (void)end_pause(world);
    assert_int_equal(ask(world, asker, asker).paused_ms, epoch_began_ms(world) - began_ms);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_contract_learns_the_kind_of_an_id),
        cmocka_unit_test(pauses_add_up_from_protocol_4_on),
        cmocka_unit_test(a_paused_epoch_counts_if_a_recovery_ends_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
