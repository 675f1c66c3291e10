/* SPDX-License-Identifier: Apache-2.0 */
/* root.h: one digest over the whole state: a binary Merkle tree over the digests of the buckets.
 *
 *   bucket digest = BLAKE3("CBK1" | entries, ascending by key: key[32] | bytes u32 | bytes)
 *   inner node    = BLAKE3("CND1" | left[32] | right[32])
 *   state root    = BLAKE3("CSR1" | index u64 | commit digest[32] | effects digest[32]
 *                          | timestamp_ms u64 | txs_count u64
 *                          | epoch u64 | its beginning: index u64 | commit digest[32]
 *                          | effects digest[32] | committee[32] | timestamp_ms u64
 *                          | top node[32])
 * The top node depends on the entries only, not on their history. The state root adds the ledger
 * head (for a closing commit, with the epoch that it closes), so a new node can resume from an
 * agreed root and a copy of the entries.
 *
 * The tree stays in memory (256 KiB). Only buckets that were written to are looked at, only those
 * whose digest the state backend has dropped are hashed again, and only inner nodes above a changed
 * one. Zeroed memory is a valid initial tree, because no digest is zero.
 *
 * Hashing reads the state and writes the tree only, so another thread may do it with a snapshot
 * while the state moves on. The resulting digests are valid for the buckets that have not changed
 * since. */
#ifndef CR_LEDGER_ROOT_H
#define CR_LEDGER_ROOT_H

#include "ledger/ledger.h"

struct cr_root {
    /* Heap order: 1 is the top, children of i are 2i and 2i + 1, bucket b is CR_BUCKETS + b. */
    struct cr_hash nodes[2 * CR_BUCKETS];
    bool changed[2 * CR_BUCKETS]; /* scratch of one update */
    struct cr_bucket_set hashed;  /* by the last update: no digest was cached */
    bool complete;                /* the tree has a digest for every bucket */
};

/* Computes the digest of a bucket from its entries, ignoring the cache. */
struct cr_hash cr_root_bucket(const struct cr_state *state, uint32_t bucket);
/* Brings the tree up to date with a state; returns the top node. `written` are all buckets that
 * were written to since the last update. */
struct cr_hash cr_root_update(struct cr_root *root, const struct cr_state *state,
                              const struct cr_bucket_set *written);
/* Caches the digests of the last update in the state backend, except for buckets `touched`
 * since. */
void cr_root_cache(const struct cr_root *root, const struct cr_state *state,
                   const struct cr_bucket_set *touched);
/* The state root of `head`, whose checkpoint fields do not matter. */
struct cr_hash cr_root_seal(const struct cr_ledger_head *head, const struct cr_hash *top);

#endif
