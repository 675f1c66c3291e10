/* SPDX-License-Identifier: Apache-2.0 */
/* tree_proof.c: inclusion and exclusion proofs. */
#include "ledger/tree/tree_internal.h"

struct proof {
    uint32_t count; /* of siblings, from the top down */
    struct cr_hash siblings[CR_TREE_DEPTH_MAX];
    struct cr_tree_buffer buffer;
};

/* The digest of ascending entries that share `depth` bits. */
static struct cr_hash digest_group(const struct cr_tree_source *source,
                                   const struct cr_tree_leaf *leaves, uint32_t count,
                                   uint32_t depth)
{
    if (count == 0) return (struct cr_hash){{0}};
    if (count == 1) return leaves[0].digest;
    const uint32_t left = cr_tree_left_half(source, leaves, count, depth);
    const struct cr_hash pair[2] = {
        digest_group(source, leaves, left, depth + 1),
        digest_group(source, leaves + left, count - left, depth + 1),
    };
    const uint8_t *bytes = pair[0].bytes;
    struct cr_hash digest;
    cr_state_digest_inner(&bytes, 1, &digest);
    return digest;
}

struct cr_hash cr_tree_group_digest(const struct cr_tree_source *source,
                                    const struct cr_tree_leaf *leaves, uint32_t count,
                                    uint32_t depth, const struct cr_hash *key, uint32_t bits)
{
    for (; depth < bits && count > 0; depth++) {
        const uint32_t left = cr_tree_left_half(source, leaves, count, depth);
        const bool right = cr_state_key_bit(key, depth) != 0;
        if (right) leaves += left;
        count = right ? count - left : left;
    }
    return digest_group(source, leaves, count, depth);
}

struct cr_hash cr_tree_digest(const struct cr_tree_view *view, const struct cr_hash *key,
                              uint32_t bits)
{
    struct cr_tree_buffer buffer __attribute__((uninitialized));
    const struct cr_tree_inner *node = cr_tree_at(view->tree, view->root);
    cr_tree_buffer_init(&buffer, &view->source);
    for (uint32_t depth = 0;; depth += CR_TREE_LEVELS) {
        const uint32_t child = cr_tree_child(key, depth);
        if (bits == depth + CR_TREE_LEVELS) return node->digests[child];
        if (bits < depth + CR_TREE_LEVELS) {
            struct cr_hash digests[2 * CR_TREE_FANOUT];
            cr_tree_expand(node, digests);
            return digests[(CR_TREE_FANOUT + child) >> (depth + CR_TREE_LEVELS - bits)];
        }
        if (!cr_tree_has_children(node->children[child])) {
            const struct cr_tree_group group =
                cr_tree_group_below(view->tree, &buffer, node, child);
            return cr_tree_group_digest(&view->source, group.leaves, group.count,
                                        depth + CR_TREE_LEVELS, key, bits);
        }
        node = cr_tree_node_below(view->tree, &buffer, node, child);
    }
}

/* Follows the key through a group; returns the entry where the path ends, NULL if there is none. */
static const struct cr_tree_leaf *end_in_group(const struct cr_tree_source *source,
                                               const struct cr_tree_leaf *leaves, uint32_t count,
                                               const struct cr_hash *key, struct proof *proof)
{
    while (count > 1) {
        const uint32_t depth = proof->count;
        const uint32_t left = cr_tree_left_half(source, leaves, count, depth);
        const bool right = cr_state_key_bit(key, depth) != 0;
        proof->siblings[proof->count++] =
            right ? digest_group(source, leaves, left, depth + 1)
                  : digest_group(source, leaves + left, count - left, depth + 1);
        if (right) leaves += left;
        count = right ? count - left : left;
    }
    return count == 0 ? NULL : leaves;
}

/* The only entry below subtree `i` of an inner node. */
static const struct cr_tree_leaf *find_only(const struct cr_tree *tree,
                                            struct cr_tree_buffer *buffer,
                                            const struct cr_tree_inner *node,
                                            const struct cr_hash *digests, uint32_t i)
{
    while (i < CR_TREE_FANOUT)
        i = 2 * i + (cr_state_digest_is_leaf(&digests[2 * (size_t)i]) ? 0 : 1);
    const struct cr_tree_group group = cr_tree_group_below(tree, buffer, node, i - CR_TREE_FANOUT);
    CR_ASSERT(group.count == 1 || buffer->has_failed); /* inner nodes with so few are merged */
    return group.leaves;
}

static const struct cr_tree_leaf *follow(const struct cr_tree_view *view, const struct cr_hash *key,
                                         struct proof *proof)
{
    const struct cr_tree_inner *node = cr_tree_at(view->tree, view->root);
    struct cr_hash digests[2 * CR_TREE_FANOUT];
    cr_tree_expand(node, digests);
    struct cr_tree_buffer *buffer = &proof->buffer;
    uint32_t i = 1;
    for (;;) {
        if (cr_hash_is_zero(&digests[i])) return NULL;
        if (cr_state_digest_is_leaf(&digests[i]))
            return find_only(view->tree, buffer, node, digests, i);
        if (i >= CR_TREE_FANOUT) {
            const uint32_t child = i - CR_TREE_FANOUT;
            if (!cr_tree_has_children(node->children[child])) {
                const struct cr_tree_group group =
                    cr_tree_group_below(view->tree, buffer, node, child);
                return end_in_group(&view->source, group.leaves, group.count, key, proof);
            }
            node = cr_tree_node_below(view->tree, buffer, node, child);
            cr_tree_expand(node, digests);
            i = 1;
        }
        const uint32_t right = cr_state_key_bit(key, proof->count);
        proof->siblings[proof->count++] = digests[2 * i + 1 - right];
        i = 2 * i + right;
    }
}

size_t cr_tree_prove(const struct cr_tree_view *view, const struct cr_hash *key, uint8_t *out)
{
    struct proof proof;
    proof.count = 0;
    cr_tree_buffer_init(&proof.buffer, &view->source);
    const struct cr_tree_leaf *leaf = follow(view, key, &proof);
    if (proof.buffer.has_failed || proof.count > CR_STATE_PROOF_SIBLINGS_MAX) return 0;

    uint8_t *at = out + CR_STATE_PROOF_HEAD_BYTES;
    enum cr_state_proof_kind kind = CR_STATE_PROOF_EMPTY;
    if (leaf) {
        const struct cr_tree_entry entry = cr_tree_read(&view->source, leaf);
        if (!entry.key) return 0;
        kind = CR_STATE_PROOF_PRESENT;
        if (!cr_hash_equal(entry.key, key)) {
            kind = CR_STATE_PROOF_OTHER;
            const struct cr_hash value = cr_state_digest_value(&entry.value);
            memcpy(at, entry.key, CR_HASH_BYTES);
            memcpy(at + CR_HASH_BYTES, &value, CR_HASH_BYTES);
            at += (size_t)2 * CR_HASH_BYTES;
        }
    }
    cr_state_proof_head(kind, proof.count, out);
    for (uint32_t i = proof.count; i-- > 0; at += CR_HASH_BYTES)
        memcpy(at, &proof.siblings[i], CR_HASH_BYTES);
    return (size_t)(at - out);
}
