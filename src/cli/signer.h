/* SPDX-License-Identifier: Apache-2.0 */
/* signer.h: which key signs. */
#ifndef CR_CLI_SIGNER_H
#define CR_CLI_SIGNER_H

#include "cli/requests.h"

/* The path of the key: `flag`, $CRETO_KEY, or client.key of the local network (that of --home, if
 * it is one). Sets *is_local in the last case; it may be NULL. NULL: there is none, and it has
 * printed that; the exit code is CR_EXIT_USAGE. */
const char *cr_cli_signer(const char *flag, const struct cr_nodes *nodes, bool *is_local);
/* Whether it is the chain of that local network. */
bool cr_cli_is_local_chain(const struct cr_nodes *nodes, const struct cr_hash *genesis_id);
/* The key of a local network is not meant for other chains. A person is stopped; a script, which
 * may rely on it, gets a warning. Returns the exit code. */
int cr_cli_check_local_signer(const struct cr_nodes *nodes, const struct cr_hash *genesis_id);
/* For a command that asks no node. */
#define CR_OPT_OFFLINE_CONTEXT(nodes)                             \
    CR_OPT_TEXT("context", "NAME|FILE", &(nodes)->client.context, \
                "provides the genesis, trust file and account names; default: current context")
#define CR_OPT_GENESIS(path)             \
    CR_OPT_TEXT("genesis", "FILE", path, \
                "the genesis file; default: from the context or the local network")
/* `flag`, or that of the context, --home or the local network. Prints a failure and returns the
 * exit code. */
int cr_cli_genesis_load(const char *flag, const struct cr_nodes *nodes, struct cr_genesis *out);
/* Whether somebody types this command and reads its messages. */
bool cr_cli_is_person(void);

#endif
