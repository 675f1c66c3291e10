/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tree/tree_save.h"

#include "ledger/tree/tree_internal.h"

bool cr_tree_save_begin(struct cr_tree *tree, struct cr_tree_view *out)
{
    const uint64_t version = atomic_load(&tree->published_version);
    CR_ASSERT(atomic_load(&tree->readers[CR_TREE_SAVER]) == 0);
    CR_ASSERT(version == 0 || tree->root == atomic_load(&tree->published_root));
    atomic_store(&tree->saved_children, 0);
    atomic_store(&tree->readers[CR_TREE_SAVER], version);
    *out = cr_tree_now(tree);
    out->reader = CR_TREE_SAVER;
    return version != 0;
}

struct save {
    struct cr_tree *tree; /* NULL: the nodes are those of a file */
    struct cr_tree_file from;
    struct cr_tree_sink *sink;
    struct cr_tree_page page;
};

/* Gives the copy of a node the place of its page. The node in the tree gets it, too: unless a
 * change has replaced that node, neither the next save nor cr_tree_unload will store the page
 * again. */
static bool save_page(struct save *save, uint64_t reference, struct cr_tree_inner *copy,
                      const struct cr_hash *node_digest)
{
    if (copy->page != 0 || !cr_tree_has_loaded_group(copy)) return true;
    for (uint32_t child = 0; save->tree && child < CR_TREE_FANOUT; child++) {
        const uint64_t group = copy->children[child];
        if (cr_tree_count(group) > 0)
            cr_prefetch(cr_tree_at(save->tree, group), cr_tree_node_bytes(group));
    }
    const struct cr_hash digest = cr_tree_page_digest(copy, node_digest);
    if (!cr_tree_make_page(&save->from, copy, &digest, &save->page)) return false;
    const uint64_t place = save->sink->store.put(save->sink->store.context, &save->page);
    if (save->tree) ((struct cr_tree_inner *)cr_tree_at(save->tree, reference))->page = place;
    atomic_init(&copy->page, place);
    return place != 0;
}

/* Whether a tree without pages can have this node. Only its root may be empty. */
static bool can_convert(const struct cr_tree_inner *node, uint32_t depth)
{
    uint64_t all = 0;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        all |= node->children[child];
    return node->page == 0 && !cr_tree_is_stored(all) && (all != 0 || depth == 0);
}

/* Replaces `reference` by that of the saved node. `digest`: in its parent; NULL for the root. */
static bool save_node(struct save *save, uint64_t *reference, const struct cr_hash *digest,
                      uint32_t depth)
{
    struct cr_tree_sink *sink = save->sink;
    const struct cr_tree_inner *node = cr_tree_file_node(&save->from, *reference, depth);
    struct cr_tree_inner copy;
    if (!node || (!save->tree && !can_convert(node, depth))) return false;
    cr_tree_copy_inner(&copy, node, 0); /* older than all new nodes */
    copy.loaded = 0;
    if (!save_page(save, *reference, &copy, digest)) return false;
    if (copy.page != 0) sink->needs(sink->context, copy.page);
    if (cr_tree_is_bottom(&copy, digest)) {
        *reference = CR_TREE_STORED_NODE | copy.page;
        return true;
    }
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        uint64_t *below = &copy.children[child];
        if (depth == 0 && save->tree) atomic_store(&save->tree->saved_children, child);
        if (*below & CR_TREE_STORED_NODE) sink->needs(sink->context, cr_tree_place(*below));
        if (cr_tree_count(*below) > 0) *below = CR_TREE_STORED_GROUP | copy.page;
        if (!cr_tree_is_inner(*below)) continue;
        if (!save_node(save, below, &copy.digests[child], depth + CR_TREE_LEVELS)) return false;
    }
    *reference = sink->at / CR_TREE_ALIGN;
    sink->at += sizeof copy;
    return sink->write(sink->context, &copy, sizeof copy);
}

bool cr_tree_save(struct cr_tree *tree, const struct cr_tree_view *view, struct cr_tree_sink *sink,
                  uint64_t *root)
{
    struct save save = {.tree = tree, .from = cr_tree_as_file(tree), .sink = sink};
    *root = view->root;
    return save_node(&save, root, NULL, 0);
}

bool cr_tree_file_convert(const struct cr_tree_file *file, struct cr_tree_sink *sink,
                          uint64_t *root)
{
    struct save save = {.from = *file, .sink = sink};
    *root = file->root;
    return cr_tree_is_inner(*root) && save_node(&save, root, NULL, 0);
}

uint8_t *cr_tree_load_begin(struct cr_tree *tree, uint64_t bytes)
{
    CR_ASSERT(cr_tree_entries(tree) == 0 && atomic_load(&tree->published_version) == 0);
    return bytes <= tree->bytes_max ? tree->memory : NULL;
}

void cr_tree_load_end(struct cr_tree *tree, uint64_t bytes, uint64_t root, uint64_t entries)
{
    CR_ASSERT(cr_tree_is_inner(root) && bytes % CR_TREE_ALIGN == 0);
    tree->unused_from = bytes;
    tree->root = root;
    tree->branches[0].entries += entries;
    tree->version = 0; /* that of the saved nodes */
}
