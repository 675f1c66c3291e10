/* SPDX-License-Identifier: Apache-2.0 */
/* fees.h: what a transaction costs its account (docs/spec/economy.md). Pure. */
#ifndef CR_LEDGER_STAKING_FEES_H
#define CR_LEDGER_STAKING_FEES_H

#include "ledger/context.h"

/* Of the signed transaction `context->tx`, before any allowance. Only reads. */
uint64_t cr_fees_of(const struct cr_context *context);
/* Moves a fee from the balance of `payer` to the pool, less what is burned. CR_RESULT_FEE_UNPAID:
 * nothing was written. */
enum cr_result cr_fees_take(const struct cr_context *context, const struct cr_hash *payer,
                            uint64_t fee);

#endif
