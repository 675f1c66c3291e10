/* SPDX-License-Identifier: Apache-2.0 */
/* state_bench.h: what state_bench asks of a store. A call that fails ends the process. */
#ifndef CR_BENCH_STATE_BENCH_H
#define CR_BENCH_STATE_BENCH_H

#include "base/base.h"

enum { CR_BENCH_ENTRY_BYTES = 150, CR_BENCH_COMMIT_PUTS = 250 };

struct cr_bench_store {
    const char *name;
    void (*open)(const char *folder, uint64_t cache_bytes); /* 0: memory is plentiful */
    /* Writes CR_BENCH_COMMIT_PUTS entries without a sync, and returns how many of them existed.
     * Like the ledger, it first finds out their owner, or reads them whole. */
    uint32_t (*commit)(const struct cr_hash *keys, const uint8_t *entry, bool reads);
    bool (*get)(const struct cr_hash *key);
    void (*close)(void);
    /* Loads the index of CR_BENCH_COMMIT_PUTS keys that begin like `entry`. NULL: gets do that. */
    void (*load_index)(const struct cr_hash *keys, const uint8_t *entry);
};

extern const struct cr_bench_store cr_bench_stores[]; /* the last one has no name */

/* Creto's next commit is a quarter of a second later, and may close an epoch with a snapshot. */
void cr_bench_pass_time(bool takes_snapshot);

#endif
