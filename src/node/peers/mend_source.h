/* SPDX-License-Identifier: Apache-2.0 */
/* mend_source.h: the peers of store/state/mend.h. The thread that has met the damage waits, while
 * the main loop sends its request and hands over the answers. */
#ifndef CR_NODE_PEERS_MEND_SOURCE_H
#define CR_NODE_PEERS_MEND_SOURCE_H

#include "wire/state_message.h"

struct cr_node;
struct cr_mend_source;

/* The node's state uses it until it is stopped. NULL: out of memory. */
struct cr_mend_source *cr_mend_source_start(const struct cr_node *node);
void cr_mend_source_stop(struct cr_mend_source *source); /* NULL is allowed */

/* ---- main loop. NULL is allowed ---- */

void cr_mend_source_send(struct cr_mend_source *source); /* in each turn */
/* False: this node has not asked for it. */
bool cr_mend_source_take(struct cr_mend_source *source, uint32_t peer,
                         const struct cr_state_message *answer);

#endif
