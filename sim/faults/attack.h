/* SPDX-License-Identifier: Apache-2.0 */
/* attack.h: what the moves of the adversary are made of: forging a valid vertex, and showing it. */
#ifndef CR_SIM_ATTACK_H
#define CR_SIM_ATTACK_H

#include "cluster.h"

/* One move against one correct node, in the epoch of that node. */
struct cr_attack {
    struct cr_sim *sim;
    const struct cr_sim_node *victim;
    const struct cr_committee *committee; /* of the victim */
    uint32_t liars[CR_SIM_NODES_MAX];     /* those that are members */
    uint32_t liars_count;
    uint32_t round; /* the highest for which correct nodes have sent a quorum of parents */
    struct cr_prng *prng;
};

/* A vertex that the adversary is about to sign. Forged vertices are named by their place in
 * sim->adversary.forged; CR_MAP_NONE is none. */
struct cr_forgery {
    uint32_t author, round;
    uint32_t below[CR_SIM_NODES_MAX]; /* forged vertices of other rounds to reference */
    uint32_t below_count;
    uint32_t payload_bytes; /* at most so many: copies of a client's transaction */
    bool is_thrifty;        /* it references no more correct vertices than a quorum needs */
    uint32_t shunned;       /* bit mask of correct authors that it references only if it must */
    uint32_t invented;      /* bit mask of the authors whose references name nothing */
    uint32_t invented_old;  /* round of those, if they are old parents; else 0 */
};

static inline uint32_t cr_attack_draw(struct cr_attack *attack, uint32_t least, uint32_t most)
{
    return least + (uint32_t)cr_prng_below(attack->prng, (uint64_t)most - least + 1);
}

static inline uint32_t cr_attack_any_liar(struct cr_attack *attack)
{
    return attack->liars[cr_attack_draw(attack, 0, attack->liars_count - 1)];
}

static inline void cr_forgery_build_on(struct cr_forgery *forgery, uint32_t forged)
{
    if (forged != CR_MAP_NONE) forgery->below[forgery->below_count++] = forged;
}

/* False: the victim is down, or no liar is a member of its epoch. */
bool cr_attack_begin(struct cr_attack *attack, struct cr_sim *sim, uint32_t victim,
                     struct cr_prng *prng);
/* Signs a valid vertex. CR_MAP_NONE: it would have no quorum of parents. */
uint32_t cr_attack_forge(struct cr_attack *attack, const struct cr_forgery *forgery);
/* Sends one forged vertex. */
void cr_attack_send(struct cr_attack *attack, uint32_t liar, uint32_t node, uint32_t place);
/* Sends the victim the forged vertices from place `first` on, in some order. */
void cr_attack_show(struct cr_attack *attack, uint32_t first);
void cr_attack_show_part(struct cr_attack *attack, uint32_t first, uint32_t end);

/* ---- floods.c and false_lists.c: one function for each move ---- */
void cr_attack_private(struct cr_attack *attack);
void cr_attack_chains(struct cr_attack *attack);
void cr_attack_tree(struct cr_attack *attack);
void cr_attack_crowd(struct cr_attack *attack);
void cr_attack_invent(struct cr_attack *attack);
void cr_attack_lists(struct cr_attack *attack);
void cr_attack_singles(struct cr_attack *attack);
void cr_attack_nonsense(struct cr_attack *attack);

/* floods.c: a chain of up to `rounds` vertices that ends in round `last`. Returns the last one. */
uint32_t cr_attack_forge_chain(struct cr_attack *attack, uint32_t author, uint32_t last,
                               uint32_t rounds);

#endif
