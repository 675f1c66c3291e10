/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/roll_caller.h"

#include <unistd.h>

#include "node/node_internal.h"

enum { PERIOD_US = 1000 * 1000 };

static struct cr_roll_facts gather_facts(const struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    struct cr_core_stats core;
    cr_core_stats(view->core, &core);
    struct cr_roll_facts facts = {.now_us = node->now_us,
                                  .epoch = core.epoch,
                                  .can_propose = cr_host_is_member(view),
                                  .round_delay_us = view->params.round_delay_us,
                                  .quorum_round = core.clock - 1};
    for (uint32_t seat = 0; seat < view->committee.validators_count; seat++) {
        const struct cr_peer_record *peer = &view->peers.items[seat];
        facts.last_round[seat] = core.last_round[seat];
        if (view->committee.stake[seat] == 0 || cr_authors_has(&core.barred, seat)) continue;
        if (seat != view->self && !cr_authors_has(&view->up, seat)) continue;
        cr_authors_add(&facts.connected, seat);
        if (seat == view->self)
            facts.heard_us[seat] = node->now_us;
        else if (peer->state == CR_PEER_ALIVE)
            facts.heard_us[seat] = peer->detector.heard_us;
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
