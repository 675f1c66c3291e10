/* SPDX-License-Identifier: Apache-2.0 */
/* cipher.h: the symmetric primitives of age and HPKE, from OpenSSL. They stop the process if it
 * runs out of memory, so a failure always means wrong bytes. */
#ifndef CR_AGE_CIPHER_H
#define CR_AGE_CIPHER_H

#include "base/base.h"

enum { CR_CIPHER_NONCE_BYTES = 12, CR_CIPHER_TAG_BYTES = 16 };

/* HMAC-SHA-256. It is also HKDF-Extract, with the salt as its key. */
struct cr_hash cr_cipher_hmac(const void *key, size_t key_bytes, const void *bytes, size_t count);
/* HKDF-Expand (RFC 5869) to 32 bytes. `info` has at most 127 bytes. */
struct cr_hash cr_cipher_expand(const struct cr_hash *secret, const void *info, size_t count);

/* ChaCha20-Poly1305 without associated data. The tag follows the `count` bytes in `out`. */
void cr_cipher_encrypt(const struct cr_hash *key, const uint8_t nonce[CR_CIPHER_NONCE_BYTES],
                       const uint8_t *plain, size_t count, uint8_t *out);
/* `count` is that of the plaintext. False: the tag is wrong, and `out` is zeros. */
CR_MUST_CHECK bool cr_cipher_decrypt(const struct cr_hash *key,
                                     const uint8_t nonce[CR_CIPHER_NONCE_BYTES],
                                     const uint8_t *sealed, size_t count, uint8_t *out);

void cr_cipher_random(void *out, size_t count);
/* Overwrites a secret, in a way that the compiler cannot leave out. */
void cr_cipher_wipe(void *bytes, size_t count);

#endif
