/* SPDX-License-Identifier: Apache-2.0 */
/* turns.c: lets one of several relayers pay, without any agreement between them. A relayer that
 * sees the work of another one stands by, and becomes active when work stays undone. Two that
 * collide both stand by, and their random waits part them. */
#include "link/relay_internal.h"
#include "os/clock.h"
#include "os/report.h"

enum {
    STARTING_US = 200 * 1000,
    STANDBY_US = 3 * 1000 * 1000,
    RANDOM_US = 2 * 1000 * 1000, /* at most, on top of either */
    KEY_US = 100 * 1000,
};

static uint64_t random_time_us(struct cr_relay *relay)
{
    return cr_now_us() + cr_prng_below(&relay->source->pool.prng, RANDOM_US);
}

bool cr_relay_has_turn(struct cr_relay *relay, uint64_t *due_us)
{
    const bool is_standby = relay->turn.role == CR_RELAY_STANDBY;
    if (relay->turn.role == CR_RELAY_ACTIVE) return true;
    if (*due_us == 0) {
        *due_us = random_time_us(relay) + (is_standby ? STANDBY_US : STARTING_US);
        return false;
    }
    if (cr_now_us() < *due_us) return false;
    if (is_standby) cr_report(CR_LOG_LEVEL_INFO, "link", "role", "role=active");
    relay->turn.role = CR_RELAY_ACTIVE;
    return true;
}

/* Further imports do not prolong a wait: their sender may leave out a key on purpose. */
void cr_relay_stand_by(struct cr_relay *relay)
{
    if (relay->turn.role == CR_RELAY_STANDBY) return;
    cr_report(CR_LOG_LEVEL_INFO, "link", "role", "role=standby");
    const bool is_overdue = relay->turn.role == CR_RELAY_ACTIVE && relay->turn.import_us != 0;
    relay->turn.import_us = is_overdue ? random_time_us(relay) : 0;
    relay->turn.role = CR_RELAY_STANDBY;
}

/* So a long backlog stays with a relayer that works through it at a fair pace. */
void cr_relay_extend_wait(struct cr_relay *relay)
{
    uint64_t *due_us = &relay->turn.import_us;
    if (*due_us != 0 && *due_us < cr_now_us() + STANDBY_US) *due_us += KEY_US;
}
