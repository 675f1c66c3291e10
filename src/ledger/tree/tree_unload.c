/* SPDX-License-Identifier: Apache-2.0 */
/* tree_unload.c: finds pages, and takes them out of the memory. */
#include "ledger/tree/tree_internal.h"

/* A leaf, its share of a bottom node with few leaves, and of free blocks. */
enum { LOADED_LEAF_BYTES = 80 };

uint64_t cr_tree_bytes_loaded(const struct cr_tree *tree, bool with_held)
{
    uint64_t leaves = 0;
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        leaves += tree->branches[i].leaves - (with_held ? 0 : tree->branches[i].leaves_retired);
    return leaves * LOADED_LEAF_BYTES;
}

static void copy_page(const struct cr_tree *tree, const struct cr_tree_inner *node,
                      const struct cr_hash *digest, struct cr_tree_page *out)
{
    const struct cr_tree_file memory = cr_tree_as_file(tree);
    const bool is_made = cr_tree_make_page(&memory, node, digest, out);
    CR_ASSERT(is_made);
}

/* ---- unloading ---- */

static bool unload_groups(struct cr_tree_branch *branch, const struct cr_tree_store *store,
                          struct cr_tree_inner *node, const struct cr_hash *node_digest)
{
    uint64_t place = node->page;
    if (place == 0 && cr_tree_has_loaded_group(node)) {
        struct cr_tree_page page __attribute__((uninitialized));
        const struct cr_hash digest = cr_tree_page_digest(node, node_digest);
        copy_page(branch->tree, node, &digest, &page);
        node->page = place = store->put(store->context, &page);
        if (place == 0) return false;
    }
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        if (!cr_tree_is_inner(node->children[child])) node->loaded &= (uint8_t) ~(1u << child);
        if (cr_tree_count(node->children[child]) == 0) continue;
        cr_tree_drop_group(branch, node, child);
        node->children[child] = CR_TREE_STORED_GROUP | place;
    }
    return true;
}

bool cr_tree_unload(struct cr_tree *tree, const struct cr_tree_store *store,
                    const struct cr_hash *key)
{
    struct cr_tree_branch *branch = &tree->branches[cr_tree_branch_of(key)];
    struct cr_tree_path path __attribute__((uninitialized));
    if (cr_tree_own_root(tree)->changed != 0) (void)cr_tree_top(tree); /* pages have digests */
    cr_tree_follow(branch, key, &path);
    for (uint32_t i = path.count - 1; i > 0; i--) {
        struct cr_tree_inner *node = path.nodes[i], *parent = path.nodes[i - 1];
        const uint32_t child = path.children[i - 1];
        if (!unload_groups(branch, store, node, &parent->digests[child])) return false;
        if (node->loaded == 0) parent->loaded &= (uint8_t) ~(1u << child);
        if (!cr_tree_is_bottom(node, &parent->digests[child])) continue;
        const uint64_t place = node->page;
        cr_tree_give(branch, parent->children[child]);
        parent->children[child] = CR_TREE_STORED_NODE | place;
    }
    return unload_groups(branch, store, path.nodes[0], NULL);
}

/* ---- finding ---- */

/* Makes a key lead to this child. */
static void set_child(struct cr_hash *key, uint32_t depth, uint32_t child)
{
    for (uint32_t at = depth; at < depth + CR_TREE_LEVELS && at < CR_TREE_DEPTH_MAX; at++) {
        const uint32_t bit = child >> (depth + CR_TREE_LEVELS - 1 - at) & 1;
        if (cr_state_key_bit(key, at) != bit) key->bytes[at / 8] ^= (uint8_t)(0x80 >> at % 8);
    }
}

bool cr_tree_next_loaded(const struct cr_tree *tree, struct cr_hash *cursor)
{
    const struct cr_tree_inner *root = cr_tree_at(tree, tree->root), *node = root;
    for (uint32_t depth = 0; node->loaded != 0; depth += CR_TREE_LEVELS) {
        uint32_t child = cr_tree_child(cursor, depth);
        while ((node->loaded >> child & 1) == 0)
            child = (child + 1) % CR_TREE_FANOUT;
        set_child(cursor, depth, child);
        if (!cr_tree_is_inner(node->children[child])) break;
        node = cr_tree_at(tree, node->children[child]);
    }
    return root->loaded != 0;
}

struct scan {
    const struct cr_tree *tree;
    uint64_t first, last; /* prefixes */
    cr_tree_each_page *each;
    void *context;
};

static void show_own_page(const struct scan *scan, const struct cr_tree_inner *node,
                          const struct cr_hash *digest, struct cr_hash key, uint32_t depth)
{
    const uint64_t place = node->page;
    for (uint32_t child = 0; place != 0 && child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child];
        if (below == 0 || cr_tree_has_children(below)) continue;
        set_child(&key, depth, child);
        const struct cr_tree_stored page = {place, cr_tree_page_digest(node, digest), key,
                                            cr_tree_is_stored(below) ? NULL : node};
        scan->each(scan->context, &page);
        return;
    }
}

/* A page belongs to the slice with the least key of its node, whether that is loaded or not. */
static void scan_node(const struct scan *scan, const struct cr_tree_inner *node,
                      const struct cr_hash *digest, struct cr_hash key, uint32_t depth)
{
    if (cr_tree_prefix(&key) >= scan->first) show_own_page(scan, node, digest, key, depth);
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child];
        const uint32_t bits = depth + CR_TREE_LEVELS;
        if (!cr_tree_has_children(below)) continue;
        set_child(&key, depth, child);
        const uint64_t least = cr_tree_prefix(&key);
        const uint64_t most = least | (bits < 64 ? UINT64_MAX >> bits : 0);
        if (least > scan->last || most < scan->first) continue;
        if (cr_tree_is_inner(below)) {
            scan_node(scan, cr_tree_at(scan->tree, below), &node->digests[child], key, bits);
        } else if (least >= scan->first) {
            const struct cr_tree_stored page = {cr_tree_place(below), node->digests[child], key,
                                                NULL};
            scan->each(scan->context, &page);
        }
    }
}

void cr_tree_scan_pages(const struct cr_tree_view *view, uint64_t slice, uint32_t bits,
                        cr_tree_each_page *each, void *context)
{
    CR_ASSERT(bits > 0 && bits < 64);
    const uint64_t first = slice << (64 - bits);
    const struct scan scan = {view->tree, first, first | UINT64_MAX >> bits, each, context};
    scan_node(&scan, cr_tree_at(view->tree, view->root), NULL, (struct cr_hash){{0}}, 0);
}

void cr_tree_copy_page(const struct cr_tree_view *view, const struct cr_tree_stored *page,
                       struct cr_tree_page *out)
{
    copy_page(view->tree, page->loaded, &page->digest, out);
}
