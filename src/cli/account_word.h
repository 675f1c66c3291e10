/* SPDX-License-Identifier: Apache-2.0 */
/* account_word.h: the ways in which users name an account. The functions print a failure and
 * return the exit code. */
#ifndef CR_CLI_ACCOUNT_WORD_H
#define CR_CLI_ACCOUNT_WORD_H

#include "cli/cli.h"

/* An id, the text `validators`, a name of the context, a key file, the file of a contract, or what
 * `creto key show --json` or `creto group id --json` has printed. */
int cr_cli_account_of(const char *word, struct cr_hash *out);
/* The same as the id in hexadecimal. */
int cr_cli_account_hex(const char *word, char out[2 * CR_HASH_BYTES + 1]);
/* A file that `creto group id --json` has printed. */
int cr_cli_group_load(const char *path, struct cr_genesis_group *out);
cr_account_finder cr_cli_find_account;

#endif
