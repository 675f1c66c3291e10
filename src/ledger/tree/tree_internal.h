/* SPDX-License-Identifier: Apache-2.0 */
/* tree_internal.h: memory layout and allocation of tree nodes.
 *
 * All nodes lie in one piece of memory, in blocks of whole units. A reference encodes a node's
 * position and type: offset / 8 in the low 40 bits, and the number of entries of a group in the
 * high 8, or 0 for an inner node. Reference 0 is an empty subtree. The 16 bits between are the age
 * of a group: how many versions older it is than its parent. A reference to a child that is not
 * loaded has one of the two highest bits, and the place of the page. */
#ifndef CR_LEDGER_TREE_TREE_INTERNAL_H
#define CR_LEDGER_TREE_TREE_INTERNAL_H

#include <stdatomic.h>

#include "base/prefetch.h"
#include "crypto/hash.h"
#include "ledger/tree/subtree.h"
#include "ledger/tree/tree_save.h"

#define CR_TREE_STORED_NODE  (UINT64_C(1) << 63)
#define CR_TREE_STORED_GROUP (UINT64_C(1) << 62)

enum {
    CR_TREE_UNIT_BYTES = 56,
    CR_TREE_ALIGN = 8,
    CR_TREE_ROOT_BRANCH = CR_TREE_FANOUT - 1, /* its lists have the root: a save passes it last */
    CR_TREE_DEPTH_MAX = 8 * CR_HASH_BYTES,
    CR_TREE_PATH_MAX = CR_TREE_DEPTH_MAX / CR_TREE_LEVELS + 1, /* inner nodes on a path */
    CR_TREE_READERS_MAX = 128,                                 /* 64 workers plus other threads */
    CR_TREE_SAVER = 0,                                         /* the reader that only a save is */
    CR_TREE_AGE_MAX = UINT16_MAX,                              /* stands for any higher one, too */
    CR_TREE_AGE_SHIFT = 40,
    CR_TREE_JOBS_MAX = 4096,
    CR_TREE_LEAVES_MAX = 64,       /* hashed together */
    CR_TREE_LEAF_BYTES_MAX = 3072, /* longer entries are hashed singly: BLAKE3 splits them */
};

/* Three levels of the tree. The digests between it and its children are computed when needed: that
 * takes no longer than fetching and copying them. */
struct cr_tree_inner {
    struct cr_hash digests[CR_TREE_FANOUT]; /* of the children */
    _Atomic uint64_t page; /* its place; 0: none. A save sets it in a published node */
    uint64_t changed : 8;  /* bit c: the digest of child c must be computed */
    uint64_t loaded  : 8;  /* bit c: child c may be a loaded group, or have one below it */
    uint64_t version : 48; /* the node is mutable until this one is published */
    uint64_t children[CR_TREE_FANOUT];
};

_Static_assert(sizeof(struct cr_tree_leaf) == CR_TREE_UNIT_BYTES, "a group is whole units");
_Static_assert(sizeof(struct cr_tree_inner) % CR_TREE_UNIT_BYTES == 0, "so is an inner node");

enum {
    CR_TREE_INNER_UNITS = sizeof(struct cr_tree_inner) / CR_TREE_UNIT_BYTES,
    CR_TREE_RETIRED_MAX = CR_TREE_INNER_UNITS * CR_TREE_UNIT_BYTES / 8 - 4,
};

/* References to replaced nodes that readers may still use. */
struct cr_tree_retired {
    uint64_t before, after; /* neighbouring lists, ascending by version; `after` only in a sweep */
    uint64_t version;       /* readers of this version or later cannot reach the nodes */
    uint64_t count;
    uint64_t nodes[CR_TREE_RETIRED_MAX]; /* each with its age */
};

/* A digest to be computed from two others. */
struct cr_tree_job {
    const struct cr_hash *pair;
    struct cr_hash *out;
    uint32_t next;    /* of the same depth */
    bool has_several; /* entries, as is known already */
};

struct cr_tree_hashing {
    uint32_t jobs_count;
    uint32_t first[CR_TREE_DEPTH_MAX];      /* job + 1 of the subtrees of that depth; 0: none */
    uint32_t first_full[CR_TREE_DEPTH_MAX]; /* the same of inner nodes without an empty child */
    struct cr_tree_job jobs[CR_TREE_JOBS_MAX];
    struct cr_hash pairs[CR_TREE_JOBS_MAX][2]; /* for digests that no node keeps */
    uint32_t leaves_count;
    struct cr_tree_leaf *leaves[CR_TREE_LEAVES_MAX];
    struct cr_hash *leaf_out[CR_TREE_LEAVES_MAX];     /* where else their digests are needed */
    struct cr_hash leaf_pairs[CR_TREE_LEAVES_MAX][2]; /* key and digest of the value */
    struct cr_hash_input inputs[CR_TREE_LEAVES_MAX];
    size_t bytes_count; /* valid while there are leaves */
    uint8_t bytes[CR_TREE_LEAVES_MAX * 1024];
};

/* A chain of lists of free blocks of one size. */
struct cr_tree_free {
    uint64_t first, lists;
};

/* Each branch has its own lists, so that threads share nothing but the unused memory. */
struct cr_tree_branch {
    _Alignas(64) struct cr_tree *tree;
    struct cr_tree_free free_upper;                  /* blocks for upper nodes */
    struct cr_tree_free free[CR_TREE_GROUP_MAX + 1]; /* the other blocks, by units */
    uint64_t retired_last;                           /* the newest list */
    uint64_t bytes_retired;
    /* Only the sums of all branches have a meaning. */
    uint64_t entries;
    uint64_t leaves, leaves_retired; /* in memory; those of them that are retired */
};

_Static_assert((int)CR_TREE_BRANCHES == CR_TREE_FANOUT, "a branch is a child of the root");

struct cr_tree {
    struct cr_tree_branch branches[CR_TREE_BRANCHES];
    _Atomic uint64_t unused_from; /* each addition reserves a block, and publishes nothing */
    uint8_t padding[56];          /* the rest is mostly read */
    _Atomic uint64_t unused_to;   /* the same downward; behind it lie the upper nodes */
    struct cr_tree_writer writer; /* of the thread that owns the tree */
    uint8_t *memory;              /* the first unit is unused, so that no node has reference 0 */
    uint64_t bytes_max;
    uint64_t root;    /* an inner node, also if there are few entries */
    uint64_t version; /* the next to be published; from 1 on */
    uint64_t published_entries;
    _Atomic uint64_t published_root, published_version; /* 0: none */
    _Atomic uint64_t readers[CR_TREE_READERS_MAX];      /* the version that is read; 0: free */
    uint64_t readers_seen[CR_TREE_READERS_MAX];         /* by the last cr_tree_publish */
    /* The save has passed so many children of the root, and reads nothing on their paths again. */
    _Atomic uint32_t saved_children;
    uint32_t saved_children_seen; /* by the last cr_tree_publish */
};

static inline uint64_t cr_tree_offset(uint64_t reference)
{
    return (reference & ((UINT64_C(1) << 40) - 1)) * CR_TREE_ALIGN;
}

static inline void *cr_tree_at(const struct cr_tree *tree, uint64_t reference)
{
    return tree->memory + cr_tree_offset(reference);
}

/* Of a loaded group; else 0. */
static inline uint32_t cr_tree_count(uint64_t reference)
{
    return (uint32_t)(reference >> 56) & 0x3f;
}

/* Whether it is an inner node in memory. */
static inline bool cr_tree_is_inner(uint64_t reference)
{
    return reference != 0 && reference >> 56 == 0;
}

/* The same, or a stored one. */
static inline bool cr_tree_has_children(uint64_t reference)
{
    return cr_tree_is_inner(reference) || (reference & CR_TREE_STORED_NODE) != 0;
}

static inline bool cr_tree_is_stored(uint64_t reference)
{
    return (reference & (CR_TREE_STORED_NODE | CR_TREE_STORED_GROUP)) != 0;
}

static inline uint64_t cr_tree_place(uint64_t stored)
{
    return stored & ((UINT64_C(1) << CR_TREE_PLACE_BITS) - 1);
}

/* Whether its page has all of it. `digest`: in its parent; NULL for the root, which stays. */
static inline bool cr_tree_is_bottom(const struct cr_tree_inner *node, const struct cr_hash *digest)
{
    bool is = digest != NULL;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        is &= !cr_tree_has_children(node->children[child]);
    return is;
}

/* Then all its groups are loaded. */
static inline bool cr_tree_has_loaded_group(const struct cr_tree_inner *node)
{
    bool has = false;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        has |= cr_tree_count(node->children[child]) > 0;
    return has;
}

/* Not by memcpy, because a save may be setting its page. */
static inline void cr_tree_copy_inner(struct cr_tree_inner *to, const struct cr_tree_inner *from,
                                      uint64_t version)
{
    memcpy(to->digests, from->digests, sizeof to->digests);
    atomic_init(&to->page, from->page);
    to->changed = from->changed;
    to->loaded = from->loaded;
    to->version = version & ((UINT64_C(1) << 48) - 1);
    memcpy(to->children, from->children, sizeof to->children);
}

static inline uint64_t cr_tree_node_bytes(uint64_t reference)
{
    const uint32_t count = cr_tree_count(reference);
    return (count > 0 ? count : CR_TREE_INNER_UNITS) * (uint64_t)CR_TREE_UNIT_BYTES;
}

static inline uint64_t cr_tree_age(uint64_t reference)
{
    return reference >> CR_TREE_AGE_SHIFT & CR_TREE_AGE_MAX;
}

static inline uint64_t cr_tree_with_age(uint64_t reference, uint64_t age)
{
    return (reference & ~((uint64_t)CR_TREE_AGE_MAX << CR_TREE_AGE_SHIFT)) |
           cr_min(age, CR_TREE_AGE_MAX) << CR_TREE_AGE_SHIFT;
}

static inline uint64_t cr_tree_prefix(const struct cr_hash *key)
{
    uint64_t prefix;
    memcpy(&prefix, key->bytes, sizeof prefix);
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    prefix = __builtin_bswap64(prefix);
#endif
    return prefix;
}

/* The child of an inner node of this depth that leads to the key. */
static inline uint32_t cr_tree_child(const struct cr_hash *key, uint32_t depth)
{
    const uint32_t at = depth / 8;
    const uint32_t next = at + 1 < CR_HASH_BYTES ? key->bytes[at + 1] : 0;
    const uint32_t bits = (uint32_t)key->bytes[at] << 8 | next;
    return bits >> (16 - CR_TREE_LEVELS - depth % 8) & (CR_TREE_FANOUT - 1);
}

static inline struct cr_tree_entry cr_tree_read(const struct cr_tree_source *source,
                                                const struct cr_tree_leaf *leaf)
{
    return source->read(source->context, leaf->place, &leaf->digest);
}

/* Bit `depth` of an entry's key. Beyond the 64-bit prefix, this reads the entry. */
static inline uint32_t cr_tree_leaf_bit(const struct cr_tree_source *source,
                                        const struct cr_tree_leaf *leaf, uint32_t depth)
{
    if (depth < 64) return (uint32_t)(leaf->prefix >> (63 - depth) & 1);
    const struct cr_hash *key = cr_tree_read(source, leaf).key;
    if (!key) return (uint32_t)(leaf->place >> depth % 64 & 1); /* arbitrary, but distinct */
    return cr_state_key_bit(key, depth);
}

/* How many of these ascending entries, which share `depth` bits, have a zero as the next bit. */
static inline uint32_t cr_tree_left_half(const struct cr_tree_source *source,
                                         const struct cr_tree_leaf *leaves, uint32_t count,
                                         uint32_t depth)
{
    uint32_t left = 0;
    while (left < count && cr_tree_leaf_bit(source, &leaves[left], depth) == 0)
        left++;
    return left;
}

/* The digests of the subtrees of an inner node: 1 is the node, 8 to 15 are its children. */
static inline void cr_tree_expand(const struct cr_tree_inner *node,
                                  struct cr_hash digests[2 * CR_TREE_FANOUT])
{
    memcpy(&digests[CR_TREE_FANOUT], node->digests, sizeof node->digests);
    cr_subtree_join(digests);
}

/* NULL: it cannot be read. */
static inline const void *cr_tree_file_node(const struct cr_tree_file *file, uint64_t reference,
                                            uint32_t depth)
{
    if (cr_tree_count(reference) > CR_TREE_GROUP_MAX || depth > UINT8_MAX) return NULL;
    return file->read(file->source.context, depth, cr_tree_offset(reference),
                      cr_tree_node_bytes(reference));
}

/* ---- tree_page.c ---- */

/* By which the tree knows the page of this node. `digest`: as for cr_tree_is_bottom. */
struct cr_hash cr_tree_page_digest(const struct cr_tree_inner *node, const struct cr_hash *digest);
void cr_tree_set_check(struct cr_tree_page *page, const struct cr_hash *digest);
struct cr_tree_file cr_tree_as_file(const struct cr_tree *tree);
/* Reads the groups of the node as if they had depth 0. False: that has failed. */
CR_MUST_CHECK bool cr_tree_make_page(const struct cr_tree_file *file,
                                     const struct cr_tree_inner *node, const struct cr_hash *digest,
                                     struct cr_tree_page *out);

/* The page that a walk has read last. One that cannot be read looks empty. */
struct cr_tree_buffer {
    const struct cr_tree_source *source;
    bool has_failed; /* any read */
    uint64_t place;
    struct cr_tree_inner node;
    struct cr_tree_page page;
};

/* The rest is large, and stays uninitialized. */
static inline void cr_tree_buffer_init(struct cr_tree_buffer *buffer,
                                       const struct cr_tree_source *source)
{
    buffer->source = source;
    buffer->has_failed = false;
    buffer->place = UINT64_MAX;
}

struct cr_tree_group {
    const struct cr_tree_leaf *leaves;
    uint32_t count;
};

/* Both are valid until the buffer reads another page. */
const struct cr_tree_inner *cr_tree_stored_node(struct cr_tree_buffer *buffer,
                                                const struct cr_tree_inner *parent, uint32_t child);
struct cr_tree_group cr_tree_stored_group(struct cr_tree_buffer *buffer,
                                          const struct cr_tree_inner *node, uint32_t child);

/* A child that has children, wherever it is. */
static inline const struct cr_tree_inner *cr_tree_node_below(const struct cr_tree *tree,
                                                             struct cr_tree_buffer *buffer,
                                                             const struct cr_tree_inner *node,
                                                             uint32_t child)
{
    if (cr_tree_is_stored(node->children[child])) return cr_tree_stored_node(buffer, node, child);
    return cr_tree_at(tree, node->children[child]);
}

/* Any other child. */
static inline struct cr_tree_group cr_tree_group_below(const struct cr_tree *tree,
                                                       struct cr_tree_buffer *buffer,
                                                       const struct cr_tree_inner *node,
                                                       uint32_t child)
{
    const uint64_t below = node->children[child];
    if (cr_tree_is_stored(below)) return cr_tree_stored_group(buffer, node, child);
    return (struct cr_tree_group){cr_tree_at(tree, below), cr_tree_count(below)};
}

/* ---- tree.c ---- */

struct cr_tree_path {
    uint32_t count;
    struct cr_tree_inner *nodes[CR_TREE_PATH_MAX]; /* from the top on */
    uint32_t children[CR_TREE_PATH_MAX];           /* where the path goes on */
};

struct cr_tree_inner *cr_tree_own_root(struct cr_tree *tree);
/* After that: the inner nodes in memory on the way to a key, which may then be changed in place. */
void cr_tree_follow(struct cr_tree_branch *branch, const struct cr_hash *key,
                    struct cr_tree_path *path);
void cr_tree_drop_group(struct cr_tree_branch *branch, struct cr_tree_inner *parent,
                        uint32_t child);

/* ---- tree_memory.c ---- */

/* Allocates a group of `count` entries; 0: an inner node. Not cleared. */
uint64_t cr_tree_take(struct cr_tree_branch *branch, uint32_t count);
/* The same for the copy of an inner node of this depth. */
uint64_t cr_tree_take_copy(struct cr_tree_branch *branch, uint32_t depth);
void cr_tree_give(struct cr_tree_branch *branch, uint64_t reference);
/* Gives each branch the same share of the free blocks. Otherwise keys that fill and empty one
 * branch after the other would take eight times the memory. Not while the tree is shared. */
void cr_tree_balance(struct cr_tree *tree);

/* ---- tree_hash.c ---- */

void cr_tree_hash_branch(const struct cr_tree_writer *writer, uint32_t branch);

/* ---- tree_proof.c ---- */

/* cr_tree_digest inside of a group that lies at `depth`. */
struct cr_hash cr_tree_group_digest(const struct cr_tree_source *source,
                                    const struct cr_tree_leaf *leaves, uint32_t count,
                                    uint32_t depth, const struct cr_hash *key, uint32_t bits);

/* ---- tree_readers.c ---- */

/* Frees a published node after its last reader has ended. It was made `age` versions ago. */
void cr_tree_retire(struct cr_tree_branch *branch, uint64_t reference, uint64_t age);

#endif
