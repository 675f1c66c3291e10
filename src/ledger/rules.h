/* SPDX-License-Identifier: Apache-2.0 */
/* rules.h: where the executor calls governance and staking. Only in epochs of protocol 2. */
#ifndef CR_LEDGER_RULES_H
#define CR_LEDGER_RULES_H

#include "ledger/context.h"

/* NULL: ops.c executes this operation, as in protocol 1. */
cr_rule *cr_rules_find(enum cr_op_type type);

/* Writes what a genesis of protocol 2 has besides accounts and validators. */
void cr_rules_write_genesis(const struct cr_context *context);
/* After the signature of a transaction was verified. Unless it returns CR_RESULT_OK, it has written
 * nothing, and the id of the transaction stays usable. */
enum cr_result cr_rules_admit(const struct cr_context *context);
/* Whether the votes of the next epoch may differ after such an operation has succeeded. */
bool cr_rules_moves_votes(enum cr_op_type type);
/* Once after a transaction with such operations, because it reads the stake of every seat. */
void cr_rules_update_votes(const struct cr_context *context);
/* After the transactions of a closing commit: fixes all that holds in the next epoch. */
void cr_rules_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts);

#endif
