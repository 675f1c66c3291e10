/* SPDX-License-Identifier: Apache-2.0 */
/* tree_page.h: the part of a tree that can leave its memory (docs/spec/pages.md).
 *
 * The page of an inner node has the leaves of those children that are groups. A page is loaded,
 * or stored at a place that the caller has chosen, or both. An inner node that has only groups
 * leaves the memory with its page. Changes load the pages that they need; readers read them into a
 * buffer, and change nothing. Pure. */
#ifndef CR_LEDGER_TREE_TREE_PAGE_H
#define CR_LEDGER_TREE_TREE_PAGE_H

#include "ledger/tree/tree.h"

enum {
    CR_TREE_GROUP_MAX = 16, /* entries; one more, and an inner node divides them */
    CR_TREE_LEVELS = 3,     /* bits of the key that an inner node tells apart */
    CR_TREE_FANOUT = 1 << CR_TREE_LEVELS,
    CR_TREE_PLACE_BITS = 56, /* of the place of a page */
};

/* An entry in a group: ascending by key. */
struct cr_tree_leaf {
    struct cr_hash digest;  /* its highest bit is set; all zero: not computed yet */
    uint64_t prefix;        /* the first 8 bytes of the key as a big-endian number */
    _Atomic uint64_t place; /* it can change in a published node: cr_tree_move */
    uint64_t fingerprint;
};

/* It is stored up to its last leaf. */
struct cr_tree_page {
    uint8_t check[16]; /* of the rest, and of the digest by which the tree knows this page */
    uint8_t counts[CR_TREE_FANOUT];
    struct cr_hash digests[CR_TREE_FANOUT];
    struct cr_tree_leaf leaves[CR_TREE_FANOUT * CR_TREE_GROUP_MAX];
};

uint32_t cr_tree_page_leaves(const struct cr_tree_page *page);
uint32_t cr_tree_page_bytes(const struct cr_tree_page *page);
/* Whether the first `bytes` are the page with this digest. */
bool cr_tree_page_is_intact(const struct cr_tree_page *page, size_t bytes,
                            const struct cr_hash *digest);

struct cr_tree_store {
    void *context;
    uint64_t (*put)(void *context, const struct cr_tree_page *page); /* its place; 0: it failed */
};

/* ---- for the thread that changes the tree. These count as changes, but keep all digests ---- */

/* About the memory of the loaded pages. `with_held`: also of those that only readers need. */
uint64_t cr_tree_bytes_loaded(const struct cr_tree *tree, bool with_held);
/* Loads the page that has this key, or would have it. False: the source has not given it. */
bool cr_tree_load(struct cr_tree *tree, const struct cr_tree_source *source,
                  const struct cr_hash *key);
/* The same, and the page forgets its place, so that it will be stored again. */
bool cr_tree_renew(struct cr_tree *tree, const struct cr_hash *key);
/* Unloads the pages on the path to this key, and first stores those that have no place. False: the
 * store has failed, and that page stays. */
CR_MUST_CHECK bool cr_tree_unload(struct cr_tree *tree, const struct cr_tree_store *store,
                                  const struct cr_hash *key);
/* Moves a key on to the next path that may have a loaded page, round and round. False: none has. */
bool cr_tree_next_loaded(const struct cr_tree *tree, struct cr_hash *cursor);
/* Joins free blocks of memory with their neighbours. `bits`: cr_tree_join_bytes zeros, as
 * scratch. */
void cr_tree_join_free(struct cr_tree *tree, uint8_t *bits);
size_t cr_tree_join_bytes(const struct cr_tree *tree);

/* ---- for any reader ---- */

/* The place of the page that a search for this key must read. 0: none. */
uint64_t cr_tree_page_needed(const struct cr_tree_view *view, const struct cr_hash *key);

struct cr_tree_stored {
    uint64_t place;
    struct cr_hash digest;
    struct cr_hash key;                 /* one that would be in it */
    const struct cr_tree_inner *loaded; /* NULL: it is not */
};
typedef void cr_tree_each_page(void *context, const struct cr_tree_stored *page);
/* The stored pages of one of 2^bits slices of a hashed tree. Each page is in one. It reads none. */
void cr_tree_scan_pages(const struct cr_tree_view *view, uint64_t slice, uint32_t bits,
                        cr_tree_each_page *each, void *context);
/* The bytes of a loaded one, as they were stored, unless an entry has moved since the view
 * began. */
void cr_tree_copy_page(const struct cr_tree_view *view, const struct cr_tree_stored *page,
                       struct cr_tree_page *out);

#endif
