/* SPDX-License-Identifier: Apache-2.0 */
/* start_check.h: checks guard, folders and addresses for problems that would prevent a start. */
#ifndef CR_NODE_START_CHECK_H
#define CR_NODE_START_CHECK_H

#include "config/config.h"
#include "ledger/genesis.h"
#include "node/node.h"

/* The exit code of a start after this failure of the guard, the log or the state. */
enum cr_exit cr_start_exit_of(enum cr_err err);

/* Returns the exit code that a start would have, and explains a failure. Changes nothing. It
 * succeeds while the node is running. `address` is that of this validator in the genesis; it is ""
 * if the genesis does not have its key. */
enum cr_exit cr_start_check(const struct cr_config *config, const struct cr_genesis *genesis,
                            const struct cr_public_key *consensus, const char *address,
                            struct cr_config_failure *failure);

#endif
