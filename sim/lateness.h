/* SPDX-License-Identifier: Apache-2.0 */
/* lateness.h: F validators that send their vertices late on purpose, and how much that slows
 * down the others. For waits_test.c and for bench/lateness_search.c, which searches for the
 * worst timing. */
#ifndef CR_SIM_LATENESS_H
#define CR_SIM_LATENESS_H

#include <string.h>

#include "testing.h"

/* The last F of `nodes` are late for `late` of every `period` rounds, each one `stagger` rounds
 * after the one before it, by late_us[0] and late_us[1] in turn; for `victims` correct validators,
 * which are the next ones in every round if `moving`. After `busy` rounds they behave well for
 * `rest` rounds.
 *
 * Besides, they send nothing at all to `ignored` correct validators, and to the others only every
 * `burst_us`. They stand still for `pause_us` after each `awake_us`. 0 turns each of these off. */
struct timing {
    uint32_t late_us[2];
    uint32_t late, period, stagger;
    uint32_t victims, moving;
    uint32_t busy, rest;
    uint32_t ignored, burst_us;
    uint32_t pause_us, awake_us;
};

/* The worst values among the correct nodes. */
struct speed {
    uint64_t commits_per_minute;
    uint64_t pause_us; /* the longest time without a commit */
};

static uint32_t liars;
static struct timing timing;
static uint64_t committed_us[CR_SIM_NODES_MAX], longest_pause_us;

static bool is_late(uint32_t correct, uint32_t liar, uint32_t to, uint32_t round)
{
    if (timing.rest > 0 && round % (timing.busy + timing.rest) >= timing.busy) return false;
    if ((round + liar * timing.stagger) % timing.period >= timing.late) return false;
    const uint32_t first = timing.moving ? round * timing.victims : 0;
    return to < correct && (to + correct - first % correct) % correct < timing.victims;
}

static uint64_t late_by_timing(struct cr_sim *sim, uint32_t from, uint32_t to,
                               struct cr_frame *frame)
{
    const uint32_t correct = sim->nodes_count - liars;
    if (from < correct || to >= correct) return 0;
    if (to < timing.ignored) return UINT32_MAX;
    const uint64_t held_us =
        timing.burst_us > 0 ? timing.burst_us - sim->now_us % timing.burst_us : 0;
    const struct cr_header *vertex = cr_testing_vertex(sim, frame);
    if (vertex == NULL || !is_late(correct, from, to, vertex->round)) return held_us;
    return held_us + timing.late_us[vertex->round / timing.period % 2];
}

static void end_pause(const struct cr_sim_node *node, const struct cr_effect *commit)
{
    const struct cr_sim *sim = node->sim;
    (void)commit;
    if (node->self >= sim->nodes_count - liars) return;
    longest_pause_us = cr_max(longest_pause_us, sim->now_us - committed_us[node->self]);
    committed_us[node->self] = sim->now_us;
}

static void run_with_pauses(struct cr_sim *sim, uint64_t until_us)
{
    while (timing.pause_us > 0 && sim->now_us + timing.awake_us < until_us) {
        cr_cluster_run_until(sim, sim->now_us + timing.awake_us);
        cr_testing_run_without(sim, sim->nodes_count - liars,
                               cr_min(sim->now_us + timing.pause_us, until_us));
    }
    cr_cluster_run_until(sim, until_us);
}

/* The first rounds do not count. */
static struct speed measure_speed(uint32_t count, bool wide, const struct timing *when)
{
    static const struct cr_sim_hooks hooks = {.late_us = late_by_timing, .on_commit = end_pause};
    const uint64_t from_us = wide ? 10000000 : 2000000, took_us = wide ? 50000000 : 3000000;
    uint64_t before[CR_SIM_NODES_MAX] = {0}, least = UINT64_MAX;
    liars = (count - 1) / 3;
    timing = *when;
    memset(committed_us, 0, sizeof committed_us);
    struct cr_sim *sim =
        cr_testing_begin(count, 1, wide ? &cr_testing_wan : &cr_testing_lan, &hooks);
    cr_testing_start_all(sim);
    run_with_pauses(sim, from_us);
    for (uint32_t i = 0; i < count - liars; i++)
        before[i] = sim->nodes[i].commit_index;
    longest_pause_us = 0;
    run_with_pauses(sim, from_us + took_us);
    for (uint32_t i = 0; i < count - liars; i++) {
        least = cr_min(least, sim->nodes[i].commit_index - before[i]);
        end_pause(&sim->nodes[i], NULL);
    }
    cr_testing_end(sim);
    return (struct speed){least * 60000000 / took_us, longest_pause_us};
}

#endif
