/* SPDX-License-Identifier: Apache-2.0 */
/* silence.h: for how long the commits have had no vertex of each member (docs/spec/replacement.md).
 * The ledger gives the rule to an epoch, the consensus counts, and the ledger gets the result. */
#ifndef CR_WIRE_SILENCE_H
#define CR_WIRE_SILENCE_H

#include "base/authors.h"

enum {
    CR_SILENCE_MS_LEAST = 1000, /* of a limit that is not 0 */
    CR_SILENCE_MS_MAX = 60 * 60 * 1000,
};

/* Constant during an epoch. Zeros: nothing is counted. */
struct cr_silence_rule {
    uint32_t limit_ms;
    uint32_t wait_ms;          /* no alarm begins before the epoch has lasted so long */
    struct cr_authors watched; /* one of these at the limit ends the epoch */
    uint32_t carried_ms[CR_VALIDATORS_MAX]; /* by seat: its silence as the epoch begins */
};

struct cr_silence {
    uint64_t alarm_index;           /* the commit since which the alarm is on; 0: it is off */
    uint32_t ms[CR_VALIDATORS_MAX]; /* by seat; at most the limit */
};

/* The longest silence before an alarm can begin. The last quarter is the time to answer it. */
static inline uint32_t cr_silence_before_alarm_ms(const struct cr_silence_rule *rule)
{
    return rule->limit_ms * 3 / 4;
}

/* The watched members that have been silent for the limit / `divisor`, or longer. */
static inline struct cr_authors cr_silence_find(const struct cr_silence_rule *rule,
                                                const struct cr_silence *silence, uint32_t divisor)
{
    struct cr_authors found = {0};
    for (uint32_t seat = cr_authors_next(&rule->watched, 0); seat < CR_VALIDATORS_MAX;
         seat = cr_authors_next(&rule->watched, seat + 1))
        if (silence->ms[seat] >= rule->limit_ms / divisor) cr_authors_add(&found, seat);
    return found;
}

#endif
