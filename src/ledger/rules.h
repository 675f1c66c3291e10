/* SPDX-License-Identifier: Apache-2.0 */
/* rules.h: where the executor calls governance and staking. Only in epochs of protocol 2, or of the
 * draft: this is the one place that chooses between their rules. */
#ifndef CR_LEDGER_RULES_H
#define CR_LEDGER_RULES_H

#include "ledger/context.h"
#include "ledger/staking/votes.h"

/* NULL: ops.c executes this operation, as in protocol 1. */
cr_rule *cr_rules_find(const struct cr_context *context, enum cr_op_type type);

/* Writes what a genesis of protocol 2 has besides accounts and validators. */
void cr_rules_write_genesis(const struct cr_context *context);
/* Upgrades the state to protocol `next`, at the end of the last epoch of `earlier`. If `next` is
 * unknown, the host must discard the commit: see cr_ledger_unknown_protocol. */
void cr_rules_upgrade(const struct cr_context *context, uint32_t earlier, uint32_t next);

/* Before and after the transactions of a commit. */
void cr_rules_begin_commit(const struct cr_context *context);
void cr_rules_end_commit(const struct cr_context *context);
/* After that, in a closing commit: fixes all that holds in the next epoch. */
void cr_rules_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts);

/* What cr_rules_admit would return, or that contracts are paused. It only reads, and needs no
 * host. */
enum cr_result cr_rules_judge(const struct cr_context *context);
/* After the signature of a transaction was verified. Unless it returns CR_RESULT_OK, it has written
 * nothing, and the id of the transaction stays usable. */
enum cr_result cr_rules_admit(const struct cr_context *context);
/* After a transaction that has an operation with a rule, unless it has failed as a whole. */
void cr_rules_end_tx(const struct cr_context *context, const uint8_t *results);

/* The same for the transaction of a proposal, which has no signature. */
enum cr_result cr_rules_admit_proposal(const struct cr_context *context);
/* What the admission of a transaction or proposal takes from its account. It only reads. */
uint64_t cr_rules_fee(const struct cr_context *context);
/* With the result of its admission or execution; with CR_RESULT_OK it had this position. */
void cr_rules_settle_proposal(const struct cr_context *context, enum cr_result result,
                              uint32_t position);

/* The votes that the epoch after `epoch`, the running one, would have if it began now; in any
 * protocol. `now_ms` is the ledger time; with 0 each seat counts as having a recent READY.
 * `goals` may be NULL. False: the epoch is not known. */
bool cr_rules_next_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t epoch, uint64_t now_ms, struct cr_entry_committee *next,
                         struct cr_vote_goals *goals);

#endif
