/* SPDX-License-Identifier: Apache-2.0 */
/* floods.c: the moves of the adversary that are made of vertices. */
#include "faults/attack.h"

#include "crypto/hash.h"

enum { CHAINS_MAX = 32, TREE_ROUNDS_MAX = 8, TREE_VERTICES_MAX = 256, CROWD_COPIES_MAX = 5 };

static uint32_t forged_count(const struct cr_attack *attack)
{
    return attack->sim->adversary.forged_count;
}

/* The first of up to `rounds` rounds that end with `last`, and that the victim still takes. */
static uint32_t first_round(const struct cr_attack *attack, uint32_t last, uint32_t rounds)
{
    const uint32_t lowest = attack->victim->stats.gc_round + 1;
    return last >= lowest + rounds ? last + 1 - rounds : lowest;
}

/* Limits break at large sizes, so half of all are the largest. */
static uint32_t draw_size(struct cr_attack *attack, uint32_t most)
{
    return cr_attack_draw(attack, 0, 1) ? most : cr_attack_draw(attack, 1, most);
}

/* ---- private chains ---- */

static struct cr_hash private_key(const struct cr_attack *attack, uint32_t author, uint32_t round)
{
    const uint64_t name[4] = {attack->victim->self, attack->committee->epoch, author, round};
    return cr_hash_of(name, sizeof name);
}

static uint32_t find_private(const struct cr_attack *attack, uint32_t author, uint32_t round)
{
    const struct cr_hash key = private_key(attack, author, round);
    return cr_map_find(&attack->sim->adversary.private, &key);
}

/* The victim never gets two of these for a slot. So it builds on them, and counts their votes. */
void cr_attack_private(struct cr_attack *attack)
{
    const uint32_t first = forged_count(attack), last = attack->round + 1;
    for (uint32_t round = first_round(attack, last, 4); round <= last; round++) {
        struct cr_forgery forgery = {.round = round};
        for (uint32_t i = 0; i < attack->liars_count; i++)
            cr_forgery_build_on(&forgery, find_private(attack, attack->liars[i], round - 1));
        for (uint32_t i = 0; i < attack->liars_count; i++) {
            forgery.author = attack->liars[i];
            if (find_private(attack, forgery.author, round) != CR_MAP_NONE) continue;
            const struct cr_hash key = private_key(attack, forgery.author, round);
            const uint32_t forged = cr_attack_forge(attack, &forgery);
            if (forged != CR_MAP_NONE) cr_map_put(&attack->sim->adversary.private, &key, forged);
        }
    }
    cr_attack_show(attack, first);
}

/* ---- copies that build on copies ---- */

uint32_t cr_attack_forge_chain(struct cr_attack *attack, uint32_t author, uint32_t last,
                               uint32_t rounds)
{
    uint32_t tip = CR_MAP_NONE;
    for (uint32_t round = first_round(attack, last, rounds); round <= last; round++) {
        struct cr_forgery forgery = {.author = author, .round = round};
        cr_forgery_build_on(&forgery, tip);
        tip = cr_attack_forge(attack, &forgery);
    }
    return tip;
}

void cr_attack_chains(struct cr_attack *attack)
{
    const uint32_t place = cr_attack_draw(attack, 0, attack->liars_count - 1);
    const uint32_t x = attack->liars[place], y = attack->liars[(place + 1) % attack->liars_count];
    const uint32_t chains = draw_size(attack, CHAINS_MAX), rounds = draw_size(attack, CHAINS_MAX);
    uint32_t tip = CR_MAP_NONE;
    for (uint32_t round = first_round(attack, attack->round, chains); round <= attack->round;
         round++) {
        const uint32_t first = forged_count(attack);
        struct cr_forgery forgery = {.author = y, .round = round};
        cr_forgery_build_on(&forgery, tip);
        cr_forgery_build_on(&forgery, cr_attack_forge_chain(attack, x, round - 1, rounds));
        tip = cr_attack_forge(attack, &forgery);
        cr_attack_show(attack, first);
    }
}

/* From the leaves up: each vertex builds on its own vertex of each liar in the round below. */
void cr_attack_tree(struct cr_attack *attack)
{
    const uint32_t first = forged_count(attack), branches = attack->liars_count;
    CR_ASSERT(branches > 0);
    const uint32_t lowest =
        first_round(attack, attack->round, 1 + draw_size(attack, TREE_ROUNDS_MAX));
    uint32_t level[TREE_VERTICES_MAX] = {0}, width = 1, round = attack->round;
    for (; round > lowest && width * branches <= TREE_VERTICES_MAX; round--)
        width *= branches;
    for (bool is_leaf = true; round <= attack->round; round++, width /= branches, is_leaf = false) {
        for (uint32_t i = 0; i < width; i++) {
            struct cr_forgery forgery = {.author = attack->liars[i % branches], .round = round};
            for (uint32_t branch = 0; branch < branches && !is_leaf; branch++)
                cr_forgery_build_on(&forgery, level[i * branches + branch]);
            level[i] = cr_attack_forge(attack, &forgery);
        }
    }
    cr_attack_show(attack, first);
}

/* ---- filling memory ---- */

void cr_attack_crowd(struct cr_attack *attack)
{
    const uint32_t copies = draw_size(attack, CROWD_COPIES_MAX);
    const uint32_t lowest = first_round(attack, attack->round, CR_GC_DEPTH);
    for (uint32_t i = 0; i < attack->liars_count; i++) {
        const uint32_t first = forged_count(attack);
        for (uint32_t round = lowest; round <= attack->round; round++) {
            const struct cr_forgery forgery = {.author = attack->liars[i], .round = round};
            for (uint32_t copy = 0; copy < copies; copy++)
                (void)cr_attack_forge(attack, &forgery);
        }
        cr_attack_show(attack, first);
    }
}

/* Invented parents make a vertex wait for ever. Invented old parents just above the horizon become
 * gaps, and are none at all for a node that is a little ahead. */
void cr_attack_invent(struct cr_attack *attack)
{
    const uint32_t first = forged_count(attack), rounds = draw_size(attack, CR_GC_DEPTH);
    const uint32_t last = attack->round + (cr_attack_draw(attack, 0, 1) ? rounds : 0);
    const uint32_t old_round = attack->victim->stats.gc_round + cr_attack_draw(attack, 0, 2);
    const bool is_old = old_round > 0 && cr_attack_draw(attack, 0, 1);
    struct cr_forgery forgery = {.author = cr_attack_any_liar(attack),
                                 .is_thrifty = is_old,
                                 .invented = (uint32_t)attack->committee->members.words[0],
                                 .invented_old = is_old ? old_round : 0};
    for (uint32_t round = first_round(attack, last, rounds); round <= last; round++) {
        forgery.round = round;
        if (round > old_round + 1) (void)cr_attack_forge(attack, &forgery);
    }
    cr_attack_show(attack, first);
}
