/* SPDX-License-Identifier: Apache-2.0 */
/* What is promised to people is measured in ledger time, whatever the traffic. */
#include "ledger/epochs/clock.h"

#include "ledger/testing/staking.h"
#include "ledger/view.h"

static uint64_t now_ms(const struct world *world)
{
    struct cr_view view;
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    return view.context.now_ms;
}

/* Traffic ends the epochs by their rounds, `speed` times as fast as on an idle chain. */
static struct world *open_busy(uint32_t speed)
{
    struct world *world = chain_new(5, 1000, 0);
    chain_set(world, "economy", 1);
    world->epoch_ms = WORLD_EPOCH_MS / speed;
    return world;
}

static const uint32_t speeds[] = {1, 8, 40};

static void emission_and_reputation_follow_the_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(speeds); i++) {
        struct world *world = open_busy(speeds[i]);
        chain_set(world, "emission", 7);
        chain_set(world, "half_life_ms", 3 * (uint64_t)WORLD_EPOCH_MS);
        end_epochs(chain_start(world), 3 * speeds[i]);
        assert_int_equal(economy_of(world).emitted, 3 * 7);
        assert_in_range(stake_at(world, 0).reputation.performance, ONE / 8 * 5 - 1000,
                        ONE / 8 * 5 + 1000);
        world_close(world);
    }
}

static void unbonding_follows_the_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(speeds); i++) {
        struct world *world = open_busy(speeds[i]);
        chain_set(world, "unbonding_ms", 3 * (uint64_t)WORLD_EPOCH_MS);
        EXPECT(by_owner(chain_start(world), CR_OP_UNBOND, 0, 1), OK);
        end_epochs(world, 3 * speeds[i]);
        EXPECT(by_owner(world, CR_OP_WITHDRAW, 0, 0), TOO_EARLY);
        EXPECT(report(world, 1, CR_CONFLICT_STATEMENT, 1), OK);
        end_epochs(world, 1);
        EXPECT(by_owner(world, CR_OP_WITHDRAW, 0, 0), OK);
        EXPECT(report(world, 2, CR_CONFLICT_STATEMENT, 1), WRONG_EPOCH);
        world_close(world);
    }
}

/* Evidence needs commits, too. */
static void an_epoch_stays_punishable_for_two_more(void **state)
{
    (void)state;
    struct world *world = open_busy(1);
    chain_set(world, "unbonding_ms", 5000);
    end_epochs(chain_start(world), 2);
    EXPECT(report(world, 1, CR_CONFLICT_STATEMENT, 1), OK);
    end_epochs(world, 1);
    EXPECT(report(world, 2, CR_CONFLICT_STATEMENT, 1), WRONG_EPOCH);
    world_close(world);
}

static void jail_follows_the_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(speeds); i++) {
        struct world *world = open_busy(speeds[i]);
        chain_set(world, "jail_ms", 3 * (uint64_t)WORLD_EPOCH_MS);
        EXPECT(report(chain_start(world), 0, CR_CONFLICT_STATEMENT, 1), OK);
        end_epochs(world, 3 * speeds[i] - 1);
        world->waited_ms += world->epoch_ms - 10;
        EXPECT(by_owner(world, CR_OP_UNJAIL, 0, 0), TOO_EARLY);
        EXPECT(by_owner(world, CR_OP_UNJAIL, 0, 0), OK);
        world_close(world);
    }
}

/* The chain is down for a month, or a quorum of clocks is as far ahead. */
static void a_gap_counts_for_two_epochs_at_most(void **state)
{
    (void)state;
    struct world *world = chain_start(open_busy(1));
    end_epochs(world, 1);
    assert_int_equal(now_ms(world), CR_CLOCK_START_MS + WORLD_EPOCH_MS);
    world->waited_ms += 30 * CR_DAY_MS;
    end_epochs(world, 1);
    assert_int_equal(now_ms(world), CR_CLOCK_START_MS + 3 * WORLD_EPOCH_MS);
    world_close(world);
}

/* The agreed time never goes back, so it stands still after those clocks are corrected. */
static void periods_end_while_the_agreed_time_stands_still(void **state)
{
    (void)state;
    struct world *world = open_busy(1);
    world->genesis.params.round_delay_us = 4000;
    world->epoch_ms = 0;
    chain_start(world);
    for (uint64_t epoch = 1; epoch <= 3; epoch++) {
        world->waited_ms -= 10;
        end_epochs(world, 1);
        assert_int_equal(now_ms(world), CR_CLOCK_START_MS + epoch * ROUNDS * 4);
    }
    world_close(world);
}

/* A reader may know that time has passed since the last commit. */
static void a_view_estimates_unix_times_and_epochs(void **state)
{
    (void)state;
    struct world *world = chain_start(open_busy(1));
    struct cr_view view;
    end_epochs(world, 2);
    const uint64_t last_ms = world_head(world)->timestamp_ms, ended_ms = now_ms(world);
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), last_ms + 700);
    assert_int_equal(view.context.now_ms, ended_ms + 700);
    assert_int_equal(cr_view_unix_ms(&view, ended_ms + 5000), last_ms + 5000);
    assert_int_equal(cr_view_epoch_at(&view, ended_ms + WORLD_EPOCH_MS - 1), 3);
    assert_int_equal(cr_view_epoch_at(&view, ended_ms + WORLD_EPOCH_MS), 4);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(emission_and_reputation_follow_the_time),
        cmocka_unit_test(unbonding_follows_the_time),
        cmocka_unit_test(an_epoch_stays_punishable_for_two_more),
        cmocka_unit_test(jail_follows_the_time),
        cmocka_unit_test(a_gap_counts_for_two_epochs_at_most),
        cmocka_unit_test(periods_end_while_the_agreed_time_stands_still),
        cmocka_unit_test(a_view_estimates_unix_times_and_epochs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
