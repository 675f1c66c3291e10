/* SPDX-License-Identifier: Apache-2.0 */
/* reputation.h: the slow reputation of a validator, in integers (docs/spec/economy.md). Pure. */
#ifndef CR_LEDGER_STAKING_REPUTATION_H
#define CR_LEDGER_STAKING_REPUTATION_H

#include "base/base.h"

/* Scores, reputation and its parts are fractions of this. */
#define CR_REPUTATION_ONE (UINT64_C(1) << 32)
#define CR_REPUTATION_NEW (CR_REPUTATION_ONE / 4) /* the performance of a new validator */

struct cr_reputation {
    uint64_t performance; /* p */
    uint64_t penalty;     /* q */
};

/* R = p - q, at least 0. */
uint64_t cr_reputation_value(const struct cr_reputation *reputation);

/* 2^(-elapsed / half_life), as a fraction of CR_REPUTATION_ONE. half_life: above 0. */
uint64_t cr_exp2neg(uint64_t elapsed, uint64_t half_life);
/* Moves the performance towards the mean score of an epoch of this length. */
void cr_reputation_add_score(struct cr_reputation *reputation, uint64_t score, uint64_t elapsed,
                             uint64_t half_life);
/* Fades the penalty, ten times as slowly, and adds that of the epoch. */
void cr_reputation_add_penalty(struct cr_reputation *reputation, uint64_t penalty, uint64_t elapsed,
                               uint64_t half_life);

#endif
