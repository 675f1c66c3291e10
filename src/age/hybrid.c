/* SPDX-License-Identifier: Apache-2.0 */
#include "age/hybrid.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include "crypto/openssl.h"
#include "wire/cursor.h"

enum {
    X25519_BYTES = 32,
    MLKEM_SEED_BYTES = 64,
    MLKEM_KEY_BYTES = CR_AGE_RECIPIENT_BYTES - X25519_BYTES,
    MLKEM_SHARE_BYTES = CR_AGE_SHARE_BYTES - X25519_BYTES,
};

#define MLKEM "ML-KEM-768"
#define INFO  "age-encryption.org/mlkem768x25519"
/* The version, and the suite: MLKEM768-X25519, HKDF-SHA256, ChaCha20Poly1305. */
#define HPKE_LABEL "HPKE-v1HPKE\x64\x7a\x00\x01\x00\x03"

/* ---- keys ---- */

static EVP_PKEY *make_x25519(const uint8_t secret[X25519_BYTES], uint8_t public[X25519_BYTES])
{
    EVP_PKEY *key =
        EVP_PKEY_new_raw_private_key_ex(cr_openssl_context(), "X25519", NULL, secret, X25519_BYTES);
    CR_ASSERT(key && EVP_PKEY_get_raw_public_key(key, public, &(size_t){X25519_BYTES}) == 1);
    return key;
}

static EVP_PKEY *make_mlkem(uint8_t seed[MLKEM_SEED_BYTES], uint8_t public[MLKEM_KEY_BYTES])
{
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_ML_KEM_SEED, seed, MLKEM_SEED_BYTES),
        OSSL_PARAM_END};
    EVP_PKEY_CTX *call = EVP_PKEY_CTX_new_from_name(cr_openssl_context(), MLKEM, NULL);
    EVP_PKEY *key = NULL;
    CR_ASSERT(call && EVP_PKEY_keygen_init(call) == 1 &&
              EVP_PKEY_CTX_set_params(call, params) == 1 && EVP_PKEY_generate(call, &key) == 1);
    CR_ASSERT(EVP_PKEY_get_raw_public_key(key, public, &(size_t){MLKEM_KEY_BYTES}) == 1);
    EVP_PKEY_CTX_free(call);
    return key;
}

static void expand_seed(struct cr_age_identity *identity)
{
    uint8_t seeds[MLKEM_SEED_BYTES + X25519_BYTES];
    EVP_MD *shake = EVP_MD_fetch(cr_openssl_context(), "SHAKE256", NULL);
    EVP_MD_CTX *call = EVP_MD_CTX_new();
    CR_ASSERT(shake && call && EVP_DigestInit_ex(call, shake, NULL) == 1 &&
              EVP_DigestUpdate(call, identity->seed, sizeof identity->seed) == 1 &&
              EVP_DigestFinalXOF(call, seeds, sizeof seeds) == 1);
    EVP_MD_CTX_free(call);
    EVP_MD_free(shake);
    identity->mlkem = make_mlkem(seeds, identity->recipient.bytes);
    identity->x25519 =
        make_x25519(seeds + MLKEM_SEED_BYTES, identity->recipient.bytes + MLKEM_KEY_BYTES);
    cr_cipher_wipe(seeds, sizeof seeds);
}

void cr_age_identity_new(struct cr_age_identity *out)
{
    cr_cipher_random(out->seed, sizeof out->seed);
    expand_seed(out);
}

bool cr_age_identity_read(const char *text, size_t count, struct cr_age_identity *out)
{
    if (!cr_bech32_read(CR_AGE_IDENTITY_PREFIX, text, count, out->seed, sizeof out->seed))
        return false;
    expand_seed(out);
    return true;
}

void cr_age_identity_write(const struct cr_age_identity *identity,
                           char out[CR_AGE_IDENTITY_TEXT_BYTES])
{
    cr_bech32_write(CR_AGE_IDENTITY_PREFIX, identity->seed, sizeof identity->seed, out);
}

void cr_age_identity_free(struct cr_age_identity *identity)
{
    EVP_PKEY_free(identity->mlkem);
    EVP_PKEY_free(identity->x25519);
    cr_cipher_wipe(identity, sizeof *identity);
}

bool cr_age_recipient_read(const char *text, size_t count, struct cr_age_recipient *out)
{
    return cr_bech32_read(CR_AGE_RECIPIENT_PREFIX, text, count, out->bytes, sizeof out->bytes);
}

void cr_age_recipient_write(const struct cr_age_recipient *recipient,
                            char out[CR_AGE_RECIPIENT_TEXT_BYTES])
{
    cr_bech32_write(CR_AGE_RECIPIENT_PREFIX, recipient->bytes, sizeof recipient->bytes, out);
}

/* ---- the KEM (draft-connolly-cfrg-xwing-kem 5) ---- */

/* The input of the combiner. */
struct secrets {
    uint8_t mlkem[32], x25519[X25519_BYTES];
    uint8_t x25519_share[X25519_BYTES], x25519_recipient[X25519_BYTES];
    uint8_t label[6];
};

/* OpenSSL refuses a result of zeros. */
static bool exchange(EVP_PKEY *own, const uint8_t *public, uint8_t out[X25519_BYTES])
{
    EVP_PKEY *other =
        EVP_PKEY_new_raw_public_key_ex(cr_openssl_context(), "X25519", NULL, public, X25519_BYTES);
    EVP_PKEY_CTX *call = EVP_PKEY_CTX_new_from_pkey(cr_openssl_context(), own, NULL);
    CR_ASSERT(other && call && EVP_PKEY_derive_init(call) == 1);
    const bool is_done = EVP_PKEY_derive_set_peer(call, other) == 1 &&
                         EVP_PKEY_derive(call, out, &(size_t){X25519_BYTES}) == 1;
    EVP_PKEY_CTX_free(call);
    EVP_PKEY_free(other);
    return is_done;
}

/* OpenSSL checks the key as it reads it (FIPS 203, 7.2). */
static bool encapsulate(const uint8_t *public, uint8_t share[MLKEM_SHARE_BYTES], uint8_t out[32])
{
    EVP_PKEY *key =
        EVP_PKEY_new_raw_public_key_ex(cr_openssl_context(), MLKEM, NULL, public, MLKEM_KEY_BYTES);
    if (key == NULL) return false;
    EVP_PKEY_CTX *call = EVP_PKEY_CTX_new_from_pkey(cr_openssl_context(), key, NULL);
    CR_ASSERT(call && EVP_PKEY_encapsulate_init(call, NULL) == 1 &&
              EVP_PKEY_encapsulate(call, share, &(size_t){MLKEM_SHARE_BYTES}, out, &(size_t){32}) ==
                  1);
    EVP_PKEY_CTX_free(call);
    EVP_PKEY_free(key);
    return true;
}

/* A wrong share gives a random secret, and no error. */
static void decapsulate(EVP_PKEY *key, const uint8_t share[MLKEM_SHARE_BYTES], uint8_t out[32])
{
    EVP_PKEY_CTX *call = EVP_PKEY_CTX_new_from_pkey(cr_openssl_context(), key, NULL);
    CR_ASSERT(call && EVP_PKEY_decapsulate_init(call, NULL) == 1 &&
              EVP_PKEY_decapsulate(call, out, &(size_t){32}, share, MLKEM_SHARE_BYTES) == 1);
    EVP_PKEY_CTX_free(call);
}

static struct cr_hash combine(struct secrets *secrets, const struct cr_age_stanza *stanza,
                              const struct cr_age_recipient *recipient)
{
    struct cr_hash shared;
    memcpy(secrets->x25519_share, stanza->share + MLKEM_SHARE_BYTES, X25519_BYTES);
    memcpy(secrets->x25519_recipient, recipient->bytes + MLKEM_KEY_BYTES, X25519_BYTES);
    memcpy(secrets->label, "\\.//^\\", sizeof secrets->label);
    CR_ASSERT(EVP_Q_digest(cr_openssl_context(), "SHA3-256", NULL, secrets, sizeof *secrets,
                           shared.bytes, NULL) == 1);
    return shared;
}

/* ---- the key schedule of HPKE in its base mode (RFC 9180, 5.1) ---- */

static struct cr_hash extract_labeled(const struct cr_hash *salt, const char *label,
                                      const char *input)
{
    uint8_t bytes[96];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&out, HPKE_LABEL, sizeof HPKE_LABEL - 1);
    cr_write_bytes(&out, label, strlen(label));
    cr_write_bytes(&out, input, strlen(input));
    return cr_cipher_hmac(salt->bytes, sizeof salt->bytes, bytes, out.position);
}

struct context {
    uint8_t mode;
    struct cr_hash psk_id_hash, info_hash;
};
_Static_assert(sizeof(struct context) == 65 && sizeof(struct secrets) == 134, "no padding");

/* The first `count` bytes of the result are the output. */
static struct cr_hash expand_labeled(const struct cr_hash *secret, const char *label,
                                     const struct context *context, uint8_t count)
{
    uint8_t bytes[112];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&out, (const uint8_t[]){0, count}, 2);
    cr_write_bytes(&out, HPKE_LABEL, sizeof HPKE_LABEL - 1);
    cr_write_bytes(&out, label, strlen(label));
    cr_write_bytes(&out, context, sizeof *context);
    return cr_cipher_expand(secret, bytes, out.position);
}

/* All that must be wiped after one stanza. */
struct schedule {
    uint8_t ephemeral[X25519_BYTES];
    struct secrets secrets;
    struct cr_hash shared, secret, key, nonce;
};

static void derive_key(struct schedule *s, const struct cr_age_stanza *stanza,
                       const struct cr_age_recipient *recipient)
{
    static const struct cr_hash no_salt;
    const struct context context = {.psk_id_hash = extract_labeled(&no_salt, "psk_id_hash", ""),
                                    .info_hash = extract_labeled(&no_salt, "info_hash", INFO)};
    s->shared = combine(&s->secrets, stanza, recipient);
    s->secret = extract_labeled(&s->shared, "secret", "");
    s->key = expand_labeled(&s->secret, "key", &context, sizeof s->key);
    s->nonce = expand_labeled(&s->secret, "base_nonce", &context, CR_CIPHER_NONCE_BYTES);
}

bool cr_age_wrap(const struct cr_age_recipient *recipient, const struct cr_age_file_key *key,
                 struct cr_age_stanza *out)
{
    struct schedule s;
    cr_cipher_random(s.ephemeral, sizeof s.ephemeral);
    EVP_PKEY *ephemeral = make_x25519(s.ephemeral, out->share + MLKEM_SHARE_BYTES);
    const bool is_valid = encapsulate(recipient->bytes, out->share, s.secrets.mlkem) &&
                          exchange(ephemeral, recipient->bytes + MLKEM_KEY_BYTES, s.secrets.x25519);
    if (is_valid) {
        derive_key(&s, out, recipient);
        cr_cipher_encrypt(&s.key, s.nonce.bytes, key->bytes, sizeof key->bytes, out->wrapped);
    }
    EVP_PKEY_free(ephemeral);
    ERR_clear_error();
    cr_cipher_wipe(&s, sizeof s);
    return is_valid;
}

bool cr_age_unwrap(const struct cr_age_identity *identity, const struct cr_age_stanza *stanza,
                   struct cr_age_file_key *out)
{
    struct schedule s;
    bool is_valid = exchange(identity->x25519, stanza->share + MLKEM_SHARE_BYTES, s.secrets.x25519);
    if (is_valid) {
        decapsulate(identity->mlkem, stanza->share, s.secrets.mlkem);
        derive_key(&s, stanza, &identity->recipient);
        is_valid = cr_cipher_decrypt(&s.key, s.nonce.bytes, stanza->wrapped, sizeof out->bytes,
                                     out->bytes);
    }
    ERR_clear_error();
    cr_cipher_wipe(&s, sizeof s);
    return is_valid;
}
