/* SPDX-License-Identifier: Apache-2.0 */
/* When nodes propose: with leaders that are slow, crashed or back again, in idle networks, and in
 * networks in which nothing is committed. */
#include "base/testing/sample.h"
#include "base/testing/unit.h"

#include "testing.h"

#define SECOND UINT64_C(1000000)
#define MS     UINT64_C(1000)

enum { NODES = 7, SLOW = 3, CRASHED = 5 };

static struct cr_sim *sim;
static uint64_t slow_us; /* how much later all frames of SLOW come ... */
static uint64_t turn_us; /* ... in every second period of this length; 0: always */

static uint64_t slow_node(struct cr_sim *in, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    (void)to, (void)frame;
    return from == SLOW && (turn_us == 0 || in->now_us / turn_us % 2 != 0) ? slow_us : 0;
}

static const struct cr_sim_hooks slow_hooks = {.late_us = slow_node};

static void start_all(uint32_t nodes, uint64_t seed, const struct cr_testing_network *network,
                      const struct cr_sim_hooks *hooks)
{
    sim = cr_testing_begin(nodes, seed, network, hooks);
    cr_testing_start_all(sim);
}

static void run_for(uint64_t us)
{
    cr_cluster_run_until(sim, sim->now_us + us);
}

/* Commits of node 0 in the next `us`. */
static uint64_t commits_in(uint64_t us)
{
    const uint64_t before = sim->nodes[0].commit_index;
    run_for(us);
    return sim->nodes[0].commit_index - before;
}

static const struct cr_core_stats *stats_of(uint32_t node)
{
    return &sim->nodes[node].stats;
}

/* ---- slow and crashed leaders ---- */

static bool all_agree_on(uint32_t leader, bool suspended)
{
    for (uint32_t i = 0; i < NODES; i++) {
        if (i == SLOW || i == CRASHED) continue;
        if (cr_authors_has(&stats_of(i)->suspended_leaders, leader) != suspended) return false;
    }
    return true;
}

/* One leader is late and one has crashed. Both are suspended within a second, have cost two
 * timeouts until then and nothing afterwards, and lead again when they are back. The late one is
 * above the first timeout, or so little late that an adaptive timeout could grow to include it. */
static void slow_and_crashed_leaders_are_suspended(void **state)
{
    (void)state;
    for (uint64_t late_ms = 60; late_ms <= 150; late_ms += 90) {
        slow_us = 0;
        start_all(NODES, 1, &cr_testing_lan, &slow_hooks);
        run_for(SECOND);
        slow_us = late_ms * MS;
        cr_testing_stop(sim, CRASHED);
        assert_true(commits_in(SECOND) > 200); /* 250 without faults */
        assert_true(all_agree_on(SLOW, true) && all_agree_on(CRASHED, true));
        assert_true(commits_in(SECOND) > 235); /* no node waits for them */
        assert_true(cr_authors_has(&stats_of(0)->absent_leaders, CRASHED));
        assert_true(cr_authors_has(&stats_of(0)->bad_leaders, CRASHED));
        assert_int_equal(cr_authors_count(&stats_of(0)->suspended_leaders), 2);

        slow_us = 0;
        cr_testing_start(sim, CRASHED);
        run_for(3 * SECOND);
        assert_true(all_agree_on(SLOW, false) && all_agree_on(CRASHED, false));
        cr_testing_end(sim);
    }
}

/* A validator is late in every round. It is suspended within a second if a round takes half as
 * long again with it; with 10 ms that is the limit, and it may stay. The vertices of the others
 * take up to 5 ms, so that they have a quorum at different times. */
static void late_validators_are_suspended(void **state)
{
    (void)state;
    struct cr_testing_network network = cr_testing_lan;
    network.jitter_us = 4800;
    for (uint64_t late_ms = 10; late_ms <= 80; late_ms *= 2) {
        slow_us = late_ms * MS;
        start_all(NODES, late_ms, &network, &slow_hooks);
        run_for(SECOND);
        if (late_ms > 10) assert_true(all_agree_on(SLOW, true));
        assert_true(commits_in(SECOND) > (late_ms > 10 ? 185 : 150));
        cr_testing_end(sim);
    }
}

/* In a wide network the timeout is shorter than a round. A leader gets slower than usual; three
 * seconds later the others make as many rounds as before. */
static void slower_leaders_are_suspended_in_a_wide_network(void **state)
{
    (void)state;
    struct cr_testing_network network = cr_testing_wan;
    network.wide = false;
    network.delay_us = 50 * MS;
    network.jitter_us = 5 * MS;
    for (uint64_t late_ms = 60; late_ms <= 300; late_ms += 60) {
        slow_us = 0;
        start_all(NODES, late_ms, &network, &slow_hooks);
        run_for(5 * SECOND);
        const uint32_t before = stats_of(0)->round;
        run_for(2 * SECOND);
        const uint32_t usual = stats_of(0)->round - before;
        slow_us = late_ms * MS;
        run_for(3 * SECOND);
        const uint32_t later = stats_of(0)->round;
        run_for(2 * SECOND);
        assert_in_range(stats_of(0)->round - later, usual - 2, usual + 2);
        cr_testing_end(sim);
    }
}

/* A validator is in time for most rounds, late for one, and misses the next. */
static void validators_that_are_late_in_turns_are_suspended(void **state)
{
    (void)state;
    turn_us = 30 * MS;
    slow_us = 50 * MS;
    start_all(NODES, 1, &cr_testing_lan, &slow_hooks);
    run_for(SECOND);
    assert_true(all_agree_on(SLOW, true));
    cr_testing_end(sim);
    turn_us = 0;
}

static struct cr_prng luck;

static uint64_t bad_network(struct cr_sim *in, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    (void)in, (void)from, (void)to, (void)frame;
    return cr_prng_below(&luck, 20) == 0 ? 40 * MS : 0;
}

/* Of twenty frames one comes 40 ms late, from any node. No leader is suspended, and the chain
 * does not wait for each late frame: it makes 200 commits a second, of 250 without delays. */
static void a_bad_network_suspends_no_leader(void **state)
{
    (void)state;
    static const struct cr_sim_hooks hooks = {.late_us = bad_network};
    luck = cr_prng_stream(1, 1, 0);
    start_all(NODES, 1, &cr_testing_lan, &hooks);
    while (sim->now_us < 3 * SECOND) {
        run_for(7 * MS);
        assert_true(
            cr_authors_is_empty(&stats_of((uint32_t)(sim->now_us % NODES))->suspended_leaders));
    }
    assert_true(sim->nodes[0].commit_index > 500);
    cr_testing_end(sim);
}

/* ---- idle networks ---- */

/* An idle network makes a round now and then. The first transaction ends that, at whatever moment
 * it comes: it waits for messages and round delays, not for a pause. */
static void first_transaction_wakes_an_idle_network(void **state)
{
    (void)state;
    struct cr_testing_network network = cr_testing_lan;
    network.idle_delay_us = 400 * MS;
    for (uint64_t seed = 0; seed < 20; seed += test_is_exhaustive() ? 1 : 5) {
        start_all(4, seed, &network, NULL);
        run_for(100 * SECOND + seed * 1537 * MS);
        const uint32_t rounds = stats_of(0)->round;
        assert_in_range(rounds, 10, 20);
        cr_testing_submit(sim, 1);
        run_for(30 * MS);
        assert_int_equal(sim->clients.final_count, 1);
        run_for(4 * SECOND);
        assert_in_range(stats_of(0)->round, rounds + 4,
                        rounds + 6); /* and its pauses grow at once */
        cr_testing_end(sim);
    }
}

static uint64_t late_at_first(struct cr_sim *in, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    (void)from, (void)to, (void)frame;
    return in->now_us < 3 * SECOND ? cr_prng_below(&luck, 2 * SECOND) : 0;
}

/* A leader was late and is in time again. It leads again after ten seconds, although an idle
 * network signs few vertices. */
static void idle_networks_forgive_late_leaders(void **state)
{
    (void)state;
    static const struct cr_sim_hooks hooks = {.late_us = late_at_first};
    struct cr_testing_network network = cr_testing_lan;
    network.idle_delay_us = 150 * MS;
    network.round_timeout_us = 50 * MS;
    luck = cr_prng_stream(1, 2, 0);
    start_all(4, 1, &network, &hooks);
    run_for(14 * SECOND);
    for (uint32_t i = 0; i < 4; i++)
        assert_true(stats_of(i)->round_timeout_us <= 100 * MS);
    cr_testing_end(sim);
}

/* ---- nothing is committed ---- */

static uint64_t ring_delay_us;

/* The vertices of each node reach the next one in the ring too late for its vote, whoever sends
 * them. So every slot has a quorum of votes, but hardly any vertex two rounds later sees all of
 * them. No network that loses nothing can do worse. */
static uint64_t ring_delay(struct cr_sim *in, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    const uint32_t next = (to + 1) % in->nodes_count;
    const struct cr_header *vertex = cr_testing_vertex(in, frame);
    if (vertex == NULL) return 0;
    const bool could_vote = vertex->author == next && in->nodes[to].stats.round <= vertex->round;
    return from == next || could_vote ? ring_delay_us : 0;
}

/* In such a network, with delays above every configured timeout, the window of rounds does not
 * fill up: the wait doubles towards its end until it is longer than the delays, and then commits
 * go on. During the stall no transactions are accepted; afterwards all of them are committed. */
static void the_window_never_fills_up(void **state)
{
    (void)state;
    static const struct cr_sim_hooks hooks = {.late_us = ring_delay};
    for (uint32_t window = 32; window <= 64; window *= 2) {
        struct cr_testing_network network = cr_testing_lan;
        network.round_delay_us = network.idle_delay_us = 2 * MS;
        network.round_timeout_us = 25 * MS;
        network.round_window = window;
        network.fast = false; /* the votes alone would commit */
        network.gc_depth = 8;
        ring_delay_us = 0;
        start_all(4, window, &network, &hooks);
        run_for(SECOND);
        assert_false(stats_of(0)->stalled);

        ring_delay_us = 5 * SECOND;
        assert_true(commits_in(11 * SECOND) < 8);
        assert_true(stats_of(0)->stalled);
        assert_true(stats_of(0)->round_timeout_us > UINT64_C(2) * network.round_timeout_us);
        cr_testing_submit(sim, 5);
        run_for(2 * SECOND);
        uint32_t waiting = 0;
        for (uint32_t i = 0; i < 4; i++)
            waiting += sim->nodes[i].mempool_count;
        assert_true(waiting >= 5);                 /* clients may send one to two nodes */
        assert_true(commits_in(186 * SECOND) > 8); /* the network does not get better */

        ring_delay_us = 0;
        run_for(10 * SECOND);
        assert_false(stats_of(0)->stalled);
        assert_true(commits_in(SECOND) > 400);
        assert_int_equal(stats_of(0)->round_timeout_us, network.round_timeout_us);
        assert_int_equal(sim->clients.final_count, 5);
        cr_testing_end(sim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_and_crashed_leaders_are_suspended),
        cmocka_unit_test(late_validators_are_suspended),
        cmocka_unit_test(slower_leaders_are_suspended_in_a_wide_network),
        cmocka_unit_test(validators_that_are_late_in_turns_are_suspended),
        cmocka_unit_test(a_bad_network_suspends_no_leader),
        cmocka_unit_test(first_transaction_wakes_an_idle_network),
        cmocka_unit_test(idle_networks_forgive_late_leaders),
        cmocka_unit_test(the_window_never_fills_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
