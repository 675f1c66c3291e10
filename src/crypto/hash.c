/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/hash.h"

_Static_assert(BLAKE3_OUT_LEN == CR_HASH_BYTES, "one digest type");

void cr_hasher_init(struct cr_hasher *hasher)
{
    blake3_hasher_init(&hasher->state);
}

void cr_hasher_copy(struct cr_hasher *hasher, const struct cr_hasher *from)
{
    enum { STACK_AT = offsetof(blake3_hasher, cv_stack) };
    _Static_assert(sizeof from->state - STACK_AT - sizeof from->state.cv_stack < 8, "it is last");
    if (from->state.cv_stack_len == 0)
        memcpy(hasher, from, STACK_AT);
    else
        *hasher = *from;
}

void cr_hasher_add(struct cr_hasher *hasher, const void *bytes, size_t count)
{
    if (count > 0) blake3_hasher_update(&hasher->state, bytes, count);
}

void cr_hasher_add_le(struct cr_hasher *hasher, uint64_t value, size_t count)
{
    CR_ASSERT(count >= 1);
    uint8_t bytes[8];
    cr_store_le(bytes, value, count);
    blake3_hasher_update(&hasher->state, bytes, count);
}

static struct cr_hash end_long(const struct cr_hasher *hasher)
{
    struct cr_hash hash;
    blake3_hasher_finalize(&hasher->state, hash.bytes, sizeof hash.bytes);
    return hash;
}

/* Uses the library's general hasher, whose state is 2 KB. */
static struct cr_hash hash_long(const void *bytes, size_t count)
{
    struct cr_hasher hasher __attribute__((uninitialized)); /* initialized below */
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, bytes, count);
    return end_long(&hasher);
}

#ifdef CR_BLAKE3_LANES

/* Internal functions of the library (blake3_impl.h) that dispatch to a kernel. The build checks
 * that they can be linked, and a test compares their results with the public interface. */
void blake3_hash_many(const uint8_t *const *inputs, size_t num_inputs, size_t blocks,
                      const uint32_t key[8], uint64_t counter, bool increment_counter,
                      uint8_t flags, uint8_t flags_start, uint8_t flags_end, uint8_t *out);
void blake3_compress_in_place(uint32_t cv[8], const uint8_t block[BLAKE3_BLOCK_LEN],
                              uint8_t block_len, uint64_t counter, uint8_t flags);
size_t blake3_simd_degree(void);

/* Flags of the BLAKE3 paper, table 3. */
enum { CHUNK_START = 1, CHUNK_END = 2, ROOT = 8, KEYED_HASH = 16 };

enum { WINDOW = 64 }; /* inputs grouped at a time: four times the lanes of the widest kernel */

static const uint32_t iv[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                               0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};

/* Hashes a single chunk block by block. Most inputs have one or two blocks, and for those this
 * takes half the time of the library's hasher. */
static struct cr_hash hash_chunk(const uint8_t *bytes, size_t count)
{
    struct cr_hash hash;
    uint32_t cv[8];
    uint8_t flags = CHUNK_START;
    memcpy(cv, iv, sizeof cv);
    for (; count > BLAKE3_BLOCK_LEN; count -= BLAKE3_BLOCK_LEN, bytes += BLAKE3_BLOCK_LEN) {
        blake3_compress_in_place(cv, bytes, BLAKE3_BLOCK_LEN, 0, flags);
        flags = 0;
    }
    uint8_t last[BLAKE3_BLOCK_LEN] = {0};
    if (count > 0) memcpy(last, bytes, count);
    blake3_compress_in_place(cv, last, (uint8_t)count, 0, flags | CHUNK_END | ROOT);
    for (uint32_t i = 0; i < 8; i++)
        cr_store_le(hash.bytes + 4 * (size_t)i, cv[i], 4);
    return hash;
}

struct cr_hash cr_hash_of(const void *bytes, size_t count)
{
    return count <= BLAKE3_CHUNK_LEN ? hash_chunk(bytes, count) : hash_long(bytes, count);
}

/* Within the first chunk only its last block is left, which the library has padded with zeros. */
struct cr_hash cr_hasher_end(const struct cr_hasher *hasher)
{
    const blake3_chunk_state *chunk = &hasher->state.chunk;
    const uint8_t start = chunk->blocks_compressed == 0 ? CHUNK_START : 0;
    struct cr_hash hash;
    uint32_t cv[8];
    if (hasher->state.cv_stack_len > 0) return end_long(hasher);
    memcpy(cv, chunk->cv, sizeof cv);
    blake3_compress_in_place(cv, chunk->buf, chunk->buf_len, 0,
                             (uint8_t)(chunk->flags | start | CHUNK_END | ROOT));
    for (uint32_t i = 0; i < 8; i++)
        cr_store_le(hash.bytes + 4 * (size_t)i, cv[i], 4);
    return hash;
}

struct cr_hash cr_hash_keyed(const uint8_t key[CR_HASH_BYTES], const void *bytes, size_t count)
{
    struct cr_hasher hasher __attribute__((uninitialized));
    blake3_hasher_init_keyed(&hasher.state, key);
    cr_hasher_add(&hasher, bytes, count);
    return cr_hasher_end(&hasher);
}

static void end_partly(const struct cr_hash_input *input, const uint8_t cv_bytes[CR_HASH_BYTES],
                       struct cr_hash *out)
{
    uint8_t block[BLAKE3_BLOCK_LEN] = {0};
    uint32_t cv[8];
    const size_t rest = input->count % BLAKE3_BLOCK_LEN;
    memcpy(block, input->bytes + input->count - rest, rest);
    for (uint32_t i = 0; i < 8; i++)
        cv[i] = (uint32_t)cr_load_le(cv_bytes + 4 * (size_t)i, 4);
    blake3_compress_in_place(cv, block, (uint8_t)rest, 0, CHUNK_END | ROOT);
    for (uint32_t i = 0; i < 8; i++)
        cr_store_le(out->bytes + 4 * (size_t)i, cv[i], 4);
}

/* Hashes, in one call, all inputs of a window that have `blocks` whole blocks and, exactly if
 * `rest` is set, a partial one. */
static void hash_alike(const struct cr_hash_input *inputs, uint32_t count, size_t blocks, bool rest,
                       struct cr_hash *out)
{
    const uint8_t *views[WINDOW];
    views[0] = NULL; /* at least one input matches, which gcc -O1 does not see */
    uint32_t from[WINDOW], alike = 0;
    uint8_t digests[WINDOW][CR_HASH_BYTES];
    for (uint32_t i = 0; i < count; i++) {
        if (inputs[i].count / BLAKE3_BLOCK_LEN != blocks) continue;
        if ((inputs[i].count % BLAKE3_BLOCK_LEN != 0) != rest) continue;
        views[alike] = inputs[i].bytes;
        from[alike++] = i;
    }
    blake3_hash_many(views, alike, blocks, iv, 0, false, 0, CHUNK_START,
                     rest ? 0 : CHUNK_END | ROOT, digests[0]);
    for (uint32_t i = 0; i < alike; i++) {
        if (rest)
            end_partly(&inputs[from[i]], digests[i], &out[from[i]]);
        else
            memcpy(out[from[i]].bytes, digests[i], CR_HASH_BYTES);
    }
}

static void hash_window(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out)
{
    enum { BLOCKS = BLAKE3_CHUNK_LEN / BLAKE3_BLOCK_LEN };
    bool met[BLOCKS + 1][2] = {0};
    for (uint32_t i = 0; i < count; i++) {
        /* Inputs shorter than a block gain nothing from lanes. The library itself parallelizes
         * inputs longer than a chunk. */
        if (inputs[i].count < BLAKE3_BLOCK_LEN || inputs[i].count > BLAKE3_CHUNK_LEN)
            out[i] = cr_hash_of(inputs[i].bytes, inputs[i].count);
        else
            met[inputs[i].count / BLAKE3_BLOCK_LEN][inputs[i].count % BLAKE3_BLOCK_LEN != 0] = true;
    }
    for (size_t blocks = 1; blocks <= BLOCKS; blocks++) {
        if (met[blocks][0]) hash_alike(inputs, count, blocks, false, out);
        if (met[blocks][1]) hash_alike(inputs, count, blocks, true, out);
    }
}

void cr_hash_many(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out)
{
    for (uint32_t at = 0; at < count; at += WINDOW)
        hash_window(inputs + at, count - at < WINDOW ? count - at : WINDOW, out + at);
}

void cr_hash_blocks(const struct cr_hash *key, const uint8_t *const *blocks, uint32_t count,
                    struct cr_hash *out)
{
    uint32_t words[8];
    for (size_t i = 0; i < 8; i++)
        words[i] = (uint32_t)cr_load_le(key->bytes + 4 * i, 4);
    blake3_hash_many(blocks, count, 1, words, 0, false, KEYED_HASH, CHUNK_START, CHUNK_END | ROOT,
                     out->bytes);
}

uint32_t cr_hash_lanes(void)
{
    return (uint32_t)blake3_simd_degree();
}

#else

struct cr_hash cr_hasher_end(const struct cr_hasher *hasher)
{
    return end_long(hasher);
}

struct cr_hash cr_hash_of(const void *bytes, size_t count)
{
    return hash_long(bytes, count);
}

void cr_hash_many(const struct cr_hash_input *inputs, uint32_t count, struct cr_hash *out)
{
    for (uint32_t i = 0; i < count; i++)
        out[i] = cr_hash_of(inputs[i].bytes, inputs[i].count);
}

void cr_hash_blocks(const struct cr_hash *key, const uint8_t *const *blocks, uint32_t count,
                    struct cr_hash *out)
{
    for (uint32_t i = 0; i < count; i++) {
        struct cr_hasher hasher;
        blake3_hasher_init_keyed(&hasher.state, key->bytes);
        cr_hasher_add(&hasher, blocks[i], BLAKE3_BLOCK_LEN);
        out[i] = cr_hasher_end(&hasher);
    }
}

uint32_t cr_hash_lanes(void)
{
    return 1;
}

#endif

/* The library does not report its kernel, so this repeats its choice (blake3_dispatch.c). */
const char *cr_hash_kernel(void)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vl")) return "avx512";
    if (__builtin_cpu_supports("avx2")) return "avx2";
    return __builtin_cpu_supports("sse4.1") ? "sse4.1" : "sse2";
#elif defined(__aarch64__)
    return "neon";
#else
    return "portable";
#endif
}
