/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: a simulated cluster that a test or a bench controls, instead of a plan: it starts and
 * stops nodes and delays single frames. With hooks, disks, signatures and executors take no
 * time, so that what is left is waiting for messages, and answers to SYNC are as large as those of
 * the product. The chain has the newest protocol. One cluster at a time. */
#ifndef CR_SIM_TESTING_H
#define CR_SIM_TESTING_H

#include "cluster.h"

/* Each may be NULL. */
struct cr_sim_hooks {
    /* How much later than others on its link a frame arrives. Those behind it may overtake it. */
    uint64_t (*late_us)(struct cr_sim *sim, uint32_t from, uint32_t to, struct cr_frame *frame);
    void (*on_propose)(const struct cr_sim_node *node, const struct cr_header *header);
    void (*on_commit)(const struct cr_sim_node *node, const struct cr_effect *effect);
};

/* 0: the usual value. */
struct cr_testing_network {
    bool fast; /* the setting fast_commits */
    uint32_t round_delay_us, idle_delay_us, round_timeout_us;
    uint32_t score_window, gc_depth, round_window, epoch_rounds;
    uint32_t delay_us, jitter_us; /* of every link */
    bool wide;                    /* five regions instead, with the delays between them */
    uint32_t payload_bytes_max, txs_count;
};

/* The profiles `lan` and `wan` of a genesis. */
extern const struct cr_testing_network cr_testing_lan, cr_testing_wan;

/* No node is started yet. A test may change the result, as network.links. */
struct cr_sim *cr_testing_begin(uint32_t nodes, uint64_t seed,
                                const struct cr_testing_network *network,
                                const struct cr_sim_hooks *hooks);
void cr_testing_end(struct cr_sim *sim);
/* Starts a node, which is connected with all others at once. */
void cr_testing_start(struct cr_sim *sim, uint32_t node);
void cr_testing_start_all(struct cr_sim *sim);
/* Kills its process. */
void cr_testing_stop(struct cr_sim *sim, uint32_t node);
/* Runs until this time, while the nodes from `first` on stand still. */
void cr_testing_run_without(struct cr_sim *sim, uint32_t first, uint64_t until_us);
/* Clients send so many transactions to any nodes. */
void cr_testing_submit(struct cr_sim *sim, uint32_t count);
/* The vertex in a frame; NULL: it has none. Valid until the next call. */
const struct cr_header *cr_testing_vertex(struct cr_sim *sim, struct cr_frame *frame);

#endif
