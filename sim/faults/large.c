/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/large.h"

#include "faults/attack.h"
#include "faults/fault_coverage.h"

enum {
    BURST_ROUNDS_MAX = CR_GC_DEPTH - 8,
    LATE_ROUNDS = 2, /* that the victim may pass between two calls */
};

static uint32_t between(struct cr_prng *prng, uint32_t least, uint32_t most)
{
    return least + (uint32_t)cr_prng_below(prng, (uint64_t)most - least + 1);
}

/* The worst cases lie at the limits, so two thirds of all values do. */
static uint32_t draw_with_limits(struct cr_prng *prng, uint32_t least, uint32_t most)
{
    const uint32_t values[] = {least, most, between(prng, least, most)};
    return values[cr_prng_below(prng, CR_COUNT_OF(values))];
}

struct cr_large_attack cr_large_attack_draw(struct cr_prng *prng, uint32_t correct,
                                            uint32_t payload_bytes_max)
{
    struct cr_large_attack large = {.payload_bytes = payload_bytes_max};
    if (between(prng, 0, 1)) large.payload_bytes >>= between(prng, 1, 5);
    large.victims = draw_with_limits(prng, 1, correct / 2 + 1);
    if (between(prng, 0, 3) == 0) large.victims = draw_with_limits(prng, correct / 2 + 1, correct);
    large.burst_rounds = draw_with_limits(prng, 1, BURST_ROUNDS_MAX);
    if (between(prng, 0, 1)) large.moving_rounds = draw_with_limits(prng, 1, CR_GC_DEPTH);
    if (between(prng, 0, 3) == 0) large.request_rounds = draw_with_limits(prng, 1, CR_GC_DEPTH);
    large.is_apart = between(prng, 0, 3) == 0;
    large.is_chained = between(prng, 0, 3) > 0;
    large.assured = between(prng, 0, 3) > 0 ? draw_with_limits(prng, 1, correct) : 0;
    large.ignores_one = between(prng, 0, 3) == 0;
    return large;
}

struct correct_nodes {
    uint32_t count;
    uint32_t seats[CR_SIM_NODES_MAX];
};

static struct correct_nodes list_correct(const struct cr_sim *sim)
{
    struct correct_nodes correct = {0};
    for (uint32_t node = 0; node < sim->nodes_count; node++)
        if (!cr_sim_byz_is_liar(sim, node)) correct.seats[correct.count++] = node;
    return correct;
}

/* The place among the correct nodes at which the victims of the `liar`-th liar begin. */
static uint32_t first_victim(const struct cr_large_attack *large, uint32_t liar, uint32_t round)
{
    const uint32_t moves = large->moving_rounds > 0 ? round / large->moving_rounds : 0;
    return (moves + (large->is_apart ? liar : 0)) * large->victims;
}

static void send_refs(const struct cr_attack *attack, uint32_t to, const struct cr_message *message)
{
    for (uint32_t i = 0; i < attack->liars_count && message->refs_count > 0; i++)
        cr_network_send(attack->sim, attack->liars[i], to, CR_STREAM_FETCH, cr_frame_take(message));
}

/* Each correct node then has to pass on the payloads of all the others. */
static void request_round(const struct cr_attack *attack, const struct correct_nodes *correct,
                          uint32_t round)
{
    struct cr_message fetch = {.type = CR_MESSAGE_FETCH};
    for (uint32_t i = 0; i < correct->count; i++) {
        const uint32_t author = correct->seats[i];
        const struct cr_hash *sent =
            cr_check_sent(attack->sim, author, attack->committee->epoch, round);
        if (sent != NULL) fetch.refs[fetch.refs_count++] = (struct cr_ref){round, author, *sent};
    }
    for (uint32_t i = 0; i < correct->count; i++)
        send_refs(attack, correct->seats[i], &fetch);
}

/* False: correct nodes have not sent enough parents yet. */
static bool show_round(struct cr_attack *attack, const struct cr_large_attack *large,
                       const struct correct_nodes *correct, uint32_t round)
{
    struct cr_adversary *adversary = &attack->sim->adversary;
    const struct cr_large_chains before = adversary->large;
    struct cr_message have = {.type = CR_MESSAGE_HAVE};
    for (uint32_t i = 0; i < attack->liars_count; i++) {
        struct cr_forgery forgery = {
            .author = attack->liars[i], .round = round, .payload_bytes = large->payload_bytes};
        if (large->ignores_one) forgery.shunned = 1u << correct->seats[0];
        for (uint32_t k = 0; k < attack->liars_count && large->is_chained; k++) {
            if (before.round > 0 && (k == i || !large->is_apart))
                cr_forgery_build_on(&forgery, before.tips[k]);
        }
        const uint32_t forged = cr_attack_forge(attack, &forgery);
        if (forged == CR_MAP_NONE && i == 0) return false;
        adversary->large.tips[i] = forged;
        if (forged == CR_MAP_NONE) continue;
        have.refs[have.refs_count++] = adversary->forged[forged].ref;
        for (uint32_t k = 0; k < large->victims; k++) {
            const uint32_t place = (first_victim(large, i, attack->round) + k) % correct->count;
            cr_attack_send(attack, forgery.author, correct->seats[place], forged);
        }
    }
    for (uint32_t i = 0; i < large->assured; i++)
        send_refs(attack, correct->seats[i], &have);
    adversary->large.round = round;
    return true;
}

void cr_large_attack_run(struct cr_sim *sim, const struct cr_large_attack *large,
                         struct cr_prng *prng)
{
    struct cr_large_chains *chains = &sim->adversary.large;
    const struct correct_nodes correct = list_correct(sim);
    CR_ASSERT(correct.count > 0);
    const uint32_t victim = correct.seats[first_victim(large, 0, chains->round) % correct.count];
    struct cr_attack attack;
    if (!cr_attack_begin(&attack, sim, victim, prng)) return;
    if (chains->epoch != attack.committee->epoch)
        *chains = (struct cr_large_chains){.epoch = attack.committee->epoch};
    if (large->request_rounds > 0 && attack.round > chains->requested + large->request_rounds) {
        chains->requested = attack.round - 1;
        request_round(&attack, &correct, attack.round - 2);
    }
    if (attack.round < chains->round + large->burst_rounds) return;
    cr_act(CR_FAULT_COLLUDE, CR_MOVE_LARGE);
    const uint32_t rounds = large->burst_rounds + (chains->round > 0 ? LATE_ROUNDS : 0);
    const uint32_t lowest = cr_max32(chains->round, attack.victim->stats.gc_round) + 1;
    uint32_t round = attack.round >= lowest + rounds ? attack.round + 1 - rounds : lowest;
    while (round <= attack.round && show_round(&attack, large, &correct, round))
        round++;
}
