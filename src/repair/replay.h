/* SPDX-License-Identifier: Apache-2.0 */
/* replay.h: makes pieces of the commits that a backup has only in its log (docs/spec/repairs.md).
 * A piece needs their results, so a temporary copy of the backup executes them. */
#ifndef CR_REPAIR_REPLAY_H
#define CR_REPAIR_REPLAY_H

#include "repair/job.h"
#include "store/backup/backup.h"

#define CR_REPLAY_FOLDER "replaying" /* of the copy, in the data folder */

/* The last commit that the pieces of a backup have; 0: it has no piece. */
uint64_t cr_replay_history_end(const struct cr_backup *backup);
/* Whether the backup has a later commit that the node has neither in its log nor in a piece, or
 * the node has lost the state with which it could make pieces from its own log. */
bool cr_replay_is_needed(struct cr_repair_job *job, struct cr_backup_job *source,
                         const struct cr_backup *backup);
/* Afterwards the history of the copy has all commits of the backup from its last piece on. */
void cr_replay_run(struct cr_repair_job *job, const struct cr_backup_job *source,
                   const struct cr_backup *backup);
/* Deletes the copy, if there is one. */
void cr_replay_clean(struct cr_repair_job *job);

#endif
