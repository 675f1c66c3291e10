/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_accounts.h: the options --account and --owner of `genesis new`. */
#ifndef CR_CLI_SETUP_GENESIS_ACCOUNTS_H
#define CR_CLI_SETUP_GENESIS_ACCOUNTS_H

#include "cli/cli.h"

/* The genesis has its settings, validators and groups. Prints a failure and returns the exit
 * code. */
int cr_cli_add_accounts(const struct cr_words *accounts, const struct cr_words *owners,
                        struct cr_genesis *genesis);
/* Then the owners that validator.json names. `founders` has these files, by seat. */
int cr_cli_add_named_owners(const json_t *founders, struct cr_genesis *genesis);
/* About owners that the rules allow, but that will get in the way of a decision. */
void cr_cli_warn_of_owners(const struct cr_genesis *genesis);

#endif
