/* SPDX-License-Identifier: Apache-2.0 */
#include "api/dry_run.h"

#include <stdlib.h>

#include "ledger/contracts/budgets.h"
#include "ledger/contracts/code.h"
#include "ledger/contracts/runner.h"
#include "ledger/trial.h"
#include "os/clock.h"
#include "json/trace.h"

enum {
    CLIENT_FUEL_PER_US = 50,
    ALL_FUEL_PER_US = 2 * CLIENT_FUEL_PER_US,
    CLIENT_TIME_PARTS = 2, /* a client gets one of them, however long its reads wait for the disk */
    BURST_US = 1000 * 1000,
    CLIENTS = 256, /* others share the fuel of one of these */
    LOG_LINES_MAX = 64,
    LOG_LINE_BYTES_MAX = 256,
};

struct cr_dry_runs {
    /* When the fuel so far will have been refilled. */
    uint64_t all_paid_us, client_paid_us[CLIENTS];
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

/* ---- fuel ---- */

bool cr_dry_run_admit(struct cr_request *request, enum cr_served *served)
{
    static const struct cr_problem problem = {.status = CR_HTTP_TOO_MANY_REQUESTS,
                                              .label = "overloaded",
                                              .title = "Too much fuel",
                                              .outcome = "definite",
                                              .retry_after = 1};
    struct cr_api *api = request->api;
    if (!api->dry_runs) api->dry_runs = new_dry_runs();
    const struct cr_dry_runs *runs = api->dry_runs;
    *served = CR_NOT_SERVED;
    if (!runs) return false;
    const uint64_t paid_us =
        cr_max(runs->all_paid_us, runs->client_paid_us[request->client % CLIENTS]);
    if (paid_us < cr_now_us() + BURST_US) return true;
    *served = cr_answer_problem(request, &problem,
                                "dry runs and queries have used up their fuel at this node; ask "
                                "again in a second, or ask another node");
    return false;
}

static void charge(struct cr_request *request, const struct cr_ledger_tx_result *outcome,
                   uint64_t began_us)
{
    struct cr_dry_runs *runs = request->api->dry_runs;
    uint64_t *client_us = &runs->client_paid_us[request->client % CLIENTS];
    const uint64_t used =
        outcome->result == CR_RESULT_TOO_MANY ? outcome->tx->fuel : cr_trace_fuel(outcome->trace);
    const uint64_t fuel = cr_fuel_spent(outcome->tx, used), now_us = cr_now_us();
    const uint64_t took_us = now_us - began_us;
    *client_us =
        cr_max(*client_us, now_us) + cr_max(fuel / CLIENT_FUEL_PER_US, took_us * CLIENT_TIME_PARTS);
    runs->all_paid_us = cr_max(runs->all_paid_us, now_us) + fuel / ALL_FUEL_PER_US;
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
    const uint64_t began_us = cr_now_us();
    json_t *json =
        order ? run_quoted(trial, view, *order, &outcome) : run_plain(trial, view, &outcome);
    view->context.host = NULL;
    charge(request, &outcome, began_us);

    json_t *trace = json_object_get(json, "trace");
    for (size_t i = 0; i < json_array_size(trace); i++)
        name_trap(runs, cr_trial_state(trial), json_object_get(json_array_get(trace, i), "trap"));
    if (trace) json_object_set(json, "logs", host.log_context);
    json_decref(host.log_context);
    return json;
}
