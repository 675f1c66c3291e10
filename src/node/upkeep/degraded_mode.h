/* SPDX-License-Identifier: Apache-2.0 */
/* degraded_mode.h: measures the load of the node, renews its degraded level, and puts the effects
 * in place (docs/reference/degraded.md). Main loop, except for the atomic members. */
#ifndef CR_NODE_UPKEEP_DEGRADED_MODE_H
#define CR_NODE_UPKEEP_DEGRADED_MODE_H

#include <stdatomic.h>

#include "api/api.h"
#include "base/histogram.h"
#include "core/core.h"
#include "peer/inflow.h"

struct cr_node;

#define CR_LAGGING_TEXT "its vertices come too late"

struct cr_degraded_mode {
    struct cr_inflow inflow;
    /* The figures of the causes. */
    uint64_t mempool_percent, signatures_us, finality_us;
    uint64_t sync_p99_us; /* the lower one of the last two seconds with syncs */
    uint64_t last_p99_us;
    uint64_t disk_hung_us; /* for which records have waited without any sync */
    uint64_t disk_moved_us, disk_syncs;
    uint64_t syncs_before_us;
    struct cr_histogram syncs_before; /* all up to that time */
    struct cr_node_degraded shown;
    struct cr_cause_told { /* to the log */
        bool active;
        struct cr_authors seats;
        uint64_t us;
    } told[CR_CAUSES];

    /* For the threads of the API; relaxed. */
    _Atomic bool read_only;
    _Atomic uint64_t window_bytes, refused_total; /* of peer/inflow.h */
};

void cr_degraded_mode_update(struct cr_node *node, const struct cr_core_stats *core);
/* The same while a snapshot is fetched, when there is no core. */
void cr_degraded_mode_without_core(struct cr_node *node, const char *text);
/* degraded_text.c: a sentence about a cause that holds now. */
void cr_degraded_describe(const struct cr_node *node, const struct cr_core_stats *core,
                          enum cr_cause cause, char *out, size_t out_bytes);

#endif
