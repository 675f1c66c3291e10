/* SPDX-License-Identifier: Apache-2.0 */
/* programs.h: a change of the protocol, with old and new programs (docs/spec/upgrades.md 6.9).
 *
 * From `signal_ms` of the plan on, nodes signal the protocol after that of the genesis. An epoch
 * begins with it when a quorum does and, where the rules ask for that, the decider has chosen it.
 * The node of an entry `old-program` runs an older program until the entry ends:
 *   0  version 0.1.0, which reads no signals: it must halt where an epoch begins with protocol 2
 *   1  one that knows only the protocol of the genesis: it must end there, and lose nothing */
#ifndef CR_SIM_PROGRAMS_H
#define CR_SIM_PROGRAMS_H

#include "node.h"

/* The number of entries with version 0.1.0. Their nodes can begin an epoch differently from all
 * others. Other nodes refuse the vertices that they sign in it, and that is no error. */
uint32_t cr_programs_strays(const struct cr_sim *sim);

/* A process starts: selects its program. True: the process before had begun an epoch differently,
 * and has left that state. */
bool cr_programs_start(struct cr_sim_node *node);
/* The entry at this place ends: its node restarts with the new program. */
void cr_programs_upgrade(struct cr_sim *sim, uint32_t place);
/* Call it after an execution. True: an epoch has begun whose protocol this program does not know,
 * and the process ends. */
bool cr_programs_is_over(struct cr_sim_node *node);
/* An epoch begins. If version 0.1.0 begins it differently from all others, the node is marked as
 * `forked`. */
void cr_programs_begin_epoch(struct cr_sim_node *node);
/* Sends or renews the signal of this node, if that is due, and the decider's choice with it. */
void cr_programs_signal(struct cr_sim_node *node);
/* Whether the next protocol has begun, or the plan has no signals. */
bool cr_programs_have_upgraded(const struct cr_sim *sim);

#endif
