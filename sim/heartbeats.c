/* SPDX-License-Identifier: Apache-2.0 */
#include "heartbeats.h"

#include "cluster.h"
#include "faults/operator.h"

enum {
    MOOD_US = 3 * 1000 * 1000,
    SPELL_US = 250 * 1000,
    LEVEL_US = 200 * 1000,
    RECOVERY_US = 30 * 1000 * 1000,
};

/* A node misses the heartbeats of nobody, of all, of one peer, or of any for short spells. */
static bool is_missed(const struct cr_sim_node *node, uint32_t peer)
{
    const struct cr_sim *sim = node->sim;
    if (!cr_scenario_is_suspicious(sim->plan.scenario) || sim->trusting_us != 0) return false;
    struct cr_prng mood =
        cr_prng_stream(sim->seed, CR_PURPOSE_SUSPICION, sim->now_us / MOOD_US << 8 | node->self);
    struct cr_prng spell = cr_prng_stream(cr_prng_next(&mood), peer, sim->now_us / SPELL_US);
    switch (cr_prng_below(&mood, 4)) {
    case 0: return false;
    case 1: return true;
    case 2: return cr_prng_below(&mood, sim->nodes_count) == peer;
    default: return cr_prng_below(&spell, 3) == 0;
    }
}

/* The host runs at the deadline of the detector at the latest, and then gets all heartbeats since
 * its last run. */
static void hear_peer(struct cr_sim_node *node, uint32_t peer, uint64_t now_us)
{
    struct cr_sim *sim = node->sim;
    struct cr_peers *peers = cr_host_peers(node->host);
    const struct cr_detector *detector = &peers->items[peer].detector;
    const struct cr_link *in = &sim->network.links[peer][node->self],
                         *out = &sim->network.links[node->self][peer];
    if (now_us < detector->heard_us + detector->heartbeat_us) return;
    if (in->cut || !cr_network_is_connected(sim, node->self, peer)) return;
    if (cr_twins_of(sim, peer, node->self)->paused || is_missed(node, peer)) return;
    const uint32_t heartbeat_us =
        cr_peers_measured(peers, node->self, peer,
                          (uint64_t)in->delay_us + in->extra_us + out->delay_us + out->extra_us);
    if (peers->items[peer].suspected_us != 0) cr_peers_heard(peers, peer, now_us);
    for (uint64_t us = detector->heard_us + heartbeat_us; us <= now_us; us += heartbeat_us)
        cr_peers_heard(peers, peer, us);
}

void cr_heartbeats_run(struct cr_sim_node *node)
{
    const uint64_t now_us = cr_sim_node_local_us(node);
    for (uint32_t peer = 0; peer < node->sim->nodes_count; peer++)
        if (cr_authors_has(&node->view->up, peer)) hear_peer(node, peer, now_us);
    if (node->sim->now_us - node->level_us < LEVEL_US) return;
    struct cr_core_stats stats;
    enum cr_reading readings[CR_CAUSES] = {0};
    node->level_us = node->sim->now_us;
    cr_core_stats(node->view->core, &stats);
    cr_host_update_level(node->host, &stats, readings);
}

/* A liar that goes on may keep its vertices from a node, or stay behind through its false status.
 * The node is right to say so. */
static enum cr_degraded level_at_the_end(const struct cr_sim *sim)
{
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const enum cr_fault fault = sim->plan.entries[i].fault;
        if (sim->active[i] && (fault == CR_FAULT_WITHHOLD || fault == CR_FAULT_LIE_STATUS))
            return CR_DEGRADED_IMPAIRED;
    }
    return CR_DEGRADED_NORMAL;
}

bool cr_heartbeats_have_recovered(struct cr_sim *sim)
{
    if (sim->trusting_us == 0) sim->trusting_us = sim->now_us;
    for (uint32_t i = 0; i < cr_operator_seats(sim); i++) {
        const struct cr_degraded_state *state = &sim->nodes[i].view->degraded;
        if (cr_sim_byz_is_liar(sim, i) || state->level <= level_at_the_end(sim)) continue;
        if (sim->now_us - sim->trusting_us < (uint64_t)RECOVERY_US
                                                 << state->levels[CR_DEGRADED_IMPAIRED].relapses)
            return false;
        cr_run_fail("NOT CALM: node %u stays at degraded level %u", i, state->level);
    }
    return true;
}
