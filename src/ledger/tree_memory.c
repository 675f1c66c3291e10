/* SPDX-License-Identifier: Apache-2.0 */
/* tree_memory.c: blocks for nodes.
 *
 * There is a list of free blocks for each size. A missing size is cut from a larger free block,
 * else from unused memory. Blocks are never coalesced. Each size uses at most its own peak, so
 * repeated growing and shrinking does not increase memory use. */
#include "ledger/tree_internal.h"

enum { AHEAD = 3 }; /* a block is prefetched so many takes before it is used */

/* A free block that lists others of its size. These are not touched: each would be a cache miss. */
struct free_list {
    uint64_t next, count;
    uint64_t blocks[];
};

static void push(struct cr_tree *tree, uint32_t units, uint64_t block)
{
    struct free_list *list = cr_tree_at(tree, tree->free[units]);
    const size_t most = ((size_t)units * CR_TREE_UNIT_BYTES - sizeof *list) / sizeof block;
    if (tree->free[units] != 0 && list->count < most) {
        list->blocks[list->count++] = block;
        return;
    }
    list = cr_tree_at(tree, block);
    list->next = tree->free[units];
    list->count = 0;
    tree->free[units] = block;
}

static uint64_t pop(struct cr_tree *tree, uint32_t units)
{
    const uint64_t first = tree->free[units];
    struct free_list *list = cr_tree_at(tree, first);
    const uint64_t soon = list->count > AHEAD ? list->blocks[list->count - 1 - AHEAD] : list->next;
    cr_tree_fetch(cr_tree_at(tree, soon), (size_t)units * CR_TREE_UNIT_BYTES);
    if (list->count > 0) return list->blocks[--list->count];
    tree->free[units] = list->next;
    return first;
}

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
    const uint64_t block = pop(tree, from);
    if (from > units) push(tree, from - units, block + (uint64_t)units * CR_TREE_UNIT_BYTES / 16);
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
    push(tree, units, reference & ((UINT64_C(1) << 40) - 1));
}
