/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/run.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/crc32c.h"
#include "store/direct_buffer.h"
#include "store/rows/run_format.h"
#include "store/rows/run_mend.h"
#include "store/rows/run_name.h"
#include "store/rows/tail.h"
#include "wire/cursor.h"

enum {
    FILTER_BITS_PER_ROW = 10, /* about 1 % false positives */
    BUFFER_BYTES = 1024 * 1024,
    OVERHANG_BYTES = CR_RUN_BLOCK_BYTES_MAX + CR_FILES_DIRECT_BYTES, /* for a block and its check */
    WINDOW_BYTES = 512 * 1024,
    SMALL_TAIL_BYTES = 64 * 1024, /* what cr_run_open keeps in memory */
    ENDS_AT_ONCE = 128,
    PASSED_ROWS_MAX = 1024, /* in one search for a current row */
};

static const uint8_t ends_magic[8] = {'C', 'R', 'E', 'N', 'D', 'S', '0', '2'};

static uint64_t filter_bytes_for(uint64_t rows)
{
    return (rows * FILTER_BITS_PER_ROW / 64 + 1) * 8;
}

/* The index has more bytes than all else that a node derives from a put. A CRC is enough for its
 * runs, which are synced before they get their names. */
static void check_of_block(const struct cr_hash *genesis_id, bool has_ends, uint64_t offset,
                           const uint8_t *bytes, size_t count, uint8_t out[CR_BATCH_CHECK_BYTES])
{
    uint32_t sums[CR_CRC_LANES];
    if (!has_ends) {
        cr_run_check_of(genesis_id, offset, bytes, count, out);
        return;
    }
    for (uint32_t i = 0; i < CR_CRC_LANES; i++)
        sums[i] = ~(uint32_t)(offset >> 32 * (i % 2));
    cr_crc32c_lanes(sums, genesis_id->bytes, sizeof genesis_id->bytes);
    cr_crc32c_lanes(sums, bytes, count);
    for (size_t i = 0; i < CR_CRC_LANES; i++)
        cr_store_le(out + 4 * i, sums[i], 4);
}

/* ---- writing ---- */

struct cr_run_writer {
    const struct cr_files *io;
    int fd;
    char name[64];
    struct cr_hash genesis_id;
    uint64_t at; /* offset of `buffer` in the file */
    uint8_t *buffer;
    uint32_t buffered, block_bytes; /* the block that is not complete follows the buffered bytes */
    uint8_t *index;
    uint32_t blocks, blocks_max;
    uint8_t *filter;
    uint64_t filter_bytes, rows;
    struct cr_run_counts most;
    cr_end_of_row *end_of; /* not NULL: `filter` has the ends */
    uint64_t block_end;
    struct cr_batch_record previous; /* only its key: in the block, or else in `last_key` */
    uint8_t last_key[CR_ROW_KEY_BYTES_MAX];
    int error; /* errno of the first failure */
};

static uint8_t *end_of_buffer(const struct cr_run_writer *writer)
{
    return writer->buffer + writer->buffered;
}

/* Few rows of the index are ever read, so its large runs do not get pages of the cache. */
static void flush(struct cr_run_writer *writer)
{
    const uint32_t count = (uint32_t)cr_min(writer->buffered, BUFFER_BYTES);
    const bool is_direct = writer->end_of != NULL && count == BUFFER_BYTES;
    if (writer->error == 0 && !(is_direct ? cr_files_write_direct : cr_files_write)(
                                  writer->io, writer->fd, writer->buffer, count, writer->at))
        writer->error = errno;
    writer->at += count;
    writer->buffered -= count;
    memcpy(writer->buffer, writer->buffer + BUFFER_BYTES, writer->buffered);
}

/* Takes the bytes that were put at the end of the buffer. */
static void advance(struct cr_run_writer *writer, size_t count)
{
    writer->buffered += (uint32_t)count;
    if (writer->buffered >= BUFFER_BYTES) flush(writer);
}

static void write_bytes(struct cr_run_writer *writer, const uint8_t *bytes, size_t count)
{
    for (size_t part; count > 0; bytes += part, count -= part) {
        part = cr_min(count, OVERHANG_BYTES);
        memcpy(end_of_buffer(writer), bytes, part);
        advance(writer, part);
    }
}

static void free_writer(struct cr_run_writer *writer)
{
    if (writer->fd >= 0) cr_files_close(writer->io, writer->fd);
    cr_direct_buffer_free(writer->buffer);
    free(writer->index);
    free(writer->filter);
    free(writer);
}

enum cr_err cr_run_create(const struct cr_files *io, int folder, const char *name,
                          const struct cr_hash *genesis_id, const struct cr_run_counts *most,
                          struct cr_run_writer **out, struct cr_store_failure *failure)
{
    struct cr_run_writer *writer = calloc(1, sizeof *writer);
    if (writer == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    writer->io = io;
    writer->genesis_id = *genesis_id;
    writer->most = *most;
    writer->filter_bytes = filter_bytes_for(most->filtered);
    writer->buffer = cr_direct_buffer_new(BUFFER_BYTES + OVERHANG_BYTES);
    writer->previous.key = writer->last_key;
    writer->filter = calloc(1, writer->filter_bytes);
    CR_ASSERT(strlen(name) < sizeof writer->name);
    memcpy(writer->name, name, strlen(name) + 1);
    writer->fd = cr_files_open(io, folder, name, O_RDWR | O_CREAT | O_TRUNC);
    if (writer->fd < 0 || writer->buffer == NULL || writer->filter == NULL) {
        const enum cr_err err = writer->fd < 0
                                    ? cr_store_fail_errno(failure, "create", name)
                                    : cr_store_fail(failure, CR_ERR_FULL, "out of memory");
        free_writer(writer);
        return err;
    }
    cr_run_encode_header(&writer->genesis_id, end_of_buffer(writer));
    advance(writer, CR_RUN_HEADER_BYTES);
    *out = writer;
    return CR_OK;
}

void cr_run_keep_ends(struct cr_run_writer *writer, cr_end_of_row *end_of)
{
    CR_ASSERT(writer->rows == 0 && writer->filter_bytes >= sizeof ends_magic);
    writer->end_of = end_of;
    writer->most.filtered = 0;
    writer->filter_bytes = sizeof ends_magic;
    memcpy(writer->filter, ends_magic, sizeof ends_magic);
}

static void note_end(struct cr_run_writer *writer, const struct cr_batch_record *row)
{
    writer->block_end = cr_max(writer->block_end, writer->end_of(row, &writer->previous));
    writer->previous.key =
        end_of_buffer(writer) + writer->block_bytes + CR_BATCH_RECORD_HEADER_BYTES;
    writer->previous.key_bytes = row->key_bytes;
}

static bool grow_index(struct cr_run_writer *writer)
{
    const uint32_t max = writer->blocks_max == 0 ? 64 : 2 * writer->blocks_max;
    uint8_t *index = realloc(writer->index, (size_t)max * CR_RUN_ENTRY_BYTES);
    if (index == NULL) return false;
    writer->index = index;
    if (writer->end_of != NULL) {
        uint8_t *ends = realloc(writer->filter, sizeof ends_magic + (size_t)max * 8);
        if (ends == NULL) return false;
        writer->filter = ends;
    }
    writer->blocks_max = max;
    return true;
}

static void end_block(struct cr_run_writer *writer)
{
    if (writer->block_bytes == 0) return;
    if (writer->blocks == writer->blocks_max && !grow_index(writer)) {
        writer->error = ENOMEM;
        writer->block_bytes = 0;
        return;
    }
    if (writer->end_of != NULL) {
        cr_store_le(writer->filter + writer->filter_bytes, writer->block_end, 8);
        writer->filter_bytes += 8;
        writer->block_end = 0;
        writer->previous.key =
            memmove(writer->last_key, writer->previous.key, writer->previous.key_bytes);
    }
    const uint64_t offset = writer->at + writer->buffered;
    uint8_t *block = end_of_buffer(writer);
    cr_run_encode_entry(offset, block, writer->block_bytes,
                        writer->index + (size_t)writer->blocks++ * CR_RUN_ENTRY_BYTES);
    check_of_block(&writer->genesis_id, writer->end_of != NULL, offset, block, writer->block_bytes,
                   block + writer->block_bytes);
    advance(writer, writer->block_bytes + CR_BATCH_CHECK_BYTES);
    writer->block_bytes = 0;
}

bool cr_run_add(struct cr_run_writer *writer, const struct cr_batch_record *row)
{
    const uint32_t bytes = cr_batch_record_bytes(row->key_bytes, row->value_bytes);
    CR_ASSERT(row->key_bytes <= CR_ROW_KEY_BYTES_MAX && writer->rows < writer->most.rows);
    cr_batch_record_write(row, end_of_buffer(writer) + writer->block_bytes);
    if (writer->end_of != NULL) note_end(writer, row);
    writer->block_bytes += bytes;
    if (writer->rows++ < writer->most.filtered)
        cr_run_filter_add(writer->filter, writer->filter_bytes, row);
    if (writer->block_bytes >= CR_RUN_BLOCK_BYTES) end_block(writer);
    return writer->error == 0;
}

enum cr_err cr_run_finish(struct cr_run_writer *writer, struct cr_store_failure *failure)
{
    uint8_t end[CR_RUN_END_BYTES];
    end_block(writer);
    const struct cr_run_ending ending = {.offset = writer->at + writer->buffered,
                                         .blocks = writer->blocks,
                                         .filter_bytes = writer->filter_bytes,
                                         .rows = writer->rows,
                                         .index = writer->index,
                                         .filter = writer->filter};
    cr_run_encode_end(&ending, end);
    write_bytes(writer, writer->index, (size_t)writer->blocks * CR_RUN_ENTRY_BYTES);
    write_bytes(writer, writer->filter, writer->filter_bytes);
    write_bytes(writer, end, sizeof end);
    if (writer->buffered > 0) flush(writer);
    if (writer->error == 0 && !cr_files_sync(writer->io, writer->fd)) writer->error = errno;
    enum cr_err err = CR_OK;
    if (writer->error != 0) {
        errno = writer->error;
        err = cr_store_fail_errno(failure, "write", writer->name);
    }
    free_writer(writer);
    return err;
}

void cr_run_give_up(struct cr_run_writer *writer)
{
    free_writer(writer);
}

/* ---- reading ---- */

struct cr_run {
    const struct cr_files *io;
    int fd;
    struct cr_hash genesis_id;
    uint64_t bytes, rows;
    uint32_t blocks;
    struct cr_tail tail;
    uint64_t filter_bytes;
    bool has_ends;             /* in place of the filter */
    _Atomic uint64_t *repairs; /* of cr_run_repair_in_place; NULL: it makes none */
    int folder;
    char name[CR_RUN_NAME_BYTES];
};

void cr_run_repair_in_place(struct cr_run *run, int folder, const char *name,
                            _Atomic uint64_t *repairs)
{
    run->repairs = repairs;
    run->folder = folder;
    (void)snprintf(run->name, sizeof run->name, "%s", name);
}

/* `err` is the result of a read. True: repeat it. */
static bool repair_after(const struct cr_run *run, enum cr_err err)
{
    if (err != CR_ERR_CORRUPT || run->repairs == NULL) return false;
    ++*run->repairs;
    return cr_run_mend(run->io, run->folder, run->name, &run->genesis_id);
}

static enum cr_err read_tail(const struct cr_run *run, uint64_t at, uint8_t *out, size_t count)
{
    const enum cr_err err = cr_tail_read(&run->tail, at, out, count);
    return repair_after(run, err) ? cr_tail_read(&run->tail, at, out, count) : err;
}

static enum cr_err read_entry(const struct cr_run *run, uint32_t block,
                              uint8_t out[CR_RUN_ENTRY_BYTES])
{
    return read_tail(run, (uint64_t)block * CR_RUN_ENTRY_BYTES, out, CR_RUN_ENTRY_BYTES);
}

static enum cr_err read_filter(const struct cr_run *run, uint64_t at, uint8_t *out, size_t count)
{
    return read_tail(run, (uint64_t)run->blocks * CR_RUN_ENTRY_BYTES + at, out, count);
}

static enum cr_err check_header(const struct cr_run *run)
{
    uint8_t header[CR_RUN_HEADER_BYTES];
    uint8_t check[CR_BATCH_CHECK_BYTES];
    struct cr_hash id;
    const enum cr_err err = cr_files_read_all(run->io, run->fd, header, sizeof header, 0);
    if (err != CR_OK) return err;
    if (memcmp(header, cr_run_magic, sizeof cr_run_magic) != 0) return CR_ERR_CORRUPT;
    memcpy(id.bytes, header + 16, sizeof id.bytes);
    cr_run_check_of(&id, 0, header, 16 + sizeof id.bytes, check); /* the same in every version */
    if (memcmp(check, header + 16 + sizeof id.bytes, sizeof check) != 0) return CR_ERR_CORRUPT;
    if (cr_load_le(header + 8, 8) > CR_RUN_VERSION) return CR_ERR_VERSION;
    return cr_hash_equal(&id, &run->genesis_id) ? CR_OK : CR_ERR_MISMATCH;
}

/* The end of the file says where the index begins. */
static enum cr_err load_index(struct cr_run *run, uint64_t kept_bytes_max)
{
    uint8_t end[CR_RUN_END_BYTES];
    if (run->bytes < CR_RUN_HEADER_BYTES + CR_RUN_END_BYTES) return CR_ERR_CORRUPT;
    const uint64_t end_at = run->bytes - CR_RUN_END_BYTES;
    enum cr_err err = cr_files_read_all(run->io, run->fd, end, sizeof end, end_at);
    if (err != CR_OK) return err;
    if (memcmp(end, cr_run_magic, sizeof cr_run_magic) != 0) return CR_ERR_CORRUPT;
    const uint64_t offset = cr_load_le(end + 8, 8), blocks = cr_load_le(end + 16, 8);
    run->filter_bytes = cr_load_le(end + 24, 8);
    run->rows = cr_load_le(end + 32, 8);
    if (offset > end_at || blocks > (end_at - offset) / CR_RUN_ENTRY_BYTES ||
        run->filter_bytes != end_at - offset - blocks * CR_RUN_ENTRY_BYTES ||
        run->filter_bytes == 0)
        return CR_ERR_CORRUPT;
    run->blocks = (uint32_t)blocks;
    run->tail =
        (struct cr_tail){.io = run->io, .fd = run->fd, .offset = offset, .bytes = end_at - offset};
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, end, CR_RUN_END_CHECK_AT);
    err = cr_tail_open(&run->tail, run->tail.bytes <= kept_bytes_max, &hasher);
    if (err != CR_OK) return err;
    const struct cr_hash check = cr_hasher_end(&hasher);
    return memcmp(check.bytes, end + CR_RUN_END_CHECK_AT, CR_BATCH_CHECK_BYTES) == 0
               ? CR_OK
               : CR_ERR_CORRUPT;
}

static enum cr_err detect_ends(struct cr_run *run)
{
    uint8_t found[sizeof ends_magic];
    if (run->filter_bytes != sizeof ends_magic + (uint64_t)run->blocks * 8) return CR_OK;
    const enum cr_err err = read_filter(run, 0, found, sizeof found);
    run->has_ends = err == CR_OK && memcmp(found, ends_magic, sizeof found) == 0;
    return err;
}

enum cr_err cr_run_open(const struct cr_files *io, int folder, const char *name,
                        const struct cr_hash *genesis_id, struct cr_run **out,
                        struct cr_store_failure *failure)
{
    return cr_run_open_with(io, folder, name, genesis_id, SMALL_TAIL_BYTES, out, failure);
}

enum cr_err cr_run_open_with(const struct cr_files *io, int folder, const char *name,
                             const struct cr_hash *genesis_id, uint64_t kept_bytes_max,
                             struct cr_run **out, struct cr_store_failure *failure)
{
    struct cr_run *run = calloc(1, sizeof *run);
    if (run == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    run->io = io;
    run->genesis_id = *genesis_id;
    run->fd = cr_files_open(io, folder, name, O_RDONLY);
    const int64_t bytes = run->fd < 0 ? -1 : cr_files_size(io, run->fd);
    enum cr_err err = bytes < 0 ? cr_store_fail_errno(failure, "open", name) : CR_OK;
    if (err == CR_OK) {
        run->bytes = (uint64_t)bytes;
        err = check_header(run);
        if (err == CR_OK) err = load_index(run, kept_bytes_max);
        if (err == CR_OK) err = detect_ends(run);
        if (err != CR_OK)
            (void)cr_store_fail(failure, err, "'%s' cannot be used: %s", name, cr_err_text(err));
    }
    if (err == CR_OK)
        *out = run;
    else
        cr_run_close(run);
    return err;
}

void cr_run_close(struct cr_run *run)
{
    if (run == NULL) return;
    if (run->fd >= 0) cr_files_close(run->io, run->fd);
    cr_tail_close(&run->tail);
    free(run);
}

uint64_t cr_run_bytes(const struct cr_run *run)
{
    return run->bytes;
}

uint32_t cr_run_blocks(const struct cr_run *run)
{
    return run->blocks;
}

uint64_t cr_run_tail_bytes(const struct cr_run *run)
{
    return run->tail.bytes;
}

uint64_t cr_run_kept_bytes(const struct cr_run *run)
{
    return run->tail.kept != NULL ? run->tail.bytes : 0;
}

struct cr_run_counts cr_run_counts(const struct cr_run *run)
{
    if (run->has_ends) return (struct cr_run_counts){.rows = run->rows};
    /* The file does not record how many rows are in the filter, but its size bounds that. */
    return (struct cr_run_counts){
        .rows = run->rows,
        .filtered = cr_min(run->rows, run->filter_bytes * 8 / FILTER_BITS_PER_ROW)};
}

static bool is_intact(const struct cr_run *run, uint64_t offset, const uint8_t *block,
                      uint32_t bytes, const uint8_t found[CR_BATCH_CHECK_BYTES])
{
    uint8_t check[CR_BATCH_CHECK_BYTES];
    check_of_block(&run->genesis_id, run->has_ends, offset, block, bytes, check);
    return memcmp(check, found, sizeof check) == 0;
}

static enum cr_err try_block(const struct cr_run *run, uint32_t block, uint8_t *buffer,
                             uint32_t *bytes)
{
    uint8_t entry[CR_RUN_ENTRY_BYTES];
    enum cr_err err = read_entry(run, block, entry);
    if (err != CR_OK) return err;
    const uint64_t offset = cr_load_le(entry, 8);
    uint8_t found[CR_BATCH_CHECK_BYTES];
    *bytes = (uint32_t)cr_load_le(entry + 8, 4);
    if (*bytes > CR_RUN_BLOCK_BYTES_MAX || *bytes % 8 != 0) return CR_ERR_CORRUPT;
    err = cr_files_read_all(run->io, run->fd, buffer, *bytes, offset);
    if (err == CR_OK)
        err = cr_files_read_all(run->io, run->fd, found, sizeof found, offset + *bytes);
    if (err != CR_OK) return err;
    return is_intact(run, offset, buffer, *bytes, found) ? CR_OK : CR_ERR_CORRUPT;
}

static enum cr_err read_block(const struct cr_run *run, uint32_t block, uint8_t *buffer,
                              uint32_t *bytes)
{
    const enum cr_err err = try_block(run, block, buffer, bytes);
    return repair_after(run, err) ? try_block(run, block, buffer, bytes) : err;
}

/* ---- reading all of a run ---- */

struct cr_run_window {
    int fd;
    uint64_t at; /* in the file */
    size_t count;
    _Alignas(CR_FILES_DIRECT_BYTES) uint8_t bytes[WINDOW_BYTES];
};

enum cr_err cr_run_stream_open(const struct cr_run *run, int folder, const char *name,
                               struct cr_run_cursor *out)
{
    struct cr_run_window *window = cr_direct_buffer_new(sizeof *window);
    *out = (struct cr_run_cursor){.run = run, .window = window};
    if (window == NULL) return CR_ERR_FULL;
    window->at = window->count = 0;
    window->fd = cr_files_open(run->io, folder, name, O_RDONLY);
    if (window->fd < 0) return cr_files_is_obstacle(errno) ? CR_ERR_UNAVAILABLE : CR_ERR_CORRUPT;
    if (run->has_ends) run->io->direct(run->io->context, window->fd, true);
    return CR_OK;
}

void cr_run_stream_close(struct cr_run_cursor *cursor)
{
    if (cursor->window != NULL && cursor->window->fd >= 0)
        cr_files_close(cursor->run->io, cursor->window->fd);
    cr_direct_buffer_free(cursor->window);
}

/* The last bytes of a file are no whole page, and some file systems refuse all direct reads. */
static enum cr_err move_window(const struct cr_run *run, struct cr_run_window *w, uint64_t offset)
{
    const struct cr_files *io = run->io;
    w->at = offset - offset % CR_FILES_DIRECT_BYTES;
    w->count = cr_min(WINDOW_BYTES, run->bytes - w->at);
    if (w->count == WINDOW_BYTES &&
        cr_files_read(io, w->fd, w->bytes, w->count, w->at) == WINDOW_BYTES)
        return CR_OK;
    io->direct(io->context, w->fd, false);
    return cr_files_read_all(io, w->fd, w->bytes, w->count, w->at);
}

static enum cr_err try_window(struct cr_run_cursor *cursor)
{
    const struct cr_run *run = cursor->run;
    struct cr_run_window *w = cursor->window;
    uint8_t entry[CR_RUN_ENTRY_BYTES];
    enum cr_err err = read_entry(run, cursor->block, entry);
    if (err != CR_OK) return err;
    const uint64_t offset = cr_load_le(entry, 8);
    const uint32_t bytes = (uint32_t)cr_load_le(entry + 8, 4);
    if (bytes > CR_RUN_BLOCK_BYTES_MAX || bytes % 8 != 0 || offset > run->bytes)
        return CR_ERR_CORRUPT;
    const uint64_t end = offset + bytes + CR_BATCH_CHECK_BYTES;
    if (end > run->bytes) return CR_ERR_CORRUPT;
    const bool is_there = offset >= w->at && end <= w->at + w->count;
    err = is_there ? CR_OK : move_window(run, w, offset);
    if (err != CR_OK) return err;
    cursor->buffer = w->bytes + (offset - w->at);
    cursor->bytes = bytes;
    return is_intact(run, offset, cursor->buffer, bytes, cursor->buffer + bytes) ? CR_OK
                                                                                 : CR_ERR_CORRUPT;
}

static enum cr_err find_in_window(struct cr_run_cursor *cursor)
{
    const enum cr_err err = try_window(cursor);
    if (!repair_after(cursor->run, err)) return err;
    cursor->window->count = 0;
    return try_window(cursor);
}

/* ---- searching ---- */

/* Whether the first key of a block is <= `key`. The index has only the beginning of a long key: if
 * that does not decide, the block is read. */
static enum cr_err begins_up_to(const struct cr_run *run, uint32_t block, const uint8_t *key,
                                uint32_t key_bytes, uint8_t *buffer, bool *out)
{
    uint8_t entry[CR_RUN_ENTRY_BYTES];
    enum cr_err err = read_entry(run, block, entry);
    if (err != CR_OK) return err;
    const uint32_t first_bytes = (uint32_t)cr_load_le(entry + 12, 4);
    if (first_bytes <= CR_RUN_INDEX_KEY_BYTES || key_bytes <= CR_RUN_INDEX_KEY_BYTES ||
        memcmp(entry + 16, key, CR_RUN_INDEX_KEY_BYTES) != 0) {
        const uint32_t kept =
            first_bytes < CR_RUN_INDEX_KEY_BYTES ? first_bytes : CR_RUN_INDEX_KEY_BYTES;
        const int order = cr_row_compare(entry + 16, kept, key, key_bytes);
        *out = order < 0 || (order == 0 && first_bytes == kept);
        return CR_OK;
    }
    uint32_t bytes;
    struct cr_batch_record first;
    err = read_block(run, block, buffer, &bytes);
    if (err != CR_OK) return err;
    if (cr_batch_record_read(buffer, bytes, &first) == 0) return CR_ERR_CORRUPT;
    *out = cr_row_compare(first.key, first.key_bytes, key, key_bytes) <= 0;
    return CR_OK;
}

/* The last block whose first key is <= `key`; `blocks`: none. */
static enum cr_err find_block(const struct cr_run *run, const uint8_t *key, uint32_t key_bytes,
                              uint8_t *buffer, uint32_t *out)
{
    /* Blocks that begin at or before the key; after it. */
    uint32_t before = 0, behind = run->blocks;
    while (before < behind) {
        const uint32_t middle = before + (behind - before) / 2;
        bool up_to;
        const enum cr_err err = begins_up_to(run, middle, key, key_bytes, buffer, &up_to);
        if (err != CR_OK) return err;
        if (up_to)
            before = middle + 1;
        else
            behind = middle;
    }
    *out = before == 0 ? run->blocks : before - 1;
    return CR_OK;
}

/* CR_ERR_NOT_FOUND: the run has no key with this hash. */
static enum cr_err probe_filter(const struct cr_run *run, uint64_t hash)
{
    for (uint32_t probe = 0; probe < CR_RUN_FILTER_PROBES; probe++) {
        const uint64_t bit = cr_run_filter_bit(hash, probe, run->filter_bytes);
        uint8_t byte;
        const enum cr_err err = read_filter(run, bit / 8, &byte, 1);
        if (err != CR_OK) return err;
        if (!(byte >> bit % 8 & 1)) return CR_ERR_NOT_FOUND;
    }
    return CR_OK;
}

enum cr_err cr_run_find(const struct cr_run *run, const uint8_t *key, uint32_t key_bytes,
                        uint8_t *buffer, struct cr_batch_record *out)
{
    uint32_t bytes, block;
    enum cr_err err = probe_filter(run, cr_run_filter_hash(key, key_bytes));
    if (err != CR_OK) return err;
    err = find_block(run, key, key_bytes, buffer, &block);
    if (err != CR_OK) return err;
    if (block == run->blocks) return CR_ERR_NOT_FOUND;
    err = read_block(run, block, buffer, &bytes);
    if (err != CR_OK) return err;
    for (uint32_t at = 0; at < bytes;) {
        const uint32_t record = cr_batch_record_read(buffer + at, bytes - at, out);
        if (record == 0) return CR_ERR_CORRUPT;
        const int order = cr_row_compare(out->key, out->key_bytes, key, key_bytes);
        if (order == 0) return CR_OK;
        if (order > 0) break;
        at += record;
    }
    return CR_ERR_NOT_FOUND;
}

enum cr_err cr_run_next(struct cr_run_cursor *cursor)
{
    if (cursor->at == cursor->bytes) {
        if (cursor->block == cursor->run->blocks) return CR_ERR_NOT_FOUND;
        const enum cr_err err = cursor->window != NULL ? find_in_window(cursor)
                                                       : read_block(cursor->run, cursor->block,
                                                                    cursor->buffer, &cursor->bytes);
        if (err != CR_OK) return err;
        cursor->block++;
        cursor->at = 0;
    }
    const uint32_t bytes =
        cr_batch_record_read(cursor->buffer + cursor->at, cursor->bytes - cursor->at, &cursor->row);
    if (bytes == 0) return CR_ERR_CORRUPT;
    cursor->at += bytes;
    return CR_OK;
}

enum cr_err cr_run_verify(const struct cr_files *io, int folder, const char *name,
                          const struct cr_hash *genesis_id, struct cr_store_failure *failure)
{
    struct cr_run *run = NULL;
    enum cr_err err = cr_run_open(io, folder, name, genesis_id, &run, failure);
    if (run == NULL) return err;
    struct cr_run_cursor rows = {.run = run, .buffer = malloc(CR_RUN_BLOCK_BYTES_MAX)};
    if (rows.buffer == NULL) err = cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    while (err == CR_OK)
        err = cr_run_next(&rows);
    free(rows.buffer);
    cr_run_close(run);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

static bool is_before(const struct cr_run_cursor *cursor, const uint8_t *key, uint32_t key_bytes)
{
    return cr_row_compare(cursor->row.key, cursor->row.key_bytes, key, key_bytes) < 0;
}

enum cr_err cr_run_seek(struct cr_run_cursor *cursor, const uint8_t *key, uint32_t key_bytes)
{
    enum cr_err err = CR_OK;
    if (cursor->row.kind != 0 && !is_before(cursor, key, key_bytes)) return CR_OK;
    while (cursor->at < cursor->bytes) { /* the row is usually in the same block */
        err = cr_run_next(cursor);
        if (err != CR_OK || !is_before(cursor, key, key_bytes)) return err;
    }
    if (cursor->block == cursor->run->blocks) return CR_ERR_NOT_FOUND;
    bool up_to = false; /* usually the next block begins after the key and has the row */
    cursor->row.kind = (enum cr_batch_kind)0; /* the buffer changes */
    err = begins_up_to(cursor->run, cursor->block, key, key_bytes, cursor->buffer, &up_to);
    if (err == CR_OK && up_to)
        err = find_block(cursor->run, key, key_bytes, cursor->buffer, &cursor->block);
    if (err != CR_OK) return err;
    do
        err = cr_run_next(cursor);
    while (err == CR_OK && is_before(cursor, key, key_bytes));
    return err;
}

/* Between two blocks. */
static enum cr_err skip_ended_blocks(struct cr_run_cursor *cursor, uint64_t commit)
{
    const struct cr_run *run = cursor->run;
    while (run->has_ends && cursor->block < run->blocks) {
        uint8_t ends[ENDS_AT_ONCE * 8];
        const size_t count = cr_min(run->blocks - cursor->block, ENDS_AT_ONCE);
        const enum cr_err err =
            read_filter(run, sizeof ends_magic + (uint64_t)cursor->block * 8, ends, count * 8);
        if (err != CR_OK) return err;
        for (size_t i = 0; i < count; i++, cursor->block++)
            if (cr_load_le(ends + i * 8, 8) > commit) return CR_OK;
    }
    return CR_OK;
}

enum cr_err cr_run_seek_current(struct cr_run_cursor *cursor, const uint8_t *key,
                                uint32_t key_bytes, cr_end_of_row *end_of, uint64_t commit)
{
    uint8_t previous_key[CR_ROW_KEY_BYTES_MAX];
    struct cr_batch_record previous = {.key = previous_key};
    if (cursor->row.kind != 0 && !is_before(cursor, key, key_bytes)) return CR_OK;
    enum cr_err err = cr_run_seek(cursor, key, key_bytes);
    for (uint32_t i = 0; err == CR_OK && i < PASSED_ROWS_MAX; i++) {
        if (end_of(&cursor->row, &previous) > commit) break;
        previous.key_bytes = (uint32_t)cr_min(cursor->row.key_bytes, sizeof previous_key);
        memcpy(previous_key, cursor->row.key, previous.key_bytes);
        const uint32_t block = cursor->block;
        if (cursor->at == cursor->bytes) err = skip_ended_blocks(cursor, commit);
        if (cursor->block > block) previous.key_bytes = 0;
        if (err == CR_OK) err = cr_run_next(cursor);
    }
    if (err == CR_ERR_NOT_FOUND) cursor->row.kind = (enum cr_batch_kind)0;
    return err;
}
