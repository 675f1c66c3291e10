/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "host/wall_clock.h"

#define SECOND_US UINT64_C(1000000)
#define DAY_MS    INT64_C(86400000)

static const uint64_t birth_ms = 1700000000000;

/* The error of the timestamp after `s` seconds, if the clock of the machine is `wrong_ms` ahead
 * then. */
static int64_t error_at(struct cr_wall_clock *clock, uint64_t s, int64_t wrong_ms)
{
    const uint64_t right_ms = birth_ms + s * 1000;
    const uint64_t read =
        cr_wall_clock_read(clock, (s + 1) * SECOND_US, (uint64_t)((int64_t)right_ms + wrong_ms));
    return (int64_t)(read - right_ms);
}

static void a_short_jump_does_not_count(void **state)
{
    (void)state;
    struct cr_wall_clock clock = {0};
    for (uint64_t s = 0; s < 10; s++)
        assert_int_equal(error_at(&clock, s, 0), 0);
    for (uint64_t s = 10; s < 69; s++)
        assert_int_equal(error_at(&clock, s, s % 2 ? 400 * DAY_MS : -DAY_MS), 0);
    assert_int_equal(error_at(&clock, 69, 0), 0);
    for (uint64_t s = 70; s < 130; s++) /* the minute begins again */
        assert_int_equal(error_at(&clock, s, DAY_MS), 0);
}

/* The machine was asleep, or its clock was wrong until then. */
static void a_jump_that_lasts_counts(void **state)
{
    (void)state;
    struct cr_wall_clock clock = {0};
    assert_int_equal(error_at(&clock, 0, -DAY_MS), -DAY_MS); /* at a start, nothing else is known */
    for (uint64_t s = 1; s < 61; s++)
        assert_int_equal(error_at(&clock, s, 0), -DAY_MS);
    assert_int_equal(error_at(&clock, 61, 0), 0);
    assert_int_equal(error_at(&clock, 62, 0), 0);
}

/* Clocks are corrected often and run at slightly different speeds. */
static void a_small_difference_counts_at_once(void **state)
{
    (void)state;
    struct cr_wall_clock clock = {0};
    for (uint64_t s = 0; s < 100; s++)
        assert_int_equal(error_at(&clock, s, 900 * (int64_t)s), 900 * (int64_t)s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_short_jump_does_not_count),
        cmocka_unit_test(a_jump_that_lasts_counts),
        cmocka_unit_test(a_small_difference_counts_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
