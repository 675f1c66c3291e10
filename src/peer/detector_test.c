/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "peer/detector.h"

#define MS UINT64_C(1000)

static struct cr_detector d;
static uint64_t now_us = 1000 * MS;

/* Returns how many of the packets came after a suspicion. */
static uint32_t hear(uint32_t packets, uint64_t interval_us)
{
    uint32_t late = 0;
    for (uint32_t i = 0; i < packets; i++) {
        now_us += interval_us;
        late += now_us >= cr_detector_deadline_us(&d);
        cr_detector_heard(&d, now_us);
    }
    return late;
}

static uint64_t patience_ms(void)
{
    return (cr_detector_deadline_us(&d) - now_us) / MS;
}

static void start(uint32_t validators_count)
{
    cr_detector_init(&d, cr_detector_heartbeat_us(0, validators_count), now_us);
    assert_int_equal(hear(200, d.heartbeat_us), 0);
}

static void the_deadline_is_that_of_phi_8(void **state)
{
    (void)state;
    start(4);
    assert_int_equal(patience_ms(), 30 + 30 + 28); /* mean, pause, 5.612 deviations */
    for (uint32_t i = 0; i < 64; i++)
        assert_int_equal(hear(1, 30 * MS) + hear(1, 70 * MS), 0);
    assert_int_equal(patience_ms(), 50 + 30 + 112);
    d.rtt_us = 300 * MS;
    assert_int_equal(patience_ms(), 50 + 300 + 168);
}

static void bursts_of_traffic_do_not_move_the_deadline(void **state)
{
    (void)state;
    for (uint32_t validators_count = 4; validators_count <= 128; validators_count *= 2) {
        start(validators_count);
        const uint64_t idle_ms = patience_ms();
        for (uint32_t packets = 1; packets < 100000; packets *= 3) {
            assert_int_equal(hear(packets, 100) + hear(20, d.heartbeat_us), 0);
            assert_int_equal(patience_ms(), idle_ms);
        }
    }
}

static void a_slower_network_is_learned_and_an_outage_is_not(void **state)
{
    (void)state;
    start(4);
    assert_int_equal(hear(1, 60000 * MS), 1);
    assert_in_range(patience_ms(), 88, 90);
    assert_in_range(hear(20, 400 * MS), 1, 19);
    assert_int_equal(hear(1000, 400 * MS), 0);
}

static void no_peer_can_teach_it_to_wait_for_ever(void **state)
{
    (void)state;
    start(4);
    for (uint32_t i = 0; i < 1000; i++)
        assert_int_equal(hear(1, patience_ms() * MS - 1), 0);
    assert_int_equal(patience_ms(), 4000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_deadline_is_that_of_phi_8),
        cmocka_unit_test(bursts_of_traffic_do_not_move_the_deadline),
        cmocka_unit_test(a_slower_network_is_learned_and_an_outage_is_not),
        cmocka_unit_test(no_peer_can_teach_it_to_wait_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
