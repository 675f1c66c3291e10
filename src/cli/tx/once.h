/* SPDX-License-Identifier: Apache-2.0 */
/* once.h: the option --once, with which the ledger itself refuses to repeat a command. Functions
 * with an int print a failure and return the exit code. */
#ifndef CR_CLI_TX_ONCE_H
#define CR_CLI_TX_ONCE_H

#include "cli/record_word.h"

extern const char *cr_once_word; /* NULL: the option is not given, and the functions do nothing */
#define CR_OPT_ONCE                           \
    CR_OPT_TEXT("once", "KEY", &cr_once_word, \
                "only if this record does not exist; it is written, too")

/* Appends the check that the record is absent. */
int cr_once_add_check(json_t *operations);
/* Appends the put of the record. Call it after the other one. */
void cr_once_add_put(json_t *operations, const char *value);
/* CR_EXIT_OK: the key is free. */
int cr_once_check(const struct cr_hash *sender);

#endif
