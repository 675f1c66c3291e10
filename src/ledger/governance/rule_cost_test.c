/* SPDX-License-Identifier: Apache-2.0 */
/* rule_cost_test.c: the work that accounts can cause is bounded, and counts for their quota. */
#include "ledger/governance/organisations.h"
#include "ledger/testing/groups.h"
#include "ledger/testing/seats.h"

static struct cr_state plain;
static uint64_t reads;

static bool get_and_count(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    reads++;
    return plain.get(context, key, out);
}

static void count_reads(struct world *world)
{
    plain = world->host.state;
    world->host.state.get = get_and_count;
    world->unchecked = true;
}

/* ---- seats ---- */

/* Reading a seat also hashes its key. */
static void expect_few_reads(struct world *world, struct cr_public_key sender, struct cr_op op)
{
    enum { TXS = 8, READS_PER_OP = 32 };
    for (uint32_t tx = 0; tx < TXS; tx++) {
        tx_begin_as(world, sender);
        for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++)
            cr_tx_add(&world->builder, &op);
        tx_end(world);
    }
    reads = 0;
    world_commit(world);
    assert_int_equal(world->results[TXS - 1].result, CR_RESULT_OK);
    assert_in_range(reads, 1, TXS * CR_RULE_OPS_MAX * READS_PER_OP);
}

static void a_commit_reads_the_seats_once(void **unused)
{
    const uint32_t last = CR_VALIDATORS_MAX - 1;
    struct world *world = chain_start(economy_new(CR_VALIDATORS_MAX, 1000, 1000));
    (void)unused;
    count_reads(world);
    expect_few_reads(world, test_key(STRANGER),
                     (struct cr_op){.type = CR_OP_KEY, .to = test_account(STRANGER)});
    expect_few_reads(world, node_key(last), op_on(CR_OP_COMMISSION, last, 0));
    expect_few_reads(world, node_key(last), op_on(CR_OP_BOND, last, 1));
    expect_few_reads(world, node_key(last), op_on(CR_OP_PROFILE, last, 0));
    world_close(world);
}

static void add_join_and_bond(struct world *world, uint32_t validator, uint64_t bond)
{
    struct cr_op op =
        op_with_profile(world, CR_OP_JOIN, test_validator(validator), test_account(BANK));
    op.amount = 1;
    tx_begin(world, BANK, 0);
    cr_tx_add(&world->builder, &op);
    op = op_on(CR_OP_BOND, validator, bond);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
}

static void add_bond(struct world *world, uint32_t validator)
{
    const struct cr_op op = op_on(CR_OP_BOND, validator, 1);
    tx_begin(world, BANK, 0);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
}

static void the_cache_follows_a_seat_that_is_taken_or_undone(void **unused)
{
    static const enum cr_result expected[] = {CR_RESULT_UNKNOWN_VALIDATOR, CR_RESULT_ZERO_AMOUNT,
                                              CR_RESULT_UNKNOWN_VALIDATOR, CR_RESULT_OK,
                                              CR_RESULT_OK};
    struct world *world = chain_start(economy_new(4, 1000, 1000));
    (void)unused;
    add_bond(world, 9);
    add_join_and_bond(world, 9, 0);
    add_bond(world, 9);
    add_join_and_bond(world, 9, 1);
    add_bond(world, 9);
    world_commit(world);
    for (size_t i = 0; i < CR_COUNT_OF(expected); i++)
        assert_int_equal(world->results[i].result, expected[i]);
    world_close(world);
}

/* ---- proposals ---- */

static struct cr_op op_put(void)
{
    return (struct cr_op){.type = CR_OP_PUT, .key = (const uint8_t *)"k", .key_bytes = 1};
}

/* The oldest proposal stays open; it keeps none of the others from their turn. */
static void an_epoch_expires_a_bounded_number_of_proposals(void **unused)
{
    enum { UNTIL = 20, MEMBERS = 3 * CR_EXPIRY_STEPS_MAX / CR_OPEN_PER_PROPOSER_MAX, FIRST = 100 };
    struct world *world = groups_world_open();
    const struct cr_genesis_group lasting = rule_of(2, 0, 2);
    const struct draft oldest = draft_of(world, create_group(world, &lasting), op_put());
    (void)unused;
    assert_int_equal(propose(world, 0, &oldest), 0);
    for (uint32_t person = FIRST; person < FIRST + MEMBERS; person++) {
        struct cr_genesis_group rule = rule_of(2, person, 1);
        rule_add(&rule, test_account(0), 1);
        const struct cr_op create = cr_groups_op_of(&rule);
        tx_begin(world, person, 0);
        tx_register(world, person);
        cr_tx_add(&world->builder, &create);
        for (uint32_t i = 0; i < CR_OPEN_PER_PROPOSER_MAX; i++) {
            struct cr_tx fields = draft_fields(world, rule_id(&rule), UNTIL);
            const struct cr_op put = op_put();
            const struct draft draft = draft_with(&fields, &put, 1);
            const struct cr_op op = op_propose(&draft);
            cr_tx_add(&world->builder, &op);
        }
        tx_end(world);
    }
    count_reads(world);
    world_skip_to(world, 2 * (uint64_t)UNTIL);
    assert_int_equal(cr_proposals_count_open(&world->host.state), 1 + 3 * CR_EXPIRY_STEPS_MAX);
    for (uint32_t epoch = 0; epoch < 6; epoch++) {
        reads = 0;
        world->closing = true;
        world_commit(world);
        assert_in_range(reads, 1, 12 * CR_EXPIRY_STEPS_MAX);
    }
    assert_int_equal(cr_proposals_count_open(&world->host.state), 1);
    world_close(world);
}

static void set_quota(struct world *world, struct cr_hash account, uint64_t transactions)
{
    const struct cr_op op = {
        .type = CR_OP_QUOTA, .to = account, .amount = transactions, .numbers = {INT64_MAX}};
    assert_int_equal(send_op(world, 0, op), CR_RESULT_OK);
}

static void the_proposals_of_an_organisation_use_its_quota(void **unused)
{
    struct world *world = groups_world_new();
    const struct cr_genesis_group rule = rule_of(1, 1, 1);
    (void)unused;
    world->genesis.operator_account = test_account(0);
    cr_ledger_start_genesis(world->ledger);
    const struct cr_hash group = create_group(world, &rule);
    const struct draft first = draft_of(world, group, op_put());
    const struct draft second = draft_of(world, group, op_put());
    set_quota(world, group, 0);
    assert_int_equal(propose(world, 1, &first), 0);
    assert_int_equal(get_proposal(world, &first).last_result, CR_RESULT_OVER_QUOTA);
    set_quota(world, group, 1);
    assert_int_equal(propose(world, 1, &second), 1);
    const struct draft third = draft_of(world, group, op_put());
    assert_int_equal(propose(world, 1, &third), 0);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_commit_reads_the_seats_once),
        cmocka_unit_test(the_cache_follows_a_seat_that_is_taken_or_undone),
        cmocka_unit_test(an_epoch_expires_a_bounded_number_of_proposals),
        cmocka_unit_test(the_proposals_of_an_organisation_use_its_quota),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
