/* SPDX-License-Identifier: Apache-2.0 */
/* degraded.h: how well this node can serve, as one of five levels with its causes
 * (docs/reference/degraded.md). Local: no validator relies on another one's level. */
#ifndef CR_PEER_DEGRADED_H
#define CR_PEER_DEGRADED_H

#include "base/base.h"

enum cr_degraded {
    CR_DEGRADED_NORMAL = 0,
    CR_DEGRADED_STRAINED,
    CR_DEGRADED_IMPAIRED,
    CR_DEGRADED_READ_ONLY,
    CR_DEGRADED_HALTED,
};

/* The worst first. */
enum cr_cause {
    CR_CAUSE_HALTED = 0,
    CR_CAUSE_KEY_ELSEWHERE,
    CR_CAUSE_DISK_FULL,
    CR_CAUSE_NO_QUORUM,
    CR_CAUSE_NO_COMMITS,
    CR_CAUSE_UNREACHABLE,
    CR_CAUSE_NO_VERTICES,
    CR_CAUSE_CATCHING_UP,
    CR_CAUSE_LAGGING,
    CR_CAUSE_OVERLOADED,
    CR_CAUSE_SLOW_FINALITY,
    CR_CAUSE_DISK_SHORT,
    CR_CAUSE_SLOW_DISK,
    CR_CAUSE_SIGNATURES,
    CR_CAUSE_MEMPOOL,
};
enum { CR_CAUSES = CR_CAUSE_MEMPOOL + 1 };

/* Where the figure of a cause is. NEAR its limit, a cause neither begins nor ends. */
enum cr_reading { CR_READING_FINE = 0, CR_READING_NEAR, CR_READING_OVER };

static inline enum cr_reading cr_reading_of(uint64_t figure, uint64_t limit)
{
    return figure > limit        ? CR_READING_OVER
           : figure >= limit / 2 ? CR_READING_NEAR
                                 : CR_READING_FINE;
}

static inline enum cr_reading cr_reading_if(bool is_over)
{
    return is_over ? CR_READING_OVER : CR_READING_FINE;
}

/* Zeroed, it is level 0. */
struct cr_degraded_state {
    enum cr_degraded level;
    uint64_t since_us; /* of the level; 0: it has never changed */
    struct cr_cause_state {
        bool active;
        uint64_t over_us;  /* since when it is over its limit; 0: it is not */
        uint64_t ended_us; /* when it last ended; 0: not since level 0 */
    } causes[CR_CAUSES];
    struct {
        uint64_t left_us;  /* when the node last went below this level */
        uint32_t relapses; /* each doubles the time until it does so again */
    } levels[CR_DEGRADED_READ_ONLY];
};

/* Call it about twice a second or more often. `now_us` > 0. */
void cr_degraded_update(struct cr_degraded_state *state, const enum cr_reading readings[CR_CAUSES],
                        uint64_t now_us);
/* Whether the node is short of processor or disk time, so that work in the background should give
 * way. A missing validator is no reason: it may be the one that needs a snapshot. */
bool cr_degraded_is_loaded(const struct cr_degraded_state *state);

const char *cr_degraded_name(enum cr_degraded level);
const char *cr_cause_name(uint32_t cause);
enum cr_degraded cr_cause_level(uint32_t cause);

#endif
