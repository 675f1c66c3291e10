/* SPDX-License-Identifier: Apache-2.0 */
/* guarding.c: requests pass the guard of sealed collections, and writes keep their order. */
#include "client/seal/guard.h"
#include "gateway/signer.h"

/* `label` is NULL if the guard could not decide. */
static void refuse(struct cr_forward *forward, const char *label, const char *why)
{
    char detail[CR_WHY_BYTES + 80];
    (void)snprintf(detail, sizeof detail, "%s; %s", why,
                   label ? "use the CLI or a library with that collection's file"
                         : "send the same request with the same key again");
    cr_gateway_refuse(forward, label ? 400 : 503, label ? label : "unavailable", detail);
}

static void take_result(struct cr_forward *forward)
{
    const struct cr_call *call = forward->call;
    forward->signing->is_in_doubt = false;
    if (call->err == CR_OK) return;
    if (!forward->signing->queue) return; /* the gateway stops, and has answered it */
    cr_signing_leave(forward->signing);
    refuse(forward, cr_seal_refusal_of(call), cr_call_error(call));
}

void cr_signing_guard(struct cr_forward *forward, void (*then)(struct cr_forward *forward))
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    struct cr_signing *s = forward->signing;
    struct cr_seal_check check = {.guard = signer->client->guard, .chain = s->chain.chain};
    const struct cr_tx tx = {
        .account = signer->account, .ops = s->encoded, .ops_bytes = s->encoded_bytes};
    struct cr_call *call;
    cr_seal_check_add_tx(&check, &tx);
    if (cr_seal_check_start(&check, signer->client, false, &call) != CR_OK) {
        refuse(forward, check.label, check.why);
    } else if (call) {
        call->deadline_us = s->deadline_us;
        s->is_in_doubt = true;
        cr_signing_wait(s, &signer->guarding, then);
        cr_gateway_await(forward, call, take_result);
    } else if (s->write && !TAILQ_EMPTY(&signer->guarding)) {
        cr_signing_wait(s, &signer->guarding, then);
    } else {
        then(forward);
    }
}

void cr_guarding_resume(struct cr_gateway_signer *signer)
{
    for (struct cr_signing *s; (s = TAILQ_FIRST(&signer->guarding)) != NULL && !s->is_in_doubt;)
        cr_signing_resume(s);
}
