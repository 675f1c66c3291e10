/* SPDX-License-Identifier: Apache-2.0 */
/* tiles.h: the hashes of the transparency log at the heights 8, 16 and so on, which outlive the
 * pieces (docs/spec/history.md). Other tools need them to prove a leaf, even if the leaves before
 * it are pruned. Any thread may call the functions here.
 *
 * The *rim* of a tree is its partial tiles above the leaves, the highest first. */
#ifndef CR_STORE_HISTORY_TILES_H
#define CR_STORE_HISTORY_TILES_H

#include "store/history/history.h"

enum { CR_RIM_BYTES_MAX = (64 / CR_TILE_HEIGHT - 1) * (CR_TILE_WIDTH - 1) * CR_HASH_BYTES };

/* The root of the 2^height leaves from `index` << height on. False: it is not known. */
bool cr_tiles_get(struct cr_history *history, uint32_t height, uint64_t index, struct cr_hash *out);
void cr_tiles_keep(struct cr_history *history, const struct cr_subtrees *subtrees);

/* False: a hash is not known. */
bool cr_tiles_write_rim(struct cr_history *history, uint64_t size, struct cr_writer *out);
bool cr_rim_fits(const struct cr_tlog *edge, struct cr_reader rim);
/* Of a rim that fits. */
void cr_tiles_keep_rim(struct cr_history *history, uint64_t size, struct cr_reader rim);

#endif
