/* SPDX-License-Identifier: Apache-2.0 */
/* sweep.h: the sweep of damage (README.md). Consecutive seeds share one
 * prepared network, which each of them damages in a copy of the process. */
#ifndef CR_SIM_NODES_SWEEP_H
#define CR_SIM_NODES_SWEEP_H

#include "world.h"

enum { CR_SWEEP_SEEDS_PER_NETWORK = 20 };

/* Before the first fork: makes the table in which all processes count. */
void cr_sweep_init(void);
void cr_sweep_prepare(uint64_t number);
void cr_sweep_run(void);
void cr_sweep_print(void);

#endif
