/* SPDX-License-Identifier: Apache-2.0 */
/* backup_manifest.h: manifest.json, which lists the files of a backup and their chunks
 * (docs/spec/backups.md). Each manifest is stored twice. `until` is 0 for the newest backup of a
 * folder, or the last commit of a former one that was kept. Of a job, these functions use `io`,
 * `folder`, `report` and `failure`. The caller holds the lock of the folder. */
#ifndef CR_REPAIR_BACKUP_MANIFEST_H
#define CR_REPAIR_BACKUP_MANIFEST_H

#include "store/backup/backup.h"

/* CR_ERR_NOT_FOUND: there is no such backup. CR_ERR_CHECKSUM: both copies are damaged. If only one
 * is, that is reported, and *is_damaged is set. After a failure `out` is empty. */
CR_MUST_CHECK enum cr_err cr_backup_manifest_load(struct cr_backup_job *job, uint64_t until,
                                                  struct cr_backup *out, bool *is_damaged);
CR_MUST_CHECK enum cr_err cr_backup_manifest_save(struct cr_backup_job *job, uint64_t until,
                                                  const struct cr_backup *backup);

/* Durably deletes both copies of a former manifest. CR_ERR_NOT_FOUND: there is none. */
CR_MUST_CHECK enum cr_err cr_backup_manifest_remove(struct cr_backup_job *job, uint64_t until);
/* Writes a damaged copy of a former manifest again. Deletes the chunks that no manifest names,
 * unless there is none or one cannot be read. Returns the last commit of the newest former backup;
 * 0: there is none; UINT64_MAX: not known. */
uint64_t cr_backup_manifest_clean(struct cr_backup_job *job);

#endif
