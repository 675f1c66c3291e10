/* SPDX-License-Identifier: Apache-2.0 */
/* fee_limit.c: --max-fee for requests without contracts. Their fees follow from the settings, so
 * they need no dry run, and writes keep their order. */
#include "client/prepare.h"
#include "gateway/signer.h"

enum { TARIFF_AGE_US_MAX = 1000 * 1000 };

/* Sets only the sizes. A write that shares a signature counts as if it were alone with the
 * manifest, which is the most that it can cost. False: out of memory. */
static bool measure_transaction(struct cr_gateway_signer *signer, const struct cr_signing *s,
                                struct cr_tx *out)
{
    static const uint8_t signature[CR_SIG_BYTES_MAX];
    const enum cr_alg alg = signer->public.alg;
    struct cr_tx_builder builder;
    struct cr_tx_file_failure failure;
    cr_signing_begin(signer, s, cr_signing_valid_until(s), &builder);
    if (!cr_signing_add_operations(signer, s, NULL, &builder, &failure)) return false;
    if (signer->once && !cr_signing_add_record(s, signer->once, &builder)) return false;
    if (s->write) cr_shared_add_manifest(&builder, &signer->account, s->name.bytes);
    if (cr_tx_end(&builder, &out->id) != CR_OK) return false;
    out->ops_count = builder.ops_count;
    out->bytes_count = (uint32_t)cr_tx_sign_with(&builder, alg, signature, cr_alg_sig_bytes(alg));
    return out->bytes_count > 0;
}

enum cr_err cr_fee_limit_check(const struct cr_forward *forward, char why[CR_WHY_BYTES])
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    const struct cr_signing *s = forward->signing;
    struct cr_tx tx = {0};
    if (s->fault)
        return cr_client_fail(why, CR_ERR_UNAVAILABLE, "the fee is not known: %s", s->fault);
    if (!measure_transaction(signer, s, &tx))
        return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    const uint64_t fee = cr_tariff_price(signer->tariff, &tx, 0);
    return cr_prepare_limit_fee(fee, *forward->gateway->options.fee_max, why);
}

void cr_fee_limit_await_tariff(struct cr_forward *forward, void (*then)(struct cr_forward *forward))
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    const bool is_old = signer->client->pool.loop.now_us >= signer->tariff_until_us;
    cr_signing_wait(forward->signing, &signer->pricing, then);
    if (is_old && !signer->settings)
        signer->settings = cr_ask(signer->client, CR_GET("/v1/settings", .may_be_old = true));
    if (!signer->settings) cr_signings_resume(&signer->pricing, is_old ? "out of memory" : NULL);
}

/* Protocol 1 has neither settings nor fees. */
void cr_fee_limit_take_settings(struct cr_gateway_signer *signer)
{
    struct cr_call *call = signer->settings;
    json_t *answer = cr_call_parse(&call->reply);
    const json_t *settings = json_object_get(answer, "settings");
    const bool has_no_fees = strcmp(cr_client_result(answer), "needs-protocol") == 0;
    const bool is_known = call->err == CR_OK && (cr_call_status(call) == 200 || has_no_fees);
    if (is_known) {
        signer->tariff = (struct cr_tariff){cr_client_number(settings, "fee_transaction"),
                                            cr_client_number(settings, "fee_operation"),
                                            cr_client_number(settings, "fee_kib")};
        signer->tariff_until_us = signer->client->pool.loop.now_us + TARIFF_AGE_US_MAX;
    }
    signer->settings = NULL;
    cr_signings_resume(&signer->pricing, is_known ? NULL : cr_call_error(call));
    json_decref(answer);
    cr_call_free(call);
}
