/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/offences.h"

bool cr_offences_find(const struct cr_state *state, const struct cr_hash *validator, uint64_t epoch,
                      enum cr_conflict conflict, struct cr_entry_offence *out)
{
    const struct cr_hash keys[] = {cr_entry_offence_kind_key(validator, epoch, conflict),
                                   cr_entry_offence_key(validator, epoch)};
    for (size_t i = 0; i < CR_COUNT_OF(keys); i++) {
        struct cr_state_value value;
        struct cr_entry_offence offence;
        if (!state->get(state->context, &keys[i], &value)) continue;
        if (cr_entry_decode_offence(value.bytes, value.count, &offence) != CR_OK) continue;
        if (offence.conflict != conflict) continue;
        *out = offence;
        return true;
    }
    return false;
}

void cr_offences_put(const struct cr_state *state, const struct cr_entry_offence *offence)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_hash key =
        cr_entry_offence_kind_key(&offence->validator, offence->epoch, offence->conflict);
    CR_ASSERT(offence->is_by_kind);
    state->put(state->context, &key, bytes, cr_entry_encode_offence(offence, bytes));
}
