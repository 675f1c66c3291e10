/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/hole.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/log/log_internal.h"

static enum cr_err fail(const struct cr_log *log, const char *what, uint32_t segment,
                        struct cr_store_failure *failure)
{
    char path[512];
    cr_log_segment_path(log, segment, path, sizeof path);
    return cr_store_fail_errno(failure, what, path);
}

/* A missing file reads as zeros. False: errno has an obstacle. */
static bool salvage(const struct cr_log *log, uint32_t segment, uint32_t offset, uint8_t *out,
                    size_t count)
{
    const struct cr_files *io = log->options.io;
    memset(out, 0, count);
    const int fd = cr_segment_open(io, log->folder, segment, O_RDONLY);
    if (fd < 0) return errno == ENOENT;
    const ssize_t got = cr_segment_salvage(io, fd, out, count, offset, &(size_t){0});
    cr_files_close(io, fd);
    return got >= 0;
}

void cr_log_read_remains(struct cr_log *log, const struct cr_log_position *at, uint8_t *out,
                         size_t count)
{
    (void)salvage(log, at->segment, at->offset, out, count);
}

/* ---- finding ---- */

static struct cr_log_position start_of(uint32_t segment, uint64_t sequence)
{
    return (struct cr_log_position){sequence, segment, CR_SEGMENT_HEADER_BYTES};
}

/* The search has passed the end of a segment, and `image` has the next one. True: its header ends
 * the hole. The hole may also turn out to begin here. */
static bool enter_segment(const uint8_t *image, uint32_t segment, bool was_zero,
                          struct cr_log_hole *hole)
{
    struct cr_segment_header header;
    const bool is_known =
        cr_segment_header_decode(image, &header) == CR_SEGMENT_VALID && header.index == segment;
    if (is_known && header.first_sequence > hole->first.sequence) {
        hole->next = start_of(segment, header.first_sequence);
        return true;
    }
    if (is_known || was_zero) hole->first = start_of(segment, hole->first.sequence);
    return false;
}

/* The last record that is known to lie in this segment or before it. */
static uint64_t last_known(struct cr_log *log, uint32_t segment)
{
    const struct cr_log_position next = cr_log_segment_start(log, segment + 1);
    return next.segment > segment ? next.sequence - 1 : cr_log_durable(log);
}

static bool resume(struct cr_log *log, const uint8_t *image, struct cr_log_position *at)
{
    const uint32_t size = log->options.segment_bytes;
    const struct cr_log_position damaged = *at;
    if (!cr_segment_resume(&log->hasher, image, size, at)) return false;
    return at->sequence <= last_known(log, at->segment) ||
           !cr_segment_may_end_in_one_vertex(&log->hasher, image, size, damaged);
}

static enum cr_err find_next(struct cr_log *log, uint8_t *image, struct cr_log_hole *hole,
                             struct cr_store_failure *failure)
{
    const uint32_t size = log->options.segment_bytes;
    const uint64_t durable = cr_log_durable(log);
    const uint32_t segments = (uint32_t)log->segments;
    bool was_zero = false; /* the rest of the last segment, behind its records */
    for (uint32_t segment = hole->first.segment; segment < segments; segment++) {
        if (!salvage(log, segment, 0, image, size)) return fail(log, "read", segment, failure);
        if (segment > hole->first.segment && enter_segment(image, segment, was_zero, hole))
            return CR_OK;
        const uint32_t from =
            segment == hole->first.segment ? hole->first.offset : CR_SEGMENT_HEADER_BYTES;
        hole->next = (struct cr_log_position){hole->first.sequence, segment, from};
        if (resume(log, image, &hole->next)) return CR_OK;
        was_zero = from > CR_SEGMENT_HEADER_BYTES && cr_is_zero(image + from, size - from);
    }
    hole->next = start_of(segments, durable + 1);
    return CR_OK;
}

static void measure(const struct cr_log *log, struct cr_log_hole *hole)
{
    hole->is_open_ended = hole->next.segment == hole->first.segment + 1 &&
                          hole->next.offset == CR_SEGMENT_HEADER_BYTES;
    if (hole->is_open_ended)
        hole->bytes = log->options.segment_bytes - hole->first.offset;
    else if (hole->next.segment == hole->first.segment)
        hole->bytes = hole->next.offset - hole->first.offset;
}

enum cr_err cr_log_find_hole(struct cr_log *log, const struct cr_log_position *at,
                             struct cr_log_hole *out, struct cr_store_failure *failure)
{
    const uint32_t size = log->options.segment_bytes;
    struct cr_log_hole hole = {.first = *at};
    hole.first.offset = (uint32_t)cr_min(cr_max(at->offset, CR_SEGMENT_HEADER_BYTES), size);
    if (at->sequence > cr_log_durable(log)) return CR_ERR_NOT_FOUND;
    uint8_t *image = malloc(size);
    if (image == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const enum cr_err err = find_next(log, image, &hole, failure);
    free(image);
    if (err != CR_OK) return err;
    if (hole.next.sequence == hole.first.sequence ||
        at->sequence < cr_log_floor(log).position.sequence)
        return CR_ERR_NOT_FOUND;
    measure(log, &hole);
    *out = hole;
    return CR_OK;
}

/* ---- salts ---- */

/* Searches the first `count` bytes. CR_ERR_NOT_FOUND: nothing is intact. CR_ERR_IO and errno. */
static enum cr_err read_salt(const struct cr_log *log, uint32_t segment, size_t count,
                             uint32_t *out)
{
    uint8_t *image = malloc(count);
    enum cr_err err = CR_ERR_IO;
    if (image != NULL && salvage(log, segment, 0, image, count))
        err = cr_segment_find_salt(&log->hasher, image, count, out) ? CR_OK : CR_ERR_NOT_FOUND;
    free(image);
    return err;
}

/* A segment of which nothing is left gets the salt of the next one, so that it has the bytes of its
 * backups again. False: errno says why. */
static bool find_salt(struct cr_log *log, uint32_t segment, uint32_t *out)
{
    const uint64_t found = log->found_salt, tag = segment + UINT64_C(1);
    *out = log->salt;
    if (*out == 0) return true;
    enum cr_err err = read_salt(log, segment, CR_SEGMENT_HEADER_BYTES, out);
    if (err != CR_ERR_NOT_FOUND) return err == CR_OK;
    if (found >> 32 == tag) {
        *out = (uint32_t)found;
        return true;
    }
    err = read_salt(log, segment, log->options.segment_bytes, out);
    if (err == CR_ERR_NOT_FOUND) err = read_salt(log, segment + 1, CR_SEGMENT_HEADER_BYTES, out);
    if (err == CR_ERR_IO) return false;
    log->found_salt = tag << 32 | *out;
    return true;
}

/* ---- writing ---- */

static bool write_durably(const struct cr_log *log, int fd, uint32_t offset, const uint8_t *bytes,
                          size_t count)
{
    const struct cr_files *io = log->options.io;
    const uint32_t size = log->options.segment_bytes;
    if (cr_files_size(io, fd) < size &&
        !(cr_files_allocate(io, fd, size) && cr_files_sync_folder(io, log->folder)))
        return false;
    return cr_segment_overwrite(io, fd, bytes, count, offset) && cr_files_sync(io, fd);
}

/* The lock keeps a segment that is being pruned from coming back. */
static enum cr_err write_at(struct cr_log *log, uint32_t segment, uint32_t offset,
                            const uint8_t *bytes, size_t count, struct cr_store_failure *failure)
{
    pthread_mutex_lock(&log->floor_file_lock);
    const bool is_pruned = segment < log->floor.position.segment;
    const int fd =
        is_pruned ? -1 : cr_segment_open(log->options.io, log->folder, segment, O_RDWR | O_CREAT);
    pthread_mutex_unlock(&log->floor_file_lock);
    if (is_pruned) return CR_OK;
    if (fd < 0) return fail(log, "open", segment, failure);
    const bool is_written = write_durably(log, fd, offset, bytes, count);
    cr_files_close(log->options.io, fd);
    return is_written ? CR_OK : fail(log, "repair", segment, failure);
}

static enum cr_err write_header(struct cr_log *log, uint32_t segment, uint64_t first_sequence,
                                struct cr_store_failure *failure)
{
    uint8_t bytes[CR_SEGMENT_HEADER_BYTES];
    uint32_t salt;
    if (!find_salt(log, segment, &salt)) return fail(log, "read", segment, failure);
    cr_log_encode_header(log, segment, first_sequence, salt, bytes);
    return write_at(log, segment, 0, bytes, sizeof bytes, failure);
}

/* Writes the record's header into the patch. False: its salt may be wrong, and errno says why. */
static bool encode_patch(struct cr_log *log, struct cr_log_patch patch)
{
    struct cr_record_header fields = {
        .sequence = patch.position.sequence, .bytes = patch.count, .kind = patch.kind};
    const bool has_salt = find_salt(log, patch.position.segment, &fields.salt);
    cr_record_encode(&log->hasher, &fields, cr_log_patch_body(&patch), NULL, 0, patch.bytes);
    return has_salt;
}

void cr_log_patch_seal(struct cr_log *log, struct cr_log_patch *patch)
{
    struct cr_log_position *at = &patch->position;
    at->offset = cr_max32(at->offset, CR_SEGMENT_HEADER_BYTES);
    if (at->offset + CR_RECORD_HEADER_BYTES + patch->count > log->options.segment_bytes)
        *at = start_of(at->segment + 1, at->sequence);
    (void)encode_patch(log, *patch); /* cr_log_fill repeats it, and reports a failure */
}

static bool fits(const struct cr_log *log, const struct cr_log_hole *hole,
                 const struct cr_log_patch *patch)
{
    const struct cr_log_position *at = &patch->position, *first = &hole->first, *next = &hole->next;
    const uint32_t end = at->offset + CR_RECORD_HEADER_BYTES + patch->count;
    if (at->sequence < first->sequence || at->sequence >= next->sequence) return false;
    if (at->segment < first->segment || at->segment > next->segment) return false;
    if (at->segment == first->segment && at->offset < first->offset) return false;
    if (at->segment < next->segment) return end <= log->options.segment_bytes;
    return at->sequence + 1 == next->sequence ? end == next->offset : end < next->offset;
}

enum cr_err cr_log_fill(struct cr_log *log, const struct cr_log_hole *hole,
                        const struct cr_log_patch *patch, struct cr_store_failure *failure)
{
    const struct cr_log_position *at = &patch->position;
    if (!fits(log, hole, patch)) return CR_ERR_MISMATCH;
    if (!encode_patch(log, *patch)) return fail(log, "read", at->segment, failure);
    const enum cr_err err = write_at(log, at->segment, at->offset, patch->bytes,
                                     CR_RECORD_HEADER_BYTES + patch->count, failure);
    if (err != CR_OK || at->offset > CR_SEGMENT_HEADER_BYTES) return err;
    return cr_log_restore_header(log, at->segment, failure);
}

enum cr_err cr_log_restore_size(struct cr_log *log, uint32_t segment,
                                struct cr_store_failure *failure)
{
    const struct cr_files *io = log->options.io;
    const uint32_t size = log->options.segment_bytes;
    const int fd = cr_segment_open(io, log->folder, segment, O_RDWR);
    if (fd < 0) return errno == ENOENT ? CR_OK : fail(log, "open", segment, failure);
    const bool is_whole =
        cr_files_size(io, fd) >= size || (cr_files_allocate(io, fd, size) && cr_files_sync(io, fd));
    cr_files_close(io, fd);
    return is_whole ? CR_OK : fail(log, "repair", segment, failure);
}

/* Nothing tells how many records were lost below the floor, so they count as one. */
static enum cr_err restore_pruned_header(struct cr_log *log, uint32_t segment,
                                         struct cr_store_failure *failure)
{
    const struct cr_log_position floor = cr_log_floor(log).position;
    const uint32_t size = log->options.segment_bytes;
    struct cr_log_position next = start_of(segment, 1);
    if (segment != floor.segment || floor.offset <= CR_SEGMENT_HEADER_BYTES) return CR_OK;
    uint8_t *image = malloc(size);
    if (image == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const bool is_read = salvage(log, segment, 0, image, size);
    if (!cr_segment_resume(&log->hasher, image, size, &next)) next = floor;
    free(image);
    if (!is_read) return fail(log, "read", segment, failure);
    if (next.offset == CR_SEGMENT_HEADER_BYTES) return CR_OK; /* the fault has passed */
    return write_header(log, segment, cr_min(next.sequence, floor.sequence) - 1, failure);
}

enum cr_err cr_log_restore_header(struct cr_log *log, uint32_t segment,
                                  struct cr_store_failure *failure)
{
    uint8_t bytes[CR_SEGMENT_HEADER_BYTES + CR_RECORD_HEADER_BYTES];
    struct cr_segment_header header;
    struct cr_record_header first;
    if (!salvage(log, segment, 0, bytes, sizeof bytes)) return fail(log, "read", segment, failure);
    if (cr_segment_header_decode(bytes, &header) == CR_SEGMENT_VALID && header.index == segment)
        return CR_OK;
    if (!cr_record_decode(bytes + CR_SEGMENT_HEADER_BYTES, &first))
        return restore_pruned_header(log, segment, failure);
    uint8_t *body = malloc(first.bytes + 1);
    if (body == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const bool is_intact = salvage(log, segment, sizeof bytes, body, first.bytes) &&
                           cr_record_is_valid(&log->hasher, &first, body);
    free(body);
    if (!is_intact) return restore_pruned_header(log, segment, failure);
    return write_header(log, segment, first.sequence, failure);
}

enum cr_err cr_log_restore_header_before(struct cr_log *log, const struct cr_log_hole *hole,
                                         struct cr_store_failure *failure)
{
    const uint32_t segment = hole->first.segment;
    uint8_t bytes[CR_SEGMENT_HEADER_BYTES];
    struct cr_segment_header header;
    if (hole->first.offset != CR_SEGMENT_HEADER_BYTES || hole->next.segment != segment)
        return CR_OK;
    if (!salvage(log, segment, 0, bytes, sizeof bytes)) return fail(log, "read", segment, failure);
    if (cr_segment_header_decode(bytes, &header) == CR_SEGMENT_VALID && header.index == segment)
        return CR_OK;
    return write_header(log, segment, hole->first.sequence, failure);
}
