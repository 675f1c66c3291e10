/* SPDX-License-Identifier: Apache-2.0 */
/* A core signs no new round while its earlier work waits (docs/spec/proposing.md 4.2). */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { ROUND_US = 5000, LAG_US = 100 * 1000, WAIT_US_MAX = 500 * 1000 };

static void begin(uint64_t execution_lag_us)
{
    struct cr_core_config config = usual_config();
    config.execution_lag_us = execution_lag_us;
    start_configured(&config, (struct cr_event){0}, 0);
    sign_own();
}

static int end(void **state)
{
    (void)state;
    free_core();
    return 0;
}

/* The others complete our last round. Returns whether we then sign the next one. */
static bool signs_on(uint32_t payload_bytes)
{
    const uint32_t round = proposal.round;
    for (uint32_t author = 1; author < NODES; author++) {
        struct cr_header *header = write_header(round, author, ALL);
        header->payload_bytes = payload_bytes;
        header->payload_count = payload_bytes > 0;
        deliver(header);
    }
    if (proposal.round == round) wait_us(ROUND_US);
    if (proposal.round == round) return false;
    sign_own();
    return true;
}

static void order_without_executing(uint32_t payload_bytes)
{
    while (commits == 0)
        assert_true(signs_on(payload_bytes));
    wait_us(LAG_US);
}

static void a_round_waits_until_the_executor_has_caught_up(void **state)
{
    (void)state;
    begin(LAG_US);
    order_without_executing(100);
    const uint32_t round = proposal.round;
    assert_false(signs_on(100));
    step(&(struct cr_event){.kind = CR_EVENT_EXECUTED, .executed.index = commits});
    assert_int_equal(proposal.round, round + 1);
}

static void a_round_waits_for_half_a_second_at_most(void **state)
{
    (void)state;
    begin(LAG_US);
    order_without_executing(100);
    const uint32_t round = proposal.round;
    assert_false(signs_on(100));
    wait_us(WAIT_US_MAX - LAG_US);
    assert_true(proposal.round > round);
}

static void empty_commits_are_no_backlog(void **state)
{
    (void)state;
    begin(LAG_US);
    order_without_executing(0);
    assert_true(signs_on(0));
}

static void a_host_that_sets_no_lag_is_not_waited_for(void **state)
{
    (void)state;
    begin(0);
    order_without_executing(100);
    assert_true(signs_on(100));
}

static void set_backlog(uint32_t peer, bool has_backlog)
{
    step(&(struct cr_event){
        .kind = CR_EVENT_PEER_STATE, .peer = peer, .health.has_backlog = has_backlog});
}

static void a_round_waits_while_more_than_f_stake_has_a_backlog(void **state)
{
    (void)state;
    begin(0);
    set_backlog(1, true);
    assert_true(signs_on(0));
    set_backlog(2, true);
    assert_false(signs_on(0));
    set_backlog(2, false);
    assert_int_equal(proposal.round, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_round_waits_until_the_executor_has_caught_up, end),
        cmocka_unit_test_teardown(a_round_waits_for_half_a_second_at_most, end),
        cmocka_unit_test_teardown(empty_commits_are_no_backlog, end),
        cmocka_unit_test_teardown(a_host_that_sets_no_lag_is_not_waited_for, end),
        cmocka_unit_test_teardown(a_round_waits_while_more_than_f_stake_has_a_backlog, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
