/* SPDX-License-Identifier: Apache-2.0 */
/* node_files.h: what a node needs besides its two keys, in the folder "node-files" of a key backup
 * (docs/guides/backup.md). Functions that return an exit code have printed their failure. */
#ifndef CR_CLI_SETUP_NODE_FILES_H
#define CR_CLI_SETUP_NODE_FILES_H

#include "cli/cli.h"

int cr_cli_node_files_save(const struct cr_config *config, const char *backup);
/* Whether the saved node was made with `init --url`. */
bool cr_cli_node_files_have_url(const char *backup);
/* Prints a hint if the backup has a file that the node lacks. */
void cr_cli_node_files_offer(const struct cr_config *config, const char *backup);
/* The configuration comes first, because it says where the keys and the other files belong. Both
 * restore only missing files. With `replaces`, a folder without a genesis gives up its CA. */
int cr_cli_node_files_restore_config(const struct cr_config *config, const char *backup);
int cr_cli_node_files_restore(const struct cr_config *config, const char *backup, bool replaces);

/* A newer data backup may replace a file that was restored with
 * the keys and has not changed since, until cr_cli_node_files_settle. */
bool cr_cli_node_file_is_provisional(const struct cr_config *config, const char *path);
bool cr_cli_node_files_are_unsettled(const struct cr_config *config);
void cr_cli_node_files_settle(const struct cr_config *config);

#endif
