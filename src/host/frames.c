/* SPDX-License-Identifier: Apache-2.0 */
/* frames.c: checks the frames of peers and passes their messages to the core. */
#include "host/host_internal.h"
#include "wire/keys_message.h"

/* After this node was paused, a correct peer sends everything in its queues, and this node may have
 * all of it already. That must not exceed the budget for useless frames. */
#ifndef CR_BENCH_ED25519
_Static_assert((uint64_t)CR_BUDGET_USELESS_PER_S *(CR_BUDGET_BURST_MS / 1000) *
                       CR_MLDSA65_SIG_BYTES >
                   UINT64_C(2) * 16 * 1024 * 1024,
               "two full queues (net/net.h) of small vertices are within the budget");
#endif

static void on_certificate(struct cr_host *host, uint32_t peer, const struct cr_message *message)
{
    if (message->type == CR_MESSAGE_EPOCH_CERT && message->epoch_cert.votes_count > 0)
        cr_ranges_on_cert(host, peer, &message->epoch_cert);
    switch (cr_certify_receive(host->view.certify, peer, message)) {
    case CR_CERTIFY_FINE: return;
    case CR_CERTIFY_FORM: cr_host_blame(host, peer, CR_BLAME_FRAME, 1); return;
    case CR_CERTIFY_BAD: cr_host_blame(host, peer, CR_BLAME_SIGNATURE, 1); return;
    }
    CR_UNREACHABLE();
}

/* False: the peer has sent too much, and the frame is ignored. */
static bool is_within_budget(struct cr_host *host, uint32_t peer, uint64_t now_us)
{
    const struct cr_budget *budget = &host->view.peers.items[peer].budget;
    if (cr_budget_open_us(budget, CR_COST_REQUESTS, now_us) == now_us &&
        cr_budget_open_us(budget, CR_COST_USELESS, now_us) == now_us)
        return true;
    cr_host_blame(host, peer, CR_BLAME_REQUESTS, 1);
    return false;
}

/* Ranges and requests for them are not charged: the queue for answers from the log limits the
 * requests, and we accept only ranges that we have requested. Nor are certificates that we
 * have requested. */
static bool is_charged(const struct cr_host *host, uint32_t peer, const struct cr_message *message)
{
    if (message->type == CR_MESSAGE_RANGE) return host->ranges.owed[peer] == 0;
    if (message->type == CR_MESSAGE_EPOCH_CERT && message->epoch_cert.votes_count > 0)
        return !cr_certify_is_owed(host->view.certify, peer);
    return message->type != CR_MESSAGE_SYNC;
}

/* NULL: the peer has sent none on this connection. */
static void note_status(struct cr_host *host, uint32_t peer, const struct cr_status *status)
{
    struct cr_host_view *view = &host->view;
    cr_authors_remove(&view->ahead, peer);
    cr_authors_remove(&view->pruned, peer);
    cr_authors_remove(&view->recovered, peer);
    cr_authors_remove(&view->same_era, peer);
    if (status) cr_authors_add(&view->same_era, peer);
    if (!status || status->epoch <= view->epoch.number) return;
    cr_authors_add(&view->ahead, peer);
    if (status->oldest_commit > host->io.head(host->io.context)->index + 1)
        cr_authors_add(&view->pruned, peer);
}

/* A peer on the other side of a recovery neither contradicts this node nor has commits for it. */
static bool note_other_era(struct cr_host *host, uint32_t peer, uint64_t epoch)
{
    if (cr_era_start(epoch) == cr_era_start(host->view.epoch.number)) return false;
    note_status(host, peer, NULL);
    if (epoch > host->view.epoch.number) cr_authors_add(&host->view.recovered, peer);
    return true;
}

static void on_state_message(struct cr_host *host, uint32_t peer,
                             const struct cr_state_message *message, const uint8_t *frame,
                             size_t count)
{
    const struct cr_host_io *io = &host->io;
    if (message->type == CR_STATE_GET) {
        if (!io->serve_state || !io->serve_state(io->context, peer, frame, count))
            cr_host_blame(host, peer, CR_BLAME_REQUESTS, 1);
    } else if (message->what == CR_STATE_HISTORY) {
        if (!io->take_history || !io->take_history(io->context, peer, message))
            cr_host_blame(host, peer, CR_BLAME_UNASKED, 1);
    } else if (host->state_sync) {
        cr_state_sync_on_answer(host->state_sync, peer, message, cr_host_now_us(host));
    } else {
        cr_host_blame(host, peer, CR_BLAME_UNASKED, 1);
    }
}

static void on_message(struct cr_host *host, uint32_t peer, const struct cr_message *message)
{
    struct cr_event event = {.peer = peer};
    switch (message->type) {
    case CR_MESSAGE_STATUS:
        if (note_other_era(host, peer, message->status.epoch)) return;
        cr_certify_check_commit(host->view.certify, peer, message->status.commit_index,
                                &message->status.commit_digest);
        note_status(host, peer, &message->status);
        cr_bars_on_status(host, peer, message->status.epoch);
        event.kind = CR_EVENT_STATUS;
        event.status = message->status;
        cr_host_step(host, &event);
        return;
    case CR_MESSAGE_FETCH:
        event.kind = CR_EVENT_FETCH;
        event.refs = message->refs;
        event.refs_count = message->refs_count;
        cr_host_step(host, &event);
        return;
    case CR_MESSAGE_SYNC:
        if (!host->io.serve_range(host->io.context, peer, message))
            cr_host_blame(host, peer, CR_BLAME_REQUESTS, 1);
        return;
    case CR_MESSAGE_RANGE: cr_ranges_on_answer(host, peer, message); return;
    case CR_MESSAGE_PROBE:
        event.kind = CR_EVENT_PROBE;
        event.probe = message->probe;
        cr_host_step(host, &event);
        return;
    case CR_MESSAGE_EPOCH_VOTE:
    case CR_MESSAGE_EPOCH_CERT: on_certificate(host, peer, message); return;
    case CR_MESSAGE_PROBE_REPLY:
        event.kind = CR_EVENT_PROBE_REPLY;
        event.probe_reply = message->probe_reply;
        cr_host_step(host, &event);
        return;
    case CR_MESSAGE_HAVE:
    case CR_MESSAGE_VERTEX: break;
    }
    CR_UNREACHABLE();
}

/* News are bounded by the bars. The rest has a budget of its own, so that it never keeps the other
 * messages of a correct peer out. */
static void on_bar_message(struct cr_host *host, uint32_t peer, const struct cr_bar_message *bar)
{
    struct cr_budget *budget = &host->view.peers.items[peer].budget;
    const uint32_t cost = CR_VALIDATORS_MAX / host->view.committee.validators_count;
    const uint64_t now_us = cr_host_now_us(host);
    if (cr_budget_open_us(budget, CR_COST_BARS, now_us) > now_us)
        cr_host_blame(host, peer, CR_BLAME_REQUESTS, 1);
    else if (!cr_bars_on_message(host, peer, bar))
        cr_budget_charge(budget, CR_COST_BARS, cost, now_us);
}

/* It has a budget of its own, too. Nobody is blamed for more: after this node was paused, a correct
 * peer sends all that has waited, and none of it matters any more. */
static void on_have(struct cr_host *host, uint32_t peer, const struct cr_message *have)
{
    struct cr_budget *budget = &host->view.peers.items[peer].budget;
    struct cr_event event = {
        .kind = CR_EVENT_HAVE, .peer = peer, .refs = have->refs, .refs_count = have->refs_count};
    const uint64_t now_us = cr_host_now_us(host);
    if (cr_budget_open_us(budget, CR_COST_HAVES, now_us) > now_us) return;
    cr_budget_charge(budget, CR_COST_HAVES, 1, now_us);
    cr_host_step(host, &event);
}

static bool pause_peer(struct cr_host *host, uint32_t peer)
{
    cr_authors_add(&host->paused, peer);
    cr_peers_excuse(&host->view.peers, peer);
    return false;
}

bool cr_host_on_frame(struct cr_host *host, uint32_t peer, const uint8_t *bytes, size_t count)
{
    struct cr_message message;
    struct cr_state_message state;
    struct cr_bar_message bar;
    struct cr_links_message links;
    struct cr_peer_record *record = &host->view.peers.items[peer];
    const uint64_t now_us = cr_host_now_us(host);
    if (cr_blame_is_cut(&record->score, now_us))
        return true; /* it was in flight when the peer was cut off */
    if (!cr_host_is_peer(host, peer) || !is_within_budget(host, peer, now_us)) return true;
    if (cr_state_message_decode(bytes, count, &state)) {
        cr_budget_charge(&record->budget, CR_COST_REQUESTS, 1, now_us);
        on_state_message(host, peer, &state, bytes, count);
        return true;
    }
    if (host->has_no_core) return true;
    if (cr_tx_message_check(bytes, count)) {
        cr_budget_charge(&record->budget, CR_COST_REQUESTS, 1, now_us);
        cr_host_take_peer_tx(host, peer, bytes, count);
        return true;
    }
    if (cr_cosign_message_decode(bytes, count, &(struct cr_cosign_message){0}) ||
        cr_keys_message_decode(bytes, count, &(struct cr_keys_message){0})) {
        cr_budget_charge(&record->budget, CR_COST_REQUESTS, 1, now_us);
        if (host->io.take_cosignature)
            host->io.take_cosignature(host->io.context, peer, bytes, count);
        return true;
    }
    if (cr_links_message_decode(bytes, count, &links)) {
        cr_budget_charge(&record->budget, CR_COST_REQUESTS, 1, now_us);
        if (host->io.take_links) host->io.take_links(host->io.context, peer, &links);
        return true;
    }
    if (cr_bar_message_decode(bytes, count, &bar)) {
        on_bar_message(host, peer, &bar);
        return true;
    }
    if (cr_message_decode(bytes, count, &message) != CR_OK) {
        cr_host_blame(host, peer, CR_BLAME_FRAME, 1);
        return true;
    }
    if (message.type == CR_MESSAGE_HAVE) {
        if (host->io.has_room(host->io.context)) on_have(host, peer, &message);
        return true;
    }
    message.with_slices = !cr_authors_has(&host->view.older, peer);
    if (message.type != CR_MESSAGE_VERTEX) {
        if (!host->io.has_room(host->io.context)) return pause_peer(host, peer);
        if (is_charged(host, peer, &message))
            cr_budget_charge(&record->budget, CR_COST_REQUESTS, 1, now_us);
        on_message(host, peer, &message);
        return true;
    }
    switch (
        cr_host_verify_vertex(host, peer, message.vertex, message.vertex_bytes, CR_SYNC_LANES)) {
    case CR_HOST_TAKEN: return true;
    case CR_HOST_REFUSED:
        cr_budget_charge(&record->budget, CR_COST_USELESS, 1, now_us);
        return true;
    case CR_HOST_NO_ROOM: return pause_peer(host, peer);
    }
    CR_UNREACHABLE();
}

static void note_version(struct cr_host *host, uint32_t peer)
{
    const struct cr_host_io *io = &host->io;
    const uint32_t version =
        io->peer_version ? io->peer_version(io->context, peer) : CR_PEER_NEWEST;
    cr_authors_remove(&host->view.older, peer);
    cr_authors_remove(&host->sending_have, peer);
    if (version < CR_PEER_BARS) cr_authors_add(&host->view.older, peer);
    if (version >= CR_PEER_HAVE) cr_authors_add(&host->sending_have, peer);
}

void cr_host_on_peer(struct cr_host *host, uint32_t peer, bool up)
{
    struct cr_event event = {.kind = CR_EVENT_PEER, .peer = peer, .up = up};
    struct cr_authors *set = cr_host_is_peer(host, peer) ? &host->view.up : &host->view.seatless;
    if (up) {
        cr_authors_add(set, peer);
        cr_peers_connected(&host->view.peers, peer, cr_host_now_us(host));
        note_version(host, peer);
        event.sends_have = cr_authors_has(&host->sending_have, peer);
        cr_bars_on_peer(host, peer);
    } else {
        cr_authors_remove(set, peer);
        cr_peers_disconnected(&host->view.peers, peer, cr_host_now_us(host));
    }
    host->ranges.owed[peer] = 0;
    note_status(host, peer, NULL);
    if (host->state_sync)
        cr_state_sync_on_peer(host->state_sync, peer, up);
    else if (!host->has_no_core && cr_host_is_peer(host, peer))
        cr_host_step(host, &event);
}
