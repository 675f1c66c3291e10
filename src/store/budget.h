/* SPDX-License-Identifier: Apache-2.0 */
/* budget.h: the memory that the store takes beside the pages of the tree, as shares of their budget
 * and on top of it (docs/spec/rows.md). */
#ifndef CR_STORE_BUDGET_H
#define CR_STORE_BUDGET_H

#include "base/base.h"

/* Divisors of the budget. */
enum {
    CR_SHARE_NEW_ROWS = 32, /* one memtable of the state */
    CR_SHARE_NEW_INDEX_ROWS = 32,
    CR_SHARE_NEW_IDS = 128,
    CR_SHARE_EXPIRIES = 32,
    CR_SHARE_PAST = 16,
    CR_SHARE_HOT = 16,     /* copies of entries that are often changed */
    CR_SHARE_CHANGES = 16, /* what an execution has read and written */
    /* For each folder of runs: */
    CR_SHARE_PILED_ROWS = 20, /* new rows, while older ones are being written */
    CR_SHARE_TAILS = 32,      /* indexes and filters that stay in memory */
    CR_SHARE_MERGE = 8,       /* the index and filter that a merge makes */
};

enum { CR_SHARED_BYTES_MIN = 32 * 1024 * 1024 }; /* a smaller budget has the shares of this one */

/* A budget of 0 is no limit. */
static inline uint64_t cr_budget_share(uint64_t budget_bytes, uint32_t share)
{
    return budget_bytes == 0 ? UINT64_MAX : cr_max(budget_bytes, CR_SHARED_BYTES_MIN) / share;
}

/* `bytes`, or the share if that is less. */
static inline uint32_t cr_budget_limit(uint64_t budget_bytes, uint32_t share, uint32_t bytes)
{
    return (uint32_t)cr_min(bytes, cr_budget_share(budget_bytes, share));
}

#endif
