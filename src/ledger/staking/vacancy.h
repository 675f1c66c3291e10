/* SPDX-License-Identifier: Apache-2.0 */
/* vacancy.h: the seat that a new validator gets (docs/spec/stake.md). Pure. */
#ifndef CR_LEDGER_STAKING_VACANCY_H
#define CR_LEDGER_STAKING_VACANCY_H

#include "ledger/context.h"

/* A new seat. If there is none, one that has had no votes in any punishable epoch gives way, if it
 * has no granted votes and none or less than `amount` staying: its money is paid out. False: no
 * seat is to be had. */
bool cr_vacancy_make(const struct cr_context *context, uint64_t amount, uint32_t *seat);

#endif
