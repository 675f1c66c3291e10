/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/read_pace.h"

#include "ledger/governance/approvals.h"
#include "ledger/reads.h"

enum {
    RESERVE = 2000,      /* of the budget, for small transactions */
    WINDOW_LEAST = 4000, /* one full batch of an account is ordered while another one executes */
    COLD_WINDOW_MAX = 32000, /* the time of a first flood is known only afterwards */
    GROWTH_US = 1000,        /* for each read that the window grows by */
    SLOW_RUN_US = 100 * 1000,
    SLOW_RUN_READS = 100, /* with fewer, the run was slow for another reason */
};

_Static_assert(CR_URGENT_READS + RESERVE < CR_READS_SAVED_MAX, "a seat can save up for a batch");

uint32_t cr_read_pace_estimate(const struct cr_tx *tx)
{
    struct cr_op op __attribute__((uninitialized));
    uint32_t proposals = 0;
    for (size_t position = 0; tx->needs_protocol_2 && cr_tx_op_next(tx, &position, &op);)
        proposals += op.type == CR_OP_PROPOSE || (op.type == CR_OP_APPROVE && !op.flags[0]);
    return cr_reads_named(tx) + (uint32_t)cr_min(proposals, CR_EXECUTIONS_MAX) * CR_OPS_MAX;
}

void cr_read_pace_init(struct cr_read_pace *pace)
{
    *pace = (struct cr_read_pace){.available = CR_READS_UNLIMITED, .window = UINT32_MAX};
}

static uint64_t window_at(const struct cr_read_pace *pace, uint64_t now_us)
{
    const uint64_t window = pace->window + (now_us - cr_min(pace->cut_us, now_us)) / GROWTH_US;
    return pace->is_cold ? cr_min(window, COLD_WINDOW_MAX) : window;
}

/* One account fills half of the window, so the cut starts from twice what is under way. */
void cr_read_pace_learn(struct cr_read_pace *pace, const struct cr_read_report *report)
{
    pace->available = report->available;
    pace->is_cold = report->is_cold;
    const bool was_slow = report->took_us >= SLOW_RUN_US && report->slow_reads >= SLOW_RUN_READS;
    if (!was_slow || pace->carried_batches == 0) return;
    const uint64_t used = cr_min(window_at(pace, report->now_us), 2 * pace->carried_batches);
    pace->window = cr_max(used * SLOW_RUN_US / report->took_us, WINDOW_LEAST);
    pace->cut_us = report->now_us;
}

bool cr_read_pace_has_urgent_budget(const struct cr_read_pace *pace)
{
    return pace->available > (int64_t)pace->carried;
}

/* Batches leave a reserve until small transactions have used as much, so neither kind starves. */
bool cr_read_pace_has_budget(const struct cr_read_pace *pace, uint32_t reads)
{
    const bool leaves_reserve = reads > CR_SMALL_READS_MAX && pace->passed < RESERVE;
    return pace->available >
           (int64_t)pace->carried + CR_URGENT_READS + (leaves_reserve ? RESERVE : 0);
}

bool cr_read_pace_has_window(const struct cr_read_pace *pace, uint32_t reads, bool is_first,
                             uint64_t now_us)
{
    return reads <= CR_SMALL_READS_MAX ||
           pace->carried_batches < window_at(pace, now_us) / (is_first ? 1 : 2);
}

void cr_read_pace_take(struct cr_read_pace *pace, uint32_t named, uint32_t of_code)
{
    const uint32_t reads = named + of_code;
    pace->carried += reads;
    pace->passed = reads > CR_SMALL_READS_MAX ? 0 : pace->passed + reads;
    if (named > CR_SMALL_READS_MAX) pace->carried_batches += named;
}

void cr_read_pace_give(struct cr_read_pace *pace, uint32_t named, uint32_t of_code)
{
    CR_ASSERT(pace->carried >= named + of_code);
    pace->carried -= named + of_code;
    if (named > CR_SMALL_READS_MAX) pace->carried_batches -= named;
}
