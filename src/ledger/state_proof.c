/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/state_proof.h"

#include "crypto/hash.h"

static const struct cr_hash node_key = {"creto/state/2"};
static const uint8_t value_tag[CR_STATE_TAG_BYTES] = {'C', 'S', 'E', '2'};
static const uint8_t proof_tag[CR_STATE_TAG_BYTES] = {'C', 'S', 'P', '2'};

struct cr_hash cr_state_digest_value(const struct cr_state_value *entry)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, value_tag, sizeof value_tag);
    cr_hasher_add(&hasher, entry->bytes, entry->count);
    return cr_hasher_end(&hasher);
}

size_t cr_state_tag_value(const struct cr_state_value *entry, uint8_t *out)
{
    memcpy(out, value_tag, CR_STATE_TAG_BYTES);
    if (entry->count > 0) memcpy(out + CR_STATE_TAG_BYTES, entry->bytes, entry->count);
    return CR_STATE_TAG_BYTES + entry->count;
}

void cr_state_digest_leaves(const uint8_t *const *pairs, uint32_t count, struct cr_hash *out)
{
    cr_hash_blocks(&node_key, pairs, count, out);
    for (uint32_t i = 0; i < count; i++)
        out[i].bytes[0] |= 0x80;
}

void cr_state_digest_inner(const uint8_t *const *pairs, uint32_t count, struct cr_hash *out)
{
    cr_hash_blocks(&node_key, pairs, count, out);
    for (uint32_t i = 0; i < count; i++)
        out[i].bytes[0] &= 0x7f;
}

static struct cr_hash leaf_of(const struct cr_hash *key, const struct cr_hash *value)
{
    const struct cr_hash pair[2] = {*key, *value};
    const uint8_t *bytes = pair[0].bytes;
    struct cr_hash leaf;
    cr_state_digest_leaves(&bytes, 1, &leaf);
    return leaf;
}

/* Hashes from a subtree up to the top along the path of `key`. The result equals the top digest
 * only if the subtree is on that path: the key's bits decide the side of each sibling. */
static struct cr_hash fold(struct cr_hash digest, const struct cr_hash *key,
                           const uint8_t *siblings, uint32_t count)
{
    for (uint32_t depth = count; depth-- > 0; siblings += CR_HASH_BYTES) {
        const uint32_t side = cr_state_key_bit(key, depth);
        struct cr_hash pair[2];
        pair[side] = digest;
        memcpy(pair[1 - side].bytes, siblings, CR_HASH_BYTES);
        const uint8_t *bytes = pair[0].bytes;
        cr_state_digest_inner(&bytes, 1, &digest);
    }
    return digest;
}

void cr_state_proof_head(enum cr_state_proof_kind kind, uint32_t siblings, uint8_t *out)
{
    memcpy(out, proof_tag, sizeof proof_tag);
    out[4] = (uint8_t)kind;
    out[5] = (uint8_t)siblings;
}

enum cr_err cr_state_proof_check(const struct cr_hash *top, const struct cr_hash *key,
                                 const struct cr_state_value *entry, const uint8_t *proof,
                                 size_t proof_bytes)
{
    if (proof_bytes < CR_STATE_PROOF_HEAD_BYTES) return CR_ERR_TRUNCATED;
    if (memcmp(proof, proof_tag, sizeof proof_tag) != 0) return CR_ERR_MALFORMED;
    const uint32_t kind = proof[4], count = proof[5];
    if (kind < CR_STATE_PROOF_PRESENT || kind > CR_STATE_PROOF_EMPTY) return CR_ERR_MALFORMED;
    const size_t other_bytes = kind == CR_STATE_PROOF_OTHER ? 2 * CR_HASH_BYTES : 0;
    const size_t bytes = CR_STATE_PROOF_HEAD_BYTES + other_bytes + (size_t)count * CR_HASH_BYTES;
    if (proof_bytes < bytes) return CR_ERR_TRUNCATED;
    if (proof_bytes > bytes) return CR_ERR_TRAILING;
    if ((kind == CR_STATE_PROOF_PRESENT) != (entry != NULL)) return CR_ERR_MISMATCH;

    struct cr_hash digest = {{0}};
    if (entry) {
        const struct cr_hash value = cr_state_digest_value(entry);
        digest = leaf_of(key, &value);
    }
    if (kind == CR_STATE_PROOF_OTHER) {
        struct cr_hash other[2];
        memcpy(other, proof + CR_STATE_PROOF_HEAD_BYTES, sizeof other);
        if (cr_hash_equal(&other[0], key)) return CR_ERR_MISMATCH;
        digest = leaf_of(&other[0], &other[1]);
    }
    const uint8_t *siblings = proof + CR_STATE_PROOF_HEAD_BYTES + other_bytes;
    digest = fold(digest, key, siblings, count);
    return cr_hash_equal(&digest, top) ? CR_OK : CR_ERR_MISMATCH;
}
