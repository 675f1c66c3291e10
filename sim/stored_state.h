/* SPDX-License-Identifier: Apache-2.0 */
/* stored_state.h: the product's state (store/state/state.h) of one node, on a disk that fails.
 *
 * A second ledger executes each commit over it, and must get the results of the executor's ledger,
 * whose state is in memory. An error ends the process, and the next one continues from the commit
 * that it finds in the files. The work of the state's threads is done at random moments.
 *
 * A fault must explain each error. On an intact disk a killed process loses no commit, and a power
 * failure loses none that was saved. */
#ifndef CR_SIM_STORED_STATE_H
#define CR_SIM_STORED_STATE_H

#include "ledger/ledger.h"

struct cr_sim_node;
struct cr_stored_state;

/* NULL: the plan has no fault `state` for this node. */
struct cr_stored_state *cr_stored_state_new(struct cr_sim_node *node);
/* Returns its last commit, after undoing those that are not in the log. */
uint64_t cr_stored_state_open(struct cr_stored_state *stored);
/* The executor has been rebuilt up to that commit. */
void cr_stored_state_start(struct cr_stored_state *stored);
/* The executor has just executed this commit. */
void cr_stored_state_execute(struct cr_stored_state *stored, const struct cr_ledger_commit *commit);
/* Compares all entries, and the rows of all commits and vertices, with the executor's. */
void cr_stored_state_compare(struct cr_stored_state *stored);
void cr_stored_state_crash(struct cr_stored_state *stored, bool power_lost);

#endif
