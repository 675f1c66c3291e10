/* SPDX-License-Identifier: Apache-2.0 */
/* tree_hash.c: recomputes changed digests in batches.
 *
 * Entries are independent of each other, and so are subtrees of the same depth. So changes are
 * queued, then hashed together: first the entries, then the subtrees, deepest first. A group is
 * queued as a whole and an inner node after its children, so a flush never misses an input. */
#include "ledger/tree/tree_internal.h"

enum {
    TOGETHER = 64, /* four times the widest kernel of BLAKE3 */
    /* Of 16 entries, at most 8 subtrees of the same depth have more than one. */
    GROUP_JOBS_MAX = CR_TREE_DEPTH_MAX * CR_TREE_GROUP_MAX / 2,
};

_Static_assert(CR_TREE_JOBS_MAX >= 2 * GROUP_JOBS_MAX, "a group finds room without many flushes");

/* ---- entries ---- */

static void hash_leaves(struct cr_tree_hashing *hashing)
{
    const uint8_t *pairs[CR_TREE_LEAVES_MAX];
    struct cr_hash digests[CR_TREE_LEAVES_MAX];
    const uint32_t count = hashing->leaves_count;
    cr_hash_many(hashing->inputs, count, digests);
    for (uint32_t i = 0; i < count; i++) {
        if (hashing->inputs[i].count > 0) hashing->leaf_pairs[i][1] = digests[i];
        pairs[i] = hashing->leaf_pairs[i][0].bytes;
    }
    cr_state_digest_leaves(pairs, count, digests);
    for (uint32_t i = 0; i < count; i++)
        *hashing->leaf_out[i] = hashing->leaves[i]->digest = digests[i];
    hashing->leaves_count = 0;
}

static void note_leaf(const struct cr_tree_writer *writer, struct cr_tree_leaf *leaf,
                      struct cr_hash *out)
{
    struct cr_tree_hashing *hashing = writer->hashing;
    const uint32_t i = hashing->leaves_count++;
    const struct cr_tree_entry entry = cr_tree_read(&writer->source, leaf);
    hashing->leaves[i] = leaf;
    hashing->leaf_out[i] = out;
    hashing->leaf_pairs[i][0] = entry.key ? *entry.key : (struct cr_hash){{0}};
    if (i == 0) hashing->bytes_count = 0;
    uint8_t *bytes = hashing->bytes + hashing->bytes_count;
    hashing->inputs[i] = (struct cr_hash_input){.bytes = bytes};
    if (entry.value.count <= CR_TREE_LEAF_BYTES_MAX - CR_STATE_TAG_BYTES) {
        hashing->inputs[i].count = cr_state_tag_value(&entry.value, bytes);
        hashing->bytes_count += hashing->inputs[i].count;
    } else {
        hashing->leaf_pairs[i][1] = cr_state_digest_value(&entry.value);
    }
    const bool is_full = sizeof hashing->bytes - hashing->bytes_count < CR_TREE_LEAF_BYTES_MAX;
    if (is_full || hashing->leaves_count == CR_TREE_LEAVES_MAX) hash_leaves(hashing);
}

/* ---- subtrees ---- */

static bool is_empty(const struct cr_hash *digest)
{
    static const struct cr_hash zero;
    return cr_hash_equal(digest, &zero);
}

/* A subtree with one entry has the digest of that entry, and an empty subtree has zeros. */
static const struct cr_hash *only_leaf(const struct cr_hash pair[2])
{
    if (cr_load_le(pair[0].bytes, 8) != 0 && cr_load_le(pair[1].bytes, 8) != 0) return NULL;
    if (is_empty(&pair[0]) && (cr_state_digest_is_leaf(&pair[1]) || is_empty(&pair[1])))
        return &pair[1];
    if (is_empty(&pair[1]) && cr_state_digest_is_leaf(&pair[0])) return &pair[0];
    return NULL;
}

static void hash_pairs(const uint8_t *pairs[TOGETHER], uint32_t count, struct cr_hash *digests)
{
    /* BLAKE3 would hash 7 as 4, 2 and 1, one after the other. 8 take half of that time. */
    while (__builtin_popcount(count % 8) > 1)
        pairs[count++] = pairs[0];
    cr_state_digest_inner(pairs, count, digests);
}

/* Most inner nodes have no empty child. Their seven digests need no job each. */
static void hash_full_nodes(struct cr_tree_hashing *hashing, uint32_t depth)
{
    enum { PAIRS = CR_TREE_FANOUT / 2 };
    const uint8_t *pairs[TOGETHER] __attribute__((uninitialized));
    struct cr_hash *out[TOGETHER / PAIRS] __attribute__((uninitialized));
    struct cr_hash digests[CR_TREE_LEVELS][TOGETHER] __attribute__((uninitialized));
    while (hashing->first_full[depth] != 0) {
        uint32_t count = 0;
        for (; hashing->first_full[depth] != 0 && count < CR_COUNT_OF(out); count++) {
            const struct cr_tree_job *job = &hashing->jobs[hashing->first_full[depth] - 1];
            for (size_t i = 0; i < PAIRS; i++)
                pairs[(size_t)PAIRS * count + i] = job->pair[2 * i].bytes;
            out[count] = job->out;
            hashing->first_full[depth] = job->next;
        }
        for (uint32_t level = 0; level < CR_TREE_LEVELS; level++) {
            const uint32_t pairs_count = count * PAIRS >> level;
            hash_pairs(pairs, pairs_count, digests[level]);
            for (size_t i = 0; i < pairs_count / 2; i++)
                pairs[i] = digests[level][2 * i].bytes;
        }
        for (uint32_t i = 0; i < count; i++)
            *out[i] = digests[CR_TREE_LEVELS - 1][i];
    }
}

static void hash_depth(struct cr_tree_hashing *hashing, uint32_t depth)
{
    const uint8_t *pairs[TOGETHER] __attribute__((uninitialized)); /* `count` of them are in use */
    struct cr_hash *out[TOGETHER] __attribute__((uninitialized));
    struct cr_hash digests[TOGETHER] __attribute__((uninitialized));
    uint32_t count = 0;
    for (uint32_t next = hashing->first[depth]; next != 0;) {
        const struct cr_tree_job *job = &hashing->jobs[next - 1];
        const struct cr_hash *leaf = job->has_several ? NULL : only_leaf(job->pair);
        next = job->next;
        if (leaf) {
            *job->out = *leaf;
        } else {
            pairs[count] = job->pair->bytes;
            out[count++] = job->out;
        }
        if (count < TOGETHER && (next != 0 || count == 0)) continue;
        hash_pairs(pairs, count, digests);
        for (uint32_t i = 0; i < count; i++)
            *out[i] = digests[i];
        count = 0;
    }
    hashing->first[depth] = 0;
}

static void hash_jobs(struct cr_tree_hashing *hashing)
{
    hash_leaves(hashing);
    for (uint32_t depth = CR_TREE_DEPTH_MAX; depth-- > 0;) {
        if (hashing->first[depth] != 0) hash_depth(hashing, depth);
        if (hashing->first_full[depth] != 0) hash_full_nodes(hashing, depth);
    }
    hashing->jobs_count = 0;
}

static void note_job(struct cr_tree_hashing *hashing, uint32_t job, const struct cr_hash *pair,
                     struct cr_hash *out, uint32_t depth)
{
    hashing->jobs[job] = (struct cr_tree_job){pair, out, hashing->first[depth], true};
    hashing->first[depth] = job + 1;
}

/* ---- groups ----
 * Between each two neighbouring entries lies a fork: the subtree in whose halves they part. Its
 * place in the tree follows from the depths of the forks, nearly without a branch. */

struct forks {
    /* Fork i lies before entry i. Its level is its depth in the group plus one; the two ends of the
     * group count as forks of level 0. */
    uint32_t levels[CR_TREE_GROUP_MAX + 1];
    struct cr_hash *halves[CR_TREE_GROUP_MAX + 1];
    uint32_t above[CR_TREE_DEPTH_MAX + 2]; /* for each level: bit i, if fork i has a lower one */
};

/* The first bit in which two neighbours differ. CR_TREE_DEPTH_MAX: one of them cannot be read. */
static uint32_t find_fork(const struct cr_tree_source *source, const struct cr_tree_leaf *leaves)
{
    const uint64_t difference = leaves[0].prefix ^ leaves[1].prefix;
    if (difference != 0) return (uint32_t)__builtin_clzll(difference);
    const struct cr_hash *read = cr_tree_read(source, &leaves[0]).key;
    if (!read) return CR_TREE_DEPTH_MAX;
    const struct cr_hash left = *read, *right = cr_tree_read(source, &leaves[1]).key;
    uint32_t depth = right ? 64 : CR_TREE_DEPTH_MAX;
    while (depth < CR_TREE_DEPTH_MAX &&
           cr_state_key_bit(&left, depth) == cr_state_key_bit(right, depth))
        depth++;
    return depth;
}

static bool find_forks(const struct cr_tree_writer *writer, const struct cr_tree_leaf *leaves,
                       uint32_t count, uint32_t depth, struct forks *out)
{
    struct cr_tree_hashing *hashing = writer->hashing;
    uint32_t deepest = 0;
    for (uint32_t i = 1; i < count; i++) {
        const uint32_t fork = find_fork(&writer->source, &leaves[i - 1]);
        if (fork < depth || fork == CR_TREE_DEPTH_MAX) return false;
        out->levels[i] = fork - depth + 1;
        out->halves[i] = hashing->pairs[hashing->jobs_count + i - 1];
        deepest = cr_max32(deepest, out->levels[i]);
    }
    out->levels[0] = out->levels[count] = 0;
    memset(out->above, 0, (deepest + 2) * sizeof out->above[0]);
    for (uint32_t i = 0; i <= count; i++)
        out->above[out->levels[i] + 1] |= 1u << i;
    for (uint32_t level = 1; level < deepest; level++)
        out->above[level + 1] |= out->above[level];
    return true;
}

/* Ascending entries that share `depth` bits. */
static void note_group(const struct cr_tree_writer *writer, struct cr_tree_leaf *leaves,
                       uint32_t count, uint32_t depth, struct cr_hash *out)
{
    struct cr_tree_hashing *hashing = writer->hashing;
    struct forks forks __attribute__((uninitialized));
    *out = (struct cr_hash){{0}};
    if (count == 0 || !find_forks(writer, leaves, count, depth, &forks)) return;
    forks.halves[count] = out;
    const uint32_t first_job = hashing->jobs_count;
    hashing->jobs_count += count - 1;
    for (uint32_t i = 1; i < count; i++) {
        /* It lies below the deeper one of the next higher forks on its two sides. */
        const uint32_t level = forks.levels[i], above = forks.above[level];
        const uint32_t left = 31 - (uint32_t)__builtin_clz(above & ((1u << i) - 1));
        const uint32_t right = i + (uint32_t)__builtin_ctz(above >> i);
        const bool is_right_half = forks.levels[left] > forks.levels[right];
        const uint32_t parent = is_right_half ? left : right;
        struct cr_hash *to = &forks.halves[parent][is_right_half];
        /* The subtrees in between have an empty half. */
        for (uint32_t at = depth + forks.levels[parent]; at + 1 < depth + level; at++) {
            struct cr_hash *pair = hashing->pairs[hashing->jobs_count];
            const uint32_t bit = cr_tree_leaf_bit(&writer->source, &leaves[i], at);
            note_job(hashing, hashing->jobs_count++, pair, to, at);
            pair[1 - bit] = (struct cr_hash){{0}};
            to = &pair[bit];
        }
        note_job(hashing, first_job + i - 1, forks.halves[i], to, depth + level - 1);
    }
    for (uint32_t i = 0; i < count; i++) {
        const bool is_right_half = forks.levels[i] > forks.levels[i + 1];
        struct cr_hash *to = &forks.halves[i + !is_right_half][is_right_half];
        if (cr_state_digest_is_leaf(&leaves[i].digest))
            *to = leaves[i].digest;
        else
            note_leaf(writer, &leaves[i], to);
    }
}

/* ---- inner nodes ---- */

/* The subtree of these `count` children of an inner node. */
static void note_children(struct cr_tree_hashing *hashing, const struct cr_hash *digests,
                          uint32_t count, uint32_t depth, struct cr_hash *out)
{
    struct cr_hash *pair = hashing->pairs[hashing->jobs_count];
    note_job(hashing, hashing->jobs_count++, count == 2 ? digests : pair, out, depth);
    hashing->jobs[hashing->jobs_count - 1].has_several = false;
    if (count == 2) return;
    note_children(hashing, digests, count / 2, depth + 1, &pair[0]);
    note_children(hashing, digests + count / 2, count / 2, depth + 1, &pair[1]);
}

/* Below the root, an inner node has entries. */
static bool is_full(const struct cr_tree_inner *node)
{
    bool is = true;
    for (uint32_t i = 0; i < CR_TREE_FANOUT; i++)
        is &= node->children[i] != 0;
    return is;
}

static void note_node(const struct cr_tree_writer *writer, uint64_t reference, uint32_t depth,
                      struct cr_hash *out)
{
    struct cr_tree_hashing *hashing = writer->hashing;
    if (cr_tree_is_stored(reference)) return; /* its change has failed */
    if (!cr_tree_is_inner(reference)) {
        if (hashing->jobs_count > CR_TREE_JOBS_MAX - GROUP_JOBS_MAX) hash_jobs(hashing);
        note_group(writer, cr_tree_at(writer->tree, reference), cr_tree_count(reference), depth,
                   out);
        return;
    }
    struct cr_tree_inner *node = cr_tree_at(writer->tree, reference);
    for (; node->changed != 0; node->changed &= (uint8_t)(node->changed - 1)) {
        const uint32_t i = (uint32_t)__builtin_ctzll(node->changed);
        note_node(writer, node->children[i], depth + CR_TREE_LEVELS, &node->digests[i]);
    }
    if (hashing->jobs_count > CR_TREE_JOBS_MAX - CR_TREE_FANOUT) hash_jobs(hashing);
    if (!is_full(node)) {
        note_children(hashing, node->digests, CR_TREE_FANOUT, depth, out);
        return;
    }
    hashing->jobs[hashing->jobs_count++] =
        (struct cr_tree_job){node->digests, out, hashing->first_full[depth], true};
    hashing->first_full[depth] = hashing->jobs_count;
}

static struct cr_hash hash_node(const struct cr_tree_writer *writer, uint64_t reference,
                                uint32_t depth)
{
    struct cr_hash digest;
    writer->hashing->jobs_count = writer->hashing->leaves_count = 0;
    memset(writer->hashing->first, 0, sizeof writer->hashing->first);
    memset(writer->hashing->first_full, 0, sizeof writer->hashing->first_full);
    note_node(writer, reference, depth, &digest);
    hash_jobs(writer->hashing);
    return digest;
}

size_t cr_tree_hashing_bytes(void)
{
    return sizeof(struct cr_tree_hashing);
}

void cr_tree_hash_branch(const struct cr_tree_writer *writer, uint32_t branch)
{
    struct cr_tree_inner *root = cr_tree_at(writer->tree, writer->tree->root);
    if (cr_tree_is_stored(root->children[branch])) return; /* its changes have failed */
    root->digests[branch] = hash_node(writer, root->children[branch], CR_TREE_LEVELS);
}

static struct cr_hash digest_inner(const struct cr_tree_inner *node)
{
    struct cr_hash digests[2 * CR_TREE_FANOUT];
    cr_tree_expand(node, digests);
    return digests[1];
}

struct cr_hash cr_tree_view_top(const struct cr_tree_view *view)
{
    return digest_inner(cr_tree_at(view->tree, view->root));
}

struct cr_hash cr_tree_top(struct cr_tree *tree)
{
    struct cr_tree_inner *root = cr_tree_at(tree, tree->root);
    return root->changed == 0 ? digest_inner(root) : hash_node(&tree->writer, tree->root, 0);
}
