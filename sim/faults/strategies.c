/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/strategies.h"

enum {
    CORRECT_MIN = 3, /* else one of them would hold more than F */
    TURNS_MAX = 16,  /* of each liar; fits the plan with 10 liars */
};

enum cr_strategy cr_strategy_of(uint64_t seed)
{
    return (enum cr_strategy)(seed % CR_STRATEGIES);
}

const char *cr_strategy_name(enum cr_strategy strategy)
{
    static const char *const names[CR_STRATEGIES] = {"split",  "on-off",  "relapse",
                                                     "censor", "collude", "delay"};
    return names[strategy];
}

/* `count` of the nodes in `among`. */
static uint32_t draw_nodes(struct cr_prng *prng, uint32_t among, uint32_t count)
{
    uint32_t nodes = 0;
    while ((uint32_t)__builtin_popcount(nodes) < count)
        nodes |= among & 1u << cr_prng_below(prng, CR_SIM_NODES_MAX);
    return nodes;
}

static void add_turns(struct cr_plan *plan, uint32_t liar, uint32_t correct, struct cr_prng prng)
{
    const uint64_t turns = 2 + cr_prng_below(&prng, TURNS_MAX - 1);
    const uint64_t turn_us = plan->faults_until_us / turns;
    const uint64_t off_us = turn_us * (5 + cr_prng_below(&prng, 50)) / 100;
    for (uint64_t at_us = turn_us; at_us <= turns * turn_us; at_us += turn_us)
        cr_plan_add(plan, CR_FAULT_MUTE, liar, correct, at_us - off_us, at_us - 1)->value = 0;
}

/* All liars get the same `prng`, so they act together. */
static void add_lies(struct cr_plan *plan, uint32_t liar, uint32_t correct, struct cr_prng prng)
{
    const uint64_t until_us = plan->faults_until_us - 1; /* they do not go on after the faults */
    const uint32_t most = (uint32_t)__builtin_popcount(correct) / 2; /* F, if the liars hold F */
    const uint32_t victims = draw_nodes(&prng, correct, 1 + (uint32_t)cr_prng_below(&prng, most));
    const uint32_t way = (uint32_t)cr_prng_below(&prng, 6);
    switch (cr_strategy_of(plan->seed)) {
    case CR_STRATEGY_SPLIT: return;
    case CR_STRATEGY_ON_OFF: add_turns(plan, liar, correct, prng); return;
    case CR_STRATEGY_RELAPSE:
        cr_plan_add(plan, CR_FAULT_RELAPSE, liar, correct, 0, until_us)->value = way % 3;
        return;
    case CR_STRATEGY_COLLUDE:
        cr_plan_add(plan, CR_FAULT_WITHHOLD, liar, victims, 0, until_us)->value = way % 2;
        break;
    case CR_STRATEGY_DELAY: /* a multiple of 4 delays every round */
        cr_plan_add(plan, CR_FAULT_LAST_MOMENT, liar, victims, 0, until_us)->value =
            plan->setup.round_timeout_us / 16 * 4 * (1 + way);
        break;
    case CR_STRATEGY_CENSOR: break;
    }
    cr_plan_add(plan, CR_FAULT_CENSOR, liar, victims, 0, until_us)->value = 0;
}

void cr_strategy_plan(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SWARM, 4);
    struct cr_sim_setup *setup = &plan->setup;
    const uint32_t n = plan->nodes_count, everyone = (1u << n) - 1;
    const bool splits = cr_strategy_of(plan->seed) == CR_STRATEGY_SPLIT;
    setup->liars = draw_nodes(&prng, everyone, splits ? n - CORRECT_MIN : (n - 1) / 3);
    setup->network_kind %= 2; /* near: distance alone would give some nodes more than others */
    setup->epoch_rounds = 60 + (uint32_t)cr_prng_below(&prng, 100);
    setup->epoch_ms = setup->changes = setup->joiner = 0;
    for (uint32_t node = 0; node < n; node++)
        if (setup->liars >> node & 1) add_lies(plan, node, everyone & ~setup->liars, prng);
}

void cr_strategy_stakes(const struct cr_plan *plan, uint64_t *stakes)
{
    /* Of all correct nodes, for 100 of all liars: these hold 33, 25, 20 or 10 %. */
    static const uint64_t weights[] = {201, 201, 300, 400, 900};
    const uint64_t weight = weights[plan->seed / CR_STRATEGIES % CR_COUNT_OF(weights)];
    const uint64_t liars = (uint64_t)__builtin_popcount(plan->setup.liars);
    for (uint32_t node = 0; node < plan->nodes_count; node++) {
        const bool lies = plan->setup.liars >> node & 1;
        stakes[node] = lies ? 100 * (plan->nodes_count - liars) : weight * cr_max(liars, 1);
    }
}
