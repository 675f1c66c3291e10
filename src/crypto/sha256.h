/* SPDX-License-Identifier: Apache-2.0 */
/* sha256.h: SHA-256 (FIPS 180-4), for formats that other programs define. Everything of our own is
 * hashed by BLAKE3 (crypto/hash.h). Pure. */
#ifndef CR_CRYPTO_SHA256_H
#define CR_CRYPTO_SHA256_H

#include "base/base.h"

struct cr_hash cr_sha256(const void *bytes, size_t count);
/* The same without the instructions that some processors have for it. For tests. */
struct cr_hash cr_sha256_portable(const void *bytes, size_t count);

#endif
