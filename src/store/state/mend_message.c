/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/mend_message.h"

#include <string.h>

#include "store/batch.h"
#include "store/state/correct.h"

#define FIRST_MARK (UINT32_MAX - 127) /* in the place of a block of the history; plus the bits */
enum { LEAF_BYTES = 8 + CR_HASH_BYTES };

uint64_t cr_mend_write_request(const struct cr_tree_part *part, uint8_t out[CR_MEND_REQUEST_BYTES])
{
    cr_store_le(out, FIRST_MARK + part->bits, 4);
    memcpy(out + 4, part->digest.bytes, CR_HASH_BYTES);
    return part->prefix >> 1;
}

bool cr_mend_is_request(struct cr_reader request)
{
    return request.count == CR_MEND_REQUEST_BYTES &&
           cr_load_le(request.bytes, 4) - FIRST_MARK <= CR_TREE_PART_BITS_MAX;
}

struct cr_tree_part cr_mend_read_request(uint64_t number, struct cr_reader request)
{
    CR_ASSERT(cr_mend_is_request(request));
    struct cr_tree_part part = {.prefix = number << 1,
                                .bits = (uint32_t)(cr_load_le(request.bytes, 4) - FIRST_MARK)};
    memcpy(part.digest.bytes, request.bytes + 4, CR_HASH_BYTES);
    return part;
}

void cr_mend_write_leaves(const struct cr_tree_leaf *leaves, uint32_t count, struct cr_writer *out)
{
    for (uint32_t i = 0; i < count; i++) {
        cr_write_le(out, leaves[i].prefix, 8);
        cr_write_hash(out, &leaves[i].digest);
    }
}

uint32_t cr_mend_read_leaves(struct cr_reader answer, const struct cr_tree_part *part,
                             struct cr_tree_leaf *out, uint32_t max)
{
    const size_t bytes = answer.count - answer.position, count = bytes / LEAF_BYTES;
    if (count > max || bytes % LEAF_BYTES != 0) return 0;
    for (size_t i = 0; i < count; i++) {
        const uint8_t *leaf = answer.bytes + answer.position + i * LEAF_BYTES;
        out[i] = (struct cr_tree_leaf){.prefix = cr_load_le(leaf, 8)};
        memcpy(out[i].digest.bytes, leaf + 8, CR_HASH_BYTES);
    }
    return cr_tree_part_has(part, out, (uint32_t)count) ? (uint32_t)count : 0;
}

void cr_mend_write_entry(struct cr_tree_entry entry, struct cr_writer *out)
{
    cr_write_hash(out, entry.key);
    cr_write_bytes(out, entry.value.bytes, entry.value.count);
}

bool cr_mend_read_entry(struct cr_reader answer, const struct cr_tree_part *part, uint8_t *record,
                        uint32_t count)
{
    const size_t bytes = answer.count - answer.position;
    if (bytes < CR_HASH_BYTES || bytes > count) return false;
    const uint8_t *key = answer.bytes + answer.position;
    const struct cr_batch_record entry = {.kind = CR_BATCH_ENTRY,
                                          .key = key,
                                          .key_bytes = CR_HASH_BYTES,
                                          .value = key + CR_HASH_BYTES,
                                          .value_bytes = (uint32_t)bytes - CR_HASH_BYTES};
    if (cr_batch_record_bytes(entry.key_bytes, entry.value_bytes) != count) return false;
    cr_batch_record_write(&entry, record);
    return cr_record_is_entry(record, count, part->digest.bytes);
}
