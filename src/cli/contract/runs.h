/* SPDX-License-Identifier: Apache-2.0 */
/* runs.h: tells people what contracts have done, from the JSON of a node. Whatever a contract has
 * written is printed in quotes. */
#ifndef CR_CLI_CONTRACT_RUNS_H
#define CR_CLI_CONTRACT_RUNS_H

#include "cli/requests.h"

/* Of a dry run or a query. */
void cr_cli_print_logs(const json_t *answer);
/* A line for its fuel, for its output or failure, and for each action. */
void cr_cli_print_step(int indent, const json_t *step);
/* Prints why a run or a transaction has this result, and then `advice`. `step` may be NULL. Returns
 * CR_EXIT_FAILED. */
int cr_cli_fail_run(const char *result, const json_t *step, const char *advice);

/* Whether a list of operations has DEPLOY, CALL or UPGRADE. */
bool cr_cli_runs_code(const json_t *operations);
/* What operations with this trace have changed: the new "contract" and its "code", and the
 * "upgrade" with its "state". It has the first one of each, or none. */
json_t *cr_cli_describe_runs(const json_t *operations, const json_t *trace);
/* Prints such a description, and the outputs. */
void cr_cli_print_runs(const json_t *description, const json_t *trace);
/* Says on stderr when an announced upgrade can take effect. `upgrade` may be NULL. */
void cr_cli_explain_notice(const json_t *upgrade);

#endif
