/* SPDX-License-Identifier: Apache-2.0 */
/* How much F late validators can slow down the others, whatever timing they choose. */
#include "base/testing/unit.h"

#include "lateness.h"

/* With the worst timings that bench/lateness_search has found the others keep 60 % of their
 * speed. The first ones send each vertex in time to a single correct node, from which all others
 * must fetch it. The next ones are late for two other nodes in each round, so that those are late
 * as well. The last one is late in every second of five rounds, then in time for 44. */
static void late_validators_cost_less_than_half(void **state)
{
    (void)state;
    static const struct timing nobody = {.period = 1};
    static const struct {
        uint32_t nodes;
        struct timing timing;
    } cases[] = {
        {13, {{47914, 47914}, 1, 1, 0, 8, 1, 32, 0, 0, 0, 0, 0}},
        {10, {{58734, 47446}, 1, 1, 0, 2, 1, 28, 0, 0, 0, 0, 0}},
        {4, {{34037, 34037}, 1, 2, 0, 3, 0, 5, 44, 0, 0, 0, 0}},
    };
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const uint64_t normal = measure_speed(cases[i].nodes, false, &nobody).commits_per_minute;
        const uint64_t late =
            measure_speed(cases[i].nodes, false, &cases[i].timing).commits_per_minute;
        assert_true(late * 100 >= normal * 60);
    }
}

/* One of four validators sends to one peer only, in bursts of 50 or of 75 rounds. The others must
 * fetch each burst from that peer, and the longer ones reach down to the horizon. They keep 85 % of
 * their 15,000 commits a minute, and never wait longer than for one leader. */
static void hidden_chains_do_not_stop_the_others(void **state)
{
    (void)state;
    for (uint32_t us = 200000; us <= 300000; us += 100000) {
        const struct timing bursts = {.period = 1, .ignored = 2, .burst_us = us};
        const struct speed speed = measure_speed(4, false, &bursts);
        assert_in_range(speed.commits_per_minute, 12750, 15100);
        assert_in_range(speed.pause_us, 0, cr_testing_lan.round_timeout_us);
    }
}

/* In a wide network one of four validators is 200 ms late for two others. The third relays its
 * vertices, so 75 % of the 890 commits a minute remain. */
static void a_validator_that_is_late_for_some_is_relayed(void **state)
{
    (void)state;
    const struct timing late = {.late_us = {200000, 200000}, .late = 1, .period = 1, .victims = 2};
    assert_in_range(measure_speed(4, true, &late).commits_per_minute, 668, 950);
}

/* Two of seven send their vertices in bursts and out of order, more than their share of memory
 * holds. Of most only the header is kept, and the bytes must not come back one by one. */
static void bursts_beyond_the_memory_pause_commits_briefly(void **state)
{
    (void)state;
    const struct timing bursts = {{99242, 99242}, .late = 1,   .period = 2,        .stagger = 1,
                                  .victims = 5,   .moving = 1, .burst_us = 2939708};
    assert_in_range(measure_speed(7, true, &bursts).pause_us, 0, 800000);
}

enum { LATE = 9, RECEIVERS = 3 };

static uint64_t late_for_some(struct cr_sim *sim, uint32_t from, uint32_t to,
                              struct cr_frame *frame)
{
    const bool late = from == LATE && to < RECEIVERS && cr_testing_vertex(sim, frame) != NULL;
    return late ? 100000 : 0;
}

/* The vertices of one of ten validators reach three others 100 ms late. All three remain
 * leaders. Their votes are split: they must not wait for a quorum that cannot form. */
static void nodes_that_receive_late_remain_leaders(void **state)
{
    (void)state;
    static const struct cr_sim_hooks hooks = {.late_us = late_for_some};
    struct cr_testing_network network = cr_testing_wan;
    network.wide = false;
    network.delay_us = 40000;
    network.jitter_us = 10000;
    struct cr_sim *sim = cr_testing_begin(10, 1, &network, &hooks);
    cr_testing_start_all(sim);
    for (uint64_t s = 1; s <= 10; s++) {
        cr_cluster_run_until(sim, s * 1000000);
        for (uint32_t i = 0; i < RECEIVERS; i++)
            assert_false(cr_authors_has(&sim->nodes[5].stats.suspended_leaders, i));
    }
    assert_true(sim->nodes[0].commit_index > 120); /* 150 without */
    cr_testing_end(sim);
}

/* Commits in the fifth second, while the clocks of two of four nodes are ahead. */
static uint64_t commits_with_clocks_ahead(int64_t ms, uint32_t started)
{
    static const struct cr_sim_hooks hooks = {0};
    struct cr_sim *sim = cr_testing_begin(4, 1, &cr_testing_lan, &hooks);
    sim->nodes[2].wall_offset_ms = sim->nodes[3].wall_offset_ms = ms;
    for (uint32_t i = 0; i < started; i++)
        cr_testing_start(sim, i);
    cr_cluster_run_until(sim, 4000000); /* round 1 may wait for two seconds */
    const uint64_t before = sim->nodes[0].commit_index;
    cr_cluster_run_until(sim, 5000000);
    const uint64_t commits = sim->nodes[0].commit_index - before;
    assert_int_equal(sim->nodes[2].wall_offset_ms, ms);
    cr_testing_end(sim);
    return commits;
}

/* Every quorum has a clock that is 600 ms or a day ahead. The chain keeps 90 % of its 250 commits
 * a second. */
static void clocks_that_are_ahead_cost_no_speed(void **state)
{
    (void)state;
    assert_in_range(commits_with_clocks_ahead(600, 4), 225, 251);
    assert_in_range(commits_with_clocks_ahead(600, 3), 225, 251);
    assert_in_range(commits_with_clocks_ahead(86400000, 4), 225, 251);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_validators_cost_less_than_half),
        cmocka_unit_test(hidden_chains_do_not_stop_the_others),
        cmocka_unit_test(a_validator_that_is_late_for_some_is_relayed),
        cmocka_unit_test(nodes_that_receive_late_remain_leaders),
        cmocka_unit_test(clocks_that_are_ahead_cost_no_speed),
        cmocka_unit_test(bursts_beyond_the_memory_pause_commits_briefly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
