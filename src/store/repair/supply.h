/* SPDX-License-Identifier: Apache-2.0 */
/* supply.h: prepares the files that a repair puts into a data folder. In each job, `data` is that
 * folder, and `folder` is a backup or the data folder of another node. */
#ifndef CR_STORE_REPAIR_SUPPLY_H
#define CR_STORE_REPAIR_SUPPLY_H

#include "store/backup/backup.h"
#include "store/repair/inspect.h"

/* Lists the intact pieces of `folder` with commits that the node has in no intact piece.
 * CR_ERR_MISMATCH: they are of another chain, or of another branch than those of the node. */
CR_MUST_CHECK enum cr_err cr_supply_find_pieces(struct cr_backup_job *job,
                                                const struct cr_hash *genesis_id,
                                                struct cr_commit_ranges *out);
/* Copies them from `source` below `folder` into `staging`, an existing folder below `data`, and
 * verifies the copies. */
CR_MUST_CHECK enum cr_err cr_supply_copy_pieces(struct cr_backup_job *job,
                                                const struct cr_hash *genesis_id,
                                                const struct cr_commit_ranges *pieces,
                                                const char *source, const char *staging);

struct cr_supply_certificates {
    const struct cr_backup *backup; /* NULL: none */
    uint64_t until;                 /* epochs that begin after this commit are left out */
    const char *path;               /* of the new file; NULL: only count */
    const char *kept;    /* below `data`: a former `epochs`, as a source like the backup; or NULL */
    uint64_t kept_until; /* like `until`, for that file */
    uint64_t added;      /* result: records that only the source has */
};
/* Writes the intact records of the node's `epochs`, then those that only the backup has. */
CR_MUST_CHECK enum cr_err cr_supply_certificates(struct cr_backup_job *job,
                                                 struct cr_supply_certificates *order);

/* Inspects the state, with the backup as a source of its patches. */
CR_MUST_CHECK enum cr_err cr_supply_patches(struct cr_backup_job *job,
                                            const struct cr_backup *backup,
                                            const struct cr_inspection *inspection);

struct cr_supply_records {
    const struct cr_backup *backup;
    bool writes;    /* false: only count */
    uint64_t added; /* result: records of the log that only the backup has */
};
/* Writes them in place, which can be repeated after a crash. The backup of another log has none.
 * CR_ERR_CHECKSUM: one is forged. */
CR_MUST_CHECK enum cr_err cr_supply_records(struct cr_backup_job *job,
                                            struct cr_supply_records *order);

#endif
