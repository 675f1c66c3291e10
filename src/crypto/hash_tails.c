/* SPDX-License-Identifier: Apache-2.0 */
/* Section 2.2 of the BLAKE3 paper. A vector holds the same word of eight states. */
#include "crypto/hash_tails.h"

#ifdef __AVX2__

#include <immintrin.h>

#include "crypto/mldsa/kernels.h"

CR_INLINE void transpose(__m256i rows[8])
{
    CR_SCRATCH __m256i halves[8];
    CR_UNROLL
    for (int i = 0; i < 8; i += 4) {
        const __m256i a = _mm256_unpacklo_epi32(rows[i], rows[i + 1]);
        const __m256i b = _mm256_unpackhi_epi32(rows[i], rows[i + 1]);
        const __m256i c = _mm256_unpacklo_epi32(rows[i + 2], rows[i + 3]);
        const __m256i d = _mm256_unpackhi_epi32(rows[i + 2], rows[i + 3]);
        halves[i] = _mm256_unpacklo_epi64(a, c);
        halves[i + 1] = _mm256_unpackhi_epi64(a, c);
        halves[i + 2] = _mm256_unpacklo_epi64(b, d);
        halves[i + 3] = _mm256_unpackhi_epi64(b, d);
    }
    CR_UNROLL
    for (int i = 0; i < 4; i++) {
        rows[i] = _mm256_permute2x128_si256(halves[i], halves[i + 4], 0x20);
        rows[i + 4] = _mm256_permute2x128_si256(halves[i], halves[i + 4], 0x31);
    }
}

CR_INLINE __m256i rotate(__m256i x, int bits)
{
    return _mm256_srli_epi32(x, bits) | _mm256_slli_epi32(x, 32 - bits);
}

/* The function G on a column (slant 0) or a diagonal (slant 1) that begins with word `a`. */
CR_INLINE void mix(__m256i v[16], int a, int slant, __m256i first, __m256i second)
{
    const int b = 4 + (a + slant) % 4, c = 8 + (a + 2 * slant) % 4, d = 12 + (a + 3 * slant) % 4;
    v[a] = _mm256_add_epi32(_mm256_add_epi32(v[a], first), v[b]);
    v[d] = rotate(v[d] ^ v[a], 16);
    v[c] = _mm256_add_epi32(v[c], v[d]);
    v[b] = rotate(v[b] ^ v[c], 12);
    v[a] = _mm256_add_epi32(_mm256_add_epi32(v[a], second), v[b]);
    v[d] = rotate(v[d] ^ v[a], 8);
    v[c] = _mm256_add_epi32(v[c], v[d]);
    v[b] = rotate(v[b] ^ v[c], 7);
}

void cr_hash_tails_avx2(struct cr_hash_tail tails[CR_HASH_TAILS])
{
    static const uint8_t schedule[7][16] = {{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
                                            {2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8},
                                            {3, 4, 10, 12, 13, 2, 7, 14, 6, 5, 9, 0, 11, 15, 8, 1},
                                            {10, 7, 12, 9, 14, 3, 13, 15, 4, 0, 11, 2, 5, 8, 1, 6},
                                            {12, 13, 9, 11, 15, 10, 14, 8, 7, 2, 5, 3, 0, 1, 6, 4},
                                            {9, 14, 11, 5, 8, 12, 15, 1, 13, 3, 0, 10, 2, 6, 4, 7},
                                            {11, 15, 5, 0, 1, 9, 8, 6, 14, 10, 2, 12, 3, 4, 7, 13}};
    const __m128i iv = _mm_loadu_si128((const void *)cr_hash_iv);
    CR_SCRATCH __m256i v[16], m[16];
    CR_UNROLL
    for (int i = 0; i < CR_HASH_TAILS; i++) {
        const struct cr_hash_tail *tail = &tails[i];
        v[i] = _mm256_loadu_si256((const void *)tail->cv);
        v[i + 8] = _mm256_setr_m128i(
            iv, _mm_setr_epi32((int)tail->counter, 0, (int)tail->bytes, (int)tail->flags));
        m[i] = _mm256_loadu_si256((const void *)tail->block);
        m[i + 8] = _mm256_loadu_si256((const void *)(tail->block + 8));
    }
    transpose(v);
    transpose(v + 8);
    transpose(m);
    transpose(m + 8);
    for (int round = 0; round < 7; round++) {
        CR_UNROLL
        for (int i = 0; i < 16; i += 2)
            mix(v, i / 2 % 4, i / 8, m[schedule[round][i]], m[schedule[round][i + 1]]);
    }
    CR_UNROLL
    for (int i = 0; i < 8; i++)
        v[i] ^= v[i + 8];
    transpose(v);
    CR_UNROLL
    for (int i = 0; i < CR_HASH_TAILS; i++)
        _mm256_storeu_si256((void *)tails[i].cv, v[i]);
}

#endif
