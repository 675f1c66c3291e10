/* SPDX-License-Identifier: Apache-2.0 */
/* gain.h: what a strategy (faults/strategies.h) earns. The share of the liars in the leader slots
 * and in the rewards may be at most ten points above their share of the stake.
 *
 * Every validator that is allowed to lead has a slot in every round, and the order of the slots is
 * drawn by stake. So a committed slot counts with the stake of its leader: the share of the liars
 * in a commit is their chance to be its first leader. */
#ifndef CR_SIM_GAIN_H
#define CR_SIM_GAIN_H

#include "ledger/staking/service.h"
#include "wire/commit.h"

struct cr_sim;
struct cr_sim_node;

struct cr_gain {
    uint64_t commits, slots_bps; /* the sum of the liars' shares in these commits */
    uint64_t rewards, rewards_of_liars;
};

/* Shares above the liars' share of the stake in the genesis, in basis points. */
struct cr_gain_result {
    int64_t slots_bps, rewards_bps;
};

void cr_gain_on_commit(const struct cr_sim_node *node, const struct cr_commit *commit);
void cr_gain_on_service(struct cr_sim *sim, const struct cr_service *service);
struct cr_gain_result cr_gain_result(const struct cr_sim *sim);
/* At the end of a run of the scenario `gain`. */
void cr_gain_check(const struct cr_sim *sim);

#endif
