/* SPDX-License-Identifier: Apache-2.0 */
/* heartbeats.h: feeds the failure detector and the degraded level of a node. Heartbeats are no
 * frames: they follow from the state of links and processes. */
#ifndef CR_SIM_HEARTBEATS_H
#define CR_SIM_HEARTBEATS_H

#include "plan.h"

struct cr_sim;
struct cr_sim_node;

/* Call it before each run of the host. */
void cr_heartbeats_run(struct cr_sim_node *node);
/* At the end of the scenario `suspicions`: no more heartbeats are lost, and every correct node has
 * to reach level 0. Whether all have; fails when that is overdue. */
bool cr_heartbeats_have_recovered(struct cr_sim *sim);

#endif
