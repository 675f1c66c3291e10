/* SPDX-License-Identifier: Apache-2.0 */
#include "net/brake.h"

#define SECOND_US UINT64_C(1000000)

enum {
    RATE_MIN = 64 * 1024,
    BURST_BYTES = 4 * 1024,
    BURST_US = 2000,
    CAUSE_BYTES = 12 * 1024,  /* with less in flight, the queue is not ours */
    QUEUE_US_MIN = 20 * 1000, /* a busy machine adds less */
    /* With these two it takes as much of a shared link as TCP does (RFC 9438, 4.3). */
    CUT_PERCENT = 80,
    GROWTH_BYTES = 480,
    FREE_GROWTH = 32,              /* by this fraction in a round trip without a queue */
    RELEASE_US = 60 * 1000 * 1000, /* after the last cut */
};

static uint64_t rate_of(const struct cr_brake *brake, const ngtcp2_conn_info *info,
                        uint64_t bytes_per_trip)
{
    const uint64_t rate = bytes_per_trip * NGTCP2_SECONDS / cr_max(info->smoothed_rtt, 1);
    return brake->rate > 0 ? cr_min(rate, brake->rate) : rate;
}

uint64_t cr_brake_bytes_per_s(const struct cr_brake *brake, const ngtcp2_conn_info *info)
{
    return rate_of(brake, info, info->cwnd);
}

void cr_brake_charge(struct cr_brake *brake, size_t bytes, uint64_t queue_bytes, uint64_t now_us)
{
    if (brake->rate == 0) return;
    const uint64_t rate = brake->rate + cr_min(2 * queue_bytes, brake->rate);
    const uint64_t saved_us = cr_min(BURST_US + BURST_BYTES * SECOND_US / rate, now_us);
    brake->open_us = cr_max(brake->open_us, now_us - saved_us) + bytes * SECOND_US / rate;
    brake->has_held |= brake->open_us > now_us;
}

static void end_trip(struct cr_brake *brake, const ngtcp2_conn_info *info, bool has_queue)
{
    const uint64_t free_growth = has_queue ? 0 : brake->wanted_rate / FREE_GROWTH;
    if (brake->has_held && brake->wanted_rate > 0 && brake->wanted_rate < 2 * brake->rate)
        brake->wanted_rate += cr_max(free_growth, rate_of(brake, info, GROWTH_BYTES));
    brake->has_held = false;
    brake->peak_bytes[1] = brake->peak_bytes[0];
    brake->peak_bytes[0] = 0;
}

bool cr_brake_update(struct cr_brake *brake, const ngtcp2_conn_info *info, uint64_t now_us)
{
    const uint64_t before = brake->wanted_rate;
    const uint64_t rtt_us = info->smoothed_rtt / NGTCP2_MICROSECONDS;
    const uint64_t least_us = info->min_rtt / NGTCP2_MICROSECONDS;
    const bool has_queue = rtt_us > least_us + cr_max(least_us / 2, QUEUE_US_MIN);
    const uint64_t lost_bytes = info->bytes_lost - brake->lost_bytes;
    brake->lost_bytes = info->bytes_lost;
    brake->peak_bytes[0] = cr_max(brake->peak_bytes[0], info->bytes_in_flight);
    const uint64_t peak_bytes = cr_max(brake->peak_bytes[0], brake->peak_bytes[1]);
    const bool has_overflowed =
        has_queue ? lost_bytes > 0 && peak_bytes > CAUSE_BYTES
                  : rtt_us > QUEUE_US_MIN && lost_bytes > cr_max(CAUSE_BYTES, peak_bytes / 5);
    if (has_overflowed && now_us >= brake->cut_us + 2 * rtt_us) {
        brake->wanted_rate = cr_max(rate_of(brake, info, peak_bytes) * CUT_PERCENT / 100, RATE_MIN);
        brake->cut_us = now_us;
    }
    if (now_us >= brake->cut_us + RELEASE_US) brake->wanted_rate = 0;
    if (now_us >= brake->trip_end_us) {
        end_trip(brake, info, has_queue);
        brake->trip_end_us = now_us + rtt_us;
    }
    return brake->wanted_rate != before;
}
