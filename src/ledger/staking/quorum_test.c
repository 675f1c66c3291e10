/* SPDX-License-Identifier: Apache-2.0 */
/* No change of the committee takes the quorum from a running chain, and no member can keep another
 * one from leaving. */
#include "ledger/testing/staking.h"

static struct cr_entry_committee table(uint32_t count, const uint64_t *votes)
{
    struct cr_entry_committee committee = {.count = count};
    memcpy(committee.stake, votes, count * sizeof votes[0]);
    return committee;
}
#define TABLE(...) table(LIST(__VA_ARGS__))

/* `down` and `barred` are masks of seats. */
static struct cr_entry_committee move(struct cr_entry_committee now,
                                      struct cr_entry_committee wanted, uint32_t down,
                                      uint32_t barred)
{
    struct cr_vote_goals goals = {0};
    struct cr_vote_seats seats = {0};
    for (uint32_t seat = 0; seat < now.count; seat++) {
        goals.goal[seat] = wanted.stake[seat];
        goals.is_barred[seat] = (barred >> seat & 1) != 0;
        goals.order[seat] = seat;
        if (now.stake[seat] > 0 && (down >> seat & 1) == 0) cr_authors_add(&seats.live, seat);
    }
    (void)cr_votes_move(&now, &goals, &seats, &wanted);
    return wanted;
}

/* Goal: the vectors of docs/spec/votes.md, and some more. */
static void moves_have_their_vectors(void **state)
{
    (void)state;
    expect_votes(move(TABLE(10, 10, 10, 10), TABLE(510, 10, 10, 10), 0, 0), LIST(14, 10, 10, 10));
    expect_votes(move(TABLE(100, 100, 100, 100), TABLE(100, 100, 100, 0), 0, 0),
                 LIST(100, 100, 100, 1));
    expect_votes(move(TABLE(100, 100, 149, 100, 100), TABLE(100, 100, 500, 100, 0), 0, 0),
                 LIST(100, 100, 149, 100, 0));
    expect_votes(move(TABLE(100, 100, 100, 100, 100, 0), TABLE(100, 100, 100, 100, 0, 90), 0, 0),
                 LIST(100, 100, 100, 100, 0, 90));
    expect_votes(move(TABLE(1, 1, 1, 1, 0), TABLE(1, 1, 1, 0, 1), 1 << 3, 0), LIST(1, 1, 1, 0, 1));
    expect_votes(move(TABLE(1, 1, 1, 1, 1, 1, 1), TABLE(0, 1, 1, 1, 1, 1, 1), 3 << 5, 0),
                 LIST(1, 1, 1, 1, 1, 1, 1));
    expect_votes(move(TABLE(1, 1, 1, 1, 0, 0), TABLE(1, 1, 0, 0, 1, 1), 1 << 3, 1 << 3),
                 LIST(1, 1, 1, 0, 1, 0));
    expect_votes(move(TABLE(1, 1, 1, 1), TABLE(900, 900, 900, 1), 0, 0), LIST(900, 900, 900, 1));
    expect_votes(move(TABLE(100, 100, 100, 1), TABLE(100, 100, 0, 0), 0, 0),
                 LIST(100, 100, 100, 1));
    expect_votes(move(TABLE(10, 10, 10, 10), TABLE(CR_STAKE_MAX, 10, 10, 10), 0, 0),
                 LIST(14, 10, 10, 10));
    expect_votes(
        move(TABLE(100, 100, 100, 100, 100, 100), TABLE(0, 100, 100, 100, 100, 0), 0, 1 << 5),
        LIST(1, 100, 100, 100, 100, 0));
}

static bool has_quorum(const struct cr_entry_committee *votes, uint32_t down)
{
    const uint64_t total = cr_votes_total(votes);
    uint64_t lost = 0;
    for (uint32_t seat = 0; seat < votes->count; seat++)
        lost += down >> seat & 1 ? votes->stake[seat] : 0;
    return lost <= (total - 1) / 3;
}

static struct cr_entry_committee random_table(struct cr_prng *prng, uint32_t count, uint64_t most)
{
    struct cr_entry_committee votes = {.count = count};
    for (uint32_t seat = 0; seat < count; seat++)
        votes.stake[seat] = cr_prng_below(prng, 4) == 0 ? 0 : 1 + cr_prng_below(prng, most);
    return votes;
}

/* Random tables and goals. Any seats that the running table can lose are down, and all
 * newcomers. */
static void every_next_table_has_a_running_quorum(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(26, 1, 0);
    uint32_t moved = 0;
    for (uint32_t i = 0; i < 20000; i++) {
        const uint32_t count = 4 + (uint32_t)cr_prng_below(&prng, 6);
        const uint64_t most = UINT64_C(1) << cr_prng_below(&prng, 12);
        const struct cr_entry_committee now = random_table(&prng, count, most);
        uint32_t down = (uint32_t)cr_prng_below(&prng, 1u << count) & (uint32_t)cr_prng_next(&prng);
        for (uint32_t seat = 0; seat < count; seat++)
            down |= (uint32_t)(now.stake[seat] == 0) << seat;
        if (cr_votes_members(&now) == 0 || !has_quorum(&now, down)) continue;
        const struct cr_entry_committee next =
            move(now, random_table(&prng, count, 4 * most), down, 0);
        assert_true(has_quorum(&next, down));
        if (memcmp(now.stake, next.stake, count * sizeof now.stake[0]) == 0) continue;
        assert_true(cr_votes_obey_rules(&now, &next));
        moved++;
    }
    assert_true(moved > 2000);
}

/* Whatever the others bond, a member whose goal is 0 is out after some epochs, if four stay. */
static void a_leaving_member_gets_out(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(26, 2, 0);
    for (uint32_t i = 0; i < 2000; i++) {
        const uint32_t count = 5 + (uint32_t)cr_prng_below(&prng, 4);
        struct cr_entry_committee now = {.count = count}, goals = now;
        for (uint32_t seat = 0; seat < count; seat++) {
            now.stake[seat] = 100;
            goals.stake[seat] = seat == 0 ? 0 : UINT64_C(1) << cr_prng_below(&prng, 20);
        }
        for (uint32_t epoch = 0; epoch < 20 && now.stake[0] > 0; epoch++)
            now = move(now, goals, 0, 0);
        assert_int_equal(now.stake[0], 0);
    }
}

/* The first seat is below its target, and cannot take the vote of the one that is down: three
 * members would be left. The newcomer behind it can. */
static void a_seat_that_falls_short_blocks_no_exchange(void **state)
{
    (void)state;
    expect_votes(move(TABLE(1, 1, 1, 1, 0, 0), TABLE(2, 0, 1, 1, 2, 2), 1 << 1, 1 << 1),
                 LIST(1, 0, 1, 1, 1, 0));
}

/* The cap for both newcomers is 29, and that for one of them 19. Only one seat can change in an
 * epoch, so from 29 29 10 no table of four is in reach. */
static void a_small_committee_takes_in_two_newcomers(void **state)
{
    (void)state;
    struct cr_entry_committee now = TABLE(100, 100, 10, 0, 0);
    for (uint32_t epoch = 0; epoch < 6; epoch++)
        now = move(now, TABLE(100, 100, 10, 10, 10), 0, 0);
    expect_votes(now, LIST(29, 29, 10, 10, 10));
}

/* ---- on a chain ---- */

static void expect_quorum(const struct world *world, uint32_t down)
{
    const struct cr_entry_committee votes = votes_in(world, chain_epoch(world));
    assert_true(has_quorum(&votes, down));
}

static void seats_without_a_node_do_not_stop_the_chain(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 1, 0));
    for (uint32_t seat = 4; seat < 8; seat++) {
        EXPECT(join(world, BANK, seat, 1), OK);
        set_running(world, seat, false);
    }
    for (uint32_t epoch = 0; epoch < 24; epoch++) {
        end_epochs(world, 1);
        expect_quorum(world, 0xf0);
    }
    EXPECT_VOTES(world, 1, 1, 1, 1, 0, 0, 0, 0); /* each has had its turn, and is jailed */
    world_close(world);
}

static void a_standby_that_is_down_does_not_stop_the_chain(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(4, 1, 0));
    EXPECT(add_validator(world, 4, 0), OK);
    EXPECT(name_standby(world, 4, 1), OK);
    set_running(world, 3, false);
    set_running(world, 4, false);
    for (uint32_t epoch = 0; epoch < 12; epoch++) {
        end_epochs(world, 1);
        expect_quorum(world, 3 << 3);
    }
    world_close(world);
}

/* The two have run for most of the first epoch. The exit goes on once one of them is jailed. */
static void an_exit_waits_while_two_of_seven_are_down(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(7, 1, 0));
    EXPECT(run_as(world, node_key(0), op_exit(0)), OK);
    for (uint32_t seat = 5; seat < 7; seat++)
        world->counts.seen[seat] = world->counts.last_seen[seat] = ROUNDS - ROUNDS / 8;
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 1, 1, 1);
    for (uint32_t epoch = 0; epoch < 5; epoch++) {
        end_epochs(world, 1);
        expect_quorum(world, 3 << 5);
    }
    EXPECT_VOTES(world, 0, 1, 1, 1, 1, 0, 0);
    world_close(world);
}

static void the_largest_stake_holds_nobody_in_place(void **state)
{
    (void)state;
    for (uint32_t equivocates = 0; equivocates <= 1; equivocates++) {
        struct world *world = chain_start(economy_new(5, 100, 1000));
        EXPECT(by_owner(world, CR_OP_BOND, 0, 1000), OK);
        end_epochs(world, 2);
        EXPECT_VOTES(world, 199, 100, 100, 100, 100);
        EXPECT(equivocates ? report(world, 4, CR_CONFLICT_EQUIVOCATION, 3)
                           : run_as(world, node_key(4), op_exit(4)),
               OK);
        end_epochs(world, 1);
        EXPECT_VOTES(world, 149, 100, 100, 100, 0);
        if (!equivocates) assert_int_equal(stake_at(world, 4).unbondings[0].amount, 100);
        world_close(world);
    }
}

/* The default genesis has one vote for each member, and a vote is one unit. */
static void votes_follow_the_money_from_the_smallest_table(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 1, 100000));
    for (uint32_t seat = 0; seat < 4; seat++)
        EXPECT(by_owner(world, CR_OP_BOND, seat, 100000 - 1000 * seat), OK);
    end_epochs(world, 2);
    EXPECT_VOTES(world, 100001, 99001, 98001, 97001);
    EXPECT(report(world, 0, CR_CONFLICT_EQUIVOCATION, 3), OK);
    assert_int_equal(stake_at(world, 0).charged, 10000);
    world_close(world);
}

/* Otherwise the votes of all four would fall to 1 or 2, and offences would cost nothing. */
static void the_second_of_four_to_leave_waits_for_a_successor(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 1000, 0));
    for (uint32_t seat = 2; seat < 4; seat++)
        EXPECT(run_as(world, node_key(seat), op_exit(seat)), OK);
    end_epochs(world, 5);
    EXPECT_VOTES(world, 1000, 1000, 1000, 1);
    EXPECT(join(world, BANK, 4, 1000), OK);
    end_epochs(world, 3);
    EXPECT_VOTES(world, 1000, 1000, 1, 0, 1000);
    world_close(world);
}

static void an_epoch_without_scores_jails_the_absent(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(5, 10, 0));
    world->counts.windows = 0;
    set_running(world, 4, false);
    end_epochs(world, 4);
    EXPECT_VOTES(world, 10, 10, 10, 10, 0);
    assert_true(stake_at(world, 0).reputation.performance > CR_REPUTATION_NEW);
    assert_true(stake_at(world, 4).reputation.performance < CR_REPUTATION_NEW);
    world_close(world);
}

/* Two members cannot lose any vote, so the second one must first show that its node runs. */
static void a_small_committee_waits_for_ready(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(1, 1, 0));
    EXPECT(add_validator(world, 1, 1), OK);
    end_epochs(world, 2);
    EXPECT_VOTES(world, 1, 0);
    EXPECT(by_decider(world, CR_OP_READY, 1, 0), NOT_OWNER);
    EXPECT(run_as(world, node_key(1),
                  (struct cr_op){.type = CR_OP_REGISTER, .register_key = node_key(1)}),
           OK);
    EXPECT(by_decider(world, CR_OP_VALIDATOR, 1, 0), VALIDATORS_LIMIT);
    EXPECT(by_owner(world, CR_OP_READY, 1, 0), OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1);
    world_close(world);
}

static void keeping_one_unit_is_no_way_around_the_wait(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 1000, 0));
    EXPECT(run_as(world, node_key(0), op_exit(0)), OK);
    EXPECT(by_owner(world, CR_OP_UNBOND, 3, 999), OK);
    end_epochs(world, 5);
    EXPECT_VOTES(world, 1, 1000, 1000, 1000);
    world_close(world);
}

static void a_convict_does_not_wait_if_another_member_can(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 1000, 0));
    EXPECT(run_as(world, node_key(3), op_exit(3)), OK);
    EXPECT(report(world, 2, CR_CONFLICT_EQUIVOCATION, 1), OK);
    end_epochs(world, 5);
    EXPECT_VOTES(world, 1000, 1000, 1, 1000);
    world_close(world);
}

static void strangers_do_not_get_half_of_the_votes_for_two_units(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(4, 1000, 0));
    for (uint32_t seat = 4; seat < 6; seat++)
        EXPECT(join(world, BANK, seat, 1), OK);
    for (uint32_t seat = 2; seat < 4; seat++)
        EXPECT(run_as(world, node_key(seat), op_exit(seat)), OK);
    end_epochs(world, 10);
    EXPECT_VOTES(world, 1000, 1000, 1000, 0, 1, 1);
    EXPECT(change_setting(world, "open_joining", 0), OK);
    end_epochs(world, 20);
    EXPECT_VOTES(world, 1, 1, 0, 0, 1, 1);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(moves_have_their_vectors),
        cmocka_unit_test(every_next_table_has_a_running_quorum),
        cmocka_unit_test(a_leaving_member_gets_out),
        cmocka_unit_test(a_seat_that_falls_short_blocks_no_exchange),
        cmocka_unit_test(a_small_committee_takes_in_two_newcomers),
        cmocka_unit_test(seats_without_a_node_do_not_stop_the_chain),
        cmocka_unit_test(a_standby_that_is_down_does_not_stop_the_chain),
        cmocka_unit_test(an_exit_waits_while_two_of_seven_are_down),
        cmocka_unit_test(the_largest_stake_holds_nobody_in_place),
        cmocka_unit_test(votes_follow_the_money_from_the_smallest_table),
        cmocka_unit_test(the_second_of_four_to_leave_waits_for_a_successor),
        cmocka_unit_test(an_epoch_without_scores_jails_the_absent),
        cmocka_unit_test(a_small_committee_waits_for_ready),
        cmocka_unit_test(keeping_one_unit_is_no_way_around_the_wait),
        cmocka_unit_test(a_convict_does_not_wait_if_another_member_can),
        cmocka_unit_test(strangers_do_not_get_half_of_the_votes_for_two_units),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
