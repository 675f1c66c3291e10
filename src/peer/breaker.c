/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/breaker.h"

#include "base/backoff.h"

enum { FIVE_IN_A_ROW = 0x1f, RESULTS_MIN = 16, RESULTS_MAX = 64, PROBES = 3 };

static bool has_too_many_failures(const struct cr_breaker *b)
{
    if (b->state == CR_BREAKER_HALF_OPEN) return b->failures != 0;
    if ((b->failures & FIVE_IN_A_ROW) == FIVE_IN_A_ROW) return true;
    return b->count >= RESULTS_MIN && 2 * (uint32_t)__builtin_popcountll(b->failures) >= b->count;
}

void cr_breaker_add(struct cr_breaker *b, bool failed, struct cr_prng *prng, uint64_t now_us)
{
    if (b->state == CR_BREAKER_OPEN) return;
    b->failures = b->failures << 1 | failed;
    b->count += b->count < RESULTS_MAX;
    if (has_too_many_failures(b)) {
        const uint64_t well_us = b->state == CR_BREAKER_CLOSED ? now_us - b->since_us : 0;
        const uint64_t pause_us = cr_backoff_next(CR_BACKOFF_BREAKER, b->pause_us, well_us, prng);
        *b =
            (struct cr_breaker){.state = CR_BREAKER_OPEN, .since_us = now_us, .pause_us = pause_us};
    } else if (b->state == CR_BREAKER_HALF_OPEN && b->count == PROBES) {
        *b = (struct cr_breaker){.since_us = now_us, .pause_us = b->pause_us};
    }
}

void cr_breaker_trip(struct cr_breaker *b, struct cr_prng *prng, uint64_t now_us)
{
    while (b->state != CR_BREAKER_OPEN)
        cr_breaker_add(b, true, prng, now_us);
}

void cr_breaker_try(struct cr_breaker *b)
{
    if (b->state == CR_BREAKER_OPEN) b->state = CR_BREAKER_HALF_OPEN;
}

const char *cr_breaker_state_name(enum cr_breaker_state state)
{
    static const char *const names[] = {"closed", "open", "half-open"};
    return names[state];
}
