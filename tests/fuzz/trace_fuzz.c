/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a trace, as a receipt or a provider of history can send them. One that is valid has
 * one spelling, and all readers agree on its steps and actions. */
#include "fuzz.h"

#include <string.h>

#include "ledger/ledger.h"
#include "wire/applied.h"
#include "json/op.h"
#include "json/trace.h"

/* Returns the number of actions. */
static uint32_t write_again(struct cr_trace trace, uint32_t *steps_count)
{
    static uint8_t again[CR_TRACE_BYTES_MAX], actions[CR_TRACE_BYTES_MAX];
    static struct cr_op action;
    struct cr_writer out = cr_writer_of(again, sizeof again);
    struct cr_reader in = cr_reader_of(trace.bytes, trace.count);
    uint32_t count = 0;
    uint64_t fuel = 0;
    for (struct cr_step step; cr_step_next(&in, &step); (*steps_count)++) {
        struct cr_writer list = cr_writer_of(actions, sizeof actions);
        for (struct cr_hash account; cr_action_next(&step.actions, &account, &action); count++) {
            const size_t end = list.position + cr_action_bytes(&action);
            cr_action_write(&list, &account, &action);
            CR_ASSERT(list.position == end);
        }
        step.actions = cr_reader_of(actions, list.position);
        cr_step_write(&out, &step);
        fuel += step.fuel_used;
    }
    CR_ASSERT(out.position == trace.count && memcmp(again, trace.bytes, trace.count) == 0);
    CR_ASSERT(fuel == cr_trace_fuel(trace));
    return count;
}

static void show(struct cr_trace trace, enum cr_result result, uint32_t steps, uint32_t actions)
{
    static uint8_t results[CR_OPS_MAX];
    memset(results, (int)result, sizeof results);
    json_t *json = cr_json_trace(trace, results, CR_OPS_MAX);
    size_t shown = 0;
    for (size_t i = 0; i < steps; i++)
        shown += json_array_size(json_object_get(json_array_get(json, i), "actions"));
    CR_ASSERT(json_array_size(json) == steps && shown == (result == CR_RESULT_OK ? actions : 0));
    json_decref(json);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_tx unknown;
    static struct cr_applied applied;
    const struct cr_trace trace = {bytes, (uint32_t)bytes_count};
    uint32_t steps = 0, seen = 0;
    if (bytes_count == 0 || !cr_trace_is_valid(trace, NULL)) return 0;
    const uint32_t actions = write_again(trace, &steps);
    CR_ASSERT(actions <= CR_ACTIONS_MAX);
    for (cr_applied_begin(&applied, &unknown, NULL, trace); cr_applied_next(&applied); seen++)
        CR_ASSERT(applied.number == CR_FIRST_ACTION + seen);
    CR_ASSERT(seen == actions);
    show(trace, CR_RESULT_OK, steps, actions);
    show(trace, CR_RESULT_CONTRACT_FAILED, steps, actions);
    show(trace, CR_RESULT_TRAPPED, steps, actions);
    return 0;
}
