/* SPDX-License-Identifier: Apache-2.0 */
#include "json/trace.h"

#include "ledger/ledger.h"
#include "json/op.h"

static json_t *actions_json(struct cr_reader actions)
{
    json_t *list = json_array();
    struct cr_hash account;
    struct cr_op action;
    while (cr_action_next(&actions, &account, &action))
        json_array_append_new(list, cr_json_action(&account, &action));
    return list;
}

static json_t *trap_json(const struct cr_trap *trap)
{
    return json_pack("{s:s, s:s, s:o, s:o*}", "reason", cr_trap_label(trap->reason), "text",
                     cr_trap_text(trap->reason), "code", cr_json_id(&trap->code), "function",
                     trap->function == UINT32_MAX ? NULL : cr_json_number(trap->function));
}

json_t *cr_json_step(const struct cr_step *step, uint8_t result)
{
    json_t *json = json_pack("{s:o, s:o}", "operation", cr_json_number(step->operation),
                             "fuel_used", cr_json_number(step->fuel_used));
    struct cr_trap trap;
    if (result == CR_RESULT_OK) {
        json_object_set_new(json, "output", cr_json_bytes(step->output, step->output_bytes));
        json_object_set_new(json, "actions", actions_json(step->actions));
    } else if (result == CR_RESULT_CONTRACT_FAILED) {
        json_object_set_new(json, "message", cr_json_bytes(step->output, step->output_bytes));
    } else if (result == CR_RESULT_TRAPPED &&
               cr_trap_decode(step->output, step->output_bytes, &trap)) {
        json_object_set_new(json, "trap", trap_json(&trap));
    }
    return json;
}

json_t *cr_json_trace(struct cr_trace trace, const uint8_t *results, uint32_t count)
{
    struct cr_reader in = cr_reader_of(trace.bytes, trace.count);
    struct cr_step step;
    json_t *list = trace.count > 0 ? json_array() : NULL;
    while (cr_step_next(&in, &step) && step.operation < count)
        json_array_append_new(list, cr_json_step(&step, results[step.operation]));
    return list;
}
