/* SPDX-License-Identifier: Apache-2.0 */
/* service.h: what must hold while at most F validators fail (L6 and L7 of
 * docs/internals/simulator.md#liveness): commits go on at the others, and a transaction at any
 * ready node soon becomes final. The limits are made for the rhythm of profile lan, and are checked
 * every 10 ms after the first half second.
 *
 * A node is ready while it runs, reaches a quorum, is not catching up and may sign. A lagging node
 * is exempt only if its syncs take more than 40 ms.
 */
#ifndef CR_SIM_SERVICE_H
#define CR_SIM_SERVICE_H

#include "plan.h"

struct cr_sim;
struct cr_sim_node;

enum {
    CR_SERVICE_FROM_US = 500 * 1000, /* all nodes are connected by then */
    CR_SERVICE_STEP_US = 10 * 1000,
};

struct cr_sim_service {
    uint32_t failing; /* bit mask: nodes that the plan stops, cuts off or lets lie */
    uint64_t commit_index[CR_SIM_NODES_MAX], committed_us[CR_SIM_NODES_MAX];
    uint64_t unready_us[CR_SIM_NODES_MAX]; /* when a node was last seen not ready */
};

void cr_sim_service_init(struct cr_sim_service *service, const struct cr_sim *sim);
/* Call it every CR_SERVICE_STEP_US. */
void cr_sim_service_check(struct cr_sim_service *service, const struct cr_sim *sim);
/* Scenario `pauses`: judges the time since the node's last commit. */
void cr_sim_service_on_commit(struct cr_sim_node *node);

#endif
