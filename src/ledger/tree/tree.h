/* SPDX-License-Identifier: Apache-2.0 */
/* tree.h: an index of all entries of the state that is also a Merkle tree. It maps entry keys to
 * places, which are numbers that the caller chooses. Its top digest depends only on the set of
 * entries (docs/spec/state-tree.md). The caller stores the entries; the tree reads them through a
 * callback. It may also store most of the tree itself (tree_page.h).
 *
 * One thread changes the tree, or one for each branch. After cr_tree_publish, other threads read
 * the state of that moment without a lock, while changes go on: a published node is never changed,
 * but replaced by a new one, and its memory is used again when no reader can reach it. A tree that
 * is never published is changed in place.
 *
 * Keys are hashes. Keys that an attacker crafted to share long prefixes take more time and memory,
 * but slow down only each other. Pure. */
#ifndef CR_LEDGER_TREE_TREE_H
#define CR_LEDGER_TREE_TREE_H

#include "base/arena.h"
#include "ledger/state_proof.h"

struct cr_tree; /* opaque, in the arena */
struct cr_tree_page;

struct cr_tree_entry {
    const struct cr_hash *key;
    struct cr_state_value value;
};

/* Reads entries for the tree: once after each change, to compute the digest, and whenever keys with
 * the same first 64 bits must be compared. */
struct cr_tree_source {
    void *context;
    /* Valid until the next read. `digest`: the expected leaf digest; zeros: not known. Key NULL:
     * the entry cannot be read. Then the tree can only be cleared, or its changes discarded. */
    struct cr_tree_entry (*read)(void *context, uint64_t place, const struct cr_hash *digest);
    /* Only if pages are stored. False: it cannot be read, or is not intact. Then its entries look
     * absent, so the source must keep all results from being used. */
    bool (*read_page)(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out);
};

/* `bytes`: for nodes; running out of them is a bug of the caller. */
struct cr_tree *cr_tree_init(struct cr_arena *arena, size_t bytes,
                             const struct cr_tree_source *source);
/* Enough memory for this many entries without readers, even if their keys were crafted to share 48
 * bits. Random keys use a twelfth of it. */
size_t cr_tree_bytes_for(uint64_t entries);
/* Removes all entries. There must be no readers. */
void cr_tree_clear(struct cr_tree *tree);
uint64_t cr_tree_entries(const struct cr_tree *tree);
uint64_t cr_tree_bytes_used(const struct cr_tree *tree);  /* peak memory of the nodes */
uint64_t cr_tree_bytes_upper(const struct cr_tree *tree); /* the part at the memory's end */
/* Memory kept only for readers of older states. */
uint64_t cr_tree_bytes_held(const struct cr_tree *tree);

struct cr_tree_change {
    struct cr_hash key;
    uint64_t place;       /* in: the new place, 0: erase. Out: the old place, 0: none */
    uint64_t fingerprint; /* of the new entry; the tree only keeps it for cr_tree_match */
    /* What the caller knows saves the tree a read of the old entry, and of the new one. */
    bool exists;                /* the key is in the tree; false: not known */
    struct cr_hash digest;      /* of the new leaf; zeros: not known */
    struct cr_hash *old_digest; /* unless NULL, receives that of a leaf that is replaced */
};

/* Applied in order. The source must already have the new entries. */
void cr_tree_apply(struct cr_tree *tree, struct cr_tree_change *changes, uint32_t count);
/* The top digest of all changes so far. */
struct cr_hash cr_tree_top(struct cr_tree *tree);
/* Readers that begin from now on see the current state. */
void cr_tree_publish(struct cr_tree *tree);
/* Undoes all changes since the last cr_tree_publish, which must have been called before. */
void cr_tree_discard(struct cr_tree *tree);

/* ---- several threads ---- */

enum { CR_TREE_BRANCHES = 8 }; /* the subtrees below the root */

static inline uint32_t cr_tree_branch_of(const struct cr_hash *key)
{
    return key->bytes[0] / (256 / CR_TREE_BRANCHES);
}

/* What a thread needs to change the tree. */
struct cr_tree_writer {
    struct cr_tree *tree;
    struct cr_tree_source source;
    struct cr_tree_hashing *hashing; /* cr_tree_hashing_bytes() of scratch memory */
};
size_t cr_tree_hashing_bytes(void);
/* Until the next cr_tree_top, different threads may change different branches. False: a page cannot
 * be read. */
CR_MUST_CHECK bool cr_tree_share(struct cr_tree *tree);
/* Like cr_tree_apply, for keys of one branch, which it also hashes. */
void cr_tree_apply_shared(const struct cr_tree_writer *writer, struct cr_tree_change *changes,
                          uint32_t count);

/* ---- looking up and moving ---- */

struct cr_tree_leaf; /* valid until the tree changes, other than by loading */

struct cr_tree_match {
    uint64_t place; /* in: only the entry at this place matches; 0: any. Out: 0 if none does */
    uint64_t fingerprint;
    struct cr_hash digest;
    struct cr_tree_leaf *leaf;
    bool is_unknown; /* its page is not loaded, and `place` is as it was */
};
/* Looks many keys up together, so that their cache misses overlap. It reads no entry, so a match
 * may be that of another key with the same first 64 bits. */
void cr_tree_match(struct cr_tree *tree, const struct cr_hash *keys, uint32_t count,
                   struct cr_tree_match *matches);
/* The loaded page of this key forgets its place. No save may be under way. */
void cr_tree_prepare_move(struct cr_tree *tree, const struct cr_hash *key);
/* Then points a leaf at a copy of its entry. No node is replaced and no digest changes, so this
 * cannot be discarded. Readers of older states may get either place; none of them may be saving. */
void cr_tree_move(struct cr_tree_leaf *leaf, uint64_t place);

/* The oldest published version that has readers or can still get one. Versions start at 1. */
uint64_t cr_tree_oldest_read(struct cr_tree *tree);

/* ---- reading ---- */

/* One state of the tree. */
struct cr_tree_view {
    const struct cr_tree *tree;
    struct cr_tree_source source; /* a reader on another thread sets its own source */
    uint64_t root;
    uint32_t reader;
};

/* The current state until the next change, for the thread that changes the tree. */
struct cr_tree_view cr_tree_now(const struct cr_tree *tree);
/* The state that was published last, until cr_tree_reader_end; for any thread. False: too many
 * readers, or nothing was published. */
bool cr_tree_reader_begin(struct cr_tree *tree, struct cr_tree_view *out);
void cr_tree_reader_end(struct cr_tree *tree, const struct cr_tree_view *view);

struct cr_hash cr_tree_view_top(const struct cr_tree_view *view); /* of a published state */
/* Returns the entry's place, or 0 if absent. Unless NULL, `digest` receives the leaf digest, or
 * zeros if the entry has changed since the tree was hashed. */
uint64_t cr_tree_find(const struct cr_tree_view *view, const struct cr_hash *key,
                      struct cr_hash *digest);
/* Every entry whose key begins with the first `bits` (at most 64) bits of `key`, ascending. */
typedef void cr_tree_each(void *each_context, uint64_t place, const struct cr_hash *digest);
void cr_tree_scan(const struct cr_tree_view *view, const struct cr_hash *key, uint32_t bits,
                  cr_tree_each *each, void *each_context);
/* The digest of the subtree whose keys begin with `bits` bits of `key`; of a published state. */
struct cr_hash cr_tree_digest(const struct cr_tree_view *view, const struct cr_hash *key,
                              uint32_t bits);
/* A proof for cr_state_proof_check that the entry exists, or that it does not. Call cr_tree_top
 * after the last change first. `out` holds CR_STATE_PROOF_BYTES_MAX; returns the bytes written. 0:
 * the entry cannot be read, or another key shares 255 bits, which is infeasible for hashes. */
size_t cr_tree_prove(const struct cr_tree_view *view, const struct cr_hash *key, uint8_t *out);

#endif
