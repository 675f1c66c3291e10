/* SPDX-License-Identifier: Apache-2.0 */
/* callers.h: the clients of a plan with `calls`. They deploy puppets and call them with random
 * scripts, until the faults end. The traces of the first execution of each commit must rebuild the
 * records and balances of all contracts in its state; all other nodes must have that state root. */
#ifndef CR_SIM_CALLERS_H
#define CR_SIM_CALLERS_H

#include "clients.h"
#include "executor.h"

struct cr_sim_callers {
    struct cr_runner *runner; /* of the nodes with even numbers; NULL: the plan has no calls */
    struct rebuilt *rebuilt;
    bool has_news; /* since the last comparison */
    uint32_t sent;
    uint64_t contracts, actions, refusals;
};

void cr_callers_init(struct cr_sim *sim);
/* Some nodes share a runner with a warm cache. The others get a new one at each start. */
struct cr_runner *cr_callers_runner(const struct cr_sim *sim, uint32_t node,
                                    struct cr_arena *arena);
void cr_callers_schedule(struct cr_sim *sim);
void cr_callers_send(struct cr_sim *sim, uint32_t node);
/* Call them with the first execution of a transaction, and of a commit. */
void cr_callers_on_result(struct cr_sim *sim, const struct cr_ledger_tx_result *result);
void cr_callers_check(const struct cr_sim_executor *executor);

#endif
