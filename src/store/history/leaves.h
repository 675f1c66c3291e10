/* SPDX-License-Identifier: Apache-2.0 */
/* leaves.h: the leaves and inner nodes of the transparency log. None is stored: each block of the
 * history begins with the edge of the tree, from which its transactions give the rest. What was
 * computed stays in a cache. One thread at a time.
 *
 * CR_ERR_BUSY: the time is up, and the next call goes on from there. Other errors: the commits
 * are pruned, damaged or not in the history yet. */
#ifndef CR_STORE_HISTORY_LEAVES_H
#define CR_STORE_HISTORY_LEAVES_H

#include "store/history/replay.h"

/* It is freed with free(). NULL: out of memory. */
struct cr_leaves *cr_leaves_new(struct cr_replay *replay);
/* After the reader of the replay has taken a snapshot whose head has a summary. */
void cr_leaves_begin(struct cr_leaves *leaves, uint64_t until_us);

/* The transaction at a place, and the edge before its leaf. *out is valid until the next call.
 * CR_ERR_PROTOCOL: its commit has no leaves. */
CR_MUST_CHECK enum cr_err cr_leaves_find(struct cr_leaves *leaves, struct cr_place place,
                                         struct cr_tlog *before, struct cr_history_item *out);
/* The same by the index of its leaf. */
CR_MUST_CHECK enum cr_err cr_leaves_at(struct cr_leaves *leaves, uint64_t index,
                                       struct cr_tlog *before, struct cr_history_item *out);
/* The path of that leaf in the tree of this size. */
CR_MUST_CHECK enum cr_err cr_leaves_prove(struct cr_leaves *leaves, const struct cr_tlog *before,
                                          uint64_t size, struct cr_tlog_path *out);
/* `count` leaves, of CR_TLOG_LEAF_BYTES each. */
CR_MUST_CHECK enum cr_err cr_leaves_read(struct cr_leaves *leaves, uint64_t first, uint32_t count,
                                         uint8_t *out);
/* The root of the 2^height leaves from `index` << height on. */
CR_MUST_CHECK enum cr_err cr_leaves_subtree(struct cr_leaves *leaves, uint32_t height,
                                            uint64_t index, struct cr_hash *out);
/* Empties the cache, after a result has turned out wrong. */
void cr_leaves_forget(struct cr_leaves *leaves);

#endif
