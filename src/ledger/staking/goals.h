/* SPDX-License-Identifier: Apache-2.0 */
/* goals.h: the votes that each seat should have in the next epoch, by its grant or its money
 * (docs/spec/votes.md). Pure. */
#ifndef CR_LEDGER_STAKING_GOALS_H
#define CR_LEDGER_STAKING_GOALS_H

#include "ledger/entry.h"
#include "ledger/governance/settings.h"
#include "ledger/staking/votes.h"

struct cr_election {
    const struct cr_genesis *genesis;
    const struct cr_state *state;
    struct cr_settings settings;   /* of the next epoch */
    struct cr_entry_committee now; /* in the units and with the seats of the next epoch */
    uint64_t starting_value; /* `vote_value` if the economy starts with the next epoch, or 0 */
    struct cr_authors
        passed_over;           /* at an early end: ranked last, and no standby of them is called */
    struct cr_authors unready; /* from protocol 4 on: without votes and a sign of life; goal 0 */
};

/* `next` gets the COMMITTEE entry of the epoch after the running one. False: that is not known. */
bool cr_election_begin(struct cr_election *election, const struct cr_genesis *genesis,
                       const struct cr_state *state, uint64_t epoch,
                       struct cr_entry_committee *next);
/* Sets `unready` for this ledger time. Call it after `passed_over` is set. */
void cr_election_find_unready(struct cr_election *election, uint64_t now_ms);
void cr_election_find_goals(const struct cr_election *election, struct cr_vote_goals *out);
/* The last step with the economy on: ranks the seats, and keeps the first `committee_max`. */
void cr_election_rank(const struct cr_election *election, const cr_u128 *merits,
                      struct cr_vote_goals *goals);

#endif
