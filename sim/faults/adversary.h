/* SPDX-License-Identifier: Apache-2.0 */
/* adversary.h: liars that act together. One adversary has the keys of all liars, sees every vertex
 * that a correct node has sent, and chooses what each node gets from the liars, and when.
 *
 * A plan entry `collude` is one move against its group, repeated while the entry lasts. A seed
 * combines moves, so a campaign of seeds is a search, and shrinking leaves the moves that matter.
 */
#ifndef CR_SIM_ADVERSARY_H
#define CR_SIM_ADVERSARY_H

#include "body.h"
#include "plan.h"

struct cr_sim;
struct cr_sim_node;

/* The value of an entry. */
enum cr_move {
    CR_MOVE_HIDE = 0, /* the processes of the liars send the group none of their vertices */
    CR_MOVE_PRIVATE,  /* each node of the group gets chains of its own, which vote and decide */
    CR_MOVE_CHAINS,   /* a chain of one liar, each of whose vertices builds on another chain */
    CR_MOVE_TREE,     /* copies that build on each other's copies: a fork bomb */
    CR_MOVE_CROWD,    /* several copies of each recent slot */
    CR_MOVE_INVENT,   /* vertices whose references name nothing */
    CR_MOVE_LISTS,    /* proofs, two lists, echoes and readies, each for some nodes only */
    CR_MOVE_SINGLES,  /* private chains, which their barred authors broadcast in the same way */
    CR_MOVE_NONSENSE, /* proofs and votes that are false, malformed or of another epoch */
    CR_MOVE_LARGE,    /* large vertices for some nodes (large.h), whatever the group is */
    CR_MOVES,
};

struct cr_forged {
    struct cr_ref ref;
    uint64_t epoch;
    struct cr_frame *frame;
};

/* The last round of large vertices. */
struct cr_large_chains {
    uint64_t epoch;
    uint32_t round;                  /* 0: none */
    uint32_t requested;              /* the round of the last request */
    uint32_t tips[CR_SIM_NODES_MAX]; /* by liar: places in `forged` */
};

struct cr_adversary {
    struct cr_forged *forged; /* all vertices that it has signed, oldest first */
    uint32_t forged_count, forged_max;
    uint64_t served_us;      /* when a liar has last answered with a forged vertex */
    struct cr_map by_digest; /* -> place in `forged` */
    struct cr_map private;   /* node and slot, hashed -> the copy that was made for this node */
    struct {
        uint32_t first, end;    /* places in `forged` */
    } listed[CR_SIM_NODES_MAX]; /* by victim: the copies of its last lists */
    struct cr_large_chains large;
};

/* Adds the moves of a seed to a plan. Afterwards the liars mostly fall silent for ever. */
void cr_adversary_plan(struct cr_plan *plan);
/* Makes the move of an entry, for the `times`-th time. Returns when to make it again. */
uint64_t cr_adversary_move(struct cr_sim *sim, const struct cr_plan_entry *entry, uint32_t times);
/* Whether the processes of the liars keep their own vertices from `peer`. */
bool cr_adversary_hides(const struct cr_sim *sim, uint32_t peer);
/* Answers the request of `peer`, if it is for a forged vertex. */
void cr_adversary_serve(struct cr_sim_node *liar, uint32_t peer, const struct cr_ref *ref);

#endif
