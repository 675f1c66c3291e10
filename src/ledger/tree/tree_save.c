/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tree/tree_save.h"

#include "ledger/tree/tree_internal.h"

static bool write_node(struct cr_tree_sink *sink, const void *node, size_t bytes, uint32_t count,
                       uint64_t *out)
{
    *out = sink->at / CR_TREE_ALIGN | (uint64_t)count << 56;
    sink->at += bytes;
    return sink->write(sink->context, node, bytes);
}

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

/* Replaces `reference` by that of the saved node. */
static bool save_node(struct cr_tree *tree, struct cr_tree_sink *sink, uint64_t *reference,
                      bool is_root)
{
    const uint32_t count = cr_tree_count(*reference);
    const void *node = cr_tree_at(tree, *reference);
    if (*reference == 0) return true;
    if (count > 0)
        return write_node(sink, node, count * sizeof(struct cr_tree_leaf), count, reference);

    struct cr_tree_inner copy = *(const struct cr_tree_inner *)node;
    copy.version = 0; /* older than all new nodes */
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        cr_prefetch(cr_tree_at(tree, copy.children[child]),
                    cr_tree_node_bytes(copy.children[child]));
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        if (is_root) atomic_store(&tree->saved_children, child);
        if (!save_node(tree, sink, &copy.children[child], false)) return false;
    }
    return write_node(sink, &copy, sizeof copy, 0, reference);
}

bool cr_tree_save(struct cr_tree *tree, const struct cr_tree_view *view, struct cr_tree_sink *sink,
                  uint64_t *root)
{
    *root = view->root;
    return save_node(tree, sink, root, true);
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

/* ---- subtrees of a saved tree ---- */

_Static_assert((int)CR_SUBTREE_LEVELS == (int)CR_TREE_LEVELS &&
                   (int)CR_SUBTREE_ENTRIES_MAX == (int)CR_TREE_GROUP_MAX &&
                   CR_TREE_NODE_BYTES_MAX == CR_TREE_GROUP_MAX * CR_TREE_UNIT_BYTES,
               "a subtree is one node");

static const void *read_node(const struct cr_tree_file *file, uint64_t reference, uint32_t depth)
{
    if (cr_tree_count(reference) > CR_TREE_GROUP_MAX) return NULL;
    return file->read(file->source.context, depth, cr_tree_offset(reference),
                      cr_tree_node_bytes(reference));
}

/* Whether the first `bits` bits of two keys can be equal, judged by their prefixes. */
static bool may_share(uint64_t a, uint64_t b, uint32_t bits)
{
    return bits == 0 || (a ^ b) >> (64 - cr_min(bits, 64)) == 0;
}

/* False: it is not worth it, or the prefixes alone do not order these entries. */
static bool divide_group(const struct cr_tree_file *file, const struct cr_tree_leaf *leaves,
                         uint32_t count, const struct cr_subtree_path *path, struct cr_writer *out)
{
    if (count <= 2 || path->depth + CR_SUBTREE_LEVELS > 64) return false;
    for (uint32_t i = 1; i < count; i++)
        if (leaves[i - 1].prefix >= leaves[i].prefix) return false;
    cr_write_le(out, CR_SUBTREE_DIVIDED, 1);
    for (uint32_t part = 0; part < CR_SUBTREE_PARTS; part++) {
        const struct cr_subtree_path below = cr_subtree_half(
            cr_subtree_half(cr_subtree_half(*path, part >> 2), part >> 1 & 1), part & 1);
        const struct cr_hash digest = cr_tree_group_digest(&file->source, leaves, count,
                                                           path->depth, &below.key, below.depth);
        cr_write_hash(out, &digest);
    }
    return true;
}

static bool write_entries(const struct cr_tree_file *file, const struct cr_tree_leaf *leaves,
                          uint32_t leaves_count, const struct cr_subtree_path *path,
                          struct cr_writer *out)
{
    uint8_t *count = out->bytes + out->position;
    cr_write_le(out, 0, 1);
    for (uint32_t i = 0; i < leaves_count; i++) {
        const struct cr_tree_entry entry = cr_tree_read(&file->source, &leaves[i]);
        if (!entry.key || entry.value.count > CR_ENTRY_BYTES_MAX) return false;
        if (!cr_subtree_has(path, entry.key)) continue;
        cr_write_hash(out, entry.key);
        cr_write_le(out, entry.value.count, 2);
        cr_write_bytes(out, entry.value.bytes, entry.value.count);
        ++*count;
    }
    return *count > 0;
}

static bool write_group(const struct cr_tree_file *file, uint64_t reference, uint32_t depth,
                        const struct cr_subtree_path *path, struct cr_writer *out)
{
    const struct cr_tree_leaf *group = read_node(file, reference, depth);
    struct cr_tree_leaf leaves[CR_TREE_GROUP_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; group && i < cr_tree_count(reference); i++)
        if (may_share(group[i].prefix, cr_tree_prefix(&path->key), path->depth))
            leaves[count++] = group[i];
    return (path->divide && divide_group(file, leaves, count, path, out)) ||
           write_entries(file, leaves, count, path, out);
}

bool cr_tree_file_subtree(const struct cr_tree_file *file, const struct cr_subtree_path *path,
                          struct cr_writer *out)
{
    uint64_t reference = file->root;
    uint32_t depth = 0;
    for (; cr_tree_is_inner(reference); depth += CR_TREE_LEVELS) {
        const struct cr_tree_inner *node = read_node(file, reference, depth);
        if (!node || depth > path->depth) return false;
        if (depth == path->depth) {
            cr_write_le(out, CR_SUBTREE_DIVIDED, 1);
            cr_write_bytes(out, node->digests, sizeof node->digests);
            return true;
        }
        /* A path that ends inside of a node names a single entry, in one of several children. */
        uint32_t child = cr_tree_child(&path->key, depth);
        while (node->children[child] == 0 && child < CR_TREE_FANOUT - 1)
            child++;
        reference = node->children[child];
    }
    return write_group(file, reference, depth, path, out);
}

struct cr_tree_entry cr_tree_file_find(const struct cr_tree_file *file, const struct cr_hash *key)
{
    uint64_t reference = file->root;
    uint32_t depth = 0;
    for (; cr_tree_is_inner(reference); depth += CR_TREE_LEVELS) {
        const struct cr_tree_inner *node =
            depth < UINT8_MAX ? read_node(file, reference, depth) : NULL;
        reference = node ? node->children[cr_tree_child(key, depth)] : 0;
    }
    const struct cr_tree_leaf *group = reference != 0 ? read_node(file, reference, depth) : NULL;
    for (uint32_t i = 0; group && i < cr_tree_count(reference); i++) {
        if (group[i].prefix != cr_tree_prefix(key)) continue;
        const struct cr_tree_entry entry = cr_tree_read(&file->source, &group[i]);
        if (entry.key && cr_hash_equal(entry.key, key)) return entry;
    }
    return (struct cr_tree_entry){.key = NULL};
}

/* ---- checking a saved tree ---- */

/* Whether two keys share `depth` bits and ascend. Only such a group has a digest. */
static bool are_in_order(const struct cr_tree_source *source, const struct cr_tree_leaf pair[2],
                         uint32_t depth)
{
    for (uint32_t bit = 0; bit <= UINT8_MAX; bit++) {
        const uint32_t first = cr_tree_leaf_bit(source, &pair[0], bit);
        if (first != cr_tree_leaf_bit(source, &pair[1], bit)) return first == 0 && bit >= depth;
    }
    return false;
}

static bool check_node(const struct cr_tree_file *file, cr_tree_each *each, uint64_t reference,
                       uint32_t depth, struct cr_hash *out)
{
    const void *node = depth <= UINT8_MAX ? read_node(file, reference, depth) : NULL;
    const uint32_t count = cr_tree_count(reference);
    if (!node) return false;
    if (count > 0) {
        const struct cr_tree_leaf *leaves = node;
        for (uint32_t i = 0; i < count; i++) {
            if (i > 0 && !are_in_order(&file->source, &leaves[i - 1], depth)) return false;
            each(file->source.context, leaves[i].place, &leaves[i].digest);
        }
        *out = cr_tree_group_digest(&file->source, leaves, count, depth, NULL, 0);
        return true;
    }
    const struct cr_tree_inner *inner = node;
    struct cr_hash digests[2 * CR_TREE_FANOUT];
    for (uint32_t i = 0; i < CR_TREE_FANOUT; i++) {
        const uint64_t child = inner->children[i];
        struct cr_hash found = {{0}};
        if (child != 0 && !check_node(file, each, child, depth + CR_TREE_LEVELS, &found))
            return false;
        if (!cr_hash_equal(&found, &inner->digests[i])) return false;
    }
    cr_tree_expand(inner, digests);
    *out = digests[1];
    return true;
}

bool cr_tree_file_check(const struct cr_tree_file *file, cr_tree_each *each, struct cr_hash *top)
{
    return cr_tree_is_inner(file->root) && check_node(file, each, file->root, 0, top);
}
