/* SPDX-License-Identifier: Apache-2.0 */
/* naive_tree.h: the top digest of a state, literally as docs/spec/state-tree.md defines it. For
 * tests. */
#ifndef CR_LEDGER_TESTING_NAIVE_TREE_H
#define CR_LEDGER_TESTING_NAIVE_TREE_H

#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"

struct naive_entry {
    struct cr_hash key, leaf;
};

static inline struct cr_hash naive_node(const struct cr_hash *a, const struct cr_hash *b, bool leaf)
{
    static const uint8_t key[CR_HASH_BYTES] = "creto/state/2";
    blake3_hasher hasher;
    struct cr_hash out;
    blake3_hasher_init_keyed(&hasher, key);
    blake3_hasher_update(&hasher, a, sizeof *a);
    blake3_hasher_update(&hasher, b, sizeof *b);
    blake3_hasher_finalize(&hasher, out.bytes, sizeof out.bytes);
    out.bytes[0] = (uint8_t)(leaf ? out.bytes[0] | 0x80 : out.bytes[0] & 0x7f);
    return out;
}

static inline struct naive_entry naive_entry(const struct cr_hash *key, const void *bytes,
                                             size_t count)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, "CSE2", 4);
    cr_hasher_add(&hasher, bytes, count);
    const struct cr_hash value = cr_hasher_end(&hasher);
    return (struct naive_entry){*key, naive_node(key, &value, true)};
}

static inline struct cr_hash naive_subtree(const struct naive_entry *entries, uint32_t count,
                                           uint32_t depth)
{
    if (count == 0) return (struct cr_hash){{0}};
    if (count == 1) return entries[0].leaf;
    uint32_t left = 0;
    while (left < count && (entries[left].key.bytes[depth / 8] & 0x80 >> depth % 8) == 0)
        left++;
    const struct cr_hash a = naive_subtree(entries, left, depth + 1);
    const struct cr_hash b = naive_subtree(entries + left, count - left, depth + 1);
    return naive_node(&a, &b, false);
}

static inline int naive_compare(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

/* Sorts the entries. */
static inline struct cr_hash naive_top(struct naive_entry *entries, uint32_t count)
{
    qsort(entries, count, sizeof entries[0], naive_compare);
    return naive_subtree(entries, count, 0);
}

#endif
