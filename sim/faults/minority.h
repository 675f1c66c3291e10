/* SPDX-License-Identifier: Apache-2.0 */
/* minority.h: the plans of scenario `minority`. F validators send selectively, lose links, pause,
 * restart or have very slow disks. The others have disks of equal or unequal speed and no other
 * fault, so the chain must serve its clients all the time (checks/service.h). */
#ifndef CR_SIM_MINORITY_H
#define CR_SIM_MINORITY_H

#include "plan.h"

/* Replaces the setup by the rhythm of profile lan, and adds the faults. */
void cr_minority_plan(struct cr_plan *plan);

#endif
