/* SPDX-License-Identifier: Apache-2.0 */
/* The votes of the next epoch: granted by the deciding account, or following bonded money. */
#include "ledger/staking/votes.h"

#include "ledger/testing/staking.h"

/* ---- the economy is off ---- */

static enum cr_result grant(struct world *world, uint32_t validator, uint64_t votes)
{
    return by_decider(world, CR_OP_VALIDATOR, validator, votes);
}

static const char *state_of(const struct world *world, uint32_t seat)
{
    const struct cr_stake stake = stake_at(world, seat);
    const struct cr_entry_committee votes = votes_in(world, chain_epoch(world));
    return cr_seat_state_name(cr_seat_state_of(&stake, seat < votes.count ? votes.stake[seat] : 0));
}

/* Goal: VALIDATOR is judged by the grants, and the votes follow as fast as they may. One that is
 * refused leaves no trace. */
static void the_deciding_account_grants_votes(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(4, 10, 0));
    assert_int_equal(by_owner(world, CR_OP_VALIDATOR, 0, 11), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(grant(world, 9, 1), CR_RESULT_UNKNOWN_VALIDATOR);
    assert_int_equal(grant(world, 0, 0), CR_RESULT_VALIDATORS_LIMIT);
    assert_int_equal(grant(world, 0, 15), CR_RESULT_STAKE_TOO_LARGE);
    assert_int_equal(add_validator(world, 4, CR_STAKE_MAX), CR_RESULT_STAKE_TOO_LARGE);
    assert_int_equal(add_validator(world, 1, 1), CR_RESULT_KNOWN_VALIDATOR);
    EXPECT_NEXT_VOTES(world, 10, 10, 10, 10);
    assert_int_equal(add_validator(world, 4, 10), CR_RESULT_OK);
    assert_int_equal(add_validator(world, 5, 10), CR_RESULT_OK);
    assert_int_equal(grant(world, 4, 12), CR_RESULT_OK);
    EXPECT_NEXT_VOTES(world, 10, 10, 10, 10, 12, 7);
    end_epochs(world, 1);
    assert_int_equal(grant(world, 0, 0), CR_RESULT_OK);
    assert_string_equal(state_of(world, 0), "exiting");
    assert_string_equal(state_of(world, 4), "active");
    end_epochs(world, 1);
    EXPECT_VOTES(world, 0, 10, 10, 10, 12, 10);
    world_close(world);
}

/* Goal: each standby replaces one barred member for as long as that is barred, lower seats first. A
 * grant is no pardon. Offences cost no money. */
static void standbys_replace_jailed_members(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(7, 1, 0));
    for (uint32_t validator = 7; validator < 9; validator++) {
        assert_int_equal(add_validator(world, validator, 0), CR_RESULT_OK);
        assert_int_equal(name_standby(world, validator, 1), CR_RESULT_OK);
    }
    end_epochs(world, 1);
    assert_string_equal(state_of(world, 7), "standby");
    assert_int_equal(report(world, 2, CR_CONFLICT_STATEMENT, 2), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 0, 1, 1, 1, 1, 1, 0);
    assert_int_equal(report(world, 7, CR_CONFLICT_EQUIVOCATION, 3), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 0, 1, 1, 1, 1, 0, 1);
    assert_string_equal(state_of(world, 7), "tombstoned");
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 2, 0), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 1, 1, 1, 0, 0);
    assert_int_equal(grant(world, 7, 1), CR_RESULT_OK);
    assert_int_equal(name_standby(world, 0, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 1, 1, 1, 0, 0); /* the first stands in for the eighth */
    assert_int_equal(economy_of(world).burned_slashes, 0);
    world_close(world);
}

/* Goal: among four members the jailed one stays until it can change places with a standby. */
static void four_members_remain(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(4, 1, 0));
    assert_int_equal(name_standby(world, 0, 1), CR_RESULT_VALIDATORS_LIMIT);
    assert_int_equal(report(world, 3, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1);
    assert_int_equal(add_validator(world, 4, 0), CR_RESULT_OK);
    assert_int_equal(name_standby(world, 4, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 1);
    world_close(world);
}

/* Goal: what the operator granted in the last epoch of protocol 1 holds in protocol 2, and becomes
 * money. An offence that protocol 1 recorded stays known, and shields no other kind. */
static void protocol_1_carries_over(void **state)
{
    (void)state;
    struct world *world = chain_new(5, 10, 0);
    world->genesis.protocol = CR_PROTOCOL_1;
    world->host.newest_protocol = CR_PROTOCOL_2;
    assert_int_equal(add_validator(chain_start(world), 5, 7), CR_RESULT_OK);
    assert_int_equal(grant(world, 0, 0), CR_RESULT_OK);
    assert_int_equal(report(world, 1, CR_CONFLICT_STATEMENT, 1), CR_RESULT_OK);
    assert_int_equal(report(world, 1, CR_CONFLICT_EPOCH, 1), CR_RESULT_BAD_EVIDENCE);
    for (uint32_t seat = 0; seat < 5; seat++)
        tx_signal(world, seat, CR_PROTOCOL_2);
    end_epochs(world, 2);
    assert_int_equal(votes_in(world, 2).protocol, CR_PROTOCOL_2);
    EXPECT_VOTES(world, 0, 10, 10, 10, 10, 7);

    assert_int_equal(change_setting(world, "economy", 1), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(stake_at(world, 5).bonded, 7);
    assert_int_equal(report(world, 1, CR_CONFLICT_STATEMENT, 1), CR_RESULT_KNOWN_OFFENCE);
    assert_int_equal(report(world, 1, CR_CONFLICT_EPOCH, 1), CR_RESULT_OK);
    EXPECT_NEXT_VOTES(world, 0, 0, 10, 10, 10, 7);
    world_close(world);
}

/* ---- the start of the economy ---- */

/* Goal: votes become minted money at the boundary, unless all money would reach 2^63. Offences of
 * earlier epochs cost no stake. */
static void the_economy_starts_on_a_running_chain(void **state)
{
    (void)state;
    struct world *world = chain_new(5, UINT64_C(1) << 29, 0);
    end_epochs(chain_start(world), 1);
    for (enum cr_op_type type = CR_OP_BOND; type <= CR_OP_CLAIM; type++)
        if (type != CR_OP_UNJAIL)
            assert_int_equal(by_owner(world, type, 0, 1), CR_RESULT_NO_ECONOMY);
    assert_int_equal(join(world, BANK, 9, 1), CR_RESULT_NO_ECONOMY);
    assert_int_equal(change_setting(world, "vote_value", ONE), CR_RESULT_OK);
    assert_int_equal(change_setting(world, "economy", 1), CR_RESULT_BAD_SETTING);
    assert_int_equal(change_setting(world, "vote_value", ONE / 2), CR_RESULT_OK);
    assert_int_equal(change_setting(world, "economy", 1), CR_RESULT_OK);
    assert_int_equal(grant(world, 0, 1), CR_RESULT_ECONOMY_ON);

    const uint64_t units = UINT64_C(1) << 60;
    EXPECT_NEXT_VOTES(world, units, units, units, units, units);
    end_epochs(world, 1);
    EXPECT_VOTES(world, units, units, units, units, units);
    assert_int_equal(economy_of(world).since, 3);
    assert_int_equal(economy_of(world).minted, 5 * units);
    assert_int_equal(grant(world, 0, 1), CR_RESULT_ECONOMY_ON);
    assert_int_equal(report(world, 0, CR_CONFLICT_EQUIVOCATION, 2), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(stake_at(world, 0).bonded, units);
    assert_int_equal(report(world, 1, CR_CONFLICT_STATEMENT, 3), CR_RESULT_OK);
    assert_int_equal(stake_at(world, 1).charged, units / 20);
    world_close(world);
}

/* Goal: a member that is jailed at that moment gets its money; a standby only for the votes that it
 * has; a member that was removed has no way back in. */
static void grants_become_money(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(7, 10, 100));
    for (uint32_t validator = 7; validator < 9; validator++) {
        EXPECT(add_validator(world, validator, 0), OK);
        EXPECT(name_standby(world, validator, 10), OK);
    }
    EXPECT(report(world, 0, CR_CONFLICT_STATEMENT, 1), OK);
    end_epochs(world, 1);
    EXPECT(grant(world, 1, 0), OK);
    EXPECT(change_setting(world, "vote_value", 3), OK);
    EXPECT(change_setting(world, "economy", 1), OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 0, 0, 30, 30, 30, 30, 30, 30, 0);
    assert_int_equal(stake_at(world, 0).bonded, 30);
    assert_int_equal(stake_at(world, 8).bonded, 0);
    EXPECT(by_owner(world, CR_OP_BOND, 1, 1), EXPELLED);
    EXPECT(by_owner(world, CR_OP_UNJAIL, 0, 0), OK);
    EXPECT_NEXT_VOTES(world, 30, 0, 30, 30, 30, 30, 30, 30, 0);
    world_close(world);
}

/* Goal: in a genesis with the economy, each vote is `vote_value` units from the first commit on. */
static void the_economy_starts_in_the_genesis(void **state)
{
    (void)state;
    struct world *world = economy_new(5, 1, 0);
    chain_set(world, "vote_value", 1000);
    assert_int_equal(stake_at(chain_start(world), 0).bonded, 1000);
    assert_int_equal(report(world, 0, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
    assert_int_equal(stake_at(world, 0).bonded, 900);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 0, 1000, 1000, 1000, 1000);
    assert_int_equal(economy_of(world).minted, 5000);
    world_close(world);
}

/* ---- the economy is on ---- */

/* Goal: the row JOIN of the table of operations. A refused JOIN costs nothing and uses no key. */
static void a_validator_joins(void **state)
{
    (void)state;
    struct world *world = economy_new(4, 1000, 0);
    chain_set(world, "min_stake", 500);
    assert_int_equal(join(chain_start(world), STRANGER, 4, 0), CR_RESULT_BELOW_MINIMUM);
    assert_int_equal(join(world, STRANGER, 4, 499), CR_RESULT_BELOW_MINIMUM);
    assert_int_equal(join(world, STRANGER, 4, WORLD_BALANCE + 1), CR_RESULT_OVERDRAFT);
    assert_int_equal(join(world, STRANGER, 4, INT64_MAX), CR_RESULT_OVERDRAFT);
    assert_int_equal(join(world, STRANGER, 3, 500), CR_RESULT_KNOWN_VALIDATOR);

    struct cr_op op = op_with_profile(world, CR_OP_JOIN, test_validator(4), test_account(BANK));
    op.amount = 500;
    assert_int_equal(run_as(world, test_key(STRANGER), op), CR_RESULT_BAD_PROOF);
    struct cr_profile profile = test_validator(4);
    profile.consensus_key = world->genesis.accounts[BANK].key.bytes; /* an ML-DSA-65 key */
    op = op_with_profile(world, CR_OP_JOIN, profile, test_account(STRANGER));
    op.amount = 500;
    assert_int_equal(run_as(world, test_key(STRANGER), op), CR_RESULT_KNOWN_KEY);

    assert_int_equal(join(world, STRANGER, 4, 500), CR_RESULT_OK);
    assert_int_equal(run_as(world, test_key(STRANGER), op_on(CR_OP_BOND, 4, 1)), CR_RESULT_OK);
    assert_int_equal(world_balance(world, STRANGER), WORLD_BALANCE - 501);
    EXPECT_NEXT_VOTES(world, 1000, 1000, 1000, 1000, 501);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1000, 1000, 1000, 1000, 501);
    world_close(world);
}

/* Goal: the start of the economy opens no door. An invitation is for one name and key, once. */
static void a_consortium_stays_closed(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(4, 1000, 0));
    EXPECT(change_setting(world, "economy", 1), OK);
    end_epochs(world, 1);
    EXPECT(join(world, BANK, 4, 1), NOT_INVITED);
    EXPECT(add_validator(world, 4, 1), OK);
    EXPECT(add_validator(world, 5, 1), OK);
    EXPECT(grant(world, 5, 0), OK);
    EXPECT(join(world, BANK, 5, 1), NOT_INVITED);
    struct cr_profile profile = test_validator(4);
    profile.name[0] = 'w';
    struct cr_op op = op_with_profile(world, CR_OP_JOIN, profile, test_account(BANK));
    op.amount = 1;
    EXPECT(run_as(world, test_key(BANK), op), NOT_INVITED);
    EXPECT(join(world, BANK, 4, 1), OK);
    EXPECT(join(world, BANK, 4, 1), NOT_INVITED);
    EXPECT(join(world, DECIDER, 5, 1), OVERDRAFT); /* it needs no invitation */
    world_close(world);
}

/* Goal: an expelled member loses its votes and keeps its money, until a pardon lets it bond. */
static void the_deciding_account_expels_a_member(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 100, 0));
    EXPECT(grant(world, 4, 0), OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 100, 100, 100, 100, 0);
    end_epochs(world, 2);
    EXPECT(by_owner(world, CR_OP_WITHDRAW, 4, 0), OK);
    EXPECT(by_owner(world, CR_OP_BOND, 4, 100), EXPELLED);
    EXPECT(by_decider(world, CR_OP_PARDON, 4, 0), OK);
    EXPECT(by_owner(world, CR_OP_BOND, 4, 100), OK);
    EXPECT_NEXT_VOTES(world, 100, 100, 100, 100, 100);
    world_close(world);
}

/* Goal: the rows BOND, UNBOND and WITHDRAW. Money leaves only when no evidence can reach it. */
static void money_is_bonded_and_withdrawn(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 100, 10));
    for (enum cr_op_type type = CR_OP_BOND; type <= CR_OP_COMMISSION; type++) {
        assert_int_equal(run_as(world, node_key(1), op_on(type, 0, 1)), CR_RESULT_NOT_OWNER);
        assert_int_equal(by_decider(world, type, 0, 1), CR_RESULT_NOT_OWNER);
        assert_int_equal(by_decider(world, type, 9, 1), CR_RESULT_UNKNOWN_VALIDATOR);
    }
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, 0), CR_RESULT_ZERO_AMOUNT);
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, 11), CR_RESULT_OVERDRAFT);
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, INT64_MAX), CR_RESULT_OVERDRAFT);
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, 10), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 0), CR_RESULT_ZERO_AMOUNT);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 1), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 110), CR_RESULT_NOT_BONDED);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, INT64_MAX), CR_RESULT_NOT_BONDED);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 109, 100, 100, 100, 100);
    assert_int_equal(run_as(world, node_key(0), op_exit(0)), CR_RESULT_OK);
    assert_int_equal(run_as(world, node_key(0), op_exit(0)), CR_RESULT_ZERO_AMOUNT);
    assert_string_equal(state_of(world, 0), "exiting");
    end_epochs(world, 1);
    static const uint64_t balances[] = {1, 110};
    for (size_t i = 0; i < CR_COUNT_OF(balances); i++) {
        assert_int_equal(by_owner(world, CR_OP_WITHDRAW, 0, 0), CR_RESULT_TOO_EARLY);
        end_epochs(world, 1);
        assert_int_equal(by_owner(world, CR_OP_WITHDRAW, 0, 0), CR_RESULT_OK);
        assert_int_equal(balance_of(world, node_key(0)), balances[i]);
    }
    world_close(world);
}

/* Goal: money that votes still need does not begin to unbond, and a 33rd unbonding joins the
 * newest. */
static void unbonding_waits_for_the_votes(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 100, 0));
    for (uint32_t i = 0; i <= CR_UNBONDINGS_MAX; i++) {
        assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 1), CR_RESULT_OK);
        end_epochs(world, 1);
    }
    struct cr_stake stake = stake_at(world, 0);
    assert_int_equal(stake.unbondings_count, CR_UNBONDINGS_MAX);
    assert_int_equal(stake.unbondings[CR_UNBONDINGS_MAX - 1].last_epoch, 33);
    assert_int_equal(stake.unbondings[CR_UNBONDINGS_MAX - 1].amount, 2);
    assert_int_equal(run_as(world, node_key(0), op_exit(0)), CR_RESULT_OK);
    end_epochs(world, 2);
    EXPECT_VOTES(world, 1, 100, 100, 100);
    stake = stake_at(world, 0);
    assert_int_equal(stake.bonded, 1);
    assert_int_equal(stake.leaving, 1);
    world_close(world);
}

/* Goal: `committee_max` seats vote, by money and reputation. A member stays down to 80 % of
 * `min_stake`; a standby needs all of it. */
static void the_best_seats_vote(void **state)
{
    (void)state;
    struct world *world = economy_new(7, 1000, 1000);
    chain_set(world, "committee_max", 6);
    chain_set(world, "min_stake", 1000);
    chain_start(world)->counts.score_sums[2] = ONE / 10;
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1000, 1000, 0, 1000, 1000, 1000, 1000);
    assert_string_equal(state_of(world, 2), "standby");
    assert_int_equal(change_setting(world, "committee_max", 7), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 2, 1), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 200), CR_RESULT_OK);
    EXPECT_NEXT_VOTES(world, 800, 1000, 0, 1000, 1000, 1000, 1000);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 0, 1), CR_RESULT_OK);
    EXPECT_NEXT_VOTES(world, 0, 1000, 0, 1000, 1000, 1000, 1000);
    world_close(world);
}

/* Goal: money that is bonded and unbonded in one epoch pushes no member out. */
static void only_money_that_stays_gives_a_rank(void **state)
{
    (void)state;
    struct world *world = economy_new(4, 1000, 0);
    chain_set(world, "committee_max", 4);
    EXPECT(join(chain_start(world), BANK, 4, 1000000), OK);
    EXPECT(run_as(world, test_key(BANK), op_on(CR_OP_UNBOND, 4, 1000000 - 1)), OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1000, 1000, 1000, 1000, 0);
    world_close(world);
}

/* Goal: a minimum above nearly all stakes does not hand the chain to four of its members. */
static void a_minimum_that_few_reach_removes_nobody(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(7, 100, 0));
    EXPECT(change_setting(world, "min_stake", 1000), OK);
    end_epochs(world, 3);
    EXPECT_VOTES(world, 100, 100, 100, 100, 100, 100, 100);
    world_close(world);
}

/* Goal: an equivocator cannot return under its name without the deciding account. */
static void a_tombstoned_name_needs_an_invitation(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 100, 0));
    EXPECT(report(world, 4, CR_CONFLICT_EQUIVOCATION, 1), OK);
    end_epochs(world, 1);
    struct cr_profile profile = test_validator(9);
    memcpy(profile.name, "v4", 3);
    struct cr_op op = op_with_profile(world, CR_OP_JOIN, profile, test_account(STRANGER));
    op.amount = 1;
    EXPECT(run_as(world, test_key(STRANGER), op), KNOWN_VALIDATOR);
    tx_begin(world, DECIDER, 0);
    tx_add_validator(world, &profile, 0);
    EXPECT(tx_run(world), OK);
    EXPECT(run_as(world, test_key(STRANGER), op), OK);
    world_close(world);
}

/* Goal: nobody can take the name of a jailed validator, until it has left. */
static void a_jailed_validator_keeps_its_name(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 100, 0));
    assert_int_equal(report(world, 4, CR_CONFLICT_STATEMENT, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    struct cr_profile profile = test_validator(9);
    memcpy(profile.name, "v4", 3);
    struct cr_op op = op_with_profile(world, CR_OP_JOIN, profile, test_account(STRANGER));
    op.amount = 1;
    assert_int_equal(run_as(world, test_key(STRANGER), op), CR_RESULT_KNOWN_VALIDATOR);
    assert_int_equal(run_as(world, node_key(4), op_exit(4)), CR_RESULT_OK);
    assert_int_equal(run_as(world, test_key(STRANGER), op), CR_RESULT_OK);
    world_close(world);
}

/* Goal: when all seats are taken, a new validator gets the one that has been without votes for the
 * longest time, once that cannot be punished. It inherits nothing. */
static void an_empty_seat_is_used_again(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(CR_VALIDATORS_MAX, 100, 0));
    assert_int_equal(report(world, 50, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(run_as(world, node_key(40), op_exit(40)), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(join(world, BANK, 200, 70), CR_RESULT_VALIDATORS_LIMIT);
    end_epochs(world, 2);
    assert_int_equal(join(world, BANK, 200, 70), CR_RESULT_OK);
    assert_int_equal(join(world, BANK, 201, 80), CR_RESULT_OK);
    assert_int_equal(join(world, BANK, 202, 90), CR_RESULT_VALIDATORS_LIMIT);
    assert_int_equal(by_owner(world, CR_OP_BOND, 50, 1), CR_RESULT_UNKNOWN_VALIDATOR);
    assert_int_equal(balance_of(world, node_key(50)), 90);
    assert_int_equal(balance_of(world, node_key(40)), 100);
    end_epochs(world, 1);
    assert_int_equal(votes_in(world, chain_epoch(world)).stake[50], 70);
    assert_int_equal(votes_in(world, chain_epoch(world)).stake[40], 80);
    assert_int_equal(stake_at(world, 50).reputation.penalty, 0);
    world_close(world);
}

/* Goal: who fills all seats with small amounts keeps nobody out that has more. */
static void the_smallest_seat_without_votes_gives_way(void **state)
{
    (void)state;
    struct world *world = economy_new(4, 1000, 0);
    chain_set(world, "committee_max", 4);
    chain_start(world)->unchecked = true;
    for (uint32_t seat = 4; seat < CR_VALIDATORS_MAX; seat++)
        EXPECT(join(world, STRANGER, seat, seat == 77 ? 2 : 3), OK);
    world->unchecked = false;
    end_epochs(world, 3);
    const uint64_t before = world_balance(world, STRANGER);
    EXPECT(join(world, BANK, 200, 2), VALIDATORS_LIMIT);
    EXPECT(join(world, BANK, 200, 2000), OK);
    assert_int_equal(stake_at(world, 77).bonded, 2000);
    assert_int_equal(world_balance(world, STRANGER), before + 2);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_deciding_account_grants_votes),
        cmocka_unit_test(standbys_replace_jailed_members),
        cmocka_unit_test(four_members_remain),
        cmocka_unit_test(protocol_1_carries_over),
        cmocka_unit_test(the_economy_starts_on_a_running_chain),
        cmocka_unit_test(grants_become_money),
        cmocka_unit_test(the_economy_starts_in_the_genesis),
        cmocka_unit_test(a_validator_joins),
        cmocka_unit_test(a_consortium_stays_closed),
        cmocka_unit_test(the_deciding_account_expels_a_member),
        cmocka_unit_test(money_is_bonded_and_withdrawn),
        cmocka_unit_test(unbonding_waits_for_the_votes),
        cmocka_unit_test(the_best_seats_vote),
        cmocka_unit_test(only_money_that_stays_gives_a_rank),
        cmocka_unit_test(a_minimum_that_few_reach_removes_nobody),
        cmocka_unit_test(a_tombstoned_name_needs_an_invitation),
        cmocka_unit_test(a_jailed_validator_keeps_its_name),
        cmocka_unit_test(an_empty_seat_is_used_again),
        cmocka_unit_test(the_smallest_seat_without_votes_gives_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
