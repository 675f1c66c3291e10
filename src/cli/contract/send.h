/* SPDX-License-Identifier: Apache-2.0 */
/* send.h: the steps of `creto contract deploy`, for commands with a contract of their own. */
#ifndef CR_CLI_CONTRACT_SEND_H
#define CR_CLI_CONTRACT_SEND_H

#include "cli/tx/tx.h"

/* A list with the DEPLOY, as `make` returns it. `owner` may be NULL. `out` gets the new file. */
json_t *cr_deploy_make(const char *module_path, const char *owner, const char *out, int *code);
/* For `amend` and `conclude` of struct cr_tx_command. */
int cr_deploy_amend(struct cr_tx_draft *draft);
int cr_deploy_conclude(const struct cr_tx_outcome *outcome, int code);

/* Makes this JSON, as text, the input of a DEPLOY or CALL. */
void cr_cli_set_input(json_t *op, const json_t *input);

#endif
