/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/reads.h"

#include "ledger/contracts/code.h"
#include "wire/op_form.h"

uint32_t cr_reads_named(const struct cr_tx *tx)
{
    uint32_t count = CR_READS_PER_TX + tx->ops_count + tx->module_bytes / CR_CODE_PART_BYTES;
    struct cr_op op __attribute__((uninitialized));
    for (size_t position = 0; tx->needs_protocol_2 && cr_tx_op_next(tx, &position, &op);)
        if (op.type == CR_OP_GROUP) count += op.value_bytes / CR_MEMBER_BYTES;
    return count;
}

void cr_reads_begin_commit(struct cr_reads *reads, const struct cr_context *context,
                           bool is_closing)
{
    reads->context = context;
    reads->is_closing = is_closing;
    reads->is_loaded = false;
    reads->taken = 0;
}

int64_t cr_reads_available(struct cr_reads *reads, uint32_t seat)
{
    if (reads->context->settings->reads_per_second == 0) return CR_READS_UNLIMITED;
    if (!reads->is_loaded) cr_budgets_get(reads->context, CR_BUDGET_READS, &reads->budgets);
    reads->is_loaded = true;
    const int64_t units = cr_budgets_available(&reads->budgets, seat);
    if (units <= 0) return 0;
    const uint64_t count = ((uint64_t)units + CR_UNITS_PER_READ - 1) / CR_UNITS_PER_READ;
    if (!reads->is_closing) return (int64_t)count;
    /* A node executes a closing commit on the thread of its core, which must not wait for long. */
    return (int64_t)cr_min(count, CR_READS_SAVED_MAX - cr_min(reads->taken, CR_READS_SAVED_MAX));
}

void cr_reads_take(struct cr_reads *reads, uint32_t seat, uint64_t count)
{
    CR_ASSERT(reads->is_loaded);
    reads->taken += count;
    cr_budgets_take(&reads->budgets, seat, count * CR_UNITS_PER_READ);
}

void cr_reads_end_commit(const struct cr_reads *reads)
{
    if (reads->taken > 0) cr_budgets_put(reads->context->state, &reads->budgets);
}
