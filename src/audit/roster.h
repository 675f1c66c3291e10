/* SPDX-License-Identifier: Apache-2.0 */
/* roster.h: the validators and their stakes in each epoch that certificates prove.
 *
 * An epoch that is not proven, because it is skipped or lies ahead, counts as the last proven one
 * before it. */
#ifndef CR_AUDIT_ROSTER_H
#define CR_AUDIT_ROSTER_H

#include "audit/epoch_chain.h"

struct cr_roster_stakes {
    uint64_t epoch;
    uint64_t stake[CR_VALIDATORS_MAX];
};

struct cr_roster_holder {
    uint64_t since_epoch;
    uint32_t seat;
    struct cr_genesis_validator validator;
};

struct cr_roster {
    struct cr_epoch_chain chain;
    /* Both are owned, and ascend by epoch. Each has an item for every change of stakes or keys. */
    struct cr_roster_stakes *stakes;
    struct cr_roster_holder *holders;
    size_t stakes_count, holders_count;
};

/* Begins with the first epoch, which the genesis defines. The roster is too large for the stack.
 * False: out of memory. cr_roster_deinit is allowed after a failure and for a zeroed roster. */
CR_MUST_CHECK bool cr_roster_init(struct cr_roster *roster, const struct cr_genesis *genesis);
void cr_roster_deinit(struct cr_roster *roster);
/* Adds a later epoch. False: roster->chain.text explains it. */
bool cr_roster_add(struct cr_roster *roster, const struct cr_epoch_proof *proof);

/* For an epoch before the seat was taken: its first holder. NULL: no certificate proves who has
 * this seat. */
const struct cr_genesis_validator *cr_roster_find(const struct cr_roster *roster, uint64_t epoch,
                                                  uint32_t seat);
/* 0: the seat does not vote, or does not exist. */
uint64_t cr_roster_stake(const struct cr_roster *roster, uint64_t epoch, uint32_t seat);
uint64_t cr_roster_total(const struct cr_roster *roster, uint64_t epoch);

#endif
