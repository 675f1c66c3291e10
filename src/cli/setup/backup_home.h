/* SPDX-License-Identifier: Apache-2.0 */
/* backup_home.h: the files of a node that are neither data nor secrets, in the folder "home" of a
 * backup. */
#ifndef CR_CLI_SETUP_BACKUP_HOME_H
#define CR_CLI_SETUP_BACKUP_HOME_H

#include "cli/cli.h"

/* NULL: the backup has none with this id. Valid until the next call. */
const struct cr_genesis *cr_cli_home_genesis(const char *folder, const struct cr_hash *id);

/* Both print a failure and return the exit code. */
int cr_cli_home_save(const struct cr_config *config, const char *folder);
/* Only if the node has no genesis. It replaces no file. `flag` is --home or NULL. */
int cr_cli_home_restore(const char *flag, const char *folder, const struct cr_hash *genesis_id);

#endif
