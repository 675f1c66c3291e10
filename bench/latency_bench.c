/* SPDX-License-Identifier: Apache-2.0 */
/* Three questions about waiting over a network.
 *
 * How long does the protocol itself take over a wide network? Ten cores, two in each of five
 * regions, virtual time; signatures, disks and processors cost nothing, so what is left is waiting
 * for messages. Measured: from the proposal of a vertex to its commit, over all vertices and
 * nodes.
 *
 * How long does a leader that dies, or comes 150 ms late from now on, slow down the others?
 * Measured: until it is suspended everywhere, commits until then, and until it leads again once it
 * is well.
 *
 * What does a leader cost that is always late? Measured: until nobody waits for it, until it is
 * suspended everywhere, if it is, and from then on commits in a second and how long a vertex takes
 * to its commit. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/core_internal.h"
#include "testing.h"

enum {
    NODES = 10,
    REGIONS = 5,
    SECONDS_BEFORE = 20, /* who crashed has been excluded for long */
    SECONDS_MEASURED = 60,
    NETWORKS = 10, /* with other delays: few rounds are decided late, and these make the p99 */
    SAMPLES_MAX = 4 * 1000 * 1000,
    ROUNDS_MAX = 64 * 1024,
};

#define SECOND UINT64_C(1000000)

static struct cr_sim *sim;
static uint64_t proposed_us[NODES][ROUNDS_MAX];
static struct samples {
    uint64_t from_us;
    uint32_t *us;
    uint32_t count;
    double sum;
} samples;

static uint32_t slow; /* NODES: nobody */
static uint32_t late_ms;
static bool is_classic;

static uint64_t late_us(struct cr_sim *in, uint32_t from, uint32_t to, struct cr_frame *frame)
{
    (void)in, (void)to, (void)frame;
    return from == slow ? 1000 * (uint64_t)late_ms : 0;
}

static void note_proposal(const struct cr_sim_node *node, const struct cr_header *header)
{
    CR_ASSERT(header->round < ROUNDS_MAX);
    proposed_us[node->self][header->round] = sim->now_us;
}

static void note_commit(const struct cr_sim_node *node, const struct cr_effect *effect)
{
    (void)node;
    if (sim->now_us < samples.from_us) return;
    for (uint32_t i = 0; i < effect->commit.record.vertices_count; i++) {
        const struct cr_ref *vertex = &effect->commit.record.vertices[i];
        CR_ASSERT(samples.count < SAMPLES_MAX);
        const uint64_t us = sim->now_us - proposed_us[vertex->author][vertex->round];
        samples.us[samples.count++] = (uint32_t)us;
        samples.sum += (double)us;
    }
}

static void sample_from(uint64_t from_us)
{
    samples = (struct samples){.from_us = from_us, .us = samples.us};
}

static int by_value(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* Ten nodes with the profile `wan` or `lan`. */
static void start(uint64_t seed, bool wan)
{
    static const struct cr_sim_hooks hooks = {
        .late_us = late_us, .on_propose = note_proposal, .on_commit = note_commit};
    slow = NODES;
    late_ms = 150;
    samples.from_us = UINT64_MAX;
    struct cr_testing_network network = wan ? cr_testing_wan : cr_testing_lan;
    network.fast = !is_classic;
    sim = cr_testing_begin(NODES, seed, &network, &hooks);
    cr_testing_start_all(sim);
}

static uint32_t commits_of(uint32_t node)
{
    return (uint32_t)sim->nodes[node].commit_index;
}

static void measure(uint32_t crashed)
{
    uint32_t commits = 0;
    sample_from(UINT64_MAX);
    for (uint32_t network = 0; network < NETWORKS; network++) {
        start(1 + network, true);
        samples.from_us = SECONDS_BEFORE * SECOND;
        cr_cluster_run_until(sim, SECOND);
        for (uint32_t i = 0; i < crashed; i++)
            cr_testing_stop(sim, 3 * i); /* of different regions */
        cr_cluster_run_until(sim, SECONDS_BEFORE * SECOND);
        const uint32_t before = commits_of(NODES - 1);
        cr_cluster_run_until(sim, (SECONDS_BEFORE + SECONDS_MEASURED) * SECOND);
        commits += commits_of(NODES - 1) - before;
        cr_testing_end(sim);
    }
    const uint32_t *us = samples.us;
    const double round_ms = NETWORKS * SECONDS_MEASURED * 1e3 / commits;
    qsort(samples.us, samples.count, sizeof samples.us[0], by_value);
    printf("{\"bench\": \"latency_wan_n10_crashed%u\", \"unit\": \"ms\", \"mean\": %.1f, "
           "\"median\": %.1f, \"p99\": %.1f, \"round\": %.1f, \"samples\": %u}\n",
           crashed, samples.sum / samples.count / 1e3, us[(size_t)(samples.count * 0.5)] / 1e3,
           us[(size_t)(samples.count * 0.99)] / 1e3, round_ms, samples.count);
}

/* Whether a node has all that its next vertex needs but that of `leader`. */
static bool waits_for(uint32_t node, uint32_t leader)
{
    const struct cr_core *core = sim->nodes[node].view->core;
    const uint32_t round = core->pacemaker.waiting_round;
    if (core->own.proposal != CR_PROPOSAL_NONE || round != core->own.proposed + 1) return false;
    if (sim->now_us < core->own.proposed_us + core->config.round_delay_us) return false;
    const struct cr_authors *present = &cr_dag_round(&core->dag, round - 1)->present;
    return !cr_authors_has(present, leader) && cr_authors_count(present) == NODES - 1;
}

static double waited_ms; /* when somebody was last seen to wait for the leader in question */

/* Runs until all others have `leader` suspended, or none has; -1: not within `seconds`. */
static double until_suspended(uint32_t leader, bool suspended, uint32_t seconds)
{
    const uint64_t from_us = sim->now_us;
    waited_ms = 0;
    while (sim->now_us < from_us + seconds * SECOND) {
        uint32_t differ = 0;
        cr_cluster_run_until(sim, sim->now_us + 1000);
        for (uint32_t i = 0; i < NODES; i++) {
            if (i == leader) continue;
            if (waits_for(i, leader)) waited_ms = (double)(sim->now_us - from_us) / 1e3;
            differ += cr_authors_has(&sim->nodes[i].stats.suspended_leaders, leader) != suspended;
        }
        if (differ == 0) return (double)(sim->now_us - from_us) / 1e3;
    }
    return -1;
}

static void measure_exclusion(bool wan, bool dies)
{
    const uint32_t leader = 3;
    start(7, wan);
    cr_cluster_run_until(sim, 5 * SECOND);
    const uint32_t before = commits_of(0);
    if (dies)
        cr_testing_stop(sim, leader);
    else
        slow = leader;
    const double out_ms = until_suspended(leader, true, 120);
    const uint32_t commits = commits_of(0) - before;
    cr_cluster_run_until(sim, sim->now_us + 5 * SECOND);
    if (dies)
        cr_testing_start(sim, leader);
    else
        slow = NODES;
    const double back_ms = until_suspended(leader, false, 120);
    printf("{\"bench\": \"leader_%s_%s\", \"unit\": \"ms\", \"until_suspended\": %.0f, "
           "\"commits\": %u, \"until_back\": %.0f}\n",
           dies ? "dies" : "slow", wan ? "wan" : "lan", out_ms, commits, back_ms);
    cr_testing_end(sim);
}

/* Over a wide network the worst of five leaders, one in each region. */
static void measure_lateness(bool wan, uint32_t ms)
{
    enum { SECONDS = 30 };
    double free_ms = 0, out_ms = 0, rate = 0, mean_ms = 0;
    for (uint32_t leader = 0; leader < (wan ? REGIONS : 1); leader++) {
        start(7, wan);
        cr_cluster_run_until(sim, 5 * SECOND);
        slow = leader;
        late_ms = ms;
        const double suspended_ms = until_suspended(leader, true, 10);
        if (waited_ms > free_ms) free_ms = waited_ms;
        sample_from(sim->now_us);
        const uint32_t before = commits_of(NODES - 1);
        cr_cluster_run_until(sim, sim->now_us + SECONDS * SECOND);
        if (samples.sum / samples.count / 1e3 > mean_ms) {
            out_ms = suspended_ms;
            rate = (commits_of(NODES - 1) - before) * 1.0 / SECONDS;
            mean_ms = samples.sum / samples.count / 1e3;
        }
        cr_testing_end(sim);
    }
    printf("{\"bench\": \"leader_late_%s\", \"late_ms\": %u, \"waited_for_ms\": %.0f, "
           "\"until_suspended_ms\": %.0f, \"commits_per_s\": %.1f, \"mean_ms\": %.1f}\n",
           wan ? "wan" : "lan", ms, free_ms, out_ms, rate, mean_ms);
}

/* latency_bench [fast | classic]: with a row, only the first line. */
int main(int argc, char **argv)
{
    static const uint32_t lateness_ms[2][8] = {{0, 5, 10, 15, 20, 40, 70, 100},
                                               {0, 40, 60, 80, 100, 150, 200, 300}};
    samples.us = malloc(SAMPLES_MAX * sizeof samples.us[0]);
    is_classic = argc > 1 && strcmp(argv[1], "classic") == 0;
    measure(0);
    if (argc > 1) return 0;
    measure(1);
    measure(3);
    for (uint32_t wan = 0; wan < 2; wan++) {
        measure_exclusion(wan, true);
        measure_exclusion(wan, false);
    }
    for (uint32_t wan = 0; wan < 2; wan++) {
        for (size_t i = 0; i < CR_COUNT_OF(lateness_ms[wan]); i++)
            measure_lateness(wan, lateness_ms[wan][i]);
    }
    free(samples.us);
    return 0;
}
