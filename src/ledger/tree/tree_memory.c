/* SPDX-License-Identifier: Apache-2.0 */
/* tree_memory.c: blocks for nodes.
 *
 * There is a list of free blocks for each size and branch. A missing size is cut from a larger free
 * block, else from unused memory. Each size uses at most its own peak, so repeated growing and
 * shrinking does not increase memory use. But the usual size of a group changes as a tree grows, so
 * one with a budget joins its free blocks now and then.
 *
 * The upper nodes are few, and every change copies some of them. They have blocks of their own at
 * the end of the memory. Mixed with the others, each would need its own entry in the TLB. */
#include "base/steps.h"
#include "ledger/tree/tree_internal.h"

enum {
    AHEAD = 3,           /* a block is prefetched so many takes before it is used */
    UPPER_ENTRIES = 256, /* below an upper node at least, on average */
    UPPER_BYTES = (sizeof(struct cr_tree_inner) + 63) / 64 * 64, /* whole cache lines */
};

/* A free block that lists others of its size. These are not touched: each would be a cache miss. */
struct free_list {
    uint64_t next, count;
    uint64_t blocks[];
};

static void push(struct cr_tree *tree, struct cr_tree_free *chain, uint32_t units, uint64_t block)
{
    struct free_list *list = cr_tree_at(tree, chain->first);
    const size_t most = ((size_t)units * CR_TREE_UNIT_BYTES - sizeof *list) / sizeof block;
    if (chain->first != 0 && list->count < most) {
        list->blocks[list->count++] = block;
        return;
    }
    list = cr_tree_at(tree, block);
    list->next = chain->first;
    list->count = 0;
    chain->first = block;
    chain->lists++;
}

static uint64_t pop(struct cr_tree *tree, struct cr_tree_free *chain, uint32_t units)
{
    const uint64_t block = chain->first;
    struct free_list *list = cr_tree_at(tree, block);
    const uint64_t soon = list->count > AHEAD ? list->blocks[list->count - 1 - AHEAD] : list->next;
    cr_prefetch_far(cr_tree_at(tree, soon), (size_t)units * CR_TREE_UNIT_BYTES);
    if (list->count > 0) return list->blocks[--list->count];
    chain->first = list->next;
    chain->lists--;
    return block;
}

static uint64_t block_take(struct cr_tree_branch *branch, uint32_t units)
{
    struct cr_tree *tree = branch->tree;
    const uint64_t bytes = (uint64_t)units * CR_TREE_UNIT_BYTES;
    uint32_t from = units;
    while (from <= CR_TREE_GROUP_MAX && branch->free[from].first == 0)
        from++;
    if (from > CR_TREE_GROUP_MAX) {
        CR_STEP();
        const uint64_t offset = atomic_fetch_add(&tree->unused_from, bytes);
        CR_STEP();
        CR_ASSERT(offset + bytes <= tree->unused_to);
        return offset / CR_TREE_ALIGN;
    }
    const uint64_t block = pop(tree, &branch->free[from], from);
    if (from > units)
        push(tree, &branch->free[from - units], from - units, block + bytes / CR_TREE_ALIGN);
    return block;
}

uint64_t cr_tree_take(struct cr_tree_branch *branch, uint32_t count)
{
    branch->leaves += count;
    return block_take(branch, count == 0 ? CR_TREE_INNER_UNITS : count) | (uint64_t)count << 56;
}

uint64_t cr_tree_take_copy(struct cr_tree_branch *branch, uint32_t depth)
{
    struct cr_tree *tree = branch->tree;
    if (depth >= 64 || tree->published_entries >> depth < UPPER_ENTRIES)
        return cr_tree_take(branch, 0);
    if (branch->free_upper.first != 0) return pop(tree, &branch->free_upper, CR_TREE_INNER_UNITS);
    CR_STEP();
    const uint64_t end = atomic_fetch_sub(&tree->unused_to, UPPER_BYTES);
    CR_STEP();
    CR_ASSERT(end >= tree->unused_from + UPPER_BYTES);
    return (end - UPPER_BYTES) / CR_TREE_ALIGN;
}

void cr_tree_give(struct cr_tree_branch *branch, uint64_t reference)
{
    struct cr_tree *tree = branch->tree;
    const uint32_t count = cr_tree_count(reference);
    const uint32_t units = count == 0 ? CR_TREE_INNER_UNITS : count;
    branch->leaves -= count;
    CR_STEP();
    const bool is_upper = cr_tree_offset(reference) >= tree->unused_to;
    push(tree, is_upper ? &branch->free_upper : &branch->free[units], units,
         reference & ((UINT64_C(1) << 40) - 1));
}

/* False: the branches have about as many. */
static bool move_list(struct cr_tree *tree, uint32_t units)
{
    struct cr_tree_free *most = &tree->branches[0].free[units], *least = most;
    for (uint32_t i = 1; i < CR_TREE_BRANCHES; i++) {
        struct cr_tree_free *chain = &tree->branches[i].free[units];
        if (chain->lists > most->lists) most = chain;
        if (chain->lists < least->lists) least = chain;
    }
    if (most->lists <= 2 * least->lists + 1) return false;
    const uint64_t block = most->first;
    struct free_list *list = cr_tree_at(tree, block);
    *most = (struct cr_tree_free){list->next, most->lists - 1};
    list->next = least->first;
    *least = (struct cr_tree_free){block, least->lists + 1};
    return true;
}

void cr_tree_balance(struct cr_tree *tree)
{
    for (uint32_t units = 1; units <= CR_TREE_GROUP_MAX; units++)
        while (move_list(tree, units))
            continue;
}

/* ---- joining ---- */

size_t cr_tree_join_bytes(const struct cr_tree *tree)
{
    return tree->unused_from / CR_TREE_UNIT_BYTES / 8 + 1;
}

static void mark_free(struct cr_tree_branch *branch, uint8_t *bits)
{
    for (uint32_t units = 1; units <= CR_TREE_GROUP_MAX; units++) {
        while (branch->free[units].first != 0) {
            const uint64_t block = pop(branch->tree, &branch->free[units], 0);
            const uint64_t first = cr_tree_offset(block) / CR_TREE_UNIT_BYTES;
            for (uint64_t unit = first; unit < first + units; unit++)
                bits[unit / 8] |= (uint8_t)(1u << unit % 8);
        }
    }
}

void cr_tree_join_free(struct cr_tree *tree, uint8_t *bits)
{
    const uint64_t end = tree->unused_from / CR_TREE_UNIT_BYTES;
    const uint64_t shift = tree->unused_from % CR_TREE_UNIT_BYTES; /* by the header of a save */
    uint32_t turns[CR_TREE_GROUP_MAX + 1] = {0}, units = 0;
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        mark_free(&tree->branches[i], bits);
    for (uint64_t unit = 0; unit <= end; unit++) {
        const bool is_free = bits[unit / 8] >> unit % 8 & 1;
        if (units == CR_TREE_GROUP_MAX || (units > 0 && !is_free)) {
            struct cr_tree_branch *branch = &tree->branches[turns[units]++ % CR_TREE_BRANCHES];
            const uint64_t offset = (unit - units) * CR_TREE_UNIT_BYTES + shift;
            push(tree, &branch->free[units], units, offset / CR_TREE_ALIGN);
            units = 0;
        }
        units += is_free;
    }
}
