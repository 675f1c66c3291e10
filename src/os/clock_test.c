/* SPDX-License-Identifier: Apache-2.0 */
#include "os/clock.h"

#include "base/testing/unit.h"

/* Set up: durations on both sides of a whole second. Must hold: nanoseconds stay below a second,
 * because system calls refuse anything else. */
static void durations_are_split_into_seconds_and_nanoseconds(void **state)
{
    (void)state;
    const struct {
        uint64_t us;
        long seconds, nanoseconds;
    } cases[] = {{0, 0, 0}, {999999, 0, 999999000}, {1000000, 1, 0}, {2500001, 2, 500001000}};
    for (uint32_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const struct timespec t = cr_timespec_of_us(cases[i].us);
        assert_int_equal(t.tv_sec, cases[i].seconds);
        assert_int_equal(t.tv_nsec, cases[i].nanoseconds);
    }
}

/* Must hold: a sleep ends no earlier than its duration, by the clock in either unit. */
static void both_units_read_the_same_monotonic_clock(void **state)
{
    (void)state;
    const uint64_t before_us = cr_now_us(), before_ns = cr_now_ns();
    const struct timespec pause = cr_timespec_of_us(2000);
    assert_int_equal(clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL), 0);
    assert_true(cr_now_us() - before_us >= 2000);
    assert_true(cr_now_ns() - before_ns >= 2000000);
    assert_true(before_ns / 1000 - before_us <= cr_now_us() - before_us);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(durations_are_split_into_seconds_and_nanoseconds),
        cmocka_unit_test(both_units_read_the_same_monotonic_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
