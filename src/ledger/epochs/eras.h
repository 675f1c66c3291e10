/* SPDX-License-Identifier: Apache-2.0 */
/* eras.h: the epochs that a chain has had. Their numbers jump at each recovery
 * (docs/spec/recovery.md). Pure. */
#ifndef CR_LEDGER_EPOCHS_ERAS_H
#define CR_LEDGER_EPOCHS_ERAS_H

#include "ledger/state.h"

/* Whether `era` is 0, or the epoch with which a recovery of this chain began. */
bool cr_eras_has(const struct cr_state *state, uint64_t era);
/* The era that followed this one, which is before that of the `running` epoch. */
uint64_t cr_eras_after(const struct cr_state *state, uint64_t era, uint64_t running);
/* The epoch that began after `epoch`, which is before the running one. */
uint64_t cr_eras_next_epoch(const struct cr_state *state, uint64_t epoch, uint64_t running);

#endif
