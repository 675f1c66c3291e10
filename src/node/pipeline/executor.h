/* SPDX-License-Identifier: Apache-2.0 */
/* executor.h: executes commits in order, each exactly once, with the ledger and the state database.
 *
 * A COMMIT of the core is queued here with references to its vertices. It is ready when its record
 * is in the log and the workers have verified its clients' signatures. The record need not be
 * durable, because the vertices that make the commit final are durable at their authors. One
 * database transaction executes all ready commits. Then clients, mempool and core (EXECUTED) get
 * the results. A run is short; the next turn of the main loop continues. Large runs, and those with
 * much fuel, go to a thread of their own, which shares them with the workers. Only the main loop
 * calls these functions.
 *
 * Checkpoints are hashed in a thread of their own (node/pipeline/checkpoint.h), except during
 * recovery. Those that are due meanwhile are left out; only the last commit of an epoch waits. */
#ifndef CR_NODE_PIPELINE_EXECUTOR_H
#define CR_NODE_PIPELINE_EXECUTOR_H

#include "api/api.h"
#include "core/core.h"
#include "node/metrics/meter.h"
#include "node/pipeline/body.h"
#include "node/pipeline/disk.h"
#include "node/pipeline/mempool.h"
#include "store/history/handover.h"
#include "verify/keycache.h"
#include "wire/commit_record.h"

enum { CR_EXECUTOR_COMMITS_MAX = 1024 };

struct cr_executor;

struct cr_executor_config {
    const struct cr_genesis *genesis;
    struct cr_state_db *db;
    struct cr_log *log;
    struct cr_bodies *bodies;
    struct cr_keycache *keycache;
    struct cr_mempool *mempool;
    struct cr_handover *handover; /* gets the commits of the core */
    uint32_t newest_protocol;     /* the newest protocol number that this program knows */
    int wake_fd;                  /* is woken when a checkpoint or a run is done */
};

/* Starts from the genesis if `empty`, else from `head`. NULL: *failure says why: out of memory, the
 * database has failed, or the epoch has an unknown protocol. It is unchanged if there was no memory
 * for the executor itself. */
struct cr_executor *cr_executor_new(const struct cr_executor_config *config,
                                    const struct cr_ledger_head *head, bool empty,
                                    struct cr_store_failure *failure);
void cr_executor_free(struct cr_executor *executor);
/* From now on, large runs are in the background. False: no memory, or no thread. */
bool cr_executor_use_team(struct cr_executor *executor, struct cr_team *team);
/* Waits for such a run, and no longer uses the team. The next cr_executor_run takes the results. */
void cr_executor_work_alone(struct cr_executor *executor);
/* Whether a run is in the background. Then the main loop must not act as the writer of the state,
 * and readers may see commits beyond cr_executor_head. */
bool cr_executor_is_busy(const struct cr_executor *executor);
/* Sets the API that receives results. NULL: none. */
void cr_executor_set_api(struct cr_executor *executor, struct cr_api *api);
/* The seat of this node, whose budget of fuel the mempool learns. CR_VALIDATORS_MAX: none. */
void cr_executor_set_seat(struct cr_executor *executor, uint32_t seat);
/* Sets the meter that counts operations and ends of epochs. NULL: none. */
void cr_executor_set_meter(struct cr_executor *executor, struct cr_meter *meter);

/* Main loop only: whether to verify the signatures in a vertex when it arrives, which looks up the
 * senders before any budget has paid for them. False: the author has sent more than the budgets of
 * reads can admit, so the executor verifies those that they do admit. */
bool cr_executor_admit_early_verify(struct cr_executor *executor, uint32_t author,
                                    uint32_t txs_count, uint64_t now_us);

/* Commits that are queued from now on wait while this frame is on its way. */
void cr_executor_await(struct cr_executor *executor, struct cr_net_block *frame);
/* Queues a commit of the core and passes its record to the disk thread. False: this queue or the
 * disk's is full, or memory is out; then nothing was queued. */
bool cr_executor_put(struct cr_executor *executor, const struct cr_effect *effect,
                     const struct cr_commit_record *record, struct cr_disk *disk);
/* Nobody waits for a commit that has no transaction and ends no epoch. A few of these are put off
 * until another commit is executed, or until cr_executor_hurry. */
bool cr_executor_has_put_off(const struct cr_executor *executor);
void cr_executor_hurry(struct cr_executor *executor);
/* The disk thread has appended the record of slot `tag`. */
void cr_executor_logged(struct cr_executor *executor, uint32_t tag,
                        const struct cr_log_position *position);
/* Executes ready commits, or begins or ends a run in the background. *executed: the head has
 * changed. An error is final. */
CR_MUST_CHECK enum cr_err cr_executor_run(struct cr_executor *executor, bool *executed,
                                          struct cr_store_failure *failure);
/* Whether ready commits are left. */
bool cr_executor_is_ready(const struct cr_executor *executor);
/* How many more commits fit into the queue. */
uint32_t cr_executor_room(const struct cr_executor *executor);

/* Recovery: executes a commit from the log. `vertices` has the position of each of its vertices. */
CR_MUST_CHECK enum cr_err cr_executor_replay(struct cr_executor *executor,
                                             const struct cr_logged_commit *logged,
                                             const struct cr_log_position *vertices,
                                             struct cr_store_failure *failure);

/* Finds the epoch that a recovery commit after the head would begin. The state stays as it is. */
struct cr_epoch_table;
CR_MUST_CHECK enum cr_err cr_executor_try_recovery(struct cr_executor *executor,
                                                   const struct cr_commit *record,
                                                   struct cr_epoch_table *out,
                                                   struct cr_store_failure *failure);

const struct cr_ledger_head *cr_executor_head(const struct cr_executor *executor);

struct cr_executor_stats {
    uint64_t results[CR_RESULTS_END];
    uint64_t operations;
    uint64_t fuel_used;
    int64_t fuel_available;        /* for this node's seat, as of the last time that it mattered */
    uint64_t evidence;             /* vertices and epoch votes verified for evidence */
    struct cr_histogram commit_us; /* duration of runs */
    uint64_t checkpoint_us;        /* duration of the last checkpoint */
};
void cr_executor_stats(const struct cr_executor *executor, struct cr_executor_stats *out);

#endif
