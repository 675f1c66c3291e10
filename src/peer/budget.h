/* SPDX-License-Identifier: Apache-2.0 */
/* budget.h: local limits on what one peer may cost this node: messages processed, vertices sent in
 * response, useless vertices received, and the bytes read and processor time spent to answer from
 * the log.
 *
 * Each cost has a bucket that holds CR_BUDGET_BURST_MS of its rate and refills with time. The cost
 * of an answer is known only afterwards, so an answer may overdraw its bucket; nothing more is done
 * for the peer until the bucket has refilled. Correct peers stay far below the rates;
 * docs/spec/bounds.md has the margins.
 */
#ifndef CR_PEER_BUDGET_H
#define CR_PEER_BUDGET_H

#include "base/base.h"

enum cr_cost {
    CR_COST_REQUESTS = 0,
    CR_COST_BYTES_SENT,
    CR_COST_USELESS,
    CR_COST_BYTES_READ,
    CR_COST_BUSY_US,
    CR_COST_BARS, /* a BAR without news costs CR_VALIDATORS_MAX / seats */
    CR_COST_HAVES,
    CR_COSTS,
};

enum {
    CR_BUDGET_REQUESTS_PER_S = 1000,
    CR_BUDGET_BARS_PER_S = 2000,  /* for each seat: liars decide how many a correct peer sends */
    CR_BUDGET_HAVES_PER_S = 1000, /* twice what a correct peer sends at most */
    CR_BUDGET_SENT_PER_S = 32 * 1000 * 1000,
    CR_BUDGET_USELESS_PER_S = 6000, /* vertices */
    CR_BUDGET_READ_PER_S = 64 * 1000 * 1000,
    CR_BUDGET_BUSY_PERCENT = 25, /* of one core */
    CR_BUDGET_BURST_MS = 2000,
};

/* A zeroed budget has spent nothing. */
struct cr_budget {
    uint64_t last_us;            /* time of the last charge */
    uint64_t spent_ns[CR_COSTS]; /* time from last_us until each bucket is full again */
};

/* Takes `amount` of one cost out of the budget. */
void cr_budget_charge(struct cr_budget *budget, enum cr_cost cost, uint64_t amount,
                      uint64_t now_us);
/* When the bucket of this cost is no longer overdrawn: `now_us` or later. */
uint64_t cr_budget_open_us(const struct cr_budget *budget, enum cr_cost cost, uint64_t now_us);

#endif
