/* SPDX-License-Identifier: Apache-2.0 */
/* copies.h: what the rules for copies promise (docs/spec/copies.md), over all correct nodes and all
 * their lives: at most n copies of a slot are accepted, and each step of a broadcast is said
 * once. No correct node sends a BAR to an older program. */
#ifndef CR_SIM_COPIES_H
#define CR_SIM_COPIES_H

#include "body.h"

struct cr_sim_node;

struct cr_copies_check {
    struct cr_map accepted; /* vertices of liars */
    struct cr_map slots;    /* epoch, round and author, hashed -> copies */
    struct cr_map votes;    /* voter, broadcast and step, hashed -> the beginning of its hash */
    uint32_t most;          /* copies of one slot */
};

/* The node writes a vertex to its log. */
void cr_copies_check_stored(struct cr_sim_node *node, const struct cr_sim_body *body);
/* The node sends a message BAR. */
void cr_copies_check_frame(struct cr_sim_node *node, uint32_t peer, const uint8_t *frame,
                           size_t count);

#endif
