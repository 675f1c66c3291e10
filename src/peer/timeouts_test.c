/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "base/prng.h"
#include "peer/timeouts.h"

static void few_samples_follow_rfc_6298(void **state)
{
    struct cr_answer_times times = {0};
    (void)state;
    cr_answer_times_add(&times, 8000);
    assert_int_equal(times.timeout_us, 8000 + 4 * 4000 + 1);
    cr_answer_times_add(&times, 16000);
    assert_int_equal(times.timeout_us, 9000 + 4 * 5000 + 1);
}

/* Of 200 answers one takes ten times `us`, two take `us`, and the others a tenth of it. */
static void many_samples_give_the_p99_and_a_half(void **state)
{
    struct cr_answer_times times = {0};
    (void)state;
    for (uint64_t us = 20000000; us > 100; us /= 3) {
        for (uint32_t i = 0; i < 30000; i++)
            cr_answer_times_add(&times, i % 200 == 0 ? 10 * us : i % 200 < 3 ? us : us / 10);
        assert_in_range(times.timeout_us, us * 3 / 2, us * 3 / 2 * 9 / 8 + 1);
    }
}

/* Each of `factors` doubles a time with the probability 1/4, which makes a long tail. */
static uint32_t count_timeouts(struct cr_answer_times *times, struct cr_prng *prng,
                               uint64_t requests, uint64_t scale_us, uint32_t factors)
{
    uint32_t timeouts = 0;
    for (uint64_t i = 0; i < requests; i++) {
        uint64_t us = scale_us + cr_prng_below(prng, scale_us);
        for (uint32_t k = 0; k < factors; k++)
            us <<= cr_prng_below(prng, 4) == 0;
        if (times->count > 0 && us > times->timeout_us) {
            cr_answer_times_add_timeout(times, times->timeout_us);
            timeouts++;
        } else {
            cr_answer_times_add(times, us);
        }
    }
    return timeouts;
}

static void a_fifty_fold_rise_is_followed_within_64_requests(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < 200; seed++) {
        struct cr_prng prng = cr_prng_stream(seed, 1, 0);
        struct cr_answer_times times = {0};
        const uint64_t us = 100 + cr_prng_below(&prng, 20000);
        (void)count_timeouts(&times, &prng, 1 + cr_prng_below(&prng, 5000), us, seed % 7);
        (void)count_timeouts(&times, &prng, 63, 50 * us, seed % 7);
        assert_in_range(count_timeouts(&times, &prng, 200, 50 * us, seed % 7), 0, 9);
    }
}

static void extreme_times_do_not_overflow(void **state)
{
    struct cr_answer_times slow = {0}, quick = {0};
    (void)state;
    for (uint32_t i = 0; i < 70000; i++) {
        cr_answer_times_add_timeout(&slow, UINT64_C(1) << 40);
        cr_answer_times_add(&quick, 0);
        assert_true(slow.timeout_us >= 256000000 && quick.timeout_us == 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_samples_follow_rfc_6298),
        cmocka_unit_test(many_samples_give_the_p99_and_a_half),
        cmocka_unit_test(a_fifty_fold_rise_is_followed_within_64_requests),
        cmocka_unit_test(extreme_times_do_not_overflow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
