/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/clock.h"

#include "ledger/named_entry.h"

static struct cr_entry_name name_of(uint64_t epoch, uint8_t bytes[8])
{
    cr_store_le(bytes, epoch, 8);
    return (struct cr_entry_name){CR_ENTRY_CLOCK, bytes, 8};
}

bool cr_clock_has_ended(const struct cr_state *state, uint64_t epoch)
{
    uint8_t name[8];
    return cr_named_find(state, name_of(epoch, name), &(struct cr_reader){0});
}

uint64_t cr_clock_at_end(const struct cr_state *state, uint64_t epoch)
{
    uint8_t name[8];
    struct cr_reader body;
    return cr_named_find(state, name_of(epoch, name), &body) ? cr_read_le(&body, 8)
                                                             : CR_CLOCK_START_MS;
}

/* Twice what a running chain needs: an epoch has at least eight rounds, whatever epoch_ms says. */
static uint64_t longest_epoch_ms(const struct cr_settings *settings)
{
    return 2 * (settings->epoch_ms + CR_EPOCH_ROUNDS_LEAST * settings->idle_delay_us / 1000);
}

uint64_t cr_clock_elapsed(const struct cr_context *context, uint64_t timestamp_ms)
{
    const uint64_t elapsed = timestamp_ms - cr_min(timestamp_ms, context->epoch->timestamp_ms);
    return cr_min(elapsed, longest_epoch_ms(context->settings));
}

uint64_t cr_clock_close_epoch(const struct cr_context *context, uint32_t rounds)
{
    const struct cr_settings *settings = context->settings;
    const uint64_t epoch = context->epoch->number;
    uint64_t now_ms = context->now_ms;
    uint8_t name[8], body[8];
    /* The agreed time has stood still. The rounds have taken at least their delays. */
    if (now_ms == cr_clock_at_end(context->state, epoch - 1))
        now_ms += cr_min(rounds * settings->round_delay_us / 1000, longest_epoch_ms(settings));
    cr_store_le(body, now_ms, sizeof body);
    cr_named_put_body(context->state, name_of(epoch, name), body, sizeof body);
    return now_ms;
}
