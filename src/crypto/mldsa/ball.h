/* SPDX-License-Identifier: Apache-2.0 */
/* ball.h: SampleInBall (FIPS 204, algorithm 29) from blocks of SHAKE256, for jobs of xof.h. */
#ifndef CR_CRYPTO_MLDSA_BALL_H
#define CR_CRYPTO_MLDSA_BALL_H

#include "crypto/mldsa/kernels.h"

struct cr_mldsa_ball {
    int32_t *c;     /* CR_MLDSA_N coefficients, borrowed */
    uint32_t at;    /* the coefficient that is next */
    uint64_t signs; /* the first eight bytes of the hash */
    bool has_signs;
};

static inline void cr_mldsa_ball_begin(struct cr_mldsa_ball *ball, uint32_t tau,
                                       int32_t c[CR_MLDSA_N])
{
    memset(c, 0, CR_MLDSA_N * sizeof c[0]);
    *ball = (struct cr_mldsa_ball){.c = c, .at = CR_MLDSA_N - tau};
}

/* Runs the algorithm from line 4 on one block of output. True: another block is needed. */
static inline bool cr_mldsa_ball_take(void *context, const uint8_t *block)
{
    struct cr_mldsa_ball *ball = context;
    uint32_t at = 0;
    if (!ball->has_signs) {
        memcpy(&ball->signs, block, sizeof ball->signs);
        at = sizeof ball->signs;
        ball->has_signs = true;
    }
    for (; at < CR_SHAKE256_RATE && ball->at < CR_MLDSA_N; at++) {
        const uint32_t i = ball->at, j = block[at];
        if (j > i) continue;
        ball->c[i] = ball->c[j];
        ball->c[j] = 1 - 2 * (int32_t)(ball->signs & 1);
        ball->signs >>= 1;
        ball->at++;
    }
    return ball->at < CR_MLDSA_N;
}

#endif
