/* SPDX-License-Identifier: Apache-2.0 */
/* dry_run.h: has a node run operations without keeping their effects, to show what their contracts
 * would do or to find their fuel. The functions print a failure and return the exit code. */
#ifndef CR_CLI_TX_DRY_RUN_H
#define CR_CLI_TX_DRY_RUN_H

#include "cli/requests.h"
#include "client/prepare.h"

#define CR_OPT_DRY_RUN(on) \
    CR_OPT_SWITCH("dry-run", on, "sign nothing; show the logs, fuel, fee and actions of a dry run")

/* Makes the dry run of a preparation that is built and needs one. It fails only without an answer;
 * p->verdict says what the answer means. If an upgrade waits for its notice, the answer has that
 * run as `after_notice`, and a warning names its failure. */
int cr_dry_run_ask(struct cr_urls *urls, struct cr_preparation *p);
/* That answer for a proposal that runs code, if it is open, or has failed and still fails with the
 * same result; else NULL. No answer is only a warning. */
json_t *cr_dry_run_of_proposal(struct cr_urls *urls, const json_t *proposal);
/* The first failure of the transaction or, if it has independent operations, of one of these. */
const char *cr_dry_run_failure(const json_t *answer);
/* Both take NULL. The warning begins with `when`. */
void cr_dry_run_print(const json_t *answer);
void cr_dry_run_warn(const json_t *answer, const char *when);
/* After cr_dry_run_ask: fails unless the preparation has passed its fee limit. */
int cr_dry_run_check_fee(const struct cr_preparation *p);
/* The same by a dry run of its own, if there is a limit. The caller has applied the guard. */
int cr_dry_run_limit_fee(struct cr_urls *urls, struct cr_tx_builder builder, uint64_t fee_max);
int cr_dry_run_show(const json_t *answer, bool json);
/* Fails unless the transaction would take effect. */
int cr_dry_run_check(const json_t *answer, bool is_proposal);

#endif
