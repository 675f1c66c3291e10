/* SPDX-License-Identifier: Apache-2.0 */
/* last_copy.h: what would be lost if some files were deleted (docs/spec/repairs.md).
 *
 * A copy counts only if it was read just now, so what the peers may have does not. Failures stay in
 * the job. */
#ifndef CR_REPAIR_LAST_COPY_H
#define CR_REPAIR_LAST_COPY_H

#include "ledger/genesis.h"
#include "repair/job.h"
#include "store/backup/backup.h"

struct cr_deletion {
    /* What is to be deleted: the files of a repair, or else a former backup in `folder`. */
    uint64_t repair;
    const struct cr_genesis *genesis; /* with a repair; the node's own files then count as a copy */
    const struct cr_backup *former;

    /* A backup that counts as a copy, or NULL. */
    const struct cr_backup *backup;
    struct cr_backup_job *folder;
};

struct cr_last_copy {
    char what[400];     /* "commits 7 to 9, a state of commit 9"; empty: nothing is lost */
    char ways_out[448]; /* of a repair: how these get another copy. A space ends each sentence */
};

struct cr_last_copy cr_last_copy_find(struct cr_repair_job *job,
                                      const struct cr_deletion *deletion);

#endif
