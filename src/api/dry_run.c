/* SPDX-License-Identifier: Apache-2.0 */
#include "api/dry_run.h"

#include <stdlib.h>

#include "crypto/hash.h"
#include "ledger/contracts/code.h"
#include "ledger/contracts/runner.h"
#include "ledger/trial.h"
#include "json/trace.h"

enum {
    LOG_LINES_MAX = 64,
    LOG_LINE_BYTES_MAX = 256,
};

struct cr_dry_runs {
    struct cr_runner *runner;
    void *runner_memory, *trial_memory;
    size_t trial_bytes;
    uint8_t module[CR_MODULE_BYTES_MAX];
};

void cr_dry_runs_free(struct cr_dry_runs *runs)
{
    if (!runs) return;
    free(runs->runner_memory);
    free(runs->trial_memory);
    free(runs);
}

static void on_log(void *logs, const uint8_t *line, uint32_t count)
{
    if (json_array_size(logs) < LOG_LINES_MAX)
        json_array_append_new(logs, cr_json_bytes(line, cr_min(count, LOG_LINE_BYTES_MAX)));
}

static struct cr_dry_runs *new_dry_runs(void)
{
    struct cr_dry_runs *runs = calloc(1, sizeof *runs);
    struct cr_arena runner, trial;
    if (!runs) return NULL;
    cr_arena_init_measure(&runner);
    cr_arena_init_measure(&trial);
    (void)cr_runner_init(&runner);
    (void)cr_trial_init(&trial);
    runs->runner_memory = aligned_alloc(64, runner.bytes_used);
    runs->trial_memory = aligned_alloc(64, trial.bytes_used);
    runs->trial_bytes = trial.bytes_used;
    if (!runs->runner_memory || !runs->trial_memory) {
        cr_dry_runs_free(runs);
        return NULL;
    }
    cr_arena_init(&runner, runs->runner_memory, runner.bytes_used);
    runs->runner = cr_runner_init(&runner);
    return runs;
}

/* ---- admission ---- */

static const struct cr_problem overloaded = {.status = CR_HTTP_TOO_MANY_REQUESTS,
                                             .label = "overloaded",
                                             .title = "Too many dry runs",
                                             .outcome = "definite",
                                             .retry_after = 1};
/* It says nothing about the transaction, and another node may answer. */
static const struct cr_problem declined = {.status = CR_HTTP_UNPROCESSABLE_CONTENT,
                                           .label = "no-dry-run",
                                           .title = "Not run at this node",
                                           .outcome = "unknown"};

bool cr_dry_run_admit(struct cr_request *request, enum cr_served *served)
{
    struct cr_api *api = request->api;
    if (api->config.dry_run_percent == 0) {
        *served = cr_answer_problem(
            request, &declined,
            "this node serves no dry runs or queries, because its api.dry_run_percent is 0; ask "
            "another node");
        return false;
    }
    if (request->is_over_budget) {
        *served = cr_answer_problem(request, &overloaded,
                                    "dry runs and queries need more than api.dry_run_percent at "
                                    "this node; ask again in a second, or ask another node");
        return false;
    }
    if (!api->dry_runs) api->dry_runs = new_dry_runs();
    *served = CR_NOT_SERVED;
    return api->dry_runs != NULL;
}

static bool has_new_module(const struct cr_state *state, const struct cr_tx *tx)
{
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (op.type != CR_OP_CODE) continue;
        const struct cr_hash code = cr_hash_of(op.value, op.value_bytes);
        if (cr_code_bytes(state, &code) == 0) return true;
    }
    return false;
}

/* NULL: a dry run may have any module. */
static const char *why_only_stored(const struct cr_api *api, const struct cr_context *context)
{
    if (!cr_context_has_contracts(context)) return NULL; /* it gets needs-protocol */
    if (context->settings->fuel_per_second == 0)
        return "contracts are paused (fuel_per_second is 0); try again after the pause";
    if (api->config.dry_run_new_modules) return NULL;
    return "api.dry_run_new_modules is off; store the module first by the operation 'code', or "
           "give the command --fuel";
}

bool cr_dry_run_admit_modules(struct cr_request *request, const struct cr_tx *tx,
                              enum cr_served *served)
{
    const enum cr_reach reach = request->moment.reach;
    struct cr_view view;
    *served = CR_NOT_SERVED;
    /* The newest state decides, because `at` may name a commit before the pause. */
    request->moment.reach = CR_REACH_NONE;
    const bool has_begun = cr_read_begin(request);
    request->moment.reach = reach;
    if (!has_begun) return false;
    const bool has_view = cr_read_view(request, &view);
    const char *why = has_view ? why_only_stored(request->api, &view.context) : NULL;
    const bool is_refused = why && has_new_module(view.context.state, tx);
    if (!cr_read_end(request) || !has_view) return false;
    if (!is_refused) return true;
    *served = cr_answer_problem(request, &declined,
                                "this node runs only stored modules, because %s", why);
    return false;
}

/* ---- the answer ---- */

/* An undone CODE leaves no module, so its functions stay without names. */
static void name_trap(struct cr_dry_runs *runs, const struct cr_state *state, json_t *trap)
{
    const json_t *function = json_object_get(trap, "function");
    struct cr_hash code;
    uint32_t name_bytes;
    if (!function || !cr_json_read_hex(json_object_get(trap, "code"), code.bytes, sizeof code))
        return;
    const uint32_t count = cr_code_read(state, &code, runs->module);
    const uint8_t *name = cr_wasm_function_name(
        runs->module, count, (uint32_t)json_integer_value(function), &name_bytes);
    if (name)
        json_object_set_new(trap, "name",
                            cr_json_bytes(name, cr_min(name_bytes, LOG_LINE_BYTES_MAX)));
}

static json_t *outcome_json(const struct cr_view *view, const struct cr_ledger_tx_result *outcome)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < outcome->ops_count; i++)
        json_array_append_new(list, json_string(cr_result_label((enum cr_result)outcome->ops[i])));
    return json_pack("{s:s, s:o, s:o, s:o*}", "result", cr_result_label(outcome->result),
                     "operations", list, "commit_index",
                     cr_json_number(view->context.commit_index - 1), "trace",
                     cr_json_trace(outcome->trace, outcome->ops, outcome->ops_count));
}

static json_t *quote_json(const struct cr_quote *quote, uint32_t open)
{
    json_t *fuel = json_array();
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++)
        if (open >> i & 1) json_array_append_new(fuel, cr_json_number(quote->fuel[i]));
    return json_pack("{s:o, s:o}", "fee", cr_json_number(quote->fee), "fuel", fuel);
}

static void forget_logs(void *logs)
{
    json_array_clear(logs);
}

static json_t *run_quoted(struct cr_trial *trial, const struct cr_view *view,
                          struct cr_quote_order order, struct cr_ledger_tx_result *outcome)
{
    order.forget_logs = forget_logs;
    const struct cr_quote quote = cr_quote_run(trial, view, &order, outcome);
    json_t *json = outcome_json(view, outcome);
    if (quote.exists) json_object_set_new(json, "quote", quote_json(&quote, order.open));
    return json;
}

static json_t *run_plain(struct cr_trial *trial, const struct cr_view *view,
                         struct cr_ledger_tx_result *outcome)
{
    cr_trial_run(trial, view, outcome);
    json_t *json = outcome_json(view, outcome);
    if (cr_quote_is_needed(trial, view, outcome))
        json_object_set_new(json, "needs_quote", json_true());
    return json;
}

json_t *cr_dry_run(struct cr_request *request, struct cr_view *view, const struct cr_tx *tx,
                   const struct cr_quote_order *order)
{
    struct cr_dry_runs *runs = request->api->dry_runs;
    struct cr_ledger_host host = request->api->config.backend.trials;
    struct cr_ledger_tx_result outcome;
    struct cr_arena arena;
    host.runner = runs->runner;
    host.on_log = on_log;
    host.log_context = json_array();
    view->context.host = &host;
    view->context.tx = tx;
    cr_arena_init(&arena, runs->trial_memory, runs->trial_bytes);
    struct cr_trial *trial = cr_trial_init(&arena);
    json_t *json =
        order ? run_quoted(trial, view, *order, &outcome) : run_plain(trial, view, &outcome);
    view->context.host = NULL;

    json_t *trace = json_object_get(json, "trace");
    for (size_t i = 0; i < json_array_size(trace); i++)
        name_trap(runs, cr_trial_state(trial), json_object_get(json_array_get(trace, i), "trap"));
    if (trace) json_object_set(json, "logs", host.log_context);
    json_decref(host.log_context);
    return json;
}
