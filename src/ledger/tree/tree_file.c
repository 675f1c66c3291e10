/* SPDX-License-Identifier: Apache-2.0 */
/* tree_file.c: reads a saved tree in place. Its groups are in pages, or among its inner nodes. */
#include "ledger/tree/tree_internal.h"

static const struct cr_tree_inner empty;

/* A walk from the root. What cannot be read looks empty, and the buffer has failed. */
struct walk {
    const struct cr_tree_file *file;
    struct cr_tree_buffer buffer;
};

static const struct cr_tree_inner *read_inner(struct walk *walk, uint64_t reference, uint32_t depth)
{
    const struct cr_tree_inner *node =
        cr_tree_is_inner(reference) ? cr_tree_file_node(walk->file, reference, depth) : NULL;
    walk->buffer.has_failed |= !node;
    return node ? node : &empty;
}

static const struct cr_tree_inner *begin_walk(struct walk *walk, const struct cr_tree_file *file)
{
    walk->file = file;
    cr_tree_buffer_init(&walk->buffer, &file->source);
    return read_inner(walk, file->root, 0);
}

/* `depth`: of the child. */
static const struct cr_tree_inner *node_below(struct walk *walk, const struct cr_tree_inner *node,
                                              uint32_t child, uint32_t depth)
{
    if (cr_tree_is_stored(node->children[child]) && depth <= UINT8_MAX)
        return cr_tree_stored_node(&walk->buffer, node, child);
    return read_inner(walk, node->children[child], depth);
}

static struct cr_tree_group group_below(struct walk *walk, const struct cr_tree_inner *node,
                                        uint32_t child, uint32_t depth)
{
    const uint64_t below = node->children[child];
    if (below == 0) return (struct cr_tree_group){0};
    if (cr_tree_is_stored(below)) return cr_tree_stored_group(&walk->buffer, node, child);
    const struct cr_tree_leaf *leaves = cr_tree_file_node(walk->file, below, depth);
    walk->buffer.has_failed |= !leaves;
    return (struct cr_tree_group){leaves, leaves ? cr_tree_count(below) : 0};
}

/* ---- subtrees of a saved tree ---- */

_Static_assert((int)CR_SUBTREE_LEVELS == (int)CR_TREE_LEVELS &&
                   (int)CR_SUBTREE_ENTRIES_MAX == (int)CR_TREE_GROUP_MAX &&
                   CR_TREE_NODE_BYTES_MAX == CR_TREE_GROUP_MAX * CR_TREE_UNIT_BYTES,
               "a subtree is one node");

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

static bool write_group(const struct cr_tree_file *file, struct cr_tree_group group,
                        const struct cr_subtree_path *path, struct cr_writer *out)
{
    struct cr_tree_leaf leaves[CR_TREE_GROUP_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < group.count; i++)
        if (may_share(group.leaves[i].prefix, cr_tree_prefix(&path->key), path->depth))
            leaves[count++] = group.leaves[i];
    return (path->divide && divide_group(file, leaves, count, path, out)) ||
           write_entries(file, leaves, count, path, out);
}

bool cr_tree_file_subtree(const struct cr_tree_file *file, const struct cr_subtree_path *path,
                          struct cr_writer *out)
{
    struct walk walk __attribute__((uninitialized));
    const struct cr_tree_inner *node = begin_walk(&walk, file);
    for (uint32_t depth = 0; !walk.buffer.has_failed && depth <= path->depth;) {
        if (depth == path->depth) {
            cr_write_le(out, CR_SUBTREE_DIVIDED, 1);
            cr_write_bytes(out, node->digests, sizeof node->digests);
            return true;
        }
        /* A path that ends inside of a node names a single entry, in one of several children. */
        uint32_t child = cr_tree_child(&path->key, depth);
        while (node->children[child] == 0 && child < CR_TREE_FANOUT - 1)
            child++;
        depth += CR_TREE_LEVELS;
        if (!cr_tree_has_children(node->children[child]))
            return write_group(file, group_below(&walk, node, child, depth), path, out);
        node = node_below(&walk, node, child, depth);
    }
    return false;
}

struct cr_tree_entry cr_tree_file_find(const struct cr_tree_file *file, const struct cr_hash *key)
{
    struct walk walk __attribute__((uninitialized));
    const struct cr_tree_inner *node = begin_walk(&walk, file);
    uint32_t child = cr_tree_child(key, 0), depth = CR_TREE_LEVELS;
    for (; cr_tree_has_children(node->children[child]); depth += CR_TREE_LEVELS) {
        node = node_below(&walk, node, child, depth);
        if (walk.buffer.has_failed) break;
        child = cr_tree_child(key, depth);
    }
    const struct cr_tree_group group = group_below(&walk, node, child, depth);
    for (uint32_t i = 0; i < group.count; i++) {
        if (group.leaves[i].prefix != cr_tree_prefix(key)) continue;
        const struct cr_tree_entry entry = cr_tree_read(&file->source, &group.leaves[i]);
        if (entry.key && cr_hash_equal(entry.key, key)) return entry;
    }
    return (struct cr_tree_entry){.key = NULL};
}

/* ---- writing a saved tree without pages ---- */

/* `leaves`: 0 for an inner node. */
static bool write_node(struct cr_tree_sink *sink, const void *node, uint64_t leaves,
                       uint64_t *reference)
{
    *reference = leaves << 56 | sink->at / CR_TREE_ALIGN;
    sink->at += cr_tree_node_bytes(*reference);
    return sink->write(sink->context, node, cr_tree_node_bytes(*reference));
}

/* `depth`: of the node's children. */
static bool flatten_node(struct walk *walk, const struct cr_tree_inner *node, uint32_t depth,
                         struct cr_tree_sink *sink, uint64_t *reference)
{
    struct cr_tree_inner flat = {0};
    memcpy(flat.digests, node->digests, sizeof flat.digests);
    for (uint32_t i = 0; i < CR_TREE_FANOUT; i++) {
        uint64_t *child = &flat.children[i];
        if (cr_tree_has_children(node->children[i])) {
            const struct cr_tree_inner *below = node_below(walk, node, i, depth);
            if (!flatten_node(walk, below, depth + CR_TREE_LEVELS, sink, child)) return false;
        } else {
            const struct cr_tree_group group = group_below(walk, node, i, depth);
            if (group.count > 0 && !write_node(sink, group.leaves, group.count, child))
                return false;
        }
        if (walk->buffer.has_failed) return false;
    }
    return write_node(sink, &flat, 0, reference);
}

bool cr_tree_file_flatten(const struct cr_tree_file *file, struct cr_tree_sink *sink,
                          uint64_t *root)
{
    struct walk walk __attribute__((uninitialized));
    return flatten_node(&walk, begin_walk(&walk, file), CR_TREE_LEVELS, sink, root);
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

/* It walks a tree and its basis side by side. Without a basis, all old nodes are empty. */
struct check {
    struct walk walk, old_walk;
    const struct cr_tree_basis *basis;
    cr_tree_each *each;
};

static bool has_leaf(struct cr_tree_group group, const struct cr_tree_leaf *leaf)
{
    for (uint32_t i = 0; i < group.count; i++) {
        if (group.leaves[i].place == leaf->place)
            return cr_hash_equal(&group.leaves[i].digest, &leaf->digest);
    }
    return false;
}

static bool check_group(const struct check *check, struct cr_tree_group group,
                        struct cr_tree_group old, uint32_t depth, struct cr_hash *out)
{
    const struct cr_tree_source *source = &check->walk.file->source;
    for (uint32_t i = 0; i < group.count; i++) {
        const struct cr_tree_leaf *leaf = &group.leaves[i];
        if (i > 0 && !are_in_order(source, leaf - 1, depth)) return false;
        if (!has_leaf(old, leaf)) check->each(source->context, leaf->place, &leaf->digest);
    }
    *out = cr_tree_group_digest(source, group.leaves, group.count, depth, NULL, 0);
    return true;
}

static bool is_unchanged(const struct check *check, const struct cr_tree_inner *node,
                         const struct cr_tree_inner *old, uint32_t child)
{
    const uint64_t below = node->children[child];
    return check->basis && cr_tree_is_stored(below) && below == old->children[child] &&
           cr_hash_equal(&node->digests[child], &old->digests[child]) &&
           check->basis->is_shared(check->walk.file->source.context, cr_tree_place(below));
}

/* `depth`: of the node's children. */
static bool check_node(struct check *check, const struct cr_tree_inner *node,
                       const struct cr_tree_inner *old, uint32_t depth, struct cr_hash *out)
{
    struct walk *walk = &check->walk, *old_walk = &check->old_walk;
    struct cr_hash digests[2 * CR_TREE_FANOUT], found;
    for (uint32_t i = 0; i < CR_TREE_FANOUT; i++) {
        const bool had_children = cr_tree_has_children(old->children[i]);
        if (is_unchanged(check, node, old, i)) continue;
        if (cr_tree_has_children(node->children[i])) {
            const struct cr_tree_inner *below = node_below(walk, node, i, depth);
            const struct cr_tree_inner *old_below =
                had_children ? node_below(old_walk, old, i, depth) : &empty;
            if (!check_node(check, below, old_below, depth + CR_TREE_LEVELS, &found)) return false;
        } else {
            const struct cr_tree_group group = group_below(walk, node, i, depth);
            const struct cr_tree_group old_group =
                group_below(old_walk, had_children ? &empty : old, i, depth);
            if (!check_group(check, group, old_group, depth, &found)) return false;
        }
        if (walk->buffer.has_failed || !cr_hash_equal(&found, &node->digests[i])) return false;
    }
    cr_tree_expand(node, digests);
    *out = digests[1];
    return true;
}

bool cr_tree_file_check_changes(const struct cr_tree_file *file, const struct cr_tree_basis *basis,
                                cr_tree_each *each, struct cr_hash *top)
{
    struct check check = {.basis = basis, .each = each, .old_walk.file = file};
    const struct cr_tree_inner *old = basis ? begin_walk(&check.old_walk, &basis->file) : &empty;
    return check_node(&check, begin_walk(&check.walk, file), old, CR_TREE_LEVELS, top);
}

bool cr_tree_file_check(const struct cr_tree_file *file, cr_tree_each *each, struct cr_hash *top)
{
    return cr_tree_file_check_changes(file, NULL, each, top);
}
