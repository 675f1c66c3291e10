/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoint.h: hashes the state for a checkpoint (ledger/root.h) in a thread of its own. It reads
 * a snapshot, so the main loop can execute further commits meanwhile. There is one checkpoint at a
 * time. */
#ifndef CR_NODE_PIPELINE_CHECKPOINT_H
#define CR_NODE_PIPELINE_CHECKPOINT_H

#include "ledger/ledger.h"
#include "store/state/state.h"

struct cr_checkpoint;

/* NULL: out of memory. `db` is borrowed and must outlive it. The end
 * of a checkpoint wakes `wake_fd`. */
struct cr_checkpoint *cr_checkpoint_new(struct cr_state_db *db, int wake_fd);
/* Cancels a running checkpoint. Call it before the ledger is closed. */
void cr_checkpoint_free(struct cr_checkpoint *checkpoint);

/* Begins to hash the open checkpoint of the ledger. The last executed commit must be the one that
 * opened it, because the snapshot is taken now. */
CR_MUST_CHECK enum cr_err cr_checkpoint_begin(struct cr_checkpoint *checkpoint,
                                              struct cr_ledger *ledger,
                                              struct cr_store_failure *failure);
/* Whether to hash the checkpoint of commit `index`, which takes reading `entries` entries. With
 * many entries only every second, fourth, ... checkpoint is hashed, so validators still share some.
 * `blocks`: hashing would stall execution, so it is done only if the entries are few. */
bool cr_checkpoint_is_due(uint64_t index, uint64_t checkpoint_commits, uint64_t entries,
                          bool blocks);
bool cr_checkpoint_is_under_way(const struct cr_checkpoint *checkpoint); /* begun and not ended */
bool cr_checkpoint_is_done(const struct cr_checkpoint *checkpoint);      /* end would not wait */
/* Waits for the hash. Then the ledger can use it. Returns the duration in microseconds. */
uint64_t cr_checkpoint_end(struct cr_checkpoint *checkpoint);

#endif
