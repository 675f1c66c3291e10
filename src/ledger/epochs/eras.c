/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/eras.h"

#include "ledger/entry.h"
#include "ledger/epochs/clock.h"
#include "wire/features.h"

static bool read_committee(const struct cr_state *state, uint64_t epoch,
                           struct cr_entry_committee *out)
{
    const struct cr_hash key = cr_entry_committee_key(epoch);
    struct cr_state_value value;
    return state->get(state->context, &key, &value) &&
           cr_entry_decode_committee(value.bytes, value.count, out) == CR_OK;
}

bool cr_eras_has(const struct cr_state *state, uint64_t era)
{
    struct cr_entry_committee committee;
    return era == 0 || (cr_epoch_is_recovery(era) && read_committee(state, era, &committee));
}

uint64_t cr_eras_after(const struct cr_state *state, uint64_t era, uint64_t running)
{
    do
        era += CR_ERA_EPOCHS;
    while (era < cr_era_start(running) && !cr_eras_has(state, era));
    return era;
}

/* The stakes of the next epoch can be written early, so only the clock is sure. */
static bool has_ended(const struct cr_state *state, uint64_t epoch)
{
    struct cr_entry_committee committee;
    if (!read_committee(state, epoch, &committee)) return false;
    if (cr_protocol_has(committee.protocol, CR_FEATURE_REVISED_RULES))
        return cr_clock_has_ended(state, epoch);
    return read_committee(state, epoch + 1, &committee);
}

uint64_t cr_eras_next_epoch(const struct cr_state *state, uint64_t epoch, uint64_t running)
{
    CR_ASSERT(epoch < running);
    if (epoch >= cr_era_start(running) || has_ended(state, epoch)) return epoch + 1;
    return cr_eras_after(state, cr_era_start(epoch), running);
}
