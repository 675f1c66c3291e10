/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/roll_caller.h"

#include <unistd.h>

#include "node/node_internal.h"

enum { PERIOD_US = 1000 * 1000 };

/* ---- the message LINKS ---- */

static struct cr_authors find_own_links(const struct cr_host_view *view)
{
    struct cr_authors linked = {0};
    for (uint32_t seat = 0; seat < view->committee.validators_count; seat++) {
        if (cr_authors_has(&view->up, seat) && view->peers.items[seat].state == CR_PEER_ALIVE)
            cr_authors_add(&linked, seat);
    }
    return linked;
}

static void send_links(struct cr_node *node, uint32_t peer, bool wants_answer)
{
    const struct cr_links_message message = {.wants_answer = wants_answer,
                                             .known_protocol = node->signaller.config.newest,
                                             .linked = find_own_links(node->view)};
    uint8_t frame[CR_LINKS_BYTES];
    cr_links_message_encode(&message, frame);
    cr_node_send_frame(node, peer, frame, sizeof frame);
}

/* An older peer would count the message against this node. */
static bool owes_links(const struct cr_node *node, uint32_t peer)
{
    struct cr_net_peer_stats link;
    if (!cr_authors_has(&node->view->up, peer) || node->roll_caller.peers[peer].has_answered)
        return false;
    cr_net_peer_stats(node->net, peer, &link);
    return link.version >= CR_PEER_HAVE;
}

void cr_roll_caller_ask_peers(struct cr_node *node)
{
    for (uint32_t seat = 0; seat < node->view->committee.validators_count; seat++) {
        struct cr_roll_peer *peer = &node->roll_caller.peers[seat];
        if (node->now_us < peer->ask_us || !owes_links(node, seat)) continue;
        peer->ask_us = node->now_us + PERIOD_US;
        send_links(node, seat, true);
    }
}

void cr_roll_caller_take_links(void *context, uint32_t peer, const struct cr_links_message *message)
{
    struct cr_node *node = context;
    node->roll_caller.peers[peer] = (struct cr_roll_peer){
        .known_protocol = message->known_protocol, .has_answered = true, .linked = message->linked};
    if (message->wants_answer) send_links(node, peer, false);
}

static void renew_links(struct cr_node *node)
{
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        struct cr_roll_peer *peer = &node->roll_caller.peers[seat];
        *peer = (struct cr_roll_peer){.known_protocol = peer->known_protocol};
    }
    cr_roll_caller_ask_peers(node);
}

/* ---- roll calls ---- */

static struct cr_roll_facts gather_facts(const struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    const struct cr_authors own_links = find_own_links(view);
    struct cr_core_stats core;
    cr_core_stats(view->core, &core);
    struct cr_roll_facts facts = {.now_us = node->now_us,
                                  .epoch = core.epoch,
                                  .can_propose = cr_host_is_member(view),
                                  .round_delay_us = view->params.round_delay_us,
                                  .quorum_round = core.clock - 1};
    for (uint32_t seat = 0; seat < view->committee.validators_count; seat++) {
        const struct cr_peer_record *peer = &view->peers.items[seat];
        const struct cr_roll_peer *told = &node->roll_caller.peers[seat];
        facts.last_round[seat] = core.last_round[seat];
        if (view->committee.stake[seat] == 0 || cr_authors_has(&core.barred, seat)) continue;
        if (seat != view->self && !cr_authors_has(&view->up, seat)) continue;
        cr_authors_add(&facts.connected, seat);
        if (seat == view->self) {
            facts.heard_us[seat] = node->now_us;
            facts.unlinked[seat] = cr_authors_without(view->committee.members, &own_links);
        } else if (peer->state == CR_PEER_ALIVE && !owes_links(node, seat)) {
            facts.heard_us[seat] = peer->detector.heard_us;
            if (told->has_answered)
                facts.unlinked[seat] = cr_authors_without(view->committee.members, &told->linked);
        }
    }
    return facts;
}

static bool take_request(struct cr_roll_caller *caller, uint64_t now_us)
{
    return atomic_load_explicit(&caller->is_wanted, memory_order_relaxed) &&
           now_us - caller->call.began_us >= PERIOD_US &&
           atomic_exchange_explicit(&caller->is_wanted, false, memory_order_relaxed);
}

void cr_roll_caller_turn(struct cr_node *node)
{
    struct cr_roll_caller *caller = &node->roll_caller;
    if (!caller->is_open && !take_request(caller, node->now_us)) return;
    if (!caller->is_open) renew_links(node);
    const struct cr_roll_facts facts = gather_facts(node);
    if (!caller->is_open) caller->call = cr_roll_call_begin(&facts);
    caller->is_open = !cr_roll_call_step(&caller->call, &facts);
    caller->wants_round = caller->is_open && facts.can_propose &&
                          facts.last_round[node->view->self] < caller->call.round;
    if (caller->is_open) return;
    pthread_mutex_lock(&node->status_lock);
    caller->ended = caller->call;
    pthread_mutex_unlock(&node->status_lock);
    cr_api_announce(node->api, CR_NEWS_ROLL_CALL);
}

bool cr_roll_caller_find(void *context, uint64_t since_us, struct cr_roll_call *out)
{
    struct cr_node *node = context;
    pthread_mutex_lock(&node->status_lock);
    const bool is_found = node->roll_caller.ended.began_us >= since_us;
    if (is_found) *out = node->roll_caller.ended;
    pthread_mutex_unlock(&node->status_lock);
    if (is_found) return true;
    atomic_store_explicit(&node->roll_caller.is_wanted, true, memory_order_relaxed);
    (void)!write(node->wake_fd, &(uint64_t){1}, sizeof(uint64_t));
    return false;
}
