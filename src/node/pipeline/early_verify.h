/* SPDX-License-Identifier: Apache-2.0 */
/* early_verify.h: whether the signatures in a vertex are verified when it arrives. That looks up
 * the senders before any budget has paid for them (docs/spec/reads.md#what-this-bounds). */
#ifndef CR_NODE_PIPELINE_EARLY_VERIFY_H
#define CR_NODE_PIPELINE_EARLY_VERIFY_H

#include "node/pipeline/executor.h"

/* Main loop only: counts the transactions for their author. False: it has sent more than the
 * budgets of reads can admit, so the executor verifies those that they do admit. */
bool cr_executor_admit_early_verify(struct cr_executor *executor, uint32_t author,
                                    uint32_t txs_count, uint64_t now_us);

#endif
