/* SPDX-License-Identifier: Apache-2.0 */
/* amounts.h: exact arithmetic with money. Pure. */
#ifndef CR_LEDGER_STAKING_AMOUNTS_H
#define CR_LEDGER_STAKING_AMOUNTS_H

#include "base/base.h"

enum { CR_BPS_ALL = 10000 }; /* shares are in basis points */

/* Rounded down. */
static inline uint64_t cr_bps_of(uint64_t amount, uint64_t bps)
{
    return (uint64_t)((cr_u128)amount * bps / CR_BPS_ALL);
}

/* For running totals, which can count the same money many times: they stop at 2^63 - 1. */
static inline void cr_total_add(uint64_t *total, uint64_t amount)
{
    *total = cr_min(*total + amount, INT64_MAX);
}

/* Splits `amount` in proportion to at most CR_VALIDATORS_MAX weights below 2^120. Units that are
 * left over go to the largest remainders, ties to the lower index. Returns the sum of the parts:
 * `amount`, or 0 if all weights are 0. */
uint64_t cr_share(uint64_t amount, const cr_u128 *weights, uint32_t count, uint64_t *parts);
/* The indices of `keys`, largest key first, ties to the lower index. */
void cr_rank(const cr_u128 *keys, uint32_t count, uint32_t *order);

#endif
