/* SPDX-License-Identifier: Apache-2.0 */
/* CHECK: a transaction that is executed only if records are as its sender has read them. */
#include "ledger/testing/groups.h"

enum { ANN = 1, BOB = 2 };

static struct cr_op check_of(const char *key)
{
    return (struct cr_op){
        .type = CR_OP_CHECK, .key = (const uint8_t *)key, .key_bytes = (uint32_t)strlen(key)};
}

static struct cr_op is_absent(const char *key)
{
    struct cr_op op = check_of(key);
    op.flags[0] = true;
    return op;
}

static struct cr_op has_version(const char *key, uint64_t version)
{
    struct cr_op op = check_of(key);
    op.amount = version;
    return op;
}

static struct cr_op has_value(const char *key, const char *value)
{
    struct cr_op op = check_of(key);
    op.value = (const uint8_t *)value;
    op.value_bytes = (uint32_t)strlen(value);
    return op;
}

static void add(struct world *world, struct cr_op op)
{
    cr_tx_add(&world->builder, &op);
}

/* ANN has written "a" = "open" and the empty "e" in commit 1. */
static struct world *open_records(void)
{
    struct world *world = groups_world_open();
    tx_begin(world, ANN, 0);
    tx_put(world, "a", "open");
    tx_put(world, "e", "");
    EXPECT(tx_run(world), OK);
    return world;
}

static void anybody_can_check_any_record(void **unused)
{
    (void)unused;
    struct world *world = open_records();
    const struct cr_op hold[] = {is_absent("b"), has_version("a", 1), has_value("a", "open"),
                                 has_value("e", "")};
    const struct cr_op fail[] = {is_absent("a"),      is_absent("e"),        has_version("a", 2),
                                 has_version("b", 1), has_value("a", "ope"), has_value("a", "opem"),
                                 has_value("a", ""),  has_value("b", "")};
    for (size_t i = 0; i < CR_COUNT_OF(hold); i++)
        EXPECT(send_op(world, BOB, hold[i]), OK);
    for (size_t i = 0; i < CR_COUNT_OF(fail); i++)
        EXPECT(send_op(world, BOB, fail[i]), CHECK_FAILED);
    world_expect(world, "a", "open", ANN, 1);
    world_close(world);
}

static void a_failed_check_undoes_the_transaction_and_is_named(void **unused)
{
    (void)unused;
    struct world *world = open_records();
    tx_begin(world, ANN, 0);
    add(world, has_version("a", 1));
    tx_put(world, "a", "paid");
    add(world, is_absent("e"));
    EXPECT(tx_run(world), CHECK_FAILED);
    EXPECT_OPS(world, 0, CR_RESULT_ABORTED, CR_RESULT_ABORTED, CR_RESULT_CHECK_FAILED);
    world_expect(world, "a", "open", ANN, 1);
    world_close(world);
}

/* The second time the transaction has a rule, so its writes go through the journal. */
static void a_check_sees_the_operations_before_it(void **unused)
{
    (void)unused;
    for (uint32_t has_rule = 0; has_rule <= 1; has_rule++) {
        struct world *world = open_records();
        const struct cr_genesis_group rule = rule_of(1, ANN, 1);
        tx_begin(world, ANN, 0);
        if (has_rule) add(world, cr_groups_op_of(&rule));
        tx_put(world, "a", "paid");
        tx_delete(world, "e");
        add(world, has_value("a", "paid"));
        add(world, has_version("a", 2));
        add(world, is_absent("e"));
        EXPECT(tx_run(world), OK);
        world_close(world);
    }
}

static void of_two_writers_with_one_version_the_first_wins(void **unused)
{
    (void)unused;
    struct world *world = open_records();
    for (uint32_t i = 0; i < 2; i++) {
        tx_begin(world, ANN, 0);
        add(world, has_version("a", 1));
        tx_put(world, "a", i == 0 ? "first" : "second");
        tx_end(world);
    }
    world_commit(world);
    EXPECT(world->results[1].result, CHECK_FAILED);
    world_expect(world, "a", "first", ANN, 2);
    world_close(world);
}

/* They are not operations with a rule, of which a transaction has at most 32. */
static void a_transaction_can_have_the_most_checks(void **unused)
{
    (void)unused;
    struct world *world = open_records();
    tx_begin(world, BOB, 0);
    for (uint32_t i = 0; i < CR_OPS_MAX; i++)
        add(world, has_version("a", 1));
    EXPECT(tx_run(world), OK);
    world_close(world);
}

static void a_proposal_is_checked_when_it_is_executed(void **unused)
{
    (void)unused;
    struct world *world = open_records();
    const struct cr_genesis_group rule = rule_of(2, ANN, 2);
    const struct draft draft = draft_of(world, create_group(world, &rule), has_version("a", 1));
    assert_int_equal(propose(world, ANN, &draft), 0);
    tx_begin(world, ANN, 0);
    tx_put(world, "a", "open");
    EXPECT(tx_run(world), OK);
    assert_int_equal(approve(world, BOB, &draft), 0);
    EXPECT(get_proposal(world, &draft).last_result, CHECK_FAILED);
    world_close(world);
}

static void earlier_protocols_do_not_execute_a_check(void **unused)
{
    (void)unused;
    static const uint32_t protocols[] = {CR_PROTOCOL_1, CR_PROTOCOL_DRAFT};
    for (size_t i = 0; i < CR_COUNT_OF(protocols); i++) {
        struct world *world = groups_world_new();
        world->genesis.protocol = protocols[i];
        cr_ledger_start_genesis(world->ledger);
        tx_begin(world, ANN, 0);
        add(world, is_absent("a"));
        tx_put(world, "a", "b");
        tx_end(world);
        world_commit(world);
        assert_int_equal(world->results_count, 0);
        world_expect(world, "a", NULL, 0, 0);
        world_close(world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(anybody_can_check_any_record),
        cmocka_unit_test(a_failed_check_undoes_the_transaction_and_is_named),
        cmocka_unit_test(a_check_sees_the_operations_before_it),
        cmocka_unit_test(of_two_writers_with_one_version_the_first_wins),
        cmocka_unit_test(a_transaction_can_have_the_most_checks),
        cmocka_unit_test(a_proposal_is_checked_when_it_is_executed),
        cmocka_unit_test(earlier_protocols_do_not_execute_a_check),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
