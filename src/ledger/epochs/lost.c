/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/lost.h"

#include "ledger/named_entry.h"

enum { OUTAGE_YEARS_MAX = 100 };

static const struct cr_entry_name name = {CR_ENTRY_LOST, "", 0};

uint64_t cr_lost_until(const struct cr_state *state)
{
    struct cr_reader body;
    return cr_named_find(state, name, &body) ? cr_read_le(&body, 8) : 0;
}

/* The first epoch of an era begins at the time of the last kept commit. Since then the abandoned
 * branch can have made at most one commit in each round delay. */
void cr_lost_begin_commit(const struct cr_context *context, uint64_t timestamp_ms)
{
    const struct cr_epoch *epoch = context->epoch;
    uint8_t body[8];
    if (!cr_epoch_is_recovery(epoch->number)) return;
    const uint64_t elapsed_ms = cr_min(timestamp_ms - cr_min(timestamp_ms, epoch->timestamp_ms),
                                       UINT64_C(1000) * 3600 * 24 * 365 * OUTAGE_YEARS_MAX);
    const uint64_t rounds = elapsed_ms * 1000 / cr_max(context->settings->round_delay_us, 1);
    const uint64_t until = epoch->index + rounds + CR_TX_TTL_MAX;
    if (until <= cr_lost_until(context->state)) return;
    cr_store_le(body, until, sizeof body);
    cr_named_put_body(context->state, name, body, sizeof body);
}
