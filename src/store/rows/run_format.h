/* SPDX-License-Identifier: Apache-2.0 */
/* run_format.h: the bytes of a run (docs/spec/rows.md#runs), for run.c and run_mend.c. A file has a
 * header, blocks, an index with one entry for each block, a filter, and an end. */
#ifndef CR_STORE_ROWS_RUN_FORMAT_H
#define CR_STORE_ROWS_RUN_FORMAT_H

#include "store/rows/run.h"

enum {
    CR_RUN_VERSION = 1,
    CR_RUN_FILTER_PROBES = 6,
    CR_RUN_HEADER_BYTES = 64,
    CR_RUN_END_BYTES = 64,
    CR_RUN_END_CHECK_AT = 40,
    CR_RUN_INDEX_KEY_BYTES = 40, /* the index keeps this prefix of each block's first key */
    CR_RUN_ENTRY_BYTES = 8 + 4 + 4 + CR_RUN_INDEX_KEY_BYTES, /* offset, bytes, key bytes, key */
};

static const uint8_t cr_run_magic[8] = {'C', 'R', 'E', 'T', 'O', 'R', 'U', 'N'};

/* What follows the blocks. */
struct cr_run_ending {
    uint64_t offset; /* of the index */
    uint64_t blocks, filter_bytes, rows;
    uint8_t *index, *filter;
};

void cr_run_encode_header(const struct cr_hash *genesis_id, uint8_t out[CR_RUN_HEADER_BYTES]);
void cr_run_encode_entry(uint64_t offset, const uint8_t *block, uint32_t bytes,
                         uint8_t out[CR_RUN_ENTRY_BYTES]);
void cr_run_encode_end(const struct cr_run_ending *ending, uint8_t out[CR_RUN_END_BYTES]);
void cr_run_filter_add(uint8_t *filter, uint64_t bytes, const struct cr_batch_record *row);
/* The check of a block in a run with a filter. */
void cr_run_check_of(const struct cr_hash *genesis_id, uint64_t offset, const uint8_t *bytes,
                     size_t count, uint8_t out[CR_BATCH_CHECK_BYTES]);

/* Keys are hashes or consecutive numbers. */
static inline uint64_t cr_run_filter_hash(const uint8_t *key, uint32_t key_bytes)
{
    uint64_t sum = UINT64_C(0x9e3779b97f4a7c15) * key_bytes;
    for (uint32_t at = 0; at < key_bytes; at += 8) {
        const uint32_t left = key_bytes - at;
        sum = (sum ^ cr_load_le(key + at, left < 8 ? left : 8)) * UINT64_C(0x9fb21c651e98df25);
        sum ^= sum >> 32;
    }
    return sum;
}

static inline uint64_t cr_run_filter_bit(uint64_t hash, uint32_t probe, uint64_t filter_bytes)
{
    return (hash + probe * (hash >> 32 | 1)) % (filter_bytes * 8);
}

#endif
