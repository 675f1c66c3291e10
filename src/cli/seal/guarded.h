/* SPDX-License-Identifier: Apache-2.0 */
/* guarded.h: the guard of sealed collections, for commands. Functions that return an exit code have
 * printed their failure. */
#ifndef CR_CLI_SEAL_GUARDED_H
#define CR_CLI_SEAL_GUARDED_H

#include "client/seal/guard.h"

extern bool cr_cli_is_unguarded;
#define CR_OPT_UNGUARDED                             \
    CR_OPT_SWITCH("unguarded", &cr_cli_is_unguarded, \
                  "allow plaintext in a sealed collection, or damage to a collection or contract")

/* The guard of the client, with the option and the collections that this user has used. Without a
 * client, here and below, no node is asked. */
struct cr_seal_guard *cr_cli_guard(struct cr_client *client);
/* Decides the doubts of the check, which can then be given more. */
int cr_cli_guard_decide(struct cr_client *client, struct cr_seal_check *check);
/* A whole check. `member` proposes or approves the transaction, or is NULL. */
int cr_cli_guard_tx(struct cr_client *client, const struct cr_tx *tx, const struct cr_hash *member);

#endif
