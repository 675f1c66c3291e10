/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/target.h"

#include "ledger/governance/seats.h"

bool cr_target_find(const struct cr_context *context, const struct cr_hash *id,
                    struct cr_target *out)
{
    const uint64_t epoch = context->epoch->number;
    if (!cr_seats_find_id(context, id, &out->seat)) return false;
    out->stake = cr_stake_get(context->genesis, context->state, epoch, out->seat);
    return true;
}

bool cr_target_is_owned_by_sender(const struct cr_context *context, const struct cr_target *target)
{
    const uint64_t epoch = context->epoch->number;
    const struct cr_hash owner =
        cr_seats_owner(context->genesis, context->state, epoch, target->seat);
    struct cr_seat next;
    if (!cr_hash_equal(&owner, &context->tx->account)) return false;
    return cr_seats_find(context->genesis, context->state, epoch + 1, target->seat, &next) &&
           (!next.is_final || cr_hash_equal(&next.owner, &owner));
}

void cr_target_save(const struct cr_context *context, const struct cr_target *target)
{
    cr_stake_put(context->state, target->seat, &target->stake);
}
