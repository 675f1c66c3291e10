/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <string.h>

#include "base/prng.h"
#include "config/quantity.h"

enum { MS = 1000, SECOND = 1000000 };
#define REFUSED UINT64_MAX

static uint64_t quantity(const char *text, uint64_t unit_us)
{
    uint64_t number;
    return cr_quantity_read(text, strlen(text), unit_us, &number) ? number : REFUSED;
}

static void durations_are_counted_in_the_unit(void **state)
{
    (void)state;
    assert_int_equal(quantity("20000", MS), 20000);
    assert_int_equal(quantity("10m", MS), 600000);
    assert_int_equal(quantity("10ms", MS), 10);
    assert_int_equal(quantity("1h30m", SECOND), 5400);
    assert_int_equal(quantity("7d", SECOND), 604800);
    assert_int_equal(quantity("1ms500us", 1), 1500);
    assert_int_equal(quantity("9223372036854775807", 0), INT64_MAX);
    assert_int_equal(cr_quantity_unit_of("epoch_ms"), MS);
    assert_int_equal(cr_quantity_unit_of("round_delay_us"), 1);
    assert_int_equal(cr_quantity_unit_of("epoch_rounds"), 0);
}

static void doubtful_durations_are_refused(void **state)
{
    static const char *const texts[] = {"",           "m",     "-1",     "1.5h",
                                        "1h30",       "30m1h", "1m1m",   "1 m",
                                        "1M",         "10min", "1500us", "9223372036854775808",
                                        "106751992d", "1s "};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(texts); i++)
        assert_int_equal(quantity(texts[i], MS), REFUSED);
    assert_int_equal(quantity("10m", 0), REFUSED);
}

static void amounts_are_their_digits(void **state)
{
    static const char *const refused[] = {"",   ".5", "5.",  "1.2.3", "1,50",
                                          "-1", "+1", "1e3", " 1",    "92233720368547758.08"};
    char text[CR_QUANTITY_BYTES];
    uint64_t units;
    uint32_t decimals;
    (void)state;
    assert_true(cr_amount_read("10.50", &units, &decimals));
    assert_int_equal(units, 1050);
    assert_int_equal(decimals, 2);
    assert_string_equal(cr_amount_text(5, 2, text), "0.05");
    assert_string_equal(cr_amount_text(1050, 0, text), "1050");
    for (size_t i = 0; i < CR_COUNT_OF(refused); i++)
        assert_false(cr_amount_read(refused[i], &units, &decimals));
}

/* Numbers of all sizes, from a fixed seed. */
static void what_is_written_is_read_back(void **state)
{
    static const uint64_t units_us[] = {0, 1, MS, SECOND};
    struct cr_prng prng = cr_prng_stream(1, 0, 0);
    char text[CR_QUANTITY_BYTES];
    (void)state;
    for (uint32_t i = 0; i < 20000; i++) {
        const uint64_t number = cr_prng_next(&prng) >> (1 + i % 63), unit_us = units_us[i % 4];
        uint64_t units;
        uint32_t decimals;
        assert_int_equal(quantity(cr_quantity_text(number, unit_us, text), unit_us), number);
        assert_true(cr_amount_read(cr_amount_text(number, i % 10, text), &units, &decimals));
        assert_int_equal(units, number);
        assert_int_equal(decimals, i % 10);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(durations_are_counted_in_the_unit),
                                       cmocka_unit_test(doubtful_durations_are_refused),
                                       cmocka_unit_test(amounts_are_their_digits),
                                       cmocka_unit_test(what_is_written_is_read_back)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
