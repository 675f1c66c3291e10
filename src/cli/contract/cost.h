/* SPDX-License-Identifier: Apache-2.0 */
/* cost.h: what the size of a module costs, for `creto contract check`. */
#ifndef CR_CLI_CONTRACT_COST_H
#define CR_CLI_CONTRACT_COST_H

#include "cli/cli.h"

/* Adds the members size_fuel, calls_per_second and largest. `code` is a valid module. */
void cr_cli_cost_add(json_t *report, const uint8_t *code, size_t count);
void cr_cli_cost_print(const json_t *report);

#endif
