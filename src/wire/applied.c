/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/applied.h"

enum { RESULT_OK = 0 }; /* docs/reference/results.md */

void cr_applied_begin(struct cr_applied *applied, const struct cr_tx *tx, const uint8_t *results,
                      struct cr_trace trace)
{
    applied->tx = tx;
    applied->results = results;
    applied->next = 0;
    applied->next_action = CR_FIRST_ACTION;
    applied->position = 0;
    applied->trace = cr_reader_of(trace.bytes, trace.count);
    applied->last_step.actions = cr_reader_of(NULL, 0);
}

static bool take_action(struct cr_applied *applied)
{
    if (!cr_action_next(&applied->last_step.actions, &applied->account, &applied->op)) return false;
    applied->number = applied->next_action++;
    applied->step = NULL;
    return true;
}

static bool take_operation(struct cr_applied *applied)
{
    while (cr_tx_op_next(applied->tx, &applied->position, &applied->op)) {
        CR_ASSERT(applied->next < applied->tx->ops_count);
        const bool has_step =
            cr_op_runs_code(applied->op.type) && cr_step_next(&applied->trace, &applied->last_step);
        applied->step = has_step ? &applied->last_step : NULL;
        applied->account = applied->tx->account;
        applied->number = applied->next++;
        if (applied->results == NULL || applied->results[applied->number] == RESULT_OK) return true;
        applied->last_step.actions = cr_reader_of(NULL, 0);
    }
    return false;
}

bool cr_applied_next(struct cr_applied *applied)
{
    if (take_action(applied) || take_operation(applied)) return true;
    while (cr_step_next(&applied->trace, &applied->last_step))
        if (take_action(applied)) return true;
    return false;
}

bool cr_applied_seek(struct cr_applied *applied, uint32_t number)
{
    while (cr_applied_next(applied))
        if (applied->number == number) return true;
    return false;
}
