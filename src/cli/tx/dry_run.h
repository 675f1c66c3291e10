/* SPDX-License-Identifier: Apache-2.0 */
/* dry_run.h: has a node run operations without keeping their effects, to show what their contracts
 * would do or to find their fuel. The functions print a failure and return the exit code. */
#ifndef CR_CLI_TX_DRY_RUN_H
#define CR_CLI_TX_DRY_RUN_H

#include "cli/requests.h"

#define CR_OPT_DRY_RUN(on) \
    CR_OPT_SWITCH("dry-run", on, "sign nothing; show the logs, fuel and actions of a dry run")

/* `builder` is begun. The caller owns *answer. Operations that fail are no failure here. */
int cr_dry_run_ask(struct cr_urls *urls, const struct cr_tx_file *file,
                   const struct cr_public_key *signer, struct cr_tx_builder *builder,
                   json_t **answer);
int cr_dry_run_show(const json_t *answer, bool json);
/* Fails unless the transaction would take effect. */
int cr_dry_run_check(const json_t *answer, bool is_proposal);

#endif
