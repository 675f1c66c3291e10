/* SPDX-License-Identifier: Apache-2.0 */
/* copies.h: a flood of copies by validators that act together (docs/spec/copies.md). */
#ifndef CR_BYZ_COPIES_H
#define CR_BYZ_COPIES_H

#include "wire/vertex.h"

struct cr_node;

/* Call it for each header that arrives. The first of each round is the model for its copies. */
void cr_flood_watch(const struct cr_header *header);
/* Call it in each turn. It floods once, as soon as the file `flood` is in the data folder.
 * $BYZ_ALLY is the consensus key of another liar. Each peer is shown a chain of its own, each of
 * whose vertices builds on another chain of the ally. */
void cr_flood_turn(struct cr_node *node);

#endif
