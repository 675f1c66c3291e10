/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot.h: the state at the beginning of an epoch of protocol 2, whose certificate proves it
 * (docs/spec/state.md). A node keeps two. Peers fetch them instead of old commits, and a damaged
 * state goes back to one. So the log before them can be pruned. */
#ifndef CR_STORE_STATE_SNAPSHOT_H
#define CR_STORE_STATE_SNAPSHOT_H

#include "ledger/tree/subtree.h"
#include "store/state/state.h"

enum {
    CR_SNAPSHOTS = 2,
    CR_SNAPSHOT_REQUESTS_PER_DAY = 3, /* that are granted to one peer */
    CR_SNAPSHOT_DELAY_EPOCHS_MAX = 6, /* for which readers of the older snapshot delay a request */
};

/* From now on, executions take at most one snapshot in each period of agreed time. Periods count
 * from the genesis, so that all nodes take the same snapshots. */
void cr_snapshots_schedule(struct cr_state_db *db, uint64_t genesis_ms, uint64_t period_ms);
/* The peer in this seat can use no snapshot, so the end of this epoch gets one. The request is
 * ignored if the state is before the peer's trusted epoch, or this epoch has begun with a snapshot.
 * From any thread. */
void cr_snapshots_request(struct cr_state_db *db, uint32_t seat, uint64_t trusted_epoch);
/* Completes a save whose thread is done. Executions do that too, but an idle node has none. For the
 * writer's thread. */
void cr_snapshots_poll(struct cr_state_db *db);
/* Lists the snapshots' heads, the newest first; returns how many. From any thread. */
uint32_t cr_snapshots_list(struct cr_state_db *db, struct cr_ledger_head out[CR_SNAPSHOTS]);
/* Writes the subtrees of the first `paths`, while `out` has room for another one. False: there is
 * no snapshot of this commit, it is damaged, or a path is wrong. One thread at a time. */
CR_MUST_CHECK bool cr_snapshot_read(struct cr_state_db *db, uint64_t commit,
                                    struct cr_reader *paths, struct cr_writer *out);

/* ---- reading entries by key: one reader at a time, on any thread ---- */

struct cr_snapshot_reader;
/* Opens the newest snapshot up to this commit. NULL: there is none, or no memory. */
struct cr_snapshot_reader *cr_snapshot_reader_open(struct cr_state_db *db, uint64_t commit);
void cr_snapshot_reader_close(struct cr_snapshot_reader *reader);
/* It has only `get`, whose value is valid until the next one. */
const struct cr_state *cr_snapshot_reader_state(struct cr_snapshot_reader *reader);
/* What cannot be read looks absent. */
bool cr_snapshot_reader_has_failed(const struct cr_snapshot_reader *reader);

/* ---- import: makes the state equal to the snapshot of a peer ----
 * For the writer's thread, instead of executions. It counts only when cr_import_end has succeeded:
 * until then the next open finds the state as it was before. Readers see a mixture of both. */

struct cr_hash cr_import_digest(struct cr_state_db *db, const struct cr_subtree_path *path);
/* Replaces all entries below this path. The digests follow with cr_import_flush. */
void cr_import_subtree(struct cr_state_db *db, const struct cr_subtree_path *path,
                       const struct cr_subtree *subtree);
/* Errors as for cr_state_db_end. */
CR_MUST_CHECK enum cr_err cr_import_flush(struct cr_state_db *db, struct cr_store_failure *failure);
/* The state must have the root of `head`. Waits until it is durable, as a snapshot. */
CR_MUST_CHECK enum cr_err cr_import_end(struct cr_state_db *db, const struct cr_ledger_head *head,
                                        struct cr_store_failure *failure);

#endif
