/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/log/log_internal.h"

enum {
    /* Zeros written into the next segment per sync. Overwriting written blocks makes fdatasync a
     * quarter faster for groups up to 64 KiB and does nothing for large ones
     * (docs/measurements.md#zeroing-the-log).
     * One slice per sync suits both: with small groups there are thousands of syncs
     * until the segment is needed, with large groups few, and little is written in vain. A busy
     * disk is skipped: its latency comes from queueing, not from unwritten blocks. */
    SPARE_SLICE_BYTES = 64 * 1024,
    SPARE_BUSY_US = 1000,    /* the last sync took at least this long */
    SPARE_RETRY_SYNCS = 256, /* after the next segment could not be made */
    DIRECT_BYTES_MIN = 128 * 1024,
    CACHED_BYTES = 128 * 1024 * 1024,
};

void cr_log_segment_path(const struct cr_log *log, uint32_t index, char *out, size_t out_bytes)
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(index, name);
    const size_t most = out_bytes - sizeof name - 1; /* only for messages: may truncate */
    (void)snprintf(out, out_bytes, "%.*s/%s", (int)most, log->path, name);
}

enum cr_err cr_log_fail(struct cr_log *log, const char *what, uint32_t index,
                        struct cr_store_failure *failure)
{
    char path[512];
    const int error = errno;
    cr_log_segment_path(log, index, path, sizeof path);
    errno = error;
    (void)cr_store_fail_errno(&log->failed, what, path); /* returned below */
    *failure = log->failed;
    return failure->err;
}

void cr_log_encode_header(const struct cr_log *log, uint32_t index, uint64_t first_sequence,
                          uint32_t salt, uint8_t out[CR_SEGMENT_HEADER_BYTES])
{
    const struct cr_segment_header header = {
        .version = cr_segment_version(salt),
        .index = index,
        .genesis_id = log->genesis_id,
        .first_sequence = first_sequence,
        .segment_bytes = log->options.segment_bytes,
        .salt = salt,
    };
    cr_segment_header_encode(&header, out);
}

void cr_log_buffer_header(struct cr_log *log, uint32_t index)
{
    CR_ASSERT(log->buffer_count == 0);
    log->segment_salt = log->salt;
    cr_log_encode_header(log, index, log->sequence_next, log->segment_salt, log->buffer);
    log->buffer_count = CR_SEGMENT_HEADER_BYTES;
}

void cr_log_close(struct cr_log *log)
{
    if (log == NULL) return;
    cr_segment_files_deinit(&log->files);
    if (log->fd >= 0) cr_files_close(log->options.io, log->fd);
    if (log->spare.fd >= 0) cr_files_close(log->options.io, log->spare.fd);
    if (log->folder >= 0) cr_files_close(log->options.io, log->folder); /* releases the lock */
    pthread_mutex_destroy(&log->floor_lock);
    pthread_mutex_destroy(&log->floor_file_lock);
    pthread_mutex_destroy(&log->suspects_lock);
    free(log->pages);
    free(log->path);
    free(log);
}

/* Writes whole pages, or the kernel would first read those that are not cached. A large write goes
 * past the page cache, whose pages would cost more than all other work of this thread. */
static enum cr_err write_buffer(struct cr_log *log, struct cr_store_failure *failure)
{
    if (log->buffer_count == 0) return CR_OK;
    const struct cr_files *io = log->options.io;
    const uint32_t kept = (uint32_t)(log->buffer - log->pages), from = log->offset - kept;
    const uint32_t end = log->offset + log->buffer_count;
    const size_t zeros = cr_min(-end % CR_LOG_PAGE_BYTES, log->options.segment_bytes - end);
    const size_t count = end + zeros - from;
    memset(log->buffer + log->buffer_count, 0, zeros);
    const bool done = count >= DIRECT_BYTES_MIN
                          ? cr_files_write_direct(io, log->fd, log->pages, count, from)
                          : cr_files_write(io, log->fd, log->pages, count, from);
    if (!done) return cr_log_fail(log, "write", log->index, failure);
    const uint32_t rest = end % CR_LOG_PAGE_BYTES;
    memmove(log->pages, log->pages + (end - rest - from), rest);
    log->buffer = log->pages + rest;
    log->offset = end;
    log->buffer_count = 0;
    /* Pairs with the acquire in cr_log_read. */
    atomic_store_explicit(&log->written, log->sequence_next - 1, memory_order_release);
    return CR_OK;
}

/* Statistics have a single writer, so a load and a store suffice. */
static void store_relaxed(_Atomic uint64_t *figure, uint64_t value)
{
    atomic_store_explicit(figure, value, memory_order_relaxed);
}

static uint64_t load_relaxed(const _Atomic uint64_t *figure)
{
    return atomic_load_explicit(figure, memory_order_relaxed);
}

static enum cr_err sync_written(struct cr_log *log, struct cr_store_failure *failure)
{
    const uint64_t written = load_relaxed(&log->written);
    if (written == load_relaxed(&log->durable)) return CR_OK;
    const struct cr_files *io = log->options.io;
    const uint64_t start = io->now_us(io->context);
    if (!cr_files_sync(io, log->fd)) {
        return cr_log_fail(log, "sync", log->index, failure);
    }
    const uint64_t took = io->now_us(io->context) - start;
    /* Pairs with the acquire in cr_log_durable. */
    atomic_store_explicit(&log->durable, written, memory_order_release);
    store_relaxed(&log->syncs, load_relaxed(&log->syncs) + 1);
    store_relaxed(&log->sync_us_last, took);
    if (took > load_relaxed(&log->sync_us_max)) store_relaxed(&log->sync_us_max, took);
    return CR_OK;
}

/* Old records are rarely read. The state needs the page cache more. */
static void forget_old_segment(const struct cr_log *log)
{
    const struct cr_files *io = log->options.io;
    const uint32_t cached = CACHED_BYTES / log->options.segment_bytes + 1;
    if (log->index < cached) return;
    const int fd = cr_segment_open(io, log->folder, log->index - cached, O_RDONLY);
    if (fd < 0) return; /* it was pruned */
    io->forget(io->context, fd, 0);
    cr_files_close(io, fd);
}

/* Switches to the next segment. The old one is synced before the new one gets its header: a header
 * proves that everything before it is durable. */
static enum cr_err rotate(struct cr_log *log, struct cr_store_failure *failure)
{
    enum cr_err err = write_buffer(log, failure);
    if (err == CR_OK) err = sync_written(log, failure);
    if (err != CR_OK) return err;

    const uint32_t index = log->index + 1;
    int fd = log->spare.fd;
    if (fd < 0) {
        fd = cr_segment_create(log->options.io, log->folder, index, log->options.segment_bytes);
        if (fd < 0) return cr_log_fail(log, "create", index, failure);
    }
    cr_files_close(log->options.io, log->fd);
    log->spare = (struct cr_log_spare){.fd = -1};
    log->fd = fd;
    log->index = index;
    log->offset = 0;
    log->buffer = log->pages;
    cr_log_buffer_header(log, index);
    forget_old_segment(log);
    store_relaxed(&log->segments, index + 1);
    store_relaxed(&log->bytes,
                  (uint64_t)index * log->options.segment_bytes + CR_SEGMENT_HEADER_BYTES);
    return CR_OK;
}

enum cr_err cr_log_begin_segment(struct cr_log *log, struct cr_store_failure *failure)
{
    enum cr_err err = cr_log_write(log, failure);
    if (err == CR_OK) err = rotate(log, failure);
    if (err == CR_OK) err = write_buffer(log, failure);
    if (err != CR_OK || cr_files_sync(log->options.io, log->fd)) return err;
    return cr_log_fail(log, "sync", log->index, failure);
}

/* Makes room for `bytes` bytes in the current segment and in the buffer. */
static enum cr_err make_room(struct cr_log *log, uint32_t bytes, struct cr_store_failure *failure)
{
    if (log->offset + log->buffer_count + bytes > log->options.segment_bytes) {
        const enum cr_err err = rotate(log, failure);
        if (err != CR_OK) return err;
    }
    if (log->buffer_count + bytes > log->options.buffer_bytes) return write_buffer(log, failure);
    return CR_OK;
}

/* NOLINTNEXTLINE(readability-function-size): the body comes in two parts, so that nobody copies */
enum cr_err cr_log_append(struct cr_log *log, enum cr_log_kind kind, const uint8_t *body,
                          size_t body_bytes, const uint8_t *more, size_t more_bytes,
                          struct cr_log_position *position, struct cr_store_failure *failure)
{
    CR_ASSERT(kind == CR_LOG_VERTEX || kind == CR_LOG_COMMIT);
    CR_ASSERT(body_bytes <= CR_LOG_RECORD_BYTES_MAX);
    CR_ASSERT(more_bytes <= CR_LOG_RECORD_BYTES_MAX - body_bytes);
    const uint32_t bytes = CR_RECORD_HEADER_BYTES + (uint32_t)(body_bytes + more_bytes);
    CR_ASSERT(CR_SEGMENT_HEADER_BYTES + bytes <= log->options.segment_bytes);
    CR_ASSERT(CR_SEGMENT_HEADER_BYTES + bytes <= log->options.buffer_bytes);
    if (log->failed.err != CR_OK) {
        *failure = log->failed;
        return failure->err;
    }
    const enum cr_err err = make_room(log, bytes, failure);
    if (err != CR_OK) return err;

    const struct cr_record_header fields = {
        .sequence = log->sequence_next,
        .bytes = (uint32_t)(body_bytes + more_bytes),
        .kind = kind,
        .salt = log->segment_salt,
    };
    uint8_t *at = log->buffer + log->buffer_count;
    cr_record_encode(&log->hasher, &fields, body, more, more_bytes, at);
    if (body_bytes > 0) memcpy(at + CR_RECORD_HEADER_BYTES, body, body_bytes);
    if (more_bytes > 0) memcpy(at + CR_RECORD_HEADER_BYTES + body_bytes, more, more_bytes);
    *position = cr_log_end(log);
    log->buffer_count += bytes;
    log->sequence_next++;
    store_relaxed(&log->bytes, load_relaxed(&log->bytes) + bytes);
    return CR_OK;
}

enum cr_err cr_log_write(struct cr_log *log, struct cr_store_failure *failure)
{
    if (log->failed.err != CR_OK) {
        *failure = log->failed;
        return failure->err;
    }
    return write_buffer(log, failure);
}

static void give_up_spare(struct cr_log *log)
{
    store_relaxed(&log->prepare_failures, load_relaxed(&log->prepare_failures) + 1);
    log->spare.retry_sync = load_relaxed(&log->syncs) + SPARE_RETRY_SYNCS;
}

/* The zeros go past the page cache. It would keep them in large pages, and later count a whole one
 * as written for each small record. Unwritten blocks read as zeros too: whatever is missing costs
 * only time, so a failure here ends the zeroing and nothing else. */
bool cr_log_zero_slice(struct cr_log *log, struct cr_log_spare *segment)
{
    static _Alignas(CR_FILES_DIRECT_BYTES) uint8_t zeros[SPARE_SLICE_BYTES];
    const uint32_t left = log->options.segment_bytes - segment->zeroed;
    const uint32_t count = left < SPARE_SLICE_BYTES ? left : SPARE_SLICE_BYTES;
    if (count == 0) return false;
    const struct cr_files *io = log->options.io;
    if (!cr_files_write_direct(io, segment->fd, zeros, count, segment->zeroed)) {
        give_up_spare(log);
        segment->zeroed = log->options.segment_bytes;
        return false;
    }
    segment->zeroed += count;
    return true;
}

/* Keeps the next segment ready once the current one is half full. When there is no space for it,
 * the current segment can still be filled: the counter prepare_failures rises, and it is tried
 * again. */
static void prepare_spare(struct cr_log *log)
{
    if (log->offset < log->options.segment_bytes / 2) return;
    if (log->spare.fd >= 0) {
        if (load_relaxed(&log->sync_us_last) < SPARE_BUSY_US)
            (void)cr_log_zero_slice(log, &log->spare);
        return;
    }
    if (load_relaxed(&log->syncs) < log->spare.retry_sync) return;
    log->spare.fd =
        cr_segment_create(log->options.io, log->folder, log->index + 1, log->options.segment_bytes);
    if (log->spare.fd < 0) give_up_spare(log);
}

enum cr_err cr_log_sync(struct cr_log *log, struct cr_store_failure *failure)
{
    enum cr_err err = cr_log_write(log, failure);
    if (err == CR_OK) err = sync_written(log, failure);
    if (err == CR_OK) prepare_spare(log);
    return err;
}

struct cr_log_position cr_log_end(const struct cr_log *log)
{
    return (struct cr_log_position){
        .sequence = log->sequence_next,
        .segment = log->index,
        .offset = log->offset + log->buffer_count,
    };
}

uint64_t cr_log_durable(const struct cr_log *log)
{
    /* Pairs with the release in sync_written. */
    return atomic_load_explicit(&log->durable, memory_order_acquire);
}

void cr_log_stats(const struct cr_log *log, struct cr_log_stats *out)
{
    *out = (struct cr_log_stats){
        .records = cr_log_durable(log),
        .bytes = load_relaxed(&log->bytes),
        .syncs = load_relaxed(&log->syncs),
        .segments = load_relaxed(&log->segments),
        .torn_bytes_cut = log->torn_bytes_cut,
        .unreadable = load_relaxed(&log->unreadable),
        .sync_us_last = load_relaxed(&log->sync_us_last),
        .sync_us_max = load_relaxed(&log->sync_us_max),
        .prepare_failures = load_relaxed(&log->prepare_failures),
    };
}
