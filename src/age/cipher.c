/* SPDX-License-Identifier: Apache-2.0 */
#include "age/cipher.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include "crypto/openssl.h"

struct cr_hash cr_cipher_hmac(const void *key, size_t key_bytes, const void *bytes, size_t count)
{
    struct cr_hash mac;
    CR_ASSERT(EVP_Q_mac(cr_openssl_context(), "HMAC", NULL, "SHA256", NULL, key, key_bytes, bytes,
                        count, mac.bytes, sizeof mac.bytes, NULL) != NULL);
    return mac;
}

struct cr_hash cr_cipher_expand(const struct cr_hash *secret, const void *info, size_t count)
{
    uint8_t block[128];
    CR_ASSERT(count < sizeof block);
    memcpy(block, info, count);
    block[count] = 1;
    return cr_cipher_hmac(secret->bytes, sizeof secret->bytes, block, count + 1);
}

/* Returns a context that has processed the bytes, and waits for its end. */
static EVP_CIPHER_CTX *apply_cipher(const struct cr_hash *key, const uint8_t *nonce, bool encrypts,
                                    const uint8_t *in, size_t count, uint8_t *out)
{
    EVP_CIPHER *cipher = EVP_CIPHER_fetch(cr_openssl_context(), "ChaCha20-Poly1305", NULL);
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    int written;
    CR_ASSERT(cipher != NULL && context != NULL && count <= INT32_MAX);
    CR_ASSERT(EVP_CipherInit_ex2(context, cipher, key->bytes, nonce, encrypts, NULL) == 1);
    CR_ASSERT(count == 0 || EVP_CipherUpdate(context, out, &written, in, (int)count) == 1);
    EVP_CIPHER_free(cipher);
    return context;
}

void cr_cipher_encrypt(const struct cr_hash *key, const uint8_t nonce[CR_CIPHER_NONCE_BYTES],
                       const uint8_t *plain, size_t count, uint8_t *out)
{
    EVP_CIPHER_CTX *context = apply_cipher(key, nonce, true, plain, count, out);
    int written;
    CR_ASSERT(EVP_CipherFinal_ex(context, out + count, &written) == 1);
    CR_ASSERT(
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, CR_CIPHER_TAG_BYTES, out + count) == 1);
    EVP_CIPHER_CTX_free(context);
}

bool cr_cipher_decrypt(const struct cr_hash *key, const uint8_t nonce[CR_CIPHER_NONCE_BYTES],
                       const uint8_t *sealed, size_t count, uint8_t *out)
{
    EVP_CIPHER_CTX *context = apply_cipher(key, nonce, false, sealed, count, out);
    uint8_t tag[CR_CIPHER_TAG_BYTES];
    int written;
    memcpy(tag, sealed + count, sizeof tag);
    CR_ASSERT(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, sizeof tag, tag) == 1);
    const bool is_valid = EVP_CipherFinal_ex(context, tag, &written) == 1;
    EVP_CIPHER_CTX_free(context);
    if (!is_valid) cr_cipher_wipe(out, count);
    return is_valid;
}

void cr_cipher_random(void *out, size_t count)
{
    CR_ASSERT(RAND_priv_bytes_ex(cr_openssl_context(), out, count, 256) == 1);
}

void cr_cipher_wipe(void *bytes, size_t count)
{
    OPENSSL_cleanse(bytes, count);
}
