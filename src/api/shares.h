/* SPDX-License-Identifier: Apache-2.0 */
/* shares.h: the memory that the bodies of requests share, at a node or a gateway. Any thread. */
#ifndef CR_API_SHARES_H
#define CR_API_SHARES_H

#include <stdatomic.h>

#include "base/base.h"

enum { CR_BODIES_BYTES_MAX = 128 * 1024 * 1024 }; /* sum of all bodies above 64 KiB */

/* All zero is empty. */
struct cr_shares {
    _Atomic size_t bytes;
    _Atomic size_t of_client[1024];
};

/* A body grows from `old` to `bytes`. `client` is a hash of its host and token. False: there is no
 * room, and nothing has changed. */
CR_MUST_CHECK bool cr_shares_grow(struct cr_shares *shares, uint32_t client, bool submits,
                                  size_t old, size_t bytes);
void cr_shares_release(struct cr_shares *shares, uint32_t client, size_t bytes);

#endif
