/* SPDX-License-Identifier: Apache-2.0 */
/* trace.h: prints one fixed-width line for every event of a node (legend:
 * docs/internals/simulator.md), and computes a hash of all lines. Equal runs have equal hashes with
 * any compiler. */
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
