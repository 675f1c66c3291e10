/* SPDX-License-Identifier: Apache-2.0 */
/* result.h: explains the results of transactions to people. */
#ifndef CR_CLI_TX_RESULT_H
#define CR_CLI_TX_RESULT_H

#include "client/answers.h"

/* What the user of a command can do about a result. It continues the text of the result. */
const char *cr_tx_way_out(enum cr_result result);
/* Prints both on stderr; the label is for programs. */
void cr_tx_explain(const char *label);

enum { CR_FEW_OPERATIONS = 8 }; /* that a reader can tell apart without help */
/* A line for each operation of a result that has failed. */
void cr_tx_print_operations(const json_t *item);

#endif
