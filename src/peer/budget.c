/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/budget.h"

#define BURST_NS (CR_BUDGET_BURST_MS * UINT64_C(1000000))

/* How long a bucket takes to refill by this amount. */
static uint64_t refill_ns(enum cr_cost cost, uint64_t amount)
{
    const uint64_t second_ns = UINT64_C(1000000000);
    switch (cost) {
    case CR_COST_REQUESTS: return amount * (second_ns / CR_BUDGET_REQUESTS_PER_S);
    case CR_COST_USELESS: return amount * (second_ns / CR_BUDGET_USELESS_PER_S);
    case CR_COST_BYTES_SENT: return amount * second_ns / CR_BUDGET_SENT_PER_S;
    case CR_COST_BYTES_READ: return amount * second_ns / CR_BUDGET_READ_PER_S;
    case CR_COST_BUSY_US: return amount * 1000 * 100 / CR_BUDGET_BUSY_PERCENT;
    case CR_COST_BARS: return amount * (second_ns / CR_BUDGET_BARS_PER_S / CR_VALIDATORS_MAX);
    case CR_COST_HAVES: return amount * (second_ns / CR_BUDGET_HAVES_PER_S);
    case CR_COSTS: break;
    }
    CR_UNREACHABLE();
}

static uint64_t spent_ns(const struct cr_budget *budget, enum cr_cost cost, uint64_t now_us)
{
    const uint64_t passed_ns = (now_us - budget->last_us) * 1000;
    return budget->spent_ns[cost] > passed_ns ? budget->spent_ns[cost] - passed_ns : 0;
}

void cr_budget_charge(struct cr_budget *budget, enum cr_cost cost, uint64_t amount, uint64_t now_us)
{
    CR_ASSERT(now_us >= budget->last_us);
    for (uint32_t i = 0; i < CR_COSTS; i++)
        budget->spent_ns[i] = spent_ns(budget, (enum cr_cost)i, now_us);
    budget->spent_ns[cost] += refill_ns(cost, amount);
    budget->last_us = now_us;
}

uint64_t cr_budget_open_us(const struct cr_budget *budget, enum cr_cost cost, uint64_t now_us)
{
    const uint64_t left_ns = spent_ns(budget, cost, now_us);
    return left_ns <= BURST_NS ? now_us : now_us + (left_ns - BURST_NS + 999) / 1000;
}
