/* SPDX-License-Identifier: Apache-2.0 */
/* breaker.h: a circuit breaker for one class of requests to one peer (docs/spec/peers.md).
 *
 *   closed ---- many failures ----> open ---- a pause ----> half-open ---- 3 answers ----> closed
 *                                    ^------ one failure -------'
 */
#ifndef CR_PEER_BREAKER_H
#define CR_PEER_BREAKER_H

#include "base/prng.h"

enum cr_breaker_state { CR_BREAKER_CLOSED = 0, CR_BREAKER_OPEN, CR_BREAKER_HALF_OPEN };

/* A zeroed breaker is closed. */
struct cr_breaker {
    enum cr_breaker_state state;
    uint32_t count;    /* of results in this state, up to 64 */
    uint64_t failures; /* a bit for each of them; the newest is the lowest */
    uint64_t since_us; /* when it last opened or closed */
    uint64_t pause_us; /* for which it opened last */
};

/* An open breaker ignores results: their requests are older than it, or had no other peer. */
void cr_breaker_add(struct cr_breaker *breaker, bool failed, struct cr_prng *prng, uint64_t now_us);
/* Opens it at once, for an answer that no correct peer gives. */
void cr_breaker_trip(struct cr_breaker *breaker, struct cr_prng *prng, uint64_t now_us);
/* When to call cr_breaker_try; UINT64_MAX: it is not open. */
static inline uint64_t cr_breaker_deadline_us(const struct cr_breaker *breaker)
{
    return breaker->state == CR_BREAKER_OPEN ? breaker->since_us + breaker->pause_us : UINT64_MAX;
}
/* An open breaker becomes half-open. */
void cr_breaker_try(struct cr_breaker *breaker);
const char *cr_breaker_state_name(enum cr_breaker_state state);

#endif
