/* SPDX-License-Identifier: Apache-2.0 */
/* roll_caller.h: runs roll calls (peer/roll_call.h) in the main loop, for the threads of the API.
 * Each costs an idle chain two rounds, so at most one begins in a second. It also exchanges the
 * message LINKS with each peer: once on a new connection, and once in each roll call. */
#ifndef CR_NODE_PEERS_ROLL_CALLER_H
#define CR_NODE_PEERS_ROLL_CALLER_H

#include "peer/roll_call.h"
#include "wire/links_message.h"

struct cr_node;

/* What a peer has told on its present connection. */
struct cr_roll_peer {
    uint32_t known_protocol; /* 0: it has not told */
    bool has_answered;       /* since the newest roll call began */
    uint64_t ask_us;         /* when to repeat the request */
    struct cr_authors linked;
};

/* Zeros are the initial state. */
struct cr_roll_caller {
    struct cr_roll_peer peers[CR_VALIDATORS_MAX];
    struct cr_roll_call call; /* the newest one */
    bool is_open;
    bool wants_round;          /* the core must not pause */
    _Atomic bool is_wanted;    /* relaxed: it publishes nothing */
    struct cr_roll_call ended; /* under the node's status_lock */
};

void cr_roll_caller_turn(struct cr_node *node);
void cr_roll_caller_ask_peers(struct cr_node *node); /* a few times a second */
/* `take_links` of struct cr_host_io; `context` is the node. */
void cr_roll_caller_take_links(void *context, uint32_t peer,
                               const struct cr_links_message *message);
/* `roll_call` of struct cr_api_backend; `context` is the node. */
bool cr_roll_caller_find(void *context, uint64_t since_us, struct cr_roll_call *out);

#endif
