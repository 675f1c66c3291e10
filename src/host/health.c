/* SPDX-License-Identifier: Apache-2.0 */
/* health.c: how the peers are doing, for the core (docs/spec/peers.md). */
#include "host/host_internal.h"

static bool is_same(const struct cr_peer_health *a, const struct cr_peer_health *b)
{
    return a->suspected == b->suspected && a->fails_fetches == b->fails_fetches &&
           a->fails_ranges == b->fails_ranges && a->range_timeout_us == b->range_timeout_us &&
           a->is_arriving == b->is_arriving && a->has_queue == b->has_queue &&
           a->is_lossy == b->is_lossy && a->has_backlog == b->has_backlog;
}

/* A peer can raise its own timeout by answering just before it. So a range goes to another peer
 * after twice the median at the latest. The core's own timeout serves until a peer was asked. */
static struct cr_peer_health health_of(const struct cr_peers *peers, uint32_t peer,
                                       uint32_t median_us)
{
    const struct cr_peer_record *record = &peers->items[peer];
    const uint64_t timeout_us =
        cr_min(cr_peers_timeout_us(peers, peer, CR_REQUEST_RANGE), 2 * (uint64_t)median_us);
    return (struct cr_peer_health){
        .suspected = record->suspected_us != 0,
        .fails_fetches = !cr_peers_may_request(peers, peer, CR_REQUEST_FETCH),
        .fails_ranges = !cr_peers_may_request(peers, peer, CR_REQUEST_RANGE),
        .range_timeout_us =
            record->requests[CR_REQUEST_RANGE].times.count > 0 ? (uint32_t)timeout_us : 0};
}

static bool tell(struct cr_host *host, uint32_t peer, struct cr_peer_health health)
{
    struct cr_event event = {.kind = CR_EVENT_PEER_STATE, .peer = peer, .health = health};
    if (!host->io.has_room(host->io.context)) return false;
    host->health_told[peer] = health;
    cr_host_step(host, &event);
    return true;
}

void cr_host_watch_traffic(struct cr_host *host)
{
    const struct cr_authors backlog = cr_host_find_backlog(host);
    for (uint32_t peer = 0; peer < host->view.committee.validators_count; peer++) {
        if (peer == host->view.self) continue;
        const struct cr_traffic traffic = host->io.traffic(host->io.context, peer);
        struct cr_peer_health health = host->health_told[peer];
        health.is_arriving = traffic.is_arriving;
        health.has_queue = traffic.unsent_bytes > CR_TRAFFIC_BULK_BYTES;
        health.is_lossy = traffic.is_lossy;
        health.has_backlog = cr_authors_has(&backlog, peer);
        if (!is_same(&health, &host->health_told[peer]) && !tell(host, peer, health)) return;
    }
}

void cr_host_watch_peers(struct cr_host *host, uint64_t now_us)
{
    struct cr_peers *peers = &host->view.peers;
    cr_peers_run(peers, now_us);
    if (!peers->changed) return;
    peers->changed = false;
    const uint32_t median_us = cr_peers_median_timeout_us(peers, CR_REQUEST_RANGE);
    for (uint32_t peer = 0; peer < host->view.committee.validators_count; peer++) {
        const struct cr_peer_health *told = &host->health_told[peer];
        struct cr_peer_health health = health_of(peers, peer, median_us);
        health.is_arriving = told->is_arriving;
        health.has_queue = told->has_queue;
        health.is_lossy = told->is_lossy;
        health.has_backlog = told->has_backlog;
        if (!cr_host_is_peer(host, peer) || is_same(&health, told) || tell(host, peer, health))
            continue;
        peers->changed = true; /* for the next run */
        return;
    }
}
