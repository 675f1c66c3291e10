/* SPDX-License-Identifier: Apache-2.0 */
/* steps.h: collects the trace of a transaction while its operations run (wire/trace.h). What a step
 * keeps is known only at the end, because a later failure can abort it. Pure. */
#ifndef CR_LEDGER_CONTRACTS_STEPS_H
#define CR_LEDGER_CONTRACTS_STEPS_H

#include "ledger/ledger.h"

struct cr_steps {
    struct cr_step steps[CR_STEPS_RUN_MAX];
    uint32_t count;         /* of ended ones; the next one is open */
    uint32_t actions_count; /* of the open step, and of those that succeeded */
    size_t bytes_count;     /* the same, with their outputs */
    size_t open_at;         /* where the actions of the open step begin */
    uint32_t open_actions;
    uint64_t fuel_used;
    uint8_t bytes[CR_ACTIONS_BYTES_MAX];
    uint8_t failures[CR_STEPS_RUN_MAX][CR_FAILURE_BYTES_MAX];
    uint8_t trace[CR_TRACE_BYTES_MAX];
};

void cr_steps_begin(struct cr_steps *steps);
/* Whether the transaction has room for so many more actions and bytes. */
bool cr_steps_have_room(const struct cr_steps *steps, uint32_t actions, size_t bytes);
void cr_steps_add_action(struct cr_steps *steps, const struct cr_hash *account,
                         const struct cr_op *action);
/* Ends the open step. `step` has no actions; its output is copied, and must have room. */
void cr_steps_end(struct cr_steps *steps, const struct cr_step *step, enum cr_result result);
/* The trace, by the final results. It is valid until the next cr_steps_begin. */
struct cr_trace cr_steps_trace(struct cr_steps *steps, const struct cr_tx *tx,
                               const uint8_t *results);

#endif
