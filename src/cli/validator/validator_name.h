/* SPDX-License-Identifier: Apache-2.0 */
/* validator_name.h: finds the validator that a user names, by its name or id. The functions print a
 * failure and set *code. */
#ifndef CR_CLI_VALIDATOR_VALIDATOR_NAME_H
#define CR_CLI_VALIDATOR_VALIDATOR_NAME_H

#include "cli/requests.h"

/* Its item in an answer of /v1/validators, which owns it. NULL: failed. */
json_t *cr_cli_find_validator(const json_t *answer, const char *name, int *code);
/* {"op": op, "validator": its id}. NULL: failed. */
json_t *cr_cli_validator_op(const char *op, const char *name, struct cr_urls *urls, int *code);

/* The lines of `validator show` about bonded and unbonding money (validator_list.c). */
void cr_cli_print_bonds(const json_t *item);

#endif
