/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/keys.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "crypto/hash.h"
#include "crypto/mldsa/sign.h"
#include "crypto/openssl.h"
#include "crypto/pinning.h"
#include "crypto/pkcs11_session.h"
#include "crypto/verifier.h"

static enum cr_alg alg_of(const EVP_PKEY *key)
{
    for (enum cr_alg alg = CR_ALG_MLDSA44; alg <= CR_ALG_MLDSA87; alg++) {
        if (EVP_PKEY_is_a(key, cr_alg_name(alg))) return alg;
    }
    return (enum cr_alg)0;
}

/* ---- our own signer ---- */

static void forget_signing(struct cr_secret_key *key)
{
    if (key->signing) cr_mldsa_wipe(key->signing, cr_mldsa_signing_key_bytes(key->public.alg));
    free(key->signing);
    free(key->prepared);
    key->signing = NULL;
    key->prepared = NULL;
}

/* If anything fails here, the key falls back to signing with OpenSSL. */
static void prepare_signing(struct cr_secret_key *key)
{
    const struct cr_mldsa_kernels *kernels = cr_verifier_secret_kernels();
    const enum cr_alg alg = key->public.alg;
    const struct cr_public_key *public = &key->public;
    uint8_t secret[CR_MLDSA_SECRET_BYTES_MAX];
    size_t count = 0;
    if (!kernels) return;
    key->prepared = aligned_alloc(64, cr_mldsa_key_bytes(alg));
    key->signing = aligned_alloc(64, cr_mldsa_signing_key_bytes(alg));
    bool good = key->prepared && key->signing &&
                EVP_PKEY_get_octet_string_param(key->key, OSSL_PKEY_PARAM_PRIV_KEY, secret,
                                                sizeof secret, &count) == 1 &&
                count == cr_mldsa_params(alg)->secret_bytes;
    if (good) {
        cr_pin(key->signing, cr_mldsa_signing_key_bytes(alg));
        cr_mldsa_prepare(kernels, 1, &public, &key->prepared);
        good = cr_mldsa_prepare_secret(key->prepared, secret, key->signing);
    }
    OPENSSL_cleanse(secret, sizeof secret);
    if (!good) forget_signing(key);
}

/* ---- keys ---- */

enum cr_err cr_openssl_secret_key(EVP_PKEY *key, struct cr_secret_key **out)
{
    const enum cr_alg alg = alg_of(key);
    struct cr_secret_key *made = OPENSSL_zalloc(sizeof *made);
    if (!made) {
        EVP_PKEY_free(key);
        return CR_ERR_CRYPTO;
    }
    made->key = key;
    made->public.alg = alg;
    size_t count = sizeof made->public.bytes;
    if (alg != 0 && EVP_PKEY_get_raw_public_key(key, made->public.bytes, &count) == 1 &&
        count == cr_alg_key_bytes(alg)) {
        prepare_signing(made);
        *out = made;
        return CR_OK;
    }
    cr_secret_key_free(made);
    return CR_ERR_MALFORMED;
}

/* seed NULL: fresh randomness. */
static enum cr_err generate(enum cr_alg alg, const uint8_t *seed, struct cr_secret_key **out)
{
    OSSL_LIB_CTX *library = cr_openssl_context();
    if (!library || !cr_alg_name(alg)) return CR_ERR_CRYPTO;
    uint8_t xi[32] = {0};
    OSSL_PARAM params[2] = {OSSL_PARAM_construct_end(), OSSL_PARAM_construct_end()};
    if (seed) {
        for (size_t i = 0; i < sizeof xi; i++)
            xi[i] = seed[i];
        params[0] = OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_ML_DSA_SEED, xi, sizeof xi);
    }
    ERR_set_mark();
    cr_pinning_begin();
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *call = EVP_PKEY_CTX_new_from_name(library, cr_alg_name(alg), NULL);
    const bool made = call && EVP_PKEY_keygen_init(call) == 1 &&
                      EVP_PKEY_CTX_set_params(call, params) == 1 &&
                      EVP_PKEY_generate(call, &key) == 1;
    EVP_PKEY_CTX_free(call);
    cr_pinning_end();
    OPENSSL_cleanse(xi, sizeof xi);
    ERR_pop_to_mark();
    if (!made) return CR_ERR_CRYPTO;
    return cr_openssl_secret_key(key, out) == CR_OK ? CR_OK : CR_ERR_CRYPTO;
}

enum cr_err cr_secret_key_new(enum cr_alg alg, struct cr_secret_key **out)
{
    return generate(alg, NULL, out);
}

enum cr_err cr_secret_key_from_seed(enum cr_alg alg, const uint8_t seed[32],
                                    struct cr_secret_key **out)
{
    return generate(alg, seed, out);
}

enum cr_err cr_secret_key_derive(const struct cr_secret_key *from, const struct cr_hash *purpose,
                                 struct cr_hash *seed)
{
    struct {
        uint8_t key[CR_MLDSA_SECRET_BYTES_MAX];
        struct cr_hasher hasher;
    } secret;
    size_t count = 0;
    if (from->session) return cr_pkcs11_session_derive(from->session, purpose, seed);
    if (EVP_PKEY_get_octet_string_param(from->key, OSSL_PKEY_PARAM_PRIV_KEY, secret.key,
                                        sizeof secret.key, &count) != 1)
        return CR_ERR_CRYPTO;
    cr_hasher_init(&secret.hasher);
    cr_hasher_add(&secret.hasher, purpose, sizeof *purpose);
    cr_hasher_add(&secret.hasher, secret.key, count);
    *seed = cr_hasher_end(&secret.hasher);
    OPENSSL_cleanse(&secret, sizeof secret);
    return CR_OK;
}

bool cr_secret_key_seed(const struct cr_secret_key *key, struct cr_hash *out)
{
    if (key->session) return false;
    return EVP_PKEY_get_octet_string_param(key->key, OSSL_PKEY_PARAM_ML_DSA_SEED, out->bytes,
                                           sizeof out->bytes, NULL) == 1;
}

void cr_secret_key_free(struct cr_secret_key *key)
{
    if (!key) return;
    if (key->session) cr_pkcs11_session_close(key->session);
    free(key->session);
    forget_signing(key);
    EVP_PKEY_free(key->key); /* OpenSSL cleanses the secret */
    OPENSSL_free(key);
}

void cr_secret_key_public(const struct cr_secret_key *key, struct cr_public_key *out)
{
    *out = key->public;
}

/* ---- signing ----
 *
 * A fault of processor or memory makes wrong signatures, and from some of these the key can be
 * computed. So every signature, ours or OpenSSL's, is verified before it is returned. */

static _Atomic uint64_t wrong_signatures; /* relaxed: nothing else depends on it */

uint64_t cr_sign_failures(void)
{
    return atomic_load_explicit(&wrong_signatures, memory_order_relaxed);
}

static struct cr_verify_item claim(const struct cr_secret_key *key,
                                   const struct cr_mldsa_to_sign *what, const uint8_t *signature)
{
    return (struct cr_verify_item){.context = what->context,
                                   .context_bytes = what->context_bytes,
                                   .message = what->message,
                                   .message_bytes = what->message_bytes,
                                   .signature = signature,
                                   .signature_bytes = cr_alg_sig_bytes(key->public.alg)};
}

/* After its first wrong signature our signer is not used again: its copy of the key may have
 * changed, and each further attempt would take many times as long as OpenSSL does. */
static bool sign_fast(const struct cr_secret_key *key, const struct cr_mldsa_to_sign *what,
                      uint8_t *signature)
{
    uint8_t rnd[CR_MLDSA_RND_BYTES];
    if (!key->signing || key->signing->is_suspect) return false;
    if (what->context_bytes > CR_MLDSA_CONTEXT_BYTES_MAX) return false;
    if (RAND_priv_bytes_ex(cr_openssl_context(), rnd, sizeof rnd, 0) != 1) return false;
    struct cr_mldsa_to_sign hedged = *what;
    hedged.rnd = rnd;
    const bool made = cr_mldsa_sign(key->signing, &hedged, signature);
    OPENSSL_cleanse(rnd, sizeof rnd);
    struct cr_verify_item item = claim(key, what, signature);
    item.key = key->prepared;
    if (made) cr_mldsa_verify(key->prepared->kernels, &item, 1);
    if (item.valid) return true;
    key->signing->is_suspect = true;
    atomic_fetch_add_explicit(&wrong_signatures, 1, memory_order_relaxed);
    return false;
}

static bool make_by_openssl(const struct cr_secret_key *key, const struct cr_mldsa_to_sign *what,
                            uint8_t *signature)
{
    const enum cr_alg alg = key->public.alg;
    const uint8_t *bytes = what->message_bytes > 0 ? what->message : (const uint8_t *)"";
    size_t count = cr_alg_sig_bytes(alg);
    OSSL_PARAM params[2];
    cr_openssl_params(what->context, what->context_bytes, params);
    ERR_set_mark();
    EVP_PKEY_CTX *call = EVP_PKEY_CTX_new_from_pkey(cr_openssl_context(), key->key, NULL);
    const bool made = call &&
                      EVP_PKEY_sign_message_init(call, cr_openssl_scheme(alg), params) == 1 &&
                      EVP_PKEY_sign(call, signature, &count, bytes, what->message_bytes) == 1 &&
                      count == cr_alg_sig_bytes(alg);
    EVP_PKEY_CTX_free(call);
    ERR_pop_to_mark();
    return made;
}

/* Verifies the result with OpenSSL and a freshly prepared key: after our own signer has failed,
 * key->prepared may be corrupt and would refuse good signatures. */
static bool sign_by_openssl(const struct cr_secret_key *key, const struct cr_mldsa_to_sign *what,
                            uint8_t *signature)
{
    if (!make_by_openssl(key, what, signature)) return false;
    struct cr_prepared_key *prepared = cr_verifier_openssl.prepare(&key->public);
    struct cr_verify_item item = claim(key, what, signature);
    item.key = prepared;
    cr_verifier_openssl.verify(&item, 1);
    cr_verifier_openssl.forget(prepared);
    if (!item.valid) atomic_fetch_add_explicit(&wrong_signatures, 1, memory_order_relaxed);
    return item.valid;
}

enum cr_err cr_sign(const struct cr_secret_key *key, const uint8_t *context, size_t context_bytes,
                    const uint8_t *message, size_t message_bytes, uint8_t *signature,
                    size_t *signature_bytes)
{
    const struct cr_mldsa_to_sign what = {.context = context,
                                          .context_bytes = context_bytes,
                                          .message = message,
                                          .message_bytes = message_bytes};
    const size_t bytes = cr_alg_sig_bytes(key->public.alg);
    enum cr_err err = CR_OK;
    if (key->session)
        err = cr_pkcs11_session_sign(key->session, &what, signature);
    else if (!sign_fast(key, &what, signature) && !sign_by_openssl(key, &what, signature))
        err = CR_ERR_CRYPTO;
    if (err != CR_OK) {
        OPENSSL_cleanse(signature, bytes);
        return err;
    }
    *signature_bytes = bytes;
    return CR_OK;
}

void *cr_secret_key_evp(const struct cr_secret_key *key)
{
    return key->key;
}
