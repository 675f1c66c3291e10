/* SPDX-License-Identifier: Apache-2.0 */
#include "base/backoff.h"

#define MS     UINT64_C(1000)
#define SECOND UINT64_C(1000000)
#define NEVER  UINT64_MAX

static const struct rule {
    uint64_t first_us, growth, longest_us;
    uint64_t forgotten_us; /* reset after this long without failure; NEVER: up to the caller */
    uint64_t random_us;    /* minimum of a randomized pause; 0: no jitter */
} rules[CR_BACKOFFS] = {
    [CR_BACKOFF_DIAL] = {150 * MS, 3, 2 * SECOND, 5 * SECOND, 50 * MS},
    [CR_BACKOFF_USELESS] = {CR_BACKOFF_USELESS_US, 2, 8 * SECOND, NEVER, 0},
    [CR_BACKOFF_FORGED] = {10 * SECOND, 2, 600 * SECOND, NEVER, 0},
    [CR_BACKOFF_FAULT] = {CR_BACKOFF_FAULT_US, 2, 600 * SECOND, 600 * SECOND, 0},
    [CR_BACKOFF_DELIVERY] = {50 * MS, 2, 2 * SECOND, NEVER, 0},
    [CR_BACKOFF_BREAKER] = {300 * MS, 3, 30 * SECOND, 30 * SECOND, 100 * MS},
};

uint64_t cr_backoff_next(enum cr_backoff kind, uint64_t last_us, uint64_t well_us,
                         struct cr_prng *prng)
{
    const struct rule *rule = &rules[kind];
    const bool first = last_us == 0 || well_us >= rule->forgotten_us;
    uint64_t pause_us = first ? rule->first_us : rule->growth * last_us;
    if (rule->random_us > 0)
        pause_us = rule->random_us + cr_prng_below(prng, pause_us - rule->random_us);
    return cr_min(pause_us, rule->longest_us);
}
