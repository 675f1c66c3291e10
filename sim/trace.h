/* SPDX-License-Identifier: Apache-2.0 */
/* trace.h: prints one fixed-width line for every event of a node, and computes a hash of all lines.
 * Equal runs have equal hashes with any compiler. Without some spaces, a line reads:
 *
 *   0.084211  2  2 vertex  <0  v0@4 5f1c9a02  S P  r3  c4  g0  k1  m0  s0
 *
 *   0.084211  the virtual time in seconds
 *   2         the node, printed in the column of its number, so that one node is easy to follow
 *   vertex    the event. `head` and `log` (`log+`: committed) restore the core after a start, and
 *             `forged` is a range that contradicts itself
 *   <0        the peer that sent it
 *   v0@4 ...  details; a vertex is vAUTHOR@ROUND and the first bytes of its digest
 *   S P       the effects in order, with repetitions counted (d12): P propose, S store,
 *             B broadcast, s send, t status, f fetch, y sync, C commit, d drop, q requeue,
 *             E evidence, H halt, g give, F forged
 *   r3 c4     the newest durable own round; the highest round whose previous round has a quorum
 *   g0 k1     the horizon; the last commit
 *   m0 s0     missing vertices; suspended vertices
 *
 * A line with ------- says that a plan entry begins or ends, or that a node stops or starts.
 */
#ifndef CR_SIM_TRACE_H
#define CR_SIM_TRACE_H

#include "node.h"

struct cr_sim_trace {
    bool print;
    uint64_t from_us; /* nothing is printed before */
    uint64_t hash;
    uint64_t lines;
};

/* Call it after a step and before its effects are performed. */
void cr_trace_step(struct cr_sim_node *node, const struct cr_event *event,
                   const struct cr_effects *ordered);
/* Anything that is not an event of a core: a fault begins, a node crashes. */
void cr_trace_note(struct cr_sim *sim, uint32_t node, const char *what, uint64_t value);
/* A run has succeeded: adds the final state of all cores. */
void cr_trace_end(struct cr_sim *sim);

#endif
