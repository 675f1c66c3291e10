/* SPDX-License-Identifier: Apache-2.0 */
/* sha256.h: SHA-256 (FIPS 180-4), for formats that other programs define. Everything of our own is
 * hashed by BLAKE3 (crypto/hash.h). Pure. */
#ifndef CR_CRYPTO_SHA256_H
#define CR_CRYPTO_SHA256_H

#include "base/base.h"

struct cr_hash cr_sha256(const void *bytes, size_t count);
/* Of `inputs_count` inputs that lie back to back. Each has `count` bytes, from 56 to 119. */
void cr_sha256_many(const uint8_t *inputs, size_t count, uint32_t inputs_count,
                    struct cr_hash *out);
/* The same without the instructions that some processors have for SHA-256. For tests. */
struct cr_hash cr_sha256_portable(const void *bytes, size_t count);
void cr_sha256_many_portable(const uint8_t *inputs, size_t count, uint32_t inputs_count,
                             struct cr_hash *out);

#endif
