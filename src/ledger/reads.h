/* SPDX-License-Identifier: Apache-2.0 */
/* reads.h: the agreed bound on what a seat makes all nodes read (docs/spec/reads.md).
 *
 * A *read* is counted by rule, and never by what a node has in memory. Pure. */
#ifndef CR_LEDGER_READS_H
#define CR_LEDGER_READS_H

#include "ledger/contracts/budgets.h"

enum {
    CR_READS_PER_TX = 4, /* its id, and its sender with keys and quota */
    CR_READS_SAVED_MAX = CR_BUDGET_MAX / CR_UNITS_PER_READ,
};

#define CR_READS_UNLIMITED INT64_MAX

/* Of a transaction or proposal, without what its contracts and proposals read. */
uint32_t cr_reads_named(const struct cr_tx *tx);

/* The budgets during one commit. */
struct cr_reads {
    const struct cr_context *context; /* borrowed */
    bool is_closing, is_loaded;
    uint64_t taken;
    struct cr_budgets budgets;
};

void cr_reads_begin_commit(struct cr_reads *reads, const struct cr_context *context,
                           bool is_closing);
/* A seat may go on while this is above 0. */
int64_t cr_reads_available(struct cr_reads *reads, uint32_t seat);
/* Only while the seat may go on, and the chain has a limit. */
void cr_reads_take(struct cr_reads *reads, uint32_t seat, uint64_t count);
void cr_reads_end_commit(const struct cr_reads *reads);

/* Between two commits: what the seat has for the next one, if no other seat uses the pool. */
int64_t cr_ledger_reads_available(const struct cr_ledger *ledger, uint32_t seat);
/* Of the running epoch; 0: no limit. */
uint64_t cr_ledger_reads_per_second(const struct cr_ledger *ledger);

#endif
