/* SPDX-License-Identifier: Apache-2.0 */
/* mend_leaves.h: the leaves that a lost page may have had. The files of entries still have the
 * newest record of each of its keys. They may also have keys whose erasure is in a deleted file, so
 * only the digest of a part tells whether these are its leaves. Internal to store/. */
#ifndef CR_STORE_STATE_MEND_LEAVES_H
#define CR_STORE_STATE_MEND_LEAVES_H

#include "store/state/state_internal.h"

struct cr_found_leaves;

/* Reads all files up to `end`, which follows this commit. The caller frees the result. NULL: they
 * cannot be read, or have too many keys of these parts. */
struct cr_found_leaves *cr_found_leaves_search(const struct cr_state_db *db,
                                               const struct cr_tree_page_parts *parts,
                                               struct cr_batch_point end, uint64_t commit);
/* Returns the number of the part's leaves. 0: the files alone do not show them. */
uint32_t cr_found_leaves_of_part(const struct cr_found_leaves *found,
                                 const struct cr_tree_part *part, struct cr_tree_leaf *out,
                                 uint32_t max);
/* Completes a leaf of which a peer has told the digest. False: no record has it. */
bool cr_found_leaves_complete(const struct cr_found_leaves *found, struct cr_tree_leaf *leaf);

#endif
