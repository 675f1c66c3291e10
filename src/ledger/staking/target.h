/* SPDX-License-Identifier: Apache-2.0 */
/* target.h: the validator that an operation acts on: read, changed in memory, saved. Pure. */
#ifndef CR_LEDGER_STAKING_TARGET_H
#define CR_LEDGER_STAKING_TARGET_H

#include "ledger/context.h"
#include "ledger/staking/stake.h"

struct cr_target {
    uint32_t seat;
    struct cr_stake stake;
};

/* By its id; also a validator that has only just taken its seat. */
bool cr_target_find(const struct cr_context *context, const struct cr_hash *id,
                    struct cr_target *out);
/* An owner loses its rights as soon as the deciding account has named another one. */
bool cr_target_is_owned_by_sender(const struct cr_context *context, const struct cr_target *target);
void cr_target_save(const struct cr_context *context, const struct cr_target *target);

#endif
