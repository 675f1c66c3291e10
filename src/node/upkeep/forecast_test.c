/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "node/upkeep/forecast.h"

#define DAY_MS UINT64_C(86400000)
#define MB     UINT64_C(1000000)

/* A year at one transaction a second, each of which makes a record. */
static const struct cr_node_usage year = {
    .age_ms = 365 * DAY_MS,
    .recent = {.bytes = 1680 * MB, .pieces = 1008, .ms = 7 * DAY_MS},
    .members = 4,
    .history_bytes = 90000 * MB,
    .state_bytes = 7300 * MB,
    .entries = 35000000,
    .budget_bytes = 8000 * MB,
    .keep_bytes = UINT64_MAX,
    .keep_ms = UINT64_MAX,
    .disk_room = 30000 * MB,
    .memory_room = 400 * MB};

static void all_that_is_kept_counts(void **state)
{
    (void)state;
    struct cr_node_usage usage = year;
    struct cr_forecast forecast = cr_forecast_of(&usage);
    assert_int_equal(forecast.disk_per_day / MB, 270 + 1 + 20);
    assert_int_equal(forecast.disk_full_s / CR_FORECAST_DAY_S, 102);
    assert_int_equal(forecast.memory_full_s / CR_FORECAST_DAY_S, 50);
    usage.unpruned_bytes = 5600 * MB * 365;
    forecast = cr_forecast_of(&usage);
    assert_int_equal(forecast.disk_full_s / CR_FORECAST_DAY_S, 5);
}

static void a_limit_counts_only_if_it_comes_first(void **state)
{
    (void)state;
    struct cr_node_usage by_bytes = year, by_days = year;
    by_bytes.keep_bytes = 100000 * MB;
    by_days.keep_ms = 400 * DAY_MS;
    assert_int_equal(cr_forecast_of(&by_bytes).disk_full_s / CR_FORECAST_DAY_S, 1399);
    assert_int_equal(cr_forecast_of(&by_days).disk_full_s / CR_FORECAST_DAY_S, 1399);
    by_bytes.keep_bytes = 130000 * MB;
    by_days.keep_ms = 500 * DAY_MS;
    assert_int_equal(cr_forecast_of(&by_bytes).disk_full_s / CR_FORECAST_DAY_S, 102);
    assert_int_equal(cr_forecast_of(&by_days).disk_full_s / CR_FORECAST_DAY_S, 102);
}

static void a_new_chain_has_no_trend(void **state)
{
    (void)state;
    struct cr_node_usage usage = {.disk_room = 1000 * MB, .memory_room = 1000 * MB};
    assert_int_equal(cr_forecast_of(&usage).disk_full_s / CR_FORECAST_DAY_S, CR_FORECAST_DAYS_MAX);
    usage.age_ms = 1000;
    usage.entries = 3600000;
    usage.budget_bytes = 2000 * MB;
    assert_int_equal(cr_forecast_of(&usage).memory_full_s / CR_FORECAST_DAY_S, 100);
}

static void pages_count_only_up_to_their_budget(void **state)
{
    (void)state;
    struct cr_node_usage usage = year;
    usage.budget_bytes = usage.loaded_bytes = 100 * MB;
    assert_int_equal(cr_forecast_of(&usage).memory_per_day / 1000, 287);
    assert_int_equal(cr_forecast_of(&usage).memory_full_s / CR_FORECAST_DAY_S, 1390);
    usage.loaded_bytes = 0; /* after a start */
    usage.memory_room += 100 * MB;
    assert_int_equal(cr_forecast_of(&usage).memory_full_s / CR_FORECAST_DAY_S, 1390);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_that_is_kept_counts),
        cmocka_unit_test(a_limit_counts_only_if_it_comes_first),
        cmocka_unit_test(a_new_chain_has_no_trend),
        cmocka_unit_test(pages_count_only_up_to_their_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
