/* SPDX-License-Identifier: Apache-2.0 */
/* draft.h: where the draft, protocol 1003, has other rules than protocol 2
 * (docs/spec/protocol-1.md).
 *
 * This folder only replays and finishes chains that have had the draft, and its behaviour never
 * changes: draft_digests_test.c holds it to the bit. These rules have known faults, so learn
 * nothing from them. Only ledger/rules.c calls them. The shared code knows the draft's bytes, and
 * periods.h. Pure. */
#ifndef CR_LEDGER_DRAFT_DRAFT_H
#define CR_LEDGER_DRAFT_DRAFT_H

#include "ledger/context.h"
#include "ledger/staking/votes.h"

/* account_rules.c */
cr_rule cr_draft_key, cr_draft_give;
/* Only reads. */
enum cr_result cr_draft_check_quota(const struct cr_context *context);
uint64_t cr_draft_fee(const struct cr_context *context);
void cr_draft_change_keys(const struct cr_context *context);
/* At the end of its last epoch: leaves the guardians' changes to the next use of their accounts. */
void cr_draft_leave_keys(const struct cr_context *context);

/* decisions.c */
cr_rule cr_draft_propose, cr_draft_approve, cr_draft_settings, cr_draft_decider;
void cr_draft_settle(const struct cr_context *context, const struct cr_hash *id,
                     enum cr_result result, uint32_t position);
/* Deletes the open proposals that are not valid after this commit. */
void cr_draft_expire(const struct cr_state *state, uint64_t commit_index);

/* members.c */
cr_rule cr_draft_profile, cr_draft_join, cr_draft_validator;

/* elections.c */
bool cr_draft_next_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t epoch, struct cr_entry_committee *next,
                         struct cr_vote_goals *goals);
/* After a transaction with these results: the COMMITTEE entry of the next epoch follows it. */
void cr_draft_follow_votes(const struct cr_context *context, const uint8_t *results);
void cr_draft_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts);

#endif
