/* SPDX-License-Identifier: Apache-2.0 */
#include "api/shares.h"

#include "os/machine.h"

enum {
    /* Up to this size a body always has room, so that large batches never keep a payment out. */
    SMALL_BYTES = 64 * 1024,
    /* The last quarter is for clients that hold no more than this. */
    MODEST_BYTES = 2 * 1024 * 1024,
};

static size_t counted(size_t bytes)
{
    return bytes > SMALL_BYTES ? bytes : 0;
}

static _Atomic size_t *share_of(struct cr_shares *shares, uint32_t client)
{
    return &shares->of_client[client % CR_COUNT_OF(shares->of_client)];
}

bool cr_shares_grow(struct cr_shares *shares, uint32_t client, bool submits, size_t old,
                    size_t bytes)
{
    const size_t more = counted(bytes) - counted(old);
    const size_t own = atomic_fetch_add(share_of(shares, client), more) + more;
    const size_t all = atomic_fetch_add(&shares->bytes, more) + more;
    /* Readers cannot keep submissions out. */
    const size_t max = cr_machine_fit(CR_BODIES_BYTES_MAX) / (submits ? 1u : 2u);
    if (more == 0 || all <= (own <= MODEST_BYTES ? max : max - max / 4)) return true;
    atomic_fetch_sub(share_of(shares, client), more);
    atomic_fetch_sub(&shares->bytes, more);
    return false;
}

void cr_shares_release(struct cr_shares *shares, uint32_t client, size_t bytes)
{
    atomic_fetch_sub(share_of(shares, client), counted(bytes));
    atomic_fetch_sub(&shares->bytes, counted(bytes));
}
