/* SPDX-License-Identifier: Apache-2.0 */
/* counter.h: clients that increase one record with conditional writes, if the plan has `counters`.
 *
 * Each reads the record at some node, whose state may be old, and sends a check of its version and
 * a put of the next number. After `check-failed` it reads again. A record has one owner, so all
 * share one account. They begin with protocol 2, and stop when the faults end. */
#ifndef CR_SIM_COUNTER_H
#define CR_SIM_COUNTER_H

#include "clients.h"
#include "executor.h"
#include "plan.h"

enum { CR_SIM_COUNTER_TXS_MAX = 1000 }; /* of all these clients in a run */

struct cr_sim_counter {
    uint64_t read[CR_SIM_COUNTERS_MAX]; /* by client: the number that it wants to increase */
    uint32_t sent, successes, refusals;
    uint64_t last_success; /* a commit index */
};

void cr_counter_schedule(struct cr_sim *sim);
/* The client reads at this node, and sends to it. */
void cr_counter_attempt(struct cr_sim *sim, uint32_t client, uint32_t node);
/* Call it with the first result of a client's transaction. Fails the run if it was refused although
 * nobody has written since the client read. */
void cr_counter_on_result(struct cr_sim *sim, uint32_t client,
                          const struct cr_ledger_tx_result *result);
/* Fails the run if this node has executed all successes, and the record is not their number. */
void cr_counter_check(const struct cr_sim_executor *executor);

#endif
