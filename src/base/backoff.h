/* SPDX-License-Identifier: Apache-2.0 */
/* backoff.h: exponential backoff before a node retries a peer, or a client retries a node. The
 * caller stores the last pause. */
#ifndef CR_BASE_BACKOFF_H
#define CR_BASE_BACKOFF_H

#include "base/prng.h"

enum cr_backoff {
    CR_BACKOFF_DIAL = 0, /* no connection, or it was lost */
    CR_BACKOFF_USELESS,  /* an answer that was late or did not help */
    CR_BACKOFF_FORGED,   /* old commits that are not those of the chain */
    CR_BACKOFF_FAULT,    /* any other input that no correct peer sends */
    CR_BACKOFF_DELIVERY, /* of a client: the node gave no final result for a transaction */
    CR_BACKOFF_BREAKER,  /* a circuit breaker has opened */
    CR_BACKOFFS,
};

/* First pauses that are also used elsewhere. */
enum {
    CR_BACKOFF_USELESS_US = 50 * 1000,
    CR_BACKOFF_FAULT_US = 1000 * 1000,
};

/* Returns the next pause. `last_us`: the previous pause, or 0 to start over. `well_us`: how long
 * the peer has since been connected (DIAL) or free of faults (FAULT, BREAKER). DIAL and BREAKER add
 * jitter, so that nodes do not retry in step; the other kinds need no `prng`. */
uint64_t cr_backoff_next(enum cr_backoff kind, uint64_t last_us, uint64_t well_us,
                         struct cr_prng *prng);

#endif
