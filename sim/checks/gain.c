/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/gain.h"

#include <inttypes.h>

#include "cluster.h"
#include "faults/strategies.h"
#include "ledger/staking/amounts.h"

enum { GAIN_BPS_MAX = 1000 };

static bool is_measured(const struct cr_sim *sim)
{
    return cr_scenario_is_gain(sim->plan.scenario) && sim->now_us < sim->plan.faults_until_us;
}

static uint64_t share_bps(uint64_t part, uint64_t all)
{
    return all > 0 ? (uint64_t)((cr_u128)part * CR_BPS_ALL / all) : 0;
}

void cr_gain_on_commit(const struct cr_sim_node *node, const struct cr_commit *commit)
{
    struct cr_sim *sim = node->sim;
    uint64_t liars = 0, all = 0;
    if (!is_measured(sim)) return;
    for (uint32_t i = 0; i < commit->leaders_count; i++) {
        const uint32_t seat = commit->leaders[i].author;
        all += node->view->committee.stake[seat];
        if (cr_sim_byz_is_liar(sim, seat)) liars += node->view->committee.stake[seat];
    }
    sim->gain.commits++;
    sim->gain.slots_bps += share_bps(liars, all);
}

void cr_gain_on_service(struct cr_sim *sim, const struct cr_service *service)
{
    for (uint32_t seat = 0; is_measured(sim) && seat < service->count; seat++) {
        const uint64_t reward = cr_service_reward(&service->seats[seat]);
        sim->gain.rewards += reward;
        if (cr_sim_byz_is_liar(sim, seat)) sim->gain.rewards_of_liars += reward;
    }
}

struct cr_gain_result cr_gain_result(const struct cr_sim *sim)
{
    const struct cr_gain *gain = &sim->gain;
    uint64_t stake = 0;
    for (uint32_t seat = 0; seat < sim->nodes_count; seat++)
        if (cr_sim_byz_is_liar(sim, seat)) stake += sim->committee.stake[seat];
    const int64_t due_bps = (int64_t)share_bps(stake, sim->committee.total);
    return (struct cr_gain_result){
        .slots_bps = (int64_t)(gain->slots_bps / cr_max(gain->commits, 1)) - due_bps,
        .rewards_bps = (int64_t)share_bps(gain->rewards_of_liars, gain->rewards) - due_bps};
}

void cr_gain_check(const struct cr_sim *sim)
{
    const struct cr_gain_result gain = cr_gain_result(sim);
    if (gain.slots_bps <= GAIN_BPS_MAX && gain.rewards_bps <= GAIN_BPS_MAX) return;
    cr_run_fail("GAIN: strategy %s gets %+.1f points of the leader slots, %+.1f of the rewards",
                cr_strategy_name(cr_strategy_of(sim->seed)), (double)gain.slots_bps / 100,
                (double)gain.rewards_bps / 100);
}
