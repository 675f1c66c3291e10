/* SPDX-License-Identifier: Apache-2.0 */
/* downgrade.h: converts the state of a stopped node for version 0.4.0
 * (docs/releases/0.4.0.md#converting-the-state). */
#ifndef CR_REPAIR_DOWNGRADE_H
#define CR_REPAIR_DOWNGRADE_H

#include "repair/repair.h"

/* Fails the job if the node has no state that version 0.4.0 could use. */
void cr_downgrade_plan(struct cr_repair *repair);
/* Fails the job if cr_downgrade_apply would refuse the state. It changes no file. */
void cr_downgrade_try(const struct cr_repair *repair);
void cr_downgrade_apply(const struct cr_repair *repair);

#endif
