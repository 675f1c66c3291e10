/* SPDX-License-Identifier: Apache-2.0 */
/* call_timer.h: measures the time that contracts take for the disk, beyond what their fuel pays
 * for. The mempool then holds further calls back (docs/spec/pages.md#pacing). It also tells the
 * mempool their fuel. It belongs to the thread that executes. */
#ifndef CR_NODE_PIPELINE_CALL_TIMER_H
#define CR_NODE_PIPELINE_CALL_TIMER_H

#include "ledger/ahead.h"
#include "node/pipeline/mempool.h"
#include "store/state/state_fetcher.h"

struct cr_call_timer {
    const struct cr_state_db *db; /* borrowed, like the mempool */
    struct cr_mempool *mempool;
    uint64_t (*now_us)(void);
    /* These begin as zeros. */
    uint64_t began_us, reads_before;
    uint64_t slow_until_us[CR_VALIDATORS_MAX]; /* so long a seat counts as a user of the disk */
};

struct cr_call_watch cr_call_timer_watch(struct cr_call_timer *timer);

#endif
