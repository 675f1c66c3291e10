/* SPDX-License-Identifier: Apache-2.0 */
/* rewards.h: how the pool of an epoch is split (docs/spec/economy.md). Pure. */
#ifndef CR_LEDGER_STAKING_REWARDS_H
#define CR_LEDGER_STAKING_REWARDS_H

#include "ledger/staking/service.h"

/* Sets `is_eligible` and `has_bonus` of a seat from its votes and uptime. */
void cr_rewards_qualify(struct cr_service *service, uint32_t seat, bool is_tombstoned);
/* Splits `service->pool` into the rewards of the seats. Returns what has no taker. */
uint64_t cr_rewards_split(struct cr_service *service);

#endif
