/* SPDX-License-Identifier: Apache-2.0 */
/* take_back.h: what a node that has gone on can take from the files of an earlier repair. */
#ifndef CR_REPAIR_TAKE_BACK_H
#define CR_REPAIR_TAKE_BACK_H

#include "repair/job.h"
#include "store/backup/backup.h"

/* Returns the last commit that the node has reached on the branch of these files. `pieces` gets the
 * intact ones up to there that have commits which are missing in the node's history. */
uint64_t cr_take_back_find(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                           uint64_t repair, struct cr_commit_ranges *pieces);

#endif
