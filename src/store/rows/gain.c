/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/gain.h"

#include <stdlib.h>
#include <string.h>

enum { SAMPLED_BLOCKS = 16 };

uint64_t cr_run_estimate_bytes(const struct cr_run *run, cr_age_of_row *age_of, uint64_t floor,
                               enum cr_row_age age)
{
    const uint64_t blocks = cr_run_blocks(run), samples = cr_min(blocks, SAMPLED_BLOCKS);
    uint8_t *buffer = malloc(CR_RUN_BLOCK_BYTES_MAX);
    uint8_t key[CR_ROW_KEY_BYTES_MAX];
    uint64_t seen = 0, old = 0;
    for (uint64_t i = 0; buffer != NULL && i < samples; i++) {
        struct cr_run_cursor cursor = {
            .run = run, .buffer = buffer, .block = (uint32_t)(i * blocks / samples)};
        struct cr_batch_record previous = {.key = key};
        while (cr_run_next(&cursor) == CR_OK) {
            const uint32_t bytes =
                cr_batch_record_bytes(cursor.row.key_bytes, cursor.row.value_bytes);
            seen += bytes;
            if (age_of(&cursor.row, &previous, floor) >= age) old += bytes;
            previous.key_bytes = cursor.row.key_bytes;
            memcpy(key, cursor.row.key, previous.key_bytes);
            if (cursor.at == cursor.bytes) break;
        }
    }
    free(buffer);
    return seen == 0 ? 0 : (uint64_t)((cr_u128)cr_run_bytes(run) * old / seen);
}

bool cr_row_deletes_in_older_run(cr_end_of_row *end_of, const struct cr_batch_record *previous,
                                 const struct cr_batch_record *row)
{
    static const struct cr_batch_record unknown;
    if (end_of == NULL || previous->kind == 0 || end_of(previous, &unknown) != 0) return false;
    return end_of(row, previous) == end_of(row, &unknown);
}
