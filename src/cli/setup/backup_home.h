/* SPDX-License-Identifier: Apache-2.0 */
/* backup_home.h: the files of a node that are neither data nor secrets, in the folder "home" of a
 * backup. The newest manifest has their digests (docs/spec/backups.md).
 *
 * Functions that return an exit code have printed their failure. */
#ifndef CR_CLI_SETUP_BACKUP_HOME_H
#define CR_CLI_SETUP_BACKUP_HOME_H

#include "cli/cli.h"
#include "store/backup/backup.h"

/* For a folder without a manifest: refuses it if a file of the user is in the place of a copy. */
int cr_cli_home_claim(const struct cr_backup_job *job, const struct cr_config *config);
/* Before the manifest is stored: stages the files that have changed, and sets backup->home. */
int cr_cli_home_stage(const struct cr_backup_job *job, const struct cr_config *config,
                      const struct cr_backup *older, struct cr_backup *backup);
/* After that: gives the staged files their names. */
int cr_cli_home_commit(const struct cr_backup_job *job, const struct cr_backup *backup);

/* Names each damaged file, and then sets *is_damaged. Sets job->genesis if that is intact. */
int cr_cli_home_verify(struct cr_backup_job *job, const struct cr_backup *backup, bool *is_damaged);
/* Only if the node has no genesis of its own. It replaces only files that a key backup has
 * brought. `flag` is --home or NULL. */
int cr_cli_home_restore(const char *flag, const struct cr_backup_job *job,
                        const struct cr_backup *backup);
/* For a node whose keys are not those that the restored backup names. */
void cr_cli_home_warn_of_keys(void);

#endif
