/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/spill.h"

#include <errno.h>
#include <stdlib.h>

#include "store/checksum.h"

enum { CHUNK_BYTES = CR_SPILL_KEYS * sizeof(struct cr_hash), WORDS_MAX = UINT32_MAX / 64 };

static bool open_file(struct cr_spill *spill)
{
    static const char name[] = "expiring";
    spill->fd = cr_files_open(spill->io, spill->folder, name, O_RDWR | O_CREAT | O_TRUNC);
    if (spill->fd < 0) return false;
    (void)cr_files_remove(spill->io, spill->folder, name); /* else the next one replaces it */
    return true;
}

static void close_if_empty(struct cr_spill *spill)
{
    if (spill->chunks > 0) return;
    cr_files_close(spill->io, spill->fd);
    free(spill->used);
    *spill = (struct cr_spill){.io = spill->io, .folder = spill->folder};
}

/* The lowest one, so that the file grows only when it is full. */
static bool find_free_slot(struct cr_spill *spill, uint32_t *out)
{
    while (spill->full_words < spill->words && spill->used[spill->full_words] == UINT64_MAX)
        spill->full_words++;
    if (spill->full_words == WORDS_MAX) return false;
    if (spill->full_words == spill->words) {
        uint64_t *used = realloc(spill->used, (spill->words + 1) * sizeof *used);
        if (used == NULL) return false;
        spill->used = used;
        used[spill->words++] = 0;
    }
    *out = spill->full_words * 64 + (uint32_t)__builtin_ctzll(~spill->used[spill->full_words]);
    return true;
}

bool cr_spill_write(struct cr_spill *spill, const struct cr_hash keys[CR_SPILL_KEYS],
                    struct cr_spill_chunk *out)
{
    uint32_t slot;
    if (spill->chunks == 0 && !open_file(spill)) return false;
    if (!find_free_slot(spill, &slot) ||
        !cr_files_write(spill->io, spill->fd, keys, CHUNK_BYTES, (uint64_t)slot * CHUNK_BYTES)) {
        close_if_empty(spill);
        return false;
    }
    spill->used[slot / 64] |= UINT64_C(1) << slot % 64;
    spill->chunks++;
    *out = (struct cr_spill_chunk){slot, cr_checksum(keys, CHUNK_BYTES)};
    return true;
}

bool cr_spill_read(const struct cr_spill *spill, struct cr_spill_chunk chunk,
                   struct cr_hash keys[CR_SPILL_KEYS])
{
    const ssize_t count =
        cr_files_read(spill->io, spill->fd, keys, CHUNK_BYTES, (uint64_t)chunk.slot * CHUNK_BYTES);
    if (count == CHUNK_BYTES && cr_checksum(keys, CHUNK_BYTES) == chunk.checksum) return true;
    if (count >= 0) errno = EIO;
    return false;
}

void cr_spill_release(struct cr_spill *spill, struct cr_spill_chunk chunk)
{
    const uint64_t bit = UINT64_C(1) << chunk.slot % 64;
    CR_ASSERT(spill->used[chunk.slot / 64] & bit);
    spill->used[chunk.slot / 64] &= ~bit;
    spill->full_words = (uint32_t)cr_min(spill->full_words, chunk.slot / 64);
    spill->chunks--;
    close_if_empty(spill);
}
