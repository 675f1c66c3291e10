/* SPDX-License-Identifier: Apache-2.0 */
/* tree_mend.h: makes a lost page again from the leaves of another tree (docs/spec/pages.md).
 *
 * Two trees with the same entries may have different pages, but their subtrees have the same
 * digests. So a page is described as subtrees. Keys that share 63 bits are not handled. Pure. */
#ifndef CR_LEDGER_TREE_TREE_MEND_H
#define CR_LEDGER_TREE_TREE_MEND_H

#include "ledger/tree/tree_save.h"

enum { CR_TREE_PART_BITS_MAX = 63, CR_TREE_PAGE_LEAVES_MAX = CR_TREE_FANOUT * CR_TREE_GROUP_MAX };

/* The subtree whose keys begin with the first `bits` bits of `prefix`. */
struct cr_tree_part {
    uint64_t prefix;
    uint32_t bits;
    struct cr_hash digest;
};

struct cr_tree_page_parts {
    uint32_t depth; /* of the page's node */
    uint32_t count; /* 0: the view has no such page, or has it loaded */
    struct cr_tree_part parts[CR_TREE_FANOUT];
};

/* Reads no page. */
struct cr_tree_page_parts cr_tree_find_page(const struct cr_tree_view *view, uint64_t place);
/* The part that has only the leaf with this digest. It reads all pages, unless that leaf has the
 * prefix `guess`. False: there is none. */
bool cr_tree_find_leaf(const struct cr_tree_view *view, const struct cr_hash *digest,
                       uint64_t guess, struct cr_tree_part *out);

/* Whether these are the leaves of the part, by their digests and prefixes. They may be forged. */
bool cr_tree_part_has(const struct cr_tree_part *part, const struct cr_tree_leaf *leaves,
                      uint32_t count);
/* These return the number of its leaves. 0: this tree has another subtree there. */
uint32_t cr_tree_read_part(const struct cr_tree_view *view, const struct cr_tree_part *part,
                           struct cr_tree_leaf out[CR_TREE_PAGE_LEAVES_MAX]);
uint32_t cr_tree_file_read_part(const struct cr_tree_file *file, const struct cr_tree_part *part,
                                struct cr_tree_leaf out[CR_TREE_PAGE_LEAVES_MAX]);

/* Completes a page that has the verified leaves of its parts. False: they do not fit. */
bool cr_tree_complete_page(struct cr_tree_page *page, uint32_t count, uint32_t depth,
                           const struct cr_hash *digest);

/* The first 8 bytes of a key, as in a leaf. */
uint64_t cr_tree_prefix_of(const uint8_t *key);

#endif
