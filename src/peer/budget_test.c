/* SPDX-License-Identifier: Apache-2.0 */
/* What a peer may cost. Method: a budget that is charged with invented costs at invented times. */
#include "peer/budget.h"

#include "base/testing/unit.h"

enum { START_US = 5000, SECOND_US = 1000 * 1000 };

/* Tries to spend `amount` every `every_us` for ten seconds; returns the total that was allowed. */
static uint64_t spend(enum cr_cost cost, uint64_t amount, uint64_t every_us)
{
    struct cr_budget budget = {0};
    uint64_t spent = 0;
    for (uint64_t now = START_US; now < START_US + 10 * SECOND_US; now += every_us) {
        if (cr_budget_open_us(&budget, cost, now) > now) continue;
        cr_budget_charge(&budget, cost, amount, now);
        spent += amount;
    }
    return spent;
}

static void assert_near(uint64_t got, uint64_t expected)
{
    assert_in_range(got, expected - expected / 100, expected + expected / 100);
}

/* Goal: whatever a peer requests, it gets the burst and then the rate, separately for each cost. */
static void costs_are_bounded(void **state)
{
    (void)state;
    const uint64_t seconds = 10 + CR_BUDGET_BURST_MS / 1000;
    assert_near(spend(CR_COST_REQUESTS, 1, 50), seconds * CR_BUDGET_REQUESTS_PER_S);
    assert_near(spend(CR_COST_USELESS, 1, 50), seconds * CR_BUDGET_USELESS_PER_S);
    assert_near(spend(CR_COST_BYTES_SENT, UINT64_C(900) * 1024, 500),
                seconds * CR_BUDGET_SENT_PER_S);
    assert_near(spend(CR_COST_BYTES_READ, UINT64_C(900) * 1024, 500),
                seconds * CR_BUDGET_READ_PER_S);
    assert_near(spend(CR_COST_BUSY_US, 4000, 4000),
                seconds * SECOND_US / 100 * CR_BUDGET_BUSY_PERCENT);
}

/* Goal: what stays below the rates is never held up, and one cost does not count for another. */
static void costs_below_the_rate_are_free(void **state)
{
    (void)state;
    struct cr_budget budget = {0};
    for (uint64_t now = START_US; now < START_US + UINT64_C(60) * SECOND_US; now += 10000) {
        for (uint32_t cost = 0; cost < CR_COSTS; cost++)
            assert_int_equal(cr_budget_open_us(&budget, (enum cr_cost)cost, now), now);
        cr_budget_charge(&budget, CR_COST_REQUESTS, 9, now);
        cr_budget_charge(&budget, CR_COST_BYTES_SENT, UINT64_C(300) * 1000, now);
        cr_budget_charge(&budget, CR_COST_BYTES_READ, UINT64_C(600) * 1000, now);
        cr_budget_charge(&budget, CR_COST_BUSY_US, 2000, now);
    }
}

/* Goal: an overdrawn budget says when it is open again. */
static void an_overdrawn_budget_opens_in_time(void **state)
{
    (void)state;
    struct cr_budget budget = {0};
    const uint64_t burst = (uint64_t)CR_BUDGET_READ_PER_S * CR_BUDGET_BURST_MS / 1000;
    cr_budget_charge(&budget, CR_COST_BYTES_READ, burst + CR_BUDGET_READ_PER_S, START_US);
    const uint64_t open_us = cr_budget_open_us(&budget, CR_COST_BYTES_READ, START_US);
    assert_int_equal(open_us, START_US + SECOND_US);
    assert_int_equal(cr_budget_open_us(&budget, CR_COST_BYTES_READ, open_us - 1), open_us);
    assert_int_equal(cr_budget_open_us(&budget, CR_COST_BYTES_READ, open_us), open_us);
    assert_int_equal(cr_budget_open_us(&budget, CR_COST_REQUESTS, START_US), START_US);
}

/* What a correct peer sends and requests in a second, at worst. */
struct need {
    uint64_t messages, vertices, bytes;
};

/* Worst case: rounds of small vertices saturate a gigabit link. The peer receives nothing from F
 * validators and hears everything else from us first, so it requests each of their vertices from
 * us, twice. Its own vertices are all duplicates to us. */
static struct need worst_of(uint32_t validators)
{
    const uint64_t line_bytes = UINT64_C(125) * 1000 * 1000, fastest_rounds = 250;
    const uint64_t silent = (validators - 1) / 3;
    const uint64_t vertex_bytes = CR_MLDSA65_SIG_BYTES + (validators - silent) * CR_HASH_BYTES;
    const uint64_t most_rounds = line_bytes / (validators * vertex_bytes);
    const uint64_t rounds = most_rounds < fastest_rounds ? most_rounds : fastest_rounds;
    const uint64_t statuses = 5 + 50, probes = 10, certificates = 16;
    const uint64_t fetches = 2 * rounds * ((silent + CR_FETCH_REFS_MAX - 1) / CR_FETCH_REFS_MAX);
    return (struct need){.messages = statuses + probes + certificates + fetches,
                         .vertices = rounds,
                         .bytes = line_bytes * silent / validators};
}

/* Goal: a correct peer is never refused, at any committee size. Vertices beyond the send budget are
 * served from the log, within the read budget. */
static void correct_peers_need_less(void **state)
{
    (void)state;
    const uint64_t queued_bytes = UINT64_C(2) * 16 * 1024 * 1024; /* while we were down */
    for (uint32_t validators = 4; validators <= CR_VALIDATORS_MAX; validators++) {
        const struct need need = worst_of(validators);
        struct cr_budget budget = {0};
        cr_budget_charge(&budget, CR_COST_USELESS, queued_bytes / CR_MLDSA65_SIG_BYTES, START_US);
        for (uint64_t second = 0; second < 60; second++) {
            const uint64_t now_us = START_US + second * SECOND_US;
            assert_int_equal(cr_budget_open_us(&budget, CR_COST_REQUESTS, now_us), now_us);
            assert_int_equal(cr_budget_open_us(&budget, CR_COST_USELESS, now_us), now_us);
            cr_budget_charge(&budget, CR_COST_REQUESTS, need.messages, now_us);
            cr_budget_charge(&budget, CR_COST_USELESS, need.vertices, now_us);
        }
        assert_true(need.bytes <= CR_BUDGET_SENT_PER_S + CR_BUDGET_READ_PER_S);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(costs_are_bounded),
        cmocka_unit_test(costs_below_the_rate_are_free),
        cmocka_unit_test(an_overdrawn_budget_opens_in_time),
        cmocka_unit_test(correct_peers_need_less),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
