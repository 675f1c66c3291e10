/* SPDX-License-Identifier: Apache-2.0 */
/* Reading the log, from any thread. Only what was written is readable, so a reader never meets a
 * record that is being written. */
#include <string.h>

#include "store/log/log_internal.h"

/* Reads at one place. CR_ERR_NOT_FOUND: the segment ends here and the record is not in it. */
static enum cr_err read_header(struct cr_log *log, const struct cr_log_position *at,
                               struct cr_record_header *header)
{
    const uint32_t segment_bytes = log->options.segment_bytes;
    if (at->offset > segment_bytes - CR_RECORD_HEADER_BYTES) return CR_ERR_NOT_FOUND;
    uint8_t bytes[CR_RECORD_HEADER_BYTES];
    size_t got = 0;
    const enum cr_err err =
        cr_segment_files_read(&log->files, at->segment, at->offset, bytes, sizeof bytes, &got);
    if (err != CR_OK) return err;
    if (got < sizeof bytes || cr_is_zero(bytes, sizeof bytes)) return CR_ERR_NOT_FOUND;
    if (!cr_record_decode(bytes, header)) return CR_ERR_CHECKSUM;
    if (header->sequence != at->sequence) return CR_ERR_NOT_FOUND;
    if (header->bytes > segment_bytes - at->offset - CR_RECORD_HEADER_BYTES) return CR_ERR_CHECKSUM;
    return CR_OK;
}

static enum cr_err read_first_sequence(struct cr_log *log, uint32_t segment, uint64_t *out)
{
    uint8_t bytes[CR_SEGMENT_HEADER_BYTES];
    size_t got = 0;
    const enum cr_err err =
        cr_segment_files_read(&log->files, segment, 0, bytes, sizeof bytes, &got);
    if (err != CR_OK) return err;
    if (got < sizeof bytes) return CR_ERR_NOT_FOUND;
    struct cr_segment_header header;
    switch (cr_segment_header_decode(bytes, &header)) {
    case CR_SEGMENT_EMPTY: return CR_ERR_NOT_FOUND;
    case CR_SEGMENT_NEWER:
    case CR_SEGMENT_BAD: return CR_ERR_CHECKSUM;
    case CR_SEGMENT_VALID: break;
    }
    if (header.index != segment) return CR_ERR_CHECKSUM;
    *out = header.first_sequence;
    return CR_OK;
}

/* Finds the record, unless it comes after `last`. The position after the last record of a segment
 * is also that of the first record of the next one: a sequential reader learns only there that the
 * segment is over. Damage between the records of two segments hides none of them. */
static enum cr_err locate(struct cr_log *log, uint64_t last, struct cr_log_position *at,
                          struct cr_record_header *header)
{
    if (at->sequence == 0 || at->sequence > last) return CR_ERR_NOT_FOUND;
    at->offset = cr_max32(at->offset, CR_SEGMENT_HEADER_BYTES);
    const enum cr_err err = read_header(log, at, header);
    if (err == CR_OK) return CR_OK;
    struct cr_log_position next = {at->sequence, at->segment, CR_SEGMENT_HEADER_BYTES};
    for (uint64_t first = at->sequence; first == at->sequence;) { /* a segment may be empty */
        next.segment++;
        const enum cr_err of_next = read_header(log, &next, header);
        if (of_next == CR_OK) *at = next;
        if (of_next == CR_OK || of_next == CR_ERR_IO) return of_next;
        if (read_first_sequence(log, next.segment, &first) != CR_OK) break;
    }
    return err;
}

static enum cr_err read_at(struct cr_log *log, uint64_t last, struct cr_log_position *at,
                           enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                           size_t *count)
{
    struct cr_record_header header;
    enum cr_err err = locate(log, last, at, &header);
    if (err != CR_OK) return err;
    *count = header.bytes;
    if (header.bytes > buffer_bytes) return CR_ERR_TOO_BIG;
    size_t got = 0;
    const uint64_t body = (uint64_t)at->offset + CR_RECORD_HEADER_BYTES;
    err = cr_segment_files_read(&log->files, at->segment, body, buffer, header.bytes, &got);
    if (err != CR_OK) return err;
    if (got < header.bytes || !cr_record_is_valid(&log->hasher, &header, buffer)) {
        return CR_ERR_CHECKSUM;
    }
    *kind = header.kind;
    return CR_OK;
}

static void remove_suspect(struct cr_log *log, uint32_t segment)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < log->suspects_count; i++)
        if (log->suspects[i] != segment) log->suspects[kept++] = log->suspects[i];
    log->suspects_count = kept;
}

void cr_log_suspect(struct cr_log *log, uint32_t segment)
{
    pthread_mutex_lock(&log->suspects_lock);
    remove_suspect(log, segment);
    if (log->suspects_count == CR_LOG_SUSPECTS_MAX) remove_suspect(log, log->suspects[0]);
    log->suspects[log->suspects_count++] = segment;
    pthread_mutex_unlock(&log->suspects_lock);
}

struct mark {
    char name[CR_SEGMENT_NAME_BYTES + sizeof CR_LOG_SUSPECT];
};

static struct mark mark_of(uint32_t segment)
{
    struct mark mark;
    cr_segment_name(segment, mark.name);
    memcpy(mark.name + strlen(mark.name), CR_LOG_SUSPECT, sizeof CR_LOG_SUSPECT);
    return mark;
}

void cr_log_mark(struct cr_log *log, uint32_t segment)
{
    const struct cr_files *io = log->options.io;
    const int fd = cr_files_open(io, log->folder, mark_of(segment).name, O_WRONLY | O_CREAT);
    if (fd >= 0) cr_files_close(io, fd); /* else the next attempt at a repair makes it */
}

bool cr_log_is_marked(const struct cr_log *log, uint32_t segment)
{
    return cr_files_has(log->options.io, log->folder, mark_of(segment).name);
}

void cr_log_acquit(struct cr_log *log, uint32_t segment)
{
    /* If the mark stays, the segment is read once more. */
    (void)cr_files_remove(log->options.io, log->folder, mark_of(segment).name);
    pthread_mutex_lock(&log->suspects_lock);
    remove_suspect(log, segment);
    pthread_mutex_unlock(&log->suspects_lock);
}

uint32_t cr_log_suspects(struct cr_log *log, uint32_t out[CR_LOG_SUSPECTS_MAX])
{
    pthread_mutex_lock(&log->suspects_lock);
    const uint32_t count = log->suspects_count;
    memcpy(out, log->suspects, count * sizeof out[0]);
    pthread_mutex_unlock(&log->suspects_lock);
    return count;
}

/* Notes failed reads. A start skips old records, so only these reveal damage in them. */
static enum cr_err noted(struct cr_log *log, const struct cr_log_position *at, enum cr_err err)
{
    if (err == CR_OK) return CR_OK;
    if (err == CR_ERR_CHECKSUM || err == CR_ERR_IO)
        atomic_fetch_add_explicit(&log->unreadable, 1, memory_order_relaxed);
    if (err != CR_ERR_TOO_BIG && at->sequence <= cr_log_durable(log) &&
        at->sequence >= cr_log_floor(log).position.sequence)
        cr_log_suspect(log, at->segment);
    return err;
}

enum cr_err cr_log_read(struct cr_log *log, const struct cr_log_position *position,
                        enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    struct cr_log_position at = *position;
    /* Pairs with the release in write_buffer. */
    const uint64_t written = atomic_load_explicit(&log->written, memory_order_acquire);
    return noted(log, &at, read_at(log, written, &at, kind, buffer, buffer_bytes, count));
}

static struct cr_log_position behind(const struct cr_log_position *at, size_t body_bytes)
{
    return (struct cr_log_position){
        .sequence = at->sequence + 1,
        .segment = at->segment,
        .offset = at->offset + CR_RECORD_HEADER_BYTES + (uint32_t)body_bytes,
    };
}

enum cr_err cr_log_next(struct cr_log *log, struct cr_log_position *position,
                        enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    struct cr_log_position at = *position;
    const uint64_t durable = cr_log_durable(log); /* before reading: it may rise meanwhile */
    const enum cr_err err = read_at(log, durable, &at, kind, buffer, buffer_bytes, count);
    /* A misdirected read or write must not look like the end of the log: the node would start
     * without the records after it. */
    if (err == CR_ERR_NOT_FOUND && at.sequence <= durable) return noted(log, &at, CR_ERR_CHECKSUM);
    if (err == CR_OK) *position = behind(&at, *count);
    return at.sequence <= durable ? noted(log, &at, err) : err;
}

enum cr_err cr_log_peek(struct cr_log *log, struct cr_log_position *position,
                        enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    struct cr_log_position at = *position;
    struct cr_record_header header;
    enum cr_err err = locate(log, cr_log_durable(log), &at, &header);
    if (err != CR_OK) return err;
    size_t got = 0;
    const size_t wanted = header.bytes < buffer_bytes ? header.bytes : buffer_bytes;
    const uint64_t body = (uint64_t)at.offset + CR_RECORD_HEADER_BYTES;
    err = cr_segment_files_read(&log->files, at.segment, body, buffer, wanted, &got);
    if (err != CR_OK) return err;
    if (got < wanted) return CR_ERR_CHECKSUM;
    *kind = header.kind;
    *count = header.bytes;
    *position = behind(&at, header.bytes);
    return CR_OK;
}

struct cr_log_position cr_log_segment_start(struct cr_log *log, uint32_t segment)
{
    const struct cr_log_position floor = cr_log_floor(log).position;
    struct cr_log_position at = {.segment = (uint32_t)cr_min(segment, log->segments),
                                 .offset = CR_SEGMENT_HEADER_BYTES};
    for (; at.segment > floor.segment; at.segment--)
        if (read_first_sequence(log, at.segment, &at.sequence) == CR_OK) return at;
    return floor;
}

bool cr_log_segment_is_intact(struct cr_log *log, uint32_t segment, uint8_t *buffer)
{
    const uint64_t durable = cr_log_durable(log);
    uint64_t end = durable + 1;
    if (segment >= log->segments) return true; /* it is only prepared */
    (void)read_first_sequence(log, segment + 1, &end);
    struct cr_log_position at = cr_log_segment_start(log, segment);
    enum cr_err err = read_first_sequence(log, segment, &(uint64_t){0});
    while (err == CR_OK && at.sequence < end && at.segment == segment) {
        enum cr_log_kind kind;
        size_t count = 0;
        err = read_at(log, end - 1, &at, &kind, buffer, CR_LOG_RECORD_BYTES_MAX, &count);
        at = behind(&at, count);
    }
    if (err == CR_OK || segment < cr_log_floor(log).position.segment) return true;
    if (err == CR_ERR_NOT_FOUND && at.segment < segment && segment + 1 == log->segments)
        return true; /* its header is still in the buffer */
    atomic_fetch_add_explicit(&log->unreadable, 1, memory_order_relaxed);
    cr_log_suspect(log, segment);
    return false;
}
