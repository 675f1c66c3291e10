/* SPDX-License-Identifier: Apache-2.0 */
/* seeds.h: what the files of fuzz_seeds share. */
#ifndef CR_FUZZ_SEEDS_H
#define CR_FUZZ_SEEDS_H

#include "ledger/ledger.h"

/* Writes the seed `name` of a target, or ends the program. */
void cr_seeds_write(const char *target, const char *name, const uint8_t *content, size_t count);
/* operation_seeds.c: those with operations of protocol 2. */
void cr_seeds_write_operations(void);
/* contract_seeds.c: those with contracts, and a transaction with each of its operations and a trace
 * with each action. */
void cr_seeds_write_contracts(void);
struct cr_ledger_tx_result cr_seeds_contract_result(void);
/* tree_seeds.c: pages, and saved trees of both forms. */
void cr_seeds_write_trees(void);

#endif
