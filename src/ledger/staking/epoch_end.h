/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_end.h: what the closing commit does to reputation, money and votes (docs/spec/economy.md).
 * Pure. */
#ifndef CR_LEDGER_STAKING_EPOCH_END_H
#define CR_LEDGER_STAKING_EPOCH_END_H

#include "ledger/staking/replacement.h"
#include "ledger/staking/slashing.h"
#include "ledger/staking/votes.h"

/* Call it before the settings advance. `commit_ms` is the ledger time of the closing commit. If the
 * agreed time has stood still, the epoch ends later, by a step that no READY can follow. */
void cr_staking_close_epoch(const struct cr_context *context, const struct cr_epoch_counts *counts,
                            uint64_t commit_ms);
/* The votes of the epoch after the running one if it began now, and if the members that were absent
 * in the last epoch were the only ones down. False: the epoch is not known. */
bool cr_staking_next_votes(const struct cr_genesis *genesis, const struct cr_state *state,
                           uint64_t epoch, uint64_t now_ms, struct cr_entry_committee *next,
                           struct cr_vote_goals *goals);

/* ---- the steps that the draft shares ---- */

struct cr_closing {
    const struct cr_context *context;
    struct cr_service service;
    struct cr_slashing slashing; /* has the ECONOMY entry */
    /* The caller fills these. */
    uint64_t elapsed, half_life; /* in the same unit */
    bool has_scores;             /* false: the members are not judged */
    struct cr_authors absent;
    struct cr_early_end early;
};

/* False: the backend has failed. */
bool cr_closing_begin(struct cr_closing *closing, const struct cr_context *context,
                      const struct cr_epoch_counts *counts);
/* Jail for absence, reputation, and charges that have grown. */
void cr_closing_rate_seats(struct cr_closing *closing);
void cr_closing_pay_rewards(struct cr_closing *closing, uint64_t emission);
/* Writes the table, and lets leaving money unbond as far as it needs none of it. */
void cr_closing_fix_votes(const struct cr_context *context, const struct cr_entry_committee *next);

#endif
