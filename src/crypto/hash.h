/* SPDX-License-Identifier: Apache-2.0 */
/* hash.h: BLAKE3-256 through the official library. Every hashed encoding begins with its own tag,
 * so that no two kinds of object share a digest (docs/spec/wire.md). Pure. */
#ifndef CR_CRYPTO_HASH_H
#define CR_CRYPTO_HASH_H

#include <blake3.h>

#include "base/base.h"

struct cr_hasher {
    blake3_hasher state;
};

void cr_hasher_init(struct cr_hasher *hasher);
/* Like an assignment, but copies a tenth of the bytes while less than 1 KiB was added. */
void cr_hasher_copy(struct cr_hasher *hasher, const struct cr_hasher *from);
void cr_hasher_add(struct cr_hasher *hasher, const void *bytes, size_t count);
/* Little-endian integer of `count` (1..8) bytes. */
void cr_hasher_add_le(struct cr_hasher *hasher, uint64_t value, size_t count);
struct cr_hash cr_hasher_end(const struct cr_hasher *hasher);

struct cr_hash cr_hash_of(const void *bytes, size_t count);
struct cr_hash cr_hash_keyed(const uint8_t key[CR_HASH_BYTES], const void *bytes, size_t count);

/* Hashes many independent inputs: out[i] is cr_hash_of(inputs[i]). The library parallelizes only
 * within one input, above 1,024 bytes. This function hashes one input per SIMD lane (8 with AVX2,
 * 16 with AVX-512), grouping inputs with the same number of whole 64-byte blocks. */
struct cr_hash_input {
    const uint8_t *bytes;
    size_t count;
};
void cr_hash_many(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out);
/* Keyed BLAKE3 of many blocks of 64 bytes: for the nodes of trees, which are one block each. No
 * output overlaps a block. */
void cr_hash_blocks(const struct cr_hash *key, const uint8_t *const *blocks, uint32_t count,
                    struct cr_hash *out);
/* The BLAKE3 kernel in use ("avx512", "avx2", "sse4.1", "sse2", "neon" or "portable"), and the
 * number of lanes of cr_hash_many. */
const char *cr_hash_kernel(void);
uint32_t cr_hash_lanes(void); /* 1: not parallel */

#endif
