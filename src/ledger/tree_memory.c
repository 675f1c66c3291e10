/* SPDX-License-Identifier: Apache-2.0 */
/* tree_memory.c: blocks for nodes.
 *
 * There is a list of free blocks for each size. A missing size is cut from a larger free block,
 * else from unused memory. Blocks are never coalesced. Each size uses at most its own peak, so
 * repeated growing and shrinking does not increase memory use. */
#include "ledger/tree_internal.h"

static uint64_t block_take(struct cr_tree *tree, uint32_t units)
{
    uint32_t from = units;
    while (from <= CR_TREE_GROUP_MAX && tree->free[from] == 0)
        from++;
    if (from > CR_TREE_GROUP_MAX) {
        const uint64_t at = tree->bytes_used;
        CR_ASSERT(tree->bytes_max - at >= (uint64_t)units * CR_TREE_UNIT_BYTES);
        tree->bytes_used += (uint64_t)units * CR_TREE_UNIT_BYTES;
        return at / 16;
    }
    const uint64_t block = tree->free[from];
    memcpy(&tree->free[from], cr_tree_at(tree, block), sizeof block);
    cr_tree_fetch(cr_tree_at(tree, tree->free[from]), (size_t)from * CR_TREE_UNIT_BYTES);
    if (from > units) {
        const uint64_t rest = block + (uint64_t)units * CR_TREE_UNIT_BYTES / 16;
        memcpy(cr_tree_at(tree, rest), &tree->free[from - units], sizeof rest);
        tree->free[from - units] = rest;
    }
    return block;
}

uint64_t cr_tree_take(struct cr_tree *tree, uint32_t count)
{
    return block_take(tree, count == 0 ? CR_TREE_INNER_UNITS : count) | (uint64_t)count << 56;
}

void cr_tree_give(struct cr_tree *tree, uint64_t reference)
{
    const uint32_t count = cr_tree_count(reference);
    const uint32_t units = count == 0 ? CR_TREE_INNER_UNITS : count;
    const uint64_t block = reference & ((UINT64_C(1) << 40) - 1);
    memcpy(cr_tree_at(tree, block), &tree->free[units], sizeof block);
    tree->free[units] = block;
}
