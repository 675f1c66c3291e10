/* SPDX-License-Identifier: Apache-2.0 */
/* check.h: asserts the invariants of the ledger state by a full scan. Every entry decodes and is
 * stored under its own key, in its bucket, in ascending order. No entry comes from a future commit,
 * and no RECENT entry has expired. Cached bucket digests match the entries. The balances add up to
 * the genesis total, or with the economy on, to what the ECONOMY entry says. The invariants of
 * staking/invariants.h hold. For tests, the simulator and a node's self-check. */
#ifndef CR_LEDGER_CHECK_H
#define CR_LEDGER_CHECK_H

#include "ledger/ledger.h"

void cr_ledger_check_state(const struct cr_state *state, const struct cr_genesis *genesis,
                           const struct cr_ledger_head *head);

#endif
