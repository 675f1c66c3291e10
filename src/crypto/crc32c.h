/* SPDX-License-Identifier: Apache-2.0 */
/* crc32c.h: a quick check against accidental damage. Anybody who chooses some of the bytes can
 * forge it, so it must not be what finds a torn write. Pure. */
#ifndef CR_CRYPTO_CRC32C_H
#define CR_CRYPTO_CRC32C_H

#include "base/base.h"

enum { CR_CRC_LANES = 4 };

/* Continues four sums of CRC-32C, without its inversions. Word i of 8 bytes goes to sum i mod 4, so
 * that the processor computes them side by side. `count` is a multiple of 8. */
void cr_crc32c_lanes(uint32_t sums[CR_CRC_LANES], const uint8_t *bytes, size_t count);
/* The same without the instruction that most processors have for it. For tests. */
void cr_crc32c_lanes_portable(uint32_t sums[CR_CRC_LANES], const uint8_t *bytes, size_t count);

#endif
