/* SPDX-License-Identifier: Apache-2.0 */
/* network_file.h: makes, replaces and shows network files. The functions print a failure and return
 * the exit code. */
#ifndef CR_CLI_CONTEXT_NETWORK_FILE_H
#define CR_CLI_CONTEXT_NETWORK_FILE_H

#include "cli/cli.h"
#include "receipt/context.h"

/* Loads *genesis. *out has its validators, but no node and no cosigner key. */
int cr_network_file_begin(const char *genesis_path, struct cr_genesis *genesis, json_t **out);
/* Gives an item of "nodes" the certificates of this file. */
int cr_network_file_set_authority(json_t *node, const char *path);
/* Replaces the file of the context `word`, unless that would make it narrow. */
int cr_network_file_replace(const char *word, const struct cr_user_context *before,
                            const struct cr_user_context *after);
void cr_network_file_print(const char *word, const struct cr_user_context *context, bool as_json);

#endif
