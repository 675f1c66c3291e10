/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/sha256.h"

#include <string.h>
#ifdef __x86_64__
#include <cpuid.h>
#include <immintrin.h>
#include <stdatomic.h>
#endif

enum { BLOCK_BYTES = 64, LENGTH_BYTES = 8, ROUNDS = 64 };

/* The fractional parts of the cube roots of the first 64 primes. */
static const uint32_t constants[ROUNDS] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

static const uint32_t first_state[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                        0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};

static void store_be(uint8_t *bytes, uint64_t value, size_t count)
{
    for (size_t i = 0; i < count; i++)
        bytes[i] = (uint8_t)(value >> (8 * (count - 1 - i)));
}

static uint32_t load_word(const uint8_t *bytes)
{
    return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 | bytes[3];
}

#define ROTATE(x, bits) ((x) >> (bits) | (x) << (32 - (bits)))

/* The compression function for one block, or for vectors with a word of several blocks. Word i of
 * the schedule takes the place of word i - 16. Unrolled, the variables change only their names. */
#define COMPRESS(word, state, words)                                                        \
    do {                                                                                    \
        word a = (state)[0], b = (state)[1], c = (state)[2], d = (state)[3];                \
        word e = (state)[4], f = (state)[5], g = (state)[6], h = (state)[7];                \
        _Pragma("GCC unroll 16") for (uint32_t i = 0; i < ROUNDS; i++)                      \
        {                                                                                   \
            const word x = (words)[(i + 1) % 16], y = (words)[(i + 14) % 16];               \
            if (i >= 16)                                                                    \
                (words)[i % 16] += (ROTATE(x, 7) ^ ROTATE(x, 18) ^ x >> 3) +                \
                                   (words)[(i + 9) % 16] +                                  \
                                   (ROTATE(y, 17) ^ ROTATE(y, 19) ^ y >> 10);               \
            const word t1 = h + constants[i] + (words)[i % 16] + (g ^ (e & (f ^ g))) +      \
                            (ROTATE(e, 6) ^ ROTATE(e, 11) ^ ROTATE(e, 25));                 \
            const word t2 =                                                                 \
                (ROTATE(a, 2) ^ ROTATE(a, 13) ^ ROTATE(a, 22)) + (b ^ ((a ^ b) & (b ^ c))); \
            h = g, g = f, f = e, e = d + t1;                                                \
            d = c, c = b, b = a, a = t1 + t2;                                               \
        }                                                                                   \
        (state)[0] += a, (state)[1] += b, (state)[2] += c, (state)[3] += d;                 \
        (state)[4] += e, (state)[5] += f, (state)[6] += g, (state)[7] += h;                 \
    } while (0)

typedef void kernel(uint32_t state[8], const uint8_t *block);

static void compress_portable(uint32_t state[8], const uint8_t *block)
{
    uint32_t words[16] __attribute__((uninitialized));
    for (size_t i = 0; i < 16; i++)
        words[i] = load_word(block + 4 * i);
    COMPRESS(uint32_t, state, words);
}

#ifdef __x86_64__

/* The instructions want the eight words a to h in the order of these names. */
__attribute__((target("sha,sse4.1"))) static void compress_sha_ni(uint32_t state[8],
                                                                  const uint8_t *block)
{
    const __m128i big_endian = _mm_set_epi64x(0x0c0d0e0f08090a0b, 0x0405060700010203);
    const __m128i abcd = _mm_shuffle_epi32(_mm_loadu_si128((const void *)state), 0x1b);
    const __m128i efgh = _mm_shuffle_epi32(_mm_loadu_si128((const void *)(state + 4)), 0x1b);
    __m128i abef = _mm_unpackhi_epi64(efgh, abcd), cdgh = _mm_unpacklo_epi64(efgh, abcd), w[4];
    for (size_t i = 0; i < 4; i++)
        w[i] = _mm_shuffle_epi8(_mm_loadu_si128((const void *)(block + 16 * i)), big_endian);
#pragma GCC unroll 16
    for (size_t i = 0; i < ROUNDS; i += 4) {
        const __m128i sum = _mm_add_epi32(w[0], _mm_loadu_si128((const void *)(constants + i)));
        cdgh = _mm_sha256rnds2_epu32(cdgh, abef, sum);
        abef = _mm_sha256rnds2_epu32(abef, cdgh, _mm_shuffle_epi32(sum, 0x0e));
        const __m128i next =
            _mm_add_epi32(_mm_sha256msg1_epu32(w[0], w[1]), _mm_alignr_epi8(w[3], w[2], 4));
        w[0] = w[1], w[1] = w[2], w[2] = w[3], w[3] = _mm_sha256msg2_epu32(next, w[3]);
    }
    const __m128i first = _mm_add_epi32(abcd, _mm_unpackhi_epi64(cdgh, abef));
    const __m128i second = _mm_add_epi32(efgh, _mm_unpacklo_epi64(cdgh, abef));
    _mm_storeu_si128((void *)state, _mm_shuffle_epi32(first, 0x1b));
    _mm_storeu_si128((void *)(state + 4), _mm_shuffle_epi32(second, 0x1b));
}

/* Asks once: in a virtual machine CPUID takes longer than many digests. */
static kernel *choose_kernel(void)
{
    static kernel *_Atomic chosen;
    unsigned a, b = 0, c, d;
    if (chosen != NULL) return chosen;
    (void)__get_cpuid_count(7, 0, &a, &b, &c, &d);
    atomic_store(&chosen, b & bit_SHA ? compress_sha_ni : compress_portable);
    return chosen;
}

#else

static kernel *choose_kernel(void)
{
    return compress_portable;
}

#endif

static struct cr_hash hash_with(kernel *compress, const void *bytes, size_t count)
{
    uint32_t state[8];
    memcpy(state, first_state, sizeof state);
    const uint8_t *from = bytes;
    size_t left = count;
    for (; left >= BLOCK_BYTES; left -= BLOCK_BYTES, from += BLOCK_BYTES)
        compress(state, from);
    /* The rest, a one bit, zeros, and the number of bits. */
    uint8_t last[2 * BLOCK_BYTES] = {0};
    const size_t last_bytes = left < BLOCK_BYTES - LENGTH_BYTES ? BLOCK_BYTES : 2 * BLOCK_BYTES;
    if (left > 0) memcpy(last, from, left);
    last[left] = 0x80;
    store_be(last + last_bytes - LENGTH_BYTES, (uint64_t)count * 8, LENGTH_BYTES);
    for (size_t at = 0; at < last_bytes; at += BLOCK_BYTES)
        compress(state, last + at);
    struct cr_hash digest;
    for (uint32_t i = 0; i < 8; i++)
        store_be(digest.bytes + (size_t)4 * i, state[i], 4);
    return digest;
}

struct cr_hash cr_sha256(const void *bytes, size_t count)
{
    return hash_with(choose_kernel(), bytes, count);
}

struct cr_hash cr_sha256_portable(const void *bytes, size_t count)
{
    return hash_with(compress_portable, bytes, count);
}

/* ---- several inputs of two blocks, side by side ---- */

enum { LANES = 8, LANES_MIN = 2 };
typedef uint32_t lanes __attribute__((vector_size(4 * LANES)));

__attribute__((always_inline)) static inline void hash_lanes(const uint8_t *inputs, size_t count,
                                                             uint32_t used, struct cr_hash *out)
{
    uint8_t padded[2 * BLOCK_BYTES] = {0};
    lanes state[8], words[2][16] = {0};
    padded[count] = 0x80;
    store_be(padded + sizeof padded - LENGTH_BYTES, (uint64_t)count * 8, LENGTH_BYTES);
    for (uint32_t lane = 0; lane < used; lane++) {
        memcpy(padded, inputs + lane * count, count);
        for (size_t i = 0; i < 32; i++)
            words[i / 16][i % 16][lane] = load_word(padded + 4 * i);
    }
    for (uint32_t i = 0; i < 8; i++)
        state[i] = (lanes){0} + first_state[i];
    for (uint32_t block = 0; block < 2; block++)
        COMPRESS(lanes, state, words[block]);
    for (uint32_t lane = 0; lane < used; lane++)
        for (size_t i = 0; i < 8; i++)
            store_be(out[lane].bytes + 4 * i, state[i][lane], 4);
}

#ifdef __x86_64__
__attribute__((target("avx2"))) static void hash_lanes_avx2(const uint8_t *inputs, size_t count,
                                                            uint32_t used, struct cr_hash *out)
{
    hash_lanes(inputs, count, used, out);
}
#endif

static void hash_some(const uint8_t *inputs, size_t count, uint32_t used, struct cr_hash *out)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx2")) {
        hash_lanes_avx2(inputs, count, used, out);
        return;
    }
#endif
    hash_lanes(inputs, count, used, out);
}

void cr_sha256_many_portable(const uint8_t *inputs, size_t count, uint32_t inputs_count,
                             struct cr_hash *out)
{
    CR_ASSERT(count >= BLOCK_BYTES - LENGTH_BYTES && count < 2 * BLOCK_BYTES - LENGTH_BYTES);
    for (uint32_t at = 0; at < inputs_count; at += LANES) {
        const uint32_t used = (uint32_t)cr_min(inputs_count - at, LANES);
        if (used < LANES_MIN)
            out[at] = cr_sha256_portable(inputs + at * count, count);
        else
            hash_some(inputs + at * count, count, used, out + at);
    }
}

void cr_sha256_many(const uint8_t *inputs, size_t count, uint32_t inputs_count, struct cr_hash *out)
{
    if (choose_kernel() == compress_portable) {
        cr_sha256_many_portable(inputs, count, inputs_count, out);
        return;
    }
    for (uint32_t i = 0; i < inputs_count; i++)
        out[i] = cr_sha256(inputs + i * count, count);
}
