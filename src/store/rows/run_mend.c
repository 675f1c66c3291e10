/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/run_mend.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "os/report.h"
#include "store/rows/run_format.h"

enum { CHECKED_BYTES_MAX = CR_RUN_BLOCK_BYTES_MAX + CR_BATCH_CHECK_BYTES, SLICE_BYTES = 4096 };

struct mender {
    const struct cr_run_patching *of;
    bool has_copy;
    uint64_t end_at;
    uint8_t end[CR_RUN_END_BYTES]; /* as the file has it */
    struct cr_run_ending ending;   /* owns its index and its filter */
    uint8_t buffer[CHECKED_BYTES_MAX];
};

/* What cannot be read is zeros. */
static void read_remains(struct mender *m, uint64_t offset, size_t count)
{
    if (cr_files_read_all(m->of->io, m->of->fd, m->buffer, count, offset) != CR_OK)
        memset(m->buffer, 0, count);
}

static uint32_t count_different_bits(const uint8_t *a, const uint8_t *b, size_t count)
{
    uint32_t bits = 0;
    for (size_t i = 0; i < count; i++)
        bits += (uint32_t)__builtin_popcount(a[i] ^ b[i]);
    return bits;
}

static bool patch_differences(struct mender *m, uint64_t offset, const uint8_t *bytes,
                              uint64_t count)
{
    for (uint64_t at = 0; at < count; at += SLICE_BYTES) {
        const uint32_t part = (uint32_t)cr_min(count - at, SLICE_BYTES);
        read_remains(m, offset + at, part);
        if (memcmp(m->buffer, bytes + at, part) == 0) continue;
        if (!m->of->patch(m->of->context, offset + at, bytes + at, part)) return false;
    }
    return true;
}

/* ---- blocks ---- */

/* The buffer has `count` bytes of records, and then their check. */
static bool is_block(const struct mender *m, uint64_t offset, uint32_t count)
{
    uint8_t check[CR_BATCH_CHECK_BYTES];
    cr_run_check_of(m->of->genesis_id, offset, m->buffer, count, check);
    return memcmp(check, m->buffer + count, sizeof check) == 0;
}

static bool correct_bit(struct mender *m, uint64_t offset, uint32_t count)
{
    for (uint32_t bit = 0; bit < 8 * (count + CR_BATCH_CHECK_BYTES); bit++) {
        const uint8_t mask = (uint8_t)(1U << bit % 8);
        m->buffer[bit / 8] ^= mask;
        if (is_block(m, offset, count)) return true;
        m->buffer[bit / 8] ^= mask;
    }
    return false;
}

static bool patch_block(struct mender *m, const uint8_t entry[CR_RUN_ENTRY_BYTES])
{
    const struct cr_run_patching *of = m->of;
    const uint64_t offset = cr_load_le(entry, 8), bytes = cr_load_le(entry + 8, 4);
    if (bytes > CR_RUN_BLOCK_BYTES_MAX) return false;
    const uint32_t count = (uint32_t)bytes, all = count + CR_BATCH_CHECK_BYTES;
    read_remains(m, offset, all);
    if (is_block(m, offset, count)) return true;
    const bool is_copied =
        m->has_copy &&
        cr_files_read_all(of->copy_io, of->copy_fd, m->buffer, all, offset) == CR_OK &&
        is_block(m, offset, count);
    if (!is_copied) read_remains(m, offset, all);
    return (is_copied || correct_bit(m, offset, count)) &&
           of->patch(of->context, offset, m->buffer, all);
}

/* Reads a block without the index. Returns the bytes of its records; 0: it is not intact. */
static uint32_t find_block(struct mender *m, uint64_t offset)
{
    const uint32_t most = (uint32_t)cr_min(m->end_at - offset, CHECKED_BYTES_MAX);
    struct cr_batch_record row;
    uint32_t count = 0;
    if (most < CR_BATCH_CHECK_BYTES) return 0;
    read_remains(m, offset, most);
    while (count < CR_RUN_BLOCK_BYTES) { /* the last block ends where no row follows */
        const uint32_t bytes =
            cr_batch_record_read(m->buffer + count, most - CR_BATCH_CHECK_BYTES - count, &row);
        if (bytes == 0 || row.kind != CR_BATCH_ROW) break;
        count += bytes;
    }
    return count > 0 && is_block(m, offset, count) ? count : 0;
}

/* ---- the index and the filter ---- */

/* For the offset and the number of blocks that `ending` has. False: they do not fit the file. */
static bool allocate_ending(struct mender *m)
{
    struct cr_run_ending *e = &m->ending;
    if (e->offset >= m->end_at || e->blocks > (m->end_at - e->offset - 1) / CR_RUN_ENTRY_BYTES)
        return false;
    e->index = calloc(1, m->end_at - e->offset);
    if (e->index == NULL) return false;
    e->filter = e->index + e->blocks * CR_RUN_ENTRY_BYTES;
    e->filter_bytes = m->end_at - e->offset - e->blocks * CR_RUN_ENTRY_BYTES;
    return true;
}

/* The check in the end decides. The end itself may have one wrong bit. */
static bool fits_end(const struct mender *m)
{
    uint8_t end[CR_RUN_END_BYTES];
    cr_run_encode_end(&m->ending, end);
    return count_different_bits(end + CR_RUN_END_CHECK_AT, m->end + CR_RUN_END_CHECK_AT,
                                CR_BATCH_CHECK_BYTES) <= 1;
}

static bool read_ending(struct mender *m)
{
    struct cr_run_ending *e = &m->ending;
    *e = (struct cr_run_ending){.offset = cr_load_le(m->end + 8, 8),
                                .blocks = cr_load_le(m->end + 16, 8),
                                .rows = cr_load_le(m->end + 32, 8)};
    return allocate_ending(m) &&
           cr_files_read_all(m->of->io, m->of->fd, e->index, m->end_at - e->offset, e->offset) ==
               CR_OK &&
           fits_end(m);
}

static void add_to_ending(struct mender *m, uint64_t block, uint64_t offset, uint32_t count)
{
    struct cr_run_ending *e = &m->ending;
    struct cr_batch_record row;
    cr_run_encode_entry(offset, m->buffer, count, e->index + block * CR_RUN_ENTRY_BYTES);
    for (uint32_t at = 0; at < count; e->rows++) {
        at += cr_batch_record_read(m->buffer + at, count - at, &row);
        cr_run_filter_add(e->filter, e->filter_bytes, &row);
    }
}

/* The first pass finds the size of the filter, on which the places of its bits depend. */
static bool rebuild_ending(struct mender *m)
{
    struct cr_run_ending *e = &m->ending;
    free(e->index);
    *e = (struct cr_run_ending){.offset = CR_RUN_HEADER_BYTES};
    for (uint32_t count; (count = find_block(m, e->offset)) > 0; e->blocks++)
        e->offset += count + CR_BATCH_CHECK_BYTES;
    if (!allocate_ending(m)) return false;
    for (uint64_t block = 0, offset = CR_RUN_HEADER_BYTES; block < e->blocks; block++) {
        const uint32_t count = find_block(m, offset);
        if (count == 0) return false;
        add_to_ending(m, block, offset, count);
        offset += count + CR_BATCH_CHECK_BYTES;
    }
    return fits_end(m);
}

/* ---- a run ---- */

/* Other nodes have other runs of the same name, whose blocks have valid checks too. */
static bool is_copy_of_same_run(const struct mender *m)
{
    const struct cr_run_patching *of = m->of;
    uint8_t end[CR_RUN_END_BYTES];
    return of->copy_fd >= 0 &&
           cr_files_read_all(of->copy_io, of->copy_fd, end, sizeof end, m->end_at) == CR_OK &&
           memcmp(end, m->end, sizeof end) == 0;
}

static bool patch_run(struct mender *m)
{
    const struct cr_run_ending *e = &m->ending;
    uint8_t header[CR_RUN_HEADER_BYTES], end[CR_RUN_END_BYTES];
    read_remains(m, m->end_at, sizeof m->end);
    memcpy(m->end, m->buffer, sizeof m->end);
    m->has_copy = is_copy_of_same_run(m);
    cr_run_encode_header(m->of->genesis_id, header);
    read_remains(m, 0, sizeof header);
    /* More wrong bits may hide a newer version. */
    if (!m->has_copy && count_different_bits(header, m->buffer, sizeof header) > 1) return false;
    if (!read_ending(m) && !rebuild_ending(m)) return false;
    for (uint64_t block = 0; block < e->blocks; block++)
        if (!patch_block(m, e->index + block * CR_RUN_ENTRY_BYTES)) return false;
    cr_run_encode_end(e, end);
    return patch_differences(m, 0, header, sizeof header) &&
           patch_differences(m, e->offset, e->index, m->end_at - e->offset) &&
           patch_differences(m, m->end_at, end, sizeof end);
}

bool cr_run_find_patches(const struct cr_run_patching *patching)
{
    const int64_t size = cr_files_size(patching->io, patching->fd);
    struct mender *m = size >= CR_RUN_HEADER_BYTES + CR_RUN_END_BYTES ? calloc(1, sizeof *m) : NULL;
    if (m == NULL) return false;
    m->of = patching;
    m->end_at = (uint64_t)size - CR_RUN_END_BYTES;
    const bool is_intact = patch_run(m);
    free(m->ending.index);
    free(m);
    return is_intact;
}

struct open_run {
    const struct cr_files *io;
    int fd;
    const char *name;
};

static bool write_patch(void *context, uint64_t offset, const uint8_t *bytes, uint32_t count)
{
    const struct open_run *run = context;
    if (!cr_files_write(run->io, run->fd, bytes, count, offset) || !cr_files_sync(run->io, run->fd))
        return false;
    cr_report(CR_LOG_LEVEL_WARN, "store", "state-repaired",
              "file=history/%s offset=%" PRIu64 " bytes=%" PRIu32
              " fetched_bytes=0 text=\"damaged rows were written again; check the disk\"",
              run->name, offset, count);
    return true;
}

bool cr_run_mend(const struct cr_files *io, int folder, const char *name,
                 const struct cr_hash *genesis_id)
{
    struct open_run run = {io, cr_files_open(io, folder, name, O_RDWR), name};
    if (run.fd < 0) return false;
    const bool is_intact = cr_run_find_patches(&(struct cr_run_patching){.io = io,
                                                                         .fd = run.fd,
                                                                         .copy_fd = -1,
                                                                         .genesis_id = genesis_id,
                                                                         .context = &run,
                                                                         .patch = write_patch});
    cr_files_close(io, run.fd);
    return is_intact;
}
