/* SPDX-License-Identifier: Apache-2.0 */
/* founding.h: what `genesis new` writes and tells the founders. */
#ifndef CR_CLI_SETUP_FOUNDING_H
#define CR_CLI_SETUP_FOUNDING_H

#include "cli/cli.h"

/* Writes the genesis. If one of the validator.json in `founders` has a URL, it also writes
 * network.json beside it, and adds "network" and "fingerprint" to `result`; the same command can
 * then be repeated. Prints a failure and returns the exit code. */
int cr_cli_save_founding(struct cr_genesis *genesis, const char *path, const json_t *founders,
                         json_t *result);
/* How many validators may fail, and how much money there is. */
void cr_cli_print_founding(const struct cr_genesis *genesis, FILE *out);

#endif
