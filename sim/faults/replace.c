/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/replace.h"

#include "cluster.h"
#include "faults/fault_coverage.h"

/* The ways in which a node comes back; what a plan counts. */
enum way { EMPTY_DISK, OLD_COPY, NO_LOG, RESTART, WAYS };

/* As src/node/metrics/status.c has it. A node without stake does not sign, but has to know whether
 * it could. */
static bool is_ready(const struct cr_sim_node *node, uint64_t epoch)
{
    const struct cr_core_stats *stats = &node->stats;
    if (!node->alive || node->config.epoch.number != epoch || stats->syncing) return false;
    if (!cr_sim_node_knows(node, node->self)) return true; /* never added */
    const bool signs = node->view->sent || !cr_sim_node_is_member(node);
    return signs && !stats->probe.open && !stats->probe.listening;
}

static bool all_are_ready(const struct cr_sim *sim)
{
    uint64_t epoch = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const uint64_t number = sim->nodes[i].config.epoch.number;
        if (number > epoch) epoch = number;
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (!is_ready(&sim->nodes[i], epoch)) return false;
    }
    return true;
}

static void change_disk(struct cr_sim_node *node, enum way way, struct cr_prng *prng)
{
    struct cr_sim_disk *disk = &node->disk;
    switch (way) {
    case EMPTY_DISK: cr_sim_disk_forget(disk); return;
    case OLD_COPY:
        cr_sim_disk_restore_guard(disk, &(struct cr_guard_record){0}, true);
        cr_sim_disk_restore(disk, (uint32_t)cr_prng_below(prng, disk->count + 1));
        return;
    case NO_LOG: cr_sim_disk_wipe(disk); return;
    case RESTART:
    case WAYS: return;
    }
    CR_UNREACHABLE();
}

void cr_replace_next(struct cr_sim *sim, const struct cr_plan_entry *entry, uint32_t times)
{
    struct cr_prng prng =
        cr_prng_stream(sim->seed, CR_PURPOSE_RESET, (uint64_t)entry->number << 32 | times);
    struct cr_sim_node *node = &sim->nodes[cr_prng_below(&prng, sim->nodes_count)];
    const enum way way = (enum way)cr_prng_below(&prng, WAYS);
    const uint64_t away_us = 1000 * (1 + cr_prng_below(&prng, entry->value * UINT64_C(20)));
    if (!all_are_ready(sim) || !cr_sim_node_knows(node, node->self)) return;
    cr_trace_note(sim, node->self, "disk replaced, in way", way);
    cr_act(CR_FAULT_REPLACE, way);
    cr_sim_node_crash(node, false);
    change_disk(node, way, &prng);
    node->down_until_us = sim->now_us + away_us;
    if (node->down_until_us > sim->plan.faults_until_us)
        node->down_until_us = sim->plan.faults_until_us;
    cr_heap_push(&sim->heap, (struct cr_happening){.at_us = node->down_until_us,
                                                   .kind = CR_HAPPENING_BOOT,
                                                   .node = node->place});
}
