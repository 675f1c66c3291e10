/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "cli/contract/lookup.h"
#include "cli/pkcs11.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/submit.h"
#include "client/sign.h"
#include "os/clock.h"

enum {
    SEND_MIN_US = 500 * 1000,       /* send for at least so long */
    APPROVAL_PAUSE_US = 100 * 1000, /* the first one; it doubles */
    APPROVAL_PAUSE_MAX_US = 3200 * 1000,
};

static void deliver(struct cr_submit *s, const struct cr_tx *tx, const uint8_t *bytes,
                    struct cr_delivery_order order, struct cr_delivery_end *end)
{
    const struct cr_parcel parcel = cr_parcel_of(tx, bytes, tx->bytes_count);
    order.parcels = &parcel;
    order.count = 1;
    order.trust = cr_submit_trust(s);
    order.deadline_us = cr_max(cr_submit_deadline_us(s), cr_now_us() + SEND_MIN_US);
    cr_progress("waiting for the outcome of the transaction");
    cr_deliver(s->urls.client, &order, end);
}

void cr_submit_send(struct cr_submit *s)
{
    const struct cr_delivery_order order = {.received_ok_us =
                                                strcmp(s->wait, "final") != 0 ? s->begin_us : 0,
                                            .sent_before = cr_pay_was_sent(&s->pay)};
    json_decref(s->end.item);
    deliver(s, &s->tx, s->bytes, order, &s->end);
}

/* ---- further transactions ---- */

static int fail_denied(const struct cr_delivery_end *end)
{
    return cr_cli_fail(CR_EXIT_AUTH, "%s; %s", end->text, cr_network_access_advice(end->text));
}

/* Sends operations of the signer in a transaction of their own, and waits for the outcome. */
static int send_aside(struct cr_submit *s, const json_t *op, struct cr_delivery_end *end)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_tx_file_failure failure;
    struct cr_tx_builder builder;
    struct cr_tx tx = s->fields;
    char why[CR_WHY_BYTES];
    size_t count;
    tx.flags = 0;
    tx.valid_until_commit = s->chain.commit_index + cr_client_fit_ttl(&s->chain, CR_TTL_PRESET);
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    if (cr_tx_file_add(&(struct cr_tx_file){.operations = op}, &s->public, &builder, &failure) !=
        CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", s->subject, failure.text);
    const int code = cr_dry_run_limit_fee(&s->urls, builder, s->fee_max);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_sign_built(s->key, s->public.alg, &builder, &count, why);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of_signing(err), "%s: %s", s->subject, why);
    CR_ASSERT(cr_tx_decode(bytes, count, &tx) == CR_OK); /* made by this command */
    deliver(s, &tx, bytes, (struct cr_delivery_order){0}, end);
    return CR_EXIT_OK;
}

int cr_submit_send_aside(struct cr_submit *s, const json_t *operations, const char *otherwise)
{
    struct cr_delivery_end end = {0};
    s->has_sent_aside = true;
    int code = send_aside(s, operations, &end);
    const char *result = cr_client_result(end.item);
    if (code == CR_EXIT_OK && end.is_denied) {
        code = fail_denied(&end);
    } else if (code == CR_EXIT_OK && end.delivery != CR_DELIVERY_FINAL) {
        cr_tx_explain(result);
        code = cr_cli_fail(end.delivery == CR_DELIVERY_OPEN ? CR_EXIT_UNKNOWN : CR_EXIT_FAILED,
                           "%s: %s", otherwise, result[0] != 0 ? result : end.text);
    }
    json_decref(end.item);
    return code;
}

static bool waits_for_approval(const json_t *proposal, const struct cr_tx *tx)
{
    return cr_proposing_waits_for_fuel(proposal) &&
           cr_proposal_has_approval(proposal, &tx->account);
}

static bool send_approval(struct cr_submit *s, const json_t *proposal)
{
    struct cr_delivery_end end = {0};
    json_t *op =
        json_pack("{s:s, s:s}", "op", "approve", "proposal", cr_client_text(proposal, "id"));
    (void)!getrandom(s->fields.client_id, CR_TX_CLIENT_ID_BYTES, 0); /* a new transaction */
    (void)send_aside(s, op, &end);
    s->further_approvals++;
    json_decref(end.item);
    json_decref(op);
    return end.delivery == CR_DELIVERY_FINAL;
}

/* A due proposal that has met `over-fuel` stays open until its next approval. During a pause that
 * would only cost a fee. */
void cr_submit_approve_again(struct cr_submit *s)
{
    const struct cr_tx *tx = &s->tx;
    const uint64_t until_us = cr_submit_deadline_us(s);
    bool goes_on = strcmp(s->wait, "final") == 0;
    for (uint64_t pause_us = APPROVAL_PAUSE_US; goes_on && cr_now_us() + pause_us < until_us;
         pause_us = cr_min(2 * pause_us, APPROVAL_PAUSE_MAX_US)) {
        json_t *proposal = cr_proposing_follow(tx);
        goes_on = waits_for_approval(proposal, tx);
        if (goes_on) {
            cr_progress("the proposal waits for fuel");
            (void)usleep((useconds_t)pause_us);
            bool are_paused;
            goes_on = cr_cli_contracts_are_paused(&s->urls, &are_paused) == CR_EXIT_OK &&
                      (are_paused || send_approval(s, proposal));
        }
        json_decref(proposal);
    }
    if (s->further_approvals == 0) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "the proposal had found no fuel; further approvals sent, each with the "
                      "usual fee: %" PRIu32,
                      s->further_approvals);
}

static int judge_registration(const struct cr_delivery_end *end)
{
    const char *result = cr_client_text(end->item, "result");
    if (end->delivery == CR_DELIVERY_FINAL || strcmp(result, "already-registered") == 0)
        return CR_EXIT_OK;
    if (strcmp(result, "known-key") == 0 || strcmp(result, "not-admitted") == 0) {
        cr_tx_explain(result); /* another attempt would end the same way */
        return cr_cli_fail(CR_EXIT_FAILED, "the account cannot be registered: %s", result);
    }
    if (end->is_denied) return fail_denied(end);
    const char *why = result[0] != 0 ? result : end->text;
    return cr_cli_fail(end->delivery == CR_DELIVERY_OPEN ? CR_EXIT_UNKNOWN : CR_EXIT_FAILED,
                       "the account is not registered yet%s%s; run the same command again",
                       why[0] != 0 ? ": " : "", why);
}

/* Registers the account in a separate transaction. So the user's transaction has the same bytes
 * whether the account is new or not. */
int cr_submit_register(struct cr_submit *s)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/accounts/";
    struct cr_delivery_end end = {0};
    json_t *answer = NULL;
    cr_hex_encode(s->fields.account.bytes, CR_HASH_BYTES, path + strlen(path));
    int code = cr_cli_look_up(&s->urls, path, &answer);
    const bool exists = answer != NULL;
    json_decref(answer);
    if (code != CR_EXIT_OK || exists) return code;

    json_t *op = json_pack("{s:s}", "op", "register");
    code = send_aside(s, op, &end);
    if (code == CR_EXIT_OK) code = judge_registration(&end);
    json_decref(op);
    json_decref(end.item);
    return code;
}
