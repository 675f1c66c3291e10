/* SPDX-License-Identifier: Apache-2.0 */
/* strategies.h: the scenario `gain`: liars with a tenth to a third of the stake try to get more
 * than their share of leader slots and rewards (checks/gain.h). They sign nothing that is
 * evidence, and there are no other faults. */
#ifndef CR_SIM_STRATEGIES_H
#define CR_SIM_STRATEGIES_H

#include "plan.h"

enum cr_strategy {
    CR_STRATEGY_SPLIT,   /* all nodes but three share the stake of the liars, and serve well */
    CR_STRATEGY_ON_OFF,  /* they serve for a while, then not at all, by turns */
    CR_STRATEGY_RELAPSE, /* they serve well only while they may not lead */
    CR_STRATEGY_CENSOR,  /* they do not reference some correct nodes */
    CR_STRATEGY_COLLUDE, /* they also keep their vertices from these, which then miss votes */
    CR_STRATEGY_DELAY,   /* or send them so late that these nodes wait, and are late themselves */
};
enum { CR_STRATEGIES = CR_STRATEGY_DELAY + 1 };

enum cr_strategy cr_strategy_of(uint64_t seed);
const char *cr_strategy_name(enum cr_strategy strategy);
/* Sets the liars, the epochs and the faults of a plan. */
void cr_strategy_plan(struct cr_plan *plan);
/* The stakes of the genesis, by node. */
void cr_strategy_stakes(const struct cr_plan *plan, uint64_t *stakes);

#endif
