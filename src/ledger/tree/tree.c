/* SPDX-License-Identifier: Apache-2.0 */
/* tree.c: puts, erases and finds entries. */
#include "ledger/tree/tree.h"

#include "ledger/tree/tree_internal.h"

enum {
    MERGE_MAX = 8, /* an inner node with this few entries becomes a group; half a full group */
    AHEAD = 32,    /* changes whose paths are fetched from memory together */
};

/* ---- memory ---- */

static void start_empty(struct cr_tree *tree)
{
    tree->unused_from = CR_TREE_UNIT_BYTES;
    tree->unused_to = tree->bytes_max;
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        tree->branches[i] = (struct cr_tree_branch){.tree = tree};
    tree->version = 1;
    tree->published_entries = 0;
    tree->root = cr_tree_take(&tree->branches[CR_TREE_ROOT_BRANCH], 0);
    struct cr_tree_inner *root = cr_tree_at(tree, tree->root);
    memset(root, 0, sizeof *root);
    root->version = 1;
}

struct cr_tree *cr_tree_init(struct cr_arena *arena, size_t bytes,
                             const struct cr_tree_source *source)
{
    struct cr_tree *tree = cr_arena_take(arena, 1, sizeof *tree);
    struct cr_tree_hashing *hashing = cr_arena_take_raw(arena, 1, sizeof *hashing);
    uint8_t *memory = cr_arena_take_raw(arena, 1, bytes);
    if (!tree) return NULL; /* the arena only measures */
    tree->writer = (struct cr_tree_writer){tree, *source, hashing};
    tree->memory = memory;
    tree->bytes_max = bytes / 64 * 64; /* upper nodes are whole cache lines */
    start_empty(tree);
    return tree;
}

/* Nodes take about 80 bytes for each entry. But an attacker can put 17 keys that share 48 bits,
 * which a GPU finds in some days, and erase 8 of them: 9 entries then have 14 inner nodes of their
 * own. Unused memory costs only address space. */
size_t cr_tree_bytes_for(uint64_t entries)
{
    return (size_t)entries * 1024 + (size_t)64 * 1024;
}

void cr_tree_clear(struct cr_tree *tree)
{
    for (uint32_t i = 0; i < CR_TREE_READERS_MAX; i++)
        CR_ASSERT(atomic_load(&tree->readers[i]) == 0);
    atomic_store(&tree->published_version, 0);
    start_empty(tree);
}

uint64_t cr_tree_bytes_upper(const struct cr_tree *tree)
{
    return tree->bytes_max - tree->unused_to;
}

uint64_t cr_tree_bytes_used(const struct cr_tree *tree)
{
    return tree->bytes_max - (tree->unused_to - tree->unused_from);
}

uint64_t cr_tree_bytes_held(const struct cr_tree *tree)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < CR_TREE_BRANCHES; i++)
        bytes += tree->branches[i].bytes_retired;
    return bytes;
}

/* ---- nodes that may be changed ---- */

__attribute__((noinline)) static struct cr_tree_inner *replace_inner(struct cr_tree_branch *branch,
                                                                     uint64_t *link, uint32_t depth)
{
    const struct cr_tree_inner *node = cr_tree_at(branch->tree, *link);
    const uint64_t copy = cr_tree_take_copy(branch, depth);
    struct cr_tree_inner *own = cr_tree_at(branch->tree, copy);
    cr_tree_copy_inner(own, node, branch->tree->version);
    const uint64_t age = branch->tree->version - node->version;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint64_t below = node->children[child];
        own->children[child] =
            cr_tree_count(below) > 0 ? cr_tree_with_age(below, cr_tree_age(below) + age) : below;
    }
    cr_tree_retire(branch, *link, age);
    *link = copy;
    return own;
}

/* The inner node at this link. If it was published, a copy replaces it first. */
static struct cr_tree_inner *own_inner(struct cr_tree_branch *branch, uint64_t *link,
                                       uint32_t depth)
{
    struct cr_tree_inner *node = cr_tree_at(branch->tree, *link);
    return node->version == branch->tree->version ? node : replace_inner(branch, link, depth);
}

struct cr_tree_inner *cr_tree_own_root(struct cr_tree *tree)
{
    return own_inner(&tree->branches[CR_TREE_ROOT_BRANCH], &tree->root, 0);
}

void cr_tree_drop_group(struct cr_tree_branch *branch, struct cr_tree_inner *parent, uint32_t child)
{
    const uint64_t group = parent->children[child];
    if (group == 0) return;
    if (cr_tree_age(group) == 0)
        cr_tree_give(branch, group);
    else
        cr_tree_retire(branch, group, cr_tree_age(group));
    parent->children[child] = 0;
}

/* The child must be empty. */
static void set_group(struct cr_tree_branch *branch, struct cr_tree_inner *parent, uint32_t child,
                      const struct cr_tree_leaf *leaves, uint32_t count)
{
    if (count == 0) return;
    parent->children[child] = cr_tree_take(branch, count);
    memcpy(cr_tree_at(branch->tree, parent->children[child]), leaves, count * sizeof leaves[0]);
}

/* Divides more entries than a group holds; returns the inner node above them. */
static uint64_t divide(struct cr_tree_branch *branch, const struct cr_tree_source *source,
                       const struct cr_tree_leaf *leaves, uint32_t count, uint32_t depth)
{
    const uint64_t reference = cr_tree_take(branch, 0);
    struct cr_tree_inner *node = cr_tree_at(branch->tree, reference);
    static const struct cr_tree_inner empty = {.changed = 0xff};
    cr_tree_copy_inner(node, &empty, branch->tree->version);
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        uint32_t share = 0;
        for (; share < count; share++) {
            uint32_t bits = 0;
            for (uint32_t i = 0; i < CR_TREE_LEVELS; i++)
                bits = bits << 1 | cr_tree_leaf_bit(source, &leaves[share], depth + i);
            if (bits != child) break;
        }
        if (share > 0) node->loaded |= (uint8_t)(1u << child);
        if (share > CR_TREE_GROUP_MAX)
            node->children[child] = divide(branch, source, leaves, share, depth + CR_TREE_LEVELS);
        else
            set_group(branch, node, child, leaves, share);
        leaves += share;
        count -= share;
    }
    return reference;
}

void cr_tree_follow(struct cr_tree_branch *branch, const struct cr_hash *key,
                    struct cr_tree_path *path)
{
    uint64_t *link = &branch->tree->root;
    uint32_t count = 0;
    do {
        const uint32_t depth = count * CR_TREE_LEVELS;
        struct cr_tree_inner *node = own_inner(branch, link, depth);
        const uint32_t child = cr_tree_child(key, depth);
        path->nodes[count] = node;
        path->children[count++] = child;
        link = &node->children[child];
    } while (cr_tree_is_inner(*link));
    path->count = count;
}

/* ---- loading pages ---- */

static bool load_groups(struct cr_tree_branch *branch, struct cr_tree_buffer *buffer,
                        struct cr_tree_inner *node)
{
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        if ((node->children[child] & CR_TREE_STORED_GROUP) == 0) continue;
        const struct cr_tree_group group = cr_tree_stored_group(buffer, node, child);
        if (buffer->has_failed) return false;
        node->children[child] = 0;
        node->loaded |= (uint8_t)(1u << child);
        set_group(branch, node, child, group.leaves, group.count);
    }
    return true;
}

/* Like cr_tree_follow, and it loads the stored child in which the path ends. */
static bool reach(struct cr_tree_branch *branch, struct cr_tree_buffer *buffer,
                  const struct cr_hash *key, struct cr_tree_path *path)
{
    cr_tree_follow(branch, key, path);
    struct cr_tree_inner *node = path->nodes[path->count - 1];
    const uint32_t child = path->children[path->count - 1];
    if (!cr_tree_is_stored(node->children[child])) return true;
    if (node->children[child] & CR_TREE_STORED_GROUP) return load_groups(branch, buffer, node);
    const struct cr_tree_inner *stored = cr_tree_stored_node(buffer, node, child);
    if (buffer->has_failed) return false;
    node->children[child] = cr_tree_take(branch, 0);
    node = cr_tree_at(branch->tree, node->children[child]);
    cr_tree_copy_inner(node, stored, branch->tree->version);
    path->nodes[path->count] = node;
    path->children[path->count] = cr_tree_child(key, path->count * CR_TREE_LEVELS);
    path->count++;
    return load_groups(branch, buffer, node);
}

/* Before a group of this node changes, comes or goes. */
static bool own_page(struct cr_tree_branch *branch, struct cr_tree_buffer *buffer,
                     struct cr_tree_inner *node)
{
    if (node->page == 0) return true;
    if (!load_groups(branch, buffer, node)) return false;
    atomic_store_explicit(&node->page, 0, memory_order_relaxed);
    return true;
}

static bool load(struct cr_tree *tree, const struct cr_tree_source *source,
                 const struct cr_hash *key, bool renews)
{
    struct cr_tree_branch *branch = &tree->branches[cr_tree_branch_of(key)];
    struct cr_tree_buffer buffer __attribute__((uninitialized));
    struct cr_tree_path path __attribute__((uninitialized));
    cr_tree_buffer_init(&buffer, source);
    (void)cr_tree_own_root(tree);
    if (!reach(branch, &buffer, key, &path)) return false;
    for (uint32_t i = 0; i < path.count; i++)
        path.nodes[i]->loaded |= (uint8_t)(1u << path.children[i]);
    return !renews || own_page(branch, &buffer, path.nodes[path.count - 1]);
}

bool cr_tree_load(struct cr_tree *tree, const struct cr_tree_source *source,
                  const struct cr_hash *key)
{
    return load(tree, source, key, false);
}

bool cr_tree_renew(struct cr_tree *tree, const struct cr_hash *key)
{
    return load(tree, &tree->writer.source, key, true);
}

/* ---- changes ---- */

/* Where the key is among ascending entries, or would be. */
static uint32_t find_leaf(const struct cr_tree_source *source, const struct cr_tree_leaf *leaves,
                          uint32_t count, const struct cr_hash *key, bool exists, bool *found)
{
    const uint64_t prefix = cr_tree_prefix(key);
    uint32_t at = 0;
    while (at < count && leaves[at].prefix < prefix)
        at++;
    *found = exists && at < count && leaves[at].prefix == prefix;
    if (*found && (at + 1 == count || leaves[at + 1].prefix != prefix)) return at;
    for (; at < count && leaves[at].prefix == prefix; at++) {
        const struct cr_hash *other = cr_tree_read(source, &leaves[at]).key;
        const int order = other ? cr_hash_compare(other, key) : 0;
        *found = order == 0;
        if (order >= 0) return at;
    }
    return at;
}

/* Makes one group of the last node of the path if it has only groups with few entries. */
static bool merge_last(struct cr_tree_branch *branch, struct cr_tree_buffer *buffer,
                       struct cr_tree_path *path)
{
    struct cr_tree_leaf leaves[MERGE_MAX];
    struct cr_tree_inner *node = path->nodes[path->count - 1];
    uint32_t count = 0;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint64_t group = node->children[child];
        const uint32_t share = cr_tree_count(group);
        if (cr_tree_has_children(group) || count + share > MERGE_MAX) return false;
        if (share > 0)
            memcpy(&leaves[count], cr_tree_at(branch->tree, group), share * sizeof leaves[0]);
        count += share;
    }
    if (!own_page(branch, buffer, path->nodes[path->count - 2])) return false;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        cr_tree_drop_group(branch, node, child);

    path->count--;
    struct cr_tree_inner *parent = path->nodes[path->count - 1];
    const uint32_t child = path->children[path->count - 1];
    cr_tree_give(branch, parent->children[child]);
    parent->children[child] = 0;
    set_group(branch, parent, child, leaves, count);
    return true;
}

/* A group's entries, of which `removed` (0 or 1) go at `at`, and `added` comes there. */
struct splice {
    const struct cr_tree_leaf *old;
    uint32_t count, at, removed;
    const struct cr_tree_leaf *added; /* NULL: none */
};

static void write_splice(const struct splice *s, struct cr_tree_leaf *out)
{
    const uint32_t rest = s->at + s->removed;
    memcpy(out, s->old, s->at * sizeof *out);
    out += s->at;
    if (s->added) memcpy(out++, s->added, sizeof *out);
    memcpy(out, s->old + rest, (s->count - rest) * sizeof *out);
}

/* False: a page cannot be read. */
static bool open_path(struct cr_tree_branch *branch, struct cr_tree_buffer *buffer,
                      const struct cr_hash *key, struct cr_tree_path *path)
{
    if (!reach(branch, buffer, key, path)) return false;
    for (uint32_t i = 1; i < path->count; i++) { /* threads share the root */
        path->nodes[i]->changed |= (uint8_t)(1u << path->children[i]);
        path->nodes[i]->loaded |= (uint8_t)(1u << path->children[i]);
    }
    return own_page(branch, buffer, path->nodes[path->count - 1]);
}

static void change_entry(struct cr_tree_branch *branch, struct cr_tree_buffer *buffer,
                         struct cr_tree_change *change)
{
    const struct cr_tree_source *source = buffer->source;
    struct cr_tree_path path __attribute__((uninitialized)); /* it is filled as far as it is read */
    if (!open_path(branch, buffer, &change->key, &path)) {
        change->place = 0;
        return;
    }
    struct cr_tree_inner *parent = path.nodes[path.count - 1];
    const uint32_t child = path.children[path.count - 1];
    const uint64_t old = parent->children[child], place = change->place;
    struct cr_tree_leaf *leaves = cr_tree_at(branch->tree, old);
    const struct cr_tree_leaf leaf = {.digest = change->digest,
                                      .prefix = cr_tree_prefix(&change->key),
                                      .place = place,
                                      .fingerprint = change->fingerprint};

    bool found;
    struct splice splice = {
        .old = leaves, .count = cr_tree_count(old), .added = place ? &leaf : NULL};
    splice.at = find_leaf(source, leaves, splice.count, &change->key, change->exists, &found);
    splice.removed = found;
    change->place = found ? leaves[splice.at].place : 0;
    if (found && change->old_digest) *change->old_digest = leaves[splice.at].digest;
    if (place == 0 && !found) return;
    if (place != 0 && found && cr_tree_age(old) == 0) {
        memcpy(&leaves[splice.at], &leaf, sizeof leaf);
        return;
    }

    const uint32_t count = splice.count + (place != 0) - found;
    uint64_t group = 0;
    if (count > CR_TREE_GROUP_MAX) {
        struct cr_tree_leaf all[CR_TREE_GROUP_MAX + 1] __attribute__((uninitialized));
        write_splice(&splice, all);
        group = divide(branch, source, all, count, path.count * CR_TREE_LEVELS);
    } else if (count > 0) {
        group = cr_tree_take(branch, count);
        write_splice(&splice, cr_tree_at(branch->tree, group));
    }
    cr_tree_drop_group(branch, parent, child);
    parent->children[child] = group;
    branch->entries += (uint64_t)count - splice.count;
    if (place != 0) return;
    while (path.count > 1 && merge_last(branch, buffer, &path))
        ;
}

/* Prefetches the paths of all keys level by level, so that cache misses overlap. One by one, most
 * of the time would be spent waiting. `digests`: also those of the inner nodes. `nodes` receives
 * the groups in which the paths end. */
static void fetch_paths(const struct cr_tree *tree, const struct cr_hash *keys, uint32_t count,
                        bool digests, uint64_t nodes[AHEAD])
{
    uint32_t inner = count;
    for (uint32_t i = 0; i < count; i++)
        nodes[i] = tree->root;
    for (uint32_t depth = 0; inner > 0; depth += CR_TREE_LEVELS) {
        inner = 0;
        for (uint32_t i = 0; i < count; i++) {
            if (!cr_tree_is_inner(nodes[i])) continue;
            const struct cr_tree_inner *node = cr_tree_at(tree, nodes[i]);
            nodes[i] = node->children[cr_tree_child(&keys[i], depth)];
            if (cr_tree_is_stored(nodes[i])) continue;
            if (nodes[i] == 0 || (i > 0 && nodes[i] == nodes[i - 1])) continue;
            const bool is_inner = cr_tree_is_inner(nodes[i]);
            const size_t from = is_inner && !digests ? sizeof node->digests : 0;
            cr_prefetch_far((const uint8_t *)cr_tree_at(tree, nodes[i]) + from,
                            cr_tree_node_bytes(nodes[i]) - from);
            inner += is_inner;
        }
    }
}

static void change_entries(const struct cr_tree_writer *writer, struct cr_tree_change *changes,
                           uint32_t count)
{
    struct cr_tree *tree = writer->tree;
    struct cr_hash keys[AHEAD] __attribute__((uninitialized)); /* `together` of them are in use */
    uint64_t groups[AHEAD] __attribute__((uninitialized));
    const bool digests = tree->version != 0; /* a start copies no node, and hashes at its end */
    struct cr_tree_buffer buffer __attribute__((uninitialized));
    cr_tree_buffer_init(&buffer, &writer->source);
    for (uint32_t at = 0; at < count; at += AHEAD) {
        const uint32_t together = count - at < AHEAD ? count - at : AHEAD;
        for (uint32_t i = 0; i < together; i++)
            keys[i] = changes[at + i].key;
        if (together > 1) fetch_paths(tree, keys, together, digests, groups);
        for (uint32_t i = 0; i < together; i++)
            change_entry(&tree->branches[cr_tree_branch_of(&keys[i])], &buffer, &changes[at + i]);
    }
}

void cr_tree_apply(struct cr_tree *tree, struct cr_tree_change *changes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct cr_tree_inner *root = cr_tree_own_root(tree);
        root->changed |= (uint8_t)(1u << cr_tree_branch_of(&changes[i].key));
        root->loaded |= root->changed;
    }
    cr_tree_balance(tree);
    change_entries(&tree->writer, changes, count);
}

bool cr_tree_share(struct cr_tree *tree)
{
    struct cr_tree_buffer buffer __attribute__((uninitialized));
    struct cr_tree_inner *root = cr_tree_own_root(tree);
    cr_tree_buffer_init(&buffer, &tree->writer.source);
    cr_tree_balance(tree);
    root->loaded = 0xff;
    return own_page(&tree->branches[CR_TREE_ROOT_BRANCH], &buffer, root);
}

void cr_tree_apply_shared(const struct cr_tree_writer *writer, struct cr_tree_change *changes,
                          uint32_t count)
{
    const uint32_t branch = cr_tree_branch_of(&changes[0].key);
    for (uint32_t i = 1; i < count; i++)
        CR_ASSERT(cr_tree_branch_of(&changes[i].key) == branch);
    change_entries(writer, changes, count);
    cr_tree_hash_branch(writer, branch);
}

static struct cr_tree_match match_in_group(struct cr_tree *tree, uint64_t group, uint64_t prefix,
                                           uint64_t place)
{
    if (cr_tree_is_stored(group)) return (struct cr_tree_match){.place = place, .is_unknown = true};
    struct cr_tree_leaf *leaves = cr_tree_at(tree, group);
    for (uint32_t i = 0; i < cr_tree_count(group); i++) {
        struct cr_tree_leaf *leaf = &leaves[i];
        if (leaf->prefix == prefix && (place == 0 || leaf->place == place))
            return (struct cr_tree_match){leaf->place, leaf->fingerprint, leaf->digest, leaf,
                                          false};
    }
    return (struct cr_tree_match){.place = 0};
}

void cr_tree_match(struct cr_tree *tree, const struct cr_hash *keys, uint32_t count,
                   struct cr_tree_match *matches)
{
    uint64_t groups[AHEAD] __attribute__((uninitialized)); /* `together` of them are in use */
    for (uint32_t at = 0; at < count; at += AHEAD) {
        const uint32_t together = count - at < AHEAD ? count - at : AHEAD;
        fetch_paths(tree, keys + at, together, false, groups);
        for (uint32_t i = at; i < at + together; i++)
            matches[i] =
                match_in_group(tree, groups[i - at], cr_tree_prefix(&keys[i]), matches[i].place);
    }
}

/* The last inner node in memory on the way to a key. */
static struct cr_tree_inner *descend(const struct cr_tree *tree, uint64_t reference,
                                     const struct cr_hash *key, uint32_t *depth)
{
    for (*depth = 0;; *depth += CR_TREE_LEVELS) {
        struct cr_tree_inner *node = cr_tree_at(tree, reference);
        reference = node->children[cr_tree_child(key, *depth)];
        if (!cr_tree_is_inner(reference)) return node;
    }
}

void cr_tree_prepare_move(struct cr_tree *tree, const struct cr_hash *key)
{
    struct cr_tree_inner *node = descend(tree, tree->root, key, &(uint32_t){0});
    CR_ASSERT(cr_tree_has_loaded_group(node));
    atomic_store_explicit(&node->page, 0, memory_order_relaxed);
}

void cr_tree_move(struct cr_tree_leaf *leaf, uint64_t place)
{
    atomic_store_explicit(&leaf->place, place, memory_order_release);
}

/* ---- reading ---- */

struct cr_tree_view cr_tree_now(const struct cr_tree *tree)
{
    return (struct cr_tree_view){.tree = tree, .source = tree->writer.source, .root = tree->root};
}

uint64_t cr_tree_page_needed(const struct cr_tree_view *view, const struct cr_hash *key)
{
    uint32_t depth;
    const struct cr_tree_inner *node = descend(view->tree, view->root, key, &depth);
    const uint64_t below = node->children[cr_tree_child(key, depth)];
    return cr_tree_is_stored(below) ? cr_tree_place(below) : 0;
}

uint64_t cr_tree_find(const struct cr_tree_view *view, const struct cr_hash *key,
                      struct cr_hash *digest)
{
    struct cr_tree_buffer buffer __attribute__((uninitialized));
    uint32_t depth;
    bool found;
    cr_tree_buffer_init(&buffer, &view->source);
    const struct cr_tree_inner *node = descend(view->tree, view->root, key, &depth);
    uint32_t child = cr_tree_child(key, depth);
    if (node->children[child] & CR_TREE_STORED_NODE) {
        node = cr_tree_stored_node(&buffer, node, child);
        child = cr_tree_child(key, depth + CR_TREE_LEVELS);
    }
    const struct cr_tree_group group = cr_tree_group_below(view->tree, &buffer, node, child);
    const struct cr_tree_leaf *leaves = group.leaves;
    const uint32_t at = find_leaf(&view->source, leaves, group.count, key, false, &found);
    if (found && digest != NULL) *digest = leaves[at].digest;
    return found ? leaves[at].place : 0;
}

struct scan {
    const struct cr_tree *tree;
    struct cr_tree_buffer *buffer;
    const struct cr_hash *key;
    uint32_t bits;
    uint64_t prefix, mask; /* of the key; of its first `bits` bits */
    cr_tree_each *each;
    void *each_context;
};

static void scan_group(const struct scan *scan, struct cr_tree_group group)
{
    for (uint32_t i = 0; i < group.count; i++)
        if (((group.leaves[i].prefix ^ scan->prefix) & scan->mask) == 0)
            scan->each(scan->each_context, group.leaves[i].place, &group.leaves[i].digest);
}

static void scan_node(const struct scan *scan, const struct cr_tree_inner *node, uint32_t depth)
{
    const uint32_t next = depth + CR_TREE_LEVELS;
    const uint32_t free_bits = next - cr_max32(depth, (uint32_t)cr_min(scan->bits, next));
    const uint32_t first = cr_tree_child(scan->key, depth) >> free_bits << free_bits;
    for (uint32_t child = first; child < first + (1u << free_bits); child++) {
        if (cr_tree_has_children(node->children[child]))
            scan_node(scan, cr_tree_node_below(scan->tree, scan->buffer, node, child), next);
        else
            scan_group(scan, cr_tree_group_below(scan->tree, scan->buffer, node, child));
    }
}

void cr_tree_scan(const struct cr_tree_view *view, const struct cr_hash *key, uint32_t bits,
                  cr_tree_each *each, void *each_context)
{
    CR_ASSERT(bits <= 64);
    const uint64_t mask = bits == 0 ? 0 : UINT64_MAX << (64 - bits);
    struct cr_tree_buffer buffer __attribute__((uninitialized));
    cr_tree_buffer_init(&buffer, &view->source);
    const struct scan scan = {.tree = view->tree,
                              .buffer = &buffer,
                              .key = key,
                              .bits = bits,
                              .prefix = cr_tree_prefix(key),
                              .mask = mask,
                              .each = each,
                              .each_context = each_context};
    scan_node(&scan, cr_tree_at(view->tree, view->root), 0);
}
