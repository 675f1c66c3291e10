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
/* False: it is of another kind. */
bool cr_tlog_decode(const uint8_t bytes[CR_TLOG_LEAF_BYTES], struct cr_tlog_leaf *out);

struct cr_hash cr_tlog_hash_leaf(const uint8_t *leaf, size_t count);
struct cr_hash cr_tlog_hash_node(const struct cr_hash *left, const struct cr_hash *right);

/* Adds the hash of a leaf. completed[h] becomes the root of the subtree of height h that ends with
 * it; returns how many there are. */
uint32_t cr_tlog_push(struct cr_tlog *log, struct cr_hash leaf,
                      struct cr_hash completed[CR_TLOG_ROOTS_MAX]);
void cr_tlog_add(struct cr_tlog *log, const uint8_t *leaf, size_t count);
struct cr_hash cr_tlog_root(const struct cr_tlog *log);

/* The *tip* of a leaf is the root of the largest complete subtree that ends with it. */
enum { CR_TLOG_MANY = 128 };
/* Adds 1 to CR_TLOG_MANY leaves of CR_TLOG_LEAF_BYTES, hashed side by side. Tells their tips. */
void cr_tlog_add_many(struct cr_tlog *log, const uint8_t *leaves, uint32_t count,
                      struct cr_hash *tips);
/* Adds a leaf whose tip is known. That needs no hash. */
void cr_tlog_add_tip(struct cr_tlog *log, const struct cr_hash *tip);

/* ---- proofs ---- */

/* An inclusion path: the siblings from a leaf up. */
struct cr_tlog_path {
    uint64_t index; /* of the leaf */
    uint32_t count;
    struct cr_hash siblings[CR_TLOG_ROOTS_MAX];
};

/* Gives the root of the 2^height leaves from `index` << height on. */
struct cr_tlog_source {
    enum cr_err (*subtree)(void *context, uint32_t height, uint64_t index, struct cr_hash *out);
    void *context;
};

/* Completes the path of out->index, which is below `size`. Errors are those of the source. */
CR_MUST_CHECK enum cr_err cr_tlog_prove(const struct cr_tlog_source *source, uint64_t size,
                                        struct cr_tlog_path *out);
/* Whether the path leads from the hash of a leaf to the root of a tree of this size. */
bool cr_tlog_includes(const struct cr_hash *root, uint64_t size, struct cr_hash leaf,
                      const struct cr_tlog_path *path);
/* For a path that cr_tlog_includes accepts: the root of the tree that ends with this leaf. So it
 * also proves that the larger tree continues that one. */
struct cr_hash cr_tlog_root_at(uint64_t size, struct cr_hash leaf, const struct cr_tlog_path *path);

#endif
