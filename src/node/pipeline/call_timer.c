/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/call_timer.h"

enum {
    FUEL_PER_US = 250,       /* so the default fuel pays for a fifth of the time */
    READ_US_MAX = 10 * 1000, /* more is a stall of the machine, and no fault of the call */
    HELD_PARTS = 4,          /* a seat also counts while its mempool holds the party back */
    SEAT_US = 60 * 1000 * 1000,
};

static void begin_call(void *context)
{
    struct cr_call_timer *timer = context;
    timer->began_us = timer->now_us();
    timer->reads_before = cr_state_db_slow_reads(timer->db);
}

static void end_call(void *context, const struct cr_hash *id, uint32_t author, uint64_t fuel)
{
    struct cr_call_timer *timer = context;
    if (fuel > 0) cr_mempool_learn_fuel(timer->mempool, id, fuel); /* not a rehearsal */
    const uint64_t reads = cr_state_db_slow_reads(timer->db) - timer->reads_before;
    if (reads == 0) return;
    const uint64_t now_us = timer->now_us(), paid_until_us = timer->began_us + fuel / FUEL_PER_US;
    if (now_us <= paid_until_us) return;
    uint32_t seats = 0;
    timer->slow_until_us[author] = now_us + SEAT_US;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        seats += timer->slow_until_us[seat] > now_us;
    const uint64_t disk_us = cr_min(now_us - paid_until_us, reads * READ_US_MAX);
    timer->slow_until_us[author] += HELD_PARTS * disk_us * seats;
    cr_mempool_charge_disk(timer->mempool, id, disk_us, seats, now_us);
}

struct cr_call_watch cr_call_timer_watch(struct cr_call_timer *timer)
{
    return (struct cr_call_watch){timer, begin_call, end_call};
}
