/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/adversary.h"

#include "faults/attack.h"
#include "faults/fault_coverage.h"
#include "faults/large.h"

enum {
    MOVES_MAX = 6,     /* in a plan, beside hiding */
    FORGED_MAX = 20000 /* in a run: then only private chains go on */
};

static void (*const moves[CR_MOVES])(struct cr_attack *) = {
    [CR_MOVE_PRIVATE] = cr_attack_private, [CR_MOVE_CHAINS] = cr_attack_chains,
    [CR_MOVE_TREE] = cr_attack_tree,       [CR_MOVE_CROWD] = cr_attack_crowd,
    [CR_MOVE_INVENT] = cr_attack_invent,   [CR_MOVE_LISTS] = cr_attack_lists,
    [CR_MOVE_SINGLES] = cr_attack_singles, [CR_MOVE_NONSENSE] = cr_attack_nonsense,
};

/* ---- the plan ---- */

/* All nodes, one, all but that one, or any. */
static uint32_t draw_victims(const struct cr_plan *plan, struct cr_prng *prng, uint32_t favourite)
{
    const uint32_t correct = ((1u << plan->nodes_count) - 1) & ~plan->setup.liars;
    const uint32_t groups[] = {correct, favourite, correct & ~favourite,
                               favourite | (correct & (uint32_t)cr_prng_next(prng))};
    return groups[cr_prng_below(prng, CR_COUNT_OF(groups))];
}

static uint32_t draw_favourite(const struct cr_plan *plan, struct cr_prng *prng)
{
    for (;;) {
        const uint32_t node = 1u << cr_prng_below(prng, plan->nodes_count);
        if (!(plan->setup.liars & node)) return node;
    }
}

/* The time in which the liars act. */
struct campaign {
    uint64_t begin_us, end_us;
    uint32_t favourite; /* a correct node, as a bit */
};

/* `is_last`: it comes so late that correct nodes have no time to build on anything else. */
static void add_move(struct cr_plan *plan, struct cr_prng *prng, const struct campaign *campaign,
                     bool is_last)
{
    const uint64_t length_us = campaign->end_us - campaign->begin_us;
    const uint64_t last_us = cr_min(UINT64_C(2) * plan->setup.round_delay_us, length_us);
    const uint64_t from_us =
        campaign->end_us - 1 - cr_prng_below(prng, is_last ? last_us : length_us);
    const uint64_t early_us = cr_prng_below(prng, campaign->end_us - from_us);
    const uint64_t to_us = campaign->end_us - (cr_prng_below(prng, 2) == 0 ? early_us : 0);
    const uint32_t victims = draw_victims(plan, prng, campaign->favourite);
    const uint32_t liar = (uint32_t)__builtin_ctz(plan->setup.liars);
    struct cr_plan_entry *entry =
        cr_plan_add(plan, CR_FAULT_COLLUDE, liar, victims, from_us, to_us);
    entry->value = (uint32_t)cr_prng_below(prng, CR_MOVE_LARGE);
}

void cr_adversary_plan(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SWARM, 21);
    const uint32_t liars = plan->setup.liars, correct = ((1u << plan->nodes_count) - 1) & ~liars;
    const uint64_t half_us = plan->faults_until_us / 2;
    struct campaign campaign = {.favourite = draw_favourite(plan, &prng)};
    if (cr_prng_below(&prng, 2) == 0) campaign.begin_us = cr_prng_below(&prng, half_us);
    campaign.end_us = half_us + cr_prng_below(&prng, half_us);
    if (cr_prng_below(&prng, 4) > 0) { /* CR_MOVE_HIDE */
        cr_plan_add(plan, CR_FAULT_COLLUDE, (uint32_t)__builtin_ctz(liars), correct,
                    campaign.begin_us, campaign.end_us);
    }
    if (cr_scenario_is_large(plan->scenario)) {
        cr_plan_add(plan, CR_FAULT_COLLUDE, (uint32_t)__builtin_ctz(liars), correct,
                    campaign.begin_us, campaign.end_us)
            ->value = CR_MOVE_LARGE;
    }
    const uint64_t last_per_2 = cr_prng_below(&prng, 3); /* none, half, or all */
    const uint64_t moves_max = cr_scenario_is_large(plan->scenario) ? 1 : MOVES_MAX;
    for (uint64_t count = 1 + cr_prng_below(&prng, moves_max); count > 0; count--)
        add_move(plan, &prng, &campaign, cr_prng_below(&prng, 2) < last_per_2);
    if (cr_prng_below(&prng, 8) == 0) return;
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        if (liars >> i & 1)
            cr_plan_add(plan, CR_FAULT_MUTE, i, correct, campaign.end_us, plan->faults_until_us);
    }
}

/* ---- the run ---- */

/* The entry keeps its kind of attack. */
static void show_large(struct cr_sim *sim, const struct cr_plan_entry *entry, struct cr_prng *prng)
{
    struct cr_prng kind =
        cr_prng_stream(sim->seed, CR_PURPOSE_ADVERSARY, (uint64_t)entry->number << 32 | UINT32_MAX);
    const uint32_t correct = sim->nodes_count - (uint32_t)__builtin_popcount(sim->liars);
    const struct cr_large_attack large =
        cr_large_attack_draw(&kind, correct, sim->plan.setup.payload_bytes_max);
    cr_large_attack_run(sim, &large, prng);
}

uint64_t cr_adversary_move(struct cr_sim *sim, const struct cr_plan_entry *entry, uint32_t times)
{
    struct cr_prng prng =
        cr_prng_stream(sim->seed, CR_PURPOSE_ADVERSARY, (uint64_t)entry->number << 32 | times);
    const enum cr_move move = (enum cr_move)(entry->value % CR_MOVES);
    const uint64_t round_us = sim->plan.setup.round_delay_us;
    const bool is_steady = move == CR_MOVE_PRIVATE || move == CR_MOVE_SINGLES;
    if (move == CR_MOVE_HIDE || (!is_steady && sim->adversary.forged_count > FORGED_MAX))
        return UINT64_MAX;
    if (move == CR_MOVE_LARGE) {
        show_large(sim, entry, &prng);
        return sim->now_us + 1 + round_us / 2;
    }
    for (uint32_t node = 0; node < sim->nodes_count; node++) {
        struct cr_attack attack;
        if (!(entry->group >> node & 1) || !cr_attack_begin(&attack, sim, node, &prng)) continue;
        cr_act(CR_FAULT_COLLUDE, move);
        moves[move](&attack);
    }
    if (is_steady) return sim->now_us + 1 + round_us / 2;
    return sim->now_us + 1 + cr_prng_below(&prng, (move >= CR_MOVE_LISTS ? 20 : 200) * round_us);
}

bool cr_adversary_hides(const struct cr_sim *sim, uint32_t peer)
{
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (!sim->active[i] || entry->fault != CR_FAULT_COLLUDE) continue;
        if (entry->value != CR_MOVE_HIDE || !(entry->group >> peer & 1)) continue;
        cr_act(CR_FAULT_COLLUDE, CR_MOVE_HIDE);
        return true;
    }
    return false;
}

void cr_adversary_serve(struct cr_sim_node *liar, uint32_t peer, const struct cr_ref *ref)
{
    struct cr_sim *sim = liar->sim;
    const uint32_t place = cr_map_find(&sim->adversary.by_digest, &ref->digest);
    if (place == CR_MAP_NONE || sim->seed % 2 == 0) return;
    sim->adversary.served_us = sim->now_us;
    cr_network_send(sim, liar->self, peer, CR_STREAM_FETCH,
                    cr_frame_share(sim->adversary.forged[place].frame));
}
