/* SPDX-License-Identifier: Apache-2.0 */
/* What the ledger does about silent members. The first seats are members, the last two standbys. */
#include "ledger/staking/replacement.h"

#include "base/testing/unit.h"

#include "ledger/testing/staking.h"

enum { LIMIT_MS = 3000 };

static struct world *network_new(uint32_t members, bool has_economy)
{
    struct world *world = chain_new(members + 2, 1, 0);
    for (uint32_t seat = members; seat < members + 2; seat++) {
        world->genesis.validators[seat].stake = 0;
        world->genesis.validators[seat].standby_votes = 1;
    }
    chain_set(world, "replace_ms", LIMIT_MS);
    chain_set(world, "economy", has_economy);
    chain_set(world, "committee_max", members);
    return world;
}

/* The alarm begins with the next commit. */
static void fall_silent(struct world *world, uint32_t seat)
{
    set_running(world, seat, false);
    world->counts.silence.ms[seat] = LIMIT_MS;
    world->counts.silence.alarm_index = world_head(world)->index + 1;
}

static void say_ready(struct world *world, uint32_t seat)
{
    assert_int_equal(by_owner(world, CR_OP_READY, seat, 0), CR_RESULT_OK);
}

static uint32_t count_watched(const struct world *world)
{
    const struct cr_replacement entry = cr_replacement_get(&world->host.state);
    return cr_authors_count(&entry.rule.watched);
}

/* Goal: in one step, with the economy off and on. The better standby has died after its READY. */
static void the_standby_that_answers_gets_the_votes(void **state)
{
    (void)state;
    for (uint32_t has_economy = 0; has_economy < 2; has_economy++) {
        struct world *world = chain_start(network_new(4, has_economy));
        say_ready(world, 4);
        fall_silent(world, 3);
        say_ready(world, 5);
        end_epochs(world, 1);
        EXPECT_VOTES(world, 1, 1, 1, 0, 0, 1);
        assert_int_equal(stake_at(world, 3).jailed_until, 2);
        assert_int_equal(stake_at(world, 3).bonded, has_economy);
        world_close(world);
    }
}

/* Goal: without an answer nobody is jailed, and the fourth epoch has its full length. */
static void at_most_three_epochs_in_a_row_end_early(void **state)
{
    (void)state;
    struct world *world = chain_start(network_new(4, false));
    say_ready(world, 4);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(count_watched(world), 4);
        fall_silent(world, 3);
        end_epochs(world, 1);
    }
    EXPECT_VOTES(world, 1, 1, 1, 1, 0, 0);
    assert_int_equal(count_watched(world), 0);
    end_epochs(world, 1);
    assert_int_equal(count_watched(world), 4);
    assert_int_equal(stake_at(world, 3).absent_epochs, 1);
    world_close(world);
}

/* Goal: a member cannot have a restarting one jailed by ending the epoch at that moment. */
static void an_early_end_jails_no_other_member(void **state)
{
    (void)state;
    struct world *world = network_new(7, false);
    chain_set(world, "absent_epochs", 1);
    chain_start(world);
    fall_silent(world, 6);
    set_running(world, 0, false);
    say_ready(world, 7);
    say_ready(world, 8);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 1, 1, 0, 1, 0);
    world_close(world);
}

static void each_standby_replaces_one_member(void **state)
{
    (void)state;
    for (uint32_t both = 0; both < 2; both++) {
        struct world *world = chain_start(network_new(7, false));
        fall_silent(world, 5);
        fall_silent(world, 6);
        say_ready(world, 7);
        if (both) say_ready(world, 8);
        end_epochs(world, 1);
        EXPECT_VOTES(world, 1, 1, 1, 1, 1, 0, !both, 1, both);
        world_close(world);
    }
}

/* Goal: READY is only a promise, so the members that run stay a quorum without the standby. */
static void a_large_standby_is_not_needed_for_the_quorum(void **state)
{
    (void)state;
    struct world *world = network_new(4, false);
    world->genesis.validators[4].standby_votes = 100;
    fall_silent(chain_start(world), 3);
    say_ready(world, 4);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 1, 0);
    world_close(world);
}

static void a_member_that_has_returned_replaces_its_standby(void **state)
{
    (void)state;
    struct world *world = chain_start(network_new(4, false));
    fall_silent(world, 3);
    say_ready(world, 4);
    end_epochs(world, 1);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 3, 0), CR_RESULT_OK);
    fall_silent(world, 4);
    say_ready(world, 3);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 0, 0);
    world_close(world);
}

/* Standby 4 is down, so standby 5 has replaced member 3. */
static struct world *start_beside_a_dead_standby(void)
{
    struct world *world = chain_start(network_new(4, false));
    set_running(world, 4, false);
    fall_silent(world, 3);
    say_ready(world, 5);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 0, 1);
    return world;
}

/* Goal: an ordinary end asks for no READY, so a dead standby takes the votes even from one that
 * runs. The members that run stay a quorum, and the next early end corrects it. */
static void a_dead_standby_gets_votes_at_an_ordinary_end_and_is_replaced(void **state)
{
    (void)state;
    struct world *world = start_beside_a_dead_standby();
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 1, 0);
    fall_silent(world, 4);
    say_ready(world, 5);
    end_epochs(world, 3);
    EXPECT_VOTES(world, 1, 1, 1, 0, 0, 1);
    world_close(world);
}

/* Goal: while another member is down, the same change would stop the chain, so it waits. */
static void a_dead_standby_gets_no_votes_that_the_quorum_needs(void **state)
{
    (void)state;
    struct world *world = start_beside_a_dead_standby();
    set_running(world, 0, false);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 0, 1);
    world_close(world);
}

static void silence_is_carried_over_an_ordinary_end(void **state)
{
    (void)state;
    struct world *world = chain_start(network_new(4, false));
    world->counts.silence = (struct cr_silence){1, {0, 0, 500, LIMIT_MS - 1}};
    say_ready(world, 4);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 0, 0);
    const struct cr_replacement entry = cr_replacement_get(&world->host.state);
    assert_int_equal(entry.rule.carried_ms[2], 500);
    assert_int_equal(entry.rule.carried_ms[3], 2250);
    world_close(world);
}

static void either_setting_turns_the_rule_off_from_the_next_epoch(void **state)
{
    (void)state;
    static const char *const names[] = {"replace_ms", "absent_epochs"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        struct world *world = chain_start(network_new(4, false));
        assert_int_equal(change_setting(world, "replace_ms", 999), CR_RESULT_BAD_SETTING);
        assert_int_equal(change_setting(world, names[i], 0), CR_RESULT_OK);
        assert_int_equal(count_watched(world), 4);
        end_epochs(world, 1);
        assert_int_equal(count_watched(world), 0);
        world_close(world);
    }
}

static void members_are_watched_only_beside_a_standby(void **state)
{
    (void)state;
    struct world *world = chain_start(chain_new(4, 1, 0));
    assert_int_equal(add_validator(world, 4, 0), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(count_watched(world), 0);
    assert_int_equal(name_standby(world, 4, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(count_watched(world), 4);
    world_close(world);
}

/* Goal: a member that raises many alarms cannot exhaust a standby. */
static void the_sixteenth_answer_holds_until_the_epoch_ends(void **state)
{
    (void)state;
    for (uint32_t later = 0; later < 2; later++) {
        struct world *world = network_new(4, true);
        chain_set(world, "fee_transaction", 1);
        chain_start(world);
        for (uint32_t i = 0; i < 16; i++)
            say_ready(world, 4);
        end_epochs(world, later);
        fall_silent(world, 3);
        say_ready(world, 5);
        end_epochs(world, 1);
        EXPECT_VOTES(world, 1, 1, 1, 0, !later, later);
        world_close(world);
    }
}

/* ---- protocol 4 ---- */

/* Its epochs end as soon as a test says so, and a READY is recent for 150 s. */
static struct world *start_protocol_4(bool has_economy)
{
    struct world *world = network_new(4, has_economy);
    world->genesis.protocol = world->host.newest_protocol = CR_PROTOCOL_4;
    world->genesis.params.epoch_ms = 600000;
    world->epoch_ms = 0;
    chain_set(world, "absent_epochs", 1);
    return chain_start(world);
}

/* Goal: also one of an earlier epoch, to the millisecond. A commit takes 10 ms. */
static void an_ordinary_end_asks_for_a_recent_ready(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 4; i++) {
        const bool is_late = i % 2;
        struct world *world = start_protocol_4(i / 2);
        say_ready(world, 5);
        end_epochs(world, 1);
        set_running(world, 3, false);
        world->waited_ms += 150000u - 20 + is_late;
        end_epochs(world, 1);
        EXPECT_VOTES(world, 1, 1, 1, is_late, 0, !is_late);
        world_close(world);
    }
}

static void a_standby_stays_until_its_member_is_ready(void **state)
{
    (void)state;
    struct world *world = start_protocol_4(false);
    assert_int_equal(add_validator(world, 6, 1), CR_RESULT_OK);
    end_epochs(world, 1);
    say_ready(world, 4);
    set_running(world, 3, false);
    end_epochs(world, 2);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 3, 0), CR_RESULT_OK);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 1, 0, 1);
    say_ready(world, 3);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 0, 0, 1);
    world_close(world);
}

static void only_a_new_member_needs_no_ready(void **state)
{
    (void)state;
    for (uint32_t is_standby = 0; is_standby < 2; is_standby++) {
        struct world *world = start_protocol_4(false);
        assert_int_equal(add_validator(world, 6, 1), CR_RESULT_OK);
        if (is_standby) assert_int_equal(name_standby(world, 6, 1), CR_RESULT_OK);
        set_running(world, 3, false);
        end_epochs(world, 1);
        EXPECT_VOTES(world, 1, 1, 1, is_standby, 0, 0, !is_standby);
        world_close(world);
    }
}

static void the_wait_doubles_until_an_ordinary_end(void **state)
{
    static const uint32_t limits[] = {0, 0, 1, 2, 4, 8};
    (void)state;
    struct world *world = start_protocol_4(false);
    for (size_t i = 0; i < CR_COUNT_OF(limits); i++) {
        fall_silent(world, 3);
        end_epochs(world, 1);
        assert_int_equal(cr_replacement_get(&world->host.state).rule.wait_ms / LIMIT_MS, limits[i]);
    }
    world->counts.silence = (struct cr_silence){0};
    end_epochs(world, 1);
    assert_int_equal(cr_replacement_get(&world->host.state).rule.wait_ms, 0);
    world_close(world);
}

/* Goal: but not by a seat whose READY is from before the alarm, and its sentence stays. */
static void a_silent_offender_is_replaced(void **state)
{
    (void)state;
    struct world *world = start_protocol_4(true);
    assert_int_equal(report(world, 3, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
    const struct cr_stake before = stake_at(world, 3);
    end_epochs(world, 1);
    say_ready(world, 4);
    fall_silent(world, 3);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 1, 0, 0);
    fall_silent(world, 3);
    say_ready(world, 5);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 1, 1, 1, 0, 0, 1);
    assert_int_equal(stake_at(world, 3).jailed_for, before.jailed_for);
    assert_int_equal(stake_at(world, 3).jailed_until, before.jailed_until);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sixteenth_answer_holds_until_the_epoch_ends),
        cmocka_unit_test(the_standby_that_answers_gets_the_votes),
        cmocka_unit_test(at_most_three_epochs_in_a_row_end_early),
        cmocka_unit_test(an_early_end_jails_no_other_member),
        cmocka_unit_test(each_standby_replaces_one_member),
        cmocka_unit_test(a_large_standby_is_not_needed_for_the_quorum),
        cmocka_unit_test(a_member_that_has_returned_replaces_its_standby),
        cmocka_unit_test(a_dead_standby_gets_votes_at_an_ordinary_end_and_is_replaced),
        cmocka_unit_test(a_dead_standby_gets_no_votes_that_the_quorum_needs),
        cmocka_unit_test(silence_is_carried_over_an_ordinary_end),
        cmocka_unit_test(either_setting_turns_the_rule_off_from_the_next_epoch),
        cmocka_unit_test(members_are_watched_only_beside_a_standby),
        cmocka_unit_test(an_ordinary_end_asks_for_a_recent_ready),
        cmocka_unit_test(a_standby_stays_until_its_member_is_ready),
        cmocka_unit_test(only_a_new_member_needs_no_ready),
        cmocka_unit_test(the_wait_doubles_until_an_ordinary_end),
        cmocka_unit_test(a_silent_offender_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
