/* SPDX-License-Identifier: Apache-2.0 */
/* pruner.h: deletes the oldest commits, in a thread of its own (docs/spec/log.md). Everything since
 * the older of two snapshots stays: peers and a damaged state go on from there. */
#ifndef CR_NODE_UPKEEP_PRUNER_H
#define CR_NODE_UPKEEP_PRUNER_H

#include "store/epochs.h"
#include "store/state/state.h"

/* A commit goes when it is beyond either limit. */
struct cr_retention {
    uint64_t keep_ms;                /* agreed time before the newest snapshot */
    uint64_t keep_bytes;             /* of the log */
    struct cr_trusted_epoch trusted; /* that the history has passed; number 0: none */
};

struct cr_pruner;

/* NULL: out of memory, or no thread could be started. */
struct cr_pruner *cr_pruner_start(struct cr_log *log, struct cr_state_db *db,
                                  struct cr_epochs *epochs);
void cr_pruner_stop(struct cr_pruner *pruner); /* NULL is allowed */
/* Makes the thread prune once. */
void cr_pruner_wake(struct cr_pruner *pruner, const struct cr_retention *retention);

#endif
