/* SPDX-License-Identifier: Apache-2.0 */
/* clocks.h: a local estimate of each validator's clock skew. The agreed time is a median and
 * tolerates a wrong clock, but certificates, logs and operators need correct clocks. */
#ifndef CR_PEER_CLOCKS_H
#define CR_PEER_CLOCKS_H

#include "base/authors.h"

enum { CR_CLOCK_WRONG_MS = 500 }; /* a healthy clock and a wide network stay well below */

/* Converts `ahead_ms` from offsets against our clock to offsets against the stake-weighted median
 * clock. Only validators in `known` count; that includes this node, with offset 0. */
void cr_clocks_compare(const struct cr_authors *known, const uint64_t *stake, int64_t *ahead_ms,
                       uint32_t count);

#endif
