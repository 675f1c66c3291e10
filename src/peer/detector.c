/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/detector.h"

enum {
    HEARTBEAT_US_MIN = 30 * 1000,
    HEARTBEAT_US_PER_PAIR = 460, /* of validators: all together send no more when there are more */
    HEARTBEAT_US_MAX = 750 * 1000, /* half of the silence that ends a connection */
    PAUSE_US_MIN = 30 * 1000,      /* a stall of the peer, or a packet that is sent again */
    DEVIATION_US_MIN = 5 * 1000,
    DEVIATIONS_PER_1000 = 5612,       /* the normal distribution has 10^-8 beyond this */
    SILENCE_US_MAX = 4 * 1000 * 1000, /* whatever a peer has taught the detector */
};

uint32_t cr_detector_heartbeat_us(uint32_t rtt_us, uint32_t validators_count)
{
    const uint32_t us =
        cr_max32(rtt_us / 4, validators_count * validators_count * HEARTBEAT_US_PER_PAIR);
    return (uint32_t)cr_min(cr_max(us, HEARTBEAT_US_MIN), HEARTBEAT_US_MAX);
}

/* The square root by Newton's method, but not less than DEVIATION_US_MIN. */
static uint32_t deviation_us(uint64_t variance)
{
    if (variance <= (uint64_t)DEVIATION_US_MIN * DEVIATION_US_MIN) return DEVIATION_US_MIN;
    uint64_t root = variance / DEVIATION_US_MIN;
    while (root > variance / root)
        root = (root + variance / root) / 2;
    return (uint32_t)root;
}

static void add_interval(struct cr_detector *d, uint64_t us)
{
    uint32_t *oldest_us = &d->intervals_us[d->count++ % CR_DETECTOR_INTERVALS];
    const uint64_t count = cr_min(d->count, CR_DETECTOR_INTERVALS);
    CR_ASSERT(count > 0);
    d->sum = d->sum + us - *oldest_us;
    d->sum_of_squares = d->sum_of_squares + us * us - (uint64_t)*oldest_us * *oldest_us;
    *oldest_us = (uint32_t)us;
    d->mean_us = (uint32_t)(d->sum / count);
    d->deviation_us = deviation_us((d->sum_of_squares - d->sum * d->sum / count) / count);
}

/* Two invented intervals make it careful for about a second. */
void cr_detector_init(struct cr_detector *d, uint32_t heartbeat_us, uint64_t now_us)
{
    *d = (struct cr_detector){.heard_us = now_us, .heartbeat_us = heartbeat_us};
    add_interval(d, heartbeat_us - 4 * DEVIATION_US_MIN);
    add_interval(d, heartbeat_us + 4 * DEVIATION_US_MIN);
}

uint64_t cr_detector_deadline_us(const struct cr_detector *d)
{
    const uint64_t margin_us = cr_max(d->deviation_us, d->rtt_us / 10) * DEVIATIONS_PER_1000 / 1000;
    const uint64_t due_us = cr_max(d->mean_us, d->heartbeat_us) + cr_max(PAUSE_US_MIN, d->rtt_us);
    return d->heard_us + cr_min(due_us + margin_us, SILENCE_US_MAX);
}

/* Dense traffic counts as punctual heartbeats: otherwise the first silence after it would be
 * suspicious. An interval that ends a suspicion counts up to the deadline, so that a slower network
 * is learned and a single outage is not. */
void cr_detector_heard(struct cr_detector *d, uint64_t now_us)
{
    if (now_us <= d->heard_us) return;
    if (now_us - d->sampled_us >= d->heartbeat_us) {
        const uint64_t end_us = cr_min(now_us, cr_detector_deadline_us(d));
        add_interval(d, cr_max(end_us - d->heard_us, d->heartbeat_us));
        d->sampled_us = now_us;
    }
    d->heard_us = now_us;
}
