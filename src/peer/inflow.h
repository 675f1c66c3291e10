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
enum { CR_INFLOW_SMALL_BYTES = 8 * 1024 }; /* a signature of any algorithm, and some operations */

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

/* A small transaction that is the only one of its account gets more room, so that a flood from a
 * few accounts does not keep it out. */
static inline bool cr_inflow_admits(uint64_t window_bytes, uint64_t waiting_bytes,
                                    uint32_t tx_bytes, bool is_first)
{
    const uint64_t reserve_bytes =
        is_first && tx_bytes <= CR_INFLOW_SMALL_BYTES ? window_bytes / 2 : 0;
    return window_bytes == 0 || waiting_bytes < window_bytes + reserve_bytes;
}

/* Whether a refusal shows overload, by what waits after the valid rest of its request was taken.
 * Otherwise a large request with wrong signatures would keep the window in place. */
static inline bool cr_inflow_is_crowded(uint64_t window_bytes, uint64_t waiting_bytes)
{
    return waiting_bytes >= window_bytes / 2;
}

#endif
