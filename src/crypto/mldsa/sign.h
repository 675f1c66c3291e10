/* SPDX-License-Identifier: Apache-2.0 */
/* sign.h: signing with ML-DSA (FIPS 204, algorithms 2 and 7) with a prepared key, on the kernels of
 * a back end. For the same key, message and randomness, the signature is byte for byte that of the
 * standard and OpenSSL.
 *
 * This code handles secrets. No branch or address depends on the key or on values that would reveal
 * it, except for the standard's own rejections. The vector kernels follow this rule; the scalar
 * ones do not. The stack is wiped afterwards. The caller must verify the signature before releasing
 * it, because a faulty signature can reveal the key. */
#ifndef CR_CRYPTO_MLDSA_SIGN_H
#define CR_CRYPTO_MLDSA_SIGN_H

#include "crypto/mldsa/verify.h"

/* s1, s2 and t0 in the NTT domain, in the order of one back end. A secret: the owner wipes it. */
struct cr_signing_key {
    const struct cr_prepared_key *public; /* borrowed; it has the kernels and the matrix */
    bool is_suspect;                      /* set by the owner after a wrong signature */
    uint8_t k[CR_MLDSA_K_BYTES];
    /* A separate copy, so that a flipped bit in public->tr cannot affect both the signature and its
     * verification. */
    uint8_t tr[CR_MLDSA_TR_BYTES];
    _Alignas(64) int32_t polynomials[]; /* l + k + k of them */
};

/* A multiple of 64; 0 for an unknown algorithm. */
size_t cr_mldsa_signing_key_bytes(enum cr_alg alg);

/* `secret` is what skEncode (algorithm 24) made, params.h's secret_bytes long. `out` is memory of
 * cr_mldsa_signing_key_bytes, aligned to 64 bytes. False when `secret` does not belong to `public`,
 * or is malformed. */
CR_MUST_CHECK bool cr_mldsa_prepare_secret(const struct cr_prepared_key *public,
                                           const uint8_t *secret, struct cr_signing_key *out);

struct cr_mldsa_to_sign {
    const uint8_t *context; /* at most CR_MLDSA_CONTEXT_BYTES_MAX bytes */
    size_t context_bytes;
    const uint8_t *message;
    size_t message_bytes;
    const uint8_t *rnd; /* CR_MLDSA_RND_BYTES, fresh; zeros: the deterministic variant */
};

/* `signature` has room for sig_bytes. False: the standard's limit on rejected attempts was reached,
 * which happens once in 2^256 signatures. */
CR_MUST_CHECK bool cr_mldsa_sign(const struct cr_signing_key *key,
                                 const struct cr_mldsa_to_sign *what, uint8_t *signature);

void cr_mldsa_wipe(void *bytes, size_t count);

#endif
