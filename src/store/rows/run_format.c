/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/run_format.h"

#include <string.h>

#include "wire/cursor.h"

void cr_run_check_of(const struct cr_hash *genesis_id, uint64_t offset, const uint8_t *bytes,
                     size_t count, uint8_t out[CR_BATCH_CHECK_BYTES])
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, cr_run_magic, sizeof cr_run_magic);
    cr_hasher_add(&hasher, genesis_id->bytes, sizeof genesis_id->bytes);
    cr_hasher_add_le(&hasher, offset, 8);
    cr_hasher_add(&hasher, bytes, count);
    const struct cr_hash hash = cr_hasher_end(&hasher);
    memcpy(out, hash.bytes, CR_BATCH_CHECK_BYTES);
}

void cr_run_encode_header(const struct cr_hash *genesis_id, uint8_t out[CR_RUN_HEADER_BYTES])
{
    struct cr_writer cursor = cr_writer_of(out, CR_RUN_HEADER_BYTES);
    cr_write_bytes(&cursor, cr_run_magic, sizeof cr_run_magic);
    cr_write_le(&cursor, CR_RUN_VERSION, 8);
    cr_write_hash(&cursor, genesis_id);
    cr_run_check_of(genesis_id, 0, out, cursor.position, out + cursor.position);
}

void cr_run_encode_entry(uint64_t offset, const uint8_t *block, uint32_t bytes,
                         uint8_t out[CR_RUN_ENTRY_BYTES])
{
    struct cr_batch_record first;
    CR_ASSERT(cr_batch_record_read(block, bytes, &first) > 0);
    memset(out, 0, CR_RUN_ENTRY_BYTES);
    cr_store_le(out, offset, 8);
    cr_store_le(out + 8, bytes, 4);
    cr_store_le(out + 12, first.key_bytes, 4);
    memcpy(out + 16, first.key, cr_min(first.key_bytes, CR_RUN_INDEX_KEY_BYTES));
}

void cr_run_filter_add(uint8_t *filter, uint64_t bytes, const struct cr_batch_record *row)
{
    const uint64_t hash = cr_run_filter_hash(row->key, row->key_bytes);
    for (uint32_t probe = 0; probe < CR_RUN_FILTER_PROBES; probe++) {
        const uint64_t bit = cr_run_filter_bit(hash, probe, bytes);
        filter[bit / 8] |= (uint8_t)(1u << bit % 8);
    }
}

void cr_run_encode_end(const struct cr_run_ending *ending, uint8_t out[CR_RUN_END_BYTES])
{
    struct cr_hasher hasher;
    struct cr_writer cursor = cr_writer_of(memset(out, 0, CR_RUN_END_BYTES), CR_RUN_END_BYTES);
    cr_write_bytes(&cursor, cr_run_magic, sizeof cr_run_magic);
    cr_write_le(&cursor, ending->offset, 8);
    cr_write_le(&cursor, ending->blocks, 8);
    cr_write_le(&cursor, ending->filter_bytes, 8);
    cr_write_le(&cursor, ending->rows, 8);
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, out, cursor.position);
    cr_hasher_add(&hasher, ending->index, ending->blocks * CR_RUN_ENTRY_BYTES);
    cr_hasher_add(&hasher, ending->filter, ending->filter_bytes);
    const struct cr_hash check = cr_hasher_end(&hasher);
    cr_write_bytes(&cursor, check.bytes, CR_BATCH_CHECK_BYTES);
}
