/* SPDX-License-Identifier: Apache-2.0 */
/* byz.h: where the test program creto-byz (tests/byz) does something else than an honest node. In
 * the product these functions are empty and there is no way to make them anything else. */
#ifndef CR_NODE_BYZ_H
#define CR_NODE_BYZ_H

#include "host/host.h"

struct cr_node;

#ifdef CR_BYZANTINE
#define CR_BYZ_TWIN_EXPECTED true
/* Puts calls of its own into the table of the host. */
void cr_byz_wrap(struct cr_node *node, struct cr_host_io *io);
/* In each turn of the main loop, before what was queued is written. */
void cr_byz_turn(struct cr_node *node);
/* Changes an answer to SYNC; false: nothing is answered. */
bool cr_byz_answer(struct cr_message *range);
/* Changes an answer to STATE_GET, and returns its length; 0: nothing is answered. */
size_t cr_byz_snapshot(void *frame, size_t count);
/* Lowers the newest protocol that the node follows, to play an older program. */
uint32_t cr_byz_play_older(uint32_t newest);
#else
#define CR_BYZ_TWIN_EXPECTED false
static inline void cr_byz_wrap(struct cr_node *node, struct cr_host_io *io)
{
    (void)node;
    (void)io;
}
static inline void cr_byz_turn(struct cr_node *node)
{
    (void)node;
}
static inline bool cr_byz_answer(struct cr_message *range)
{
    (void)range;
    return true;
}
static inline size_t cr_byz_snapshot(void *frame, size_t count)
{
    (void)frame;
    return count;
}
static inline uint32_t cr_byz_play_older(uint32_t newest)
{
    return newest;
}
#endif

#endif
