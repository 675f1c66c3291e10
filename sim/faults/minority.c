/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/minority.h"

#include "checks/service.h"

enum { STOPS_MAX = 16 }; /* of one node, so that those of F nodes fit into a plan */

enum failure { SELECTIVE, BROKEN_LINKS, RESTARTS, SLOW_DISK, VERY_SLOW_DISK, FAILURES };

static uint32_t draw_us(struct cr_prng *prng, uint32_t least_ms, uint32_t most_ms)
{
    return 1000 * (least_ms + (uint32_t)cr_prng_below(prng, most_ms - least_ms + 1));
}

static struct cr_plan_entry *add_lasting(struct cr_plan *plan, enum cr_fault fault, uint32_t node,
                                         uint32_t group)
{
    const uint64_t until_us = plan->faults_until_us;
    return cr_plan_add(plan, fault, node, group, cr_min(CR_SERVICE_FROM_US, until_us / 2),
                       until_us);
}

/* Some stops are shorter than a gc depth of rounds, and some are longer. */
static void add_stops(struct cr_plan *plan, struct cr_prng *prng, enum cr_fault fault,
                      uint32_t node)
{
    uint64_t from_us = CR_SERVICE_FROM_US;
    for (uint32_t i = 0; i < STOPS_MAX; i++) {
        const uint64_t to_us = from_us + draw_us(prng, 20, 1000);
        if (to_us >= plan->faults_until_us) return;
        cr_plan_add(plan, fault, node, 1, from_us, to_us);
        from_us = to_us + draw_us(prng, 100, fault == CR_FAULT_CRASH ? 4000 : 1000);
    }
}

/* `listener`: the correct node that it still reaches. */
static void add_failure(struct cr_plan *plan, struct cr_prng *prng, uint32_t node,
                        uint32_t listener)
{
    static const enum cr_fault lies[] = {CR_FAULT_MUTE, CR_FAULT_WITHHOLD, CR_FAULT_ONE_LISTENER};
    const uint32_t victims = ((1u << plan->nodes_count) - 1) & ~(1u << node | 1u << listener);
    switch ((enum failure)cr_prng_below(prng, FAILURES)) {
    case SELECTIVE:
        plan->setup.liars |= 1u << node;
        add_lasting(plan, lies[cr_prng_below(prng, CR_COUNT_OF(lies))], node, victims);
        add_stops(plan, prng, CR_FAULT_PAUSE, node);
        return;
    case BROKEN_LINKS:
        add_lasting(plan, CR_FAULT_BRIDGE, listener, 1u << node);
        add_stops(plan, prng, CR_FAULT_PAUSE, node);
        return;
    case RESTARTS: add_stops(plan, prng, CR_FAULT_CRASH, node); return;
    case SLOW_DISK: add_lasting(plan, CR_FAULT_DISK, node, 1)->value = draw_us(prng, 5, 30); return;
    case VERY_SLOW_DISK:
        add_lasting(plan, CR_FAULT_DISK, node, 1)->value = draw_us(prng, 30, 200);
        return;
    case FAILURES: break;
    }
    CR_UNREACHABLE();
}

void cr_minority_plan(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SWARM, 20);
    const uint32_t correct = plan->nodes_count - (plan->nodes_count - 1) / 3;
    plan->setup = (struct cr_sim_setup){.equal_stakes = 1,
                                        .gc_depth = CR_GC_DEPTH,
                                        .round_delay_us = 4000,
                                        .idle_delay_us = 4000,
                                        .round_timeout_us = 38000,
                                        .checkpoint_commits = 256,
                                        .payload_bytes_max = 64 * 1024,
                                        .txs_count = plan->setup.txs_count};
    const bool are_slow = cr_prng_next(&prng) & 1, are_equal = cr_prng_next(&prng) & 1;
    const uint32_t equal_us = draw_us(&prng, 5, 10);
    for (uint32_t i = 0; are_slow && i < plan->nodes_count; i++)
        add_lasting(plan, CR_FAULT_DISK, i, 1)->value =
            are_equal ? equal_us : draw_us(&prng, 1, 10);
    for (uint32_t i = correct; i < plan->nodes_count; i++)
        add_failure(plan, &prng, i, (uint32_t)cr_prng_below(&prng, correct));
}
