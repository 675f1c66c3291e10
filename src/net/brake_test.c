/* SPDX-License-Identifier: Apache-2.0 */
/* The brake of docs/spec/traffic.md. Set up: a path whose shortest round trip takes 80 ms. */
#include "base/testing/unit.h"

#include "net/brake.h"
#include "peer/traffic.h"

enum { FLIGHT = 100000, PACKET = 1400, SECOND_US = 1000000 };

static struct cr_brake brake;
static ngtcp2_conn_info info;
static uint64_t now_us;

static uint64_t lose(uint64_t bytes, uint64_t rtt_ms, uint64_t after_ms)
{
    now_us += 1000 * after_ms;
    info.bytes_lost += bytes;
    info.smoothed_rtt = rtt_ms * NGTCP2_MILLISECONDS;
    (void)cr_brake_update(&brake, &info, now_us);
    brake.rate = brake.wanted_rate;
    return brake.rate;
}

static int begin(void **state)
{
    (void)state;
    brake = (struct cr_brake){0};
    info = (ngtcp2_conn_info){.min_rtt = 80 * NGTCP2_MILLISECONDS, .bytes_in_flight = FLIGHT};
    return 0;
}

static void random_loss_and_a_queue_alone_do_nothing(void **state)
{
    (void)state;
    assert_int_equal(lose(FLIGHT / 20, 90, 1000), 0);
    assert_int_equal(lose(0, 200, 1000), 0);
    assert_int_equal(lose(FLIGHT / 4, 100, 1000), 800000);
}

static void one_overflow_cuts_once_and_for_a_minute(void **state)
{
    (void)state;
    assert_int_equal(lose(PACKET, 200, 1000), 400000);
    assert_int_equal(lose(PACKET, 200, 300), 400000);
    assert_int_equal(lose(PACKET, 200, 300), 320000);
    assert_int_equal(lose(0, 80, 59000), 320000);
    assert_int_equal(lose(0, 80, 1000), 0);
}

static uint64_t send_for_a_second(uint64_t queue_bytes)
{
    uint64_t bytes = 0;
    for (const uint64_t end_us = now_us + SECOND_US; now_us < end_us; now_us += 1000) {
        for (; now_us >= brake.open_us; bytes += PACKET)
            cr_brake_charge(&brake, PACKET, queue_bytes, now_us);
    }
    return bytes;
}

static void the_rate_holds_and_grows_with_use(void **state)
{
    (void)state;
    assert_int_equal(lose(PACKET, 200, 1000), 400000);
    assert_in_range(send_for_a_second(0), 395000, 410000);
    assert_in_range(send_for_a_second(10000000), 790000, 810000);
    assert_int_equal(lose(0, 80, 0), 412500);
}

static void faulty_peers_impose_no_limit(void **state)
{
    (void)state;
    const uint64_t limits[] = {UINT64_MAX, 30, 1, 20};
    assert_int_equal(cr_traffic_limit(limits, (uint64_t[]){1, 1, 1, 1}, 4, 1), 20);
    assert_int_equal(cr_traffic_limit(limits, (uint64_t[]){3, 2, 1, 1}, 4, 2), 30);
    assert_int_equal(cr_traffic_limit(limits, (uint64_t[]){7, 1, 1, 1}, 4, 3), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(random_loss_and_a_queue_alone_do_nothing, begin),
        cmocka_unit_test_setup(one_overflow_cuts_once_and_for_a_minute, begin),
        cmocka_unit_test_setup(the_rate_holds_and_grows_with_use, begin),
        cmocka_unit_test(faulty_peers_impose_no_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
