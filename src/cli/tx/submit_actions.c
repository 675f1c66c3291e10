/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <string.h>

#include "cli/tx/interrupt.h"
#include "cli/tx/once.h"
#include "cli/tx/result.h"
#include "cli/tx/submit.h"
#include "client/fuel.h"
#include "client/proven.h"
#include "client/sign.h"
#include "crypto/mldsa/reference.h"
#include "os/clock.h"

#define ASKING_AGAIN \
    "creto: a recovery may have undone the earlier outcome; asking again with the same bytes\n"
#define NOTHING_NEW \
    "creto: this is the outcome of an earlier run of the same command; nothing new was sent\n"
#define SENT_AGAIN                                                                         \
    "creto: this is the outcome of an earlier run's transaction, which may have executed " \
    "only now; it was repeated, and nothing new was sent\n"

struct cr_pay_options cr_submit_pay_options(bool has_key)
{
    return (struct cr_pay_options){.has_no_key = !has_key,
                                   .retries_rejected = true,
                                   .closes_failures = true,
                                   .reports_first = true};
}

bool cr_submit_is_unfinished(int code, const struct cr_delivery_end *end)
{
    return code == CR_EXIT_UNKNOWN || end->is_denied;
}

/* ---- before a transaction is sent ---- */

/* Runs the command's check of a new transaction, unless this one has executed already. */
static int check_new(struct cr_submit *s, bool may_have_executed)
{
    if (s->own->check_new == NULL) return CR_EXIT_OK;
    const enum cr_found found =
        may_have_executed ? cr_submit_find_outcome(s, &s->tx.id) : CR_ABSENT;
    if (found == CR_FOUND) return CR_EXIT_OK;
    const int code = s->own->check_new(&(struct cr_tx_check){.urls = &s->urls,
                                                             .signer = &s->fields.account,
                                                             .until_us = cr_submit_deadline_us(s),
                                                             .json = s->json});
    return cr_submit_doubt_refusal(code, found);
}

/* The receipt of an earlier run must not keep the command from asking again after a recovery. */
static int free_receipt_path(struct cr_submit *s, bool is_reopened)
{
    if (!s->receipt.may_exist) return CR_EXIT_OK;
    const int code = is_reopened
                         ? cr_cli_receipt_set_aside(&s->receipt, &s->pending.tx.id, s->chain.era)
                         : CR_EXIT_OK;
    return code == CR_EXIT_OK ? cr_cli_receipt_check_free(&s->receipt) : code;
}

static bool is_signed_by(const struct cr_tx *tx, const struct cr_public_key *key)
{
    const struct cr_verify_item item = {.context = (const uint8_t *)CR_TX_CONTEXT,
                                        .context_bytes = CR_TX_CONTEXT_BYTES,
                                        .message = tx->id.bytes,
                                        .message_bytes = CR_HASH_BYTES,
                                        .signature = tx->signature,
                                        .signature_bytes = tx->signature_bytes};
    return tx->sig_alg == key->alg && cr_mldsa_reference_verify(key, &item);
}

/* The key of the account may have changed since the transaction was stored. A recovery can also
 * bring its first key back, which needs no --account. */
static void load_transaction(struct cr_submit *s)
{
    char why[CR_WHY_BYTES];
    if (!is_signed_by(&s->pending.tx, &s->public)) {
        if (cr_sign_again(s->key, s->public.alg, &s->pending.tx, s->bytes, &s->tx, why) == CR_OK)
            return;
        (void)cr_cli_fail(CR_EXIT_OK, "warning: the stored signature is used: %s", why);
    }
    memcpy(s->bytes, s->pending.bytes, s->pending.bytes_count);
    CR_ASSERT(cr_tx_decode(s->bytes, s->pending.bytes_count, &s->tx) == CR_OK); /* as in the file */
}

/* Takes up the transaction that an earlier run has signed. */
static int resume_entry(struct cr_submit *s)
{
    s->pay.entry = cr_pending_entry(&s->pending.tx, s->pending.json);
    const bool is_reopened = cr_pay_is_reopened(&s->pay);
    const bool was_refused = s->pay.entry.outcome == CR_FATE_REFUSED;
    load_transaction(s);
    int code = free_receipt_path(s, is_reopened);
    if (code == CR_EXIT_OK && was_refused) code = check_new(s, true);
    if (code == CR_EXIT_OK && is_reopened) fputs(ASKING_AGAIN, stderr);
    return code;
}

/* ---- the report ---- */

/* Whether the operations are completed by what the nodes say. */
static bool depends_on_state(const struct cr_submit *s)
{
    return s->own->amend != NULL || cr_fuel_is_missing(&s->sender.file);
}

/* Without its receipt the outcome is not closed, so the same command goes on with it. */
static int add_receipt(struct cr_submit *s, const struct cr_tx *tx,
                       const struct cr_delivery_end *end, int code)
{
    const bool is_final = end->delivery == CR_DELIVERY_FINAL;
    if (s->receipt.path == NULL || (!is_final && end->delivery != CR_DELIVERY_REJECTED))
        return code;
    if (s->receipt.path == s->own->receipt && (!is_final || tx->ops[0] == CR_OP_PROPOSE))
        return code; /* its place is kept for one that shows the effect */
    if (cr_submit_is_unfinished(code, end) && s->pending.fd >= 0)
        return code; /* its file would stop the repetition of the command */
    s->receipt.id = &tx->id;
    s->receipt.state = end->delivery;
    if (cr_cli_receipt_fetch_dated(&s->urls, &s->receipt) == CR_EXIT_OK) return code;
    if (s->receipt.is_saved && s->pending.fd < 0) {
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "its receipt has no date yet; do not repeat the command, but use "
                           "'creto tx receipt --dated'");
    }
    return cr_cli_fail(CR_EXIT_UNKNOWN, "there is no receipt for this outcome yet; %s",
                       s->pending.fd >= 0
                           ? "run the same command again, which sends nothing new"
                           : "do not repeat the command, but use 'creto tx receipt'");
}

static int print_outcome(struct cr_submit *s, const struct cr_tx *tx,
                         const struct cr_delivery_end *end)
{
    if (end->delivery == CR_DELIVERY_FINAL) cr_submit_approve_again(s);
    const bool is_new = !cr_hash_is_zero(&s->from);
    const struct cr_hash *named = s->as != NULL ? &s->sender.as.groups[0] : &tx->account;
    struct cr_tx_outcome outcome = {.sender = is_new ? &s->from : named,
                                    .prints = !s->json,
                                    .urls = &s->urls,
                                    .trust_flag = s->receipt.trust_flag};
    const bool defers_advice =
        cr_once_may_explain(cr_tx_result_named(cr_client_text(end->item, "result")));
    int code = cr_tx_report(
        &(struct cr_tx_report){.tx = tx,
                               .operations = s->sender.file.operations,
                               .outcome = &outcome,
                               .end = end,
                               .latency_us = cr_now_us() - s->begin_us,
                               .json = s->json,
                               .received_ok = strcmp(s->wait, "final") != 0,
                               .is_strict = s->is_strict,
                               .kept = s->pending.fd >= 0,
                               .may_differ = depends_on_state(s) && !cr_submit_is_exact(s),
                               .defers_advice = defers_advice,
                               .nodes = &s->nodes,
                               .trust = cr_submit_trust(s)});
    outcome.is_stored = s->pay.verdict == CR_PAY_AS_STORED;
    if (outcome.is_executed && !is_new &&
        (s->pay.verdict == CR_PAY_AS_ANSWERED || outcome.is_stored))
        outcome.resumed = tx;
    outcome.is_executed &= is_new;
    code = add_receipt(s, tx, end, code);
    if (s->own->conclude != NULL && code != CR_EXIT_UNKNOWN && !end->is_denied)
        code = s->own->conclude(&outcome, code);
    if (code != CR_EXIT_CONFLICT) cr_tx_explain(cr_result_label(outcome.unexplained));
    if (cr_submit_is_unfinished(code, end) && s->pending.fd >= 0)
        cr_cli_receipt_remove(&s->receipt);
    return code;
}

static int fail_paid_earlier(const struct cr_tx *tx)
{
    const char *thing = "payment", *verb = "pay";
    if (tx->ops[0] == CR_OP_PROPOSE) {
        thing = "proposal";
        verb = "propose";
    } else if (tx->has_trace || tx->ops[0] == CR_OP_APPROVE) {
        thing = "transaction";
        verb = "send it";
    }
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "an earlier run of this command has made this %s, and nothing was sent now; "
                       "to %s once more, run it with --new",
                       thing, verb);
}

/* Names the two cases in which the same command would not continue with this transaction. */
static void warn_of_repetition(const struct cr_submit *s)
{
    if (s->own->repeats != NULL) return;
    if (s->pending.fd < 0 && s->end.delivery == CR_DELIVERY_FINAL && !cr_submit_is_exact(s))
        fputs("creto: it is final and has no pending file: do not repeat the command\n", stderr);
    else if (s->again && s->client_id == NULL)
        fputs("creto: leave out --new when you repeat the command\n", stderr);
}

/* The run that has stored the outcome may have had no trust file. */
static void prove_stored(struct cr_submit *s)
{
    struct cr_call *fetch = cr_proven_fetch_outcome(s->urls.client, &s->tx.id, &s->receipt.trust);
    json_t *item = fetch != NULL && cr_call_wait(fetch) == CR_OK ? cr_proven_outcome(fetch) : NULL;
    cr_call_free(fetch);
    if (item == NULL) {
        cr_network_warn("no receipt proves the outcome that an earlier run has stored");
        return;
    }
    if (json_object_get(s->end.item, "operations") == NULL && cr_client_count_failed(item) == 0)
        json_object_del(item, "operations");
    json_decref(s->end.item);
    s->end = (struct cr_delivery_end){.delivery = cr_delivery_judge(200, item), .item = item};
}

static int report_verdict(struct cr_submit *s)
{
    cr_pending_apply_verdict(&s->pending, s->pay.verdict, &s->end);
    if (s->pay.verdict == CR_PAY_AS_STORED && cr_submit_trust(s) != NULL) prove_stored(s);
    const int code = print_outcome(s, &s->tx, &s->end);
    if (s->pay.verdict == CR_PAY_PAID_EARLIER) return fail_paid_earlier(&s->tx);
    if (cr_submit_is_unfinished(code, &s->end))
        warn_of_repetition(s);
    else if (cr_pay_is_repeated(&s->pay) && !cr_pay_is_reopened(&s->pay) &&
             s->further_approvals == 0 && !s->has_sent_aside)
        fputs(s->pay.verdict == CR_PAY_AS_STORED ? NOTHING_NEW : SENT_AGAIN, stderr);
    return code;
}

/* ---- the other actions ---- */

static int sign_transaction(struct cr_submit *s)
{
    int code = free_receipt_path(s, false);
    if (code == CR_EXIT_OK && s->own->amend != NULL) code = cr_submit_check_unique(s);
    if (code == CR_EXIT_OK) code = cr_submit_sign(s);
    if (code != CR_EXIT_OK) return code;
    s->pay.entry = cr_pending_entry(&s->tx, NULL);
    return check_new(s, cr_submit_is_exact(s));
}

static void send_transaction(struct cr_submit *s)
{
    char ask[CR_TX_ASK_BYTES];
    if (s->valid_until > 0 && s->valid_until != s->tx.valid_until_commit) {
        (void)cr_cli_fail(0,
                          "warning: an earlier run has signed this, valid until commit %" PRIu64
                          "; give that as --valid-until in each further attempt",
                          s->tx.valid_until_commit);
    }
    cr_interrupt_watch(&s->tx.id, cr_tx_ask(&s->tx.id, &s->nodes, ask), s->pending.fd >= 0);
    cr_submit_send(s);
    s->pay.answer = cr_fate_of(&s->end, s->tx.valid_until_commit, &s->chain);
    s->pay.is_unconfirmed = s->end.is_unconfirmed;
}

/* Once the outcome is printed, a file that cannot be changed is no failure of the command. */
static int judge_change(const struct cr_submit *s, enum cr_err err)
{
    if (err == CR_OK) return CR_EXIT_OK;
    if (!s->pay.has_reported) {
        return cr_cli_fail(cr_cli_exit_of(err), "%s/%s: %s; nothing was sent", s->folder, s->name,
                           cr_err_text(err));
    }
    return cr_cli_fail(
        CR_EXIT_OK, "%s/%s: %s; %s", s->folder, s->name, cr_err_text(err),
        s->client_id != NULL
            ? "you can leave the file: the same command with this --id still pays only once"
            : "remove this file before you run the same command again");
}

static int forget_entry(struct cr_submit *s)
{
    cr_interrupt_end();
    const enum cr_err err = cr_pending_remove(&s->pending);
    cr_pending_close(&s->pending);
    return judge_change(s, err);
}

static int perform_actions(struct cr_submit *s)
{
    struct cr_pay *pay = &s->pay;
    *pay = (struct cr_pay){.options = cr_submit_pay_options(s->client_id != NULL),
                           .era = s->chain.era,
                           .height = s->chain.commit_index};
    pay->options.wants_new = s->again;
    int reported = CR_EXIT_UNKNOWN;
    int code = cr_submit_open_entry(s);
    if (code == CR_EXIT_OK && s->pending.fd >= 0) code = resume_entry(s);
    while (code == CR_EXIT_OK) {
        switch (cr_pay_next(pay)) {
        case CR_PAY_SIGN: code = sign_transaction(s); break;
        case CR_PAY_STORE: code = cr_submit_store_entry(s); break;
        case CR_PAY_SEND: send_transaction(s); break;
        case CR_PAY_ASK_KEPT:
            pay->kept_commit = cr_fate_ask_kept(s->urls.client, pay->entry.era);
            break;
        case CR_PAY_REPORT:
            reported = report_verdict(s);
            if (cr_submit_is_unfinished(reported, &s->end)) return reported;
            break;
        case CR_PAY_STORE_OUTCOME:
            code = judge_change(s, cr_pending_keep_outcome(&s->pending, s->end.item, pay->era));
            break;
        case CR_PAY_FORGET: code = forget_entry(s); break;
        case CR_PAY_DONE: return reported;
        case CR_PAY_BEGIN: CR_UNREACHABLE();
        }
    }
    return code;
}

int cr_submit_perform(struct cr_submit *s)
{
    int code = cr_submit_find_folder(s);
    if (code != CR_EXIT_OK) return code;
    do
        code = perform_actions(s);
    while (code == CR_TX_LOOK_AGAIN);
    cr_interrupt_end();
    cr_pending_close(&s->pending);
    json_decref(s->end.item);
    return code;
}
