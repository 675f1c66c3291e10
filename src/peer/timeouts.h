/* SPDX-License-Identifier: Apache-2.0 */
/* timeouts.h: how long to wait for an answer, from the times of earlier ones (docs/spec/peers.md):
 * 1.5 times their P99, and as in RFC 6298 while there are few. */
#ifndef CR_PEER_TIMEOUTS_H
#define CR_PEER_TIMEOUTS_H

#include "base/base.h"

enum { CR_ANSWER_BUCKETS = 240 }; /* eight for each power of two of a 32-bit number */

/* Zeroed, it knows nothing. */
struct cr_answer_times {
    uint32_t timeout_us; /* the result, for the caller to bound; 0: there is no sample */
    uint32_t smoothed_us, variation_us;
    uint32_t backoff_us; /* the least result after a timeout; answers lower it slowly */
    uint32_t count;      /* in the buckets */
    uint16_t buckets[CR_ANSWER_BUCKETS];
};

void cr_answer_times_add(struct cr_answer_times *times, uint64_t took_us);
/* Counts as an answer after twice the time, and the next request waits at least that long. A
 * timeout that learned from answers alone could never grow beyond itself. */
void cr_answer_times_add_timeout(struct cr_answer_times *times, uint64_t waited_us);

#endif
