/* SPDX-License-Identifier: Apache-2.0 */
/* twins.h: several processes with one key (the faults `twin`, `old-twin` and `double`).
 *
 * A twin is another process of a liar: an unmodified core that does not know the first one. It runs
 * while its plan entry is active, and begins with a copy of the log, or with an old copy. Each peer
 * is connected to one process of that key at a time, and the plan changes this assignment
 * repeatedly. Faults and other lies of the node apply to all its processes.
 *
 * The double of a correct node is a twin that does not lie. It was started by mistake on a copy of
 * the folder, recognises the guard as a copy, and asks the peers before it signs. It must find the
 * first process and end without a signature (check.h). At any time at most F peers are connected to
 * it, in turn, so that the others always hear the first process, as docs/spec/signing.md 4.8
 * requires.
 *
 * Every process has a place in sim->nodes: validators have their own index, and twins follow after
 * them.
 */
#ifndef CR_SIM_TWINS_H
#define CR_SIM_TWINS_H

#include "base/base.h"

struct cr_sim;
struct cr_sim_node;

enum { CR_SIM_TWINS_MAX = 7 }; /* a fork of fifteen nodes takes so many (plan.c) */

/* Creates the twins that the plan may start. Call it when the nodes of all validators exist. */
void cr_twins_init(struct cr_sim *sim);
/* The process of `node` that `peer` is connected to, or would be. */
struct cr_sim_node *cr_twins_of(struct cr_sim *sim, uint32_t node, uint32_t peer);
/* Whether `peer` connects to this process and not to another one with the same key. */
bool cr_twins_is_heard(const struct cr_sim_node *node, uint32_t peer);
bool cr_twins_is_wanted(const struct cr_sim_node *node); /* by the plan, now */

/* The entry at this place of the plan has begun: copies the log for its twin. cr_faults_apply
 * starts the process. */
void cr_twins_prepare(struct cr_sim *sim, uint32_t place);
/* Assigns the peers to the processes, for the `times`-th time: at first the group to the twin,
 * later at random. Peers of a double take turns. */
void cr_twins_deal(struct cr_sim *sim, uint32_t place, uint32_t times);
/* The entry is over: all peers connect to the first process again. */
void cr_twins_end(struct cr_sim *sim, uint32_t place);
/* Whether this is the second process of a correct node. */
bool cr_twins_is_double(const struct cr_sim_node *node);

#endif
