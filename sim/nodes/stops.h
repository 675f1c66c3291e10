/* SPDX-License-Identifier: Apache-2.0 */
/* stops.h: one of three validators stops cleanly under load and loses its data, which must need no
 * recovery (README.md). */
#ifndef CR_SIM_NODES_STOPS_H
#define CR_SIM_NODES_STOPS_H

enum { CR_STOPS_NETWORK = 13 }; /* for cr_sweep_prepare: three validators with whole logs */

void cr_stops_run(void);

#endif
