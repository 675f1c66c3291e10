/* SPDX-License-Identifier: Apache-2.0 */
/* invariants.h: the invariants I1 to I7 of docs/spec/economy.md, as far as the entries of the seats
 * show them. Each node checks them after every end of an epoch, for its metrics. That `liquid` is
 * the sum of all balances takes a scan of the state: ledger/check.h. Pure. */
#ifndef CR_LEDGER_STAKING_INVARIANTS_H
#define CR_LEDGER_STAKING_INVARIANTS_H

#include "ledger/staking/economy.h"

enum cr_invariant {
    CR_INVARIANT_SUPPLY,  /* I1: no money appears or disappears */
    CR_INVARIANT_AMOUNTS, /* I2: no amount wraps; leaving <= bonded */
    CR_INVARIANT_CHANGE,  /* I3: the stake that stays is a quorum of both epochs */
    CR_INVARIANT_CAP,     /* I4: no charge is above the cap */
    CR_INVARIANT_RANGE,   /* I5: 0 <= R <= 1; a tombstoned validator gets no more votes */
    CR_INVARIANT_BACKING, /* I6: the money behind a vote that can be punished is there */
    CR_INVARIANT_HONEST,  /* I7: no charge without an offence */
};

/* The set of those that are broken, bit 1 << enum cr_invariant each. `epoch` is the running one. */
uint32_t cr_invariants_broken(const struct cr_genesis *genesis, const struct cr_state *state,
                              uint64_t epoch);
/* "I1" to "I7". */
const char *cr_invariant_name(enum cr_invariant invariant);

#endif
