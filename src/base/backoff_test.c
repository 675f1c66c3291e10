/* SPDX-License-Identifier: Apache-2.0 */
#include "base/backoff.h"
#include "base/testing/unit.h"

#define MS     UINT64_C(1000)
#define SECOND UINT64_C(1000000)

/* Each further failure of a kind doubles the pause up to the longest one. */
static void pauses_grow_to_the_longest(void **state)
{
    (void)state;
    static const struct {
        enum cr_backoff kind;
        uint64_t pauses_ms[12];
    } rows[] = {
        {CR_BACKOFF_USELESS, {50, 100, 200, 400, 800, 1600, 3200, 6400, 8000, 8000, 8000, 8000}},
        {CR_BACKOFF_FORGED,
         {10000, 20000, 40000, 80000, 160000, 320000, 600000, 600000, 600000, 600000, 600000,
          600000}},
        {CR_BACKOFF_FAULT,
         {1000, 2000, 4000, 8000, 16000, 32000, 64000, 128000, 256000, 512000, 600000, 600000}},
        {CR_BACKOFF_DELIVERY, {50, 100, 200, 400, 800, 1600, 2000, 2000, 2000, 2000, 2000, 2000}},
    };
    for (uint32_t row = 0; row < CR_COUNT_OF(rows); row++) {
        uint64_t pause_us = 0;
        for (uint32_t i = 0; i < CR_COUNT_OF(rows[row].pauses_ms); i++) {
            pause_us = cr_backoff_next(rows[row].kind, pause_us, 0, NULL);
            assert_int_equal(pause_us, rows[row].pauses_ms[i] * MS);
        }
    }
}

/* A peer that was free of faults for long enough begins with the first pause again. Useless and
 * forged answers are not forgotten with time. */
static void failures_are_forgotten(void **state)
{
    (void)state;
    const uint64_t minutes_us = 600 * SECOND;
    assert_int_equal(cr_backoff_next(CR_BACKOFF_FAULT, 4 * SECOND, minutes_us - 1, NULL),
                     8 * SECOND);
    assert_int_equal(cr_backoff_next(CR_BACKOFF_FAULT, 4 * SECOND, minutes_us, NULL), SECOND);
    assert_int_equal(cr_backoff_next(CR_BACKOFF_USELESS, SECOND, minutes_us, NULL), 2 * SECOND);
    assert_int_equal(cr_backoff_next(CR_BACKOFF_FORGED, 10 * SECOND, minutes_us, NULL),
                     20 * SECOND);
}

/* The shortest and the longest of many pauses before dialling, after one of `last_us`. */
static void assert_dialled_between(uint64_t last_us, uint64_t well_us, uint64_t from_us,
                                   uint64_t to_us)
{
    struct cr_prng prng = {7};
    uint64_t shortest_us = UINT64_MAX, longest_us = 0;
    for (uint32_t i = 0; i < 10000; i++) {
        const uint64_t pause_us = cr_backoff_next(CR_BACKOFF_DIAL, last_us, well_us, &prng);
        shortest_us = cr_min(shortest_us, pause_us);
        longest_us = cr_max(longest_us, pause_us);
    }
    assert_in_range(shortest_us, from_us, from_us + from_us / 50);
    assert_in_range(longest_us, to_us - to_us / 50, to_us);
}

/* A peer is dialled again after 50 ms to three times the last pause, 2 s at most. */
static void dialling_is_spread(void **state)
{
    (void)state;
    assert_dialled_between(0, 0, 50 * MS, 150 * MS);
    assert_dialled_between(100 * MS, 0, 50 * MS, 300 * MS);
    assert_dialled_between(2 * SECOND, 5 * SECOND - 1, 50 * MS, 2 * SECOND);
    assert_dialled_between(2 * SECOND, 5 * SECOND, 50 * MS, 150 * MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pauses_grow_to_the_longest),
        cmocka_unit_test(failures_are_forgotten),
        cmocka_unit_test(dialling_is_spread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
