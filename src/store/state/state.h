/* SPDX-License-Identifier: Apache-2.0 */
/* state.h: the result of execution: entries of the state, rows about commits, transactions and
 * vertices, expiries, the head (docs/spec/state.md).
 *
 * One writer (the executor): begin, execute commits, end, all on one thread. Readers (the API) take
 * short snapshots of the last completed execution. Neither side blocks the other.
 * Everything that is read is checked. If anything is damaged, the whole state is condemned (marked
 * as untrusted): every begin returns CR_ERR_CORRUPT, and the next open goes back to a snapshot
 * (snapshot.h) or to nothing.
 *
 * Durability: the end of an execution is written, not synced. A killed process loses nothing. After
 * a power loss the state may be behind the log, or ahead of it (cr_state_db_go_back). */
#ifndef CR_STORE_STATE_STATE_H
#define CR_STORE_STATE_STATE_H

#include "ledger/ledger.h"
#include "ledger/state_proof.h"
#include "store/id_prefix.h"
#include "store/log/log.h"
#include "wire/commit.h"

struct cr_state_db;

/* What the node remembers of an executed commit. */
struct cr_commit_row {
    uint64_t index;
    struct cr_hash digest;
    struct cr_hash effects_digest;
    struct cr_hash state_root; /* zero: no checkpoint, or not computed yet */
    uint32_t leader_round;
    uint32_t gc_round;
    uint64_t timestamp_ms;
    uint32_t txs_count;
    struct cr_log_position position; /* of the COMMIT record in the log */
    bool has_movements;              /* there are rows of them */
};

/* What the node remembers of a transaction. */
struct cr_tx_row {
    uint64_t commit_index;
    uint32_t position;
    enum cr_result result;
    uint32_t ops_count;
    uint32_t ops_results_count; /* stored per-operation results: ops_count, or 0 when none ran */
    uint8_t ops[CR_OPS_MAX];
    uint64_t valid_until_commit; /* only if no operation ran; 0: not known */
};
/* Whether the row says only that the transaction was executed, at an unknown commit. A snapshot
 * tells no more about one of protocol 1. */
bool cr_tx_row_is_placeholder(const struct cr_tx_row *row);
/* False: the transaction was or may have been executed with a result that this node does not have.
 * `floor`: of the log, read after the row. */
bool cr_tx_row_is_outcome(const struct cr_tx_row *row, uint64_t floor);

/* Opens or creates the state in folder `path`. *head: the last executed commit (index 0 and zero
 * digest: none, run genesis). *rebuilt: the old state was damaged. CR_ERR_BUSY, CR_ERR_MISMATCH
 * (another genesis), CR_ERR_VERSION (another program): nothing was deleted. */
CR_MUST_CHECK enum cr_err cr_state_db_open(const char *path, const struct cr_hash *genesis_id,
                                           struct cr_state_db **out, struct cr_ledger_head *head,
                                           bool *rebuilt, struct cr_store_failure *failure);
/* Undoes all executions after this commit. *head: what is left, perhaps nothing. No reader may be
 * open. After an error the state can only be closed. */
CR_MUST_CHECK enum cr_err cr_state_db_go_back(struct cr_state_db *db, uint64_t commit,
                                              struct cr_ledger_head *head,
                                              struct cr_store_failure *failure);
/* Saves and closes the state; all readers must be closed. NULL is allowed. */
void cr_state_db_close(struct cr_state_db *db);
/* Marks the state as untrusted: the next open does not use it. From any thread. */
void cr_state_db_condemn(struct cr_state_db *db);
/* The same in one system call, for the handler of a fatal signal. */
void cr_state_db_condemn_in_crash(const struct cr_state_db *db);

/* ---- a state that is being replaced stays in the folder "aside" ---- */
struct cr_state_aside {
    bool has_files, is_complete;
    uint64_t commit;           /* that it has reached at least */
    struct cr_commit_row head; /* index 0, unless it is intact and its log was away */
};
const struct cr_state_aside *cr_state_db_aside(const struct cr_state_db *db);
/* Sets an intact state aside before it goes back. `head`: the row of its last commit. */
CR_MUST_CHECK enum cr_err cr_state_db_set_aside(struct cr_state_db *db,
                                                const struct cr_commit_row *head,
                                                struct cr_store_failure *failure);
/* Replaces the state by the one aside. The rules are those of cr_state_db_go_back. */
CR_MUST_CHECK enum cr_err cr_state_db_put_back(struct cr_state_db *db, struct cr_ledger_head *head,
                                               struct cr_store_failure *failure);
/* Call it now and then while the state is that of the network. If it has reached the one aside,
 * each call deletes some files of that. For the writer's thread. */
void cr_state_db_release_aside(struct cr_state_db *db);

/* ---- scrubbing: from any thread ---- */
/* Reads the entries of a bucket from the disk, past the page cache, and returns how many are
 * damaged. These are written again from the page cache, or as in mend.h; else the state is
 * condemned. */
uint32_t cr_state_db_scrub(struct cr_state_db *db, uint32_t bucket);
/* The next execution begins a save, and the end of the next epoch gets a snapshot. */
void cr_state_db_renew_saves(struct cr_state_db *db);
/* Between executions, while the disk is short: makes a save due if that can free dead pages. */
void cr_state_db_free_pages_early(struct cr_state_db *db);

/* ---- the writer ---- */
/* The state backend for the ledger. It lives as long as `db`, and may be called only between begin
 * and end. */
const struct cr_state *cr_state_db_writer(struct cr_state_db *db);
/* The writer shares large changes with this team from now on; NULL: with none. False: out of
 * memory. */
struct cr_team;
bool cr_state_db_use_team(struct cr_state_db *db, struct cr_team *threads);
CR_MUST_CHECK enum cr_err cr_state_db_begin(struct cr_state_db *db,
                                            struct cr_store_failure *failure);
/* A save slows its node for seconds. So that validators do not all save at once, the first one
 * after a start and after a snapshot comes earlier, by a share that depends on the seat. */
void cr_state_db_stagger_saves(struct cr_state_db *db, uint32_t seat);
/* Whether readers of older states hold so much memory that executions should wait for them. */
bool cr_state_db_is_crowded(const struct cr_state_db *db);
/* About how many entries are in buckets without a digest; each KiB of them counts as one more. */
uint64_t cr_state_db_unhashed(const struct cr_state_db *db);
void cr_state_db_put_commit(struct cr_state_db *db, const struct cr_commit_row *row);
/* Call it after each commit of an execution, if readers are to go back to it. */
void cr_state_db_mark_commit(struct cr_state_db *db, const struct cr_ledger_head *head);
/* Keeps the head after a commit, where the history cannot compute it from the rows. */
void cr_state_db_put_head(struct cr_state_db *db, const struct cr_ledger_head *head);
/* Adds the state root to the row of an earlier commit. */
void cr_state_db_put_root(struct cr_state_db *db, uint64_t index, const struct cr_hash *root);
/* The row of an executed transaction (with `ops`) is final. That of a refused one is replaced by a
 * later result: anybody can send a transaction first with a bad signature. Duplicates are not
 * stored. */
void cr_state_db_put_tx(struct cr_state_db *db, const struct cr_ledger_tx_result *result);
/* The arguments of cr_ledger_host.on_movements. */
void cr_state_db_put_movements(struct cr_state_db *db, const struct cr_ledger_commit *commit,
                               uint32_t position, struct cr_movements movements);
/* Where a vertex of this commit lies in the log, for serving old ranges. */
void cr_state_db_put_vertex(struct cr_state_db *db, uint64_t commit, const struct cr_hash *digest,
                            const struct cr_log_position *position);
/* Writes and publishes the execution. On an error, undoes everything since begin: CR_ERR_NO_SPACE,
 * CR_ERR_FULL (out of memory), CR_ERR_IO, CR_ERR_CORRUPT (condemned). */
CR_MUST_CHECK enum cr_err cr_state_db_end(struct cr_state_db *db, const struct cr_ledger_head *head,
                                          struct cr_store_failure *failure);
/* Undoes everything since begin. */
void cr_state_db_cancel(struct cr_state_db *db);

/* About how many bytes the state takes on the disk, and how many more it will take when the save
 * of its index that is under way, or else the next one, is written. For the writer's thread,
 * between two executions. */
uint64_t cr_state_db_bytes(struct cr_state_db *db, uint64_t *save_bytes);
struct cr_state_figures {
    uint64_t entries;
    uint64_t loaded_bytes, budget_bytes, read_bytes, written_bytes; /* of pages */
};
struct cr_state_figures cr_state_db_figures(const struct cr_state_db *db); /* likewise */

struct cr_save_failures {
    uint64_t count;
    struct cr_store_failure last; /* CR_OK: a save has succeeded since */
};
/* Of saves and snapshots in the background. For the writer's thread. */
const struct cr_save_failures *cr_state_db_save_failures(const struct cr_state_db *db);

/* Deletes, in the background, rows of commits and vertices below `commit`, and of transactions that
 * were valid only below it. `commit` is the floor of the log, and durable. From any thread. */
void cr_state_db_prune(struct cr_state_db *db, uint64_t commit);
/* Deletes the rows of transactions after commit `kept`. Runs may be ahead of the state, and a
 * recovery gives these numbers to other commits. */
CR_MUST_CHECK enum cr_err cr_state_db_abandon_results(struct cr_state_db *db, uint64_t kept,
                                                      struct cr_store_failure *failure);

/* ---- readers: any thread, one reader object per thread at a time ---- */
/* The commits whose state a reader can have at present. */
struct cr_state_span {
    uint64_t oldest, newest;
    uint64_t epoch; /* after the newest */
};
struct cr_state_span cr_state_db_span(struct cr_state_db *db);

struct cr_state_reader;
/* CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_state_reader_open(struct cr_state_db *db,
                                               struct cr_state_reader **out);
void cr_state_reader_close(struct cr_state_reader *reader);
/* begin takes a snapshot, end releases it. Be quick: until then, no replaced memory or file is
 * freed. CR_ERR_FULL: more than 127 at a time. */
CR_MUST_CHECK enum cr_err cr_state_reader_begin(struct cr_state_reader *reader);
/* Whether a read of this snapshot has failed. What cannot be read looks absent. */
bool cr_state_reader_has_failed(const struct cr_state_reader *reader);
/* Makes a new snapshot show the entries, rows and head after this commit. For an earlier commit it
 * has no scans, digests or proofs. False: the commit is not in the span, and nothing changes. */
CR_MUST_CHECK bool cr_state_reader_go_back(struct cr_state_reader *reader, uint64_t commit);
/* An error means that a read since begin has failed. Its data looked absent, so nothing that was
 * read may be used: CR_ERR_CORRUPT (condemned), CR_ERR_FULL (out of memory). */
CR_MUST_CHECK enum cr_err cr_state_reader_end(struct cr_state_reader *reader);
/* A state backend for the snapshot with get, scan, bucket_get and top; the others are NULL. Values
 * are valid until cr_state_reader_end. */
const struct cr_state *cr_state_reader_state(struct cr_state_reader *reader);
/* Each `get` makes a copy. This ends the values so far early, so that their memory is reused. */
void cr_state_reader_drop_values(struct cr_state_reader *reader);
/* Proves to cr_state_proof_check that the snapshot has this entry, or none under `key`. `out` holds
 * CR_STATE_PROOF_BYTES_MAX; returns the bytes written. 0: the state is damaged. */
size_t cr_state_reader_prove(struct cr_state_reader *reader, const struct cr_hash *key,
                             uint8_t *out);
bool cr_state_reader_head(struct cr_state_reader *reader, struct cr_ledger_head *out);
/* One that cr_state_db_put_head has kept. */
bool cr_state_reader_old_head(struct cr_state_reader *reader, uint64_t index,
                              struct cr_ledger_head *out);
bool cr_state_reader_commit(struct cr_state_reader *reader, uint64_t index,
                            struct cr_commit_row *out);
bool cr_state_reader_tx(struct cr_state_reader *reader, const struct cr_hash *id,
                        struct cr_tx_row *out);
/* Adds the ids of the transactions that have a row, which may be newer than the snapshot. */
void cr_state_reader_complete_tx(struct cr_state_reader *reader, struct cr_id_prefix *prefix);
/* Copies them to `out`. The list is empty if there are none. */
struct cr_movements cr_state_reader_movements(struct cr_state_reader *reader,
                                              const struct cr_hash *commit_digest,
                                              uint32_t position,
                                              uint8_t out[CR_MOVEMENTS_BYTES_MAX]);
/* Likewise the trace of a transaction of this commit. It is empty if there is none, or if it is
 * pruned. */
struct cr_trace cr_state_reader_trace(struct cr_state_reader *reader, const struct cr_hash *tx_id,
                                      uint64_t commit, uint8_t out[CR_TRACE_BYTES_MAX]);
bool cr_state_reader_vertex(struct cr_state_reader *reader, const struct cr_hash *digest,
                            struct cr_log_position *out);

#endif
