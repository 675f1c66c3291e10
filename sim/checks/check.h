/* SPDX-License-Identifier: Apache-2.0 */
/* check.h: the invariants of the whole cluster, checked during the run.
 *
 *   agreement    the k-th commit, its effects digest and its state root are the same everywhere
 *   one vertex   a node sends at most one vertex for a round, in all its lives
 *   disk first   a vertex is durable at its author, with all it references, before sending; its
 *                guard is at most one round behind
 *   order        each vertex is valid, above the horizon and committed once; nodes agree on leaders
 *   dates        a write is dated at most a second early; five commits later the time is after it
 *   peers        nothing is sent to a node that is not connected
 *   forward      the commit index of a process never falls and never skips
 *   correctness  nobody sends what another one must refuse, or is blamed for what it sends
 *   bounds       everything a node keeps has a limit
 *   price        frames and vertices looked at have a limit for each round
 *   counters     a core's counters match its effects
 *   time         no commit is ahead of the clocks of all correct nodes
 *   evidence     that of a correct node contains two conflicting vertices, and accuses a liar
 *   greed        what one node costs another stays within docs/spec/bounds.md, whatever it
 *                requests, and no correct node is ever refused (served.c)
 *   doubles      the second process of a correct node signs nothing and never ends the first one;
 *                without epochs it has exited after eight seconds
 *   halt         no node halts unless more than F stake lies
 *   progress     the steps in a tenth of a second are bounded, including those of liars
 * docs/internals/simulator.md#safety has the numbered rules, and the other headers here the rest.
 */
#ifndef CR_SIM_CHECK_H
#define CR_SIM_CHECK_H

#include "node.h"

struct cr_check_commit {
    bool committed, executed;
    struct cr_hash digest;
    const struct cr_schedule_state *schedule; /* of leaders, after this commit */
    bool closing;
    uint32_t leader_round, gc_round;
    uint64_t youngest_ms; /* when the last of its transactions was sent */
    struct cr_hash effects_digest;
    uint64_t checkpoint_index;
    struct cr_hash state_root;
};

struct cr_check {
    uint64_t flooded;                /* vertices of the lies flood, repeat and orphan */
    struct cr_map ordered;           /* vertices in commits -> commit index */
    struct cr_check_commit *commits; /* by index; set by the first node that makes the commit */
    uint32_t commits_count, commits_max;
    struct {
        struct cr_map rounds;    /* epoch and round, hashed -> place in digests */
        struct cr_hash *digests; /* of the first vertex sent for it */
        uint32_t count, count_max;
    } sent[CR_SIM_NODES_MAX];
    uint64_t newest_epoch; /* of any own vertex that was sent, and its round */
    uint32_t newest_round;
    uint64_t rounds_total; /* over all epochs */
    bool far;           /* a distant leader may be suspended without a fault: see cr_check_step */
    uint64_t latest_ms; /* latest time on the clock of any correct node */
    uint64_t time_ms;   /* of the newest commit */
    uint64_t pause_us;  /* the longest between two commits of a node, in scenario `pauses` */
    uint64_t steps_until_walk;
    uint64_t steps_in_instant; /* in the current INSTANT_US of virtual time */
    uint64_t instant;
    struct cr_core_stats peak; /* greatest counters seen */
    struct cr_core_stats sum;  /* totals of all cores that have ended */
    uint64_t verdicts[CR_VERDICTS_COUNT];
    uint64_t evidence_total; /* reported by correct nodes */
    uint64_t forked_at;      /* the first commit that two correct nodes have made differently */
    uint64_t forks_total, halts_total;
    uint64_t blames_total;  /* pairs of nodes on different branches whose logs name the guilty */
    uint64_t doubles_total; /* processes that ended because they found another one with their key */
    uint64_t forged_total;  /* ranges that correct nodes have found to be forged */
};

void cr_check_step(struct cr_sim_node *node);       /* call it after each event of the node */
void cr_check_count_step(struct cr_sim_node *node); /* call it after each step of a core */
/* Fails the run if a correct node blames a correct peer. */
void cr_check_blame(const struct cr_sim_node *node, uint32_t peer);
void cr_check_clock(struct cr_sim_node *node, uint64_t wall_ms); /* before a step */
/* The node reports another process with its key. Only the double of a node may do that. */
void cr_check_twin(struct cr_sim_node *node, uint32_t round);
void cr_check_double(const struct cr_sim_node *node, uint64_t lived_us); /* it still runs */
void cr_check_wire(struct cr_sim_node *node, const struct cr_sim_body *own);
/* The vertex that a correct author has sent for a round; NULL: none. */
const struct cr_hash *cr_check_sent(const struct cr_sim *sim, uint32_t author, uint64_t epoch,
                                    uint32_t round);
void cr_check_commit(struct cr_sim_node *node, const struct cr_commit *commit,
                     const struct cr_hash *digest);
/* Checks the vertices of a commit that cr_check_commit accepted, and the leaders after it. */
void cr_check_order(struct cr_sim_node *node, const struct cr_effect *effect);
/* order.c: checks the vertices of a commit when the first node makes it. `horizon`: that of the
 * commit before. */
void cr_check_vertices(const struct cr_sim_node *node, const struct cr_effect *effect,
                       uint32_t horizon);
void cr_check_dates(const struct cr_sim_node *node, const struct cr_effect *effect);
/* Fails the run if the node sends a message to a peer that is not connected, as far as it knows. */
void cr_check_peer(const struct cr_sim_node *node, uint32_t peer);
void cr_check_executed(const struct cr_sim_executor *executor);
/* forks.c: if the plan expects forks: whether this commit is on another branch than `agreed`.
 * Otherwise false, and the caller fails the run. */
bool cr_check_forks(struct cr_sim_node *node, const struct cr_commit *commit,
                    const struct cr_check_commit *agreed, const struct cr_hash *digest);
void cr_check_halt(struct cr_sim_node *node, const char *reason);
/* A node reports two vertices of one slot. */
void cr_check_evidence(struct cr_sim_node *node, const struct cr_sim_body *a,
                       const struct cr_sim_body *b);
/* A node reports that `peer` has sent a forged range, wrong from commit `index` on. */
void cr_check_forged(struct cr_sim_node *node, uint32_t peer, uint64_t index);
void cr_check_drop(struct cr_sim_node *node, const struct cr_sim_body *body,
                   enum cr_verdict verdict);
/* Adds the statistics of a core that ends to the totals. */
void cr_check_sum(struct cr_sim_node *node);
/* Fails the run if there were too many frames or vertices for the number of rounds. */
void cr_check_price(struct cr_sim *sim);
/* Fails the run if faults of all kinds in options->canary are active at the same time. That is no
 * error of the cluster: it tests that runs can fail and that shrinking finds the cause. */
void cr_check_canary(const struct cr_sim *sim);
/* The last checks of a run, when all nodes are running and quiet. */
void cr_check_end(struct cr_sim *sim);
/* For plans in which more than F stake may lie. Whether such a run may end: the fork is noticed
 * and, if the plan expects it, proven. */
bool cr_check_is_over(struct cr_sim *sim);
/* The end of such a run: fails it if it does not have the result that the plan expects. */
void cr_check_expected(struct cr_sim *sim);

#endif
