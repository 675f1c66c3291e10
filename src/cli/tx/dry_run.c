/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/dry_run.h"

#include <inttypes.h>
#include <string.h>

#include "cli/contract/lookup.h"
#include "cli/contract/runs.h"
#include "cli/progress.h"
#include "cli/tx/result.h"
#include "client/older.h"
#include "client/trace.h"

static bool has_result(const json_t *answer, const char *result)
{
    return strcmp(cr_client_text(answer, "result"), result) == 0;
}

const char *cr_dry_run_failure(const json_t *answer)
{
    const json_t *operations = json_object_get(answer, "operations");
    const char *label = cr_client_text(answer, "result");
    for (size_t i = 0; i < json_array_size(operations) && strcmp(label, "ok") == 0; i++) {
        label = json_is_string(json_array_get(operations, i))
                    ? json_string_value(json_array_get(operations, i))
                    : "";
    }
    return label;
}

void cr_dry_run_warn(const json_t *answer, const char *when)
{
    const json_t *step = cr_client_failed_step(json_object_get(answer, "trace"));
    const char *result = cr_dry_run_failure(answer);
    char text[CR_WHY_BYTES];
    if (answer == NULL || strcmp(result, "ok") == 0) return;
    (void)cr_cli_fail(CR_EXIT_OK, "warning: %s would fail: %s", when,
                      cr_client_explain_step(result, step, text));
}

/* ---- asking ---- */

/* For a dry run that decides nothing, and whose transaction is not signed. */
static json_t *ask_or_warn(struct cr_urls *urls, const struct cr_bytes *signed_part,
                           const struct cr_quote_order *order, const char *what)
{
    char path[CR_QUOTE_PATH_BYTES];
    const struct cr_question question =
        cr_quote_question(signed_part->bytes, signed_part->count, order, path);
    struct cr_read read;
    if (cr_cli_read(urls, &question, &read) == CR_FOUND) return cr_read_take(&read);
    (void)cr_cli_fail(CR_EXIT_OK, "warning: no node says %s: %s", what, read.why);
    cr_read_free(&read);
    return NULL;
}

/* The upgrades to another code that have not run because of their notice. */
static uint32_t find_waiting(const struct cr_tx *tx, const json_t *answer)
{
    const json_t *trace = json_object_get(answer, "trace");
    const json_t *results = json_object_get(answer, "operations");
    uint32_t waiting = 0;
    size_t position = 0;
    struct cr_op op;
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX && cr_tx_op_next(tx, &position, &op); i++) {
        const char *result = cr_client_word(json_array_get(results, i));
        if (op.type != CR_OP_UPGRADE || cr_hash_is_zero(&op.other)) continue;
        const bool has_run = cr_client_step_start(cr_client_step(trace, i)) != NULL;
        if (strcmp(result, "too-early") == 0 || (strcmp(result, "ok") == 0 && !has_run))
            waiting |= 1U << i;
    }
    return waiting;
}

static void try_migration(struct cr_urls *urls, const struct cr_bytes *signed_part, uint32_t open,
                          json_t *answer)
{
    struct cr_tx tx;
    if (cr_tx_decode_unsigned(signed_part->bytes, signed_part->count, &tx) != CR_OK) return;
    const uint32_t waiting = find_waiting(&tx, answer);
    if (waiting == 0) return;
    const struct cr_quote_order order = {
        .open = open | waiting, .fee_max = UINT64_MAX, .skips_notice = true};
    json_t *later = ask_or_warn(urls, signed_part, &order, "whether the migration works");
    if (find_waiting(&tx, later) != 0) {
        char why[CR_WHY_BYTES];
        cr_network_warn(
            cr_older_refusal("/v1/trials?notice", "the migration was not tried; that", why));
    } else if (later != NULL) {
        cr_dry_run_warn(later, "on the present state, the upgrade after its notice");
        json_object_set(answer, "after_notice", later);
    }
    json_decref(later);
}

/* Fails only if there is no answer to judge. */
static int fetch_answer(struct cr_urls *urls, struct cr_preparation *p)
{
    cr_progress("asking for a dry run");
    if (cr_prepare_check(urls->client, p) == CR_OK) return CR_EXIT_OK;
    if (p->verdict == CR_PREPARE_UNANSWERED) return cr_cli_read_failure(&p->read);
    const bool is_judged = p->verdict != CR_PREPARE_NOT_BUILT && p->verdict != CR_PREPARE_GUARDED;
    return is_judged ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_USAGE, "%s", p->why);
}

int cr_dry_run_ask(struct cr_urls *urls, struct cr_preparation *p)
{
    const int code = fetch_answer(urls, p);
    const struct cr_bytes signed_part = {p->builder.bytes, p->builder.bytes_count};
    if (code == CR_EXIT_OK) try_migration(urls, &signed_part, cr_fuel_open(&p->file), p->answer);
    return code;
}

json_t *cr_dry_run_of_proposal(struct cr_urls *urls, const json_t *proposal)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    const json_t *hex = json_object_get(proposal, "transaction");
    const struct cr_bytes signed_part = {bytes, json_string_length(hex) / 2};
    const struct cr_quote_order order = {.fee_max = UINT64_MAX};
    const bool has_failed = strcmp(cr_client_text(proposal, "state"), "failed") == 0;
    if ((!has_failed && strcmp(cr_client_text(proposal, "state"), "open") != 0) ||
        !cr_cli_runs_code(json_object_get(proposal, "operations")) ||
        signed_part.count > sizeof bytes || !cr_json_read_hex(hex, bytes, signed_part.count))
        return NULL;
    json_t *answer = ask_or_warn(urls, &signed_part, &order, "what this proposal would do");
    if (has_failed && !has_result(answer, cr_client_text(proposal, "last_result"))) {
        json_decref(answer); /* the state has changed, so it explains nothing */
        return NULL;
    }
    try_migration(urls, &signed_part, 0, answer);
    return answer;
}

/* ---- showing ---- */

static void print_run(const char *title, const json_t *answer)
{
    const json_t *trace = json_object_get(answer, "trace");
    const json_t *quote = json_object_get(answer, "quote"), *fuel = json_object_get(quote, "fuel");
    if (answer == NULL) return;
    printf("%s  result=%s", title, cr_client_text(answer, "result"));
    if (cr_client_number(quote, "fee") > 0) {
        printf("  fee=%" PRIu64, cr_client_number(quote, "fee"));
        for (size_t i = 0; i < json_array_size(fuel); i++)
            printf("%s%lld", i == 0 ? "  fuel=" : ",", json_integer_value(json_array_get(fuel, i)));
    }
    printf("\n");
    cr_cli_print_logs(answer);
    for (size_t i = 0; i < json_array_size(trace); i++)
        cr_cli_print_step(0, json_array_get(trace, i));
    if (json_array_size(json_object_get(answer, "operations")) > 1) cr_tx_print_operations(answer);
}

void cr_dry_run_print(const json_t *answer)
{
    print_run("dry-run", answer);
    print_run("proposing", json_object_get(answer, "proposing"));
    print_run("after-notice", json_object_get(answer, "after_notice"));
}

/* ---- judging ---- */

static int explain_failure(const json_t *answer, const char *advice)
{
    return cr_cli_fail_run(cr_client_text(answer, "result"),
                           cr_client_failed_step(json_object_get(answer, "trace")), advice);
}

static int judge(const json_t *answer, const char *advice)
{
    return has_result(answer, "ok") ? CR_EXIT_OK : explain_failure(answer, advice);
}

int cr_dry_run_show(const json_t *answer, bool json)
{
    const json_t *proposing = json_object_get(answer, "proposing");
    if (json)
        cr_cli_print_json(json_deep_copy(answer));
    else
        cr_dry_run_print(answer);
    (void)cr_cli_printed(); /* before the message */
    return judge(proposing != NULL && has_result(answer, "ok") ? proposing : answer, "");
}

int cr_dry_run_check_fee(const struct cr_preparation *p)
{
    if (p->verdict == CR_PREPARE_READY) return CR_EXIT_OK;
    if (p->verdict != CR_PREPARE_FEE_TOO_HIGH && p->verdict != CR_PREPARE_NO_QUOTE)
        return explain_failure(p->answer, "; this transaction was not signed");
    return cr_cli_fail(p->verdict == CR_PREPARE_FEE_TOO_HIGH ? CR_EXIT_FAILED : CR_EXIT_UNKNOWN,
                       "--max-fee: %s; this transaction was not signed", p->why);
}

int cr_dry_run_limit_fee(struct cr_urls *urls, struct cr_tx_builder builder, uint64_t fee_max)
{
    struct cr_preparation p = {
        .policy = {.fee_max = fee_max, .skips_guard = true, .accepts_failure = true},
        .builder = builder};
    if (!cr_prepare_needs_dry_run(&p)) return CR_EXIT_OK;
    int code = cr_cli_need_contracts(urls);
    if (code == CR_EXIT_OK) code = fetch_answer(urls, &p);
    if (code == CR_EXIT_OK) code = cr_dry_run_check_fee(&p);
    cr_preparation_free(&p);
    return code;
}

int cr_dry_run_check(const json_t *answer, bool is_proposal)
{
    if (is_proposal && has_result(answer, "fee-unpaid"))
        return judge(answer, ". That account is the group; nothing was signed");
    return judge(answer,
                 is_proposal
                     ? "; nothing was signed. To propose a call that fails now, specify its fuel"
                     : "; nothing was signed");
}
