/* SPDX-License-Identifier: Apache-2.0 */
/* subtree.h: parts of the state tree as they travel in a state sync (docs/spec/messages.md), and
 * their check against a digest that the receiver already trusts.
 *
 *   path     divide u8 | depth u8 | `depth` bits of a key, filled up with zeros to whole bytes
 *   subtree  count u8 (0 to 16) | count x {key[32] | bytes u16 | entry}, ascending by key
 *            or 255 u8 | 8 x digest[32], of the subtrees three levels below
 *
 * Pure. */
#ifndef CR_LEDGER_TREE_SUBTREE_H
#define CR_LEDGER_TREE_SUBTREE_H

#include "ledger/entry.h"
#include "ledger/state_proof.h"

enum {
    CR_SUBTREE_ENTRIES_MAX = 16,
    CR_SUBTREE_LEVELS = 3,
    CR_SUBTREE_PARTS = 1 << CR_SUBTREE_LEVELS,
    CR_SUBTREE_DIVIDED = 255,
    CR_SUBTREE_PATH_BYTES_MAX = 2 + CR_HASH_BYTES,
    CR_SUBTREE_BYTES_MAX = 1 + CR_SUBTREE_ENTRIES_MAX * (CR_HASH_BYTES + 2 + CR_ENTRY_BYTES_MAX),
};

/* Names the subtree of all entries whose keys begin with `depth` bits of `key`. */
struct cr_subtree_path {
    struct cr_hash key; /* the other bits are 0 */
    uint8_t depth;
    bool
        divide; /* the receiver has entries there too, so digests may spare it most of the others */
};

struct cr_subtree_path cr_subtree_half(struct cr_subtree_path path, uint32_t right);
bool cr_subtree_has(const struct cr_subtree_path *path, const struct cr_hash *key);
void cr_subtree_path_write(struct cr_writer *writer, const struct cr_subtree_path *path);
CR_MUST_CHECK bool cr_subtree_path_read(struct cr_reader *reader, struct cr_subtree_path *out);

/* A subtree whose digest is proven. */
struct cr_subtree_ref {
    struct cr_subtree_path path;
    struct cr_hash digest;
};

/* Either all entries of a subtree, or parts that together cover it. */
struct cr_subtree {
    uint32_t entries_count, parts_count;
    struct cr_hash keys[CR_SUBTREE_ENTRIES_MAX], leaves[CR_SUBTREE_ENTRIES_MAX];
    struct cr_state_value entries[CR_SUBTREE_ENTRIES_MAX]; /* views of what was read */
    struct cr_subtree_ref parts[CR_SUBTREE_PARTS];
};

/* Reads the next subtree. False: it is malformed, or not the one that `wanted` names. */
CR_MUST_CHECK bool cr_subtree_read(struct cr_reader *reader, const struct cr_subtree_ref *wanted,
                                   struct cr_subtree *out);

/* Computes digests 1 to 7 from those of the parts, 8 to 15: i has the halves 2i and 2i + 1. */
void cr_subtree_join(struct cr_hash digests[2 * CR_SUBTREE_PARTS]);

#endif
