/* SPDX-License-Identifier: Apache-2.0 */
/* known.h: the known-answer test at start-up. Before kernels are used, they must accept known
 * signatures in every lane and refuse every kind of corrupted one, whatever is in the other lanes.
 * This keeps a faulty processor or compiler from affecting consensus. */
#ifndef CR_CRYPTO_MLDSA_KNOWN_H
#define CR_CRYPTO_MLDSA_KNOWN_H

#include "crypto/mldsa/verify.h"

/* Hexadecimal. */
struct cr_mldsa_known {
    enum cr_alg alg;
    const char *message, *context, *key, *signature;
};

extern const struct cr_mldsa_known cr_mldsa_known[3];

enum cr_mldsa_spoil {
    CR_SPOIL_NOTHING,
    CR_SPOIL_LENGTH,
    CR_SPOIL_CONTEXT_LENGTH,
    CR_SPOIL_CONTEXT,
    CR_SPOIL_MESSAGE,
    CR_SPOIL_CTILDE,
    CR_SPOIL_Z,          /* changed, but within the norm bound */
    CR_SPOIL_HINT,       /* a different, well-formed hint */
    CR_SPOIL_HINT_ORDER, /* up to HINT_COUNT, only the encoding of the hints is wrong: */
    CR_SPOIL_HINT_TWICE, /* a lax decoder would ignore the change */
    CR_SPOIL_HINT_PADDING,
    CR_SPOIL_HINT_ENDS,  /* a row that ends before it begins */
    CR_SPOIL_HINT_COUNT, /* a row that ends beyond omega */
    CR_SPOIL_NORM,       /* only the norm of z is wrong; uses a key with t1 = 0 */
    CR_SPOIL_KEY,
    CR_SPOILS,
};

/* A corrupted known signature. `item` points into the other members; `key` is not prepared. */
struct cr_mldsa_spoilt {
    struct cr_public_key key;
    uint8_t message[64], context[CR_MLDSA_CONTEXT_BYTES_MAX + 1];
    uint8_t signature[CR_SIG_BYTES_MAX];
    struct cr_verify_item item;
};

void cr_mldsa_spoil(const struct cr_mldsa_known *known, enum cr_mldsa_spoil how,
                    struct cr_mldsa_spoilt *out);

/* True when the kernels pass. Takes some milliseconds and half a MiB of stack. */
bool cr_mldsa_known_answers(const struct cr_mldsa_kernels *kernels);

/* Returns `wanted` if those kernels pass, else the scalar kernels. If these fail too, the process
 * stops. */
const struct cr_mldsa_kernels *cr_mldsa_trusted(const struct cr_mldsa_kernels *wanted);

#endif
