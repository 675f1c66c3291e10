/* SPDX-License-Identifier: Apache-2.0 */
/* recovery.h: what a recovery commit writes instead of the end of an epoch
 * (docs/spec/recovery.md). */
#ifndef CR_LEDGER_EPOCHS_RECOVERY_H
#define CR_LEDGER_EPOCHS_RECOVERY_H

#include "ledger/context.h"
#include "ledger/effects.h"

void cr_recovery_execute(const struct cr_context *context, struct cr_ledger_effects *effects,
                         const struct cr_commit *commit);

#endif
