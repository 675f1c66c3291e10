/* SPDX-License-Identifier: Apache-2.0 */
/* The signer against OpenSSL, byte for byte: with key, message and randomness given, FIPS 204
 * leaves one signature only. */
#include "base/testing/unit.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>

#include "base/prng.h"
#include "crypto/keys.h"
#include "crypto/mldsa/sign.h"
#include "crypto/openssl.h"
#include "crypto/verifier.h"

enum { MESSAGES = 60, BYTES_MAX = 300 };

/* A key, prepared for every signer. */
struct subject {
    struct cr_secret_key *openssl; /* without our signer */
    const struct cr_mldsa_params *p;
    struct cr_public_key public;
    uint8_t secret[CR_MLDSA_SECRET_BYTES_MAX];
    struct cr_prepared_key *prepared;
    struct cr_signing_key *signing;
};

static void make_subject(enum cr_alg alg, const struct cr_mldsa_kernels *kernels,
                         struct subject *out)
{
    const uint8_t seed[32] = {(uint8_t)alg, 7};
    size_t count = 0;
    (void)cr_verifier_start("openssl"); /* so that OpenSSL signs */
    assert_int_equal(cr_secret_key_from_seed(alg, seed, &out->openssl), CR_OK);
    assert_null(out->openssl->signing);
    out->p = cr_mldsa_params(alg);
    cr_secret_key_public(out->openssl, &out->public);
    assert_int_equal(EVP_PKEY_get_octet_string_param(out->openssl->key, OSSL_PKEY_PARAM_PRIV_KEY,
                                                     out->secret, sizeof out->secret, &count),
                     1);
    assert_int_equal(count, out->p->secret_bytes);
    out->prepared = aligned_alloc(64, cr_mldsa_key_bytes(alg));
    out->signing = aligned_alloc(64, cr_mldsa_signing_key_bytes(alg));
    assert_true(out->prepared && out->signing);
    const struct cr_public_key *public = &out->public;
    cr_mldsa_prepare(kernels, 1, &public, &out->prepared);
    assert_true(cr_mldsa_prepare_secret(out->prepared, out->secret, out->signing));
}

static void free_subject(struct subject *subject)
{
    cr_secret_key_free(subject->openssl);
    free(subject->prepared);
    free(subject->signing);
}

static void sign_by_openssl(const struct subject *subject, const struct cr_mldsa_to_sign *what,
                            uint8_t *signature)
{
    uint8_t context[CR_MLDSA_CONTEXT_BYTES_MAX], rnd[CR_MLDSA_RND_BYTES];
    size_t count = subject->p->sig_bytes;
    memcpy(context, what->context, what->context_bytes);
    memcpy(rnd, what->rnd, sizeof rnd);
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_octet_string(OSSL_SIGNATURE_PARAM_CONTEXT_STRING, context,
                                          what->context_bytes),
        OSSL_PARAM_construct_octet_string(OSSL_SIGNATURE_PARAM_TEST_ENTROPY, rnd, sizeof rnd),
        OSSL_PARAM_construct_end()};
    EVP_PKEY_CTX *call =
        EVP_PKEY_CTX_new_from_pkey(cr_openssl_context(), subject->openssl->key, NULL);
    EVP_SIGNATURE *scheme = cr_openssl_scheme(subject->p->alg);
    assert_int_equal(EVP_PKEY_sign_message_init(call, scheme, params), 1);
    assert_int_equal(EVP_PKEY_sign(call, signature, &count, what->message, what->message_bytes), 1);
    assert_int_equal(count, subject->p->sig_bytes);
    EVP_PKEY_CTX_free(call);
}

static void fill(struct cr_prng *prng, uint8_t *bytes, size_t count)
{
    for (size_t i = 0; i < count; i++)
        bytes[i] = (uint8_t)cr_prng_next(prng);
}

/* Goal: all signers produce the same signature. Method: messages and contexts of all lengths,
 * random randomness; each signature takes about four attempts, so all reasons to reject are met. */
static void same_bytes_of(const struct subject *subject)
{
    struct cr_prng prng = cr_prng_stream(204, 2, (uint64_t)subject->p->alg);
    for (uint32_t i = 0; i < MESSAGES; i++) {
        uint8_t message[BYTES_MAX], context[CR_MLDSA_CONTEXT_BYTES_MAX], rnd[CR_MLDSA_RND_BYTES];
        uint8_t ours[CR_SIG_BYTES_MAX] = {0}, theirs[CR_SIG_BYTES_MAX] = {0};
        fill(&prng, message, sizeof message);
        fill(&prng, context, sizeof context);
        fill(&prng, rnd, sizeof rnd);
        const struct cr_mldsa_to_sign what = {
            .context = context,
            .context_bytes = i == 0 ? sizeof context : cr_prng_below(&prng, sizeof context + 1),
            .message = message,
            .message_bytes = i == 1 ? 0 : cr_prng_below(&prng, BYTES_MAX + 1),
            .rnd = rnd};
        sign_by_openssl(subject, &what, theirs);
        assert_true(cr_mldsa_sign(subject->signing, &what, ours));
        assert_memory_equal(ours, theirs, sizeof ours);
    }
}

static void same_bytes(void **state)
{
    const struct cr_mldsa_kernels *kernels;
    (void)state;
    for (uint32_t i = 0; (kernels = cr_mldsa_kernels_at(i)) != NULL; i++) {
        for (enum cr_alg alg = CR_ALG_MLDSA44; alg <= CR_ALG_MLDSA87; alg++) {
            struct subject subject;
            make_subject(alg, kernels, &subject);
            same_bytes_of(&subject);
            free_subject(&subject);
        }
    }
}

/* Goal: invalid secret keys are refused. Method: a secret of another public key, another tr, and
 * coefficients beyond eta. */
static void no_key(void **state)
{
    struct subject subject;
    (void)state;
    make_subject(CR_ALG_MLDSA65, cr_mldsa_kernels_at(0), &subject);
    static const uint32_t places[] = {0, CR_MLDSA_RHO_BYTES + CR_MLDSA_K_BYTES};
    for (uint32_t i = 0; i < CR_COUNT_OF(places); i++) {
        subject.secret[places[i]] ^= 1;
        assert_false(cr_mldsa_prepare_secret(subject.prepared, subject.secret, subject.signing));
        subject.secret[places[i]] ^= 1;
    }
    const uint32_t s1 = CR_MLDSA_RHO_BYTES + CR_MLDSA_K_BYTES + CR_MLDSA_TR_BYTES;
    subject.secret[s1] = 9; /* 4 - 9 is -5 */
    assert_false(cr_mldsa_prepare_secret(subject.prepared, subject.secret, subject.signing));
    free_subject(&subject);
}

static bool is_valid(const struct cr_public_key *public, const uint8_t message[32],
                     const uint8_t *signature, size_t count)
{
    struct cr_prepared_key *key = cr_verifier_openssl.prepare(public);
    struct cr_verify_item item = {.key = key,
                                  .context = (const uint8_t *)"c",
                                  .context_bytes = 1,
                                  .message = message,
                                  .message_bytes = 32,
                                  .signature = signature,
                                  .signature_bytes = count};
    cr_verifier_openssl.verify(&item, 1);
    cr_verifier_openssl.forget(key);
    return item.valid;
}

static void need_vector_instructions(void)
{
    if (!cr_mldsa_kernels_at(0)->for_secrets)
        test_skip("without vector instructions OpenSSL signs");
}

/* Goal: keys use our own signer, and signing is hedged. Method: two signatures of one message
 * differ; the longest context, and one more byte. */
static void own_keys(void **state)
{
    const uint8_t message[32] = {4};
    uint8_t signatures[2][CR_SIG_BYTES_MAX];
    size_t count = 0;
    struct cr_secret_key *key;
    struct cr_public_key public;
    (void)state;
    need_vector_instructions();
    assert_non_null(cr_verifier_start(cr_mldsa_kernels_at(0)->name));
    assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA65, &key), CR_OK);
    assert_non_null(key->signing);
    cr_secret_key_public(key, &public);
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(cr_sign(key, (const uint8_t *)"c", 1, message, 32, signatures[i], &count),
                         CR_OK);
        assert_int_equal(count, cr_alg_sig_bytes(CR_ALG_MLDSA65));
        assert_true(is_valid(&public, message, signatures[i], count));
    }
    assert_memory_not_equal(signatures[0], signatures[1], count);
    assert_int_not_equal(cr_sign(key, signatures[1], 256, message, 32, signatures[0], &count),
                         CR_OK);
    cr_secret_key_free(key);
}

enum copy { MATRIX, TR_TO_VERIFY, TR_TO_SIGN, S1, COPIES };

static void spoil(struct cr_secret_key *key, enum copy copy)
{
    switch (copy) {
    case MATRIX: key->prepared->rows[0] ^= 1; break;
    case TR_TO_VERIFY: key->prepared->tr[0] ^= 1; break;
    case TR_TO_SIGN: key->signing->tr[0] ^= 1; break;
    case S1: key->signing->polynomials[0] ^= 1; break;
    case COPIES: fail();
    }
}

/* Goal: a bit flip in memory never reaches a returned signature. Method: flip one bit in each part
 * of the prepared key. The first attempt counts as a failure; OpenSSL then makes this and all later
 * signatures, so the count does not grow. */
static void our_wrong_signatures_are_refused(void **state)
{
    const uint8_t message[32] = {5};
    (void)state;
    need_vector_instructions();
    assert_non_null(cr_verifier_start(cr_mldsa_kernels_at(0)->name));
    for (enum copy copy = MATRIX; copy < COPIES; copy++) {
        const uint64_t before = cr_sign_failures();
        struct cr_secret_key *key;
        struct cr_public_key public;
        assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA65, &key), CR_OK);
        cr_secret_key_public(key, &public);
        spoil(key, copy);
        for (uint32_t i = 0; i < 2; i++) {
            uint8_t signature[CR_SIG_BYTES_MAX];
            size_t count = 0;
            assert_int_equal(cr_sign(key, (const uint8_t *)"c", 1, message, 32, signature, &count),
                             CR_OK);
            assert_true(is_valid(&public, message, signature, count));
            assert_int_equal(cr_sign_failures(), before + 1);
        }
        cr_secret_key_free(key);
    }
}

/* Goal: OpenSSL's signatures are verified too. Method: a secret that does not match the public key
 * makes every signature wrong. Signing must fail and leave no signature in the buffer. */
static void wrong_signatures_of_openssl_are_refused(void **state)
{
    const uint8_t message[32] = {6}, zeros[CR_SIG_BYTES_MAX] = {0};
    uint8_t signature[CR_SIG_BYTES_MAX] = {0};
    size_t count = 0;
    struct cr_secret_key *key;
    (void)state;
    assert_non_null(cr_verifier_start("openssl"));
    assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA65, &key), CR_OK);
    key->public.bytes[CR_MLDSA_RHO_BYTES] ^= 1;
    const uint64_t before = cr_sign_failures();
    assert_int_equal(cr_sign(key, (const uint8_t *)"c", 1, message, 32, signature, &count),
                     CR_ERR_CRYPTO);
    assert_memory_equal(signature, zeros, sizeof signature);
    assert_int_equal(count, 0);
    assert_int_equal(cr_sign_failures(), before + 1);
    cr_secret_key_free(key);
}

/* Goal: kernels that are not constant-time are never used for signing. */
static void scalar_signs_not(void **state)
{
    struct cr_secret_key *key;
    (void)state;
    assert_non_null(cr_verifier_start("scalar"));
    assert_null(cr_verifier_secret_kernels());
    assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA44, &key), CR_OK);
    assert_null(key->signing);
    cr_secret_key_free(key);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(same_bytes),
        cmocka_unit_test(no_key),
        cmocka_unit_test(own_keys),
        cmocka_unit_test(our_wrong_signatures_are_refused),
        cmocka_unit_test(wrong_signatures_of_openssl_are_refused),
        cmocka_unit_test(scalar_signs_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
