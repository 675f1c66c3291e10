/* SPDX-License-Identifier: Apache-2.0 */
/* peers.h: what this node knows about each validator, in every epoch and whether it is connected or
 * not: when to dial it again, what it has cost, and what it has sent that it should not have. The
 * main loop owns the table; the host and the network share it. Local. */
#ifndef CR_PEER_PEERS_H
#define CR_PEER_PEERS_H

#include "base/prng.h"
#include "peer/budget.h"
#include "peer/peer_score.h"

struct cr_peer_record {
    uint64_t up_us;          /* when the connection came up; 0: there is none */
    uint64_t dial_us;        /* earliest time to dial the peer */
    uint64_t dial_pause_us;  /* the last pause between two attempts; 0: none */
    struct cr_budget budget; /* its messages, its useless vertices, and our responses */
    struct cr_peer_score score;
};

/* A zeroed table is the initial state. */
struct cr_peers {
    struct cr_peer_record items[CR_VALIDATORS_MAX];
};

/* The connection has ended, or none came up: decides when to dial again. `silent`: the peer has not
 * answered at all. */
void cr_peer_plan_dial(struct cr_peer_record *peer, bool silent, struct cr_prng *prng,
                       uint64_t now_us);

#endif
