/* SPDX-License-Identifier: Apache-2.0 */
/* pruner.h: deletes the oldest commits from the log (docs/spec/log.md). Everything since the older
 * of two snapshots stays: peers and a damaged state go on from there. */
#ifndef CR_NODE_UPKEEP_PRUNER_H
#define CR_NODE_UPKEEP_PRUNER_H

#include "store/epochs.h"
#include "store/history/history.h"

/* A commit is beyond it by its age or by the bytes after it. */
struct cr_bound {
    uint64_t ms; /* agreed time before the newest snapshot */
    uint64_t bytes;
};

struct cr_retention {
    bool may_prune, is_disk_short;
    struct cr_bound log;             /* beyond it, a commit is only in the history */
    struct cr_bound all;             /* of log and history: beyond it, a commit is forgotten */
    struct cr_trusted_epoch trusted; /* that the history has passed; number 0: none */
};

/* Has megabytes of buffers. The caller sets the first five members, and zeroes the rest. */
struct cr_pruner {
    struct cr_log *log;
    struct cr_state_db *db;
    struct cr_state_reader *reader;
    struct cr_epochs *epochs;
    struct cr_history *history;

    /* Results of the last run. */
    uint64_t wanted; /* the log could go up to this commit, if the history had checked it */
    uint64_t aged;   /* of a log that stays whole: the newest commit that is old enough to go */
    struct cr_history_limits limits;
    bool is_stalled;

    const char *obstacle; /* that keeps it from pruning */
    uint64_t since_us, told_us;
    struct cr_store_failure failure;
    uint8_t record[CR_LOG_RECORD_BYTES_MAX];
};

void cr_pruner_run(struct cr_pruner *pruner, const struct cr_retention *retention, uint64_t now_us);

#endif
