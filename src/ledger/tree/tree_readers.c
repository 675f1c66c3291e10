/* SPDX-License-Identifier: Apache-2.0 */
/* tree_readers.c: published states of the tree, and reclamation of replaced nodes. */
#include "ledger/tree/tree_internal.h"

static struct cr_tree_retired *last_retired(const struct cr_tree_branch *branch)
{
    return branch->retired_last == 0 ? NULL : cr_tree_at(branch->tree, branch->retired_last);
}

static void hold(struct cr_tree_branch *branch, uint64_t reference, uint64_t version)
{
    struct cr_tree_retired *last = last_retired(branch);
    if (!last || last->version != version || last->count == CR_TREE_RETIRED_MAX) {
        const uint64_t added = cr_tree_take(branch, 0);
        struct cr_tree_retired *list = cr_tree_at(branch->tree, added);
        list->before = branch->retired_last;
        list->version = version;
        list->count = 0;
        branch->retired_last = added;
        last = list;
    }
    last->nodes[last->count++] = reference;
    branch->bytes_retired += cr_tree_node_bytes(reference);
    branch->leaves_retired += cr_tree_count(reference);
}

static void uncount(struct cr_tree_branch *branch, uint64_t reference)
{
    branch->bytes_retired -= cr_tree_node_bytes(reference);
    branch->leaves_retired -= cr_tree_count(reference);
}

void cr_tree_retire(struct cr_tree_branch *branch, uint64_t reference, uint64_t age)
{
    hold(branch, cr_tree_with_age(reference, age), branch->tree->version);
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

/* Frees the nodes of a list that were made after the state of the newest reader before it, and
 * holds the others again. So a reader holds only its own state, however long it takes. */
static void sweep_list(struct cr_tree_branch *branch, const struct cr_tree_retired *list)
{
    const struct cr_tree *tree = branch->tree;
    uint64_t by_all = 0, by_others = 0;
    for (uint32_t i = 0; i < CR_TREE_READERS_MAX; i++) {
        if (tree->readers_seen[i] >= list->version) continue;
        by_all = cr_max(by_all, tree->readers_seen[i]);
        if (i != CR_TREE_SAVER) by_others = cr_max(by_others, tree->readers_seen[i]);
    }
    for (uint64_t i = 0; i < list->count; i++) {
        const uint64_t node = list->nodes[i], age = cr_tree_age(node);
        const bool is_saved = branch - tree->branches < tree->saved_children_seen;
        const uint64_t read = is_saved ? by_others : by_all;
        uncount(branch, node);
        /* + 1: a reader that begins during a publication may get the root of the next version. */
        if (read != 0 && (age == CR_TREE_AGE_MAX || list->version - age <= read + 1))
            hold(branch, list->nodes[i], list->version);
        else
            cr_tree_give(branch, node);
    }
}

/* Sweeps the nodes that were replaced after this version. */
static void sweep(struct cr_tree_branch *branch, uint64_t version)
{
    const struct cr_tree *tree = branch->tree;
    uint64_t next = 0;
    struct cr_tree_retired *last;
    while ((last = last_retired(branch)) && last->version > version) {
        last->after = next;
        next = branch->retired_last;
        branch->retired_last = last->before;
    }
    while (next != 0) {
        const uint64_t reference = next;
        const struct cr_tree_retired *list = cr_tree_at(tree, reference);
        sweep_list(branch, list);
        next = list->after;
        cr_tree_give(branch, reference);
    }
}

void cr_tree_publish(struct cr_tree *tree)
{
    (void)cr_tree_top(tree);
    if (tree->version == 0) tree->version = 2; /* cr_tree_load_end */
    atomic_store(&tree->published_root, tree->root);
    atomic_store(&tree->published_version, tree->version);
    tree->published_entries = cr_tree_entries(tree);

    uint64_t unread = tree->version - 1; /* the oldest state that has lost a reader */
    for (uint32_t i = 0; i < CR_TREE_READERS_MAX; i++) {
        const uint64_t seen = tree->readers_seen[i];
        tree->readers_seen[i] = atomic_load(&tree->readers[i]);
        if (seen != 0 && seen != tree->readers_seen[i]) unread = cr_min(unread, seen);
    }
    const uint32_t saved = atomic_load(&tree->saved_children);
    if (saved != tree->saved_children_seen && tree->readers_seen[CR_TREE_SAVER] != 0)
        unread = cr_min(unread, tree->readers_seen[CR_TREE_SAVER]);
    tree->saved_children_seen = saved;
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        sweep(&tree->branches[i], unread);
    cr_tree_balance(tree);
    tree->version++;
}

/* Frees a child of an unpublished node, if it is unpublished too, and all such nodes below it. */
static void give_unpublished(struct cr_tree_branch *branch, uint64_t reference)
{
    if (cr_tree_is_stored(reference)) return;
    const struct cr_tree_inner *node = cr_tree_at(branch->tree, reference);
    if (!cr_tree_is_inner(reference)) {
        if (reference != 0 && cr_tree_age(reference) == 0) cr_tree_give(branch, reference);
        return;
    }
    if (node->version != branch->tree->version) return;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        give_unpublished(branch, node->children[child]);
    cr_tree_give(branch, reference);
}

/* The nodes that had been replaced are in use again. */
static void recall_retired(struct cr_tree_branch *branch)
{
    const struct cr_tree_retired *last;
    while ((last = last_retired(branch)) && last->version == branch->tree->version) {
        const uint64_t reference = branch->retired_last;
        for (uint64_t i = 0; i < last->count; i++)
            uncount(branch, last->nodes[i]);
        branch->retired_last = last->before;
        cr_tree_give(branch, reference);
    }
}

void cr_tree_discard(struct cr_tree *tree)
{
    const struct cr_tree_inner *root = cr_tree_at(tree, tree->root);
    CR_ASSERT(tree->version > 1);
    if (root->version != tree->version) return; /* every change copies it */
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++) {
        give_unpublished(&tree->branches[i], root->children[i]);
        recall_retired(&tree->branches[i]);
        tree->branches[i].entries = i == 0 ? tree->published_entries : 0;
    }
    cr_tree_give(&tree->branches[CR_TREE_ROOT_BRANCH], tree->root);
    tree->root = atomic_load(&tree->published_root);
}

/* The reader announces its version before it relies on the root. Either the writer sees the
 * announcement and keeps that version's nodes, or the reader sees a newer version and retries. */
bool cr_tree_reader_begin(struct cr_tree *tree, struct cr_tree_view *out)
{
    uint64_t version = atomic_load(&tree->published_version);
    if (version == 0) return false;
    uint32_t reader = CR_TREE_SAVER + 1;
    for (uint64_t unused = 0;
         !atomic_compare_exchange_strong(&tree->readers[reader], &unused, version); unused = 0)
        if (++reader == CR_TREE_READERS_MAX) return false;
    for (;;) {
        const uint64_t root = atomic_load(&tree->published_root);
        const uint64_t newest = atomic_load(&tree->published_version);
        if (newest == version) {
            *out = (struct cr_tree_view){
                .tree = tree, .source = tree->writer.source, .root = root, .reader = reader};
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

uint64_t cr_tree_entries(const struct cr_tree *tree)
{
    uint64_t entries = 0;
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        entries += tree->branches[i].entries;
    return entries;
}
