/* SPDX-License-Identifier: Apache-2.0 */
/* node_key.h: consensus keys in the token of a signer. An intruder in the node can write its key
 * files, so the operator names the signer. The functions print a failure and return the exit
 * code. */
#ifndef CR_CLI_NODE_KEY_H
#define CR_CLI_NODE_KEY_H

#include "cli/cli.h"
#include "node/signer/token_label.h"

#define CR_OPT_SIGNER(out)               \
    CR_OPT_TEXT("signer", "FOLDER", out, \
                "let this signer generate the consensus key in its hardware module")

/* Empty unless the file refers to a signer that has the key in a token. It prints nothing. */
struct cr_token_label cr_cli_node_key_label(const char *path);

int cr_cli_signer_socket(const char *signer, char out[CR_PATH_BYTES_MAX]);
/* Writes FOLDER/NAME for a new key in the token of the signer in the folder `signer`. If the file
 * exists, it must refer to such a key. */
int cr_cli_make_token_key(const char *folder, const char *name, const char *signer,
                          struct cr_public_key *out);

#endif
