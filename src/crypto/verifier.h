/* SPDX-License-Identifier: Apache-2.0 */
/* verifier.h: our own ML-DSA verifier (crypto/mldsa/) for cr_verifier_use, on the fastest kernels
 * that this processor supports. The kernels are tested at start-up. Optionally, OpenSSL
 * cross-checks a sample of the signatures afterwards. */
#ifndef CR_CRYPTO_VERIFIER_H
#define CR_CRYPTO_VERIFIER_H

#include "crypto/mldsa.h"

/* Chooses the kernels, tests them with known answers and returns the verifier. `name` is "scalar",
 * "avx2", "avx512", "neon", or "openssl" for that library's verifier; NULL: $CR_MLDSA_BACKEND,
 * which is for tests and emergencies, and without that the fastest. Returns NULL if that back end
 * is unavailable. Call it before threads start; a later call changes the verifier for the whole
 * process. */
const struct cr_verifier *cr_verifier_start(const char *name);

struct cr_mldsa_kernels;
/* The kernels in use, if they are constant-time (the scalar ones are not). NULL otherwise, or
 * before cr_verifier_start. */
const struct cr_mldsa_kernels *cr_verifier_secret_kernels(void);

/* From now on one of `every` signatures is verified by OpenSSL too; 0: none. Our verdict counts in
 * any case: all replicas have the same code. Any thread. */
void cr_verifier_cross_check(uint32_t every);

struct cr_verifier_stats {
    bool fell_back; /* the chosen kernels failed at start; scalar ones are in use */
    uint64_t cross_checks, mismatches;
};
/* Any thread. */
void cr_verifier_stats(struct cr_verifier_stats *out);

#endif
