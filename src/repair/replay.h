/* SPDX-License-Identifier: Apache-2.0 */
/* replay.h: makes pieces of the commits that a backup has only in its log (docs/spec/repairs.md).
 * A piece needs their results, so they are executed on an overlay that shows the backup. */
#ifndef CR_REPAIR_REPLAY_H
#define CR_REPAIR_REPLAY_H

#include "repair/job.h"
#include "repair/overlay.h"
#include "store/backup/backup_internal.h"

struct cr_replay {
    struct cr_overlay *overlay;
    struct cr_config config; /* its data folder exists only on the overlay */

    /* Private. */
    struct cr_repair_job *job;
    struct cr_backup_job source;
    struct cr_backup_view view;
};

/* The last commit that the pieces of a backup have; 0: it has no piece. */
uint64_t cr_replay_history_end(const struct cr_backup *backup);
/* Whether the backup has a later commit that the node has neither in its log nor in a piece, or
 * the node has lost the state with which it could make pieces from its own log. */
bool cr_replay_is_needed(struct cr_repair_job *job, struct cr_backup_job *source,
                         const struct cr_backup *backup);
/* Afterwards the history on the overlay has all commits of the backup from its last piece on. Call
 * cr_replay_end after a failure, too. */
void cr_replay_run(struct cr_replay *replay, struct cr_repair_job *job,
                   const struct cr_backup_job *source, const struct cr_backup *backup);
void cr_replay_end(struct cr_replay *replay);

#endif
