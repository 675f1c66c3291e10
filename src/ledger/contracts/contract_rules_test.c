/* SPDX-License-Identifier: Apache-2.0 */
/* CODE, DEPLOY and UPGRADE, and what other operations may not do with a contract. */
#include "ledger/contracts/code.h"
#include "ledger/testing/contracts.h"

static const struct cr_hash stays;

static enum cr_result store(struct world *world, const uint8_t *bytes, size_t count)
{
    return send_op(
        world, OWNER,
        (struct cr_op){.type = CR_OP_CODE, .value = bytes, .value_bytes = (uint32_t)count});
}

/* A custom section fills the module up to its limit. */
static void only_valid_modules_are_stored_and_they_come_back_whole(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    static struct wasm_builder b;
    static struct wasm_buffer large;
    static uint8_t back[CR_MODULE_BYTES_MAX];
    const struct puppet_module puppet = puppet_module(0);
    EXPECT(store(world, NULL, 0), BAD_MODULE);
    EXPECT(store(world, puppet.bytes, puppet.count - 1), BAD_MODULE);
    EXPECT(store(world, (const uint8_t *)"(module)", 8), BAD_MODULE);
    wasm_begin(&b);
    wasm_import(&b, "wasi_snapshot_preview1", "proc_exit", "i:");
    EXPECT(store(world, wasm_finish(&b).bytes, b.module.count), BAD_MODULE);

    for (uint32_t count = CR_MODULE_BYTES_MAX + 1; count >= CR_MODULE_BYTES_MAX; count--) {
        large.count = 0;
        wasm_put(&large, (struct wasm_bytes){puppet.bytes, puppet.count});
        wasm_put_op(&large, 0, count - puppet.count - 4);
        wasm_put(&large, WASM(0));
        while (large.count < count)
            wasm_put(&large, WASM((uint8_t)(large.count % 251)));
        assert_int_equal(store(world, large.bytes, count) == CR_RESULT_OK,
                         count == CR_MODULE_BYTES_MAX);
    }
    const struct cr_hash code = cr_hash_of(large.bytes, large.count);
    assert_int_equal(cr_code_read(&world->host.state, &code, back), sizeof back);
    assert_memory_equal(back, large.bytes, sizeof back);
    EXPECT(send_op(world, OWNER, op_deploy(code, &nothing)), OUT_OF_FUEL);
    world_close(world);
}

static void a_deploy_needs_code_an_owner_and_the_right(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    struct cr_op op = op_deploy(id, &nothing);
    EXPECT(send_op(world, OWNER, op), NO_SUCH_CODE);
    op.other = get_contract(world, id).code;
    op.owner = test_account(PEOPLE);
    EXPECT(send_op(world, OWNER, op), UNKNOWN_RECEIVER);
    op.owner = id;
    EXPECT(send_op(world, OWNER, op), IS_CONTRACT);
    op.owner = stays;
    assert_true(get_contract(world, deploy(world, op)).is_frozen);

    set_setting(world, "deployers", 1);
    EXPECT(send_op(world, OWNER, op), NOT_OPERATOR);
    EXPECT(send_op(world, 0, op), OK);
    EXPECT(send_op(world, OWNER, op_upgrade(id, store_puppet(world, 1), &nothing)), OK);
    world_close(world);
}

static void a_governed_chain_begins_without_free_deploys(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_new();
    world->genesis.protocol = CR_PROTOCOL_2;
    cr_ledger_start_genesis(world->ledger);
    upgrade_to_protocol(world, CR_PROTOCOL_3);
    const struct cr_op op = op_deploy(store_puppet(world, 0), &nothing);
    EXPECT(send_op(world, OWNER, op), NOT_OPERATOR);
    EXPECT(send_op(world, 0, op), OK);
    world_close(world);
}

static void nobody_else_writes_below_a_contract(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    struct script init = {0};
    DO(&init, DO_PUT, TEXT(&init, "k"), TEXT(&init, "v"));
    const struct cr_hash id = deploy(world, op_deploy(store_puppet(world, 0), &init));
    const char *key = key_of(id, "");
    struct cr_op op = {.type = CR_OP_PREFIX,
                       .key = (const uint8_t *)key,
                       .key_bytes = CR_CONTRACT_PREFIX_BYTES,
                       .to = test_account(0)};
    EXPECT(send_op(world, 0, op), OK); /* it gives the registrar nothing */
    op.type = CR_OP_PUT;
    EXPECT(send_op(world, 0, op), RESERVED);
    op.key_bytes = (uint32_t)strlen(key_of(id, "k"));
    static const enum cr_op_type types[] = {CR_OP_PUT, CR_OP_DELETE, CR_OP_GIVE};
    for (size_t i = 0; i < CR_COUNT_OF(types); i++) {
        op.type = types[i];
        EXPECT(send_op(world, 0, op), NOT_OWNER);
        EXPECT(send_op(world, OWNER, op), NOT_OWNER);
    }
    EXPECT(play(world, id, &init), OK);
    op.type = CR_OP_PUT;
    (void)key_of(test_account(3), "k");
    EXPECT(send_op(world, CALLER, op), OK);
    world_close(world);
}

static void a_contract_gets_no_role(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world), own = test_account(0);
    const struct cr_hash seat = test_validator_id(0);
    struct cr_genesis_group rule = rule_of(1, 1, 1);
    rule_add(&rule, id, 1);
    const struct cr_op ops[] = {
        cr_groups_op_of(&rule),
        op_quota(id, NO_LIMITS),
        {.type = CR_OP_GIVE, .key = (const uint8_t *)"k", .key_bytes = 1, .to = id},
        {.type = CR_OP_PREFIX, .key = (const uint8_t *)"k/", .key_bytes = 2, .to = id},
        {.type = CR_OP_DECIDER, .to = id},
        {.type = CR_OP_DECIDER, .to = own, .other = id},
        {.type = CR_OP_KEY, .to = own, .other = id},
        {.type = CR_OP_PROFILE, .to = seat, .other = id},
        {.type = CR_OP_COMMISSION, .to = seat, .other = id, .amount = 1},
    };
    for (size_t i = 0; i < CR_COUNT_OF(ops); i++)
        EXPECT(send_op(world, 0, ops[i]), IS_CONTRACT);
    const struct draft draft = draft_of(world, id, op_nothing());
    EXPECT(send_op(world, OWNER, op_propose(&draft)), NOT_MEMBER);
    world_close(world);
}

/* ---- upgrades ---- */

enum { NOTICE_MS = 3 * WORLD_EPOCH_MS };

static struct cr_hash deploy_with_notice(struct world *world)
{
    struct cr_op op = op_deploy(store_puppet(world, 0), &nothing);
    op.numbers[0] = NOTICE_MS;
    return deploy(world, op);
}

/* Whether it has taken effect, as its trace shows. */
static bool upgrade(struct world *world, struct cr_op op)
{
    EXPECT(send_op(world, OWNER, op), OK);
    return last_step(world, 0).actions_count > 0;
}

static void wait_for_notice(struct world *world)
{
    for (uint32_t i = 0; i <= NOTICE_MS / WORLD_EPOCH_MS; i++)
        end_epoch(world);
}

static void an_upgrade_takes_effect_after_its_notice(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_with_notice(world), code = store_puppet(world, 1);
    struct script migrate = {0};
    DO(&migrate, DO_PUT, TEXT(&migrate, "version"), TEXT(&migrate, "2"));
    struct cr_op op = op_upgrade(id, code, &migrate);
    op.numbers[0] = 0; /* the old notice holds for it */
    EXPECT(send_op(world, CALLER, op), NOT_OWNER);
    EXPECT(send_op(world, OWNER, op_upgrade(id, id, &nothing)), NO_SUCH_CODE);
    assert_false(upgrade(world, op));
    end_epoch(world);
    EXPECT(send_op(world, OWNER, op), TOO_EARLY);
    expect_own(world, id, "version", NULL);
    wait_for_notice(world);
    op.fuel++;
    assert_true(upgrade(world, op));
    expect_own(world, id, "version", "2");

    struct script traps = {0};
    DO(&traps, DO_TRAP);
    op = op_upgrade(id, code, &traps); /* the same code runs no `migrate` */
    op.owner = test_account(CALLER);
    assert_true(upgrade(world, op));
    EXPECT(send_op(world, OWNER, op), NOT_OWNER);
    op.flags[0] = true;
    EXPECT(send_op(world, CALLER, op), OK);
    EXPECT(send_op(world, CALLER, op), FROZEN);
    world_close(world);
}

/* The notice is the time in which users can leave, and they cannot during a pause. */
static void a_pause_ends_an_announcement(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_op op = op_upgrade(deploy_with_notice(world), store_puppet(world, 1), &nothing);
    assert_false(upgrade(world, op));
    set_setting(world, "fuel_per_second", 0);
    wait_for_notice(world);
    set_setting(world, "fuel_per_second", CR_FUEL_MAX);
    assert_false(upgrade(world, op));
    wait_for_notice(world);
    assert_true(upgrade(world, op));
    world_close(world);
}

/* It may have lost the calls by which users have left. */
static void a_recovery_ends_an_announcement(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_op op = op_upgrade(deploy_with_notice(world), store_puppet(world, 1), &nothing);
    const struct cr_commit recovery = {.epoch = CR_ERA_EPOCHS - 1};
    assert_false(upgrade(world, op));
    world->recovery = &recovery;
    end_epoch(world);
    world->recovery = NULL;
    wait_for_notice(world);
    assert_false(upgrade(world, op));
    wait_for_notice(world);
    assert_true(upgrade(world, op));
    world_close(world);
}

/* Otherwise reviewed code over forged records would look like a new contract. */
static void a_contract_shows_that_it_had_other_code(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_puppet(world);
    struct cr_contract contract;
    for (int32_t variant = 0; variant < 2; variant++) {
        assert_true(upgrade(world, op_upgrade(id, store_puppet(world, variant), &nothing)));
        assert_true(cr_contracts_find(&world->host.state, &id, &contract));
        assert_int_equal(contract.upgraded_at, variant == 0 ? 0 : world_head(world)->index);
    }
    world_close(world);
}

/* Otherwise a contract would go live without the records that its author relies on. */
static void init_and_migrate_of_another_type_are_not_skipped(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    static struct wasm_builder b;
    const struct cr_hash id = deploy_puppet(world);
    wasm_begin(&b);
    const uint32_t function = wasm_function(&b, ":i", 0, WASM(OP_I32_CONST, 0));
    wasm_export(&b, "init", function);
    wasm_export(&b, "migrate", function);
    const struct wasm_bytes module = wasm_finish(&b);
    const struct cr_hash code = cr_hash_of(module.bytes, module.count);
    EXPECT(store(world, module.bytes, module.count), OK);
    EXPECT(send_op(world, OWNER, op_deploy(code, &nothing)), NO_SUCH_FUNCTION);
    EXPECT(send_op(world, OWNER, op_upgrade(id, code, &nothing)), NO_SUCH_FUNCTION);
    world_close(world);
}

/* Whatever differs from the announcement begins a new notice. */
static void only_the_announced_upgrade_takes_effect(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct cr_hash id = deploy_with_notice(world);
    const struct cr_op announced = op_upgrade(id, store_puppet(world, 1), &nothing);
    struct cr_op others[] = {announced, announced, announced,
                             announced, announced, op_upgrade(id, stays, &nothing)};
    others[0].other = store_puppet(world, 2);
    others[1].owner = test_account(CALLER);
    others[2].numbers[0] = 0;
    others[3].flags[0] = true;
    others[4].value_bytes = 8;
    for (size_t i = 0; i < CR_COUNT_OF(others); i++) {
        assert_false(upgrade(world, announced));
        wait_for_notice(world);
        assert_false(upgrade(world, others[i]));
    }
    assert_int_equal(get_contract(world, id).due_ms, 0); /* the last one has cancelled */
    world_close(world);
}

static void an_announcement_lapses_after_a_week(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_new();
    world->epoch_ms = world->genesis.params.epoch_ms = 7 * CR_DAY_MS;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_hash id = deploy_with_notice(world);
    const struct cr_op op = op_upgrade(id, store_puppet(world, 1), &nothing);
    assert_false(upgrade(world, op));
    world->waited_ms += NOTICE_MS + CR_UPGRADE_WINDOW_MS - 10; /* a commit takes 10 ms */
    assert_false(upgrade(world, op));
    end_epoch(world);
    world->waited_ms += NOTICE_MS + CR_UPGRADE_WINDOW_MS - 30;
    assert_true(upgrade(world, op));
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_valid_modules_are_stored_and_they_come_back_whole),
        cmocka_unit_test(a_deploy_needs_code_an_owner_and_the_right),
        cmocka_unit_test(a_governed_chain_begins_without_free_deploys),
        cmocka_unit_test(nobody_else_writes_below_a_contract),
        cmocka_unit_test(a_contract_gets_no_role),
        cmocka_unit_test(an_upgrade_takes_effect_after_its_notice),
        cmocka_unit_test(a_pause_ends_an_announcement),
        cmocka_unit_test(a_recovery_ends_an_announcement),
        cmocka_unit_test(a_contract_shows_that_it_had_other_code),
        cmocka_unit_test(init_and_migrate_of_another_type_are_not_skipped),
        cmocka_unit_test(only_the_announced_upgrade_takes_effect),
        cmocka_unit_test(an_announcement_lapses_after_a_week),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
