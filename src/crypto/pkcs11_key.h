/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11_key.h: secret keys in hardware modules (docs/guides/hardware-keys.md).
 *
 * cr_secret_key_load reads the file of such a key without PIN or module, and gives its public key.
 * After cr_pkcs11_login, cr_sign and cr_secret_key_derive ask a child process, which they start
 * again when needed. They block up to the file's timeout for each request, and fail with:
 *   CR_ERR_UNAVAILABLE  the module is away, hangs or has crashed; a later call may succeed
 *   CR_ERR_PERMISSION   the PIN is wrong or locked; this process never sends it again
 *   CR_ERR_CRYPTO       anything else, such as a missing key or a wrong signature
 * The key has no seed and no EVP_PKEY (NULL), and saving it fails with CR_ERR_CRYPTO. */
#ifndef CR_CRYPTO_PKCS11_KEY_H
#define CR_CRYPTO_PKCS11_KEY_H

#include "crypto/keys.h"
#include "crypto/pkcs11_file.h"

/* Starts nothing. CR_ERR_CRYPTO: out of memory. */
CR_MUST_CHECK enum cr_err cr_pkcs11_key_of(const struct cr_pkcs11_file *file,
                                           struct cr_secret_key **out);
/* Borrowed from the key. NULL: the key is not in a hardware module. */
const struct cr_pkcs11_file *cr_pkcs11_file_of(const struct cr_secret_key *key);

/* Opens a session. The PIN is copied, also on failure, so that signing can log in again. Beside
 * the errors above: CR_ERR_CONFIG (program, module or URI), CR_ERR_NOT_FOUND (no such key) and
 * CR_ERR_MISMATCH (the module has another key under that name). */
CR_MUST_CHECK enum cr_err cr_pkcs11_login(struct cr_secret_key *key, const char *pin);

/* Why the last use of any key has failed with `err`. Valid until the key's next use. */
const char *cr_secret_key_why(const struct cr_secret_key *key, enum cr_err err);

/* Makes a key in the module, tests it, and writes the new key file `path`. If a step fails, the
 * key is destroyed again. CR_ERR_EXISTS: the file or the key exists. With `alg` 0 it writes the
 * file for a key that the module has already. `path` may be NULL. */
CR_MUST_CHECK enum cr_err cr_pkcs11_key_make(const struct cr_pkcs11_place *place, enum cr_alg alg,
                                             const char *pin, const char *path,
                                             struct cr_pkcs11_file *out,
                                             char why[CR_PKCS11_WHY_BYTES]);

#endif
