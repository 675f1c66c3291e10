/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/calls.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/contracts/budgets.h"

_Static_assert((int)CR_STEPS_RUN_MAX == (int)CR_RULE_OPS_MAX, "each operation can have a step");
_Static_assert((int)CR_TRAP_UNREACHABLE == (int)CR_WASM_UNREACHABLE &&
                   (int)CR_TRAP_TOO_MANY_PAGES == (int)CR_WASM_TOO_MANY_PAGES &&
                   CR_WASM_TOO_MANY_PAGES + 1 == CR_WASM_OUT_OF_FUEL,
               "the traps of the engine keep their numbers");

void cr_calls_begin_tx(struct cr_runner *runner, const struct cr_ledger_commit *commit)
{
    runner->commit = commit;
    runner->is_rehearsal = false;
    runner->has_list = false;
    runner->listed_fuel = 0;
    runner->reads = 0;
    cr_steps_begin(&runner->steps);
}

/* ---- loaded modules ----
 * With a list, the cache of a ledger has only listed modules, so nothing displaces them. */

void cr_calls_use_list(struct cr_runner *runner, const struct cr_context *context)
{
    if (runner->has_list) return;
    runner->has_list =
        cr_protocol_has((uint32_t)context->settings->rules, CR_FEATURE_LOADED_MODULES);
    if (runner->has_list) cr_loaded_get(context->state, &runner->loaded);
}

/* The cache cannot be emptied while a module runs. So once the list was, the cache may be full
 * until the transaction ends, and each run pays. */
static void note_paid_module(struct cr_runner *runner, const struct cr_contract *contract,
                             uint64_t fuel)
{
    if (!runner->has_list) return;
    if (cr_loaded_has(&runner->loaded, &contract->code))
        runner->listed_fuel += runner->loaded.was_emptied ? 0 : fuel;
    else if (!runner->is_rehearsal)
        cr_loaded_add(&runner->loaded, &contract->code, contract->code_bytes);
}

const struct cr_wasm_module *cr_calls_load(struct cr_runner *runner,
                                           const struct cr_context *context,
                                           const struct cr_hash *code)
{
    const uint32_t protocol = (uint32_t)context->settings->rules, depth = runner->depth;
    if (runner->has_list && !cr_loaded_has(&runner->loaded, code)) /* in a rehearsal */
        return cr_code_cache_load_aside(runner->cache, protocol, context->state, code, depth);
    return cr_code_cache_load(runner->cache, protocol, context->state, code, depth);
}

uint64_t cr_calls_end_tx(struct cr_runner *runner, const struct cr_state *state)
{
    if (!runner->has_list) return 0;
    if (runner->loaded.is_changed) cr_loaded_put(state, &runner->loaded);
    if (runner->loaded.was_emptied) cr_code_cache_empty(runner->cache);
    CR_ASSERT(runner->listed_fuel <= runner->steps.fuel_used);
    return runner->listed_fuel;
}

/* ---- actions ---- */

enum cr_result cr_calls_trap(struct cr_runner *runner, enum cr_trap_reason reason)
{
    runner->trap = (struct cr_trap){.reason = reason, .function = UINT32_MAX};
    return CR_RESULT_TRAPPED;
}

enum cr_result cr_calls_pay(struct cr_runner *runner, uint64_t fuel)
{
    return cr_wasm_pay(runner->machine, fuel) ? CR_RESULT_OK : CR_RESULT_OUT_OF_FUEL;
}

static enum cr_result pay_for_trace(struct cr_runner *runner, uint32_t actions, size_t bytes)
{
    if (!cr_steps_have_room(&runner->steps, actions, bytes))
        return cr_calls_trap(runner, CR_TRAP_TOO_MANY_ACTIONS);
    return cr_calls_pay(runner, bytes * CR_FUEL_PER_BYTE);
}

/* No account has the id zero, so only a query has it as its sender. */
enum cr_result cr_calls_act(struct cr_runner *runner, const struct cr_hash *account,
                            const struct cr_op *action)
{
    if (action->type != CR_OP_START && cr_hash_is_zero(&runner->context->tx->account))
        return cr_calls_trap(runner, CR_TRAP_WRITE_IN_QUERY);
    const enum cr_result result = pay_for_trace(runner, 1, cr_action_bytes(action));
    if (result == CR_RESULT_OK) cr_steps_add_action(&runner->steps, account, action);
    return result;
}

enum cr_result cr_calls_transfer(struct cr_runner *runner, const struct cr_hash *from,
                                 const struct cr_hash *to, uint64_t amount)
{
    const struct cr_state *state = runner->context->state;
    const struct cr_op action = {.type = CR_OP_TRANSFER, .to = *to, .amount = amount};
    enum cr_result result = cr_calls_act(runner, from, &action);
    if (result == CR_RESULT_OK) result = cr_accounts_debit(state, from, amount);
    return result == CR_RESULT_OK ? cr_accounts_credit(state, to, amount) : result;
}

/* ---- one contract ---- */

static bool is_named(struct cr_state_value name, const char *text)
{
    return name.count == strlen(text) && memcmp(name.bytes, text, name.count) == 0;
}

/* CR_RESULT_OK also if the code lacks an optional function; then `runs` is false. */
static enum cr_result find_function(const struct cr_wasm_module *module, const struct cr_call *call,
                                    uint32_t *function, bool *runs)
{
    const struct cr_state_value name = call->function;
    struct cr_wasm_export export;
    *runs = name.count > 0 && cr_wasm_find_export(module, name.bytes, name.count, &export);
    if (!*runs) return call->is_optional ? CR_RESULT_OK : CR_RESULT_NO_SUCH_FUNCTION;
    if (!call->is_optional && (is_named(name, "init") || is_named(name, "migrate")))
        return CR_RESULT_NO_SUCH_FUNCTION;
    *function = export.function;
    return export.parameters == 0 && export.results == 0 ? CR_RESULT_OK
                                                         : CR_RESULT_NO_SUCH_FUNCTION;
}

static enum cr_result result_of(struct cr_runner *runner, enum cr_wasm_trap trap)
{
    if (trap == CR_WASM_OK) return CR_RESULT_OK;
    if (trap == CR_WASM_OUT_OF_FUEL) return CR_RESULT_OUT_OF_FUEL;
    if (trap == CR_WASM_STOPPED) return runner->stopped_with;
    return cr_calls_trap(runner, (enum cr_trap_reason)trap);
}

static enum cr_result run_instance(struct cr_frame *frame, const struct cr_wasm_module *module,
                                   const struct cr_hash *code, uint32_t function)
{
    struct cr_runner *runner = frame->runner;
    runner->depth++;
    enum cr_wasm_trap trap = cr_wasm_enter(runner->machine, module, frame);
    if (trap == CR_WASM_OK) trap = cr_wasm_invoke(runner->machine, function, NULL);
    const enum cr_result result = result_of(runner, trap);
    if (result == CR_RESULT_TRAPPED && cr_hash_is_zero(&runner->trap.code)) {
        runner->trap.code = *code;
        runner->trap.function = cr_wasm_trapped_function(runner->machine);
    }
    cr_wasm_leave(runner->machine);
    runner->depth--;
    return result;
}

static enum cr_result start(struct cr_runner *runner, const struct cr_call *call,
                            const struct cr_hash *code, bool runs)
{
    const struct cr_op action = {.type = CR_OP_START,
                                 .to = call->contract,
                                 .other = *code,
                                 .key = runs ? call->function.bytes : NULL,
                                 .key_bytes = runs ? call->function.count : 0};
    const enum cr_result result = cr_calls_act(runner, &call->caller, &action);
    if (result != CR_RESULT_OK || call->amount == 0) return result;
    return cr_calls_transfer(runner, &call->caller, &call->contract, call->amount);
}

static enum cr_result run(struct cr_runner *runner, const struct cr_contract *contract,
                          const struct cr_call *call)
{
    struct cr_frame *frame = &runner->frames[runner->depth];
    uint32_t function = 0;
    frame->runner = runner;
    frame->call = call;
    frame->owner = contract->owner;
    frame->has_asked_amount = false;
    frame->output_bytes = 0;

    const uint64_t loading = (uint64_t)contract->code_bytes * CR_FUEL_PER_CODE_BYTE;
    enum cr_result result = cr_calls_pay(runner, CR_FUEL_PER_RUN + loading);
    if (result != CR_RESULT_OK) return result;
    const uint64_t listed_before = runner->listed_fuel;
    note_paid_module(runner, contract, loading);
    const bool is_loaded = runner->listed_fuel > listed_before;
    runner->reads += 1 + (is_loaded ? 0 : contract->code_bytes / CR_CODE_PART_BYTES);
    const struct cr_wasm_module *module = cr_calls_load(runner, runner->context, &contract->code);
    if (module == NULL) return CR_RESULT_NO_SUCH_CODE; /* the backend has failed */
    bool runs;
    result = find_function(module, call, &function, &runs);
    if (result != CR_RESULT_OK) return result;

    result = start(runner, call, &contract->code, runs);
    if (result == CR_RESULT_OK && runs)
        result = run_instance(frame, module, &contract->code, function);
    const bool keeps_money = call->amount > 0 && !frame->has_asked_amount;
    return result == CR_RESULT_OK && keeps_money ? CR_RESULT_NOT_PAYABLE : result;
}

/* ---- calls ---- */

enum cr_result cr_calls_find(const struct cr_state *state, const struct cr_hash *id,
                             const struct cr_hash *code, struct cr_contract *out)
{
    if (!cr_contracts_find(state, id, out)) return CR_RESULT_NO_SUCH_CONTRACT;
    const bool is_expected = cr_hash_is_zero(code) || cr_hash_equal(code, &out->code);
    return is_expected ? CR_RESULT_OK : CR_RESULT_OTHER_CODE;
}

enum cr_result cr_calls_nest(struct cr_runner *runner, const struct cr_call *call,
                             const struct cr_hash *code)
{
    struct cr_contract contract;
    if (runner->depth == CR_CALL_DEPTH_MAX) return cr_calls_trap(runner, CR_TRAP_TOO_DEEP);
    for (uint32_t i = 0; i < runner->depth; i++) {
        if (cr_hash_equal(&runner->frames[i].call->contract, &call->contract))
            return cr_calls_trap(runner, CR_TRAP_REENTRY);
    }
    const enum cr_result result =
        cr_calls_find(runner->context->state, &call->contract, code, &contract);
    return result == CR_RESULT_OK ? run(runner, &contract, call) : result;
}

static void end_step(struct cr_runner *runner, enum cr_result result, uint64_t fuel)
{
    const bool uses_all = result == CR_RESULT_TRAPPED || result == CR_RESULT_OUT_OF_FUEL;
    struct cr_step step = {.operation = runner->context->operation,
                           .fuel_used =
                               (uint32_t)(uses_all ? fuel : fuel - cr_wasm_fuel(runner->machine))};
    uint8_t trap[CR_TRAP_BYTES];
    if (result == CR_RESULT_OK) {
        step.output = runner->frames[0].output;
        step.output_bytes = runner->frames[0].output_bytes;
    } else if (result == CR_RESULT_CONTRACT_FAILED) {
        step.output = runner->message;
        step.output_bytes = runner->message_bytes;
    } else if (result == CR_RESULT_TRAPPED) {
        cr_trap_encode(&runner->trap, trap);
        step.output = trap;
        step.output_bytes = sizeof trap;
    }
    cr_steps_end(&runner->steps, &step, result);
}

enum cr_result cr_calls_run(const struct cr_context *context, const struct cr_contract *contract,
                            const struct cr_call *call, uint64_t fuel)
{
    struct cr_runner *runner = context->host->runner;
    CR_ASSERT(runner->depth == 0 && fuel <= CR_FUEL_MAX);
    runner->context = context;
    cr_calls_use_list(runner, context);
    cr_wasm_set_fuel(runner->machine, fuel);
    enum cr_result result = run(runner, contract, call);
    if (result == CR_RESULT_OK) result = pay_for_trace(runner, 0, runner->frames[0].output_bytes);
    if (result == CR_RESULT_TRAPPED && cr_hash_is_zero(&runner->trap.code))
        runner->trap.code = contract->code;
    end_step(runner, result, fuel);
    runner->context = NULL;
    return result;
}
