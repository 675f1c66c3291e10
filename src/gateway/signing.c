/* SPDX-License-Identifier: Apache-2.0 */
/* signing.c: /v1/operations. It performs the actions of client/pay_once.h on the journal's
 * entry for an Idempotency-Key. Fuel that a request leaves out is found by a dry run, and the
 * journal keeps it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/fate.h"
#include "client/prepare.h"
#include "client/trace.h"
#include "gateway/owner.h"
#include "gateway/signer.h"
#include "os/report.h"

enum { GRACE_US = 4 * 1000 * 1000, STATUS_AGE_US_MAX = 200 * 1000, COMMIT_US_LEAST = 1000 };

/* ---- answers ---- */

/* Takes `problem`, and adds the members of an outcome to it. */
static void send_problem(struct cr_forward *forward, json_t *problem, json_t *outcome)
{
    json_object_update_missing(problem, outcome);
    if (!json_object_get(problem, "id"))
        json_object_set(problem, "id", json_object_get(forward->signing->entry, "id"));
    cr_gateway_send(forward, (unsigned)cr_client_number(problem, "status"), problem);
}

/* Only what has taken effect is a success, since many callers look at nothing but the status. */
static void send_outcome(struct cr_forward *forward, json_t *outcome)
{
    const json_t *results = json_object_get(outcome, "operations");
    const uint32_t failed = cr_client_count_failed(outcome);
    const bool is_final = strcmp(cr_client_text(outcome, "state"), "final") == 0;
    if (is_final && failed == 0) {
        cr_gateway_send(forward, 200, json_incref(outcome));
    } else if (is_final) {
        const bool has_effect = failed < json_array_size(results);
        send_problem(forward,
                     cr_gateway_problem(422, has_effect ? "partly-failed" : "all-failed",
                                        "'operations' has the result of each; those with 'ok' have "
                                        "taken effect"),
                     outcome);
    } else {
        const char *label = cr_client_result(outcome);
        const enum cr_result result = cr_tx_result_named(label);
        const json_t *step = cr_client_failed_step(json_object_get(outcome, "trace"));
        char text[CR_WHY_BYTES];
        const char *detail = step                     ? cr_client_explain_step(label, step, text)
                             : result != CR_RESULT_OK ? cr_result_text(result)
                                                      : label;
        send_problem(forward, cr_gateway_problem(422, label, detail), outcome);
    }
}

static void answer_open(struct cr_forward *forward, const char *label, const char *why)
{
    char detail[CR_WHY_BYTES + 64];
    (void)snprintf(detail, sizeof detail, "%s; send the same request with the same key again", why);
    send_problem(forward, cr_gateway_problem(503, label, detail), NULL);
}

/* Of its operation in a shared transaction. Empty: the outcome does not have it. */
static const char *own_result(const struct cr_signing *s, const json_t *outcome)
{
    if (strcmp(cr_client_text(outcome, "state"), "final") != 0) return cr_client_result(outcome);
    return cr_client_word(json_array_get(json_object_get(outcome, "operations"), s->operation));
}

/* Prints the outcome once for all writes. False: out of memory, or no honest node's is so long. */
static bool send_shared_success(struct cr_forward *forward, json_t *outcome)
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    char *text = signer->printed.text, answer[sizeof signer->printed.text + 40];
    if (signer->printed.outcome != outcome) {
        json_t *common = json_copy(outcome);
        json_object_del(common, "operations");
        json_object_del(common, "operation");
        json_decref(signer->printed.outcome);
        signer->printed.outcome = json_incref(outcome);
        signer->printed.count = json_dumpb(common, text, sizeof signer->printed.text, JSON_COMPACT);
        json_decref(common);
    }
    if (signer->printed.count == 0 || signer->printed.count > sizeof signer->printed.text)
        return false;
    const int count = snprintf(answer, sizeof answer, "%.*s,\"operation\":%" PRIu64 "}\n",
                               (int)signer->printed.count - 1, text, forward->signing->operation);
    cr_gateway_send_text(forward, answer, (size_t)count);
    return true;
}

/* False: out of memory. */
static bool send_shared_failure(struct cr_forward *forward, json_t *outcome, const char *result)
{
    json_t *own = json_pack("{s:s, s:s, s:I}", "state", "rejected", "result", result, "operation",
                            (json_int_t)forward->signing->operation);
    if (!own) return false;
    json_object_update_missing(own, outcome);
    json_object_del(own, "operations");
    send_outcome(forward, own);
    json_decref(own);
    return true;
}

/* A write that has shared its transaction is answered as if it had been alone in it. */
static void answer_outcome(struct cr_forward *forward, json_t *outcome)
{
    const struct cr_signing *s = forward->signing;
    forward->is_repeated = !s->pay.has_signed || s->is_adopted;
    if (!s->is_shared) {
        send_outcome(forward, outcome);
        return;
    }
    const char *result = own_result(s, outcome);
    const bool is_success =
        strcmp(result, "ok") == 0 && strcmp(cr_client_text(outcome, "state"), "final") == 0;
    const bool is_sent = is_success ? send_shared_success(forward, outcome)
                                    : result[0] && send_shared_failure(forward, outcome, result);
    if (!is_sent) answer_open(forward, "unavailable", "the result of this operation is not known");
}

static void refuse_reused_key(struct cr_forward *forward)
{
    cr_gateway_refuse(forward, 422, "key-reused",
                      "this Idempotency-Key was used for other operations; nothing was done now");
}

/* What follows from an answer with a warning is reported, but not stored. */
static void keep_warning(struct cr_forward *forward, const char *warning)
{
    struct cr_signing *s = forward->signing;
    if (!warning[0]) return;
    (void)snprintf(s->warning, sizeof s->warning, "%s", warning);
    forward->warning = s->warning;
    s->pay.is_unconfirmed = true;
}

static void report_journal(const struct cr_gateway_signer *signer, const char *fault)
{
    char path[600], text[200];
    if (fault == cr_journal_race) return;
    cr_report(CR_LOG_LEVEL_ERROR, "gateway", "journal-failed", "path=%s text=%s",
              cr_report_quote(signer->path, path, sizeof path),
              cr_report_quote(fault, text, sizeof text));
}

static void refuse_for_journal(struct cr_forward *forward, const char *fault)
{
    char why[200];
    report_journal(forward->gateway->signer, fault);
    (void)snprintf(why, sizeof why, "the journal of the gateway: %s", fault);
    answer_open(forward, "unavailable", why);
}

/* ---- the entry ---- */

/* Of an entry or a finding. */
static void note_sharing(struct cr_signing *s, const json_t *entry)
{
    s->operation = cr_client_number(entry, "operation");
    s->is_shared =
        json_object_get(entry, "operation") &&
        cr_json_read_hex(json_object_get(entry, "id"), s->shared_id.bytes, CR_HASH_BYTES);
}

/* Takes `entry`, to which s->is_shared applies. */
static void set_entry(struct cr_signing *s, json_t *entry)
{
    json_decref(s->entry);
    json_decref(s->settled);
    s->entry = entry;
    s->settled = s->is_shared ? NULL : json_incref(entry);
}

/* With a commit of its own. Takes `next`. Returns the failure, or NULL. */
static const char *store(struct cr_gateway_signer *signer, struct cr_signing *s, json_t *next)
{
    const char *fault = cr_journal_begin_group(signer->journal);
    if (!fault) {
        fault = cr_entries_replace(&signer->packs, &s->name, s->entry, next);
        fault = cr_journal_end_group(signer->journal, fault);
    }
    note_sharing(s, fault ? s->entry : next);
    if (fault)
        json_decref(next);
    else
        set_entry(s, next);
    return fault;
}

/* False: the request is answered. */
static bool read_entry(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    struct cr_gateway_signer *signer = forward->gateway->signer;
    json_t *entry;
    const char *fault = cr_entries_find(&signer->packs, &s->name, &entry);
    note_sharing(s, entry);
    set_entry(s, entry);
    if (s->is_shared) {
        const struct cr_hash key = cr_shared_outcome_key(signer->journal, &s->shared_id);
        fault = cr_journal_find(signer->journal, &key, &s->settled);
    }
    if (fault) {
        refuse_for_journal(forward, fault);
        return false;
    }
    if (!s->entry || s->is_lookup || cr_journal_has_hash(s->entry, "request", &s->request))
        return true;
    refuse_reused_key(forward);
    return false;
}

/* ---- what another gateway or client has done, by the record of --once ---- */

/* Performs the next action. Each action ends with a call of it, or with an answer. */
static void advance(struct cr_forward *forward);
/* The first step, with which a request can also begin again. */
static void ask_for_status(struct cr_forward *forward);

/* Reads the path that has `name` between two texts. */
static void ask_about(struct cr_forward *forward, const char *before, const char *name,
                      const char *after, void (*on_done)(struct cr_forward *forward))
{
    char escaped[3 * CR_STATE_KEY_BYTES_MAX + 4], path[sizeof escaped + 64];
    CR_ASSERT(cr_http_escape(name, strnlen(name, CR_STATE_KEY_BYTES_MAX), escaped, sizeof escaped));
    (void)snprintf(path, sizeof path, "%s%s%s", before, escaped, after);
    const struct cr_question question = {.request = {.method = "GET", .path = path}};
    cr_gateway_await(forward, cr_ask(forward->gateway->client, &question), on_done);
}

/* s->end takes the place of our own transaction's outcome, if there is one. */
static void adopt_outcome(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    s->is_adopted = true;
    s->pay.answer = cr_fate_of(&s->end, 0, &s->chain);
    if (s->is_lookup || s->pay.action != CR_PAY_SEND)
        answer_outcome(forward, s->end.item);
    else
        advance(forward);
}

static void take_outcome(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    json_decref(s->end.item);
    s->end.item = cr_call_parse(&forward->call->reply);
    s->end.delivery = cr_delivery_judge(cr_call_status(forward->call), s->end.item);
    keep_warning(forward, forward->call->warning);
    if (s->end.delivery != CR_DELIVERY_FINAL && s->end.delivery != CR_DELIVERY_REJECTED) {
        answer_open(
            forward, "unavailable",
            s->is_shared && !s->is_lookup
                ? "a recovery has put its transaction out of order, so that must expire first"
                : "the nodes give no outcome for this key");
        return;
    }
    adopt_outcome(forward);
}

/* Takes `outcome`. NULL: out of memory. */
static void adopt_payment(struct cr_forward *forward, json_t *outcome)
{
    struct cr_signing *s = forward->signing;
    json_decref(s->end.item);
    s->end.item = outcome;
    s->end.delivery = CR_DELIVERY_FINAL;
    if (outcome)
        adopt_outcome(forward);
    else
        answer_open(forward, "unavailable", "out of memory");
}

/* Returns `out`. NULL: the request has no record. */
static const char *find_record_key(const struct cr_forward *forward,
                                   char out[CR_STATE_KEY_BYTES_MAX])
{
    const struct cr_signing *s = forward->signing;
    const char *prefix = json_string_value(json_object_get(s->entry, "once"));
    if (!prefix) prefix = forward->gateway->signer->once;
    return prefix && !s->is_shared ? cr_signing_record_key(s, prefix, out) : NULL;
}

static void take_contents(struct cr_forward *forward)
{
    char key[CR_STATE_KEY_BYTES_MAX];
    json_t *contents = cr_call_parse(&forward->call->reply);
    const enum cr_err err = cr_once_record_compare(forward->gateway->signer, forward->signing,
                                                   find_record_key(forward, key), contents);
    if (err == CR_OK)
        ask_about(forward, "/v1/transactions/", cr_client_text(contents, "id"), "", take_outcome);
    else if (err == CR_ERR_MISMATCH)
        refuse_reused_key(forward);
    else
        answer_open(forward, "unavailable", "the nodes do not show the transaction of this key");
    json_decref(contents);
}

static void judge_record(struct cr_forward *forward, const json_t *record)
{
    const char *id = cr_once_record_transaction(record);
    const enum cr_once_verdict verdict =
        cr_once_record_judge(forward->gateway->signer, forward->signing, record);
    if (verdict == CR_ONCE_KEY_TAKEN) {
        answer_open(forward, "key-taken",
                    "the record of --once was written, but the nodes "
                    "do not show that this account has done so");
    } else if (verdict == CR_ONCE_KEY_REUSED) {
        refuse_reused_key(forward);
    } else if (!id[0]) {
        adopt_payment(forward, cr_once_record_outcome(record, verdict));
    } else if (verdict == CR_ONCE_PAID_BY_CLIENT) {
        ask_about(forward, "/v1/transactions/", id, "/contents", take_contents);
    } else {
        ask_about(forward, "/v1/transactions/", id, "", take_outcome);
    }
}

/* `record` is part of `answer`, if there is one. */
static void judge_answer(struct cr_forward *forward, const json_t *answer, const json_t *record)
{
    const struct cr_signing *s = forward->signing;
    const struct cr_call *call = forward->call;
    const uint64_t commit = call->reply.height.commit;
    keep_warning(forward, call->warning);
    if (cr_call_status(call) == 200)
        judge_record(forward, record);
    else if (strcmp(cr_client_result(answer), "no-such-key") != 0)
        answer_open(forward, "unavailable", cr_call_error(call));
    else if (call->warning[0] || (commit > 0 && commit < s->failed_commit) ||
             cr_once_record_has_failed_check(s))
        answer_open(forward, "unavailable", "another gateway may have done it");
    else
        s->if_unpaid(forward);
}

static void take_record(struct cr_forward *forward)
{
    json_t *record = cr_call_parse(&forward->call->reply);
    judge_answer(forward, record, record);
    json_decref(record);
}

/* Only the history names the transaction, but the state also has the writer. */
static void take_history(struct cr_forward *forward)
{
    char key[CR_STATE_KEY_BYTES_MAX];
    json_t *page = cr_call_parse(&forward->call->reply);
    const char *label = cr_client_result(page);
    if (strcmp(label, "pruned") == 0 || strcmp(label, "not-indexed") == 0)
        ask_about(forward, "/v1/state/", find_record_key(forward, key), "", take_record);
    else
        judge_answer(forward, page, json_array_get(json_object_get(page, "versions"), 0));
    json_decref(page);
}

/* The cause of any failure may be that another gateway or client was first. */
static void ask_for_record(struct cr_forward *forward, void (*if_unpaid)(struct cr_forward *))
{
    char key[CR_STATE_KEY_BYTES_MAX];
    forward->signing->if_unpaid = if_unpaid;
    if (find_record_key(forward, key))
        ask_about(forward, "/v1/history/", key, "?limit=1", take_history);
    else
        if_unpaid(forward);
}

/* ---- signing, after a dry run if need be ---- */

/* `fuel` may be NULL. A write that shares a signature gets its entry as it is stored. */
static void sign_anew(struct cr_forward *forward, json_t *fuel)
{
    struct cr_signing *s = forward->signing;
    if (!s->write) s->next = cr_signing_new_entry(forward->gateway->signer, s, fuel);
    s->pay.entry = (struct cr_pay_entry){.exists = true, .valid_until = cr_signing_valid_until(s)};
    advance(forward);
}

/* Nothing is signed. The rejection is stored like any other, so the key keeps its answer. */
static void keep_failed_dry_run(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    const json_t *answer = s->end.item;
    json_t *outcome =
        json_pack("{s:s, s:s, s:s, s:b, s:O*, s:O*}", "state", "rejected", "result",
                  cr_client_result(answer), "outcome", "definite", "dry_run", true, "operations",
                  json_object_get(answer, "operations"), "trace", json_object_get(answer, "trace"));
    json_t *entry = json_pack("{s:o, s:o}", "request", cr_json_id(&s->request), "outcome", outcome);
    const char *fault = entry && s->pay.is_unconfirmed
                            ? NULL
                            : store(forward->gateway->signer, s, json_incref(entry));
    if (fault)
        refuse_for_journal(forward, fault);
    else
        answer_outcome(forward, outcome);
    json_decref(entry);
}

/* guarding.c applies the guard first, and keeps writes in their order meanwhile. fee_limit.c limits
 * the fee of a request without contracts. */
static struct cr_preparation preparation_of(const struct cr_forward *forward)
{
    const struct cr_signing *s = forward->signing;
    const uint64_t *fee_max = forward->gateway->options.fee_max;
    return (struct cr_preparation){
        .policy = {.fee_max = fee_max && s->needs_budget ? *fee_max : CR_NO_FEE_LIMIT,
                   .skips_guard = true},
        .file = s->file};
}

static void refuse_for_fee(struct cr_forward *forward, enum cr_err err, const char *why)
{
    if (err == CR_ERR_TOO_BIG)
        cr_gateway_refuse(forward, 403, "forbidden", why);
    else
        answer_open(forward, "unavailable", why);
}

static void sign_within_limit(struct cr_forward *forward)
{
    char why[CR_WHY_BYTES];
    const enum cr_err err = cr_fee_limit_check(forward, why);
    if (err != CR_OK)
        refuse_for_fee(forward, err, why);
    else
        sign_anew(forward, NULL);
}

/* Whether the cause may go away, as that of unknown-account does. */
static bool may_pass(enum cr_result result, const json_t *answer)
{
    return cr_delivery_judge(200, answer) != CR_DELIVERY_OPEN || result == CR_RESULT_OVER_QUOTA ||
           result == CR_RESULT_OVER_FUEL;
}

static void take_failed_dry_run(struct cr_forward *forward, json_t *answer)
{
    const struct cr_call *call = forward->call;
    const char *label = cr_client_result(answer);
    const enum cr_result result = cr_tx_result_named(label);
    if (result == CR_RESULT_OK) { /* there is no label, or one that this program does not know */
        answer_open(forward, "unavailable",
                    answer ? "the dry run has no result" : cr_call_error(call));
    } else if (may_pass(result, answer) || cr_pool_reply_staleness(&call->reply)) {
        answer_open(forward, label, cr_result_text(result));
    } else {
        forward->signing->end.item = json_incref(answer);
        forward->signing->failed_commit = call->reply.height.commit;
        keep_warning(forward, cr_call_warning(forward->call));
        ask_for_record(forward, keep_failed_dry_run);
    }
}

static void take_dry_run(struct cr_forward *forward)
{
    const struct cr_call *call = forward->call;
    struct cr_preparation p = preparation_of(forward);
    const enum cr_prepare_verdict verdict =
        cr_prepare_judge(&p, cr_call_status(call) == 200 ? cr_call_parse(&call->reply) : NULL);
    if (verdict == CR_PREPARE_READY)
        sign_anew(forward, p.fuel);
    else if (verdict == CR_PREPARE_WOULD_FAIL || verdict == CR_PREPARE_NO_RESULT)
        take_failed_dry_run(forward, p.answer);
    else
        refuse_for_fee(forward, p.err, p.why);
    cr_preparation_free(&p);
}

static void ask_for_dry_run(struct cr_forward *forward)
{
    struct cr_preparation p = preparation_of(forward);
    if (cr_signing_build_trial(forward->gateway->signer, forward->signing, &p.builder))
        cr_gateway_await(forward, cr_prepare_ask(forward->gateway->client, &p), take_dry_run);
    else
        answer_open(forward, "unavailable", "out of memory");
}

/* ---- the actions ---- */

static void sign_request(struct cr_forward *forward)
{
    const struct cr_signing *s = forward->signing;
    const struct cr_completion *completion = &forward->gateway->signer->completion;
    const struct cr_preparation p = preparation_of(forward);
    if (completion->state == CR_JOURNAL_HAS_GAP)
        answer_open(forward, "unavailable", completion->why);
    else if (!s->entry && cr_prepare_needs_dry_run(&p))
        cr_trials_add(forward, ask_for_dry_run);
    else if (!s->entry && forward->gateway->options.fee_max)
        cr_fee_limit_await_tariff(forward, sign_within_limit);
    else
        sign_anew(forward, json_object_get(s->entry, "fuel"));
}

static void on_timeout(void *context)
{
    struct cr_signing *s = context;
    const bool is_held = s->queue != &s->forward->gateway->signer->completing;
    cr_signing_leave(s);
    answer_open(s->forward, "unavailable",
                is_held ? "this write waits for the outcome of earlier ones"
                        : "the gateway is still completing its journal");
}

static void wait_until_deadline(struct cr_signing *s, struct cr_signings *queue,
                                void (*then)(struct cr_forward *forward))
{
    cr_signing_wait(s, queue, then);
    s->timeout = (struct cr_timer){.fire = on_timeout, .context = s};
    cr_timer_set(&s->forward->gateway->client->pool.loop, &s->timeout, s->deadline_us);
}

static void on_entry_stored(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    json_t *next = s->next;
    s->next = NULL;
    if (s->fault == cr_journal_race) {
        ask_for_status(forward);
    } else if (s->fault == cr_quota_exceeded) {
        answer_open(forward, "above-quota", s->fault);
    } else if (s->fault) {
        refuse_for_journal(forward, s->fault);
    } else {
        s->is_shared = s->write != NULL;
        set_entry(s, json_incref(next));
        s->pay.entry.valid_until = cr_client_number(next, "valid_until");
        advance(forward);
    }
    json_decref(next);
}

static void store_entry(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    if (s->write)
        wait_until_deadline(s, &forward->gateway->signer->packing, on_entry_stored);
    else
        cr_signing_wait(s, &forward->gateway->signer->storing, on_entry_stored);
}

static void take_answer(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    if (s->is_shared && s->end.delivery == CR_DELIVERY_FINAL)
        s->pay.answer = own_result(s, s->end.item)[0] ? CR_FATE_FINAL : CR_FATE_UNKNOWN;
    else
        s->pay.answer = cr_fate_of(&s->end, s->pay.entry.valid_until, &s->chain);
    s->failed_commit = cr_client_number(s->end.item, "commit_index");
    json_object_set(s->end.item, "id", json_object_get(s->entry, "id"));
    if (!forward->warning) forward->warning = s->end.quorum_warning;
    if (s->end.is_unconfirmed) keep_warning(forward, s->end.text);
    const bool is_lost = s->pay.answer == CR_FATE_PRUNED && !cr_pay_is_reopened(&s->pay);
    if (s->pay.answer == CR_FATE_REJECTED || is_lost)
        ask_for_record(forward, advance);
    else
        advance(forward);
}

/* A request that is repeated after a recovery follows the shared writes that were sent again. */
static const char *renew_place(struct cr_gateway_signer *signer, const struct cr_signing *s)
{
    struct cr_journal *journal = signer->journal;
    if (cr_sequence_is_empty(journal)) return NULL;
    const char *fault = cr_journal_begin_group(journal);
    if (fault) return fault;
    return cr_journal_end_group(journal, cr_signing_add_to_sequence(signer, s, s->entry));
}

static void send_entry(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    struct cr_gateway_signer *signer = forward->gateway->signer;
    const char *fault = NULL;
    bool is_withheld = false;
    if (s->is_shared && !s->pay.has_signed && s->chain.commit_index <= s->pay.entry.valid_until)
        fault = cr_sequence_is_withheld(signer->journal, &s->shared_id, s->chain.era, &is_withheld);
    if (!s->is_shared && cr_pay_is_reopened(&s->pay)) fault = renew_place(signer, s);
    if (fault)
        refuse_for_journal(forward, fault);
    else if (is_withheld)
        ask_about(forward, "/v1/transactions/", cr_client_text(s->entry, "id"), "", take_outcome);
    else
        cr_signing_wait(s, &signer->sending, take_answer);
}

static void take_kept_commit(struct cr_forward *forward)
{
    json_t *problem = cr_call_parse(&forward->call->reply);
    forward->signing->pay.kept_commit = cr_client_number(problem, "kept_commit");
    keep_warning(forward, forward->call->warning);
    json_decref(problem);
    advance(forward);
}

static void ask_for_kept_commit(struct cr_forward *forward)
{
    char path[CR_KEPT_PATH_BYTES];
    const struct cr_question question = {
        .request = {.method = "GET",
                    .path = cr_fate_kept_path(forward->signing->pay.entry.era, path)}};
    cr_gateway_await(forward, cr_ask(forward->gateway->client, &question), take_kept_commit);
}

/* The ledger has the outcome in any case. After a fault, the next request asks the nodes again. */
static void on_outcome_stored(struct cr_forward *forward)
{
    if (forward->signing->fault) report_journal(forward->gateway->signer, forward->signing->fault);
    advance(forward);
}

static void store_outcome(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    if (!s->is_shared) s->next = cr_signing_add_outcome(s, json_copy(s->entry));
    cr_signing_wait(s, &forward->gateway->signer->storing, on_outcome_stored);
}

static void report_verdict(struct cr_forward *forward)
{
    const struct cr_signing *s = forward->signing;
    const char *label = cr_client_result(s->end.item);
    const enum cr_result refusal = cr_tx_result_named(label);
    if (s->pay.verdict == CR_PAY_AS_STORED)
        answer_outcome(forward, json_object_get(s->settled, "outcome"));
    else if (s->pay.verdict == CR_PAY_NODES_BEHIND)
        answer_open(forward, "unavailable", CR_PAY_NODES_BEHIND_TEXT);
    else if (s->end.delivery == CR_DELIVERY_FINAL || s->end.delivery == CR_DELIVERY_REJECTED)
        answer_outcome(forward, s->end.item);
    else if (s->pay.answer == CR_FATE_PRUNED && cr_pay_is_reopened(&s->pay))
        answer_open(forward, label, "a recovery may have undone it, and no node has that history");
    else if (refusal != CR_RESULT_OK) /* such as unknown-account: it may still execute */
        answer_open(forward, label, cr_result_text(refusal));
    else
        answer_open(forward, "unavailable", s->end.text);
}

static void advance(struct cr_forward *forward)
{
    switch (cr_pay_next(&forward->signing->pay)) {
    case CR_PAY_SIGN: cr_signing_guard(forward, sign_request); break;
    case CR_PAY_STORE: store_entry(forward); break;
    case CR_PAY_SEND: send_entry(forward); break;
    case CR_PAY_ASK_KEPT: ask_for_kept_commit(forward); break;
    case CR_PAY_STORE_OUTCOME: store_outcome(forward); break;
    case CR_PAY_REPORT: report_verdict(forward); break; /* without options it is the last action */
    case CR_PAY_BEGIN:
    case CR_PAY_FORGET:
    case CR_PAY_DONE: CR_UNREACHABLE();
    }
}

/* ---- a key without a stored outcome ---- */

static void begin_pay(struct cr_signing *s)
{
    s->pay = (struct cr_pay){.entry = cr_fate_read_entry(s->settled ? s->settled : s->entry,
                                                         cr_client_number(s->entry, "valid_until")),
                             .era = s->chain.era,
                             .height = s->chain.commit_index};
    if (s->entry && !json_object_get(s->entry, "id")) /* its dry run has failed */
        s->pay.entry.outcome = CR_FATE_REJECTED;
}

static void look_up_transaction(struct cr_forward *forward)
{
    const struct cr_signing *s = forward->signing;
    const char *id = cr_client_text(s->finding ? s->finding : s->entry, "id");
    if (id[0]) {
        ask_about(forward, "/v1/transactions/", id, "", take_outcome);
    } else if (forward->gateway->signer->completion.state != CR_JOURNAL_COMPLETE) {
        answer_open(forward, "unavailable",
                    "the journal does not have this key, and is incomplete");
    } else {
        json_t *problem = cr_gateway_problem(404, "unknown-key",
                                             "no request with this Idempotency-Key is known here");
        json_object_set_new(problem, "outcome", json_string("unknown"));
        send_problem(forward, problem, NULL);
    }
}

/* The entry is open, so the transaction is sent again, and the nodes answer with its outcome. */
static void adopt_finding(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    json_t *entry = NULL;
    if (cr_signing_entry_of(forward->gateway->signer, s, s->finding, &entry) == CR_ERR_MISMATCH) {
        refuse_reused_key(forward);
        return;
    }
    const char *fault = store(forward->gateway->signer, s, entry);
    begin_pay(s);
    if (fault)
        refuse_for_journal(forward, fault);
    else
        advance(forward);
}

static void begin_unsettled(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    struct cr_completion *completion = &forward->gateway->signer->completion;
    json_t *finding;
    json_decref(s->finding);
    s->finding = NULL;
    const char *fault = cr_completion_find(completion, &s->name, &finding);
    /* A transaction is replaced only by one that lives longer. */
    if (cr_client_number(finding, "valid_until") > s->pay.entry.valid_until)
        s->finding = json_incref(finding);
    json_decref(finding);
    if (s->finding) note_sharing(s, s->finding);
    if (completion->mark.unchecked > 0 && !s->entry && !s->finding)
        forward->warning = "if a journal was lost, this key may have executed in a pruned commit";
    if (completion->state == CR_JOURNAL_UNCONFIRMED)
        forward->warning = "too few nodes confirm that the journal has all keys";
    if (fault)
        refuse_for_journal(forward, fault);
    else if (json_object_get(s->finding, "unconfirmed"))
        answer_open(forward, "unavailable", "this key may be used, but too few nodes confirm it");
    else if (s->finding && cr_completion_reopen_gap(completion))
        ask_for_status(forward);
    else if (s->is_lookup)
        ask_for_record(forward, look_up_transaction);
    else if (s->finding)
        adopt_finding(forward);
    else
        advance(forward);
}

/* ---- the status, and the wait for a complete journal ---- */

static void on_completed(struct cr_forward *forward)
{
    const struct cr_completion *completion = &forward->gateway->signer->completion;
    if (completion->state == CR_JOURNAL_UNCHECKED)
        answer_open(forward, "unavailable", completion->why);
    else
        ask_for_status(forward); /* its own may be old by now */
}

static void on_redone(struct cr_forward *forward)
{
    if (forward->signing->fault)
        refuse_for_journal(forward, forward->signing->fault);
    else
        ask_for_status(forward);
}

/* Other requests do not wait for undone writes, which may need them, as they need `register`. */
static bool writes_records(const struct cr_signing *s)
{
    return cr_signing_has_operation(s, "put") || cr_signing_has_operation(s, "delete");
}

static void on_status(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    struct cr_gateway_signer *signer = forward->gateway->signer;
    if (s->fault) answer_open(forward, "unavailable", s->fault);
    if (s->fault || !read_entry(forward)) return;
    s->chain = signer->chain;
    begin_pay(s);
    if (s->pay.entry.outcome >= CR_FATE_REJECTED && !cr_pay_is_reopened(&s->pay))
        advance(forward);
    else if (cr_redo_is_due(signer) && writes_records(s))
        wait_until_deadline(s, &signer->redoing, on_redone);
    else if (signer->completion.state != CR_JOURNAL_UNCHECKED)
        begin_unsettled(forward);
    else if (signer->completion.call)
        wait_until_deadline(s, &signer->completing, on_completed);
    else
        answer_open(forward, "unavailable", signer->completion.why);
}

/* Returns why no request can go on with this status, or NULL. */
static const char *read_status(struct cr_gateway_signer *signer, const struct cr_call *call,
                               char why[CR_WHY_BYTES])
{
    struct cr_client_chain chain;
    json_t *status = call->err == CR_OK ? cr_call_parse(&call->reply) : NULL;
    const bool has_chain = cr_client_chain_read(status, &chain);
    /* A stale node may have missed a recovery. */
    const bool is_current =
        json_is_true(json_object_get(status, "ready")) && !cr_pool_reply_staleness(&call->reply);
    json_decref(status);
    if (!has_chain) return cr_call_error(call);
    if (!is_current) return "no node is current";
    const char *fault = cr_owner_claim(signer->journal, &signer->account, &chain.genesis_id);
    if (fault) {
        report_journal(signer, fault);
        (void)snprintf(why, CR_WHY_BYTES, "the journal of the gateway: %s", fault);
        return why;
    }
    signer->chain = chain;
    signer->chain_us = signer->client->pool.loop.now_us;
    if (!signer->completion.call) signer->is_pass_early = !signer->has_had_request;
    cr_completion_note(&signer->completion, &chain, !call->is_unconfirmed);
    return NULL;
}

static void take_status(struct cr_gateway_signer *signer)
{
    struct cr_call *call = signer->status;
    char why[CR_WHY_BYTES];
    signer->status = NULL;
    cr_signings_resume(&signer->asking, read_status(signer, call, why));
    cr_call_free(call);
}

static void ask_for_status(struct cr_forward *forward)
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    signer->has_had_request = true;
    if (!signer->status) signer->status = cr_ask(signer->client, &cr_status_question);
    if (signer->status)
        cr_signing_wait(forward->signing, &signer->asking, on_status);
    else
        answer_open(forward, "unavailable", "out of memory");
}

/* A new key has no outcome that a recovery could have undone, so a recent status is enough. On the
 * fastest chain its transaction still gets three quarters of its life. */
static void begin_new_write(struct cr_forward *forward)
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    const uint64_t life_us = cr_client_fit_ttl(&signer->chain, CR_TTL_PRESET) * COMMIT_US_LEAST;
    const uint64_t age_us_max = cr_min(life_us / 4, STATUS_AGE_US_MAX);
    const uint64_t age_us = signer->client->pool.loop.now_us - signer->chain_us;
    const bool would_overtake = !TAILQ_EMPTY(&signer->asking) || cr_redo_is_due(signer);
    if (age_us > age_us_max || would_overtake || signer->completion.state != CR_JOURNAL_COMPLETE) {
        ask_for_status(forward);
        return;
    }
    if (age_us > age_us_max / 2 && !signer->status)
        signer->status = cr_ask(signer->client, &cr_status_question);
    forward->signing->chain = signer->chain;
    begin_pay(forward->signing);
    begin_unsettled(forward);
}

static void take_completion(struct cr_gateway_signer *signer)
{
    struct cr_completion *completion = &signer->completion;
    cr_completion_take_answer(completion);
    if (!completion->call && signer->is_pass_early) {
        signer->is_pass_early = false;
        cr_completion_rest(completion);
        if (signer->has_had_request) cr_completion_note(completion, &signer->chain, false);
    }
    if (!completion->call) cr_signings_resume(&signer->completing, NULL);
}

/* ---- what the loop calls ---- */

bool cr_gateway_signer_take(struct cr_gateway_signer *signer, const struct cr_call *call)
{
    if (!signer) return false;
    if (call == signer->status) {
        take_status(signer);
    } else if (call == signer->kept) {
        cr_redo_take_kept_commit(signer);
    } else if (call == signer->newer.call) {
        cr_redo_take_newer_writes(signer);
    } else if (call == signer->settings) {
        cr_fee_limit_take_settings(signer);
    } else if (call == signer->quota.call) {
        cr_quota_watch_take_answer(&signer->quota);
    } else if (call == signer->completion.call) {
        take_completion(signer);
    } else {
        return cr_flights_take(signer, call);
    }
    return true;
}

void cr_gateway_signer_flush(struct cr_gateway_signer *signer)
{
    if (!signer) return;
    cr_guarding_resume(signer);
    cr_flights_send(signer);
    while (cr_group_commit(signer) || cr_redo_advance(signer))
        cr_flights_send(signer);
    if (signer->hardware) cr_hardware_probe(signer->hardware);
}

void cr_gateway_signer_stop(struct cr_gateway_signer *signer)
{
    if (signer && signer->hardware) cr_hardware_stop(signer->hardware);
    while (signer && !TAILQ_EMPTY(&signer->guarding))
        on_timeout(TAILQ_FIRST(&signer->guarding));
    if (signer) cr_signings_resume(&signer->pricing, "the gateway stops");
    while (signer && !TAILQ_EMPTY(&signer->packing))
        on_timeout(TAILQ_FIRST(&signer->packing));
    while (signer && !TAILQ_EMPTY(&signer->redoing))
        on_timeout(TAILQ_FIRST(&signer->redoing));
}

/* ---- the request ---- */

/* False: the request is answered. */
static bool begin_request(struct cr_forward *forward, uint64_t wait_us)
{
    struct cr_signing *s = forward->signing = calloc(1, sizeof *s);
    if (!s) {
        cr_gateway_refuse(forward, 503, "unavailable", "out of memory");
        return false;
    }
    s->forward = forward;
    s->deadline_us = forward->gateway->client->pool.loop.now_us + wait_us + GRACE_US;
    if (cr_signing_read_name(&forward->stream->head, &s->name)) return true;
    cr_gateway_refuse(forward, 400, "malformed",
                      "send one header Idempotency-Key with 1 to 255 bytes, such as a UUID");
    return false;
}

void cr_gateway_sign(struct cr_forward *forward, uint64_t wait_us)
{
    const char *type = cr_http_head_find(&forward->stream->head, "Content-Type");
    if (!type || strncasecmp(type, "application/json", 16) != 0 || !strchr("; ", type[16])) {
        cr_gateway_refuse(forward, 415, "media-type", "Content-Type must be application/json");
    } else if (cr_http_head_find(&forward->stream->head, "Content-Encoding")) {
        cr_gateway_refuse(forward, 415, "media-type", "send the body without Content-Encoding");
    } else if (begin_request(forward, wait_us) && cr_signing_read_operations(forward) &&
               read_entry(forward)) {
        if (forward->signing->write && !forward->signing->entry)
            begin_new_write(forward);
        else
            ask_for_status(forward);
    }
}

void cr_gateway_look_up(struct cr_forward *forward, uint64_t wait_us)
{
    if (!begin_request(forward, wait_us)) return;
    forward->signing->is_lookup = true;
    ask_for_status(forward);
}

void cr_gateway_signing_free(struct cr_signing *signing)
{
    if (!signing) return;
    cr_signing_leave(signing);
    free(signing->encoded);
    json_decref(signing->root);
    json_decref(signing->entry);
    json_decref(signing->finding);
    json_decref(signing->settled);
    json_decref(signing->next);
    json_decref(signing->end.item);
    free(signing);
}
