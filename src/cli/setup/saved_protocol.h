/* SPDX-License-Identifier: Apache-2.0 */
/* saved_protocol.h: whether this program can run the data of a node. */
#ifndef CR_CLI_SETUP_SAVED_PROTOCOL_H
#define CR_CLI_SETUP_SAVED_PROTOCOL_H

#include "cli/cli.h"

/* If the newest saved state has an unknown protocol, it prints that and returns `code`. A node
 * saves its state when it stops, but that of a running or killed node may be older than a change of
 * the protocol. It changes no file, and leaves damage to other checks. */
int cr_cli_check_saved_protocol(const struct cr_config *config, int code);

#endif
