/* SPDX-License-Identifier: Apache-2.0 */
/* absences.h: nodes that go down and stay down after all other faults have ended (`absent` in the
 * plan). No change of the committee may stop the chain meanwhile.
 *
 * Such a node goes down where an epoch begins, if all that are down then hold at most F of that
 * epoch and of the one before. So the chain runs, and the end of the epoch can know who is down. A
 * node that goes down in the last rounds of an epoch is not known to be, and may get more votes. */
#ifndef CR_SIM_ABSENCES_H
#define CR_SIM_ABSENCES_H

#include "node.h"

/* An epoch begins at this node, which may go down. */
void cr_absences_begin_epoch(struct cr_sim_node *node);
/* Call it when the other faults are over. Fails the run unless the chain goes on for some epochs
 * without the absent nodes; then starts them. */
void cr_absences_outlast(struct cr_sim *sim);

#endif
