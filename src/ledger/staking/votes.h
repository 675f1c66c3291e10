/* SPDX-License-Identifier: Apache-2.0 */
/* votes.h: how the table of votes moves towards the goals of the seats (docs/spec/votes.md).
 *
 * Each step obeys cr_votes_obey_rules, and the seats that are live must be a quorum of the new
 * table. So no change stops a running chain. A seat that holds another in place, because it would
 * be above F without it, is lowered as well. So no member can keep another from leaving. Pure. */
#ifndef CR_LEDGER_STAKING_VOTES_H
#define CR_LEDGER_STAKING_VOTES_H

#include "base/authors.h"
#include "ledger/entry.h"

/* A member stays with this share of min_stake, so that a small charge does not remove it. */
enum { CR_MEMBER_MINIMUM_BPS = 8000 };

struct cr_vote_goals {
    uint64_t goal[CR_VALIDATORS_MAX];  /* by seat */
    bool is_barred[CR_VALIDATORS_MAX]; /* by seat: these are lowered first */
    uint32_t order[CR_VALIDATORS_MAX]; /* the seats, in the order in which they are raised */
    bool is_open;                      /* anybody can join */
};

/* What is known about the seats besides their goals. */
struct cr_vote_seats {
    struct cr_authors live;   /* their nodes run */
    struct cr_authors handed; /* the next epoch would give them to another owner or node */
    struct cr_authors moved;  /* those of `handed` that would get other keys or another address */
};

/* `next` comes with the same seats as `now`, and gets their new votes. Returns the seats of
 * `handed` whose change has to wait. */
struct cr_authors cr_votes_move(const struct cr_entry_committee *now,
                                const struct cr_vote_goals *goals,
                                const struct cr_vote_seats *seats, struct cr_entry_committee *next);
/* Whether the change obeys cr_validators_judge, at least once `now` is multiplied. */
bool cr_votes_obey_rules(const struct cr_entry_committee *now,
                         const struct cr_entry_committee *next);
/* Multiplies the votes, as the start of the economy does. */
void cr_votes_scale(struct cr_entry_committee *now, uint64_t vote_value);
uint64_t cr_votes_total(const struct cr_entry_committee *committee);
uint32_t cr_votes_members(const struct cr_entry_committee *committee);

#endif
