/* SPDX-License-Identifier: Apache-2.0 */
/* signing.c: POST /v1/operations. It performs the actions of client/pay_once.h on the journal's
 * entry for an Idempotency-Key. Fuel that a request leaves out is found by a dry run, and the
 * journal keeps it. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/fate.h"
#include "client/fuel.h"
#include "client/trace.h"
#include "gateway/signer.h"
#include "os/report.h"

enum { GRACE_US = 4 * 1000 * 1000 };

/* The entry that names the account and the chain of all others. */
static const struct cr_hash owner_name = {{0}};

static enum cr_err open_journal(struct cr_gateway_signer *signer, char why[CR_WHY_BYTES])
{
    json_t *owner = NULL;
    enum cr_err err = CR_OK;
    const char *fault = cr_journal_open(signer->path, &signer->journal);
    if (!fault) fault = cr_journal_find(signer->journal, &owner_name, &owner);
    if (fault) return cr_client_fail(why, CR_ERR_CONFIG, "--journal: %s: %s", signer->path, fault);
    if (owner && !cr_journal_has_hash(owner, "account", &signer->account)) {
        err = cr_client_fail(why, CR_ERR_CONFIG,
                             "--journal: %s is that of another account. If that account has this "
                             "key now, add --account %s; otherwise name a new file",
                             signer->path, cr_client_text(owner, "account"));
    }
    json_decref(owner);
    return err;
}

enum cr_err cr_gateway_signer_open(const struct cr_gateway_options *options,
                                   struct cr_gateway_signer **out, char why[CR_WHY_BYTES])
{
    struct cr_gateway_signer *signer = *out = calloc(1, sizeof *signer);
    if (!signer) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    signer->key = options->key;
    cr_secret_key_public(signer->key, &signer->public);
    signer->account = options->account ? *options->account : cr_public_key_account(&signer->public);
    signer->path = options->journal_file;
    return open_journal(signer, why);
}

void cr_gateway_signer_close(struct cr_gateway_signer *signer)
{
    if (!signer) return;
    cr_journal_close(signer->journal);
    free(signer);
}

void cr_gateway_signing_free(struct cr_signing *signing)
{
    if (!signing) return;
    json_decref(signing->root);
    json_decref(signing->entry);
    json_decref(signing->signed_entry);
    json_decref(signing->end.item);
    free(signing);
}

/* ---- answers ---- */

/* Takes `problem`, and adds the members of an outcome to it. */
static void send_problem(struct cr_forward *forward, json_t *problem, json_t *outcome)
{
    json_object_update_missing(problem, outcome);
    json_object_set(problem, "id", json_object_get(forward->signing->entry, "id"));
    cr_gateway_send(forward, (unsigned)cr_client_number(problem, "status"), problem);
}

/* Only what has taken effect is a success, since many callers look at nothing but the status. */
static void answer_outcome(struct cr_forward *forward, json_t *outcome)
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

/* Takes `next`. Returns the failure, or NULL. */
static const char *store(struct cr_gateway_signer *signer, struct cr_signing *s, json_t *next)
{
    const char *fault =
        next ? cr_journal_replace(signer->journal, &s->name, s->entry, next) : "out of memory";
    json_decref(fault ? next : s->entry);
    if (!fault) s->entry = next;
    return fault;
}

/* False: the request is answered. */
static bool read_entry(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    json_decref(s->entry);
    const char *fault = cr_journal_find(forward->gateway->signer->journal, &s->name, &s->entry);
    if (fault) {
        refuse_for_journal(forward, fault);
        return false;
    }
    if (!s->entry || cr_journal_has_hash(s->entry, "request", &s->request)) return true;
    cr_gateway_refuse(forward, 422, "key-reused",
                      "this Idempotency-Key was used for other operations; nothing was done now");
    return false;
}

/* The first request makes the journal that of its account and chain. Returns the failure, or
 * NULL. */
static const char *claim_journal(struct cr_gateway_signer *signer, const struct cr_hash *genesis_id)
{
    json_t *found, *own = json_pack("{s:o, s:o}", "account", cr_json_id(&signer->account),
                                    "genesis_id", cr_json_id(genesis_id));
    const char *fault = cr_journal_find(signer->journal, &owner_name, &found);
    if (!fault && !own) fault = "out of memory";
    if (!fault && !found) fault = cr_journal_replace(signer->journal, &owner_name, NULL, own);
    if (!fault && found && !json_equal(found, own))
        fault = "it is that of another chain or account; "
                "its operator must correct --api or --journal";
    json_decref(found);
    json_decref(own);
    return fault;
}

/* ---- signing, after a dry run if need be ---- */

/* Performs the next action. Each action ends with a call of it, or with an answer. */
static void advance(struct cr_forward *forward);

/* `fuel` may be NULL. */
static void sign_anew(struct cr_forward *forward, json_t *fuel)
{
    struct cr_signing *s = forward->signing;
    s->signed_entry = cr_signing_new_entry(forward->gateway->signer, s, fuel);
    s->pay.entry = (struct cr_pay_entry){.exists = true, .valid_until = cr_signing_valid_until(s)};
    advance(forward);
}

/* Nothing is signed. The rejection is stored like any other, so the key keeps its answer. */
static void keep_failed_dry_run(struct cr_forward *forward, const json_t *answer)
{
    struct cr_signing *s = forward->signing;
    json_t *outcome =
        json_pack("{s:s, s:s, s:s, s:b, s:O*, s:O*}", "state", "rejected", "result",
                  cr_client_result(answer), "outcome", "definite", "dry_run", true, "operations",
                  json_object_get(answer, "operations"), "trace", json_object_get(answer, "trace"));
    json_t *entry = json_pack("{s:o, s:o}", "request", cr_json_id(&s->request), "outcome", outcome);
    const char *fault = store(forward->gateway->signer, s, entry);
    if (fault)
        refuse_for_journal(forward, fault);
    else
        answer_outcome(forward, outcome);
}

static void sign_with_fuel(struct cr_forward *forward, const json_t *trace)
{
    json_t *fuel = cr_fuel_choose(&forward->signing->file, trace);
    if (fuel)
        sign_anew(forward, fuel);
    else
        answer_open(forward, "unavailable", "out of memory");
    json_decref(fuel);
}

/* Whether the cause may go away, as that of unknown-account does. */
static bool may_pass(enum cr_result result, const json_t *answer)
{
    return cr_delivery_judge(200, answer) != CR_DELIVERY_OPEN || result == CR_RESULT_OVER_QUOTA ||
           result == CR_RESULT_OVER_FUEL;
}

static void take_dry_run(struct cr_forward *forward)
{
    const struct cr_call *call = forward->call;
    json_t *answer = cr_call_status(call) == 200 ? cr_call_parse(&call->reply) : NULL;
    const char *label = cr_client_result(answer);
    const enum cr_result result = cr_tx_result_named(label);
    if (strcmp(label, "ok") == 0)
        sign_with_fuel(forward, json_object_get(answer, "trace"));
    else if (result == CR_RESULT_OK) {
        answer_open(forward, "unavailable",
                    answer ? "the dry run has no result" : cr_call_error(call));
    } else if (may_pass(result, answer) || cr_pool_reply_staleness(&call->reply)) {
        answer_open(forward, label, cr_result_text(result));
    } else {
        keep_failed_dry_run(forward, answer);
    }
    json_decref(answer);
}

static void ask_for_dry_run(struct cr_forward *forward)
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    const struct cr_signing *s = forward->signing;
    struct cr_tx_builder builder;
    struct cr_question question;
    char why[CR_WHY_BYTES];
    cr_signing_begin(signer, s, cr_signing_valid_until(s), &builder);
    if (cr_fuel_question(&s->file, &signer->public, &builder, &question, why) == CR_OK)
        cr_gateway_await(forward, cr_ask(forward->gateway->client, &question), take_dry_run);
    else
        answer_open(forward, "unavailable", why);
}

/* ---- the actions ---- */

static void sign_request(struct cr_forward *forward)
{
    const struct cr_signing *s = forward->signing;
    if (!s->entry && cr_fuel_is_missing(&s->file))
        ask_for_dry_run(forward);
    else
        sign_anew(forward, json_object_get(s->entry, "fuel"));
}

static void store_entry(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    const char *fault = store(forward->gateway->signer, s, json_incref(s->signed_entry));
    if (fault)
        refuse_for_journal(forward, fault);
    else
        advance(forward);
}

static void take_answer(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    json_decref(s->end.item);
    cr_delivery_end_of(forward->call, 0, &s->end);
    s->pay.answer = cr_fate_of(&s->end, s->pay.entry.valid_until, &s->chain);
    s->pay.is_unconfirmed = s->end.is_unconfirmed;
    advance(forward);
}

static void send_entry(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    struct cr_parcel parcel;
    char why[CR_WHY_BYTES];
    if (cr_signing_sign(forward->gateway->signer, s, &parcel, why) != CR_OK) {
        answer_open(forward, "unavailable", why);
        return;
    }
    const struct cr_delivery_order order = {.parcels = &parcel,
                                            .count = 1,
                                            .deadline_us = s->deadline_us,
                                            .sent_before = cr_pay_was_sent(&s->pay)};
    cr_gateway_await(forward, cr_delivery_start(forward->gateway->client, &order), take_answer);
}

static void take_kept_commit(struct cr_forward *forward)
{
    json_t *problem = cr_call_parse(&forward->call->reply);
    forward->signing->pay.kept_commit = cr_client_number(problem, "kept_commit");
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

static void store_outcome(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    json_t *next = json_copy(s->entry), *outcome = s->end.item;
    json_object_set(outcome, "id", json_object_get(s->entry, "id"));
    json_object_set_new(outcome, "state",
                        json_string(s->end.delivery == CR_DELIVERY_FINAL ? "final" : "rejected"));
    json_object_set_new(outcome, "outcome", json_string("definite"));
    const bool is_whole = json_object_set(next, "outcome", outcome) == 0 &&
                          json_object_set_new(next, "era", cr_json_number(s->chain.era)) == 0;
    /* Without it, the next request asks the nodes again. */
    const char *fault = is_whole ? store(forward->gateway->signer, s, json_incref(next)) : NULL;
    if (fault) report_journal(forward->gateway->signer, fault);
    json_decref(next);
    advance(forward);
}

static void report_verdict(struct cr_forward *forward)
{
    const struct cr_signing *s = forward->signing;
    const char *label = cr_client_result(s->end.item);
    const enum cr_result refusal = cr_tx_result_named(label);
    if (s->pay.verdict == CR_PAY_AS_STORED)
        answer_outcome(forward, json_object_get(s->entry, "outcome"));
    else if (s->pay.verdict == CR_PAY_NODES_BEHIND)
        answer_open(forward, "unavailable", CR_PAY_NODES_BEHIND_TEXT);
    else if (s->end.delivery == CR_DELIVERY_FINAL || s->end.delivery == CR_DELIVERY_REJECTED)
        answer_outcome(forward, s->end.item);
    else if (s->pay.answer == CR_FATE_PRUNED && cr_pay_is_reopened(&s->pay))
        answer_open(forward, label, "a recovery may have undone it, and no node has that history");
    else if (refusal != CR_RESULT_OK) /* such as unknown-account: it may still execute */
        answer_open(forward, label, cr_result_text(refusal));
    else
        answer_open(forward, "unavailable", cr_call_error(forward->call));
}

static void advance(struct cr_forward *forward)
{
    switch (cr_pay_next(&forward->signing->pay)) {
    case CR_PAY_SIGN: sign_request(forward); break;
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

static void take_status(struct cr_forward *forward)
{
    struct cr_signing *s = forward->signing;
    const struct cr_call *call = forward->call;
    json_t *status = call->err == CR_OK ? cr_call_parse(&call->reply) : NULL;
    const bool has_chain = cr_client_chain_read(status, &s->chain);
    /* A stale node may have missed a recovery. */
    const bool is_current =
        json_is_true(json_object_get(status, "ready")) && !cr_pool_reply_staleness(&call->reply);
    json_decref(status);
    if (!has_chain || !is_current) {
        answer_open(forward, "unavailable", has_chain ? "no node is current" : cr_call_error(call));
        return;
    }
    const char *fault = claim_journal(forward->gateway->signer, &s->chain.genesis_id);
    if (fault) refuse_for_journal(forward, fault);
    if (fault || !read_entry(forward)) return;
    s->pay = (struct cr_pay){
        .entry = cr_fate_read_entry(s->entry, cr_client_number(s->entry, "valid_until")),
        .era = s->chain.era,
        .height = s->chain.commit_index};
    if (s->entry && !json_object_get(s->entry, "id")) /* its dry run has failed */
        s->pay.entry.outcome = CR_FATE_REJECTED;
    advance(forward);
}

/* ---- the request ---- */

void cr_gateway_sign(struct cr_forward *forward, uint64_t wait_us)
{
    struct cr_client *client = forward->gateway->client;
    const char *type = cr_http_head_find(&forward->stream->head, "Content-Type");
    struct cr_signing *s = forward->signing = calloc(1, sizeof *s);
    if (!s) {
        cr_gateway_refuse(forward, 503, "unavailable", "out of memory");
    } else if (!type || strncasecmp(type, "application/json", 16) != 0 || !strchr("; ", type[16])) {
        cr_gateway_refuse(forward, 415, "media-type", "Content-Type must be application/json");
    } else if (cr_http_head_find(&forward->stream->head, "Content-Encoding")) {
        cr_gateway_refuse(forward, 415, "media-type", "send the body without Content-Encoding");
    } else if (!cr_signing_read_name(&forward->stream->head, &s->name)) {
        cr_gateway_refuse(forward, 400, "malformed",
                          "send one header Idempotency-Key with 1 to 255 bytes, such as a UUID");
    } else if (cr_signing_read_operations(forward) && read_entry(forward)) {
        s->deadline_us = client->pool.loop.now_us + wait_us + GRACE_US;
        cr_gateway_await(forward, cr_ask(client, &cr_status_question), take_status);
    }
}
