/* SPDX-License-Identifier: Apache-2.0 */
/* fees.h: what a transaction costs its signer (docs/economy.md). Pure. */
#ifndef CR_LEDGER_STAKING_FEES_H
#define CR_LEDGER_STAKING_FEES_H

#include "ledger/context.h"

/* By the size of the transaction, whoever signs it. 0 while the economy is off. */
uint64_t cr_fees_of(const struct cr_settings *settings, const struct cr_tx *tx);
/* The fee of `context->tx`; 0 if it is one of those that are free. Only reads. */
uint64_t cr_fees_due(const struct cr_context *context);
/* Moves a fee from the balance of `payer` to the pool, less what is burned. CR_RESULT_FEE_UNPAID:
 * nothing was written. */
enum cr_result cr_fees_take(const struct cr_context *context, const struct cr_hash *payer,
                            uint64_t fee);

#endif
