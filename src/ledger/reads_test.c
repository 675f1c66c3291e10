/* SPDX-License-Identifier: Apache-2.0 */
/* The budgets of reads (docs/spec/reads.md). */
#include "ledger/reads.h"

#include "ledger/testing/contracts.h"

enum { BATCH = 1000, BURST = 2 * CR_READS_SAVED_MAX / BATCH, FULL = 2 * CR_READS_SAVED_MAX };

static struct world *open_with_rate(uint64_t rate)
{
    struct world *world = contracts_world_open_at(CR_PROTOCOL_4);
    set_setting(world, "reads_per_second", rate);
    return world;
}

/* Sends transactions of failing deletes, with BATCH reads each. Returns how many have run. */
static uint32_t flood(struct world *world, uint32_t seat, uint32_t count)
{
    uint32_t ran = 0;
    world->author = seat;
    for (uint32_t i = 0; i < count; i++) {
        tx_begin(world, CALLER, 0);
        for (uint32_t k = CR_READS_PER_TX; k < BATCH; k++)
            tx_delete(world, "absent");
        tx_end(world);
    }
    world_commit(world);
    for (uint32_t i = 0; i < count; i++) {
        const struct world_result *result = &world->results[i];
        assert_int_equal(result->result,
                         result->authentic ? CR_RESULT_NO_SUCH_KEY : CR_RESULT_OVER_FUEL);
        ran += result->authentic;
    }
    return ran;
}

static void there_is_no_limit_until_it_is_set(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open_at(CR_PROTOCOL_3);
    uint8_t item[CR_SETTING_BYTES] = {66, 0, CR_READS_PER_SECOND_LEAST};
    const struct cr_op set = {.type = CR_OP_SETTINGS, .value = item, .value_bytes = sizeof item};
    EXPECT(send_op(world, 0, set), BAD_SETTING);
    upgrade_to_protocol(world, CR_PROTOCOL_4);
    EXPECT(send_op(world, 0, set), OK);
    item[2]--;
    EXPECT(send_op(world, 0, set), BAD_SETTING);
    assert_int_equal(flood(world, 0, 2 * BURST), 2 * BURST);
    end_epoch(world);
    assert_int_equal(flood(world, 0, 2 * BURST), BURST);
    world_close(world);
}

/* Seat 0 floods for five seconds. Seat 1 asks for nearly its quarter, and is never refused. */
static void a_flood_gets_only_what_the_others_leave(void **unused)
{
    (void)unused;
    enum { RATE = 41 * BATCH, TURNS = 50 };
    struct world *world = open_with_rate(RATE);
    uint32_t ran = 0;
    world->unchecked = true;
    for (uint32_t turn = 0; turn < TURNS; turn++) {
        world->waited_ms += 80; /* and two commits of 10 */
        ran += flood(world, 0, 8);
        assert_int_equal(flood(world, 1, 1), 1);
    }
    const uint32_t left = 5 * RATE / BATCH - TURNS;
    assert_in_range(ran, left, left + BURST + 1);
    world_close(world);
}

/* A hostile seat without a budget orders a copy of somebody's transaction first. */
static void a_refusal_is_no_outcome(void **unused)
{
    (void)unused;
    struct world *world = open_with_rate(100);
    EXPECT(send_op(world, CALLER, op_nothing()), OK);
    assert_int_equal(flood(world, 0, BURST + 1), BURST);
    const struct cr_tx fields = tx_fields(world, CALLER, WORLD_TTL);
    const struct cr_public_key key = test_key(CALLER);
    for (uint32_t seat = 0; seat < 2; seat++) {
        world->author = seat;
        add_signed(world, &fields, &key, op_nothing());
        world_commit(world);
        assert_int_equal(world->results[0].result, seat ? CR_RESULT_OK : CR_RESULT_OVER_FUEL);
    }
    world_close(world);
}

static void a_closing_commit_is_limited(void **unused)
{
    (void)unused;
    struct world *world = open_with_rate(100);
    world->closing = true;
    assert_int_equal(flood(world, 0, BURST), CR_READS_SAVED_MAX / BATCH);
    world_close(world);
}

/* A second refills the budgets before. The look at the next commit adds half a read, rounded up. */
static int64_t reads_of(struct world *world, struct cr_op op, enum cr_result expected)
{
    world->waited_ms += 1000;
    assert_int_equal(send_op(world, expected == CR_RESULT_UNKNOWN_ACCOUNT ? 9999 : CALLER, op),
                     expected);
    return FULL + 1 - cr_ledger_reads_available(world->ledger, 0);
}

static void every_way_to_read_counts(void **unused)
{
    (void)unused;
    static const uint8_t zeros[3 * 8192];
    struct world *world = open_with_rate(100);
    const struct cr_hash id = deploy_puppet(world);
    const struct cr_op code = {.type = CR_OP_CODE, .value = zeros, .value_bytes = sizeof zeros};
    const struct cr_genesis_group rule = rule_of(1, CALLER, 2);
    const struct cr_op group = cr_groups_op_of(&rule);
    assert_int_equal(reads_of(world, op_nothing(), CR_RESULT_OK), 5);
    assert_int_equal(reads_of(world, op_nothing(), CR_RESULT_UNKNOWN_ACCOUNT), 5);
    assert_int_equal(reads_of(world, code, CR_RESULT_BAD_MODULE), 5 + 3);
    assert_int_equal(reads_of(world, group, CR_RESULT_OK), 5 + 2);

    struct script script = {0};
    DO(&script, DO_GET, TEXT(&script, "a"), PUPPET_SCRATCH, 4);
    DO(&script, DO_PUT, TEXT(&script, "b"), PUPPET_SCRATCH, 4);
    DO(&script, DO_SHA256, TEXT(&script, "c"), PUPPET_SCRATCH);
    DO(&script, DO_TRAP);
    assert_int_equal(reads_of(world, op_call(id, &script), CR_RESULT_TRAPPED), 5 + 1 + 2);
    const struct draft draft = draft_of(world, cr_groups_id(&group), op_call(id, &script));
    assert_int_equal(reads_of(world, op_propose(&draft), CR_RESULT_OK), 5 + 5 + 1 + 2);
    world_close(world);
}

/* A custom section of 16,384 bytes makes the module longer by two parts. */
static void a_module_counts_unless_it_is_listed(void **unused)
{
    (void)unused;
    static uint8_t bytes[3 * 8192];
    const struct puppet_module module = puppet_module(0);
    const uint8_t section[] = {0, 0x80, 0x80, 1};
    const struct cr_op code = {
        .type = CR_OP_CODE, .value = bytes, .value_bytes = module.count + 4 + 16384};
    memcpy(bytes, module.bytes, module.count);
    memcpy(bytes + module.count, section, sizeof section);
    struct world *world = open_with_rate(100);
    EXPECT(send_op(world, OWNER, code), OK);
    const struct cr_op op = op_deploy(cr_hash_of(bytes, code.value_bytes), &nothing);
    assert_int_equal(reads_of(world, op, CR_RESULT_OK), 5 + 1 + 2);
    assert_int_equal(reads_of(world, op, CR_RESULT_OK), 5 + 1);
    world_close(world);
}

/* Its function "run" calls `paused` until the fuel is gone. */
static struct cr_hash deploy_reader(struct world *world)
{
    static const uint8_t bytes[] = "\0asm\1\0\0\0"
                                   "\1\x08\2\x60\0\1\x7e\x60\0\0"
                                   "\2\x11\1\6creto1\6paused\0\0"
                                   "\3\2\1\1"
                                   "\7\7\1\3run\0\1"
                                   "\x0a\x0c\1\x0a\0\3\x40\x10\0\x1a\x0c\0\x0b\x0b";
    const struct cr_op code = {.type = CR_OP_CODE, .value = bytes, .value_bytes = sizeof bytes - 1};
    EXPECT(send_op(world, OWNER, code), OK);
    return deploy(world, op_deploy(cr_hash_of(bytes, code.value_bytes), &nothing));
}

/* Three proposals leave a seat with one vote of 3,001 a debt of 13,700 reads, more than the pool
 * holds. Its own share would need 30 hours for the difference. The whole rate needs 137 s for the
 * debt, and 100 s for the pool. */
static void reads_that_nobody_can_save_pay_debts(void **unused)
{
    (void)unused;
    enum { SMALL = 3 };
    struct world *world = contracts_world_new();
    world->genesis.protocol = world->host.newest_protocol = CR_PROTOCOL_4;
    world->genesis.params.epoch_ms = CR_DAY_MS; /* it caps the ledger time */
    for (uint32_t seat = 0; seat < SEATS; seat++)
        world->genesis.validators[seat].stake = seat == SMALL ? 1 : 1000;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_genesis_group rule = rule_of(1, CALLER, 2);
    struct cr_op call = op_call(deploy_reader(world), &nothing);
    call.fuel = (uint64_t)CR_FUEL_MAX / 100 * 99;
    EXPECT(send_op(world, CALLER, cr_groups_op_of(&rule)), OK);
    set_setting(world, "reads_per_second", 100);

    assert_int_equal(flood(world, SMALL, BURST - 1), BURST - 1);
    tx_begin(world, CALLER, 0);
    for (uint32_t i = 0; i < 3; i++) {
        const struct draft draft = draft_of(world, rule_id(&rule), call);
        const struct cr_op propose = op_propose(&draft);
        cr_tx_add(&world->builder, &propose);
    }
    EXPECT(tx_run(world), OK);
    world->waited_ms += 135000;
    EXPECT(send_op(world, CALLER, op_nothing()), OVER_FUEL);
    world->waited_ms += 5000;
    EXPECT(send_op(world, CALLER, op_nothing()), OK);
    world->waited_ms += 200000; /* the seat saves only from its own share */
    assert_int_equal(flood(world, SMALL, BURST), CR_READS_SAVED_MAX / BATCH);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(there_is_no_limit_until_it_is_set),
        cmocka_unit_test(a_flood_gets_only_what_the_others_leave),
        cmocka_unit_test(a_refusal_is_no_outcome),
        cmocka_unit_test(a_closing_commit_is_limited),
        cmocka_unit_test(every_way_to_read_counts),
        cmocka_unit_test(a_module_counts_unless_it_is_listed),
        cmocka_unit_test(reads_that_nobody_can_save_pay_debts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
