/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_quotas.h: organisations and prefixes in `creto genesis new` and `creto genesis show`. */
#ifndef CR_CLI_SETUP_GENESIS_QUOTAS_H
#define CR_CLI_SETUP_GENESIS_QUOTAS_H

#include "cli/cli.h"

/* Words ACCOUNT=TRANSACTIONS,BYTES,ACCOUNTS and PREFIX=ACCOUNT. Prints a failure and returns the
 * exit code. */
int cr_cli_add_quotas(const struct cr_words *organisations, const struct cr_words *prefixes,
                      struct cr_genesis *genesis);
void cr_cli_print_quotas(const struct cr_genesis *genesis);

#endif
