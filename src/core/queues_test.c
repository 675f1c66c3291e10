/* SPDX-License-Identifier: Apache-2.0 */
/* What a core sends and requests beside queues (docs/spec/traffic.md). */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { SLOW = 3, TIMEOUT_US = 2000, LONG_US = 100 * TIMEOUT_US, NEVER_US = 25 * LONG_US };

static void tell(uint32_t peer, bool is_arriving, bool has_queue)
{
    step(&(struct cr_event){.kind = CR_EVENT_PEER_STATE,
                            .peer = peer,
                            .health = {.is_arriving = is_arriving, .has_queue = has_queue}});
}

static int begin(void **state)
{
    (void)state;
    start_core(0, 0);
    sign_own();
    deliver_round(1, 1 << 1 | 1 << 2, ALL);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static uint64_t wait_for_request(void)
{
    const uint64_t begin_us = now_us;
    do
        wait_us(cr_min(cr_max(cr_core_deadline_us(core), now_us + 10) - now_us - 10, 1000));
    while (count_effects(CR_EFFECT_FETCH) == 0 && now_us - begin_us < NEVER_US);
    return now_us - begin_us;
}

/* Peer 1 references a vertex of SLOW, and then brings it. Returns when it was requested. */
static uint64_t miss(uint32_t round)
{
    const struct cr_header header = *write_header(round, SLOW, round == 1 ? ALL : OTHERS);
    digests[round][SLOW] = digest_of(&header);
    deliver_round(round + 1, 1 << 1 | 1 << 2, OTHERS);
    const uint64_t waited_us = wait_for_request();
    step(&(struct cr_event){
        .kind = CR_EVENT_VERTEX, .peer = 1, .vertex = {&header, digest_of(&header), ++bodies}});
    return waited_us;
}

static void waits_for_arriving_vertices_share_a_budget(void **state)
{
    (void)state;
    assert_in_range(miss(1), 0, TIMEOUT_US / 4);
    tell(SLOW, true, false);
    assert_in_range(miss(2), TIMEOUT_US, 5 * TIMEOUT_US / 2);
    assert_in_range(miss(3), 0, TIMEOUT_US / 2);
}

static void an_author_that_only_trickles_is_not_waited_for(void **state)
{
    (void)state;
    tell(SLOW, true, false);
    for (uint32_t round = 1; round <= 6; round++) {
        wait_us(LONG_US);
        assert_int_equal(miss(round) > TIMEOUT_US, round <= 4);
    }
}

static void waiting_is_free_while_our_own_vertex_is_late(void **state)
{
    (void)state;
    tell(SLOW, true, true);
    assert_true(miss(1) < LONG_US);
    tell(2, false, true);
    assert_true(miss(2) >= LONG_US);
}

/* SLOW trickles and does not read, and the link to peer 2 has a backlog of minutes. */
static void a_free_wait_ends_although_the_queues_stay(void **state)
{
    (void)state;
    tell(SLOW, true, true);
    tell(2, false, true);
    assert_in_range(miss(1), LONG_US, 3 * LONG_US);
}

static uint32_t count_pushed(void)
{
    send_status(1, 0);
    return count_effects(CR_EFFECT_SEND);
}

static void a_status_gets_vertices_on_a_calm_or_new_connection(void **state)
{
    (void)state;
    wait_us(LONG_US);
    tell(1, true, false);
    assert_int_equal(count_pushed(), 0);
    tell(1, false, true);
    assert_int_equal(count_pushed(), 0);
    step(&(struct cr_event){.kind = CR_EVENT_PEER, .peer = 1, .up = true});
    assert_int_equal(count_pushed(), 1);
    tell(1, false, false);
    assert_int_equal(count_pushed(), 0);
    wait_us(LONG_US);
    assert_int_equal(count_pushed(), 1);
}

/* Peer 1 has dropped our vertex, and sends us its history for hours. A burst of messages proves
 * nothing, because they have waited in a queue. */
static void a_repeated_status_gets_vertices_during_a_download(void **state)
{
    (void)state;
    (void)count_pushed();
    tell(1, true, false);
    for (uint32_t turn = 1; turn <= 6; turn++) {
        wait_us(LONG_US);
        assert_int_equal(count_pushed(), turn % 3 == 0);
        for (uint32_t i = 0; i < 5; i++)
            assert_int_equal(count_pushed(), 0);
    }
}

static void only_a_lossy_path_gets_help_with_a_few_transactions(void **state)
{
    (void)state;
    struct cr_core_config config = usual_config();
    config.payload_bytes_max = 8000;
    for (uint32_t is_lossy = 0; is_lossy <= 1; is_lossy++) {
        start_configured(&config, (struct cr_event){0}, 0);
        sign_own();
        step(&(struct cr_event){
            .kind = CR_EVENT_PEER_STATE, .peer = 1, .health.is_lossy = is_lossy});
        struct cr_header *heavy = write_header(1, 2, ALL);
        heavy->payload_count = 2;
        heavy->payload_bytes = config.payload_bytes_max;
        deliver(heavy);
        deliver_round(1, 1 << 1 | 1 << SLOW, ALL);
        deliver(write_header(2, 1, ALL & ~(1u << 2)));
        assert_int_equal(count_effects(CR_EFFECT_SEND), is_lossy);
        free_core();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(waits_for_arriving_vertices_share_a_budget, begin, end),
        cmocka_unit_test_setup_teardown(an_author_that_only_trickles_is_not_waited_for, begin, end),
        cmocka_unit_test_setup_teardown(waiting_is_free_while_our_own_vertex_is_late, begin, end),
        cmocka_unit_test_setup_teardown(a_status_gets_vertices_on_a_calm_or_new_connection, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_free_wait_ends_although_the_queues_stay, begin, end),
        cmocka_unit_test_setup_teardown(a_repeated_status_gets_vertices_during_a_download, begin,
                                        end),
        cmocka_unit_test(only_a_lossy_path_gets_help_with_a_few_transactions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
