/* SPDX-License-Identifier: Apache-2.0 */
/* holes.h: several holes among the newest records of a log, which peers must fill without an
 * operator. */
#ifndef CR_SIM_NODES_HOLES_H
#define CR_SIM_NODES_HOLES_H

#include <stdint.h>

/* A number for cr_sweep_prepare: three or four validators with whole logs. */
uint64_t cr_holes_network(uint64_t number);
void cr_holes_run(void);

#endif
