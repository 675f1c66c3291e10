/* SPDX-License-Identifier: Apache-2.0 */
#include "bar_file.h"

#include <string.h>

#include "memory.h"

enum { SECTOR_BYTES = 512 };

void cr_bar_file_read(const struct cr_bar_file *file, uint32_t place, uint8_t *bytes, size_t count)
{
    const struct cr_bar_file_place *at = &file->places[place];
    memset(bytes, 0, count);
    if (at->bytes > 0) memcpy(bytes, at->cached, cr_min(count, at->bytes));
}

void cr_bar_file_write(struct cr_bar_file *file, uint32_t place, size_t offset,
                       const uint8_t *bytes, size_t count)
{
    struct cr_bar_file_place *at = &file->places[place];
    const uint32_t end = (uint32_t)(offset + count);
    uint32_t room = at->bytes;
    at->cached = cr_run_grow(at->cached, &room, end, 1);
    at->durable = cr_run_grow(at->durable, &at->bytes, end, 1);
    memcpy(at->cached + offset, bytes, count);
    at->dirty_from = (uint32_t)(at->dirty_to == 0 ? offset : cr_min(at->dirty_from, offset));
    at->dirty_to = cr_max32(at->dirty_to, end);
}

/* `prng` NULL: all dirty sectors reach the disk. Otherwise each does, or is lost. */
static void settle(struct cr_bar_file *file, struct cr_prng *prng)
{
    for (struct cr_bar_file_place *at = file->places; at < file->places + CR_HOST_BARS_MAX; at++) {
        for (uint32_t from = at->dirty_from / SECTOR_BYTES * SECTOR_BYTES; from < at->dirty_to;
             from += SECTOR_BYTES) {
            const size_t count = cr_min(SECTOR_BYTES, at->bytes - from);
            if (prng != NULL && cr_prng_below(prng, 8) == 0)
                memcpy(at->cached + from, at->durable + from, count);
            else
                memcpy(at->durable + from, at->cached + from, count);
        }
        at->dirty_from = at->dirty_to = 0;
    }
}

void cr_bar_file_sync(struct cr_bar_file *file)
{
    settle(file, NULL);
}

void cr_bar_file_lose_power(struct cr_bar_file *file, struct cr_prng *prng)
{
    settle(file, prng);
}

void cr_bar_file_clear(struct cr_bar_file *file)
{
    for (struct cr_bar_file_place *at = file->places; at < file->places + CR_HOST_BARS_MAX; at++) {
        cr_run_give(at->cached);
        cr_run_give(at->durable);
        *at = (struct cr_bar_file_place){0};
    }
}
