/* SPDX-License-Identifier: Apache-2.0 */
/* inflow.h: how much a node takes from clients, so that overload ends in refusals and not in long
 * queues (docs/reference/degraded.md).
 *
 * By Little's law, finality takes the bytes that wait, divided by the bytes that become final in a
 * second. So once a transaction is late, only as much may wait as becomes final in the target time.
 * This window grows by itself while finality is quicker than the target. */
#ifndef CR_PEER_INFLOW_H
#define CR_PEER_INFLOW_H

#include "base/base.h"

/* So that a stall, which makes nothing final, refuses no light load. */
enum { CR_INFLOW_WINDOW_BYTES_MIN = 512 * 1024 };

/* Zeroed, it has no limit. */
struct cr_inflow {
    uint64_t window_bytes; /* 0: no limit */
    uint64_t bytes_per_s;  /* that became final, over about a second */
    uint64_t needed_us;    /* when a transaction was last late or refused */
    uint64_t refused_us;   /* when one was last refused; 0: never */
    uint64_t updated_us, final_bytes_total, refused_total;
};

struct cr_inflow_figures {
    uint64_t target_us;
    uint64_t oldest_us; /* how long the oldest transaction has waited */
    uint64_t final_bytes_total, refused_total;
};

/* Call it about ten times a second. */
void cr_inflow_update(struct cr_inflow *inflow, const struct cr_inflow_figures *figures,
                      uint64_t now_us);

/* An account that has nothing waiting gets more room, so that a flood of others does not keep it
 * out. */
static inline bool cr_inflow_admits(uint64_t window_bytes, uint64_t waiting_bytes, bool is_first)
{
    return window_bytes == 0 || waiting_bytes < window_bytes + (is_first ? window_bytes / 2 : 0);
}

#endif
