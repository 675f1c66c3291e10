/* SPDX-License-Identifier: Apache-2.0 */
#include "client/prepare.h"

#include <inttypes.h>
#include <string.h>

#include "client/older.h"
#include "client/seal/guard.h"
#include "client/sign.h"
#include "client/trace.h"

/* p->why is already written. */
static enum cr_err refuse(struct cr_preparation *p, enum cr_prepare_verdict verdict,
                          enum cr_err err)
{
    p->verdict = verdict;
    return p->err = err;
}

static enum cr_err refuse_for_memory(struct cr_preparation *p)
{
    return refuse(p, CR_PREPARE_NOT_BUILT, cr_client_fail(p->why, CR_ERR_FULL, "out of memory"));
}

void cr_preparation_free(struct cr_preparation *p)
{
    cr_read_free(&p->read);
    json_decref(p->answer);
    json_decref(p->fuel);
    p->answer = p->fuel = NULL;
}

/* ---- the bytes ---- */

/* The caller owns the list. NULL: out of memory. */
static json_t *list_with_fuel(const struct cr_preparation *p)
{
    json_t *amounts = p->fuel ? json_incref(p->fuel) : cr_fuel_choose(&p->file, NULL);
    json_t *list = amounts ? cr_fuel_add(&p->file, amounts) : NULL;
    json_decref(amounts);
    return list;
}

static enum cr_err end_builder(struct cr_preparation *p)
{
    struct cr_hash id;
    const enum cr_err err = cr_sign_end(&p->builder, &id, p->why);
    return err == CR_OK ? CR_OK : refuse(p, CR_PREPARE_NOT_BUILT, err);
}

enum cr_err cr_prepare_build(struct cr_preparation *p)
{
    struct cr_tx_file_failure failure;
    struct cr_tx_file file = p->file;
    struct cr_tx fields = *p->fields;
    json_t *fuelled = NULL;
    if (cr_fuel_is_missing(&file)) {
        file.operations = fuelled = list_with_fuel(p);
        if (!fuelled) return refuse_for_memory(p);
    }
    fields.flags = file.independent ? CR_TX_INDEPENDENT : 0;
    cr_tx_begin(&p->builder, p->bytes, CR_TX_BYTES_MAX, &fields);
    const enum cr_err err = cr_tx_file_add(&file, p->signer, &p->builder, &failure);
    json_decref(fuelled);
    if (err == CR_OK) return end_builder(p);
    return refuse(p, CR_PREPARE_NOT_BUILT, cr_client_fail(p->why, err, "%s", failure.text));
}

/* ---- the dry run ---- */

static bool limits_fee(const struct cr_prepare_policy *policy)
{
    return policy->fee_max != CR_NO_FEE_LIMIT && !policy->defers_fee_limit;
}

bool cr_prepare_needs_dry_run(const struct cr_preparation *p)
{
    return p->policy.always_runs_dry || limits_fee(&p->policy) || cr_fuel_is_missing(&p->file);
}

static struct cr_question question_of(const struct cr_preparation *p,
                                      char path[CR_QUOTE_PATH_BYTES])
{
    const struct cr_quote_order order = {.open = cr_fuel_open(&p->file),
                                         .fee_max = p->policy.fee_max,
                                         .skips_notice = p->policy.skips_notice};
    return cr_quote_question(p->builder.bytes, p->builder.bytes_count, &order, path);
}

struct cr_call *cr_prepare_ask(struct cr_client *client, const struct cr_preparation *p)
{
    char path[CR_QUOTE_PATH_BYTES];
    const struct cr_question question = question_of(p, path);
    return cr_ask(client, &question);
}

enum cr_err cr_prepare_limit_fee(uint64_t fee, uint64_t fee_max, char why[CR_WHY_BYTES])
{
    if (fee <= fee_max) return CR_OK;
    return cr_client_fail(why, CR_ERR_TOO_BIG,
                          "the fee of %" PRIu64 " units is above the limit of %" PRIu64, fee,
                          fee_max);
}

static enum cr_err judge_answer(struct cr_preparation *p)
{
    const json_t *quote = json_object_get(p->answer, "quote");
    const json_t *trace = json_object_get(p->answer, "trace");
    const char *result = cr_client_result(p->answer);
    json_t *quoted_fuel = json_object_get(quote, "fuel");
    p->fee = cr_client_number(quote, "fee");
    p->fuel = quoted_fuel ? json_incref(quoted_fuel) : cr_fuel_choose(&p->file, trace);
    if (!p->fuel) return refuse_for_memory(p);
    if (result[0] == 0) {
        return refuse(p, CR_PREPARE_NO_RESULT,
                      cr_client_fail(p->why, CR_ERR_UNAVAILABLE, "the dry run has no result"));
    }
    if (strcmp(result, "ok") != 0 && !(p->policy.accepts_failure && quote)) {
        (void)cr_client_explain_step(result, cr_client_failed_step(trace), p->why);
        return refuse(p, CR_PREPARE_WOULD_FAIL, CR_ERR_MISMATCH);
    }
    if (!limits_fee(&p->policy)) return CR_OK;
    if (!quote) {
        (void)cr_older_refusal("/v1/trials?quote", "the nodes name no fee; that", p->why);
        return refuse(p, CR_PREPARE_NO_QUOTE, CR_ERR_VERSION);
    }
    const enum cr_err err = cr_prepare_limit_fee(p->fee, p->policy.fee_max, p->why);
    return err == CR_OK ? CR_OK : refuse(p, CR_PREPARE_FEE_TOO_HIGH, err);
}

enum cr_prepare_verdict cr_prepare_judge(struct cr_preparation *p, json_t *answer)
{
    CR_ASSERT(p->answer == NULL && p->fuel == NULL);
    p->answer = answer;
    return judge_answer(p) == CR_OK ? CR_PREPARE_READY : p->verdict;
}

static enum cr_err run_dry(struct cr_client *client, struct cr_preparation *p)
{
    char path[CR_QUOTE_PATH_BYTES];
    const struct cr_question question = question_of(p, path);
    const struct cr_read *read = &p->read;
    if (cr_read(client, &question, &p->read) != CR_FOUND) {
        const enum cr_err of_status = read->status == 400 ? CR_ERR_MALFORMED : CR_ERR_UNAVAILABLE;
        return refuse(p, CR_PREPARE_UNANSWERED,
                      cr_client_fail(p->why, read->status == 0 ? read->err : of_status,
                                     "no node makes the dry run: %s", read->why));
    }
    memcpy(p->why, read->warning, sizeof p->why);
    (void)cr_prepare_judge(p, cr_read_take(&p->read));
    return p->err;
}

/* ---- the whole ---- */

enum cr_err cr_prepare_guard(struct cr_client *client, struct cr_preparation *p)
{
    struct cr_tx tx;
    if (cr_tx_decode_unsigned(p->builder.bytes, p->builder.bytes_count, &tx) != CR_OK) {
        return refuse(p, CR_PREPARE_NOT_BUILT,
                      cr_client_fail(p->why, CR_ERR_MALFORMED,
                                     "the operations do not form a valid transaction"));
    }
    const enum cr_err err = cr_seal_guard_tx(client, &tx, p->why);
    return err == CR_OK ? CR_OK : refuse(p, CR_PREPARE_GUARDED, err);
}

enum cr_err cr_prepare_check(struct cr_client *client, struct cr_preparation *p)
{
    enum cr_err err = end_builder(p);
    if (err == CR_OK && !p->policy.skips_guard) err = cr_prepare_guard(client, p);
    return err == CR_OK && cr_prepare_needs_dry_run(p) ? run_dry(client, p) : err;
}

enum cr_err cr_prepare_tx(struct cr_client *client, struct cr_preparation *p)
{
    enum cr_err err = cr_prepare_build(p);
    if (err == CR_OK) err = cr_prepare_check(client, p);
    return err == CR_OK && cr_fuel_is_missing(&p->file) ? cr_prepare_build(p) : err;
}
