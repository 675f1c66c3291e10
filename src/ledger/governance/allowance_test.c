/* SPDX-License-Identifier: Apache-2.0 */
/* No fee and no quota closes the way to the deciding account, to a lock, or to an owner's money. */
#include "ledger/governance/allowance.h"

#include "ledger/testing/accounts.h"
#include "ledger/testing/staking.h"

enum { ANN = 4, BOB = 5, REGISTRAR = 6, CLERK = 100 };
#define FEE (UINT64_C(1) << 32)

static struct cr_hash board;

/* ANN and BOB are the board, which decides. Only BANK can pay a fee. */
static struct world *open_board(uint64_t fee)
{
    struct world *world = economy_new(5, 100, 0);
    struct cr_genesis *genesis = &world->genesis;
    for (uint32_t person = ANN; person <= REGISTRAR; person++)
        genesis->accounts[genesis->accounts_count++].key = test_key(person);
    genesis->groups[genesis->groups_count++] = rule_of(2, ANN, 2);
    genesis->operator_account = board = rule_id(&genesis->groups[0]);
    genesis->registrar = test_account(REGISTRAR);
    chain_set(world, "emission", 1000);
    chain_set(world, "fee_transaction", fee);
    chain_set(world, "fee_operation", fee);
    return chain_start(world);
}

static void suspend(struct world *world, struct cr_hash account)
{
    EXPECT(send_op(world, REGISTRAR, op_quota(account, (struct cr_quota){0})), OK);
}

static struct cr_op op_no_fee(void)
{
    static uint8_t bytes[CR_SETTING_BYTES];
    cr_store_le(bytes, cr_setting_named("fee_transaction")->id, 2);
    return (struct cr_op){.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes};
}

static struct cr_op op_lock(uint32_t person)
{
    return (struct cr_op){.type = CR_OP_KEY, .to = test_account(person), .flags = {true}};
}

static void a_board_decides_without_balance_or_quota(void **unused)
{
    (void)unused;
    for (uint32_t has_fees = 0; has_fees <= 1; has_fees++) {
        struct world *world = open_board(has_fees * FEE);
        const enum cr_result refusal = has_fees ? CR_RESULT_FEE_UNPAID : CR_RESULT_OVER_QUOTA;
        const struct cr_op ops[] = {op_no_fee(),
                                    op_on(CR_OP_VALIDATOR, 4, 0),
                                    {.type = CR_OP_DECIDER, .to = board, .other = board}};
        for (uint32_t person = ANN; person <= BOB && !has_fees; person++)
            suspend(world, test_account(person));
        for (size_t i = 0; i < CR_COUNT_OF(ops); i++) {
            const struct draft draft = draft_of(world, board, ops[i]);
            assert_int_equal(propose(world, ANN, &draft), 0);
            assert_int_equal(approve(world, BOB, &draft), 1);
        }
        const struct draft other = draft_of(world, board, op_nothing());
        assert_int_equal(send_op(world, ANN, op_propose(&other)), refusal);
        world_close(world);
    }
}

/* ANN has taken all her places before the registrar suspends her. */
static void a_proposer_frees_a_place_without_quota(void **unused)
{
    (void)unused;
    struct world *world = open_board(0);
    struct draft last;
    for (uint32_t i = 0; i < CR_OPEN_PER_PROPOSER_MAX; i++) {
        last = draft_of(world, board, op_nothing());
        assert_int_equal(propose(world, ANN, &last), 0);
    }
    suspend(world, test_account(ANN));
    suspend(world, test_account(BOB));
    const struct draft decision = draft_of(world, board, op_no_fee());
    EXPECT(send_op(world, ANN, op_propose(&decision)), TOO_MANY);
    EXPECT(send_op(world, ANN, op_approve(last.id, false)), OVER_QUOTA);
    EXPECT(send_op(world, BOB, op_approve(last.id, true)), OVER_QUOTA);
    EXPECT(send_op(world, ANN, op_approve(last.id, true)), OK);
    assert_int_equal(propose(world, ANN, &decision), 0);
    world_close(world);
}

static void the_validators_take_over_without_balance_or_quota(void **unused)
{
    (void)unused;
    struct world *world = open_board(FEE);
    const struct cr_op op = {.type = CR_OP_DECIDER, .to = test_account(BANK)};
    const struct draft draft = draft_of(world, cr_validators_group(), op);
    for (uint32_t seat = 0; seat < 4; seat++) {
        suspend(world, test_validator_id(seat));
        EXPECT(send_as_validator(world, seat, op_propose(&draft)), OK);
    }
    assert_true(get_proposal(world, &draft).executed_at > 0);
    world_close(world);
}

static void an_owner_without_a_balance_gets_at_its_money(void **unused)
{
    (void)unused;
    struct world *world = open_board(FEE);
    end_epochs(world, 1);
    EXPECT(by_owner(world, CR_OP_CLAIM, 0, 0), OK);
    EXPECT(by_owner(world, CR_OP_UNBOND, 0, 1), OK);
    end_epochs(world, 3);
    EXPECT(by_owner(world, CR_OP_WITHDRAW, 0, 0), OK);
    assert_int_equal(balance_of(world, node_key(0)), 200 + 1);
    EXPECT(by_owner(world, CR_OP_BOND, 0, 1), FEE_UNPAID);
    EXPECT(run_as(world, node_key(1), op_on(CR_OP_CLAIM, 0, 0)), FEE_UNPAID);
    world_close(world);
}

/* The thief of the clerk's key has used up the quota. */
static void a_lock_needs_no_quota(void **unused)
{
    (void)unused;
    struct world *world = open_board(0);
    EXPECT(
        send_op(world, REGISTRAR, op_quota(test_account(ANN), (struct cr_quota){2, INT64_MAX, 1})),
        OK);
    EXPECT(send_op(world, ANN, op_enrol(world, ANN, CLERK)), OK);
    EXPECT(send_op(world, CLERK, op_nothing()), OK);
    EXPECT(send_op(world, ANN, op_nothing()), OVER_QUOTA);
    EXPECT(send_op(world, CLERK, op_key(world, CLERK, CLERK + 1)), OVER_QUOTA);
    EXPECT(send_op(world, CLERK, op_lock(ANN)), OVER_QUOTA);
    EXPECT(send_op(world, ANN, op_lock(CLERK)), OK);
    EXPECT(send_op(world, ANN, op_key(world, CLERK, CLERK + 1)), OK);
    EXPECT(send_op(world, CLERK, op_nothing()), ACCOUNT_LOCKED);
    world_close(world);
}

static void a_suspended_organisation_can_dismiss_members_and_accounts(void **unused)
{
    (void)unused;
    struct world *world = open_board(0);
    const struct cr_genesis_group rule = rule_of(1, BANK, 2), smaller = rule_of(1, BANK, 1);
    const struct cr_hash bank = create_group(world, &rule);
    const struct cr_op leave = {.type = CR_OP_LEAVE, .to = test_account(CLERK)};
    EXPECT(send_op(world, REGISTRAR, op_quota(bank, NO_LIMITS)), OK);
    struct draft draft = draft_of(
        world, bank, with_key(world, (struct cr_op){.type = CR_OP_ENROL}, test_key(CLERK), bank));
    assert_int_equal(propose(world, BANK, &draft), 1);
    suspend(world, bank);
    const struct cr_op ops[] = {cr_groups_op_of(&smaller), op_change(&smaller), leave};
    for (size_t i = 0; i < CR_COUNT_OF(ops); i++) {
        draft = draft_of(world, bank, ops[i]);
        assert_int_equal(propose(world, BANK, &draft), i > 0);
    }
    world_close(world);
}

static void nothing_else_rides_on_a_protected_transaction(void **unused)
{
    (void)unused;
    static const uint8_t padding[CR_SIG_BYTES_MAX];
    struct world *world = open_board(FEE);
    const struct draft draft = draft_of(world, board, op_no_fee());
    const struct cr_op firsts[] = {op_on(CR_OP_CLAIM, 0, 0), op_on(CR_OP_READY, 0, 0)};
    for (size_t i = 0; i < CR_COUNT_OF(firsts); i++) {
        tx_begin_as(world, node_key(0));
        cr_tx_add(&world->builder, &firsts[i]);
        tx_put(world, "a", "b");
        EXPECT(tx_run(world), FEE_UNPAID);
    }
    EXPECT(send_op(world, STRANGER, op_propose(&draft)), FEE_UNPAID);
    struct cr_op large = op_on(CR_OP_PROFILE, 0, 0);
    large.proof = padding;
    large.proof_bytes = sizeof padding;
    for (uint32_t count = 2; count <= 3; count++) {
        tx_begin_as(world, node_key(0));
        for (uint32_t i = 0; i < count; i++)
            cr_tx_add(&world->builder, &large);
        assert_int_equal(tx_run(world), count == 2 ? CR_RESULT_OK : CR_RESULT_FEE_UNPAID);
    }
    world_close(world);
}

static uint32_t count_free(struct world *world, struct cr_public_key key, struct cr_op op)
{
    uint32_t count = 0;
    while (run_as(world, key, op) != CR_RESULT_FEE_UNPAID)
        assert_true(++count < 1000);
    return count;
}

/* A seat without votes gets no more than any owner; each account has its own. */
static void an_allowance_is_bounded_and_renewed(void **unused)
{
    (void)unused;
    struct world *world = open_board(FEE);
    const struct misdeed forged = {CR_CONFLICT_EQUIVOCATION, 1, 2, 3};
    EXPECT(run_as(world, node_key(4), op_exit(4)), OK);
    end_epochs(world, 1);
    world->unchecked = true;
    for (uint32_t epoch = 0; epoch < 2; epoch++) {
        assert_int_equal(count_free(world, node_key(4), op_evidence(&world->genesis.id, forged)),
                         CR_ALLOWANCE);
        assert_int_equal(count_free(world, node_key(0), op_evidence(&world->genesis.id, forged)),
                         CR_ALLOWANCE + 3 * 5);
        assert_int_equal(count_free(world, node_key(1), op_on(CR_OP_WITHDRAW, 1, 0)), CR_ALLOWANCE);
        end_epochs(world, 1);
    }
    world_close(world);
}

/* Otherwise a week would pass after 32 mistakes. */
static void a_long_epoch_renews_the_allowance_by_time(void **unused)
{
    (void)unused;
    struct world *world = economy_new(4, 100, 0);
    world->genesis.params.epoch_ms = 7 * CR_DAY_MS;
    chain_set(world, "fee_transaction", FEE);
    chain_start(world);
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(count_free(world, test_key(DECIDER), op_no_fee()), CR_ALLOWANCE);
        world->waited_ms += CR_ALLOWANCE_MS;
    }
    world_close(world);
}

/* A group has no key to lock, and its proposals stay in the state. */
static void a_group_does_not_lock_itself_for_free(void **unused)
{
    (void)unused;
    struct world *world = open_board(FEE);
    const struct draft lock =
        draft_of(world, board, (struct cr_op){.type = CR_OP_KEY, .to = board, .flags = {true}});
    EXPECT(send_op(world, ANN, op_propose(&lock)), FEE_UNPAID);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_board_decides_without_balance_or_quota),
        cmocka_unit_test(a_proposer_frees_a_place_without_quota),
        cmocka_unit_test(the_validators_take_over_without_balance_or_quota),
        cmocka_unit_test(an_owner_without_a_balance_gets_at_its_money),
        cmocka_unit_test(a_lock_needs_no_quota),
        cmocka_unit_test(a_suspended_organisation_can_dismiss_members_and_accounts),
        cmocka_unit_test(nothing_else_rides_on_a_protected_transaction),
        cmocka_unit_test(an_allowance_is_bounded_and_renewed),
        cmocka_unit_test(a_long_epoch_renews_the_allowance_by_time),
        cmocka_unit_test(a_group_does_not_lock_itself_for_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
