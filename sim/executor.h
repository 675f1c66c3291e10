/* SPDX-License-Identifier: Apache-2.0 */
/* executor.h: the ledger of one node over an in-memory state backend: takes commits in order,
 * executes them later, and is rebuilt from the log after a crash. */
#ifndef CR_SIM_EXECUTOR_H
#define CR_SIM_EXECUTOR_H

#include "body.h"
#include "host/log_reader.h"
#include "ledger/ledger.h"
#include "ledger/state_memory.h"

struct cr_sim;

struct cr_pending_commit {
    uint64_t index;
    struct cr_hash digest;
    uint64_t timestamp_ms;
    bool closing;
    struct cr_log_position position; /* of its record */
    uint32_t bodies_count;
    struct cr_sim_body **bodies; /* in linear order, one reference each */
};

struct cr_sim_executor {
    struct cr_sim *sim;
    uint32_t node;
    const struct cr_sim_disk *disk;
    void *memory;
    size_t memory_bytes;
    struct cr_arena arena;
    struct cr_state_memory *keeper;
    struct cr_ledger_host host;
    struct cr_ledger *ledger;
    uint32_t newest_protocol; /* that its program knows; 0: it reads no signals (programs.h) */
    uint32_t left_by;         /* newest protocol of the program that wrote the state */
    struct cr_pending_commit *queue;
    uint32_t queue_count, queue_max;
    /* What the state knows of the log: executed commits by index, and for each record
     * whether it is a vertex of one. */
    struct cr_commit_place *commits;
    uint32_t commits_max;
    bool *executed;
    uint32_t executed_max;
    struct cr_stored_state *stored; /* NULL: the plan has no faults for it */
};

void cr_sim_executor_init(struct cr_sim_executor *executor, struct cr_sim *sim, uint32_t node,
                          const struct cr_sim_disk *disk);
/* Rebuilds the state up to commit `persisted`, as if it was the last one persisted. Then a new
 * ledger continues from there. */
void cr_sim_executor_rebuild(struct cr_sim_executor *executor, uint64_t persisted);
/* Executes the commit of this log record. */
void cr_sim_executor_replay(struct cr_sim_executor *executor,
                            const struct cr_log_position *position);
bool cr_sim_executor_commit(const struct cr_sim_executor *executor, uint64_t index,
                            struct cr_commit_place *out);
bool cr_sim_executor_vertex(const struct cr_sim_executor *executor, const struct cr_hash *digest,
                            struct cr_log_position *out);
/* The protocol of the epoch that its ledger is in. */
uint32_t cr_sim_executor_protocol(const struct cr_sim_executor *executor);
/* Takes over the references in `commit`. */
void cr_sim_executor_add(struct cr_sim_executor *executor, const struct cr_pending_commit *commit);
/* Executes the oldest waiting commit; there must be one. */
void cr_sim_executor_run(struct cr_sim_executor *executor);
void cr_sim_executor_forget(struct cr_sim_executor *executor); /* a crash: drops the queue */

#endif
