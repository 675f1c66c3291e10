/* SPDX-License-Identifier: Apache-2.0 */
/* readers.h: clients that read, and compare each answer with the naive ledger. A wrong answer fails
 * the run. An answer that is refused, or that says what it leaves out, is only incomplete. */
#ifndef CR_SIM_NODES_READERS_H
#define CR_SIM_NODES_READERS_H

#include "http.h"
#include "naive.h"
#include "store/history/piece.h"

/* Checks an answer about this transaction. False: it has no outcome, or only a part of it. */
bool cr_readers_check_outcome(const struct cr_reply *reply, const struct cr_naive_tx *tx);
/* A thread that reads at random nodes for ever. */
void *cr_readers_run(void *unused);
/* Reads the whole history at a node, and repeats each read until it is complete. Fails the run at
 * `until_us`. */
void cr_readers_audit(uint32_t machine, uint64_t until_us);
/* Reads once what is in the state, and the transactions of all commits outside `gap`. With an empty
 * gap, {0}, it also reads the lists of the history. False: `reply` is incomplete. */
bool cr_readers_find_all(struct cr_reply *reply, struct cr_commit_range gap);

#endif
