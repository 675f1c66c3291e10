/* SPDX-License-Identifier: Apache-2.0 */
/* epoch.h: certificates of epochs from files, for the commands that need to know the validators. */
#ifndef CR_CLI_AUDIT_EPOCH_H
#define CR_CLI_AUDIT_EPOCH_H

#include "audit/roster.h"
#include "cli/cli.h"

/* Reads the certificates in the order of the files; a file has one certificate or a list. Prints a
 * failure and returns the exit code. */
int cr_cli_roster_read(struct cr_roster *roster, const struct cr_words *files);
/* Copies a file of certificates to HOME/epochs.json, where the node finds the keys of its peers.
 * They are verified if the folder has its genesis. Prints a failure and returns the exit code. */
int cr_cli_install_epochs(const char *home, const char *path);

#endif
