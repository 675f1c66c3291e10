/* SPDX-License-Identifier: Apache-2.0 */
/* monitor.h: what the main loop measures for /metrics, besides the statistics of its parts. */
#ifndef CR_NODE_METRICS_MONITOR_H
#define CR_NODE_METRICS_MONITOR_H

#include "api/api.h"
#include "node/metrics/meter.h"

struct cr_node;

struct cr_measures {
    struct cr_meter meter;
    struct cr_histogram commit_us; /* from the proposal of an own vertex to its commit */
    struct cr_histogram signer_us; /* from the request for a vertex to its signature */
    uint64_t proposals_open, round_delay_us;
    struct cr_node_dag dag;
};

struct cr_monitor {
    struct cr_measures measures;
    struct cr_economy_sample sample; /* scratch */
    struct cr_core_stats ended;      /* the counters of the cores of past epochs */
    uint64_t sampled_us, sampled_index;
    uint64_t step_began_us;
    struct cr_proposed {
        uint32_t round;
        uint64_t us;
    } proposed[CR_ROUND_WINDOW]; /* own vertices of this epoch, by round */
};

void cr_monitor_on_vertex(struct cr_monitor *monitor, const struct cr_ref *vertex,
                          const struct cr_authors *parents);
void cr_monitor_on_conflict(struct cr_monitor *monitor, const struct cr_ref *vertex);
void cr_monitor_add_counters(struct cr_core_stats *sum, const struct cr_core_stats *more);
void cr_monitor_before_step(struct cr_node *node);
void cr_monitor_after_step(void *context, const struct cr_event *event,
                           const struct cr_effects *effects);
/* Brings `measures` up to date. The first call follows the recovery, so that the counters leave out
 * the commits that it has replayed. */
void cr_monitor_update(struct cr_node *node);

#endif
