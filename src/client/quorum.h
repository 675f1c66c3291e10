/* SPDX-License-Identifier: Apache-2.0 */
/* quorum.h: when a client waits for more than two thirds of the stake, which make a result current
 * (docs/spec/answers.md, Current results). */
#ifndef CR_CLIENT_QUORUM_H
#define CR_CLIENT_QUORUM_H

#include "client/call.h"

#define CR_STALE_READ_WARNING \
    "too few validators answer, so the value may be stale; 'creto context check' tests each node"
#define CR_STALE_WRITE_WARNING \
    "the outcome is definite, but too few validators report it, so other clients may not see it yet"

/* 0: the client has no context, or a narrow one. */
uint64_t cr_quorum_weight(const struct cr_pool *pool);
/* Whether calls do without a quorum for now, because an earlier call has missed it. */
bool cr_quorum_is_paused(const struct cr_client *client);
/* A call has waited for a quorum in vain, or nodes have denied it access. */
void cr_quorum_pause(struct cr_client *client);
void cr_quorum_note_reached(struct cr_client *client);

#endif
