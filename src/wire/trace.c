/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/trace.h"

#include <string.h>

#include "wire/op_form.h"

/* ---- traps ---- */

#define TRAP_ROW(name, code, label, text) [code] = {label, text},
static const struct {
    const char *label, *text;
} traps[] = {CR_TRAPS(TRAP_ROW)};

const char *cr_trap_label(uint32_t reason)
{
    return reason < CR_COUNT_OF(traps) ? traps[reason].label : NULL;
}

const char *cr_trap_text(uint32_t reason)
{
    return reason < CR_COUNT_OF(traps) ? traps[reason].text : NULL;
}

void cr_trap_encode(const struct cr_trap *trap, uint8_t out[CR_TRAP_BYTES])
{
    struct cr_writer writer = cr_writer_of(out, CR_TRAP_BYTES);
    CR_ASSERT(cr_trap_label(trap->reason) != NULL);
    cr_write_le(&writer, trap->reason, 1);
    cr_write_le(&writer, trap->function, 4);
    cr_write_hash(&writer, &trap->code);
}

bool cr_trap_decode(const uint8_t *bytes, size_t count, struct cr_trap *out)
{
    struct cr_reader in = cr_reader_of(bytes, count);
    out->reason = (uint32_t)cr_read_le(&in, 1);
    out->function = (uint32_t)cr_read_le(&in, 4);
    out->code = cr_read_hash(&in);
    return cr_reader_end(&in) == CR_OK && cr_trap_label(out->reason) != NULL;
}

/* ---- reading ---- */

bool cr_action_next(struct cr_reader *actions, struct cr_hash *account, struct cr_op *action)
{
    if (actions->position == actions->count) return false;
    *account = cr_read_hash(actions);
    if (cr_op_read(actions, action) != CR_OK || !cr_op_has(action->type, CR_TRAIT_ACTION))
        actions->bad = true;
    return !actions->bad;
}

bool cr_step_next(struct cr_reader *trace, struct cr_step *out)
{
    struct cr_op action __attribute__((uninitialized));
    struct cr_hash account;
    if (trace->position == trace->count) return false;
    out->operation = (uint32_t)cr_read_le(trace, 2);
    out->fuel_used = (uint32_t)cr_read_le(trace, 4);
    out->output_bytes = (uint32_t)cr_read_le(trace, 2);
    out->output = cr_read_bytes(trace, out->output_bytes);
    out->actions_count = (uint32_t)cr_read_le(trace, 2);
    const size_t begin = trace->position;
    for (uint32_t i = 0; i < out->actions_count && !trace->bad; i++)
        trace->bad = !cr_action_next(trace, &account, &action);
    out->actions = cr_reader_of(trace->bytes + begin, trace->position - begin);
    return !trace->bad;
}

bool cr_trace_find(struct cr_trace trace, uint32_t operation, struct cr_step *out)
{
    struct cr_reader in = cr_reader_of(trace.bytes, trace.count);
    while (cr_step_next(&in, out))
        if (out->operation == operation) return true;
    return false;
}

uint64_t cr_trace_fuel(struct cr_trace trace)
{
    struct cr_reader in = cr_reader_of(trace.bytes, trace.count);
    uint64_t fuel = 0;
    for (struct cr_step step; cr_step_next(&in, &step);)
        fuel += step.fuel_used;
    return fuel;
}

static bool has_steps_of(struct cr_trace trace, const struct cr_tx *tx)
{
    struct cr_reader in = cr_reader_of(trace.bytes, trace.count);
    struct cr_op op __attribute__((uninitialized));
    struct cr_step step;
    for (size_t number = 0, position = 0; cr_tx_op_next(tx, &position, &op); number++) {
        if (!cr_op_runs_code(op.type)) continue;
        if (!cr_step_next(&in, &step) || step.operation != number) return false;
    }
    return cr_reader_end(&in) == CR_OK;
}

bool cr_trace_is_valid(struct cr_trace trace, const struct cr_tx *tx)
{
    struct cr_reader in = cr_reader_of(trace.bytes, trace.count);
    struct cr_step step;
    uint32_t next = 0, actions_count = 0;
    if (trace.count > CR_TRACE_BYTES_MAX) return false;
    while (cr_step_next(&in, &step)) {
        if (step.operation < next || step.operation >= CR_OPS_MAX) return false;
        next = step.operation + 1;
        actions_count += step.actions_count;
    }
    if (in.bad || actions_count > CR_ACTIONS_MAX) return false;
    return tx == NULL || (tx->has_trace ? has_steps_of(trace, tx) : trace.count == 0);
}

/* ---- writing ---- */

size_t cr_action_bytes(const struct cr_op *action)
{
    const size_t count = cr_op_bytes(action);
    CR_ASSERT(cr_op_has(action->type, CR_TRAIT_ACTION) && count > 0);
    return CR_HASH_BYTES + count;
}

void cr_action_write(struct cr_writer *out, const struct cr_hash *account,
                     const struct cr_op *action)
{
    cr_write_hash(out, account);
    cr_op_write(out, action);
}

void cr_step_write(struct cr_writer *out, const struct cr_step *step)
{
    cr_write_le(out, step->operation, 2);
    cr_write_le(out, step->fuel_used, 4);
    cr_write_le(out, step->output_bytes, 2);
    cr_write_bytes(out, step->output, step->output_bytes);
    cr_write_le(out, step->actions_count, 2);
    cr_write_bytes(out, step->actions.bytes, step->actions.count);
}

struct cr_hash cr_results_digest(const uint8_t *results, uint32_t count, struct cr_trace trace)
{
    struct cr_hasher hasher __attribute__((uninitialized));
    if (trace.count == 0) return cr_hash_of(results, count);
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, results, count);
    cr_hasher_add_le(&hasher, CR_TRACE_MARK, 1);
    cr_hasher_add(&hasher, trace.bytes, trace.count);
    return cr_hasher_end(&hasher);
}
