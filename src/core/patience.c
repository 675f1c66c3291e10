/* SPDX-License-Identifier: Apache-2.0 */
/* patience.c: puts off the request for a vertex that is probably in a queue (docs/spec/traffic.md).
 * A faulty author can trickle bytes for ever, so all such waits share one budget. */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    SHARE = 3,    /* waits take at most a third of our time ... */
    TIMEOUTS = 2, /* ... and so many timeouts in a row */
    WAIT_US_MAX = 200 * 1000,
    FREE_US_MAX = 500 * 1000, /* after our proposal */
    DETOURS = 4,              /* in a row: then the bytes of that peer promise nothing */
};

void cr_patience_on_vertex(struct cr_core *core, uint32_t author, uint32_t source)
{
    uint8_t *detours = &core->peers[author].detours;
    *detours = source == author ? 0 : (uint8_t)cr_min(*detours + 1u, DETOURS);
}

static bool is_sending(const struct cr_peer *peer)
{
    return peer->health.is_arriving && peer->detours < DETOURS;
}

static bool is_arriving(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    if (v->state == CR_DAG_MISSING && is_sending(&core->peers[v->author])) return true;
    for (uint32_t p = 0; p < core->validators_count; p++)
        if (cr_authors_has(&v->asked, p) && is_sending(&core->peers[p])) return true;
    return false;
}

/* Then the next round could not go on either, so a wait costs nothing. But a queue that stays
 * may be that of one bad link, whose peer gets our vertices from the others. */
static bool is_own_vertex_queued(const struct cr_core *core)
{
    uint64_t stake = 0;
    if (core->now_us - core->own.proposed_us >= FREE_US_MAX) return false;
    for (uint32_t p = 0; p < core->validators_count; p++)
        if (core->peers[p].health.has_queue) stake += core->committee->stake[p];
    return stake > core->committee->faulty;
}

uint64_t cr_patience_wait_us(struct cr_core *core, const struct cr_dag_vertex *v, uint64_t step_us)
{
    struct cr_patience *patience = &core->patience;
    if (!is_arriving(core, v)) return 0;
    if (core->now_us < patience->until_us) return patience->until_us;
    if (!is_own_vertex_queued(core)) {
        const uint64_t most_us =
            cr_min(TIMEOUTS * (uint64_t)core->config.round_timeout_us, WAIT_US_MAX);
        const uint64_t paid_us = cr_max(patience->paid_us, core->now_us) + SHARE * step_us;
        if (paid_us > core->now_us + (SHARE - 1) * most_us) return 0;
        patience->paid_us = paid_us;
    }
    CR_COVER(request_put_off);
    patience->until_us = core->now_us + step_us;
    return patience->until_us;
}
