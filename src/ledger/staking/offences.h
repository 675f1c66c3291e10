/* SPDX-License-Identifier: Apache-2.0 */
/* offences.h: OFFENCE entries by kind (ledger/entry.h). Pure. */
#ifndef CR_LEDGER_STAKING_OFFENCES_H
#define CR_LEDGER_STAKING_OFFENCES_H

#include "ledger/entry.h"
#include "ledger/state.h"

/* Also finds one that protocol 1 has recorded. cr_ledger_find_offence finds the gravest kind. */
bool cr_offences_find(const struct cr_state *state, const struct cr_hash *validator, uint64_t epoch,
                      enum cr_conflict conflict, struct cr_entry_offence *out);
/* `offence->is_by_kind` is set. */
void cr_offences_put(const struct cr_state *state, const struct cr_entry_offence *offence);

#endif
