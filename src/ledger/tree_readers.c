/* SPDX-License-Identifier: Apache-2.0 */
/* tree_readers.c: published states of the tree, and reclamation of replaced nodes. */
#include "ledger/tree_internal.h"

static struct cr_tree_retired *last_retired(const struct cr_tree *tree)
{
    return tree->retired_last == 0 ? NULL : cr_tree_at(tree, tree->retired_last);
}

void cr_tree_retire(struct cr_tree *tree, uint64_t reference)
{
    struct cr_tree_retired *last = last_retired(tree);
    if (!last || last->version != tree->version || last->count == CR_TREE_RETIRED_MAX) {
        const uint64_t added = cr_tree_take(tree, 0);
        struct cr_tree_retired *list = cr_tree_at(tree, added);
        list->before = tree->retired_last;
        list->after = 0;
        list->version = tree->version;
        list->count = 0;
        if (last)
            last->after = added;
        else
            tree->retired_first = added;
        tree->retired_last = added;
        last = list;
    }
    last->nodes[last->count++] = reference;
    tree->bytes_retired += cr_tree_node_bytes(reference);
}

uint64_t cr_tree_oldest_read(struct cr_tree *tree)
{
    uint64_t oldest = tree->version - 1;
    for (uint32_t i = 0; i < CR_TREE_READERS_MAX; i++) {
        const uint64_t version = atomic_load(&tree->readers[i]);
        if (version != 0 && version < oldest) oldest = version;
    }
    return oldest;
}

void cr_tree_publish(struct cr_tree *tree)
{
    (void)cr_tree_top(tree);
    atomic_store(&tree->published_root, tree->root);
    atomic_store(&tree->published_version, tree->version);
    tree->published_entries = tree->entries;
    tree->version++;

    const uint64_t oldest = cr_tree_oldest_read(tree);
    while (tree->retired_first != 0) {
        const uint64_t reference = tree->retired_first;
        const struct cr_tree_retired *retired = cr_tree_at(tree, reference);
        if (retired->version > oldest) break;
        for (uint64_t i = 0; i < retired->count; i++) {
            tree->bytes_retired -= cr_tree_node_bytes(retired->nodes[i]);
            cr_tree_give(tree, retired->nodes[i]);
        }
        tree->retired_first = retired->after;
        cr_tree_give(tree, reference);
    }
    if (tree->retired_first == 0) tree->retired_last = 0;
}

/* Frees an inner node, if it is unpublished, and all such nodes below it. */
static void give_unpublished(struct cr_tree *tree, uint64_t reference)
{
    const struct cr_tree_inner *node = cr_tree_at(tree, reference);
    if (node->version != tree->version) return;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child];
        if (cr_tree_is_inner(below))
            give_unpublished(tree, below);
        else if (below != 0 && (node->own >> child & 1))
            cr_tree_give(tree, below);
    }
    cr_tree_give(tree, reference);
}

void cr_tree_discard(struct cr_tree *tree)
{
    CR_ASSERT(tree->version > 1);
    give_unpublished(tree, tree->root);
    tree->root = atomic_load(&tree->published_root);
    tree->entries = tree->published_entries;
    /* The nodes that had been replaced are in use again. */
    const struct cr_tree_retired *last;
    while ((last = last_retired(tree)) && last->version == tree->version) {
        const uint64_t reference = tree->retired_last;
        for (uint64_t i = 0; i < last->count; i++)
            tree->bytes_retired -= cr_tree_node_bytes(last->nodes[i]);
        tree->retired_last = last->before;
        cr_tree_give(tree, reference);
    }
    if (last)
        last_retired(tree)->after = 0;
    else
        tree->retired_first = 0;
}

/* The reader announces its version before it relies on the root. Either the writer sees the
 * announcement and keeps that version's nodes, or the reader sees a newer version and retries. */
bool cr_tree_reader_begin(struct cr_tree *tree, struct cr_tree_view *out)
{
    uint64_t version = atomic_load(&tree->published_version);
    if (version == 0) return false;
    uint32_t reader = 0;
    for (uint64_t unused = 0;
         !atomic_compare_exchange_strong(&tree->readers[reader], &unused, version); unused = 0)
        if (++reader == CR_TREE_READERS_MAX) return false;
    for (;;) {
        const uint64_t root = atomic_load(&tree->published_root);
        const uint64_t newest = atomic_load(&tree->published_version);
        if (newest == version) {
            *out = (struct cr_tree_view){
                .tree = tree, .source = tree->source, .root = root, .reader = reader};
            return true;
        }
        version = newest;
        atomic_store(&tree->readers[reader], version);
    }
}

void cr_tree_reader_end(struct cr_tree *tree, const struct cr_tree_view *view)
{
    atomic_store(&tree->readers[view->reader], 0);
}
