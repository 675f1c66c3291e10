/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/crc32c.h"

#if defined(__SSE4_2__) && defined(__x86_64__)
#include <nmmintrin.h>
#elif defined(__ARM_FEATURE_CRC32)
#include <arm_acle.h>
#endif

typedef uint32_t kernel(uint32_t sum, uint64_t word);

static inline uint32_t add_portably(uint32_t sum, uint64_t word)
{
    /* Of each four bits, for the reversed polynomial 0x82f63b78. */
    static const uint32_t remainders[16] = {
        0x00000000, 0x105ec76f, 0x20bd8ede, 0x30e349b1, 0x417b1dbc, 0x5125dad3,
        0x61c69362, 0x7198540d, 0x82f63b78, 0x92a8fc17, 0xa24bb5a6, 0xb21572c9,
        0xc38d26c4, 0xd3d3e1ab, 0xe330a81a, 0xf36e6f75,
    };
    word ^= sum;
    for (uint32_t i = 0; i < 16; i++)
        word = word >> 4 ^ remainders[word % 16];
    return (uint32_t)word;
}

static inline uint32_t add(uint32_t sum, uint64_t word)
{
#if defined(__SSE4_2__) && defined(__x86_64__)
    return (uint32_t)_mm_crc32_u64(sum, word);
#elif defined(__ARM_FEATURE_CRC32)
    return __crc32cd(sum, word);
#else
    return add_portably(sum, word);
#endif
}

__attribute__((always_inline)) static inline void add_all(kernel *step, uint32_t sums[CR_CRC_LANES],
                                                          const uint8_t *bytes, size_t count)
{
    uint32_t a = sums[0], b = sums[1], c = sums[2], d = sums[3];
    CR_ASSERT(count % 8 == 0);
    for (; count >= 32; count -= 32, bytes += 32) {
        a = step(a, cr_load_le(bytes, 8));
        b = step(b, cr_load_le(bytes + 8, 8));
        c = step(c, cr_load_le(bytes + 16, 8));
        d = step(d, cr_load_le(bytes + 24, 8));
    }
    sums[0] = a, sums[1] = b, sums[2] = c, sums[3] = d;
    for (size_t i = 0; i < count / 8; i++)
        sums[i] = step(sums[i], cr_load_le(bytes + 8 * i, 8));
}

void cr_crc32c_lanes(uint32_t sums[CR_CRC_LANES], const uint8_t *bytes, size_t count)
{
    add_all(add, sums, bytes, count);
}

void cr_crc32c_lanes_portable(uint32_t sums[CR_CRC_LANES], const uint8_t *bytes, size_t count)
{
    add_all(add_portably, sums, bytes, count);
}
