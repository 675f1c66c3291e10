/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/steps.h"

#include <string.h>

void cr_steps_begin(struct cr_steps *steps)
{
    steps->count = steps->actions_count = steps->open_actions = 0;
    steps->bytes_count = steps->open_at = 0;
    steps->fuel_used = 0;
}

bool cr_steps_have_room(const struct cr_steps *steps, uint32_t actions, size_t bytes)
{
    return actions <= CR_ACTIONS_MAX - steps->actions_count &&
           bytes <= CR_ACTIONS_BYTES_MAX - steps->bytes_count;
}

void cr_steps_add_action(struct cr_steps *steps, const struct cr_hash *account,
                         const struct cr_op *action)
{
    struct cr_writer out = {steps->bytes, sizeof steps->bytes, steps->bytes_count};
    CR_ASSERT(steps->actions_count < CR_ACTIONS_MAX);
    cr_action_write(&out, account, action);
    steps->bytes_count = out.position;
    steps->actions_count++;
    steps->open_actions++;
}

void cr_steps_end(struct cr_steps *steps, const struct cr_step *step, enum cr_result result)
{
    CR_ASSERT(steps->count < CR_STEPS_RUN_MAX && step->actions_count == 0);
    struct cr_step *kept = &steps->steps[steps->count];
    uint8_t *output;
    *kept = *step;
    if (result == CR_RESULT_OK) {
        CR_ASSERT(cr_steps_have_room(steps, 0, step->output_bytes));
        kept->actions_count = steps->open_actions;
        kept->actions =
            cr_reader_of(steps->bytes + steps->open_at, steps->bytes_count - steps->open_at);
        output = steps->bytes + steps->bytes_count;
        steps->bytes_count += step->output_bytes;
    } else {
        CR_ASSERT(step->output_bytes <= CR_FAILURE_BYTES_MAX);
        steps->actions_count -= steps->open_actions;
        steps->bytes_count = steps->open_at;
        output = steps->failures[steps->count];
    }
    if (step->output_bytes > 0) memcpy(output, step->output, step->output_bytes);
    kept->output = output;
    steps->count++;
    steps->open_at = steps->bytes_count;
    steps->open_actions = 0;
    steps->fuel_used += step->fuel_used;
}

struct cr_trace cr_steps_trace(struct cr_steps *steps, const struct cr_tx *tx,
                               const uint8_t *results)
{
    struct cr_writer out = cr_writer_of(steps->trace, sizeof steps->trace);
    struct cr_op op __attribute__((uninitialized));
    const struct cr_step *next = steps->steps, *end = next + steps->count;
    size_t position = 0;
    for (uint32_t number = 0; cr_tx_op_next(tx, &position, &op); number++) {
        if (!cr_op_runs_code(op.type)) continue;
        struct cr_step step = {.operation = number};
        if (next < end && next->operation == number) step = *next++;
        if (results[number] == CR_RESULT_ABORTED)
            step = (struct cr_step){.operation = number, .fuel_used = step.fuel_used};
        cr_step_write(&out, &step);
    }
    CR_ASSERT(next == end);
    return (struct cr_trace){steps->trace, (uint32_t)out.position};
}
