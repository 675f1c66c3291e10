/* SPDX-License-Identifier: Apache-2.0 */
/* operator.h: the course of a run. In each step one node loses data, while any node may crash and
 * one provider may lie. Then all must become ready, and have their history again. */
#ifndef CR_SIM_NODES_OPERATOR_H
#define CR_SIM_NODES_OPERATOR_H

#include "world.h"

void cr_operator_run(uint32_t steps);

#endif
