/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tlog.h"

#include <string.h>

#include "crypto/sha256.h"
#include "wire/cursor.h"

enum { LEAF_BYTES_MAX = 128, TAG_LEAF = 0, TAG_NODE = 1 }; /* tags of RFC 6962, 2.1 */
enum { NODE_BYTES = 1 + 2 * CR_HASH_BYTES };

void cr_tlog_encode(const struct cr_tlog_leaf *leaf, uint8_t out[CR_TLOG_LEAF_BYTES])
{
    struct cr_writer writer = cr_writer_of(out, CR_TLOG_LEAF_BYTES);
    cr_write_le(&writer, 1, 1); /* kind: a transaction */
    cr_write_le(&writer, leaf->commit_index, 8);
    cr_write_le(&writer, leaf->position, 4);
    cr_write_le(&writer, leaf->timestamp_ms, 8);
    cr_write_hash(&writer, &leaf->id);
    cr_write_le(&writer, leaf->result, 1);
    cr_write_hash(&writer, &leaf->results);
    CR_ASSERT(writer.position == CR_TLOG_LEAF_BYTES);
}

bool cr_tlog_decode(const uint8_t bytes[CR_TLOG_LEAF_BYTES], struct cr_tlog_leaf *out)
{
    struct cr_reader reader = cr_reader_of(bytes + 1, CR_TLOG_LEAF_BYTES - 1);
    out->commit_index = cr_read_le(&reader, 8);
    out->position = (uint32_t)cr_read_le(&reader, 4);
    out->timestamp_ms = cr_read_le(&reader, 8);
    out->id = cr_read_hash(&reader);
    out->result = (uint8_t)cr_read_le(&reader, 1);
    out->results = cr_read_hash(&reader);
    return bytes[0] == 1;
}

struct cr_hash cr_tlog_hash_node(const struct cr_hash *left, const struct cr_hash *right)
{
    uint8_t bytes[NODE_BYTES] = {TAG_NODE};
    memcpy(bytes + 1, left->bytes, CR_HASH_BYTES);
    memcpy(bytes + 1 + CR_HASH_BYTES, right->bytes, CR_HASH_BYTES);
    return cr_sha256(bytes, sizeof bytes);
}

struct cr_hash cr_tlog_hash_leaf(const uint8_t *leaf, size_t count)
{
    uint8_t bytes[1 + LEAF_BYTES_MAX] = {TAG_LEAF};
    CR_ASSERT(count <= LEAF_BYTES_MAX);
    memcpy(bytes + 1, leaf, count);
    return cr_sha256(bytes, 1 + count);
}

uint32_t cr_tlog_push(struct cr_tlog *log, struct cr_hash leaf,
                      struct cr_hash completed[CR_TLOG_ROOTS_MAX])
{
    uint32_t roots = cr_tlog_roots_count(log->size), height = 0;
    CR_ASSERT(log->size < UINT64_MAX);
    completed[0] = leaf;
    /* Two subtrees of the same size become one, like carries of a binary addition. */
    for (; (log->size >> height & 1) != 0; height++) {
        completed[height + 1] = cr_tlog_hash_node(&log->roots[--roots], &completed[height]);
        log->roots[roots] = (struct cr_hash){{0}}; /* equal logs have equal bytes */
    }
    log->roots[roots] = completed[height];
    log->size++;
    return height + 1;
}

void cr_tlog_add(struct cr_tlog *log, const uint8_t *leaf, size_t count)
{
    struct cr_hash completed[CR_TLOG_ROOTS_MAX] __attribute__((uninitialized));
    (void)cr_tlog_push(log, cr_tlog_hash_leaf(leaf, count), completed);
}

void cr_tlog_add_tip(struct cr_tlog *log, const struct cr_hash *tip)
{
    CR_ASSERT(log->size < UINT64_MAX);
    const uint32_t before = cr_tlog_roots_count(log->size),
                   after = cr_tlog_roots_count(++log->size);
    for (uint32_t i = after; i < before; i++)
        log->roots[i] = (struct cr_hash){{0}};
    log->roots[after - 1] = *tip;
}

/* Joins all pairs of subtrees with `width` leaves each that end with one of the new leaves. The tip
 * of such a leaf is the root of the right one so far. False: there are none. */
static bool join_subtrees(const struct cr_tlog *log, uint64_t width, uint32_t count,
                          struct cr_hash *tips)
{
    uint8_t inputs[CR_TLOG_MANY / 2][NODE_BYTES] __attribute__((uninitialized));
    struct cr_hash nodes[CR_TLOG_MANY / 2] __attribute__((uninitialized));
    const uint64_t first = 2 * width - 1 - log->size % (2 * width);
    uint32_t pairs = 0;
    for (uint64_t i = first; i < count; i += 2 * width, pairs++) {
        const uint32_t old_root = cr_tlog_roots_count(log->size + i + 1 - width) - 1;
        inputs[pairs][0] = TAG_NODE;
        memcpy(inputs[pairs] + 1, i >= width ? &tips[i - width] : &log->roots[old_root],
               CR_HASH_BYTES);
        memcpy(inputs[pairs] + 1 + CR_HASH_BYTES, &tips[i], CR_HASH_BYTES);
    }
    cr_sha256_many(inputs[0], NODE_BYTES, pairs, nodes);
    for (uint32_t i = 0; i < pairs; i++)
        tips[first + 2 * width * i] = nodes[i];
    return pairs > 0;
}

void cr_tlog_add_many(struct cr_tlog *log, const uint8_t *leaves, uint32_t count,
                      struct cr_hash *tips)
{
    uint8_t inputs[CR_TLOG_MANY][1 + CR_TLOG_LEAF_BYTES] __attribute__((uninitialized));
    CR_ASSERT(count > 0 && count <= CR_TLOG_MANY && log->size < INT64_MAX - CR_TLOG_MANY);
    for (size_t i = 0; i < count; i++) {
        inputs[i][0] = TAG_LEAF;
        memcpy(inputs[i] + 1, leaves + i * CR_TLOG_LEAF_BYTES, CR_TLOG_LEAF_BYTES);
    }
    cr_sha256_many(inputs[0], sizeof inputs[0], count, tips);
    for (uint64_t width = 1; join_subtrees(log, width, count, tips);)
        width *= 2;
    for (uint32_t i = 0; i < count; i++)
        cr_tlog_add_tip(log, &tips[i]);
}

struct cr_hash cr_tlog_root(const struct cr_tlog *log)
{
    uint32_t roots = cr_tlog_roots_count(log->size);
    if (roots == 0) return cr_sha256(NULL, 0);
    struct cr_hash root = log->roots[--roots];
    while (roots > 0)
        root = cr_tlog_hash_node(&log->roots[--roots], &root);
    return root;
}

/* ---- proofs ---- */

/* The node of this height may be incomplete: the tree ends in it. */
static enum cr_err find_node(const struct cr_tlog_source *source, uint64_t size, uint32_t height,
                             uint64_t index, struct cr_hash *out)
{
    uint64_t first = index << height;
    struct cr_tlog part = {.size = cr_min(size - first, UINT64_C(1) << height)};
    for (uint32_t roots = 0, h = height + 1; h-- > 0;) {
        if ((part.size >> h & 1) == 0) continue;
        const enum cr_err err =
            source->subtree(source->context, h, first >> h, &part.roots[roots++]);
        if (err != CR_OK) return err;
        first += UINT64_C(1) << h;
    }
    *out = cr_tlog_root(&part);
    return CR_OK;
}

static bool has_sibling(uint64_t size, uint64_t index, uint32_t height)
{
    return ((index >> height) ^ 1) << height < size;
}

enum cr_err cr_tlog_prove(const struct cr_tlog_source *source, uint64_t size,
                          struct cr_tlog_path *out)
{
    enum cr_err err = CR_OK;
    out->count = 0;
    for (uint32_t h = 0; h < CR_TLOG_ROOTS_MAX && err == CR_OK; h++)
        if (has_sibling(size, out->index, h))
            err = find_node(source, size, h, (out->index >> h) ^ 1, &out->siblings[out->count++]);
    return err;
}

/* False: the path has a wrong length. */
static bool fold(uint64_t size, const struct cr_tlog_path *path, bool with_later,
                 struct cr_hash *node)
{
    uint32_t used = 0;
    for (uint32_t h = 0; h < CR_TLOG_ROOTS_MAX; h++) {
        if (!has_sibling(size, path->index, h)) continue;
        if (used == path->count) return false;
        const struct cr_hash *sibling = &path->siblings[used++];
        if (path->index >> h & 1)
            *node = cr_tlog_hash_node(sibling, node);
        else if (with_later)
            *node = cr_tlog_hash_node(node, sibling);
    }
    return used == path->count;
}

bool cr_tlog_includes(const struct cr_hash *root, uint64_t size, struct cr_hash leaf,
                      const struct cr_tlog_path *path)
{
    return path->index < size && fold(size, path, true, &leaf) && cr_hash_equal(&leaf, root);
}

struct cr_hash cr_tlog_root_at(uint64_t size, struct cr_hash leaf, const struct cr_tlog_path *path)
{
    CR_ASSERT(fold(size, path, false, &leaf));
    return leaf;
}
