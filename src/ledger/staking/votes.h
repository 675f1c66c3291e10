/* SPDX-License-Identifier: Apache-2.0 */
/* votes.h: the votes of the next epoch. Every seat has a goal, and the table moves towards the
 * goals as far as cr_validators_judge allows (docs/economy.md). Pure. */
#ifndef CR_LEDGER_STAKING_VOTES_H
#define CR_LEDGER_STAKING_VOTES_H

#include "ledger/entry.h"
#include "ledger/state.h"

struct cr_vote_goals {
    uint64_t goal[CR_VALIDATORS_MAX];  /* by seat */
    bool is_barred[CR_VALIDATORS_MAX]; /* by seat: these are lowered first */
    uint32_t order[CR_VALIDATORS_MAX]; /* the seats, in the order in which they are raised */
};

/* The votes that the epoch after `epoch`, the running one, would have if it began now; also in
 * protocol 1. `goals` may be NULL. False: the epoch is not known. */
bool cr_votes_next(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch,
                   struct cr_entry_committee *next, struct cr_vote_goals *goals);
/* Writes them into the COMMITTEE entry of the next epoch. */
void cr_votes_update(const struct cr_genesis *genesis, const struct cr_state *state,
                     uint64_t epoch);
/* `next` comes with the same seats as `now`, and gets their new votes. */
void cr_votes_move(const struct cr_entry_committee *now, const struct cr_vote_goals *goals,
                   struct cr_entry_committee *next);
/* Converts the votes of `now` as the start of the economy does. */
void cr_votes_scale(struct cr_entry_committee *now, uint64_t vote_value);
uint64_t cr_votes_total(const struct cr_entry_committee *committee);

#endif
