/* SPDX-License-Identifier: Apache-2.0 */
/* Reading the log, from any thread. Only what was written is readable, so a reader never meets a
 * record that is being written. */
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
    *out = header.first_sequence;
    return CR_OK;
}

/* Does segment `at->segment` begin with record `at->sequence`? Then sets the offset. */
static enum cr_err find_first(struct cr_log *log, struct cr_log_position *at)
{
    uint64_t first = 0;
    const enum cr_err err = read_first_sequence(log, at->segment, &first);
    if (err != CR_OK) return err;
    if (first != at->sequence) return CR_ERR_NOT_FOUND;
    at->offset = CR_SEGMENT_HEADER_BYTES;
    return CR_OK;
}

/* Finds the record, unless it comes after `last`. The position after the last record of a segment
 * is also that of the first record of the next one: a sequential reader learns only there that the
 * segment is over. */
static enum cr_err locate(struct cr_log *log, uint64_t last, struct cr_log_position *at,
                          struct cr_record_header *header)
{
    if (at->sequence == 0 || at->sequence > last) return CR_ERR_NOT_FOUND;
    if (at->offset >= CR_SEGMENT_HEADER_BYTES) {
        const enum cr_err err = read_header(log, at, header);
        if (err != CR_ERR_NOT_FOUND) return err;
        at->segment++;
    }
    const enum cr_err err = find_first(log, at);
    return err != CR_OK ? err : locate(log, last, at, header); /* a segment may have no records */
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

/* Counts failed reads. Start-up skips old records, so only this counter reveals damage in them. */
static enum cr_err noted(struct cr_log *log, enum cr_err err)
{
    if (err == CR_ERR_CHECKSUM || err == CR_ERR_IO)
        atomic_fetch_add_explicit(&log->unreadable, 1, memory_order_relaxed);
    return err;
}

enum cr_err cr_log_read(struct cr_log *log, const struct cr_log_position *position,
                        enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    struct cr_log_position at = *position;
    /* Pairs with the release in write_buffer. */
    const uint64_t written = atomic_load_explicit(&log->written, memory_order_acquire);
    return noted(log, read_at(log, written, &at, kind, buffer, buffer_bytes, count));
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
    if (err == CR_ERR_NOT_FOUND && at.sequence <= durable) return noted(log, CR_ERR_CHECKSUM);
    if (err == CR_OK) *position = behind(&at, *count);
    return noted(log, err);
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

bool cr_log_segment_is_intact(struct cr_log *log, uint32_t segment, uint8_t *buffer)
{
    struct cr_log_position at = {.segment = segment};
    uint64_t end = 0;
    if (read_first_sequence(log, segment + 1, &end) != CR_OK) return true;
    enum cr_err err = read_first_sequence(log, segment, &at.sequence);
    while (err == CR_OK && at.sequence < end) {
        enum cr_log_kind kind;
        size_t count = 0;
        err = read_at(log, end - 1, &at, &kind, buffer, CR_LOG_RECORD_BYTES_MAX, &count);
        at = behind(&at, count);
    }
    if (err == CR_OK || segment < cr_log_floor(log).position.segment) return true;
    (void)noted(log, CR_ERR_CHECKSUM);
    return false;
}
