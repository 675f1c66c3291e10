/* SPDX-License-Identifier: Apache-2.0 */
/* trial.h: what a command asks the network before it signs. */
#ifndef CR_CLI_TX_TRIAL_H
#define CR_CLI_TX_TRIAL_H

#include "cli/requests.h"
#include "wire/tx.h"

/* Refuses operations that the running protocol does not have, and a proposal that can never be
 * executed. Warns of a proposal that would fail now. Returns the exit code. */
int cr_cli_try_out(struct cr_urls *urls, struct cr_tx_builder *builder, bool is_proposal);

#endif
