/* SPDX-License-Identifier: Apache-2.0 */
/* Rounds in groups, in a network of four under load (docs/spec/proposing.md 4.2): what they gain,
 * and that a distant member does not pay for it. */
#include "base/testing/unit.h"

#include "testing.h"

enum { NODES = 4, FAR = 3, DELAY_US = 4000, TXS = 300, BETWEEN_US = 1100, STEP_US = 100 };

static struct cr_sim *sim;
static uint64_t far_us; /* how much later the frames of FAR come */

static uint64_t far_node(struct cr_sim *in, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    (void)in, (void)to, (void)frame;
    return from == FAR ? far_us : 0;
}

static void start(bool fast, uint64_t late_us)
{
    static const struct cr_sim_hooks hooks = {.late_us = far_node};
    struct cr_testing_network network = cr_testing_lan;
    network.fast = fast;
    network.idle_delay_us = 100 * DELAY_US;
    far_us = late_us;
    sim = cr_testing_begin(NODES, 1, &network, &hooks);
    cr_testing_start_all(sim);
    cr_cluster_run_until(sim, 100000);
}

/* Returns the mean time for which a transaction was open. */
static uint64_t run_load(void)
{
    uint64_t open_us = 0;
    for (uint32_t us = 0; us < TXS * BETWEEN_US; us += STEP_US) {
        if (us % BETWEEN_US == 0) cr_testing_submit(sim, 1);
        cr_cluster_run_until(sim, sim->now_us + STEP_US);
        open_us += (uint64_t)STEP_US * (sim->clients.txs_count - sim->clients.final_count);
    }
    return open_us / TXS;
}

static bool is_far_node_absent(void)
{
    return cr_authors_has(&sim->nodes[0].stats.absent_leaders, FAR);
}

/* With evenly spaced rounds it would take more than 1.5 delays, and 2.5 without fast commits. */
static void transactions_wait_for_half_a_group(void **state)
{
    (void)state;
    for (uint32_t size = 2; size <= 3; size++) {
        const uint32_t half_us = size * DELAY_US / 2;
        start(size == 2, 0);
        assert_in_range(run_load(), half_us, half_us * 5 / 4);
        cr_testing_stop(sim, FAR);
        cr_sim_clients_resubmit(sim);
        (void)run_load(); /* until the others have given it up */
        assert_in_range(run_load(), half_us, half_us * 5 / 4);
        cr_testing_end(sim);
    }
}

/* Nobody waits for an absent member after the delay, so it needs all of the delay in each round. */
static void a_member_that_needs_most_of_the_delay_leads_again(void **state)
{
    (void)state;
    for (uint32_t fast = 0; fast <= 1; fast++) {
        start(fast, UINT64_C(10) * DELAY_US);
        (void)run_load();
        assert_true(is_far_node_absent());
        far_us = DELAY_US * 3 / 4;
        for (uint32_t i = 0; i < 2; i++) {
            (void)run_load();
            assert_false(is_far_node_absent());
        }
        cr_testing_end(sim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(transactions_wait_for_half_a_group),
        cmocka_unit_test(a_member_that_needs_most_of_the_delay_leads_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
