/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/testing/unit.h"
#include "peer/clocks.h"

enum { MINUTE = 60 * 1000 };

static struct cr_authors first(uint32_t count)
{
    struct cr_authors set = {0};
    for (uint32_t a = 0; a < count; a++)
        cr_authors_add(&set, a);
    return set;
}

/* Goal: every node identifies a clock that is ahead, including the node that has it. Method: four
 * validators, seen from a right clock and from the wrong one. */
static void one_wrong_clock_is_named_by_everybody(void **state)
{
    (void)state;
    const uint64_t stake[4] = {1, 1, 1, 1};
    const struct cr_authors known = first(4);
    int64_t from_right[4] = {0, -30, -20, MINUTE}, from_wrong[4] = {-MINUTE, -MINUTE, -MINUTE, 0};
    cr_clocks_compare(&known, stake, from_right, 4);
    cr_clocks_compare(&known, stake, from_wrong, 4);
    for (uint32_t a = 0; a < 3; a++) {
        assert_in_range(from_right[a] + CR_CLOCK_WRONG_MS, 1, 2 * CR_CLOCK_WRONG_MS);
        assert_int_equal(from_wrong[a], 0);
    }
    assert_in_range(from_right[3], MINUTE, MINUTE + 100);
    assert_int_equal(from_wrong[3], MINUTE);
}

/* Goal: the median is weighted by stake. A validator whose clock is unknown, or has no stake, does
 * not count. */
static void the_median_is_by_stake(void **state)
{
    (void)state;
    const uint64_t stake[5] = {1, 5, 1, 0, 9};
    int64_t ahead_ms[5] = {0, MINUTE, 0, -MINUTE, -MINUTE};
    const struct cr_authors known = first(4);
    cr_clocks_compare(&known, stake, ahead_ms, 5);
    assert_int_equal(ahead_ms[0], -MINUTE);
    assert_int_equal(ahead_ms[1], 0);
    assert_int_equal(ahead_ms[4], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_wrong_clock_is_named_by_everybody),
        cmocka_unit_test(the_median_is_by_stake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
