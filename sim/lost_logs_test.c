/* SPDX-License-Identifier: Apache-2.0 */
/* More than F stake loses its log and keeps its guard (docs/spec/signing.md, "Without the log").
 * The simulator fails if a key sends two vertices for a round, or if commits differ. */
#include "base/testing/sample.h"
#include "base/testing/unit.h"

#include "testing.h"

#define SECOND UINT64_C(1000000)

enum { SURVIVORS = 2, STEP_US = 50 };
enum ending { CLEAN_STOP, CRASH_BESIDE_SIGNER, CRASH };

static bool is_last_vertex_safe(const struct cr_sim *sim, const struct cr_sim_disk *disk)
{
    return cr_hash_equal(&disk->guard.digest, &disk->guard_durable.digest) &&
           cr_sim_disk_vertex(&sim->nodes[0].disk, &disk->guard.digest) != NULL;
}

/* False: the last vertex of the node may be lost with its log. */
static bool lose_log(struct cr_sim *sim, uint32_t node, enum ending ending)
{
    struct cr_sim_disk *disk = &sim->nodes[node].disk;
    const uint64_t end_us = sim->now_us + SECOND / 100;
    while (ending == CLEAN_STOP && !is_last_vertex_safe(sim, disk) && sim->now_us < end_us)
        cr_cluster_run_until(sim, sim->now_us + STEP_US);
    const bool is_safe = is_last_vertex_safe(sim, disk);
    const struct cr_guard_record exact = {.epoch = disk->guard.epoch, .round = disk->guard.round};
    cr_testing_stop(sim, node);
    if (ending == CLEAN_STOP) cr_sim_disk_write_guard(disk, &exact);
    cr_sim_disk_wipe(disk);
    return is_safe;
}

/* One of three or two of four lose their logs, at a moment that depends on the seed. */
static bool goes_on(uint64_t seed, enum ending ending)
{
    static const struct cr_sim_hooks hooks = {0};
    const uint32_t count = 3 + seed % 2;
    struct cr_testing_network network = cr_testing_lan;
    network.epoch_rounds = seed % 4 < 2 ? 0 : 20;
    struct cr_sim *sim = cr_testing_begin(count, seed, &network, &hooks);
    if (ending == CRASH_BESIDE_SIGNER) sim->plan.scenario = cr_scenario_find("signers");
    cr_testing_start_all(sim);
    cr_cluster_run_until(sim, SECOND / 5 + seed * 1370);
    bool must_go_on = ending != CRASH;
    for (uint32_t node = SURVIVORS; node < count; node++)
        must_go_on &= lose_log(sim, node, ending);
    cr_cluster_run_until(sim, sim->now_us + SECOND / 5);
    const uint64_t goal = sim->nodes[0].commit_index + 30, end_us = sim->now_us + 20 * SECOND;
    for (uint32_t node = SURVIVORS; node < count; node++)
        cr_testing_start(sim, node);
    while (sim->nodes[0].commit_index < goal && sim->now_us < end_us)
        cr_cluster_run_until(sim, sim->now_us + SECOND / 10);
    const bool has_gone_on = sim->nodes[0].commit_index >= goal;
    cr_testing_end(sim);
    if (must_go_on && !has_gone_on) fail_msg("the chain stalls with seed %u", (unsigned)seed);
    return has_gone_on;
}

static uint64_t percent_going_on(enum ending ending)
{
    const uint64_t seeds = test_is_exhaustive() ? 200 : 12;
    uint64_t count = 0;
    for (uint64_t seed = 0; seed < seeds; seed++)
        count += goes_on(seed, ending);
    print_message("%u of %u go on\n", (unsigned)count, (unsigned)seeds);
    return 100 * count / seeds;
}

static void the_chain_goes_on_after_a_clean_stop(void **state)
{
    (void)state;
    assert_int_equal(percent_going_on(CLEAN_STOP), 100);
}

static void the_chain_goes_on_if_signers_know_the_last_vertex(void **state)
{
    (void)state;
    assert_in_range(percent_going_on(CRASH_BESIDE_SIGNER), 40, 100);
}

/* Only the end of an epoch, or nodes that retire different rounds, can save the chain. */
static void a_crash_retires_the_next_round(void **state)
{
    (void)state;
    assert_in_range(percent_going_on(CRASH), 0, 25);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_chain_goes_on_after_a_clean_stop),
        cmocka_unit_test(the_chain_goes_on_if_signers_know_the_last_vertex),
        cmocka_unit_test(a_crash_retires_the_next_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
