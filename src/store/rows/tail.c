/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/tail.h"

#include <stdlib.h>
#include <string.h>

#include "store/checksum.h"

enum { SLICE_BYTES = 1024, BUFFER_BYTES = 64 * SLICE_BYTES };

/* Zeros follow the end of the tail. */
static enum cr_err read_slices(const struct cr_tail *tail, uint64_t at, uint8_t *out, size_t bytes)
{
    const size_t count = cr_min(bytes, tail->bytes - at);
    memset(out + count, 0, bytes - count);
    return cr_files_read_all(tail->io, tail->fd, out, count, tail->offset + at);
}

static enum cr_err note_checksums(struct cr_tail *tail, struct cr_hasher *hasher)
{
    uint8_t *buffer = malloc(BUFFER_BYTES);
    tail->checksums = malloc((tail->bytes / SLICE_BYTES + 1) * sizeof tail->checksums[0]);
    enum cr_err err = buffer != NULL && tail->checksums != NULL ? CR_OK : CR_ERR_FULL;
    for (uint64_t at = 0; err == CR_OK && at < tail->bytes; at += BUFFER_BYTES) {
        const size_t count = cr_min(BUFFER_BYTES, tail->bytes - at);
        err = read_slices(tail, at, buffer, BUFFER_BYTES);
        if (err != CR_OK) break;
        cr_hasher_add(hasher, buffer, count);
        for (size_t i = 0; i < count; i += SLICE_BYTES)
            tail->checksums[(at + i) / SLICE_BYTES] = cr_checksum(buffer + i, SLICE_BYTES);
    }
    free(buffer);
    return err;
}

enum cr_err cr_tail_open(struct cr_tail *tail, bool keeps, struct cr_hasher *hasher)
{
    CR_ASSERT(tail->bytes > 0);
    if (!keeps) return note_checksums(tail, hasher);
    tail->kept = malloc(tail->bytes);
    if (tail->kept == NULL) return CR_ERR_FULL;
    const enum cr_err err = read_slices(tail, 0, tail->kept, tail->bytes);
    if (err == CR_OK) cr_hasher_add(hasher, tail->kept, tail->bytes);
    return err;
}

void cr_tail_close(struct cr_tail *tail)
{
    free(tail->kept);
    free(tail->checksums);
}

enum cr_err cr_tail_read(const struct cr_tail *tail, uint64_t at, uint8_t *out, size_t count)
{
    CR_ASSERT(at + count <= tail->bytes);
    if (tail->kept != NULL) {
        memcpy(out, tail->kept + at, count);
        return CR_OK;
    }
    for (size_t part; count > 0; at += part, out += part, count -= part) {
        uint8_t slice[SLICE_BYTES] __attribute__((uninitialized));
        const size_t skipped = at % SLICE_BYTES;
        const enum cr_err err = read_slices(tail, at - skipped, slice, sizeof slice);
        if (err != CR_OK) return err;
        if (cr_checksum(slice, sizeof slice) != tail->checksums[at / SLICE_BYTES])
            return CR_ERR_CORRUPT;
        part = cr_min(count, SLICE_BYTES - skipped);
        memcpy(out, slice + skipped, part);
    }
    return CR_OK;
}
