/* SPDX-License-Identifier: Apache-2.0 */
/* tlog.h: the transparency log: a Merkle tree (RFC 6962, SHA-256) with a leaf for each transaction
 * whose operations ran, in the order of execution. It only grows, so the roots of its complete
 * subtrees are enough to add leaves and to compute its root. Pure. */
#ifndef CR_LEDGER_TLOG_H
#define CR_LEDGER_TLOG_H

#include "base/base.h"

enum { CR_TLOG_ROOTS_MAX = 64, CR_TLOG_LEAF_BYTES = 1 + 8 + 4 + 8 + 32 + 1 + 32 };

struct cr_tlog {
    uint64_t size;                           /* leaves */
    struct cr_hash roots[CR_TLOG_ROOTS_MAX]; /* of the complete subtrees, the largest first */
};

/* There is one complete subtree per set bit of the size. */
static inline uint32_t cr_tlog_roots_count(uint64_t size)
{
    return (uint32_t)__builtin_popcountll(size);
}

/* Leaf: 1 u8 | commit u64 | position u32 | timestamp_ms u64 | id[32] | result u8 | results[32] */
struct cr_tlog_leaf {
    uint64_t commit_index;
    uint32_t position;
    uint64_t timestamp_ms; /* of the commit */
    struct cr_hash id;
    uint8_t result;
    struct cr_hash results; /* BLAKE3 of the results of its operations, one byte each */
};
void cr_tlog_encode(const struct cr_tlog_leaf *leaf, uint8_t out[CR_TLOG_LEAF_BYTES]);

void cr_tlog_add(struct cr_tlog *log, const uint8_t *leaf, size_t count);
struct cr_hash cr_tlog_root(const struct cr_tlog *log);

#endif
