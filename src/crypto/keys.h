/* SPDX-License-Identifier: Apache-2.0 */
/* keys.h: secret keys: made and kept in files by OpenSSL (>= 3.5). Keys made after
 * cr_verifier_start use our own signer (mldsa/sign.h), where this processor has constant-time
 * kernels; else OpenSSL signs.
 *
 * A key file is PKCS#8 PEM with mode 0600; any wider mode is refused on load. Signing is hedged
 * (FIPS 204, algorithm 2 with fresh randomness). A secret key may be used by one thread at a time.
 * Secrets are never logged and are cleansed when freed. For keys in hardware see pkcs11_key.h.
 */
#ifndef CR_CRYPTO_KEYS_H
#define CR_CRYPTO_KEYS_H

#include "crypto/mldsa.h"

struct cr_secret_key; /* opaque, owned by the caller who made or loaded it */

/* The OpenSSL verifier for cr_verifier_use. */
extern const struct cr_verifier cr_verifier_openssl;

/* CR_ERR_CRYPTO when OpenSSL refuses. */
CR_MUST_CHECK enum cr_err cr_secret_key_new(enum cr_alg alg, struct cr_secret_key **out);
/* Deterministic key from a 32-byte seed (FIPS 204 keygen xi): for tests and simulated clients. */
CR_MUST_CHECK enum cr_err cr_secret_key_from_seed(enum cr_alg alg, const uint8_t seed[32],
                                                  struct cr_secret_key **out);
/* The seed of another key: BLAKE3(purpose | the secret key `from`, as FIPS 204 encodes it). */
CR_MUST_CHECK enum cr_err cr_secret_key_derive(const struct cr_secret_key *from,
                                               const struct cr_hash *purpose, struct cr_hash *seed);
/* Its own seed. False: its file had only the expanded key. */
bool cr_secret_key_seed(const struct cr_secret_key *key, struct cr_hash *out);
/* CR_ERR_NOT_FOUND, CR_ERR_PERMISSION (mode wider than 0600, not a regular file, another user's),
 * CR_ERR_MALFORMED (not an ML-DSA PKCS#8 PEM), CR_ERR_IO. It also reads an unnamed pipe, and a file
 * that root has given to a group of this user with mode 0640 or less. */
CR_MUST_CHECK enum cr_err cr_secret_key_load(const char *path, struct cr_secret_key **out);
/* After CR_ERR_PERMISSION: the file's owner, as an argument for `sudo -u`, if it is not the user of
 * this process; else NULL. Not thread-safe. */
enum { CR_USER_NAME_BYTES = 64 };
const char *cr_secret_key_other_user(const char *path, char out[CR_USER_NAME_BYTES]);
/* Writes the seed to a new file with mode 0600, and syncs it. CR_ERR_EXISTS when there is one
 * already. */
CR_MUST_CHECK enum cr_err cr_secret_key_save(const struct cr_secret_key *key, const char *path);
/* The same two for files that may be encrypted (AES-256 and scrypt). `ask` is called only for such
 * a file, and may return NULL. CR_ERR_SIGNATURE: no passphrase, or a wrong one. */
typedef const char *cr_passphrase_source(const char *path);
CR_MUST_CHECK enum cr_err cr_secret_key_unlock(const char *path, cr_passphrase_source *ask,
                                               struct cr_secret_key **out);
CR_MUST_CHECK enum cr_err cr_secret_key_lock(const struct cr_secret_key *key, const char *path,
                                             const char *passphrase);
/* From now on cr_secret_key_load opens encrypted files, too. Call it before the first thread. */
void cr_secret_key_unlock_by(cr_passphrase_source *ask);
void cr_secret_key_free(struct cr_secret_key *key); /* NULL is allowed */

void cr_secret_key_public(const struct cr_secret_key *key, struct cr_public_key *out);

/* Signs `message` under FIPS 204 context `context` (at most 255 bytes). `signature` holds
 * CR_SIG_BYTES_MAX bytes; *signature_bytes becomes the algorithm's length. The signature has been
 * verified. CR_ERR_CRYPTO: signing failed, and `signature` is zeros. */
CR_MUST_CHECK enum cr_err cr_sign(const struct cr_secret_key *key, const uint8_t *context,
                                  size_t context_bytes, const uint8_t *message,
                                  size_t message_bytes, uint8_t *signature,
                                  size_t *signature_bytes);

/* The number of signatures that this process discarded because they did not verify. Each one means
 * that processor or memory may be faulty, or that there is a bug. Any thread. */
uint64_t cr_sign_failures(void);

/* The EVP_PKEY behind the key, for TLS certificates; borrowed. It is a void * to keep OpenSSL out
 * of headers. */
void *cr_secret_key_evp(const struct cr_secret_key *key);

#endif
