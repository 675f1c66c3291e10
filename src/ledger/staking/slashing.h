/* SPDX-License-Identifier: Apache-2.0 */
/* slashing.h: what a violation costs in stake, reputation and time in jail (docs/spec/stake.md).
 * Pure. */
#ifndef CR_LEDGER_STAKING_SLASHING_H
#define CR_LEDGER_STAKING_SLASHING_H

#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"

struct cr_slashing {
    const struct cr_settings *settings; /* borrowed */
    uint64_t epoch;                     /* the running one */
    uint64_t now_ms;
    uint64_t first_punishable;
    struct cr_economy economy; /* takes what is burned; the caller saves it */
    cr_u128 grave_votes;       /* of all seats whose gravest offence can still be punished */
};

/* Reads the first `seats` STAKE entries. */
struct cr_slashing cr_slashing_begin(const struct cr_context *context, uint32_t seats);
/* For a proven offence of any kind. Returns the stake that it has taken. */
uint64_t cr_slashing_punish(struct cr_slashing *slashing, struct cr_stake *stake,
                            const struct cr_violation *offence);
/* At the end of an epoch: takes what `stake->gravest` costs more because others have offended
 * since, and returns it. */
uint64_t cr_slashing_charge_again(struct cr_slashing *slashing, struct cr_stake *stake);
/* At the end of an epoch in which the seat had votes. */
void cr_slashing_judge_absence(const struct cr_slashing *slashing, struct cr_stake *stake,
                               bool was_absent);
/* Instead of that, for a member that a standby replaces: jails it as absent at once. */
void cr_slashing_jail_silent(const struct cr_slashing *slashing, struct cr_stake *stake);

/* The share of its votes that an offender pays if `others` of `total` votes offended with it. */
uint64_t cr_slashing_bps(uint64_t base_bps, cr_u128 others, uint64_t total, uint64_t cap_bps);

#endif
