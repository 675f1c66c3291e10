/* SPDX-License-Identifier: Apache-2.0 */
/* guard.h: looks at the deploys, calls and upgrades of a transaction before it is signed, approved
 * or sent (docs/reference/contracts.md#checks-of-the-cli). It warns of what the ledger accepts but
 * the sender may not mean, and refuses that only if nobody could repair it. */
#ifndef CR_CLI_CONTRACT_GUARD_H
#define CR_CLI_CONTRACT_GUARD_H

#include "cli/requests.h"

/* Prints a failure and returns the exit code. Without such operations it asks no node. */
CR_MUST_CHECK int cr_cli_guard_contracts(struct cr_urls *urls, const struct cr_tx *tx);

#endif
