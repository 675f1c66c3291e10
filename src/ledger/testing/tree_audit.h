/* SPDX-License-Identifier: Apache-2.0 */
/* tree_audit.h: recomputes the counters and marks of a tree, and asserts that each byte of its used
 * memory is in exactly one block that is reachable, retired or free. For tests. */
#ifndef CR_LEDGER_TESTING_TREE_AUDIT_H
#define CR_LEDGER_TESTING_TREE_AUDIT_H

#include <stdlib.h>

#include "ledger/tree/tree_internal.h"

struct audit {
    const struct cr_tree *tree;
    uint8_t *is_owned; /* for each 8 bytes that are used */
    uint64_t bytes, leaves;
};

static inline void audit_block(struct audit *audit, uint64_t reference, uint64_t bytes)
{
    uint64_t offset = cr_tree_offset(reference);
    if (offset >= audit->tree->unused_to) {
        CR_ASSERT(bytes == sizeof(struct cr_tree_inner));
        offset -= audit->tree->unused_to - audit->tree->unused_from;
        bytes = (bytes + 63) / 64 * 64;
    }
    CR_ASSERT(offset + bytes <= cr_tree_bytes_used(audit->tree));
    CR_ASSERT(memchr(audit->is_owned + offset / 8, 1, bytes / 8) == NULL);
    memset(audit->is_owned + offset / 8, 1, bytes / 8);
    audit->bytes += bytes;
    audit->leaves += cr_tree_count(reference);
}

static inline void audit_node(struct audit *audit, uint64_t reference)
{
    if (reference == 0 || cr_tree_is_stored(reference)) return;
    audit_block(audit, reference, cr_tree_node_bytes(reference));
    if (!cr_tree_is_inner(reference)) return;
    const struct cr_tree_inner *node = cr_tree_at(audit->tree, reference);
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child], leaves_before = audit->leaves;
        audit_node(audit, below);
        CR_ASSERT(audit->leaves == leaves_before || (node->loaded >> child & 1));
        if ((below & CR_TREE_STORED_GROUP) == 0) continue;
        CR_ASSERT(cr_tree_place(below) == node->page);
        CR_ASSERT(!cr_tree_has_loaded_group(node));
    }
}

static inline void audit_free(struct audit *audit, struct cr_tree_free chain, uint64_t units)
{
    for (; chain.first != 0; chain.lists--) {
        const uint64_t *list = cr_tree_at(audit->tree, chain.first); /* next, count, blocks */
        audit_block(audit, chain.first, units * CR_TREE_UNIT_BYTES);
        for (uint64_t i = 0; i < list[1]; i++)
            audit_block(audit, list[2 + i], units * CR_TREE_UNIT_BYTES);
        chain.first = list[0];
    }
    CR_ASSERT(chain.lists == 0);
}

static inline void audit_branch(struct audit *audit, const struct cr_tree_branch *branch)
{
    uint64_t bytes_retired = 0;
    for (uint64_t at = branch->retired_last; at != 0;) {
        const struct cr_tree_retired *list = cr_tree_at(audit->tree, at);
        audit_block(audit, at, sizeof *list);
        for (uint64_t i = 0; i < list->count; i++) {
            audit_block(audit, list->nodes[i], cr_tree_node_bytes(list->nodes[i]));
            bytes_retired += cr_tree_node_bytes(list->nodes[i]);
        }
        at = list->before;
    }
    CR_ASSERT(bytes_retired == branch->bytes_retired);
    audit_free(audit, branch->free_upper, CR_TREE_INNER_UNITS);
    for (uint32_t units = 1; units <= CR_TREE_GROUP_MAX; units++)
        audit_free(audit, branch->free[units], units);
}

static inline void audit_tree(const struct cr_tree *tree)
{
    enum { LEAF_BYTES = 80 }; /* docs/spec/pages.md */
    struct audit audit = {.tree = tree, .is_owned = calloc(cr_tree_bytes_used(tree) / 8, 1)};
    CR_ASSERT(audit.is_owned != NULL);
    audit_block(&audit, 0, CR_TREE_UNIT_BYTES + tree->unused_from % CR_TREE_UNIT_BYTES);
    audit_node(&audit, tree->root);
    CR_ASSERT(cr_tree_bytes_loaded(tree, false) == audit.leaves * LEAF_BYTES);
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        audit_branch(&audit, &tree->branches[i]);
    CR_ASSERT(cr_tree_bytes_loaded(tree, true) == audit.leaves * LEAF_BYTES);
    CR_ASSERT(audit.bytes == cr_tree_bytes_used(tree));
    free(audit.is_owned);
}

#endif
