/* SPDX-License-Identifier: Apache-2.0 */
#include "store/direct_buffer.h"

#include <stdlib.h>
#include <string.h>

/* The address of the block is stored just before the buffer. */
void *cr_direct_buffer_new(size_t bytes)
{
    uint8_t *block = malloc(bytes + CR_FILES_DIRECT_BYTES);
    if (block == NULL) return NULL;
    const size_t offset = CR_FILES_DIRECT_BYTES - (uintptr_t)block % CR_FILES_DIRECT_BYTES;
    CR_ASSERT(offset >= sizeof block);
    memcpy(block + offset - sizeof block, &block, sizeof block);
    return block + offset;
}

void cr_direct_buffer_free(void *buffer)
{
    void *block;
    if (buffer == NULL) return;
    memcpy(&block, (uint8_t *)buffer - sizeof block, sizeof block);
    free(block);
}
