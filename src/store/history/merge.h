/* SPDX-License-Identifier: Apache-2.0 */
/* merge.h: makes one piece of many small ones, for a node and for a backup (docs/spec/history.md).
 * The plan follows from names and sizes alone, so that finding nothing to do reads nothing. */
#ifndef CR_STORE_HISTORY_MERGE_H
#define CR_STORE_HISTORY_MERGE_H

#include "store/history/piece.h"

enum { CR_MERGE_COMMITS = 16384, CR_MERGE_PIECES_MAX = 2048 };

/* Set the first three members, and zero the rest. */
struct cr_merge {
    uint64_t commits;   /* only pieces that end in the same stretch of this length are merged */
    uint64_t bytes_max; /* of the result */
    uint64_t until;     /* no piece after this commit is merged */
    uint64_t bytes;
    uint32_t count;
    struct cr_commit_range parts[CR_MERGE_PIECES_MAX];
};

/* False: its stretch reaches beyond `until`, so more pieces may come. */
bool cr_merge_is_due(const struct cr_merge *merge, struct cr_commit_range range);
/* False: the piece belongs to another merge. The first one is always taken. */
bool cr_merge_add(struct cr_merge *merge, struct cr_commit_range range, uint64_t bytes);
static inline struct cr_commit_range cr_merge_range(const struct cr_merge *merge)
{
    return (struct cr_commit_range){merge->parts[0].first, merge->parts[merge->count - 1].last};
}

/* Writes the merged piece, and reads it back. It ends before a part that is damaged, has stated
 * digests or does not continue the one before, and `count` falls to match. The parts stay.
 * CR_ERR_NOT_FOUND: only one part is left, so nothing was written. */
CR_MUST_CHECK enum cr_err cr_merge_write(const struct cr_piece_folder *folder,
                                         struct cr_merge *merge, struct cr_store_failure *failure);
/* The same for some commits of one piece, with its mark. CR_ERR_NOT_FOUND: it cannot be read. */
CR_MUST_CHECK enum cr_err cr_merge_write_part(const struct cr_piece_folder *folder,
                                              struct cr_commit_range range,
                                              struct cr_commit_range part,
                                              struct cr_store_failure *failure);
/* Deletes the piece `part` if the piece `whole` has each of its items. False: it stays. */
bool cr_merge_absorb(const struct cr_piece_folder *folder, struct cr_commit_range whole,
                     struct cr_commit_range part);

#endif
