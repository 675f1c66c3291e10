/* SPDX-License-Identifier: Apache-2.0 */
/* economy.h: the ECONOMY entry: the money of a chain that belongs to no seat, and its running
 * totals. Layout: docs/spec/economy.md. Pure. */
#ifndef CR_LEDGER_STAKING_ECONOMY_H
#define CR_LEDGER_STAKING_ECONOMY_H

#include "ledger/context.h"
#include "ledger/entry.h"
#include "ledger/staking/service.h"

enum {
    CR_INVARIANTS = 7,
    CR_PUNISHABLE_EPOCHS = 2, /* after its end an epoch stays punishable for at least so many */
};

struct cr_economy {
    uint64_t since;        /* the first epoch with money behind its votes; 0: the economy is off */
    uint64_t vote_value;   /* with which it began */
    uint64_t closed_below; /* read it by cr_economy_first_punishable */
    /* All zero while the economy is off. */
    uint64_t liquid; /* the sum of all balances */
    uint64_t pool;   /* for the rewards of the running epoch */
    uint64_t minted; /* at the start, and by emission */
    uint64_t burned_fees, burned_slashes;
    /* Running totals. They stop at 2^63 - 1. */
    uint64_t emitted;
    uint64_t fees; /* the burned part included */
    uint64_t rewards[CR_REWARD_PARTS];
    uint64_t treasury; /* rewards without a taker, paid to the deciding account */
    /* Only the draft stores how many epochs have ended with each invariant broken. */
    uint64_t failures[CR_INVARIANTS];
    bool is_draft;
};

/* Without an entry: as the genesis says. */
struct cr_economy cr_economy_get(const struct cr_genesis *genesis, const struct cr_state *state);
void cr_economy_put(const struct cr_state *state, const struct cr_economy *economy);
/* Checks the form of the body of an entry; `out` is undefined if it returns false. */
bool cr_economy_read(struct cr_reader *body, struct cr_economy *out);

/* The sum of the balances of the genesis. */
cr_u128 cr_economy_genesis_money(const struct cr_genesis *genesis);
/* Whether all money stays below 2^63 if each vote becomes `vote_value` units. `votes`: of the
 * running epoch; NULL: of the genesis. */
bool cr_economy_can_start(const struct cr_genesis *genesis, const struct cr_entry_committee *votes,
                          uint64_t vote_value);
void cr_economy_start(struct cr_economy *economy, const struct cr_genesis *genesis, uint64_t since,
                      uint64_t votes_total, uint64_t vote_value);
/* The units that one vote of this epoch stands for, if the economy is on. That is `vote_value` in
 * the genesis and before `since`; later votes are units. */
uint64_t cr_economy_vote_units(const struct cr_economy *economy, uint64_t epoch);
/* The oldest epoch about which evidence is accepted in `epoch`. Unbondings of earlier epochs can be
 * withdrawn. It never falls, not even if unbonding_ms is raised. */
uint64_t cr_economy_first_punishable(const struct cr_economy *economy,
                                     const struct cr_settings *settings, uint64_t epoch);
/* At the closing commit: moves that epoch on for the next one. */
void cr_economy_close_epochs(struct cr_economy *economy, const struct cr_context *context);

/* Move money out of a balance or into it, keep `liquid` exact, and note the movement. Results:
 * ledger/accounts.h. */
enum cr_result cr_economy_debit(struct cr_economy *economy, const struct cr_context *context,
                                struct cr_movement movement);
enum cr_result cr_economy_credit(struct cr_economy *economy, const struct cr_context *context,
                                 struct cr_movement movement);

#endif
