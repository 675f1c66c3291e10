/* SPDX-License-Identifier: Apache-2.0 */
/* traffic.c: fits our payloads to what the connections can send (docs/spec/traffic.md). */
#include "host/host_internal.h"

enum {
    VERTEX_MS = 120,           /* for the transfer of a vertex, and of what waits before it */
    GROWTH = 4,                /* a connection becomes faster only if it has more to send */
    YIELD_SHARE = 4,           /* payloads wait for peers that lag in a quarter of the time ... */
    YIELD_US_MAX = 500 * 1000, /* ... and so long in a row */
    LAG_WINDOWS = 8,           /* with a longer queue a peer is too slow to be helped */
};

static uint64_t window_of(const struct cr_host *host, const struct cr_traffic *traffic)
{
    const uint64_t ms = cr_max(VERTEX_MS, 3 * (uint64_t)host->view.params.round_delay_us / 1000);
    const uint64_t bytes = cr_max(traffic->bytes_per_s * ms / 1000, CR_SMALL_FRAME_BYTES);
    return traffic->is_narrow ? bytes : GROWTH * bytes;
}

static bool is_hopeless(const struct cr_host *host, const struct cr_traffic *traffic)
{
    return traffic->unsent_bytes > LAG_WINDOWS * window_of(host, traffic) + CR_TX_BYTES_MAX;
}

/* As for payloads, a hopeless connection counts like the best one. */
struct cr_authors cr_host_find_backlog(const struct cr_host *host)
{
    const struct cr_committee *committee = &host->view.committee;
    struct cr_authors queued = {0}, hopeless = {0};
    bool has_free_connection = false;
    for (uint32_t peer = 0; peer < committee->validators_count; peer++) {
        if (peer == host->view.self || committee->stake[peer] == 0) continue;
        const struct cr_traffic traffic = host->io.traffic(host->io.context, peer);
        if (traffic.bytes_per_s == 0) continue;
        if (is_hopeless(host, &traffic)) cr_authors_add(&hopeless, peer);
        if (traffic.unsent_bytes > CR_TRAFFIC_BULK_BYTES)
            cr_authors_add(&queued, peer);
        else
            has_free_connection = true;
    }
    return has_free_connection ? cr_authors_without(queued, &hopeless) : queued;
}

/* A peer that lags would get our vertices from the others, and then again from us. */
static bool yields(struct cr_host *host, bool has_lag)
{
    struct cr_host_yield *yield = &host->yield;
    const uint64_t now_us = cr_host_now_us(host);
    const uint64_t most_us = (YIELD_SHARE - 1) * (uint64_t)YIELD_US_MAX;
    if (yield->since_us > 0) {
        const uint64_t took_us = now_us - yield->since_us;
        yield->paid_us = cr_max(yield->paid_us, yield->since_us) + YIELD_SHARE * took_us;
    }
    yield->since_us = has_lag && yield->paid_us < now_us + most_us ? now_us : 0;
    return yield->since_us > 0;
}

uint64_t cr_host_payload_room(struct cr_host *host)
{
    const struct cr_committee *committee = &host->view.committee;
    uint64_t rooms[CR_VALIDATORS_MAX], best_room = 0;
    struct cr_authors hopeless = {0};
    bool has_lag = false;
    for (uint32_t peer = 0; peer < committee->validators_count; peer++) {
        rooms[peer] = UINT64_MAX;
        if (peer == host->view.self || committee->stake[peer] == 0) continue;
        const struct cr_traffic traffic = host->io.traffic(host->io.context, peer);
        if (traffic.bytes_per_s == 0) continue;
        const uint64_t window = window_of(host, &traffic);
        rooms[peer] = window - cr_min(window, traffic.unsent_bytes);
        best_room = cr_max(best_room, rooms[peer]);
        if (is_hopeless(host, &traffic)) cr_authors_add(&hopeless, peer);
        if (host->view.peers.items[peer].suspected_us != 0) continue;
        has_lag |=
            traffic.is_narrow && rooms[peer] == 0 && traffic.unsent_bytes < LAG_WINDOWS * window;
    }
    /* Or one bad link and a faulty peer that does not read would stop our payloads for good. */
    for (uint32_t peer = 0; peer < committee->validators_count; peer++)
        if (cr_authors_has(&hopeless, peer)) rooms[peer] = best_room;
    const uint64_t room =
        cr_traffic_limit(rooms, committee->stake, committee->validators_count, committee->faulty);
    return yields(host, room > 0 && has_lag) ? 0 : room;
}
