/* SPDX-License-Identifier: Apache-2.0 */
/* backup_manifest.h: manifest.json, which lists the files of a backup and their chunks
 * (docs/spec/backups.md). Each manifest is stored twice. `until` is 0 for the newest backup of a
 * folder, or the last commit of a former one that was kept. */
#ifndef CR_REPAIR_BACKUP_MANIFEST_H
#define CR_REPAIR_BACKUP_MANIFEST_H

#include "cli/cli.h"
#include "store/backup/backup.h"

/* Both print a failure and return the exit code. CR_EXIT_NOT_FOUND: there is no backup in this
 * folder; then nothing is printed. CR_EXIT_VERIFICATION: both copies are damaged. If only one is,
 * *is_damaged is set. */
int cr_cli_manifest_load(const char *folder, uint64_t until, struct cr_backup *out,
                         bool *is_damaged);
int cr_cli_manifest_save(const char *folder, uint64_t until, const struct cr_backup *backup);

/* Deletes both copies of a former manifest. The same. */
int cr_cli_manifest_remove(const char *folder, uint64_t until);
/* Writes a damaged copy of a former manifest again. Deletes the chunks that no manifest names,
 * unless there is none or one cannot be read. Returns the last commit of the newest former backup;
 * 0: there is none; UINT64_MAX: not known. */
uint64_t cr_cli_manifest_clean(const char *folder);

#endif
