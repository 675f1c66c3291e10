/* SPDX-License-Identifier: Apache-2.0 */
/* heights.h: the heights that nodes have recently shown, so that a signer need not ask for the
 * status (docs/spec/answers.md#recent-heights). */
#ifndef CR_CLIENT_HEIGHTS_H
#define CR_CLIENT_HEIGHTS_H

#include "client/pool.h"

/* Takes note of an attempt that its node has answered. */
void cr_heights_note(const struct cr_attempt *attempt, uint64_t epoch, bool is_stale);
/* A height that enough nodes confirm, in an epoch that allows CR_TTL_PRESET. 0: there is none, or
 * the pool has no context. */
uint64_t cr_heights_recall(const struct cr_pool *pool, uint64_t now_us);

#endif
