/* SPDX-License-Identifier: Apache-2.0 */
/* What a recovery commit does to the state. */
#include "ledger/epochs/clock.h"
#include "ledger/staking/invariants.h"
#include "ledger/testing/seats.h"

/* Goal: records and the chain of summaries go on over two recoveries, also after a restart.
 * Without a decider, protocol 1 has had no COMMITTEE entries before. */
static void the_ledger_goes_on_in_every_protocol(void **state)
{
    (void)state;
    static const uint32_t protocols[] = {CR_PROTOCOL_1, CR_PROTOCOL_DRAFT, CR_PROTOCOL_2};
    for (size_t i = 0; i < CR_COUNT_OF(protocols); i++) {
        struct world *world = world_new();
        world_set_validators(world, 4, 10);
        world_set_protocol(world, protocols[i]);
        world->genesis.operator_account = (struct cr_hash){{0}};
        tx_begin(chain_start(world), BANK, 0);
        tx_put(world, "day", "1");
        assert_int_equal(tx_run(world), CR_RESULT_OK);
        const struct cr_ledger_head before = *world_head(world);
        begin_era(world, 0);
        const struct cr_ledger_head after = *world_head(world);
        if (i > 0) assert_true(cr_hash_equal(&after.previous_effects, &before.effects_digest));
        void *memory = world_restart(world, &after);
        expect_same_head(world_head(world), &after);
        end_epochs(world, 2);
        EXPECT_VOTES(world, 10, 10, 10, 10);
        begin_era(world, 4 | 8);
        end_epochs(world, 4);
        assert_int_equal(chain_epoch(world), UINT64_C(2) * CR_ERA_EPOCHS + 4);
        EXPECT_VOTES(world, 10, 10, 0, 0);
        struct cr_record record;
        assert_true(cr_ledger_find_record(&world->host.state, (const uint8_t *)"day", 3, &record));
        free(memory);
        world_close(world);
    }
}

/* Goal: the excluded pay the cap, as for a reported fork, and no money appears or vanishes. */
static void culprits_pay_and_others_do_not(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    end_epochs(world, 3);
    const uint64_t before_ms = cr_clock_at_end(&world->host.state, 3);
    begin_era(world, 1 | 2);
    assert_true(cr_clock_at_end(&world->host.state, CR_ERA_EPOCHS - 1) >= before_ms);
    for (uint32_t i = 0; i < 3; i++, end_epochs(world, 1)) {
        EXPECT_VOTES(world, 0, 0, 1000, 1000, 1000);
        for (uint32_t seat = 0; seat < 5; seat++)
            assert_int_equal(stake_at(world, seat).bonded, seat < 2 ? 700 : 1000);
        assert_int_equal(
            cr_invariants_broken(&world->genesis, &world->host.state, chain_epoch(world)), 0);
    }
    world_close(world);
}

/* Goal: an exit between the offence and the recovery saves nothing. */
static void a_culprit_that_has_left_pays(void **state)
{
    (void)state;
    struct world *world = economy_new(7, 1000, 0);
    chain_set(world, "unbonding_ms", UINT64_C(50) * WORLD_EPOCH_MS);
    end_epochs(chain_start(world), 2);
    assert_int_equal(run_as(world, node_key(0), op_exit(0)), CR_RESULT_OK);
    end_epochs(world, 3);
    assert_int_equal(votes_in(world, chain_epoch(world)).stake[0], 0);
    begin_era(world, 1);
    assert_int_equal(economy_of(world).burned_slashes, 100);
    assert_int_equal(cr_invariants_broken(&world->genesis, &world->host.state, chain_epoch(world)),
                     0);
    world_close(world);
}

/* Goal: neither the abandoned epochs nor votes on two manifests cost anything. */
static void only_epochs_of_the_new_era_are_punishable(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    begin_era(world, 0);
    assert_int_equal(report(world, 0, CR_CONFLICT_EQUIVOCATION, 2), CR_RESULT_WRONG_EPOCH);
    assert_int_equal(report(world, 0, CR_CONFLICT_EPOCH, CR_ERA_EPOCHS - 1), CR_RESULT_WRONG_EPOCH);
    assert_int_equal(report(world, 0, CR_CONFLICT_EQUIVOCATION, CR_ERA_EPOCHS), CR_RESULT_OK);
    world_close(world);
}

/* Goal: those who sign the manifest are the members of its commit, with the keys of then. */
static void pending_changes_come_one_epoch_later(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(4, 10, 0));
    const struct cr_public_key old = node_key(1);
    struct cr_genesis_validator now;
    assert_int_equal(rotate(world, 1, 100), CR_RESULT_OK);
    assert_int_equal(add_validator(world, 4, 10), CR_RESULT_OK);
    begin_era(world, 0);
    for (uint64_t i = 0; i < 2; i++, end_epochs(world, 1)) {
        EXPECT_VOTES(world, 10, 10, 10, 10, 10 * i);
        assert_true(
            cr_validators_find(&world->genesis, &world->host.state, chain_epoch(world), 1, &now));
        assert_int_equal(cr_public_key_equal(&now.consensus_key, &old), i == 0);
    }
    world_close(world);
}

static enum cr_result put_with_ttl(struct world *world, uint64_t ttl)
{
    struct cr_tx fields = tx_fields(world, BANK, ttl);
    tx_begin_with(world, test_key(BANK).alg, &fields);
    tx_put(world, "day", "lost");
    return tx_run(world);
}

/* Goal: in protocol 3, a transaction of the abandoned branch that is not valid yet gets an outcome
 * for good, so that its sender can sign another one. */
static void a_lost_transaction_is_voided(void **state)
{
    (void)state;
    for (uint32_t protocol = CR_PROTOCOL_2; protocol <= CR_PROTOCOL_3; protocol++) {
        struct world *world = world_new();
        struct cr_record record;
        world_set_validators(world, 4, 10);
        world_set_protocol(world, protocol);
        assert_int_equal(put_with_ttl(chain_start(world), UINT64_C(2) * WORLD_TTL),
                         CR_RESULT_TTL_TOO_LONG);
        begin_era(world, 0);
        const uint64_t lost_id = world->client_id;
        assert_int_equal(put_with_ttl(world, UINT64_C(2) * WORLD_TTL),
                         protocol == CR_PROTOCOL_3 ? CR_RESULT_VOIDED : CR_RESULT_TTL_TOO_LONG);
        assert_false(cr_ledger_find_record(&world->host.state, (const uint8_t *)"day", 3, &record));
        for (uint32_t i = 1; i < WORLD_TTL; i++)
            world_commit(world);
        world->client_id = lost_id;
        assert_int_equal(put_with_ttl(world, WORLD_TTL),
                         protocol == CR_PROTOCOL_3 ? CR_RESULT_DUPLICATE : CR_RESULT_OK);
        assert_int_equal(put_with_ttl(world, UINT64_C(1) << 40), CR_RESULT_TTL_TOO_LONG);
        world_close(world);
    }
}

/* Goal: this also holds if the abandoned branch has made its commits much faster. */
static void voiding_needs_no_knowledge_of_the_lost_branch(void **state)
{
    (void)state;
    struct world *world = world_new();
    world_set_validators(world, 4, 10);
    world_set_protocol(world, CR_PROTOCOL_3);
    begin_era(chain_start(world), 0);
    end_epochs(world, 2);
    assert_int_equal(put_with_ttl(world, UINT64_C(1) << 32), CR_RESULT_VOIDED);
    assert_int_equal(put_with_ttl(world, (UINT64_C(1) << 32) + 1), CR_RESULT_TTL_TOO_LONG);
    world_close(world);
}

static enum cr_result register_with_ttl(struct world *world, struct cr_public_key key, uint64_t ttl)
{
    struct cr_tx fields = tx_fields(world, BANK, ttl);
    fields.account = cr_public_key_account(&key);
    tx_begin_with(world, key.alg, &fields);
    cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_REGISTER, .register_key = key});
    return tx_run(world);
}

/* The REGISTER of a new account is free, and that of a node is covered by its allowance. */
static void a_voiding_is_never_free(void **state)
{
    (void)state;
    const struct cr_public_key newcomer = test_key(WORLD_ACCOUNTS), node = node_key(0);
    struct world *world = economy_new(4, 1000, 0);
    world_set_protocol(world, CR_PROTOCOL_3);
    chain_set(world, "fee_transaction", 1);
    begin_era(chain_start(world), 0);
    assert_int_equal(register_with_ttl(world, newcomer, WORLD_TTL + 1), CR_RESULT_UNKNOWN_ACCOUNT);
    assert_int_equal(register_with_ttl(world, newcomer, WORLD_TTL), CR_RESULT_OK);
    assert_int_equal(register_with_ttl(world, node, WORLD_TTL + 1), CR_RESULT_FEE_UNPAID);
    assert_int_equal(register_with_ttl(world, node, WORLD_TTL), CR_RESULT_ALREADY_REGISTERED);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ledger_goes_on_in_every_protocol),
        cmocka_unit_test(culprits_pay_and_others_do_not),
        cmocka_unit_test(a_culprit_that_has_left_pays),
        cmocka_unit_test(only_epochs_of_the_new_era_are_punishable),
        cmocka_unit_test(a_lost_transaction_is_voided),
        cmocka_unit_test(voiding_needs_no_knowledge_of_the_lost_branch),
        cmocka_unit_test(a_voiding_is_never_free),
        cmocka_unit_test(pending_changes_come_one_epoch_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
