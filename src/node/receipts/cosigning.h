/* SPDX-License-Identifier: Apache-2.0 */
/* cosigning.h: the thread that runs cosigner, collector and the exchange of keys. It has tree heads
 * signed when a client wants one, and now and then by itself, so that a node without a quorum still
 * gives receipts. */
#ifndef CR_NODE_RECEIPTS_COSIGNING_H
#define CR_NODE_RECEIPTS_COSIGNING_H

#include "store/cosigned.h"

struct cr_node;

/* ---- the main loop ---- */
struct cr_cosigning *cr_cosigning_start(struct cr_node *node); /* NULL: it cannot start */
void cr_cosigning_stop(struct cr_cosigning *cosigning);        /* NULL is allowed */
void cr_cosigning_turn(struct cr_cosigning *cosigning);
void cr_cosigning_take(struct cr_cosigning *cosigning, uint32_t peer, const uint8_t *frame,
                       size_t count);

/* ---- any thread; see struct cr_api_backend ---- */
struct cr_signed_head *cr_cosigning_find(struct cr_cosigning *cosigning, enum cr_tree_kind kind,
                                         uint64_t commit);
bool cr_cosigning_want(struct cr_cosigning *cosigning, enum cr_tree_kind kind,
                       const struct cr_summary *summary);
/* Whether it has not yet fetched the cosigner keys that a quorum has. */
bool cr_cosigning_lacks_keys(const struct cr_cosigning *cosigning);
/* Leaves of the transparency log, and how many of them a quorum has signed. */
void cr_cosigning_sizes(struct cr_cosigning *cosigning, uint64_t *size, uint64_t *signed_size);

#endif
