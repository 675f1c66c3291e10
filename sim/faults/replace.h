/* SPDX-License-Identifier: Apache-2.0 */
/* replace.h: an operator who replaces the disks of random nodes, one at a time, as in
 * docs/guides/incidents.md: the next one only when all nodes are ready. Whatever changes of stake
 * happen meanwhile, every node must be able to sign again. */
#ifndef CR_SIM_REPLACE_H
#define CR_SIM_REPLACE_H

#include "plan.h"

struct cr_sim;

/* If all nodes are ready, replaces the disk of one or restarts it. `times`: number of the call. */
void cr_replace_next(struct cr_sim *sim, const struct cr_plan_entry *entry, uint32_t times);

#endif
