/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/runs.h"

#include <inttypes.h>
#include <string.h>

#include "cli/contract/lookup.h"
#include "cli/record_word.h"
#include "cli/tx/result.h"
#include "client/trace.h"
#include "wasm/wasm.h"
#include "json/op.h"
#include "json/trace.h"

static bool is_op(const json_t *op, const char *name)
{
    return strcmp(cr_client_text(op, "op"), name) == 0;
}

static void print_line(int indent, const char *label, const json_t *text)
{
    printf("%*s%-8s  ", indent, "", label);
    (void)cr_print_quoted(text);
    putchar('\n');
}

static void print_output(int indent, const json_t *step)
{
    const json_t *output = json_object_get(step, "output");
    if (json_is_object(output) || json_string_length(output) > 0)
        print_line(indent, "output", output);
}

void cr_cli_print_logs(const json_t *answer)
{
    const json_t *logs = json_object_get(answer, "logs");
    for (size_t i = 0; i < json_array_size(logs); i++)
        print_line(0, "log", json_array_get(logs, i));
}

static void print_action(int indent, const json_t *action)
{
    static const char *const texts[] = {"function", "key", "value", "name", "data"};
    const char *gap = "";
    printf("%*s%-8s  ", indent, "", cr_client_text(action, "op"));
    if (is_op(action, "transfer")) {
        printf("%s  from=%s  to=%s", cr_network_money(action, "amount").text,
               cr_network_id(cr_client_text(action, "account")).text,
               cr_network_id(cr_client_text(action, "to")).text);
    }
    for (size_t i = 0; i < CR_COUNT_OF(texts); i++) {
        const json_t *text = json_object_get(action, texts[i]);
        if (text == NULL) continue;
        fputs(gap, stdout);
        (void)cr_print_quoted(text);
        gap = "  ";
    }
    if (is_op(action, "start")) {
        printf("%scontract=%s  code=%s", gap,
               cr_network_id(cr_client_text(action, "contract")).text,
               cr_client_text(action, "code"));
    }
    putchar('\n');
}

/* A trace has only the index of the function, so the name is taken from the module. */
static void name_function(json_t *trap)
{
    if (json_object_get(trap, "function") == NULL || json_object_get(trap, "name") != NULL) return;
    if (cr_network_client() == NULL) return;
    struct cr_read module;
    if (cr_cli_code_read(cr_client_text(trap, "code"), &module) == CR_FOUND) {
        uint32_t name_bytes;
        const uint8_t *name =
            cr_wasm_function_name((const uint8_t *)module.body, module.body_bytes,
                                  (uint32_t)cr_client_number(trap, "function"), &name_bytes);
        if (name != NULL) json_object_set_new(trap, "name", cr_record_json(name, name_bytes));
    }
    cr_read_free(&module);
}

static const char *explain_step(const char *result, const json_t *step, char out[CR_WHY_BYTES])
{
    json_t *named = json_deep_copy(step);
    name_function(json_object_get(named, "trap"));
    (void)cr_client_explain_step(result, named, out);
    json_decref(named);
    return out;
}

void cr_cli_print_step(int indent, const json_t *step)
{
    const json_t *actions = json_object_get(step, "actions");
    char text[CR_WHY_BYTES];
    printf("%*sfuel      %" PRIu64 " used\n", indent, "", cr_client_number(step, "fuel_used"));
    for (size_t i = 0; i < json_array_size(actions); i++)
        print_action(indent, json_array_get(actions, i));
    if (actions != NULL && json_array_size(actions) == 0)
        printf("%*s" CR_UPGRADE_WITHOUT_START "\n", indent, "");
    print_output(indent, step);
    if (json_object_get(step, "message") != NULL)
        print_line(indent, "message", json_object_get(step, "message"));
    if (json_object_get(step, "trap") != NULL)
        printf("%*s%s\n", indent, "", explain_step("trapped", step, text));
}

int cr_cli_fail_run(const char *result, const json_t *step, const char *advice)
{
    char text[CR_WHY_BYTES];
    const enum cr_result known = cr_tx_result_named(result);
    if (json_object_get(step, "message") == NULL && json_object_get(step, "trap") == NULL) {
        const bool is_known = known != CR_RESULT_OK;
        return cr_cli_fail(CR_EXIT_FAILED, "%s%s%s%s%s", result, is_known ? ": " : "",
                           is_known ? cr_result_text(known) : "", cr_tx_way_out(known), advice);
    }
    return cr_cli_fail(CR_EXIT_FAILED, "%s%s", explain_step(result, step, text), advice);
}

/* ---- new contracts and upgrades ---- */

bool cr_cli_runs_code(const json_t *operations)
{
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *op = json_array_get(operations, i);
        if (cr_json_op_has(op, CR_TRAIT_RUNS_CODE)) return true;
    }
    return false;
}

static bool changes_something(const json_t *upgrade)
{
    return json_object_get(upgrade, "code") != NULL || json_object_get(upgrade, "owner") != NULL ||
           json_object_get(upgrade, "notice_ms") != NULL ||
           json_is_true(json_object_get(upgrade, "freeze"));
}

static json_t *describe_upgrade(const json_t *op, const json_t *step)
{
    char path[32 + 2 * CR_HASH_BYTES];
    if (cr_client_step_start(step) != NULL) return json_pack("{s:s}", "state", "done");
    if (!changes_something(op)) return json_pack("{s:s}", "state", "cancelled");
    (void)snprintf(path, sizeof path, "/v1/contracts/%.64s", cr_client_text(op, "contract"));
    json_t *contract = cr_network_detail(path, "when the upgrade can take effect");
    json_t *announced = json_object_get(contract, "upgrade");
    json_t *upgrade = json_pack("{s:s, s:O*, s:O*}", "state", "announced", "from_ms",
                                json_object_get(announced, "from_ms"), "until_ms",
                                json_object_get(announced, "until_ms"));
    json_decref(contract);
    return upgrade;
}

json_t *cr_cli_describe_runs(const json_t *operations, const json_t *trace)
{
    json_t *description = json_object();
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *op = json_array_get(operations, i), *step = cr_client_step(trace, i);
        const json_t *start = cr_client_step_start(step);
        if (json_object_get(step, "actions") == NULL) continue; /* it has not taken effect */
        if (is_op(op, "deploy") && json_object_get(description, "contract") == NULL) {
            json_object_set(description, "contract", json_object_get(start, "contract"));
            json_object_set(description, "code", json_object_get(start, "code"));
        }
        if (is_op(op, "upgrade") && json_object_get(description, "upgrade") == NULL)
            json_object_set_new(description, "upgrade", describe_upgrade(op, step));
    }
    return description;
}

void cr_cli_print_runs(const json_t *description, const json_t *trace)
{
    const json_t *upgrade = json_object_get(description, "upgrade");
    if (json_object_get(description, "contract") != NULL) {
        printf("contract  %s  code=%s\n", cr_client_text(description, "contract"),
               cr_client_text(description, "code"));
    }
    if (upgrade != NULL) printf("upgrade   %s\n", cr_client_text(upgrade, "state"));
    for (size_t i = 0; i < json_array_size(trace); i++)
        print_output(0, json_array_get(trace, i));
}

void cr_cli_explain_notice(const json_t *upgrade)
{
    char from[CR_UTC_TIME_BYTES], until[CR_UTC_TIME_BYTES];
    if (cr_utc_time(cr_client_number(upgrade, "from_ms"), from)[0] == 0) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "nothing has changed yet; the same upgrade takes effect if it is sent again "
                      "between about %s and %s",
                      from, cr_utc_time(cr_client_number(upgrade, "until_ms"), until));
}
