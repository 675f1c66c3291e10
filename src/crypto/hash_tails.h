/* SPDX-License-Identifier: Apache-2.0 */
/* hash_tails.h: BLAKE3's compression of the last blocks of eight chunks at once. The library's wide
 * kernels take only whole blocks, with one chaining value for all lanes. Internal to crypto/. */
#ifndef CR_CRYPTO_HASH_TAILS_H
#define CR_CRYPTO_HASH_TAILS_H

#include "base/base.h"

enum { CR_HASH_TAILS = 8 };

struct cr_hash_tail {
    uint32_t cv[8];     /* in and out */
    uint32_t block[16]; /* padded with zeros */
    uint32_t counter, bytes, flags;
};

static const uint32_t cr_hash_iv[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                       0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};

/* Only on x86-64 with AVX2. */
void cr_hash_tails_avx2(struct cr_hash_tail tails[CR_HASH_TAILS]);

#endif
