/* SPDX-License-Identifier: Apache-2.0 */
/* trial.c: POST /v1/trials: what a transaction or a proposal would do if it were executed now. */
#include "api/dry_run.h"
#include "ledger/accounts.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/approvals.h"
#include "wire/features.h"

static json_t *refusal_json(enum cr_result result)
{
    return json_pack("{s:s, s:[]}", "result", cr_result_label(result), "operations");
}

/* Modules do not count for the length: a member stores them first, but not for a dry run. */
static bool can_be_proposed(const struct cr_context *context, const struct cr_tx *tx)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    struct cr_tx_builder builder;
    struct cr_op op;
    struct cr_tx unused;
    cr_tx_begin(&builder, bytes, sizeof bytes, tx);
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (op.type == CR_OP_CODE && op.value_bytes > 0) op.value_bytes = 1;
        cr_tx_add(&builder, &op);
    }
    if (cr_tx_end(&builder, &unused.id) != CR_OK) return false;
    const struct cr_op propose = {.value = bytes, .value_bytes = (uint32_t)builder.bytes_count};
    return cr_approvals_decode(context, &propose, &unused);
}

static json_t *try_proposal(struct cr_request *request, struct cr_view *view,
                            const struct cr_tx *tx, const struct cr_quote_order *order)
{
    struct cr_group group;
    if (!can_be_proposed(&view->context, tx)) return refusal_json(CR_RESULT_BAD_PROPOSAL);
    if (!cr_groups_find(&view->context, &tx->account, &group))
        return refusal_json(CR_RESULT_NOT_MEMBER);
    return cr_dry_run(request, view, tx, order);
}

/* Fee and quota count the signature that it will have. */
static json_t *try_signed(struct cr_request *request, struct cr_view *view, struct cr_tx tx,
                          const struct cr_quote_order *order)
{
    struct cr_public_key key;
    struct cr_op first;
    bool is_first;
    if (memcmp(tx.chain, view->context.genesis->id.bytes, CR_TX_CHAIN_BYTES) != 0)
        return refusal_json(CR_RESULT_WRONG_CHAIN);
    if (!cr_accounts_find_key(view->context.state, &tx.account, &key, &is_first)) {
        (void)cr_tx_op_next(&tx, &(size_t){0}, &first);
        if (first.type != CR_OP_REGISTER) return refusal_json(CR_RESULT_UNKNOWN_ACCOUNT);
        key = first.register_key;
        const struct cr_hash own = cr_public_key_account(&key);
        if (!cr_hash_equal(&own, &tx.account)) return refusal_json(CR_RESULT_UNKNOWN_ACCOUNT);
    }
    if (key.alg == 0) return refusal_json(CR_RESULT_IS_CONTRACT);
    tx.signature = request->body; /* it is not read */
    tx.bytes_count += 1 + 2 + cr_alg_sig_bytes(key.alg);
    return cr_dry_run(request, view, &tx, order);
}

/* Before protocol 3, only proposals are tried. */
static json_t *try_tx(struct cr_request *request, struct cr_view *view, const struct cr_tx *tx,
                      const struct cr_quote_order *order)
{
    const struct cr_context *context = &view->context;
    struct cr_entry_committee committee;
    struct cr_group group;
    if (!cr_validators_stakes(context->genesis, context->state, view->epoch.number, &committee))
        return NULL;
    if (!cr_protocol_has(committee.protocol, CR_FEATURE_GOVERNANCE) ||
        !cr_tx_fits_protocol(tx, committee.protocol))
        return refusal_json(CR_RESULT_NEEDS_PROTOCOL);
    if (!cr_context_has_contracts(context) || cr_groups_find(context, &tx->account, &group))
        return try_proposal(request, view, tx, order);
    return try_signed(request, view, *tx, order);
}

static bool is_word(struct cr_pair pair, const char *word)
{
    return pair.value && pair.value_count == strlen(word) &&
           memcmp(pair.value, word, pair.value_count) == 0;
}

/* Numbers of operations, with dots between them. */
static bool read_open(struct cr_pair list, uint32_t *open)
{
    for (bool goes_on = list.value != NULL; goes_on;) {
        const char *part;
        size_t count;
        uint64_t number;
        goes_on = cr_param_part(&list.value, &list.value_count, &part, &count);
        if (!cr_param_number(part, count, CR_RULE_OPS_MAX - 1, &number)) return false;
        *open |= 1U << number;
    }
    return true;
}

static bool read_order(struct cr_request *request, struct cr_pair quote, struct cr_quote_order *out)
{
    const struct cr_pair open = cr_request_find(request, CR_PARAMETERS, "open");
    const struct cr_pair fee = cr_request_find(request, CR_PARAMETERS, "max_fee");
    const struct cr_pair notice = cr_request_find(request, CR_PARAMETERS, "notice");
    *out = (struct cr_quote_order){.fee_max = UINT64_MAX, .skips_notice = is_word(notice, "skip")};
    if (!quote.value) return !open.value && !fee.value && !notice.value;
    return is_word(quote, "1") && read_open(open, &out->open) &&
           (!notice.value || out->skips_notice) &&
           (!fee.value || cr_param_number(fee.value, fee.value_count, INT64_MAX, &out->fee_max));
}

enum cr_served cr_serve_trial(struct cr_request *request)
{
    struct cr_view view;
    struct cr_tx tx;
    enum cr_served served;
    struct cr_quote_order order;
    const struct cr_pair quote = cr_request_find(request, CR_PARAMETERS, "quote");
    if (!read_order(request, quote, &order)) {
        return cr_answer_malformed(request, "a quote is asked for by quote=1, to which open=0.2, "
                                            "max_fee=N and notice=skip may be added");
    }
    if (request->body_count == 0 ||
        cr_tx_decode_unsigned(request->body, request->body_count, &tx) != CR_OK)
        return cr_answer_malformed(request, "the body must be the signed part of a transaction");
    if (!cr_dry_run_admit(request, &served)) return served;
    if (!cr_dry_run_admit_modules(request, &tx, &served)) return served;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    json_t *json = cr_read_view(request, &view)
                       ? try_tx(request, &view, &tx, quote.value ? &order : NULL)
                       : NULL;
    if (cr_read_end(request) && json != NULL) return cr_answer_json(request, CR_HTTP_OK, json);
    json_decref(json);
    return CR_NOT_SERVED;
}
