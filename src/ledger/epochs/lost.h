/* SPDX-License-Identifier: Apache-2.0 */
/* lost.h: transactions of the commits that a recovery has abandoned (docs/spec/recovery.md).
 *
 *   LOST 39   no name; the last commit for which such a transaction can be valid, u64
 *
 * One of them may be valid for longer than tx_ttl_max from here. It could then neither execute now
 * nor be given up, so from protocol 3 on it is voided when it is sent again. Pure. */
#ifndef CR_LEDGER_EPOCHS_LOST_H
#define CR_LEDGER_EPOCHS_LOST_H

#include "ledger/context.h"

/* 0: the chain has had no recovery in protocol 3. */
uint64_t cr_lost_until(const struct cr_state *state);
/* At the beginning of each commit, with its agreed time. */
void cr_lost_begin_commit(const struct cr_context *context, uint64_t timestamp_ms);

#endif
