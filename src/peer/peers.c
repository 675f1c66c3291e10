/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/peers.h"

#include "base/backoff.h"

enum {
    SILENT_PAUSE_US_MAX = 100 * 1000, /* an unanswered attempt lasts a second and costs little */
    TOGETHER_US = 5 * 1000 * 1000,    /* peers lost within this time probably had one cause */
    UNREACHABLE_US = 1000 * 1000,     /* of suspicion */
};

const char *cr_peer_state_name(enum cr_peer_state state)
{
    static const char *const names[] = {"unknown", "alive", "suspected", "down"};
    return names[state];
}

/* ---- connections ---- */

void cr_peer_plan_dial(struct cr_peer_record *peer, bool silent, struct cr_prng *prng,
                       uint64_t now_us)
{
    const uint64_t well_us = peer->up_us > 0 ? now_us - peer->up_us : 0;
    uint64_t pause_us = cr_backoff_next(CR_BACKOFF_DIAL, peer->dial_pause_us, well_us, prng);
    if (silent) pause_us = cr_min(pause_us, SILENT_PAUSE_US_MAX);
    peer->dial_pause_us = pause_us;
    peer->dial_us = cr_max(now_us + pause_us, peer->score.cut_until_us);
}

bool cr_peer_is_reachable(const struct cr_peer_record *peer, uint64_t now_us)
{
    if (peer->state == CR_PEER_SUSPECTED) return now_us - peer->suspected_us < UNREACHABLE_US;
    return peer->state == CR_PEER_ALIVE || now_us < peer->renewal_until_us;
}

/* A partition has ended, so the other peers behind it are dialled at once. */
static void dial_those_lost_with(struct cr_peers *peers, uint64_t lost_us, uint64_t now_us)
{
    for (uint32_t peer = 0; peer < peers->count; peer++) {
        struct cr_peer_record *other = &peers->items[peer];
        const uint64_t heard_us = other->detector.heard_us;
        if (other->state != CR_PEER_DOWN) continue;
        if (cr_max(heard_us, lost_us) - cr_min(heard_us, lost_us) > TOGETHER_US) continue;
        other->dial_pause_us = 0;
        other->dial_us = cr_max(now_us, other->score.cut_until_us);
    }
}

static void set_alive(struct cr_peers *peers, struct cr_peer_record *record)
{
    record->state = CR_PEER_ALIVE;
    record->suspected_us = 0;
    peers->changed = true;
}

void cr_peers_connected(struct cr_peers *peers, uint32_t peer, uint64_t now_us)
{
    struct cr_peer_record *record = &peers->items[peer];
    const bool was_lost = record->suspected_us != 0;
    peers->count = cr_max32(peers->count, peer + 1);
    set_alive(peers, record);
    if (was_lost) dial_those_lost_with(peers, record->detector.heard_us, now_us);
    cr_detector_init(&record->detector, cr_detector_heartbeat_us(0, peers->count), now_us);
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
        cr_breaker_try(&record->requests[c].breaker);
}

void cr_peers_disconnected(struct cr_peers *peers, uint32_t peer, uint64_t now_us)
{
    struct cr_peer_record *record = &peers->items[peer];
    record->state = CR_PEER_DOWN;
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
        cr_peers_ended(peers, peer, (enum cr_request_class)c, record->requests[c].tag,
                       CR_REQUEST_LOST, now_us);
}

void cr_peers_heard(struct cr_peers *peers, uint32_t peer, uint64_t now_us)
{
    struct cr_peer_record *record = &peers->items[peer];
    if (record->state == CR_PEER_SUSPECTED) set_alive(peers, record);
    if (record->state == CR_PEER_ALIVE) cr_detector_heard(&record->detector, now_us);
}

/* However large the committee is, two nodes soon notice that a member is silent. */
static bool are_neighbours(const struct cr_peers *peers, uint32_t a, uint32_t b)
{
    return a < peers->count && b < peers->count &&
           ((a + 1) % peers->count == b || (b + 1) % peers->count == a);
}

uint32_t cr_peers_measured(struct cr_peers *peers, uint32_t self, uint32_t peer, uint64_t rtt_us)
{
    const uint32_t watchers = are_neighbours(peers, self, peer) ? 2 : peers->count;
    struct cr_detector *detector = &peers->items[peer].detector;
    detector->rtt_us = (uint32_t)cr_min(rtt_us, UINT32_MAX);
    detector->heartbeat_us = cr_detector_heartbeat_us(detector->rtt_us, watchers);
    return detector->heartbeat_us;
}

/* ---- time ---- */

static bool is_watched(const struct cr_peer_record *record)
{
    return record->state != CR_PEER_UNKNOWN && record->suspected_us == 0;
}

void cr_peers_own_delay(struct cr_peers *peers, uint64_t late_us)
{
    for (uint32_t peer = 0; peer < peers->count; peer++) {
        struct cr_peer_record *record = &peers->items[peer];
        if (record->state == CR_PEER_ALIVE) record->detector.heard_us += late_us;
        for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
            if (record->requests[c].due_us != 0) record->requests[c].due_us += late_us;
    }
}

static void run_requests(struct cr_peers *peers, uint32_t peer, enum cr_request_class class,
                         uint64_t now_us)
{
    struct cr_peer_requests *requests = &peers->items[peer].requests[class];
    if (requests->due_us != 0 && now_us >= requests->due_us)
        cr_peers_ended(peers, peer, class, requests->tag, CR_REQUEST_TIMED_OUT, now_us);
    if (now_us < cr_breaker_deadline_us(&requests->breaker)) return;
    cr_breaker_try(&requests->breaker);
    peers->changed = true;
}

void cr_peers_run(struct cr_peers *peers, uint64_t now_us)
{
    for (uint32_t peer = 0; peer < peers->count; peer++) {
        struct cr_peer_record *record = &peers->items[peer];
        for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
            run_requests(peers, peer, (enum cr_request_class)c, now_us);
        if (!is_watched(record) || now_us < cr_detector_deadline_us(&record->detector)) continue;
        if (record->state == CR_PEER_ALIVE) record->state = CR_PEER_SUSPECTED;
        record->suspected_us = now_us;
        record->suspicions_total++;
        peers->changed = true;
    }
}

uint64_t cr_peers_deadline_us(const struct cr_peers *peers)
{
    uint64_t due_us = UINT64_MAX;
    for (uint32_t peer = 0; peer < peers->count; peer++) {
        const struct cr_peer_record *record = &peers->items[peer];
        if (is_watched(record)) due_us = cr_min(due_us, cr_detector_deadline_us(&record->detector));
        for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++) {
            const struct cr_peer_requests *requests = &record->requests[c];
            if (requests->due_us != 0) due_us = cr_min(due_us, requests->due_us);
            due_us = cr_min(due_us, cr_breaker_deadline_us(&requests->breaker));
        }
    }
    return due_us;
}
