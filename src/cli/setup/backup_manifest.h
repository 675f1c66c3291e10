/* SPDX-License-Identifier: Apache-2.0 */
/* backup_manifest.h: manifest.json, which lists the files of a backup and their chunks
 * (docs/spec/files.md, "Backups"). */
#ifndef CR_CLI_SETUP_BACKUP_MANIFEST_H
#define CR_CLI_SETUP_BACKUP_MANIFEST_H

#include "cli/cli.h"
#include "store/backup/backup.h"

/* Both print a failure and return the exit code. CR_EXIT_NOT_FOUND: there is no backup in this
 * folder; then nothing is printed. CR_EXIT_VERIFICATION: the file is damaged. */
int cr_cli_manifest_load(const char *folder, struct cr_backup *out);
/* Replaces the manifest of an older backup. */
int cr_cli_manifest_save(const char *folder, const struct cr_backup *backup);

#endif
