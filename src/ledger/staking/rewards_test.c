/* SPDX-License-Identifier: Apache-2.0 */
/* Fees, the split of a pool, commissions and claims. */
#include "ledger/staking/rewards.h"

#include "ledger/staking/amounts.h"
#include "ledger/staking/fees.h"
#include "ledger/testing/staking.h"

static struct cr_service service;

/* ---- arithmetic ---- */

struct reward_vector {
    uint64_t pool, rest;
    uint64_t votes[4], quarters[4]; /* R in quarters */
    uint32_t uptime[4];
    uint64_t parts[CR_REWARD_PARTS][4];
};

static uint64_t split(const struct reward_vector *v)
{
    service = (struct cr_service){.rounds = CR_BPS_ALL, .pool = v->pool, .count = 4};
    for (uint32_t i = 0; i < 4; i++) {
        service.seats[i] = (struct cr_service_seat){
            .votes = v->votes[i], .reputation = v->quarters[i] * ONE / 4, .seen = v->uptime[i]};
        cr_rewards_qualify(&service, i, false);
    }
    return cr_rewards_split(&service);
}

/* Goal: the vectors of docs/spec/economy.md. */
static void rewards_have_their_vectors(void **state)
{
    (void)state;
    /* clang-format off */
    static const struct reward_vector vectors[] = {
        {1000, 0, {100, 100, 100, 100}, {4, 4, 4, 4}, {10000, 10000, 10000, 10000},
         {{135, 135, 135, 135}, {90, 90, 90, 90}, {25, 25, 25, 25}}},
        {7, 0, {1, 1, 1}, {4, 4, 4}, {10000, 10000, 10000}, {{2, 1, 1}, {1, 1, 1}}},
        {100, 10, {5, 3, 2}, {1, 3, 2}, {9000, 9000, 9000}, {{15, 27, 12}, {18, 11, 7}}},
        {100, 10, {5, 3, 2}, {0}, {9000, 9000, 9000}, {{27, 16, 11}, {18, 11, 7}}},
        {100, 100, {5, 3, 2}, {4, 4, 4}, {0}, {{0}}},
        {1000000, 0, {4000, 3000, 2000, 1000}, {4, 2, 4, 0}, {10000, 9950, 9800, 4000},
         {{288000, 108000, 144000}, {160000, 120000, 80000}, {57143, 42857}}},
    };
    static const struct reward_vector large = {
        (UINT64_C(1) << 62) + 12345, 0,
        {UINT64_C(1) << 62, UINT64_C(1) << 61, (UINT64_C(1) << 60) + 7}, {4, 2, 3},
        {10000, 10000, 10000}, {{0}}};
    /* clang-format on */
    for (size_t v = 0; v < CR_COUNT_OF(vectors); v++) {
        assert_int_equal(split(&vectors[v]), vectors[v].rest);
        for (uint32_t i = 0; i < 4 * CR_REWARD_PARTS; i++)
            assert_int_equal(service.seats[i % 4].reward[i / 4], vectors[v].parts[i / 4][i % 4]);
    }
    assert_int_equal(split(&large), 0);
    assert_int_equal(cr_service_reward(&service.seats[0]), 2944604488784700281);
    assert_int_equal(cr_service_reward(&service.seats[1]), 1039204774835689943);
    assert_int_equal(cr_service_reward(&service.seats[2]), 627876754807010025);
}

/* Goal: with random amounts and weights of any size the parts add up exactly, and a weight of 0
 * gets nothing. */
static void shares_add_up(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(17, 1, 0);
    for (uint32_t run = 0; run < 5000; run++) {
        cr_u128 weights[CR_VALIDATORS_MAX] = {1}, sum = 0;
        uint64_t parts[CR_VALIDATORS_MAX];
        const uint32_t count = 1 + (uint32_t)cr_prng_below(&prng, CR_VALIDATORS_MAX);
        const uint64_t amount = cr_prng_next(&prng) >> (1 + cr_prng_below(&prng, 63));
        for (uint32_t i = 1; i < count; i++)
            weights[i] = (cr_u128)cr_prng_next(&prng) << 16 >> cr_prng_below(&prng, 100);
        assert_int_equal(cr_share(amount, weights, count, parts), amount);
        for (uint32_t i = 0; i < count; i++) {
            assert_true(weights[i] > 0 || parts[i] == 0);
            sum += parts[i];
        }
        assert_true(sum == amount);
    }
}

/* Goal: one of ten equal validators gets a tenth, also when it splits into ten identities. */
static void splitting_an_identity_earns_nothing(void **state)
{
    (void)state;
    uint64_t earned = 0;
    service = (struct cr_service){.rounds = ROUNDS, .pool = 1000000, .count = 19};
    for (uint32_t i = 0; i < 19; i++) {
        service.seats[i] = (struct cr_service_seat){
            .votes = i < 10 ? 100 : 1000, .reputation = ONE, .seen = ROUNDS};
        cr_rewards_qualify(&service, i, false);
    }
    assert_int_equal(cr_rewards_split(&service), 0);
    for (uint32_t i = 0; i < 10; i++)
        earned += cr_service_reward(&service.seats[i]);
    assert_int_equal(earned, 100000);
}

/* ---- claims ---- */

static struct world *open_emitting(uint64_t emission)
{
    struct world *world = economy_new(4, 100, 0);
    chain_set(world, "emission", emission);
    return world;
}

/* Goal: rewards wait for a CLAIM. The commission goes to its account, which can claim it alone, and
 * gets what it has earned when another account replaces it. */
static void rewards_and_commissions_are_claimed(void **state)
{
    (void)state;
    struct world *world = chain_start(open_emitting(1000));
    const struct cr_op claim = op_on(CR_OP_CLAIM, 0, 0);
    assert_int_equal(by_owner(world, CR_OP_CLAIM, 0, 0), CR_RESULT_NOTHING_TO_CLAIM);
    assert_int_equal(run_as(world, node_key(0), op_commission(0, test_account(STRANGER), 1001)),
                     CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(run_as(world, test_key(BANK), claim), CR_RESULT_NOT_OWNER);
    assert_int_equal(run_as(world, test_key(STRANGER), claim), CR_RESULT_OK);
    assert_int_equal(run_as(world, test_key(STRANGER), claim), CR_RESULT_NOTHING_TO_CLAIM);
    assert_int_equal(world_balance(world, STRANGER), WORLD_BALANCE + 25);
    assert_int_equal(stake_at(world, 0).pending, 225);
    end_epochs(world, 1);
    assert_int_equal(by_owner(world, CR_OP_CLAIM, 0, 0), CR_RESULT_OK);
    assert_int_equal(balance_of(world, node_key(0)), 450);
    assert_int_equal(world_balance(world, STRANGER), WORLD_BALANCE + 50);

    end_epochs(world, 1);
    assert_int_equal(run_as(world, node_key(0), op_commission(0, test_account(3), 10000)),
                     CR_RESULT_OK);
    assert_int_equal(world_balance(world, STRANGER), WORLD_BALANCE + 75);
    end_epochs(world, 1);
    const struct cr_stake stake = stake_at(world, 0);
    assert_int_equal(stake.pending_commission, 250);
    assert_int_equal(stake.totals.rewards, 1000);
    assert_int_equal(stake.totals.commission, 325);
    assert_int_equal(stake.totals.claimed, 525);
    assert_int_equal(economy_of(world).rewards[CR_REWARD_BONUS], 400);
    world_close(world);
}

/* Goal: a share above the whole, and one for an account that does not exist, are refused. */
static void bad_commissions_are_refused(void **state)
{
    (void)state;
    struct world *world = chain_start(open_emitting(0));
    const struct cr_hash known = test_account(STRANGER), unknown = test_account(9);
    const struct cr_public_key owner = node_key(0);
    assert_int_equal(run_as(world, owner, op_commission(0, known, 10001)), CR_RESULT_BAD_SETTING);
    assert_int_equal(run_as(world, owner, op_commission(0, known, INT64_MAX)),
                     CR_RESULT_BAD_SETTING);
    assert_int_equal(run_as(world, owner, op_commission(0, unknown, 1)),
                     CR_RESULT_UNKNOWN_RECEIVER);
    assert_int_equal(run_as(world, owner, op_commission(0, unknown, 0)), CR_RESULT_OK);
    world_close(world);
}

/* Goal: the rewards of an owner without an account wait until it has registered. */
static void an_unregistered_owner_loses_nothing(void **state)
{
    (void)state;
    struct world *world = open_emitting(1000);
    world->genesis.accounts_count--;
    end_epochs(chain_start(world), 2);
    assert_int_equal(by_owner(world, CR_OP_CLAIM, 3, 0), CR_RESULT_UNKNOWN_ACCOUNT);
    const struct cr_op op = {.type = CR_OP_REGISTER, .register_key = node_key(3)};
    assert_int_equal(run_as(world, node_key(3), op), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_CLAIM, 3, 0), CR_RESULT_OK);
    assert_int_equal(balance_of(world, node_key(3)), 500);
    world_close(world);
}

/* Goal: a bonus that nobody has earned goes to the deciding account, and without one to the next
 * epoch. A tombstoned validator earns nothing. */
static void parts_without_a_taker_are_kept(void **state)
{
    (void)state;
    for (uint32_t has_decider = 0; has_decider <= 1; has_decider++) {
        struct world *world = open_emitting(1000);
        if (!has_decider) world->genesis.operator_account = (struct cr_hash){{0}};
        chain_start(world)->counts.rounds = 2 * ROUNDS;
        assert_int_equal(report(world, 3, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
        end_epochs(world, 1);
        assert_int_equal(stake_at(world, 0).pending, 300);
        assert_int_equal(stake_at(world, 3).pending, 0);
        assert_int_equal(world_balance(world, DECIDER), has_decider ? 100 : 0);
        end_epochs(world, 1);
        assert_true(cr_service_find(&world->host.state, 2, &service));
        assert_int_equal(service.pool, has_decider ? 1000 : 1100);
        assert_int_equal(service.treasury, has_decider ? 100 : 0);
        world_close(world);
    }
}

/* Goal: emission ends when all money reaches 2^63 - 1. */
static void emission_ends_at_the_limit(void **state)
{
    (void)state;
    struct world *world = open_emitting(1000);
    world->genesis.accounts[BANK].balance = CR_BALANCE_MAX - 2 * WORLD_BALANCE - 400 - 1500;
    end_epochs(chain_start(world), 3);
    assert_int_equal(economy_of(world).emitted, 1500);
    world_close(world);
}

/* ---- fees ---- */

static struct world *open_with_fees(uint64_t transaction, uint64_t operation, uint64_t kib)
{
    struct world *world = economy_new(5, 100, 0);
    chain_set(world, "fee_transaction", transaction);
    chain_set(world, "fee_operation", operation);
    chain_set(world, "fee_kib", kib);
    chain_set(world, "burn_bps", 2500);
    return chain_start(world);
}

/* Goal: the signer pays by operations and size, also for a transaction that fails, but not for a
 * forged one or a copy. The fee goes to the pool, less what is burned. */
static void fees_are_taken_after_the_signature(void **state)
{
    (void)state;
    struct world *world = open_with_fees(100, 10, 1);
    tx_begin(world, STRANGER, 0);
    tx_put(world, "a", "b");
    tx_delete(world, "none");
    tx_end(world);
    const uint32_t bytes = world->payload_bytes - 4;
    const uint64_t fee = 100 + 2 * 10 + (bytes + 1023) / 1024;
    tx_raw(world, world->payload + 4, bytes);
    tx_begin(world, STRANGER, 0);
    tx_put(world, "a", "b");
    world->forged = true;
    tx_end(world);
    world_commit(world);
    assert_int_equal(world->results[0].result, CR_RESULT_NO_SUCH_KEY);
    assert_int_equal(world->results[1].result, CR_RESULT_DUPLICATE);
    assert_int_equal(world->results[2].result, CR_RESULT_BAD_SIGNATURE);
    assert_int_equal(world_balance(world, STRANGER), WORLD_BALANCE - fee);
    assert_int_equal(economy_of(world).fees, fee);
    assert_int_equal(economy_of(world).burned_fees, fee / 4);
    assert_int_equal(economy_of(world).pool, fee - fee / 4);

    const struct cr_settings largest = {
        .economy = 1, .fee_transaction = ONE, .fee_operation = ONE, .fee_kib = ONE};
    struct cr_tx tx = {.ops_count = 1024, .bytes_count = 1024, .ops = (uint8_t[]){CR_OP_PUT}};
    const struct cr_context context = {.settings = &largest, .tx = &tx};
    assert_int_equal(cr_fees_of(&context), 1026 * ONE);
    tx.ops_count = 1;
    tx.bytes_count = 1025;
    assert_int_equal(cr_fees_of(&context), 4 * ONE);
    world_close(world);
}

/* Goal: with one unit too few nothing is done or stored, and the same transaction runs later. */
static void an_unpaid_fee_leaves_the_id_usable(void **state)
{
    (void)state;
    static uint8_t copy[CR_TX_BYTES_MAX];
    struct world *world = open_with_fees(WORLD_BALANCE + 1, 0, 0);
    tx_begin(world, STRANGER, 0);
    tx_put(world, "a", "b");
    assert_int_equal(tx_run(world), CR_RESULT_FEE_UNPAID);
    const uint32_t bytes = (uint32_t)cr_load_le(world->payload, 4);
    memcpy(copy, world->payload + 4, bytes);
    world_expect(world, "a", NULL, 0, 0);
    assert_int_equal(world_balance(world, STRANGER), WORLD_BALANCE);

    tx_begin(world, BANK, 0);
    tx_transfer(world, STRANGER, 1);
    assert_int_equal(tx_run(world), CR_RESULT_OK);
    tx_raw(world, copy, bytes);
    world_commit(world);
    assert_int_equal(world->results[0].result, CR_RESULT_OK);
    assert_int_equal(world_balance(world, STRANGER), 0);
    world_close(world);
}

/* Goal: a quarter of four fees of one unit is one unit. */
static void small_fees_are_burned_in_their_sum(void **state)
{
    (void)state;
    struct world *world = open_with_fees(1, 0, 0);
    for (uint32_t i = 1; i <= 8; i++) {
        EXPECT(run_as(world, test_key(BANK), op_on(CR_OP_TRANSFER, 0, 1)), OK);
        assert_int_equal(economy_of(world).burned_fees, i / 4);
    }
    world_close(world);
}

/* Goal: an account can come into being on a chain with fees: its first REGISTER, alone, is free. */
static void a_new_account_registers_for_free(void **state)
{
    (void)state;
    struct world *world = open_with_fees(1, 0, 0);
    tx_begin(world, 9, 0);
    tx_register(world, 9);
    tx_put(world, "a", "b");
    assert_int_equal(tx_run(world), CR_RESULT_FEE_UNPAID);
    for (uint32_t again = 0; again <= 1; again++) {
        tx_begin(world, 9, 0);
        tx_register(world, 9);
        assert_int_equal(tx_run(world), again ? CR_RESULT_FEE_UNPAID : CR_RESULT_OK);
    }
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rewards_have_their_vectors),
        cmocka_unit_test(shares_add_up),
        cmocka_unit_test(splitting_an_identity_earns_nothing),
        cmocka_unit_test(rewards_and_commissions_are_claimed),
        cmocka_unit_test(bad_commissions_are_refused),
        cmocka_unit_test(an_unregistered_owner_loses_nothing),
        cmocka_unit_test(parts_without_a_taker_are_kept),
        cmocka_unit_test(emission_ends_at_the_limit),
        cmocka_unit_test(fees_are_taken_after_the_signature),
        cmocka_unit_test(an_unpaid_fee_leaves_the_id_usable),
        cmocka_unit_test(small_fees_are_burned_in_their_sum),
        cmocka_unit_test(a_new_account_registers_for_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
