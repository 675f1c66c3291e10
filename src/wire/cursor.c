/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/cursor.h"

#include <string.h>

struct cr_hash cr_read_hash(struct cr_reader *reader)
{
    struct cr_hash hash = {{0}};
    const uint8_t *bytes = cr_read_bytes(reader, sizeof hash.bytes);
    if (bytes) memcpy(hash.bytes, bytes, sizeof hash.bytes);
    return hash;
}

void cr_write_bytes(struct cr_writer *writer, const void *bytes, size_t count)
{
    CR_ASSERT(writer->position <= writer->count_max);
    CR_ASSERT(count <= writer->count_max - writer->position);
    if (count == 0) return;
    memcpy(writer->bytes + writer->position, bytes, count);
    writer->position += count;
}

void cr_write_hash(struct cr_writer *writer, const struct cr_hash *hash)
{
    cr_write_bytes(writer, hash->bytes, sizeof hash->bytes);
}
