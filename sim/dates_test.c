/* SPDX-License-Identifier: Apache-2.0 */
/* The time of a write after a pause or an outage, and with wrong clocks. */
#include "base/testing/sample.h"
#include "base/testing/unit.h"

#include "testing.h"

#define SECOND UINT64_C(1000000)

enum { DAY_MS = 24 * 3600 * 1000, COMMITS_MAX = 4096, WRITES = 12, WRONG = 3 };

static uint64_t commit_ms[COMMITS_MAX];

static void note_time(const struct cr_sim_node *node, const struct cr_effect *effect)
{
    (void)node;
    commit_ms[effect->commit.record.index % COMMITS_MAX] = effect->commit.record.timestamp_ms;
}

static const struct cr_sim_hooks hooks = {.on_commit = note_time};

static struct cr_testing_network with_short_epochs(void)
{
    struct cr_testing_network network = cr_testing_lan;
    network.epoch_rounds = 8;
    network.gc_depth = 12;
    network.round_window = 64;
    return network;
}

/* Sends writes to all nodes. Those through a node with a right clock are at most a second early. */
static void write_and_check(struct cr_sim *sim)
{
    const uint32_t first = sim->clients.txs_count;
    const uint64_t sent_ms = CR_SIM_EPOCH_MS + sim->now_us / 1000;
    cr_testing_submit(sim, WRITES);
    cr_cluster_run_until(sim, sim->now_us + SECOND / 2);
    assert_int_equal(sim->clients.final_count, first + WRITES);
    for (uint32_t i = first; i < first + WRITES; i++) {
        const struct cr_client_tx *tx = &sim->clients.txs[i];
        if (!tx->executed || tx->node == WRONG) continue;
        assert_in_range(commit_ms[tx->commit_index % COMMITS_MAX], sent_ms - 1000, sent_ms + 1000);
    }
}

static void a_write_after_a_pause_has_its_time(void **state)
{
    (void)state;
    struct cr_sim *sim = cr_testing_begin(4, 1, &cr_testing_lan, &hooks);
    cr_testing_start_all(sim);
    for (uint64_t pause_s = 1; pause_s < 40; pause_s += test_is_exhaustive() ? 3 : 21) {
        cr_cluster_run_until(sim, sim->now_us + pause_s * SECOND);
        write_and_check(sim);
    }
    cr_testing_end(sim);
}

/* The outage begins at each step of a busy network with short epochs. One node stamps old times. */
static void a_write_after_an_outage_has_its_time(void **state)
{
    (void)state;
    const struct cr_testing_network network = with_short_epochs();
    const uint64_t step_us = test_is_exhaustive() ? 4100 : 7 * 4100;
    for (uint64_t busy_us = 0; busy_us < 60000; busy_us += step_us) {
        struct cr_sim *sim = cr_testing_begin(4, busy_us, &network, &hooks);
        sim->nodes[WRONG].wall_offset_ms = -DAY_MS;
        cr_testing_start_all(sim);
        cr_cluster_run_until(sim, SECOND);
        cr_sim_clients_schedule(sim, 40, sim->now_us, sim->now_us + busy_us + 1);
        cr_cluster_run_until(sim, sim->now_us + busy_us + 1);
        cr_testing_run_without(sim, 0, sim->now_us + 20 * SECOND);
        write_and_check(sim);
        cr_testing_end(sim);
    }
}

/* No node finds its parents young, and each epoch is shorter than the wait for its own vertex. */
static void writes_become_final_with_any_clocks(void **state)
{
    (void)state;
    const struct cr_testing_network network = with_short_epochs();
    struct cr_sim *sim = cr_testing_begin(4, 1, &network, &hooks);
    for (uint32_t i = 0; i < 4; i++)
        sim->nodes[i].wall_offset_ms = -(int64_t)i * DAY_MS;
    cr_testing_start_all(sim);
    cr_cluster_run_until(sim, 3 * SECOND);
    cr_testing_submit(sim, WRITES);
    cr_cluster_run_until(sim, 8 * SECOND);
    assert_int_equal(sim->clients.final_count, WRITES);
    cr_testing_end(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_after_a_pause_has_its_time),
        cmocka_unit_test(a_write_after_an_outage_has_its_time),
        cmocka_unit_test(writes_become_final_with_any_clocks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
