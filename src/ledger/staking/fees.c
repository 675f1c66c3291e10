/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/fees.h"

#include "ledger/accounts.h"
#include "ledger/contracts/budgets.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/economy.h"

/* An account cannot receive money before it exists, so it cannot pay for its own REGISTER. */
static bool is_new_account(const struct cr_context *context)
{
    const struct cr_tx *tx = context->tx;
    return tx->ops_count == 1 && tx->ops[0] == CR_OP_REGISTER &&
           !cr_accounts_has(context->state, &tx->account);
}

struct cr_tariff cr_tariff_of(const struct cr_settings *settings)
{
    return (struct cr_tariff){settings->fee_transaction, settings->fee_operation,
                              settings->fee_kib};
}

uint64_t cr_tariff_price(struct cr_tariff tariff, const struct cr_tx *tx, uint64_t fuel)
{
    const uint64_t operations = tx->ops_count + fuel / CR_FUEL_PER_OPERATION;
    const uint64_t kib = (tx->bytes_count + fuel / CR_FUEL_PER_BYTE + 1023) / 1024;
    return tariff.transaction + operations * tariff.operation + kib * tariff.kib;
}

uint64_t cr_fees_of(const struct cr_context *context)
{
    const struct cr_settings *settings = context->settings;
    const struct cr_tx *tx = context->tx;
    if (!settings->economy || is_new_account(context)) return 0;
    const uint64_t fuel = cr_fuel_declared(context);
    return cr_tariff_price(cr_tariff_of(settings), tx, fuel);
}

/* The share is rounded down in the sum of all fees, so that small ones burn something, too. The
 * draft rounds each fee. */
static uint64_t burned_part(const struct cr_economy *economy, uint64_t fee, uint64_t bps)
{
    const uint64_t before = economy->is_draft ? 0 : economy->fees % CR_BPS_ALL;
    return cr_bps_of(before + fee, bps) - cr_bps_of(before, bps);
}

enum cr_result cr_fees_take(const struct cr_context *context, const struct cr_hash *payer,
                            uint64_t fee)
{
    if (fee == 0) return CR_RESULT_OK;
    struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    if (cr_economy_debit(&economy, context, (struct cr_movement){CR_MOVEMENT_FEE, *payer, fee}) !=
        CR_RESULT_OK)
        return CR_RESULT_FEE_UNPAID;
    const uint64_t burned = burned_part(&economy, fee, context->settings->burn_bps);
    economy.burned_fees += burned;
    economy.pool += fee - burned;
    cr_total_add(&economy.fees, fee);
    cr_economy_put(context->state, &economy);
    return CR_RESULT_OK;
}
