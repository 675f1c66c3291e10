/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/movements.h"

#include "ledger/governance/approvals.h"
#include "ledger/governance/seats.h"

enum { OF_OPERATION_MAX = 3 }; /* a JOIN bonds, and pays out the seat that it takes */

_Static_assert(2 * CR_RULE_OPS_MAX * OF_OPERATION_MAX + 1 + CR_EXECUTIONS_MAX <= CR_MOVEMENTS_MAX,
               "those of a transaction and of the next proposal fit, with all fees");
_Static_assert(CR_VALIDATORS_MAX + 1 <= CR_MOVEMENTS_MAX, "so do those of the end of an epoch");

void cr_movements_note(const struct cr_context *context, struct cr_movement movement)
{
    struct cr_movement_notes *notes = context->movements;
    if (!notes || movement.amount == 0) return;
    CR_ASSERT(notes->count < CR_MOVEMENTS_MAX);
    struct cr_writer out =
        cr_writer_of(notes->bytes + (size_t)notes->count++ * CR_MOVEMENT_BYTES, CR_MOVEMENT_BYTES);
    cr_write_le(&out, movement.kind, 1);
    cr_write_hash(&out, &movement.account);
    cr_write_le(&out, movement.amount, 8);
}

void cr_movements_note_slash(const struct cr_context *context, uint32_t seat, uint64_t amount)
{
    struct cr_seat holder;
    if (amount > 0 &&
        cr_seats_find(context->genesis, context->state, context->epoch->number + 1, seat, &holder))
        cr_movements_note(context, (struct cr_movement){CR_MOVEMENT_SLASH, holder.id, amount});
}
