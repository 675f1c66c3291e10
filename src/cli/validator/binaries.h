/* SPDX-License-Identifier: Apache-2.0 */
/* binaries.h: warns of validators whose binary does not support a protocol. Their signals do not
 * show that, because a signal outlasts a rollback (docs/spec/upgrades.md). */
#ifndef CR_CLI_VALIDATOR_BINARIES_H
#define CR_CLI_VALIDATOR_BINARIES_H

#include "cli/network.h"
#include "wire/tx.h"

/* Asks the nodes what they and their peers run now, and warns. Returns an object with two lists of
 * names, "too_old" and "unconfirmed", which the caller releases. */
json_t *cr_cli_check_binaries(struct cr_urls *urls, uint32_t protocol);
/* Asks the nodes only if the transaction, or a proposal in it, sets the protocol. */
void cr_cli_warn_of_old_binaries(struct cr_urls *urls, const struct cr_tx *tx);

#endif
