/* SPDX-License-Identifier: Apache-2.0 */
/* blake3.h: the host hashes only whole inputs, so a hasher collects them. */
#ifndef LINK_BLAKE3_H
#define LINK_BLAKE3_H

#include <stddef.h>
#include <stdint.h>

typedef struct {
    size_t count;
    uint8_t bytes[9 * 1024]; /* for an entry with its tag */
} blake3_hasher;

#endif
