/* SPDX-License-Identifier: Apache-2.0 */
/* Clients that ask again as soon as they have an answer, on a virtual clock. */
#include "api/turns.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "api/request.h"

enum { COSTLY, CHEAP, COLD, CLIENTS };
enum { MINUTE_US = 60 * 1000 * 1000 };

static const struct {
    uint64_t processor_us, disk_us;
} costs[CLIENTS] = {[COSTLY] = {40000, 0}, [CHEAP] = {100, 0}, [COLD] = {100, 39900}};

static struct cr_turns turns;
static uint64_t now_us;
static struct figures {
    uint64_t served_us, longest_wait_us, refusals;
} seen[CLIENTS];

static void connect_client(uint32_t client, uint32_t connections)
{
    for (uint32_t i = 0; i < connections; i++) {
        struct cr_request *request = calloc(1, sizeof *request);
        request->client = client;
        cr_turns_put(&turns, request, now_us);
    }
}

static void serve_for_a_minute(void)
{
    for (uint32_t client = 0; client < CLIENTS; client++)
        seen[client] = (struct figures){0};
    for (const uint64_t end_us = now_us + MINUTE_US; now_us < end_us;) {
        now_us = cr_max(now_us, cr_turns_due_us(&turns));
        struct cr_request *request = cr_turns_take(&turns, now_us);
        const uint32_t client = request->client;
        const uint64_t took_us = costs[client].processor_us + costs[client].disk_us;
        struct figures *own = &seen[client];
        own->longest_wait_us = cr_max(own->longest_wait_us, now_us - request->queued_us);
        own->refusals += request->is_over_budget;
        if (!request->is_over_budget) {
            cr_turns_charge(&turns, client, now_us, now_us + took_us, costs[client].processor_us);
            now_us += took_us;
            own->served_us += took_us;
        }
        cr_turns_put(&turns, request, now_us);
    }
}

static void expect_percent(uint32_t client, uint64_t percent)
{
    assert_in_range(seen[client].served_us * 100 / MINUTE_US, percent - 1, percent + 1);
}

static int disconnect_all(void **state)
{
    (void)state;
    while (turns.first)
        free(cr_turns_take(&turns, now_us));
    turns = (struct cr_turns){0};
    return 0;
}

static void one_client_gets_the_whole_budget_and_no_more(void **state)
{
    (void)state;
    connect_client(COSTLY, 8);
    for (turns.percent = 10; turns.percent <= 100; turns.percent += 30) {
        serve_for_a_minute();
        expect_percent(COSTLY, turns.percent);
        assert_int_equal(seen[COSTLY].refusals, 0);
    }
}

/* The cheap client comes a minute late, and has saved nothing by that. */
static void a_flood_gets_half_and_all_refusals(void **state)
{
    (void)state;
    turns.percent = 50;
    connect_client(COSTLY, 200);
    serve_for_a_minute();
    connect_client(CHEAP, 1);
    serve_for_a_minute();
    expect_percent(COSTLY, 25);
    expect_percent(CHEAP, 25);
    assert_true(seen[CHEAP].longest_wait_us < 3 * costs[COSTLY].processor_us);
    assert_int_equal(seen[CHEAP].refusals, 0);
    assert_true(seen[COSTLY].refusals > 0);
    assert_true(seen[COSTLY].longest_wait_us < CR_TURNS_WAIT_US_MAX + 100000);
}

static void the_disk_counts_for_the_turns_but_not_for_the_budget(void **state)
{
    (void)state;
    turns.percent = 60;
    connect_client(COLD, 8);
    connect_client(CHEAP, 1);
    serve_for_a_minute();
    expect_percent(COLD, 50);
    expect_percent(CHEAP, 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(one_client_gets_the_whole_budget_and_no_more, disconnect_all),
        cmocka_unit_test_teardown(a_flood_gets_half_and_all_refusals, disconnect_all),
        cmocka_unit_test_teardown(the_disk_counts_for_the_turns_but_not_for_the_budget,
                                  disconnect_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
