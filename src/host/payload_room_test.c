/* SPDX-License-Identifier: Apache-2.0 */
/* The room for payloads (docs/spec/traffic.md). Set up: seat 0 of four equal members and a standby,
 * on a braked uplink. */
#include "base/testing/unit.h"

#include <string.h>

#include "host/host_internal.h"

enum { STANDBY = 4, SEATS, WINDOW = 120000, HOPELESS = 100 * WINDOW };

static struct cr_host host;
static uint64_t clock_us, unsent_bytes[SEATS];

static uint64_t read_clock(void *context)
{
    (void)context;
    return clock_us;
}

static struct cr_traffic read_traffic(void *context, uint32_t peer)
{
    (void)context;
    return (struct cr_traffic){
        .is_narrow = true, .unsent_bytes = unsent_bytes[peer], .bytes_per_s = 1000000};
}

static int begin(void **state)
{
    (void)state;
    memset(&host, 0, sizeof host);
    memset(unsent_bytes, 0, sizeof unsent_bytes);
    clock_us = 1;
    host.io = (struct cr_host_io){.now_us = read_clock, .traffic = read_traffic};
    host.view.committee =
        (struct cr_committee){.validators_count = SEATS, .stake = {1, 1, 1, 1}, .faulty = 1};
    return 0;
}

static uint32_t count_empty(uint32_t rounds, uint64_t round_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < rounds; i++, clock_us += 1000 * round_ms)
        count += cr_host_payload_room(&host) == 0;
    return count;
}

static void a_slow_reader_costs_a_quarter_of_rounds_of_any_length(void **state)
{
    (void)state;
    unsent_bytes[1] = WINDOW;
    assert_int_equal(count_empty(10, 50), 10);
    assert_int_equal(count_empty(1, 50), 0);
    for (uint64_t round_ms = 40; round_ms <= 10000; round_ms *= 3)
        assert_in_range(count_empty(1000, round_ms), 245, 255);
}

static void standbys_and_dead_or_hopeless_peers_cost_nothing(void **state)
{
    (void)state;
    unsent_bytes[STANDBY] = WINDOW;
    unsent_bytes[1] = HOPELESS;
    assert_int_equal(count_empty(10, 50), 0);
    unsent_bytes[1] = WINDOW;
    host.view.peers.items[1].suspected_us = clock_us;
    assert_int_equal(count_empty(10, 50), 0);
}

/* The link to peer 1 has long been too slow. Then the faulty peer 2 stops reading. */
static void one_bad_link_lets_no_faulty_peer_stop_our_payloads(void **state)
{
    (void)state;
    unsent_bytes[1] = HOPELESS;
    unsent_bytes[2] = WINDOW;
    assert_in_range(count_empty(1000, 50), 0, 260);
    unsent_bytes[2] = HOPELESS;
    assert_int_equal(cr_host_payload_room(&host), WINDOW);
    unsent_bytes[3] = HOPELESS;
    assert_int_equal(count_empty(100, 50), 100);
}

static void payloads_wait_for_the_queues_of_more_than_f(void **state)
{
    (void)state;
    unsent_bytes[1] = unsent_bytes[2] = WINDOW + CR_TX_BYTES_MAX;
    assert_int_equal(count_empty(100, 50), 100);
}

static uint32_t count_backlog(void)
{
    const struct cr_authors backlog = cr_host_find_backlog(&host);
    return cr_authors_count(&backlog);
}

/* Otherwise one bad link and a faulty peer that does not read would leave two rounds a second. */
static void a_hopeless_connection_has_a_backlog_only_if_all_have_a_queue(void **state)
{
    (void)state;
    unsent_bytes[STANDBY] = unsent_bytes[2] = WINDOW;
    unsent_bytes[1] = HOPELESS;
    assert_int_equal(count_backlog(), 1);
    unsent_bytes[3] = HOPELESS;
    assert_int_equal(count_backlog(), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_slow_reader_costs_a_quarter_of_rounds_of_any_length, begin),
        cmocka_unit_test_setup(standbys_and_dead_or_hopeless_peers_cost_nothing, begin),
        cmocka_unit_test_setup(one_bad_link_lets_no_faulty_peer_stop_our_payloads, begin),
        cmocka_unit_test_setup(payloads_wait_for_the_queues_of_more_than_f, begin),
        cmocka_unit_test_setup(a_hopeless_connection_has_a_backlog_only_if_all_have_a_queue, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
