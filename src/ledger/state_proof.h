/* SPDX-License-Identifier: Apache-2.0 */
/* state_proof.h: digests of the state tree, and verification of inclusion and exclusion proofs.
 * docs/spec/state-tree.md defines both, byte for byte. Pure. */
#ifndef CR_LEDGER_STATE_PROOF_H
#define CR_LEDGER_STATE_PROOF_H

#include "ledger/state.h"

enum {
    CR_STATE_TAG_BYTES = 4,
    CR_STATE_PROOF_HEAD_BYTES = 4 + 1 + 1,
    CR_STATE_PROOF_SIBLINGS_MAX = 255, /* their count is one byte */
    /* The key and value of another entry, then the siblings. */
    CR_STATE_PROOF_BYTES_MAX =
        CR_STATE_PROOF_HEAD_BYTES + (2 + CR_STATE_PROOF_SIBLINGS_MAX) * CR_HASH_BYTES,
};

enum cr_state_proof_kind {
    CR_STATE_PROOF_PRESENT = 1,
    CR_STATE_PROOF_OTHER = 2, /* the only entry below the last sibling has another key */
    CR_STATE_PROOF_EMPTY = 3, /* there is no entry below the last sibling */
};

/* CR_OK: `top` is the digest of a state that has exactly this entry under `key`, or, if `entry` is
 * NULL, no entry under `key`. CR_ERR_MISMATCH: the proof is well-formed, but does not show that. */
CR_MUST_CHECK enum cr_err cr_state_proof_check(const struct cr_hash *top, const struct cr_hash *key,
                                               const struct cr_state_value *entry,
                                               const uint8_t *proof, size_t proof_bytes);

/* Writes the first CR_STATE_PROOF_HEAD_BYTES of a proof. */
void cr_state_proof_head(enum cr_state_proof_kind kind, uint32_t siblings, uint8_t *out);

/* ---- digests, for building the tree ---- */

struct cr_hash cr_state_digest_value(const struct cr_state_value *entry);
/* Writes the bytes that cr_state_digest_value hashes: tag, then entry. Returns their count. */
size_t cr_state_tag_value(const struct cr_state_value *entry, uint8_t *out);
/* Digests of `count` pairs of 32 bytes: of the entry key and the value, or of the two subtrees. */
void cr_state_digest_leaves(const uint8_t *const *pairs, uint32_t count, struct cr_hash *out);
void cr_state_digest_inner(const uint8_t *const *pairs, uint32_t count, struct cr_hash *out);

static inline bool cr_state_digest_is_leaf(const struct cr_hash *digest)
{
    return (digest->bytes[0] & 0x80) != 0;
}

/* Bit `depth` of a key, from the highest bit of the first byte on. */
static inline uint32_t cr_state_key_bit(const struct cr_hash *key, uint32_t depth)
{
    return (uint32_t)key->bytes[depth / 8] >> (7 - depth % 8) & 1;
}

#endif
