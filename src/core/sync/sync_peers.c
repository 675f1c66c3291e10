/* SPDX-License-Identifier: Apache-2.0 */
/* sync_peers.c: which peer to ask for old commits, for how many, how long to wait for the answer,
 * and which peers are not asked for a while (docs/spec/sync.md 8.2). */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    TIMEOUT_US_MIN = 200 * 1000, /* the first one */
    TIMEOUT_US_MAX = 4 * 1000 * 1000,
    NO_PEER_US = 200 * 1000, /* before the next attempt when no peer can be asked */
};

void cr_sync_peers_start(struct cr_core *core)
{
    if (core->sync_peers.timeout_us == 0) core->sync_peers.timeout_us = TIMEOUT_US_MIN;
}

/* ---- which peer to ask ---- */

static bool can_serve(const struct cr_core *core, uint32_t p, uint64_t from)
{
    const struct cr_peer *peer = &core->peers[p];
    return p != core->self && peer->up && peer->claimed_index >= from && peer->oldest <= from;
}

static bool can_be_asked(const struct cr_core *core, uint32_t p, uint64_t from)
{
    return can_serve(core, p, from) && core->now_us >= core->sync_peers.peers[p].not_before_us;
}

bool cr_sync_peers_any(const struct cr_core *core, uint64_t from)
{
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (can_serve(core, p, from)) return true;
    }
    return false;
}

uint64_t cr_sync_peers_wake_us(const struct cr_core *core)
{
    uint64_t wake_us = core->now_us + NO_PEER_US;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        const uint64_t pause_end_us = core->sync_peers.peers[p].not_before_us;
        if (pause_end_us > core->now_us) wake_us = cr_min(wake_us, pause_end_us);
    }
    return wake_us;
}

static uint32_t requests_to(const struct cr_core *core, uint32_t p)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        const struct cr_sync_request *request = &core->sync_requests.items[i];
        if (request->state == CR_SYNC_REQUEST_SENT && request->peer == p) count++;
    }
    return count;
}

uint64_t cr_sync_peers_timeout_us(const struct cr_core *core, uint32_t p)
{
    const uint64_t each_us = core->peers[p].health.range_timeout_us;
    if (each_us == 0) return core->sync_peers.timeout_us;
    return cr_min(each_us * requests_to(core, p), TIMEOUT_US_MAX);
}

bool cr_sync_peers_is_avoided(const struct cr_core *core, uint32_t p)
{
    return cr_authors_has(&core->suspected, p) || core->peers[p].health.fails_ranges;
}

/* Fast peers get more requests. A peer that was never asked counts as fast, so that it is tried,
 * and an avoided one as slower than all others. The last pause of a peer counts until it was of
 * use again: quick liars could otherwise take turns for ever. */
uint32_t cr_sync_peers_fastest(const struct cr_core *core, uint64_t from)
{
    const uint32_t n = core->validators_count;
    uint32_t best = n;
    uint64_t best_us = UINT64_MAX;
    /* All n: an observer is none of them. Nodes begin at different peers, to spread the load. */
    for (uint32_t i = 1; i <= n; i++) {
        const uint32_t p = (core->self + i) % n;
        if (!can_be_asked(core, p, from)) continue;
        const struct cr_sync_peer *peer = &core->sync_peers.peers[p];
        const uint64_t wait_us = (requests_to(core, p) + 1) * (peer->answer_us + 1) +
                                 peer->pause_us +
                                 (cr_sync_peers_is_avoided(core, p) ? UINT64_MAX / 2 : 0);
        if (wait_us >= best_us) continue;
        best = p;
        best_us = wait_us;
    }
    return best;
}

uint32_t cr_sync_peers_next(struct cr_core *core, uint64_t from)
{
    const uint32_t n = core->validators_count;
    for (uint32_t i = 1; i <= n; i++) {
        const uint32_t p = (core->sync_peers.turn + i) % n;
        if (!can_be_asked(core, p, from)) continue;
        core->sync_peers.turn = p;
        return p;
    }
    return n;
}

uint64_t cr_sync_peers_range_end(const struct cr_core *core, uint32_t p, uint64_t from, uint64_t to)
{
    const uint32_t known = core->sync_peers.peers[p].commits_max;
    const uint32_t commits_max = known > 0 ? known : CR_SYNC_COMMITS_MAX;
    if (to - from >= commits_max) to = from + commits_max - 1;
    return cr_min(to, core->peers[p].claimed_index);
}

/* ---- what came of a request ---- */

static void set_timeout(struct cr_core *core, uint64_t timeout_us)
{
    core->sync_peers.timeout_us = cr_min(cr_max(timeout_us, TIMEOUT_US_MIN), TIMEOUT_US_MAX);
}

/* How many commits fit into an answer depends on their size. An answer with fewer than requested
 * lowers the estimate, a complete one raises it. */
static void adjust_commits_max(struct cr_sync_peer *peer, uint64_t requested, uint64_t received)
{
    if (received < requested) {
        peer->commits_max = (uint32_t)received;
    } else if (peer->commits_max > 0 && peer->commits_max <= received) {
        const uint64_t more = received + received / 4 + 1;
        peer->commits_max = (uint32_t)cr_min(more, CR_SYNC_COMMITS_MAX);
    }
}

void cr_sync_peers_on_answer(struct cr_core *core, uint32_t p,
                             const struct cr_sync_request *request, uint64_t to)
{
    struct cr_sync_peer *peer = &core->sync_peers.peers[p];
    adjust_commits_max(peer, request->to - request->from + 1,
                       to + 1 > request->from ? to - request->from + 1 : 1);
    core->sync_peers.answered = true;
    if (p != request->peer) return; /* after its timeout: `sent_us` is that of another peer */
    const uint64_t took_us = core->now_us - request->sent_us;
    peer->answer_us = peer->answer_us == 0 ? took_us : (3 * peer->answer_us + took_us) / 4;
    set_timeout(core, (7 * core->sync_peers.timeout_us + 4 * took_us) / 8);
}

/* If no peer has answered since the last timeout, the timeout itself may be too short. */
void cr_sync_peers_on_timeout(struct cr_core *core, const struct cr_sync_request *request)
{
    struct cr_sync_peer *peer = &core->sync_peers.peers[request->peer];
    CR_COVER(range_timeout);
    cr_sync_peers_pause(core, request->peer, CR_SYNC_PAUSE_US);
    peer->answer_us = cr_max(peer->answer_us, core->now_us - request->sent_us);
    if (!core->sync_peers.answered) set_timeout(core, 2 * core->sync_peers.timeout_us);
    core->sync_peers.answered = false;
}

void cr_sync_peers_pause(struct cr_core *core, uint32_t p, uint64_t least_us)
{
    struct cr_sync_peer *peer = &core->sync_peers.peers[p];
    const uint64_t last_us = peer->pause_us < least_us ? 0 : peer->pause_us;
    peer->pause_us = cr_max(cr_backoff_next(CR_BACKOFF_USELESS, last_us, 0, NULL), least_us);
    peer->not_before_us = cr_max(peer->not_before_us, core->now_us + peer->pause_us);
}

/* Forged answers that arrive while the peer is excluded were sent before: they do not lengthen the
 * exclusion. */
void cr_sync_peers_exclude(struct cr_core *core, uint32_t p)
{
    struct cr_sync_peer *peer = &core->sync_peers.peers[p];
    if (peer->exclusion_us == 0 || core->now_us >= peer->not_before_us)
        peer->exclusion_us = cr_backoff_next(CR_BACKOFF_FORGED, peer->exclusion_us, 0, NULL);
    peer->not_before_us = core->now_us + peer->exclusion_us;
}
