/* SPDX-License-Identifier: Apache-2.0 */
/* checksum.h: what a process remembers of bytes that it leaves on the disk, so that it notices
 * accidental damage when it reads them again. It is in no file. Internal to store/. */
#ifndef CR_STORE_CHECKSUM_H
#define CR_STORE_CHECKSUM_H

#include "crypto/crc32c.h"

/* `count` is a multiple of 8. */
static inline uint32_t cr_checksum(const void *bytes, size_t count)
{
    uint32_t lanes[CR_CRC_LANES] = {0}, sum = 0;
    cr_crc32c_lanes(lanes, bytes, count);
    for (uint32_t i = 0; i < CR_CRC_LANES; i++)
        sum = sum * UINT32_C(0x9e3779b1) + lanes[i];
    return sum;
}

#endif
