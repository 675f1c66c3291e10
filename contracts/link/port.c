/* SPDX-License-Identifier: Apache-2.0 */
/* port.c: lets the node's code for proofs, summaries and origins run on the host's BLAKE3. */
#include "crypto/hash.h"
#include "host.h"

void cr_assert_failed(const char *cond, const char *file, int line)
{
    (void)cond, (void)file, (void)line;
    __builtin_trap();
}

int memcmp(const void *a, const void *b, size_t count)
{
    const uint8_t *left = a, *right = b;
    size_t i = 0;
    while (i + 8 <= count && cr_load_le(left + i, 8) == cr_load_le(right + i, 8))
        i += 8;
    for (; i < count; i++)
        if (left[i] != right[i]) return left[i] - right[i];
    return 0;
}

bool cr_hash_is_zero(const struct cr_hash *hash)
{
    return cr_hash_equal(hash, &(struct cr_hash){{0}});
}

struct cr_hash cr_hash_of(const void *bytes, size_t count)
{
    struct cr_hash hash;
    host_blake3(NULL, 0, bytes, count, &hash);
    return hash;
}

void cr_hash_blocks(const struct cr_hash *key, const uint8_t *const *blocks, uint32_t count,
                    struct cr_hash *out)
{
    for (uint32_t i = 0; i < count; i++)
        host_blake3(key, sizeof *key, blocks[i], 2 * sizeof *out, &out[i]);
}

void cr_hasher_init(struct cr_hasher *hasher)
{
    hasher->state.count = 0;
}

void cr_hasher_add(struct cr_hasher *hasher, const void *bytes, size_t count)
{
    blake3_hasher *state = &hasher->state;
    CR_ASSERT(count <= sizeof state->bytes - state->count);
    memcpy(state->bytes + state->count, bytes, count);
    state->count += count;
}

void cr_hasher_add_le(struct cr_hasher *hasher, uint64_t value, size_t count)
{
    cr_hasher_add(hasher, &value, count); /* WebAssembly is little-endian */
}

struct cr_hash cr_hasher_end(const struct cr_hasher *hasher)
{
    return cr_hash_of(hasher->state.bytes, hasher->state.count);
}
