/* SPDX-License-Identifier: Apache-2.0 */
/* block.h: the unit in which history is read and sent (docs/spec/history.md): a point of the chain
 * of summaries, then transactions and ends of commits. Effects digests are not stored but computed,
 * so the digest of the last commit proves everything before it. Pure. */
#ifndef CR_STORE_HISTORY_BLOCK_H
#define CR_STORE_HISTORY_BLOCK_H

#include "ledger/summary.h"

enum {
    CR_BLOCK_BYTES = 64 * 1024, /* a block ends with the item that reaches this */
    CR_BLOCK_BYTES_MAX = CR_BLOCK_BYTES + CR_TX_BYTES_MAX + CR_OPS_MAX + CR_TRACE_BYTES_MAX +
                         CR_MOVEMENTS_BYTES_MAX + 64,
    CR_POSITION_MAX = (1 << 28) - 1, /* of a transaction in its commit */
};

/* The size of the transparency log after a leaf, and its tip (ledger/tlog.h). Zeros: not known. */
struct cr_log_tip {
    uint64_t size;
    struct cr_hash root;
};

/* A transaction whose operations ran, or the end of a commit. */
struct cr_history_item {
    uint64_t commit, timestamp_ms;
    bool is_tx;
    bool is_unconfirmed; /* signature and movements are one peer's word; set by cr_history_seek */
    struct cr_movements movements; /* of the transaction, or of the end of an epoch */

    struct cr_tx tx; /* a proposal has no signature */
    uint32_t position;
    enum cr_result result;
    const uint8_t *ops; /* their results */
    struct cr_trace trace;
    struct cr_log_tip tip; /* only from the executor; it is not stored */

    struct cr_hash digest;
    struct cr_hash state_root; /* zero in protocol 1 */
    uint32_t txs_count;        /* refused ones included */
    struct cr_hash results;    /* zero: they follow from the transactions */
    struct cr_hash effects;    /* zero: it follows from the summary */
};

/* The leaf of a transaction in the transparency log. */
void cr_history_item_leaf(const struct cr_history_item *item, uint8_t out[CR_TLOG_LEAF_BYTES]);

/* What all items so far lead to. */
struct cr_summaries {
    struct cr_summary last; /* of the last whole commit */
    struct cr_hash effects; /* after it; zero: not known */
    struct cr_tlog log;
    struct cr_hasher results; /* of the transactions since */
    /* A digest was stated and not computed. Then later ones do not prove the items before it. */
    bool is_broken;
};

void cr_summaries_begin(struct cr_summaries *chain, const struct cr_ledger_head *head);
/* Whether `effects` is the digest of the rest. For a chain at the end of a commit. */
bool cr_summaries_are_whole(const struct cr_summaries *chain);
void cr_summaries_add(struct cr_summaries *chain, const struct cr_history_item *item);

enum { CR_TILE_HEIGHT = 8, CR_TILE_WIDTH = 1 << CR_TILE_HEIGHT };

/* Subtrees of the transparency log whose height is a multiple of CR_TILE_HEIGHT. */
struct cr_subtrees {
    struct cr_subtree_root {
        uint32_t height;
        uint64_t index;
        struct cr_hash hash;
    } * list; /* freed with free() */
    size_t count;
};
/* Adds those that the next item of the chain completes, as far as there is memory. */
void cr_subtrees_add(struct cr_subtrees *subtrees, const struct cr_summaries *chain,
                     const struct cr_history_item *item);

/* What the next item leaves out if it has the same. */
struct cr_block_context {
    uint64_t commit, timestamp_ms;
    struct cr_hash state_root;
    uint32_t txs_count; /* of that commit in this block */
};

struct cr_block_writer {
    struct cr_writer out; /* of CR_BLOCK_BYTES_MAX */
    struct cr_block_context context;
};
void cr_block_begin(struct cr_block_writer *block, uint8_t *bytes,
                    const struct cr_summaries *chain);
/* Also adds the item to the chain. */
void cr_block_add(struct cr_block_writer *block, struct cr_summaries *chain,
                  const struct cr_history_item *item);

struct cr_block_reader {
    struct cr_reader in;
    struct cr_block_context context;
};
/* *start: the chain before the first item. False: malformed. */
CR_MUST_CHECK bool cr_block_open(struct cr_block_reader *block, const uint8_t *bytes, size_t count,
                                 struct cr_summaries *start);
/* CR_ERR_NOT_FOUND: the end. CR_ERR_MALFORMED. The views of `out` point into the block. */
CR_MUST_CHECK enum cr_err cr_block_next(struct cr_block_reader *block, struct cr_history_item *out);

#endif
