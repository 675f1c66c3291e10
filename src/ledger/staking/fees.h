/* SPDX-License-Identifier: Apache-2.0 */
/* fees.h: what a transaction costs its account (docs/spec/economy.md). Pure. */
#ifndef CR_LEDGER_STAKING_FEES_H
#define CR_LEDGER_STAKING_FEES_H

#include "ledger/context.h"

/* The three settings that make a fee. */
struct cr_tariff {
    uint64_t transaction, operation, kib;
};
struct cr_tariff cr_tariff_of(const struct cr_settings *settings);
/* Of a signed transaction that declares so much fuel. */
uint64_t cr_tariff_price(struct cr_tariff tariff, const struct cr_tx *tx, uint64_t fuel);

/* Of the signed transaction `context->tx`, before any allowance. Only reads. */
uint64_t cr_fees_of(const struct cr_context *context);
/* Moves a fee from the balance of `payer` to the pool, less what is burned. CR_RESULT_FEE_UNPAID:
 * nothing was written. */
enum cr_result cr_fees_take(const struct cr_context *context, const struct cr_hash *payer,
                            uint64_t fee);

#endif
