/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/fees.h"

#include "ledger/accounts.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"

uint64_t cr_fees_of(const struct cr_settings *settings, const struct cr_tx *tx)
{
    const uint64_t kib = ((uint64_t)tx->bytes_count + 1023) / 1024;
    if (!settings->economy) return 0;
    return settings->fee_transaction + tx->ops_count * settings->fee_operation +
           kib * settings->fee_kib;
}

/* What a node sends by itself: protocol signals, evidence, and its return from jail. */
static bool has_only_duties(const struct cr_tx *tx)
{
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        if (op.type != CR_OP_REGISTER && op.type != CR_OP_EVIDENCE && op.type != CR_OP_UNJAIL)
            return false;
    return true;
}

/* A validator that has left with all its money pays like any account. */
static bool is_sent_by_node(const struct cr_context *context)
{
    const uint64_t epoch = context->epoch->number;
    uint32_t seat;
    if (!cr_seats_find_signer(context, epoch, &context->tx->account, &seat)) return false;
    return cr_stake_get(context->genesis, context->state, epoch, seat).last_used >= epoch;
}

/* An account cannot receive money before it exists, so it cannot pay for its own REGISTER. A signer
 * without an account gets this far only with a REGISTER as its first operation. */
static bool is_new_account(const struct cr_context *context)
{
    return context->tx->ops_count == 1 && !cr_accounts_has(context->state, &context->tx->account);
}

uint64_t cr_fees_due(const struct cr_context *context)
{
    const uint64_t fee = cr_fees_of(context->settings, context->tx);
    if (fee == 0 || !has_only_duties(context->tx)) return fee;
    return is_new_account(context) || is_sent_by_node(context) ? 0 : fee;
}

enum cr_result cr_fees_take(const struct cr_context *context, const struct cr_hash *payer,
                            uint64_t fee)
{
    if (fee == 0) return CR_RESULT_OK;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    if (cr_economy_debit(&economy, context->state, payer, fee) != CR_RESULT_OK)
        return CR_RESULT_FEE_UNPAID;
    const uint64_t burned = cr_bps_of(fee, context->settings->burn_bps);
    economy.burned_fees += burned;
    economy.pool += fee - burned;
    cr_total_add(&economy.fees, fee);
    cr_economy_put(context->state, &economy);
    return CR_RESULT_OK;
}
