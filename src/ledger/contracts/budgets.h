/* SPDX-License-Identifier: Apache-2.0 */
/* budgets.h: who pays for fuel. The sender pays for what it declares, in fees and quotas. The seat
 * that has proposed a transaction pays for what it uses, so that no member can take the processor
 * time of the others (docs/spec/contracts.md#budgets).
 *
 *   BUDGETS 43   no name; clock_us u64 | commit u64 | pool i64 | count u16 | count x i64
 *                name "reads": the same for the budgets of ledger/reads.h
 *
 * Pure. */
#ifndef CR_LEDGER_CONTRACTS_BUDGETS_H
#define CR_LEDGER_CONTRACTS_BUDGETS_H

#include "ledger/context.h"

enum {
    CR_FUEL_PER_BYTE = 16,        /* of declared fuel in fees and quotas, and of a trace in fuel */
    CR_FUEL_PER_OPERATION = 2000, /* of declared fuel in fees */
    CR_FUEL_PER_STORED_BYTE = 8,  /* of a module, in budgets */
    CR_BUDGET_MAX = CR_FUEL_MAX,  /* of a seat, and of the pool */
    CR_UNITS_PER_READ = 1000,     /* so that the refill of a small seat is not rounded to 0 */
};

/* What the sender of context->tx pays for. A proposal was paid for with its PROPOSE. */
uint64_t cr_fuel_declared(const struct cr_context *context);

/* What a transaction takes from the budgets if its code uses this much. */
static inline uint64_t cr_fuel_spent(const struct cr_tx *tx, uint64_t used)
{
    return used + (uint64_t)tx->module_bytes * CR_FUEL_PER_STORED_BYTE;
}

/* The most that the proposals which context->tx makes or approves can take from the budgets. 0:
 * they need none. It is a local estimate, for the mempool. */
uint64_t cr_fuel_of_proposals(const struct cr_context *context);

enum cr_budget_kind { CR_BUDGET_FUEL, CR_BUDGET_READS };

struct cr_budgets {
    enum cr_budget_kind kind;
    uint64_t clock_us, commit; /* of the last refill */
    int64_t pool;
    uint32_t count; /* later seats are full */
    int64_t seats[CR_VALIDATORS_MAX];
};

/* The budgets for the commit of this context, refilled. */
void cr_budgets_get(const struct cr_context *context, enum cr_budget_kind kind,
                    struct cr_budgets *out);
void cr_budgets_put(const struct cr_state *state, const struct cr_budgets *budgets);
bool cr_budgets_read(struct cr_reader *body, enum cr_budget_kind kind, struct cr_budgets *out);

/* A seat may go on while this is above 0. */
int64_t cr_budgets_available(const struct cr_budgets *budgets, uint32_t seat);
void cr_budgets_take(struct cr_budgets *budgets, uint32_t seat, uint64_t fuel);

/* The ledger time until the seat may go on, if nobody spends fuel meanwhile. 0 during a pause. */
uint64_t cr_budgets_wait_us(const struct cr_context *context, uint32_t seat);
/* The same, between two commits. */
uint64_t cr_ledger_fuel_wait_us(const struct cr_ledger *ledger, uint32_t seat);

#endif
