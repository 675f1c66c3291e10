/* SPDX-License-Identifier: Apache-2.0 */
/* read_pace.h: which transactions a validator may propose now, by what they will read
 * (docs/spec/pages.md#pacing). It is a part of the mempool, under its lock.
 *
 * Two limits apply. The budget of reads is agreed, if the chain has one. The window is local: it
 * bounds the batches under way while the disk is what execution waits for. */
#ifndef CR_NODE_PIPELINE_READ_PACE_H
#define CR_NODE_PIPELINE_READ_PACE_H

#include "wire/tx.h"

enum {
    CR_SMALL_READS_MAX = 32, /* a transaction with more is a *batch* */
    /* The end of the budget, which only urgent transactions may start in. The last other one runs
     * on this credit and not on the ledger's, so it leaves no debt that delays an urgent one. */
    CR_URGENT_READS = 7500,
};

struct cr_read_pace {
    int64_t available;                 /* in the budget, before the carried transactions */
    uint64_t carried, carried_batches; /* reads under way: all, and those of batches */
    uint64_t passed;                   /* reads of small transactions since the last batch */
    uint64_t window, cut_us;           /* as of its last cut; it has grown since */
    bool is_cold;
};

/* What the executor has seen in one run. */
struct cr_read_report {
    int64_t available; /* as cr_ledger_reads_available returns it */
    bool is_cold;
    uint64_t slow_reads, took_us, now_us;
};

/* The reads of a transaction, if each proposal that it makes or approves is a full one. */
uint32_t cr_read_pace_estimate(const struct cr_tx *tx);

void cr_read_pace_init(struct cr_read_pace *pace);
void cr_read_pace_learn(struct cr_read_pace *pace, const struct cr_read_report *report);

bool cr_read_pace_has_urgent_budget(const struct cr_read_pace *pace);
bool cr_read_pace_has_budget(const struct cr_read_pace *pace, uint32_t reads);
/* `is_first`: its account has no other transaction under way. */
bool cr_read_pace_has_window(const struct cr_read_pace *pace, uint32_t reads, bool is_first,
                             uint64_t now_us);

/* A vertex takes a transaction with `named` reads, whose contracts may add `of_code`. Later it has
 * a result or waits again. Contracts are paced by their time, so the window leaves them out. */
void cr_read_pace_take(struct cr_read_pace *pace, uint32_t named, uint32_t of_code);
void cr_read_pace_give(struct cr_read_pace *pace, uint32_t named, uint32_t of_code);

#endif
