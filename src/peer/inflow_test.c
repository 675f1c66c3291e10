/* SPDX-License-Identifier: Apache-2.0 */
/* A queue of transactions before a network that needs 50 ms for each, at a limited rate. */
#include "base/testing/unit.h"

#include "peer/inflow.h"

enum { TX_BYTES = 2500, RING = 1 << 20 };

static struct cr_inflow inflow;
static uint64_t arrived_ms[RING], first, end, now_ms, refused_total;

struct outcome {
    uint64_t final, refused, slowest_ms;
};

/* Both rates are transactions in a millisecond. */
static struct outcome run(uint32_t seconds, uint32_t offered, uint32_t capacity)
{
    struct outcome out = {0};
    for (uint32_t ms = 0; ms < 1000 * seconds; ms++) {
        now_ms++;
        for (uint32_t i = 0; i < offered; i++) {
            if (cr_inflow_admits(inflow.window_bytes, (end - first) * TX_BYTES, TX_BYTES, false))
                arrived_ms[end++ % RING] = now_ms;
            else
                out.refused++;
        }
        for (uint32_t i = 0; i < capacity && first < end; i++, first++, out.final++) {
            if (now_ms < arrived_ms[first % RING] + 50) break;
            out.slowest_ms = cr_max(out.slowest_ms, now_ms - arrived_ms[first % RING]);
        }
        const struct cr_inflow_figures figures = {
            .target_us = 300000,
            .oldest_us = first < end ? 1000 * (now_ms - arrived_ms[first % RING]) : 0,
            .final_bytes_total = first * TX_BYTES,
            .refused_total = refused_total + out.refused};
        if (now_ms % 100 == 0) cr_inflow_update(&inflow, &figures, 1000 * now_ms);
    }
    refused_total += out.refused;
    return out;
}

static void overload_is_refused_at_full_throughput(void **state)
{
    (void)state;
    assert_int_equal(run(5, 10, 10).refused, 0);
    assert_in_range(run(3, 20, 10).slowest_ms, 300, 700);
    const struct outcome flood = run(30, 200, 10);
    assert_in_range(flood.slowest_ms, 250, 310);
    assert_int_equal(flood.final, 300000);
    assert_true(cr_inflow_admits(inflow.window_bytes, inflow.window_bytes, TX_BYTES, true));
    assert_false(cr_inflow_admits(inflow.window_bytes, inflow.window_bytes, 96000, true));
    (void)run(12, 1, 10);
    assert_int_equal(inflow.window_bytes, 0);
}

static void the_window_opens_again_after_a_stall(void **state)
{
    (void)state;
    (void)run(20, 40, 0);
    assert_int_equal(inflow.window_bytes, CR_INFLOW_WINDOW_BYTES_MIN);
    (void)run(2, 40, 50);
    assert_int_equal(run(5, 40, 50).refused, 0);
}

static void a_sudden_load_gets_a_window_by_its_own_rate(void **state)
{
    (void)state;
    (void)run(15, 0, 50);
    assert_int_equal(inflow.window_bytes, 0);
    (void)run(1, 100, 50);
    assert_in_range(inflow.window_bytes / TX_BYTES, 50 * 280, 50 * 300);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(overload_is_refused_at_full_throughput),
        cmocka_unit_test(the_window_opens_again_after_a_stall),
        cmocka_unit_test(a_sudden_load_gets_a_window_by_its_own_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
