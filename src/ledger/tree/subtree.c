/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tree/subtree.h"

#include <string.h>

/* ---- paths ---- */

static uint32_t bytes_of(const struct cr_subtree_path *path)
{
    return (path->depth + 7u) / 8;
}

bool cr_subtree_has(const struct cr_subtree_path *path, const struct cr_hash *key)
{
    const uint32_t whole = path->depth / 8u, mask = 0xff00u >> path->depth % 8;
    return memcmp(path->key.bytes, key->bytes, whole) == 0 &&
           (key->bytes[whole] & mask) == path->key.bytes[whole];
}

void cr_subtree_path_write(struct cr_writer *writer, const struct cr_subtree_path *path)
{
    cr_write_le(writer, path->divide, 1);
    cr_write_le(writer, path->depth, 1);
    cr_write_bytes(writer, path->key.bytes, bytes_of(path));
}

bool cr_subtree_path_read(struct cr_reader *reader, struct cr_subtree_path *out)
{
    const uint64_t divide = cr_read_le(reader, 1);
    *out = (struct cr_subtree_path){.depth = (uint8_t)cr_read_le(reader, 1), .divide = divide == 1};
    const uint8_t *bytes = cr_read_bytes(reader, bytes_of(out));
    if (reader->bad || divide > 1) return false;
    memcpy(out->key.bytes, bytes, bytes_of(out));
    return cr_subtree_has(out, &out->key); /* false if other bits are set */
}

struct cr_subtree_path cr_subtree_half(struct cr_subtree_path path, uint32_t right)
{
    path.key.bytes[path.depth / 8] |= (uint8_t)(right << (7 - path.depth % 8));
    path.depth++;
    return path;
}

/* ---- digests ---- */

static bool has_several(const struct cr_hash *digest)
{
    return !cr_hash_is_zero(digest) && !cr_state_digest_is_leaf(digest);
}

static struct cr_hash join(const struct cr_hash halves[2])
{
    const uint8_t *bytes = halves[0].bytes;
    struct cr_hash digest;
    for (uint32_t i = 0; i < 2; i++)
        if (cr_hash_is_zero(&halves[i]) && !has_several(&halves[1 - i])) return halves[1 - i];
    cr_state_digest_inner(&bytes, 1, &digest);
    return digest;
}

void cr_subtree_join(struct cr_hash digests[2 * CR_SUBTREE_PARTS])
{
    for (size_t i = CR_SUBTREE_PARTS - 1; i >= 1; i--)
        digests[i] = join(&digests[2 * i]);
}

/* The keys ascend, and share `depth` bits. */
static struct cr_hash fold(const struct cr_hash *keys, const struct cr_hash *leaves, uint32_t count,
                           uint32_t depth)
{
    uint32_t left = 0;
    if (count <= 1) return count == 1 ? leaves[0] : (struct cr_hash){{0}};
    while (left < count && cr_state_key_bit(&keys[left], depth) == 0)
        left++;
    const struct cr_hash halves[2] = {fold(keys, leaves, left, depth + 1),
                                      fold(keys + left, leaves + left, count - left, depth + 1)};
    return join(halves);
}

/* ---- subtrees ---- */

static bool read_entries(struct cr_reader *reader, const struct cr_subtree_ref *wanted,
                         uint32_t count, struct cr_subtree *out)
{
    struct cr_hash pairs[CR_SUBTREE_ENTRIES_MAX][2];
    const uint8_t *inputs[CR_SUBTREE_ENTRIES_MAX];
    if (count > CR_SUBTREE_ENTRIES_MAX) return false;
    for (uint32_t i = 0; i < count; i++) {
        struct cr_state_value *entry = &out->entries[i];
        out->keys[i] = pairs[i][0] = cr_read_hash(reader);
        entry->count = (uint32_t)cr_read_le(reader, 2);
        entry->bytes = cr_read_bytes(reader, entry->count);
        if (reader->bad || entry->count > CR_ENTRY_BYTES_MAX ||
            !cr_subtree_has(&wanted->path, &out->keys[i]))
            return false;
        if (i > 0 && memcmp(&out->keys[i - 1], &out->keys[i], CR_HASH_BYTES) >= 0) return false;
        pairs[i][1] = cr_state_digest_value(entry);
        inputs[i] = pairs[i][0].bytes;
    }
    if (count > 0) cr_state_digest_leaves(inputs, count, out->leaves);
    out->entries_count = count;
    const struct cr_hash digest = fold(out->keys, out->leaves, count, wanted->path.depth);
    return cr_hash_equal(&digest, &wanted->digest);
}

/* A single entry has the same digest wherever it lies in its subtree, so the sender could name a
 * wrong place for it. Only the largest subtree in which it is alone is proven. */
static void add_parts(const struct cr_hash *digests, uint32_t i, struct cr_subtree_path path,
                      struct cr_subtree *out)
{
    if (i >= CR_SUBTREE_PARTS || !has_several(&digests[i])) {
        out->parts[out->parts_count++] = (struct cr_subtree_ref){path, digests[i]};
        return;
    }
    for (uint32_t right = 0; right < 2; right++)
        add_parts(digests, 2 * i + right, cr_subtree_half(path, right), out);
}

static bool read_parts(struct cr_reader *reader, const struct cr_subtree_ref *wanted,
                       struct cr_subtree *out)
{
    struct cr_hash digests[2 * CR_SUBTREE_PARTS];
    if (!has_several(&wanted->digest) || wanted->path.depth + CR_SUBTREE_LEVELS > UINT8_MAX)
        return false;
    for (size_t i = CR_SUBTREE_PARTS; i < CR_COUNT_OF(digests); i++)
        digests[i] = cr_read_hash(reader);
    cr_subtree_join(digests);
    if (reader->bad || !cr_hash_equal(&digests[1], &wanted->digest)) return false;
    add_parts(digests, 1, wanted->path, out);
    return true;
}

bool cr_subtree_read(struct cr_reader *reader, const struct cr_subtree_ref *wanted,
                     struct cr_subtree *out)
{
    const uint32_t count = (uint32_t)cr_read_le(reader, 1);
    out->entries_count = out->parts_count = 0;
    if (reader->bad) return false;
    return count == CR_SUBTREE_DIVIDED ? read_parts(reader, wanted, out)
                                       : read_entries(reader, wanted, count, out);
}
