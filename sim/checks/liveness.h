/* SPDX-License-Identifier: Apache-2.0 */
/* liveness.h: what must become true after the faults (L1 to L5 of
 * docs/internals/simulator.md#liveness).
 *
 * First everything that nodes have accepted becomes final, and the nodes are at most a few commits
 * apart. One second later the calm second begins. Transactions sent in it must soon be final, every
 * core must leave its emergency modes within ten seconds, and no node may do more work than the
 * rounds need.
 *
 * While a lie continues, L4 and L5 do not apply, and L1 allows 100 waits and at least ten seconds,
 * because some vertices are then requested only every two seconds. L1 also allows ten seconds while
 * a node that has lost its guard does not sign yet. Runs of less than two seconds end with L2.
 */
#ifndef CR_SIM_LIVENESS_H
#define CR_SIM_LIVENESS_H

#include "base/base.h"

struct cr_sim;

struct cr_calm {
    uint64_t begin_us;
    uint32_t seats;         /* at its beginning; 0: it has not begun */
    uint64_t silent_us;     /* last time a node with a lost guard could not sign, or begin_us */
    uint64_t steps, rounds; /* of correct nodes, before the beginning */
};

/* L2, L3: whether every transaction that a node has accepted is final and the nodes are close
 * together. `why`: prints what is missing. */
bool cr_liveness_is_back(struct cr_sim *sim, bool why);
/* Whether a run is long enough to have a calm second. */
bool cr_liveness_has_calm(const struct cr_sim *sim);
/* Sends a transaction to every node. */
void cr_liveness_begin_calm(struct cr_sim *sim);
/* L1: whether the transactions of the calm second still have time to become final. */
bool cr_liveness_may_wait(struct cr_sim *sim);
/* Whether no correct core is in an emergency mode, or the time to leave it is over. */
bool cr_liveness_is_calm(const struct cr_sim *sim);
/* L4, L5. */
void cr_liveness_end_calm(struct cr_sim *sim);

#endif
