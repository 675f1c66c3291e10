/* SPDX-License-Identifier: Apache-2.0 */
/* EVIDENCE in protocol 2: what it costs, and what is refused. */
#include "ledger/staking/slashing.h"

#include "ledger/staking/amounts.h"
#include "ledger/testing/staking.h"

#define STATEMENT    CR_CONFLICT_STATEMENT
#define EQUIVOCATION CR_CONFLICT_EQUIVOCATION
#define TWO_ENDS     CR_CONFLICT_EPOCH

static void convict(struct world *world, uint32_t seat, enum cr_conflict conflict, uint64_t epoch)
{
    assert_int_equal(report(world, seat, conflict, epoch), CR_RESULT_OK);
}

static uint64_t charged_for(const struct world *world, uint32_t seat, enum cr_conflict conflict,
                            uint64_t epoch)
{
    const struct cr_hash id = test_validator_id(seat);
    struct cr_entry_offence offence;
    assert_true(cr_offences_find(&world->host.state, &id, epoch, conflict, &offence));
    return offence.charged;
}

/* Goal: the vectors of docs/spec/stake.md for shares. */
static void shares_have_their_vectors(void **state)
{
    (void)state;
    static const uint64_t vectors[][3] = {
        {1, 1000, 1000}, {5, 1500, 1500}, {10, 3000, 3000}, {20, 3000, 6000}, {34, 3000, 10000}};
    for (size_t i = 0; i < CR_COUNT_OF(vectors); i++) {
        assert_int_equal(cr_slashing_bps(1000, vectors[i][0], 100, 3000), vectors[i][1]);
        assert_int_equal(cr_slashing_bps(1000, vectors[i][0], 100, 10000), vectors[i][2]);
    }
    uint64_t parts[3];
    assert_int_equal(cr_share(100000, (cr_u128[]){700000, 200000, 100003}, 3, parts), 100000);
    assert_memory_equal(parts, ((uint64_t[]){70000, 20000, 10000}), sizeof parts);
}

/* Goal: the vector of docs/spec/stake.md for time: only money that stood behind the epoch pays, and
 * a second offence costs only what its target has more. */
static void money_pays_for_its_own_epochs(void **state)
{
    (void)state;
    struct world *world = chain_new(4, 1000000, 0);
    chain_set(world, "economy", 1);
    world->genesis.validators[0].stake = 1200000;
    end_epochs(chain_start(world), 3);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 200000), CR_RESULT_OK);
    end_epochs(world, 2);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 300000), CR_RESULT_OK);
    end_epochs(world, 1);

    convict(world, 0, EQUIVOCATION, 5);
    assert_int_equal(stake_at(world, 0).bonded, 630000);
    assert_int_equal(stake_at(world, 0).unbondings[1].amount, 270000);
    convict(world, 0, TWO_ENDS, 6);
    const struct cr_stake stake = stake_at(world, 0);
    assert_int_equal(stake.bonded, 560000);
    assert_memory_equal(stake.unbondings, ((struct cr_unbonding[]){{4, 200000}, {6, 240000}}),
                        2 * sizeof stake.unbondings[0]);
    assert_int_equal(charged_for(world, 0, TWO_ENDS, 6), 100000);
    assert_int_equal(economy_of(world).burned_slashes, 200000);
    world_close(world);
}

/* Goal: each kind alone costs its base, its reputation and the votes; the reporter gets nothing. */
static void each_kind_has_its_price(void **state)
{
    (void)state;
    static const uint64_t prices[][3] = {
        {STATEMENT, 50, ONE / 4}, {EQUIVOCATION, 100, ONE / 2}, {TWO_ENDS, 200, ONE / 2}};
    for (size_t i = 0; i < CR_COUNT_OF(prices); i++) {
        struct world *world = chain_start(economy_new(5, 1000, 0));
        const enum cr_conflict conflict = (enum cr_conflict)prices[i][0];
        convict(world, 2, conflict, 1);
        EXPECT_NEXT_VOTES(world, 1000, 1000, 0, 1000, 1000);
        end_epochs(world, 1);
        EXPECT_VOTES(world, 1000, 1000, 0, 1000, 1000);
        const struct cr_stake stake = stake_at(world, 2);
        assert_int_equal(stake.bonded, 1000 - prices[i][1]);
        assert_int_equal(stake.totals.slashed[conflict], prices[i][1]);
        assert_int_equal(stake.reputation.penalty, prices[i][2]);
        assert_int_equal(cr_seat_state_of(&stake, 0),
                         conflict == STATEMENT ? CR_SEAT_JAILED : CR_SEAT_TOMBSTONED);
        assert_int_equal(world_balance(world, BANK), BANK_BALANCE);
        world_close(world);
    }
}

/* Goal: a small offence does not shield a large one of the same epoch, and each counts once. */
static void an_offence_counts_once_for_its_kind(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    const struct cr_hash id = test_validator_id(1);
    struct cr_entry_offence gravest;
    static const enum cr_conflict rising[] = {STATEMENT, EQUIVOCATION, TWO_ENDS};
    for (size_t i = 0; i < CR_COUNT_OF(rising); i++) {
        convict(world, 1, rising[i], 1);
        assert_int_equal(report(world, 1, rising[i], 1), CR_RESULT_KNOWN_OFFENCE);
        assert_int_equal(stake_at(world, 1).charged, UINT64_C(50) << i);
        assert_true(cr_ledger_find_offence(&world->host.state, &id, 1, &gravest));
        assert_int_equal(gravest.conflict, rising[i]);
    }
    world_close(world);
}

/* Goal: ten identities of 1 % that equivocate together pay 27 % each, the first like the last; one
 * validator of 10 % pays 10 %. Nobody else pays. */
static void splitting_a_stake_costs_more(void **state)
{
    (void)state;
    for (uint32_t is_split = 0; is_split <= 1; is_split++) {
        struct world *world = economy_new(19, 10000, 0);
        for (uint32_t seat = 0; seat < 10; seat++)
            world->genesis.validators[seat].stake = 1000;
        chain_start(world);
        for (uint32_t seat = is_split ? 0 : 10; seat < (is_split ? 10u : 11u); seat++)
            convict(world, seat, EQUIVOCATION, 1);
        end_epochs(world, 2);
        for (uint32_t seat = 0; is_split && seat < 10; seat++)
            assert_int_equal(charged_for(world, seat, EQUIVOCATION, 1), 270);
        assert_int_equal(economy_of(world).burned_slashes, is_split ? 2700 : 1000);
        world_close(world);
    }
}

/* Goal: the two culprits of a fork among four pay the cap, whatever it is set to. */
static void a_fork_costs_the_cap(void **state)
{
    (void)state;
    static const uint64_t caps[][2] = {{3000, 300}, {5000, 500}, {10000, 750}};
    for (size_t i = 0; i < CR_COUNT_OF(caps); i++) {
        struct world *world = economy_new(4, 1000, 0);
        chain_set(world, "slash_cap_bps", caps[i][0]);
        convict(chain_start(world), 0, TWO_ENDS, 1);
        convict(world, 1, TWO_ENDS, 1);
        assert_int_equal(change_setting(world, "slash_cap_bps", 3000), CR_RESULT_OK);
        end_epochs(world, 2);
        assert_int_equal(stake_at(world, 0).charged, caps[i][1]);
        assert_int_equal(stake_at(world, 1).charged, caps[i][1]);
        world_close(world);
    }
}

/* Goal: the old offence of a pardoned validator is forgotten in time: its next one costs again, and
 * counts with those of others although it is smaller. */
static void a_pardon_is_no_shield(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(7, 1000, 0));
    convict(world, 0, TWO_ENDS, 1);
    assert_int_equal(by_decider(world, CR_OP_PARDON, 0, 0), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 0, 0), CR_RESULT_OK);
    end_epochs(world, 3);
    convict(world, 0, EQUIVOCATION, 4);
    assert_int_equal(charged_for(world, 0, EQUIVOCATION, 4), 80);
    convict(world, 1, EQUIVOCATION, 4);
    end_epochs(world, 1);
    assert_int_equal(charged_for(world, 0, EQUIVOCATION, 4), 240);
    assert_int_equal(charged_for(world, 1, EQUIVOCATION, 4), 300);
    world_close(world);
}

/* Goal: a large offence from before the economy, which costs nothing, hides no small one after it,
 * whichever is reported first. */
static void an_offence_without_a_price_is_no_shield(void **state)
{
    (void)state;
    for (uint32_t is_first = 0; is_first <= 1; is_first++) {
        struct world *world = chain_start(chain_new(7, 1000, 0));
        assert_int_equal(change_setting(world, "economy", 1), CR_RESULT_OK);
        end_epochs(world, 1);
        if (is_first) convict(world, 0, TWO_ENDS, 1);
        convict(world, 0, EQUIVOCATION, 2);
        if (!is_first) convict(world, 0, TWO_ENDS, 1);
        convict(world, 1, EQUIVOCATION, 2);
        end_epochs(world, 1);
        assert_int_equal(charged_for(world, 0, EQUIVOCATION, 2), 300);
        world_close(world);
    }
}

/* Goal: the rows UNJAIL and PARDON of the table of operations. */
static void jail_ends_by_its_rules(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(7, 1000, 5));
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 0, 0), CR_RESULT_NOT_JAILED);
    convict(world, 0, STATEMENT, 1);
    convict(world, 1, EQUIVOCATION, 1);
    assert_int_equal(by_decider(world, CR_OP_PARDON, 0, 0), CR_RESULT_NOT_JAILED);
    assert_int_equal(by_decider(world, CR_OP_PARDON, 9, 0), CR_RESULT_UNKNOWN_VALIDATOR);
    assert_int_equal(by_owner(world, CR_OP_PARDON, 1, 0), CR_RESULT_NOT_OPERATOR);
    end_epochs(world, 1);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 0, 0), CR_RESULT_TOO_EARLY);
    end_epochs(world, 1);
    assert_int_equal(by_decider(world, CR_OP_UNJAIL, 0, 0), CR_RESULT_NOT_OWNER);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 0, 0), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 1, 0), CR_RESULT_TOMBSTONED);
    assert_int_equal(by_owner(world, CR_OP_BOND, 1, 1), CR_RESULT_TOMBSTONED);
    assert_int_equal(by_decider(world, CR_OP_PARDON, 1, 0), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 950, 0, 1000, 1000, 1000, 1000, 1000);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 1, 0), CR_RESULT_OK);
    EXPECT_NEXT_VOTES(world, 950, 900, 1000, 1000, 1000, 1000, 1000);
    world_close(world);
}

static enum cr_result accuse(struct world *world, struct misdeed m)
{
    return run_as(world, test_key(BANK), op_evidence(&world->genesis.id, m));
}

/* Goal: evidence that proves nothing, or nothing that can be punished, costs the accused
 * nothing. */
static void bad_evidence_is_refused(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    const struct cr_hash other_chain = cr_hash_of("other", 5);
    assert_int_equal(run_as(world, node_key(4), op_exit(4)), CR_RESULT_OK);
    end_epochs(world, 3);
    for (enum cr_conflict kind = EQUIVOCATION; kind <= TWO_ENDS; kind++) {
        assert_int_equal(accuse(world, (struct misdeed){kind, 4, 0, 1}), CR_RESULT_BAD_EVIDENCE);
        assert_int_equal(report(world, 0, kind, 1), CR_RESULT_WRONG_EPOCH);
        assert_int_equal(report(world, 0, kind, 5), CR_RESULT_WRONG_EPOCH);
        assert_int_equal(report(world, 0, kind, UINT64_MAX - 1), CR_RESULT_WRONG_EPOCH);
        assert_int_equal(report(world, 4, kind, 2), CR_RESULT_UNKNOWN_VALIDATOR);
        assert_int_equal(report(world, 127, kind, 2), CR_RESULT_UNKNOWN_VALIDATOR);
        struct cr_op op = op_evidence(&world->genesis.id, (struct misdeed){kind, 4, 0, 0});
        op.value_bytes--;
        assert_int_equal(run_as(world, test_key(BANK), op), CR_RESULT_BAD_EVIDENCE);
    }
    const struct cr_op foreign = op_evidence(&other_chain, (struct misdeed){TWO_ENDS, 4, 0, 0});
    assert_int_equal(run_as(world, test_key(BANK), foreign), CR_RESULT_BAD_EVIDENCE);
    assert_int_equal(stake_at(world, 0).last_offence, 0);
    convict(world, 0, STATEMENT, 2);
    world_close(world);
}

/* Goal: one valid signature is not enough, nor are two signatures of one header or vote. */
static void evidence_needs_two_signed_messages(void **state)
{
    (void)state;
    static uint8_t bytes[CR_EVIDENCE_BYTES_MAX];
    struct world *world = chain_start(economy_new(5, 1000, 0));
    for (enum cr_conflict kind = EQUIVOCATION; kind <= TWO_ENDS; kind++) {
        for (uint32_t change = 0; change < 3; change++) {
            struct cr_op op = op_evidence(&world->genesis.id, (struct misdeed){kind, 1, 0, 0});
            const uint32_t half = (op.value_bytes - 4) / 2;
            op.value = memcpy(bytes, op.value, op.value_bytes);
            if (change < 2) {
                bytes[4 + (change + 1) * half - CR_MLDSA65_SIG_BYTES] ^= 1;
            } else {
                memcpy(bytes + 4 + half, bytes + 4, half);
                bytes[op.value_bytes - 1] ^= 1;
            }
            assert_int_equal(run_as(world, test_key(BANK), op), CR_RESULT_BAD_EVIDENCE);
        }
    }
    world_close(world);
}

/* Goal: after a change of keys, evidence is verified with the key of its epoch and charged to the
 * same id. The new key can send UNJAIL although it does not own the validator. */
static void evidence_uses_the_key_of_its_epoch(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    struct cr_profile profile = test_validator(9);
    memcpy(profile.name, "v0", 3);
    struct cr_op op = op_with_profile(world, CR_OP_PROFILE, profile, test_validator_id(0));
    op.to = test_validator_id(0);
    assert_int_equal(run_as(world, node_key(0), op), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(accuse(world, (struct misdeed){STATEMENT, 1, 0, 9}), CR_RESULT_BAD_EVIDENCE);
    assert_int_equal(accuse(world, (struct misdeed){TWO_ENDS, 1, 0, 9}), CR_RESULT_BAD_EVIDENCE);
    assert_int_equal(accuse(world, (struct misdeed){STATEMENT, 2, 0, 0}), CR_RESULT_BAD_EVIDENCE);
    assert_int_equal(accuse(world, (struct misdeed){STATEMENT, 2, 0, 9}), CR_RESULT_OK);
    assert_int_equal(accuse(world, (struct misdeed){STATEMENT, 1, 0, 0}), CR_RESULT_OK);
    assert_int_equal(charged_for(world, 0, STATEMENT, 2), 50);
    assert_int_equal(charged_for(world, 0, STATEMENT, 1), 0);

    end_epochs(world, 2);
    op = (struct cr_op){.type = CR_OP_REGISTER, .register_key = node_key(9)};
    assert_int_equal(run_as(world, node_key(9), op), CR_RESULT_OK);
    assert_int_equal(run_as(world, node_key(9), op_exit(0)), CR_RESULT_NOT_OWNER);
    assert_int_equal(run_as(world, node_key(9), op_on(CR_OP_UNJAIL, 0, 0)), CR_RESULT_OK);
    world_close(world);
}

/* Goal: raising `unbonding_ms` does not reopen an epoch whose money may be gone. */
static void closed_epochs_stay_closed(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    end_epochs(world, 3);
    assert_int_equal(change_setting(world, "unbonding_ms", CR_DAY_MS), CR_RESULT_OK);
    end_epochs(world, 5);
    assert_int_equal(report(world, 0, STATEMENT, 2), CR_RESULT_WRONG_EPOCH);
    convict(world, 0, STATEMENT, 3);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shares_have_their_vectors),
        cmocka_unit_test(money_pays_for_its_own_epochs),
        cmocka_unit_test(each_kind_has_its_price),
        cmocka_unit_test(an_offence_counts_once_for_its_kind),
        cmocka_unit_test(splitting_a_stake_costs_more),
        cmocka_unit_test(a_fork_costs_the_cap),
        cmocka_unit_test(a_pardon_is_no_shield),
        cmocka_unit_test(an_offence_without_a_price_is_no_shield),
        cmocka_unit_test(jail_ends_by_its_rules),
        cmocka_unit_test(bad_evidence_is_refused),
        cmocka_unit_test(evidence_needs_two_signed_messages),
        cmocka_unit_test(evidence_uses_the_key_of_its_epoch),
        cmocka_unit_test(closed_epochs_stay_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
