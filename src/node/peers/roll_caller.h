/* SPDX-License-Identifier: Apache-2.0 */
/* roll_caller.h: runs roll calls (peer/roll_call.h) in the main loop, for the threads of the API.
 * Each costs an idle chain two rounds, so at most one begins in a second. */
#ifndef CR_NODE_PEERS_ROLL_CALLER_H
#define CR_NODE_PEERS_ROLL_CALLER_H

#include "peer/roll_call.h"

struct cr_node;

/* Zeros are the initial state. */
struct cr_roll_caller {
    struct cr_roll_call call; /* the newest one */
    bool is_open;
    bool wants_round;          /* the core must not pause */
    _Atomic bool is_wanted;    /* relaxed: it publishes nothing */
    struct cr_roll_call ended; /* under the node's status_lock */
};

void cr_roll_caller_turn(struct cr_node *node);
/* `roll_call` of struct cr_api_backend; `context` is the node. */
bool cr_roll_caller_find(void *context, uint64_t since_us, struct cr_roll_call *out);

#endif
