/* SPDX-License-Identifier: Apache-2.0 */
/* openssl.h: what the files about secret keys share. Not for other layers. */
#ifndef CR_CRYPTO_OPENSSL_H
#define CR_CRYPTO_OPENSSL_H

#include <openssl/evp.h>
#include <openssl/params.h>

#include "crypto/mldsa.h"

struct cr_secret_key {
    EVP_PKEY *key;                     /* owned; NULL with a session */
    struct cr_pkcs11_session *session; /* owned; NULL: the key is not in a hardware module */
    struct cr_public_key public;
    /* Prepared for our own signer (mldsa/sign.h), owned; NULL: OpenSSL signs. */
    struct cr_prepared_key *prepared;
    struct cr_signing_key *signing;
};

/* Takes ownership of `key`, even on failure. CR_ERR_MALFORMED: not an ML-DSA key. */
CR_MUST_CHECK enum cr_err cr_openssl_secret_key(EVP_PKEY *key, struct cr_secret_key **out);

/* A private library context, created on first use and kept, so that the host's openssl.cnf cannot
 * swap the provider of a consensus node. NULL if OpenSSL fails (out of memory). */
OSSL_LIB_CTX *cr_openssl_context(void);

/* The signature scheme, fetched once; NULL as above, or for an unknown algorithm. */
EVP_SIGNATURE *cr_openssl_scheme(enum cr_alg alg);

/* The context string as OpenSSL wants it; `params` has room for two. */
void cr_openssl_params(const uint8_t *context, size_t context_bytes, OSSL_PARAM params[2]);

#endif
