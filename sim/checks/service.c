/* SPDX-License-Identifier: Apache-2.0 */
/* service.c: pauses of commits and the latency of transactions during faults. */
#include "checks/service.h"

#include <inttypes.h>

#include "cluster.h"

enum {
    PAUSE_US_MAX = 500 * 1000,
    PAUSE_US_MAX_WAN = 2000 * 1000,
    LATENCY_US_MAX = 1000 * 1000,
    LATENCY_SYNCS =
        6, /* are added: three for the vertex before, three for that of the transaction */
    SYNC_US_SERVED = 40 * 1000, /* up to here a slow disk is no excuse for `lagging` */
};

void cr_sim_service_init(struct cr_sim_service *service, const struct cr_sim *sim)
{
    *service = (struct cr_sim_service){.failing = sim->liars};
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (entry->fault == CR_FAULT_DISK) continue;
        service->failing |= entry->fault == CR_FAULT_BRIDGE ? entry->group : 1u << entry->node;
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++)
        service->committed_us[i] = service->unready_us[i] = sim->now_us;
}

static bool reaches_quorum(const struct cr_sim *sim, const struct cr_sim_node *node)
{
    struct cr_authors reached = {0};
    cr_authors_add(&reached, node->self);
    for (uint32_t peer = 0; peer < sim->nodes_count; peer++) {
        if (node->peers_up[peer] && !sim->network.links[node->self][peer].cut)
            cr_authors_add(&reached, peer);
    }
    return cr_committee_stake_of(&sim->committee, &reached) >= sim->committee.quorum;
}

static bool is_ready(const struct cr_sim *sim, const struct cr_sim_node *node)
{
    const struct cr_core_stats *stats = &node->stats;
    if (!node->alive || node->paused || cr_sim_byz_is_liar(sim, node->self)) return false;
    if (stats->lagging && node->faults.sync_extra_us > SYNC_US_SERVED) return false;
    return !stats->syncing && !stats->probe.open && reaches_quorum(sim, node);
}

static void check_pause(struct cr_sim_service *service, const struct cr_sim *sim, uint32_t node)
{
    if (sim->nodes[node].commit_index > service->commit_index[node]) {
        service->commit_index[node] = sim->nodes[node].commit_index;
        service->committed_us[node] = sim->now_us;
    }
    if (sim->now_us - service->committed_us[node] < PAUSE_US_MAX) return;
    cr_run_fail("PAUSE: node %" PRIu32 " has made no commit for %d ms", node, PAUSE_US_MAX / 1000);
}

static void check_latency(const struct cr_sim_service *service, const struct cr_sim *sim,
                          uint32_t number)
{
    const struct cr_client_tx *tx = &sim->clients.txs[number];
    if (tx->final || !tx->taken || sim->nodes[tx->node].incarnation != tx->incarnation) return;
    const uint64_t most_us =
        LATENCY_US_MAX + LATENCY_SYNCS * sim->nodes[tx->node].faults.sync_extra_us;
    if (sim->now_us < cr_max(tx->submit_us, service->unready_us[tx->node]) + most_us) return;
    cr_run_fail("LATENCY: node %" PRIu32 " is ready, and its transaction %" PRIu32
                " is not final after %" PRIu64 " ms",
                tx->node, number, most_us / 1000);
}

void cr_sim_service_check(struct cr_sim_service *service, const struct cr_sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (!is_ready(sim, &sim->nodes[i])) service->unready_us[i] = sim->now_us;
        if (!(service->failing >> i & 1)) check_pause(service, sim, i);
    }
    for (uint32_t i = 0; i < sim->clients.txs_count; i++)
        check_latency(service, sim, i);
}

void cr_sim_service_on_commit(struct cr_sim_node *node)
{
    struct cr_sim *sim = node->sim;
    const bool is_wan = sim->plan.setup.network_kind == CR_NETWORK_REGIONS;
    const uint64_t pause_us = node->committed_us > 0 ? sim->now_us - node->committed_us : 0;
    node->committed_us = sim->now_us;
    sim->check.pause_us = cr_max(sim->check.pause_us, pause_us);
    if (pause_us < (is_wan ? PAUSE_US_MAX_WAN : PAUSE_US_MAX)) return;
    cr_run_fail("PAUSE: node %" PRIu32 " has made no commit for %" PRIu64 " ms", node->self,
                pause_us / 1000);
}
