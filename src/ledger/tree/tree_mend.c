/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tree/tree_mend.h"

#include "ledger/tree/tree_internal.h"

uint64_t cr_tree_prefix_of(const uint8_t *key)
{
    return __builtin_bswap64(cr_load_le(key, 8));
}

static struct cr_hash key_of(uint64_t prefix)
{
    struct cr_hash key = {{0}};
    cr_store_le(key.bytes, __builtin_bswap64(prefix), 8);
    return key;
}

static bool share(uint64_t a, uint64_t b, uint32_t bits)
{
    return bits == 0 || (a ^ b) >> (64 - bits) == 0;
}

/* `bits`: of the child. */
static uint64_t prefix_below(uint64_t prefix, uint32_t child, uint32_t bits)
{
    return prefix | (uint64_t)child << (64 - bits);
}

/* ---- what is missing ---- */

static void find_page(const struct cr_tree *tree, const struct cr_tree_inner *node, uint64_t prefix,
                      uint32_t depth, uint64_t place, struct cr_tree_page_parts *out)
{
    const uint32_t bits = depth + CR_TREE_LEVELS;
    if (bits + CR_TREE_LEVELS > CR_TREE_PART_BITS_MAX) return;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child], own = prefix_below(prefix, child, bits);
        if (cr_tree_is_inner(below)) {
            find_page(tree, cr_tree_at(tree, below), own, bits, place, out);
        } else if (cr_tree_is_stored(below) && cr_tree_place(below) == place &&
                   out->count < CR_TREE_FANOUT) {
            out->depth = cr_tree_has_children(below) ? bits : depth;
            out->parts[out->count++] = (struct cr_tree_part){own, bits, node->digests[child]};
        }
    }
}

struct cr_tree_page_parts cr_tree_find_page(const struct cr_tree_view *view, uint64_t place)
{
    struct cr_tree_page_parts parts = {0};
    find_page(view->tree, cr_tree_at(view->tree, view->root), 0, 0, place, &parts);
    return parts;
}

struct search {
    const struct cr_hash *digest;
    bool is_found;
};

static void compare_leaf(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct search *search = context;
    (void)place;
    search->is_found |= cr_hash_equal(digest, search->digest);
}

static bool has_leaf(const struct cr_tree_view *view, const struct cr_hash *digest, uint64_t prefix,
                     uint32_t bits)
{
    const struct cr_hash key = key_of(prefix);
    struct search search = {.digest = digest};
    cr_tree_scan(view, &key, bits, compare_leaf, &search);
    return search.is_found;
}

bool cr_tree_find_leaf(const struct cr_tree_view *view, const struct cr_hash *digest,
                       uint64_t guess, struct cr_tree_part *out)
{
    *out = (struct cr_tree_part){guess, CR_TREE_PART_BITS_MAX, *digest};
    if (has_leaf(view, digest, guess, CR_TREE_PART_BITS_MAX)) return true;
    for (uint32_t bits = 1; bits <= CR_TREE_PART_BITS_MAX; bits++)
        if (!has_leaf(view, digest, out->prefix, bits)) out->prefix ^= UINT64_C(1) << (64 - bits);
    return has_leaf(view, digest, out->prefix, CR_TREE_PART_BITS_MAX);
}

/* ---- the leaves of a part ---- */

/* They have different prefixes, so no entry is read. */
static struct cr_hash digest_of(const struct cr_tree_leaf *leaves, uint32_t count, uint32_t bits)
{
    return cr_tree_group_digest(&(struct cr_tree_source){0}, leaves, count, bits, NULL, bits);
}

bool cr_tree_part_has(const struct cr_tree_part *part, const struct cr_tree_leaf *leaves,
                      uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (!share(leaves[i].prefix, part->prefix, part->bits)) return false;
        if (!cr_state_digest_is_leaf(&leaves[i].digest)) return false;
        if (i > 0 && leaves[i - 1].prefix >= leaves[i].prefix) return false;
    }
    const struct cr_hash digest = digest_of(leaves, count, part->bits);
    return count > 0 && cr_hash_equal(&digest, &part->digest);
}

struct gathering {
    const struct cr_tree_file *file;
    const struct cr_tree_part *part;
    struct cr_tree_buffer buffer;
    struct cr_tree_leaf *leaves;
    uint32_t count;
};

static bool gather_group(struct gathering *g, const struct cr_tree_inner *node, uint32_t child,
                         uint32_t bits)
{
    const uint64_t below = node->children[child];
    const struct cr_tree_group group =
        cr_tree_is_stored(below)
            ? cr_tree_stored_group(&g->buffer, node, child)
            : (struct cr_tree_group){cr_tree_file_node(g->file, below, bits), cr_tree_count(below)};
    if (!group.leaves || g->buffer.has_failed) return false;
    for (const struct cr_tree_leaf *leaf = group.leaves; leaf < group.leaves + group.count;
         leaf++) {
        if (!share(leaf->prefix, g->part->prefix, g->part->bits)) continue;
        if (g->count == CR_TREE_PAGE_LEAVES_MAX) return false;
        g->leaves[g->count++] =
            (struct cr_tree_leaf){leaf->digest, leaf->prefix, leaf->place, leaf->fingerprint};
    }
    return true;
}

/* False: there are too many, or the file is damaged. */
static bool gather(struct gathering *g, const struct cr_tree_inner *node, uint64_t prefix,
                   uint32_t depth)
{
    const uint32_t bits = depth + CR_TREE_LEVELS;
    bool is_good = node && !g->buffer.has_failed && bits <= CR_TREE_PART_BITS_MAX;
    for (uint32_t child = 0; is_good && child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child], own = prefix_below(prefix, child, bits);
        if (below == 0 || !share(own, g->part->prefix, (uint32_t)cr_min(bits, g->part->bits)))
            continue;
        if (!cr_tree_has_children(below))
            is_good = gather_group(g, node, child, bits);
        else if (cr_tree_is_stored(below))
            is_good = gather(g, cr_tree_stored_node(&g->buffer, node, child), own, bits);
        else
            is_good = gather(g, cr_tree_file_node(g->file, below, bits), own, bits);
    }
    return is_good;
}

static uint32_t read_part(const struct cr_tree_file *file, const struct cr_tree_source *source,
                          const struct cr_tree_part *part, struct cr_tree_leaf *out)
{
    struct gathering g = {.file = file, .part = part, .leaves = out};
    CR_ASSERT(part->bits <= CR_TREE_PART_BITS_MAX);
    cr_tree_buffer_init(&g.buffer, source);
    const bool is_read = gather(&g, cr_tree_file_node(file, file->root, 0), 0, 0);
    return is_read && cr_tree_part_has(part, out, g.count) ? g.count : 0;
}

uint32_t cr_tree_read_part(const struct cr_tree_view *view, const struct cr_tree_part *part,
                           struct cr_tree_leaf out[CR_TREE_PAGE_LEAVES_MAX])
{
    struct cr_tree_file memory = cr_tree_as_file(view->tree);
    memory.root = view->root;
    return read_part(&memory, &view->source, part, out);
}

uint32_t cr_tree_file_read_part(const struct cr_tree_file *file, const struct cr_tree_part *part,
                                struct cr_tree_leaf out[CR_TREE_PAGE_LEAVES_MAX])
{
    return read_part(file, &file->source, part, out);
}

/* ---- the page ---- */

bool cr_tree_complete_page(struct cr_tree_page *page, uint32_t count, uint32_t depth,
                           const struct cr_hash *digest)
{
    const uint32_t bits = depth + CR_TREE_LEVELS;
    for (uint32_t child = 0, first = 0, end = 0; child < CR_TREE_FANOUT; child++, first = end) {
        while (end < count && (page->leaves[end].prefix >> (64 - bits)) % CR_TREE_FANOUT == child)
            end++;
        if (end - first > CR_TREE_GROUP_MAX) return false;
        page->counts[child] = (uint8_t)(end - first);
        page->digests[child] = digest_of(page->leaves + first, end - first, bits);
    }
    cr_tree_set_check(page, digest);
    return cr_tree_page_leaves(page) == count;
}
