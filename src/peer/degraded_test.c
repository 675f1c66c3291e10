/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <string.h>

#include "base/prng.h"
#include "peer/degraded.h"

static struct cr_degraded_state degraded;
static enum cr_reading readings[CR_CAUSES];
static uint64_t now_us;

static void reset(void)
{
    degraded = (struct cr_degraded_state){0};
    memset(readings, 0, sizeof readings);
}

static void tick(void)
{
    now_us += 100000;
    cr_degraded_update(&degraded, readings, now_us);
}

/* Returns the seconds until the level changes; 1000: it does not. */
static uint32_t change_after(uint32_t cause, enum cr_reading reading)
{
    const enum cr_degraded before = degraded.level;
    uint32_t ticks = 0;
    readings[cause] = reading;
    for (; degraded.level == before && ticks < 10000; ticks++)
        tick();
    return ticks / 10;
}

static void the_worst_cause_decides_and_levels_are_left_one_by_one(void **state)
{
    (void)state;
    reset();
    assert_int_equal(change_after(CR_CAUSE_MEMPOOL, cr_reading_of(50, 50)), 1000);
    assert_int_equal(change_after(CR_CAUSE_MEMPOOL, cr_reading_of(51, 50)), 2);
    assert_true(degraded.level == CR_DEGRADED_STRAINED && cr_degraded_is_loaded(&degraded));
    assert_int_equal(change_after(CR_CAUSE_NO_QUORUM, CR_READING_OVER), 2);
    assert_true(degraded.level == CR_DEGRADED_READ_ONLY && !cr_degraded_is_loaded(&degraded));
    assert_int_equal(change_after(CR_CAUSE_NO_QUORUM, CR_READING_FINE), 0);
    assert_int_equal(degraded.level, CR_DEGRADED_IMPAIRED);
    assert_int_equal(change_after(CR_CAUSE_NO_QUORUM, CR_READING_FINE), 10);
    assert_int_equal(change_after(CR_CAUSE_MEMPOOL, cr_reading_of(25, 50)), 1000);
    assert_int_equal(change_after(CR_CAUSE_MEMPOOL, cr_reading_of(24, 50)), 10);
    assert_int_equal(degraded.level, CR_DEGRADED_NORMAL);
    assert_int_equal(change_after(CR_CAUSE_KEY_ELSEWHERE, CR_READING_OVER), 0);
    assert_int_equal(degraded.level, CR_DEGRADED_HALTED);
}

static void each_relapse_doubles_the_wait(void **state)
{
    (void)state;
    reset();
    for (uint32_t i = 0; i < 7; i++) {
        assert_int_equal(change_after(CR_CAUSE_UNREACHABLE, CR_READING_OVER), 2);
        assert_false(cr_degraded_is_loaded(&degraded));
        assert_int_equal(change_after(CR_CAUSE_UNREACHABLE, CR_READING_FINE),
                         cr_min(10u << i, 160));
    }
    now_us += 60000000;
    assert_int_equal(change_after(CR_CAUSE_UNREACHABLE, CR_READING_FINE), 0);
    assert_int_equal(change_after(CR_CAUSE_UNREACHABLE, CR_READING_OVER), 2);
    assert_int_equal(change_after(CR_CAUSE_UNREACHABLE, CR_READING_FINE), 10);
}

/* For an hour the figure takes any value from 0 to twice its limit, each for up to 5 s. */
static void a_swinging_figure_changes_the_level_rarely(void **state)
{
    struct cr_prng prng = {3};
    uint32_t changes = 0;
    (void)state;
    reset();
    for (const uint64_t end_us = now_us + UINT64_C(3600000000); now_us < end_us;) {
        readings[CR_CAUSE_SLOW_DISK] = cr_reading_of(cr_prng_below(&prng, 200), 100);
        for (uint64_t i = cr_prng_below(&prng, 50); i > 0; i--) {
            const struct cr_degraded_state before = degraded;
            tick();
            changes += degraded.level != before.level;
            assert_true(degraded.level >= before.level || now_us - before.since_us >= 10000000);
        }
    }
    assert_in_range(changes, 1, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_worst_cause_decides_and_levels_are_left_one_by_one),
        cmocka_unit_test(each_relapse_doubles_the_wait),
        cmocka_unit_test(a_swinging_figure_changes_the_level_rarely),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
