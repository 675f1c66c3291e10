/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/segment.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "wire/tx.h"

void cr_segment_name(uint32_t index, char name[CR_SEGMENT_NAME_BYTES])
{
    (void)snprintf(name, CR_SEGMENT_NAME_BYTES, "%08" PRIu32 ".seg", index); /* 15 bytes at most */
}

bool cr_segment_parse_name(const char *name, uint32_t *index)
{
    if (name[0] < '0' || name[0] > '9') return false;
    const unsigned long value = strtoul(name, NULL, 10);
    if (value > UINT32_MAX) return false;
    char expected[CR_SEGMENT_NAME_BYTES];
    cr_segment_name((uint32_t)value, expected);
    if (strcmp(name, expected) != 0) return false;
    *index = (uint32_t)value;
    return true;
}

int cr_segment_open(const struct cr_files *io, int folder, uint32_t index, int flags)
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    return cr_files_open(io, folder, name, flags);
}

int cr_segment_create(const struct cr_files *io, int folder, uint32_t index, uint32_t bytes)
{
    const int fd = cr_segment_open(io, folder, index, O_RDWR | O_CREAT);
    if (fd < 0) return -1;
    if (cr_files_allocate(io, fd, bytes) && cr_files_sync(io, fd) &&
        cr_files_sync_folder(io, folder)) {
        return fd;
    }
    const int error = errno;
    cr_files_close(io, fd);
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    (void)cr_files_remove(io, folder, name); /* if it stays, the next attempt reuses it */
    errno = error;
    return -1;
}

ssize_t cr_segment_salvage(const struct cr_files *io, int fd, uint8_t *bytes, size_t count,
                           size_t offset, size_t *lost_end)
{
    const size_t page = CR_FILES_DIRECT_BYTES;
    ssize_t got = cr_files_read(io, fd, bytes, count, offset);
    if (got >= 0 || cr_files_is_obstacle(errno)) return got;
    const int64_t size = cr_files_size(io, fd);
    if (size < 0) return -1;
    count = cr_min(count, (uint64_t)size - cr_min((uint64_t)size, offset));
    for (size_t done = 0, part; done < count; done += part) {
        part = cr_min(count - done, page - (offset + done) % page);
        got = cr_files_read(io, fd, bytes + done, part, offset + done);
        if (got >= 0 && (size_t)got < part) return (ssize_t)done + got;
        if (got >= 0) continue;
        if (cr_files_is_obstacle(errno)) return -1;
        memset(bytes + done, 0, part);
        *lost_end = offset + done + part;
    }
    return (ssize_t)count;
}

/* To change a part of a page the kernel must read it. So a page that the disk cannot read is
 * written as a whole, which also makes the disk replace it. */
static bool replace_if_unreadable(const struct cr_files *io, int fd, size_t offset)
{
    uint8_t page[CR_FILES_DIRECT_BYTES] = {0};
    size_t lost_end = 0;
    offset -= offset % sizeof page;
    if (cr_segment_salvage(io, fd, page, sizeof page, offset, &lost_end) < 0) return false;
    return lost_end == 0 || cr_files_write(io, fd, page, sizeof page, offset);
}

bool cr_segment_overwrite(const struct cr_files *io, int fd, const uint8_t *bytes, size_t count,
                          size_t offset)
{
    if (cr_files_write(io, fd, bytes, count, offset)) return true;
    return errno == EIO && replace_if_unreadable(io, fd, offset) &&
           replace_if_unreadable(io, fd, offset + count - 1) &&
           cr_files_write(io, fd, bytes, count, offset);
}

/* ---- records ---- */

/* Whether a valid record begins at `least`, with that number or one up to `most`. */
static bool has_record(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                       struct cr_log_position least, uint64_t most, struct cr_record_header *out)
{
    const size_t body = (size_t)least.offset + CR_RECORD_HEADER_BYTES;
    /* The lowest byte of the kind spares a search the decoding of nearly every place. */
    if (body > image_bytes || image[body - 4] == 0 || image[body - 4] > CR_LOG_BLANK) return false;
    return cr_record_decode(image + least.offset, out) && out->sequence >= least.sequence &&
           out->sequence <= most && out->bytes <= image_bytes - body &&
           cr_record_is_valid(hasher, out, image + body);
}

void cr_segment_pass(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                     struct cr_log_position *at)
{
    struct cr_record_header header;
    for (; has_record(hasher, image, image_bytes, *at, at->sequence, &header); at->sequence++)
        at->offset += CR_RECORD_HEADER_BYTES + header.bytes;
}

static bool is_zero_from(const uint8_t *image, size_t image_bytes, size_t offset)
{
    return offset >= image_bytes || cr_is_zero(image + offset, image_bytes - offset);
}

struct cr_segment_scan cr_segment_scan(const struct cr_hasher *hasher, const uint8_t *image,
                                       size_t image_bytes, uint64_t sequence)
{
    struct cr_log_position at = {.sequence = sequence, .offset = CR_SEGMENT_HEADER_BYTES};
    cr_segment_pass(hasher, image, image_bytes, &at);
    return (struct cr_segment_scan){.end = at.offset,
                                    .sequence_next = at.sequence,
                                    .is_clean = is_zero_from(image, image_bytes, at.offset)};
}

uint32_t cr_segment_end_of_damaged(const struct cr_hasher *hasher, const uint8_t *image,
                                   size_t image_bytes, struct cr_log_position at)
{
    enum { LENGTHS_MAX = 16 };
    const uint32_t body = at.offset + CR_RECORD_HEADER_BYTES;
    struct cr_record_header header, next;
    if (body > image_bytes || !cr_record_decode(image + at.offset, &header) ||
        header.sequence != at.sequence || header.bytes > image_bytes - body)
        return at.offset;
    /* The length itself may be the damage. Then the checksum confirms a shorter one. */
    const uint32_t claimed = body + header.bytes;
    for (uint32_t end = body, tried = 0; end < claimed && tried < LENGTHS_MAX; end++) {
        if (end + CR_RECORD_HEADER_BYTES > image_bytes) break;
        if (!cr_record_decode(image + end, &next) || next.sequence != at.sequence + 1) continue;
        header.bytes = end - body;
        if (cr_record_is_valid(hasher, &header, image + body)) return end;
        tried++;
    }
    return claimed;
}

uint32_t cr_segment_search_step(const uint8_t *image, size_t image_bytes, uint32_t offset)
{
    const uint32_t at = offset + 4; /* in a payload, each transaction follows its length */
    if (at + 4 > image_bytes || memcmp(image + at, "CTX1", 4) != 0) return offset + 1;
    const size_t count = cr_load_le(image + offset, 4);
    struct cr_tx tx;
    if (count > image_bytes - at || cr_tx_decode(image + at, count, &tx) != CR_OK)
        return offset + 1;
    /* Any bytes pass for the signature, also true records behind a misplaced write. */
    return at + (uint32_t)cr_tx_signed_bytes(&tx);
}

enum { LOOK_AHEAD_BYTES = 256 * 1024 }; /* a search ends within so many bytes of the last zeros */

/* Valid records in a row. */
struct run {
    struct cr_log_position first, end;
};

/* Finds the next run from `from` on, with that number or a greater one. */
static bool find_run(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                     uint32_t salt, struct cr_log_position from, struct run *out)
{
    struct cr_record_header header;
    if (is_zero_from(image, image_bytes, from.offset)) return false;
    while (!has_record(hasher, image, image_bytes, from, UINT64_MAX, &header) ||
           !cr_record_fits_salt(image + from.offset, salt)) {
        const bool looks_ahead = from.offset % LOOK_AHEAD_BYTES == 0 || from.offset >= image_bytes;
        if (looks_ahead && is_zero_from(image, image_bytes, from.offset)) return false;
        from.offset = cr_segment_search_step(image, image_bytes, from.offset);
    }
    from.sequence = header.sequence;
    out->first = out->end = from;
    cr_segment_pass(hasher, image, image_bytes, &out->end);
    return true;
}

/* No value lies at the start of a segment, and an imitation is shorter than its vertex. So the
 * first record decides, or else the longest run. */
bool cr_segment_find_salt(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                          uint32_t *out)
{
    struct cr_log_position from = {.sequence = 1, .offset = CR_SEGMENT_HEADER_BYTES};
    struct cr_segment_header segment;
    struct cr_record_header record;
    struct run run, best = {0};
    if (image_bytes < CR_SEGMENT_HEADER_BYTES) return false;
    if (cr_segment_header_decode(image, &segment) == CR_SEGMENT_VALID) {
        *out = segment.salt;
        return true;
    }
    while (best.first.offset != CR_SEGMENT_HEADER_BYTES &&
           find_run(hasher, image, image_bytes, 0, from, &run)) {
        if (run.end.offset - run.first.offset > best.end.offset - best.first.offset) best = run;
        from.offset = run.end.offset;
    }
    if (best.first.offset == 0) return false;
    CR_ASSERT(cr_record_decode(image + best.first.offset, &record));
    *out = cr_record_salt(hasher, &record, image + best.first.offset + CR_RECORD_HEADER_BYTES);
    return true;
}

bool cr_segment_resume(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                       struct cr_log_position *at)
{
    struct cr_record_header header;
    struct cr_log_position from = *at;
    struct run best, later;
    uint32_t salt;
    if (!cr_segment_find_salt(hasher, image, image_bytes, &salt)) return false;
    if (has_record(hasher, image, image_bytes, from, from.sequence, &header)) return true;
    from.offset = cr_segment_end_of_damaged(hasher, image, image_bytes, from);
    from.sequence++;
    if (from.offset > at->offset &&
        has_record(hasher, image, image_bytes, from, from.sequence, &header) &&
        cr_record_fits_salt(image + from.offset, salt)) {
        *at = from;
        return true;
    }
    if (!find_run(hasher, image, image_bytes, salt, from, &best)) return false;
    /* A misplaced write, or a value of a client, can look like records. Then the numbers of the
     * true ones behind it do not go on from there. */
    for (from.offset = best.end.offset; find_run(hasher, image, image_bytes, salt, from, &later);
         from.offset = later.end.offset) {
        if (later.first.sequence > best.end.sequence) continue;
        if (later.first.sequence <= best.first.sequence || later.end.sequence > best.end.sequence)
            best = later;
    }
    *at = best.first;
    return true;
}

static bool ends_with_signature(const uint8_t *bytes, size_t count)
{
    for (enum cr_alg alg = CR_ALG_MLDSA44; alg <= CR_ALG_MLDSA87; alg++) {
        const uint32_t sig_bytes = cr_alg_sig_bytes(alg);
        if (count < 3 + sig_bytes) continue;
        const uint8_t *block = bytes + count - sig_bytes - 3;
        if (block[0] == alg && cr_load_le(block + 1, 2) == sig_bytes) return true;
    }
    return false;
}

/* A signature depends on the values before it, so no checksum in them can cover it. Its last byte
 * counts its hints, and is not zero. */
bool cr_segment_may_end_in_one_vertex(const struct cr_hasher *hasher, const uint8_t *image,
                                      size_t image_bytes, struct cr_log_position at)
{
    size_t end = cr_min(image_bytes, at.offset + CR_RECORD_HEADER_BYTES + CR_VERTEX_BYTES_MAX);
    if (!is_zero_from(image, image_bytes, end)) return false;
    if (cr_segment_end_of_damaged(hasher, image, image_bytes, at) > at.offset) return false;
    for (struct run run; find_run(hasher, image, end, 0, at, &run);)
        at.offset = run.end.offset;
    while (end > at.offset && image[end - 1] == 0)
        end--;
    return ends_with_signature(image + at.offset, end - at.offset);
}

void cr_segment_files_init(struct cr_segment_files *files, const struct cr_files *io, int folder)
{
    files->io = io;
    files->folder = folder;
    for (uint32_t i = 0; i < CR_SEGMENT_FILES; i++) {
        CR_ASSERT(pthread_mutex_init(&files->slots[i].lock, NULL) == 0);
        files->slots[i].fd = -1;
    }
}

void cr_segment_files_deinit(struct cr_segment_files *files)
{
    for (uint32_t i = 0; i < CR_SEGMENT_FILES; i++) {
        if (files->slots[i].fd >= 0) cr_files_close(files->io, files->slots[i].fd);
        pthread_mutex_destroy(&files->slots[i].lock);
    }
}

bool cr_segment_files_remove(struct cr_segment_files *files, uint32_t index)
{
    struct cr_segment_file *slot = &files->slots[index % CR_SEGMENT_FILES];
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    if (!cr_files_remove(files->io, files->folder, name) && errno != ENOENT) return false;
    pthread_mutex_lock(&slot->lock);
    const int fd = slot->index == index ? slot->fd : -1;
    if (fd >= 0) slot->fd = -1;
    pthread_mutex_unlock(&slot->lock);
    if (fd >= 0) cr_files_close(files->io, fd);
    return true;
}

static enum cr_err read_slot(struct cr_segment_files *files, struct cr_segment_file *slot,
                             uint32_t index, uint64_t offset, uint8_t *bytes, size_t count,
                             size_t *read_count)
{
    if (slot->fd < 0 || slot->index != index) {
        const int fd = cr_segment_open(files->io, files->folder, index, O_RDONLY);
        if (fd < 0) return errno == ENOENT ? CR_ERR_NOT_FOUND : CR_ERR_IO;
        if (slot->fd >= 0) cr_files_close(files->io, slot->fd);
        slot->fd = fd;
        slot->index = index;
    }
    const ssize_t got = cr_files_read(files->io, slot->fd, bytes, count, offset);
    if (got < 0) return CR_ERR_IO;
    *read_count = (size_t)got;
    return CR_OK;
}

enum cr_err cr_segment_files_read(struct cr_segment_files *files, uint32_t index, uint64_t offset,
                                  uint8_t *bytes, size_t count, size_t *read_count)
{
    struct cr_segment_file *slot = &files->slots[index % CR_SEGMENT_FILES];
    pthread_mutex_lock(&slot->lock);
    const enum cr_err err = read_slot(files, slot, index, offset, bytes, count, read_count);
    pthread_mutex_unlock(&slot->lock);
    return err;
}
