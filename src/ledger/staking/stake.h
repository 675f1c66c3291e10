/* SPDX-License-Identifier: Apache-2.0 */
/* stake.h: the STAKE entry: money, jail and reputation of one seat. Layout: docs/spec/economy.md.
 * Pure. */
#ifndef CR_LEDGER_STAKING_STAKE_H
#define CR_LEDGER_STAKING_STAKE_H

#include "ledger/genesis.h"
#include "ledger/staking/reputation.h"
#include "ledger/state.h"
#include "wire/cursor.h"
#include "wire/evidence.h"

enum {
    CR_UNBONDINGS_MAX = 32,
    /* Counts by kind of violation are indexed by enum cr_conflict. An absence has the index 0. */
    CR_VIOLATION_ABSENT = CR_CONFLICT_NONE,
    CR_VIOLATIONS = CR_CONFLICT_EPOCH + 1,
};

struct cr_unbonding {
    uint64_t last_epoch; /* in which the amount stood behind votes */
    uint64_t amount;     /* above 0 */
};

/* What the charge for an offence depends on. */
struct cr_violation {
    uint64_t epoch;        /* 0: none */
    uint64_t votes, total; /* of the validator and of all, in that epoch */
    uint64_t conflict;     /* enum cr_conflict */
};

/* Since the validator took its seat. They stop at 2^63 - 1. */
struct cr_stake_totals {
    uint64_t penalties[CR_VIOLATIONS]; /* how many */
    uint64_t slashed[CR_VIOLATIONS];   /* units */
    uint64_t rewards;                  /* commission included */
    uint64_t commission;
    uint64_t claimed;
};

struct cr_stake {
    uint64_t granted; /* economy off: the votes that the deciding account has given it */
    bool is_standby;  /* it has these votes only while it replaces a jailed member */
    bool is_tombstoned;
    bool is_expelled;         /* economy on: it can bond nothing */
    uint64_t jailed_until;    /* the first epoch that accepts UNJAIL; 0: not jailed */
    uint64_t jailed_until_ms; /* and the first ledger time */
    uint64_t ready_epoch;     /* the last one in which its node has sent READY */
    uint64_t ready_commit;    /* its commit; UINT64_MAX: it answers all alarms of that epoch */
    uint64_t ready_until_ms;  /* from protocol 4 on: the last ledger time at which it is recent */
    uint64_t jailed_for;      /* while it is jailed: the last violation */
    uint64_t absent_epochs;   /* in a row */
    uint64_t last_used;       /* the last epoch with votes, or that in which it took the seat */
    uint64_t most_votes;      /* in any epoch of the economy */

    uint64_t bonded;
    uint64_t leaving;            /* part of `bonded` */
    uint64_t pending;            /* rewards of the owner */
    uint64_t pending_commission; /* rewards of `commission_account` */
    uint64_t commission_bps;
    struct cr_hash commission_account;

    struct cr_reputation reputation;
    uint64_t new_penalty; /* of the running epoch: its end adds it to the reputation */

    uint64_t last_offence;       /* the epoch in which evidence was last accepted; 0: never */
    uint64_t charged;            /* for the offences that count together */
    uint64_t highest_cap_bps;    /* slash_cap_bps, over all charges */
    struct cr_violation gravest; /* of its equivocations and epoch offences */

    struct cr_stake_totals totals;
    uint32_t unbondings_count;
    struct cr_unbonding unbondings[CR_UNBONDINGS_MAX]; /* by ascending epoch */
};

/* `epoch` is the running one. A seat without an entry is a new validator that was granted its
 * votes of that epoch, or has bonded them if the genesis starts the economy. */
struct cr_stake cr_stake_get(const struct cr_genesis *genesis, const struct cr_state *state,
                             uint64_t epoch, uint32_t seat);
void cr_stake_put(const struct cr_state *state, uint32_t seat, const struct cr_stake *stake);
/* Of a validator that takes a seat in this epoch. */
struct cr_stake cr_stake_new(uint64_t epoch);
/* Checks the form of the body of an entry; `out` is undefined if it returns false. */
bool cr_stake_read(struct cr_reader *body, struct cr_stake *out);

/* As the start of the economy does: the votes that it has or was granted become bonded money. */
void cr_stake_convert(struct cr_stake *stake, uint64_t votes, uint64_t vote_value);
/* Bonded and not leaving. */
uint64_t cr_stake_staying(const struct cr_stake *stake);
/* The sum of the unbondings whose last epoch is at least `epoch`; with 0, of all. */
uint64_t cr_stake_unbonding(const struct cr_stake *stake, uint64_t epoch);
/* Jailed or tombstoned. */
bool cr_stake_is_barred(const struct cr_stake *stake);
/* It has no granted votes, no money and no claims. */
bool cr_stake_is_empty(const struct cr_stake *stake);

enum cr_seat_state {
    CR_SEAT_ACTIVE,
    CR_SEAT_STANDBY,
    CR_SEAT_JAILED,
    CR_SEAT_EXITING, /* all its money or votes are leaving or gone */
    CR_SEAT_TOMBSTONED,
};
enum { CR_SEAT_STATES = CR_SEAT_TOMBSTONED + 1 };

/* `votes`: of the running epoch. A jailed or exiting validator may still have some. */
enum cr_seat_state cr_seat_state_of(const struct cr_stake *stake, uint64_t votes);
/* "active", "standby", "jailed", "exiting", "tombstoned". */
const char *cr_seat_state_name(enum cr_seat_state state);
/* "absent", "equivocation", "statement", "epoch". */
const char *cr_violation_name(uint32_t violation);

#endif
