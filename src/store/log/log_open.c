/* SPDX-License-Identifier: Apache-2.0 */
/* Opening a log is recovery: check first, refuse what is not ours, and only then cut the torn tail.
 * Only the newest segments are read, so that the age of a log does not matter. The reasons are in
 * docs/spec/log.md, "Recovery". */
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/log/correct.h"
#include "store/log/length.h"
#include "store/log/log_internal.h"

const struct cr_log_options cr_log_options_default = {
    .segment_bytes = CR_LOG_SEGMENT_BYTES,
    .buffer_bytes = 8 * 1024 * 1024,
    .zero_first = true,
    .io = &cr_files_system,
};
_Static_assert(CR_LOG_RECORD_BYTES_MAX + CR_SEGMENT_HEADER_BYTES + CR_RECORD_HEADER_BYTES <=
                   8 * 1024 * 1024,
               "the greatest record fits the buffer, behind a segment header");

#define KEEP_GUARD                                                                         \
    "If the log is lost, run 'creto guard keep' and start again. Only if the disk of the " \
    "guard was rolled back, run 'creto guard forget' instead"

enum {
    SECTOR_BYTES = 512,
    LAST_HOLE_RECORDS_MAX = 8,
};

struct recovery {
    struct cr_log *log;
    uint32_t files_count; /* the segments from the floor to files_count - 1 are there */
    uint32_t used_count;  /* up to the last one that has a header */
    uint64_t durable;     /* the guard knows that every record up to here was durable */
    uint64_t sequence;    /* of the next record */
    uint8_t *image;       /* of one segment */
    size_t image_bytes;   /* bytes read from the file; the rest of the image is zero */
    size_t lost_end;      /* behind the last page of the image that the disk could not read */
    bool is_trial;        /* nothing may be written or synced */
    struct cr_store_failure *failure;
};

static enum cr_err fail_file(const struct recovery *recovery, const char *what, uint32_t index)
{
    char path[512];
    const int error = errno;
    cr_log_segment_path(recovery->log, index, path, sizeof path);
    errno = error;
    return cr_store_fail_errno(recovery->failure, what, path);
}

enum cr_err cr_log_refuse(const struct cr_log *log, const char *what,
                          struct cr_store_failure *failure)
{
    return cr_store_fail(
        failure, CR_ERR_CORRUPT,
        "%s; run 'creto repair'. If that sets '%s' aside, the log is fetched from the other "
        "validators, as far as they have it",
        what, log->path);
}

static enum cr_err corrupt(const struct recovery *recovery, uint32_t index, uint32_t offset)
{
    char what[160];
    (void)snprintf(what, sizeof what,
                   "the log is damaged at byte %" PRIu32 " of its segment %" PRIu32
                   ": record %" PRIu64 ", which was durable, cannot be read",
                   offset, index, recovery->sequence);
    return cr_log_refuse(recovery->log, what, recovery->failure);
}

static enum cr_err read_floor(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const enum cr_err err = cr_log_floor_load(log);
    if (err == CR_ERR_IO) return cr_store_fail_errno(recovery->failure, "read files in", log->path);
    if (err == CR_ERR_CORRUPT)
        return cr_log_refuse(log, "the file 'floor' of the log is damaged", recovery->failure);
    if (err != CR_OK) {
        return cr_store_fail(
            recovery->failure, err, "the log '%s' %s", log->path,
            err == CR_ERR_VERSION
                ? "has a newer format; run a newer program"
                : "belongs to another genesis: put the genesis.json back that it began with; or, "
                  "if that one was a mistake, run 'creto repair --set-aside data'");
    }
    recovery->durable = cr_max(recovery->durable, log->floor.position.sequence - 1);
    return CR_OK;
}

struct count {
    struct cr_log *log;
    uint32_t floor, found, end; /* segments below `floor` are not counted */
    uint32_t least;
};

static bool count_file(void *argument, const char *name)
{
    struct count *count = argument;
    uint32_t index;
    if (fnmatch("+([0-9]).seg" CR_LOG_SUSPECT, name, FNM_EXTMATCH) == 0)
        cr_log_suspect(count->log, (uint32_t)strtoul(name, NULL, 10));
    if (!cr_segment_parse_name(name, &index)) return true;
    if (index < count->least) count->least = index;
    if (index >= count->floor) count->found++;
    if (index >= count->end) count->end = index + 1;
    return true;
}

/* Missing segments are holes. But without a floor, the first ones may have been pruned. */
static bool note_missing_files(struct cr_log *log, const struct count *count)
{
    if (count->end - count->floor - count->found > cr_min(count->found, CR_LOG_SUSPECTS_MAX))
        return false;
    for (uint32_t i = count->floor; i < count->end; i++) {
        char name[CR_SEGMENT_NAME_BYTES];
        cr_segment_name(i, name);
        if (cr_files_has(log->options.io, log->folder, name)) continue;
        if (i == 0 && !cr_files_has(log->options.io, log->folder, CR_LOG_FLOOR_NAME)) return false;
        cr_log_suspect(log, i);
    }
    return true;
}

/* Segments are numbered without gaps; anything else in the folder is not ours. */
static enum cr_err count_files(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const uint32_t floor = log->floor.position.segment;
    struct count count = {
        .log = log, .floor = floor, .end = floor > 0 ? floor + 1 : 0, .least = floor};
    if (!cr_files_list(log->options.io, log->folder, count_file, &count))
        return cr_store_fail_errno(recovery->failure, "list", log->path);
    if (count.found != count.end - floor && !note_missing_files(log, &count)) {
        char what[100];
        (void)snprintf(what, sizeof what,
                       "the log has %" PRIu32 " of its %" PRIu32 " segment files", count.found,
                       count.end - floor);
        return cr_log_refuse(log, what, recovery->failure);
    }
    recovery->files_count = count.end;
    log->first_file = count.least;
    return CR_OK;
}

/* Loads the first `count` bytes of a segment; what the file does not have is zero. */
static enum cr_err load(struct recovery *recovery, uint32_t index, size_t count)
{
    const struct cr_files *io = recovery->log->options.io;
    const int fd = cr_segment_open(io, recovery->log->folder, index, O_RDONLY);
    if (fd < 0 && errno == ENOENT) return corrupt(recovery, index, 0);
    if (fd < 0) return fail_file(recovery, "open", index);
    CR_ASSERT(recovery->image != NULL);
    /* Only the newest segments can hold what was never synced: a segment is synced before the next
     * one gets its header. */
    const bool is_settled =
        recovery->is_trial || index + 2 < recovery->files_count || cr_files_settle(io, fd);
    recovery->lost_end = 0;
    const ssize_t got =
        is_settled ? cr_segment_salvage(io, fd, recovery->image, count, 0, &recovery->lost_end)
                   : -1;
    cr_files_close(io, fd);
    if (got < 0) return fail_file(recovery, is_settled ? "read" : "sync", index);
    recovery->image_bytes = (size_t)got;
    memset(recovery->image + got, 0, count - (size_t)got);
    return CR_OK;
}

/* A page that the disk cannot read may have the newest records, unless intact ones follow it. */
static enum cr_err check_readable_from(const struct recovery *recovery, uint32_t index, size_t from)
{
    if (recovery->lost_end <= from) return CR_OK;
    errno = EIO;
    return fail_file(recovery, "read", index);
}

static enum cr_err refuse_genesis(const struct recovery *recovery, const struct cr_hash *theirs)
{
    char found[17];
    char wanted[17];
    cr_hex_encode(theirs->bytes, 8, found);
    cr_hex_encode(recovery->log->genesis_id.bytes, 8, wanted);
    return cr_store_fail(recovery->failure, CR_ERR_MISMATCH,
                         "the log '%s' belongs to genesis %s..., not to %s...: put the "
                         "genesis.json back that it began with; a new chain needs a new folder "
                         "('creto init')",
                         recovery->log->path, found, wanted);
}

static enum cr_err check_header(struct recovery *recovery, uint32_t index,
                                const struct cr_segment_header *header)
{
    const struct cr_log *log = recovery->log;
    if (!cr_hash_equal(&header->genesis_id, &log->genesis_id)) {
        return refuse_genesis(recovery, &header->genesis_id);
    }
    if (header->segment_bytes != log->options.segment_bytes) {
        return cr_store_fail(recovery->failure, CR_ERR_VERSION,
                             "the log '%s' has segments of %" PRIu32
                             " bytes, this program knows %" PRIu32,
                             log->path, header->segment_bytes, log->options.segment_bytes);
    }
    if (header->index != index || header->first_sequence == 0) {
        return corrupt(recovery, index, 0);
    }
    return CR_OK;
}

/* Finds the last segment in use: from the newest file back to the first header. That header proves
 * that all records before it were durable, for they were synced before it was written. So no older
 * segment is read. */
static enum cr_err find_last(struct recovery *recovery)
{
    const uint32_t floor = recovery->log->floor.position.segment;
    for (uint32_t i = recovery->files_count; i-- > floor;) {
        const enum cr_err err = load(recovery, i, CR_SEGMENT_HEADER_BYTES);
        if (err != CR_OK) return err;
        struct cr_segment_header header;
        switch (cr_segment_header_decode(recovery->image, &header)) {
        case CR_SEGMENT_EMPTY:
        case CR_SEGMENT_BAD: continue;
        case CR_SEGMENT_NEWER:
            return cr_store_fail(recovery->failure, CR_ERR_VERSION,
                                 "the log '%s' has format %" PRIu32
                                 ", this program knows %d; run a newer program",
                                 recovery->log->path, header.version, CR_LOG_VERSION);
        case CR_SEGMENT_VALID: break;
        }
        if (header.index < i) continue; /* a misplaced write */
        recovery->used_count = i + 1;
        recovery->sequence = header.first_sequence;
        return check_header(recovery, i, &header);
    }
    recovery->used_count = floor;
    return CR_OK;
}

/* A loss of power leaves sectors that still have their zeros. */
static bool looks_torn(const uint8_t *image, size_t from, size_t end)
{
    for (size_t count; from < end; from += count) {
        count = SECTOR_BYTES - from % SECTOR_BYTES;
        if (cr_is_zero(image + from, count)) return true;
    }
    return false;
}

/* After a restore or the loss of the guard, only a mark or the noted length tells a hole from a
 * torn tail. */
static bool has_known_hole(const struct recovery *recovery, const struct cr_log_position *at)
{
    const struct cr_log *log = recovery->log;
    if (recovery->durable >= log->floor.position.sequence) return false;
    return cr_log_is_marked(log, at->segment) || at->sequence <= cr_log_noted_length(log);
}

/* Moves *at from a damaged record to the next true one. False: there is none. */
static bool resume(const struct recovery *recovery, struct cr_log_position *at)
{
    const struct cr_hasher *hasher = &recovery->log->hasher;
    const size_t size = recovery->log->options.segment_bytes;
    struct cr_log_position next = *at;
    if (!cr_segment_resume(hasher, recovery->image, size, &next)) return false;
    const bool is_known = next.sequence <= recovery->durable || has_known_hole(recovery, &next);
    if (!is_known && cr_segment_may_end_in_one_vertex(hasher, recovery->image, size, *at))
        return false;
    *at = next;
    return true;
}

/* Behind the record that the guard knows, damage may be a torn tail. But a vertex there may also
 * have been sent. So what a loss of power does not explain is a hole: one wrong bit, or damage
 * without zeros in a record that is too long to be corrected, or before more than that. */
static bool pass_hole(struct recovery *recovery, struct cr_log_position *at)
{
    const struct cr_log *log = recovery->log;
    const size_t size = log->options.segment_bytes, room = size - at->offset;
    struct cr_log_patch patch = {.position = *at, .bytes = recovery->image + at->offset};
    struct cr_log_position next = *at;
    struct cr_record_header header;
    bool is_durable = at->sequence <= recovery->durable;
    if (!is_durable && cr_log_flip_wrong_bit(&log->hasher, &patch, room)) return true;
    if (!resume(recovery, &next)) {
        if (is_durable || room < CR_RECORD_HEADER_BYTES ||
            !cr_record_decode(patch.bytes, &header) || header.sequence != at->sequence ||
            header.bytes > room - CR_RECORD_HEADER_BYTES)
            return false;
        next.sequence++;
        next.offset += CR_RECORD_HEADER_BYTES + header.bytes;
    } else if (has_known_hole(recovery, at)) {
        is_durable = true;
    }
    if (!is_durable && looks_torn(recovery->image, at->offset, next.offset)) return false;
    cr_segment_pass(&log->hasher, recovery->image, size, &next);
    const bool is_short = next.offset - at->offset <= CR_LOG_CORRECT_BYTES_MAX;
    if (!is_durable && is_short && !log->options.is_last_copy) return false;
    *at = next;
    return true;
}

/* Finds the end of the records in the image. It passes holes, but stops at a torn tail. */
static struct cr_log_position find_end(struct recovery *recovery, struct cr_log_position at)
{
    struct cr_log *log = recovery->log;
    for (;;) {
        cr_segment_pass(&log->hasher, recovery->image, log->options.segment_bytes, &at);
        if (!pass_hole(recovery, &at)) return at;
        cr_log_suspect(log, at.segment);
    }
}

/* The log ends in the image, at this position. */
static void set_end(struct recovery *recovery, struct cr_log_position end)
{
    struct cr_log *log = recovery->log;
    const uint32_t kept = end.offset % CR_LOG_PAGE_BYTES;
    recovery->used_count = end.segment + 1;
    recovery->sequence = end.sequence;
    log->index = end.segment;
    log->offset = end.offset;
    log->bytes = (uint64_t)log->index * log->options.segment_bytes + end.offset;
    memcpy(log->pages, recovery->image + end.offset - kept, kept);
    if (cr_segment_find_salt(&log->hasher, recovery->image, log->options.segment_bytes,
                             &log->segment_salt)) {
        log->salt = log->segment_salt;
    }
}

/* The segment after the last header is in use if that header was lost, and not just torn. */
static enum cr_err scan_without_header(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const size_t size = log->options.segment_bytes;
    struct cr_log_position at = {recovery->sequence, recovery->used_count, CR_SEGMENT_HEADER_BYTES};
    if (at.segment == recovery->files_count) return CR_OK;
    enum cr_err err = load(recovery, at.segment, CR_SEGMENT_HEADER_BYTES);
    if (err != CR_OK) return err;
    if (at.sequence > recovery->durable && cr_is_zero(recovery->image, CR_SEGMENT_HEADER_BYTES) &&
        !has_known_hole(recovery, &at))
        return CR_OK;
    err = load(recovery, at.segment, size);
    if (err != CR_OK || !resume(recovery, &at)) return err;
    cr_log_suspect(log, at.segment);
    set_end(recovery, find_end(recovery, at));
    return check_readable_from(recovery, log->index, log->offset);
}

/* If the last durable records are damaged, nothing tells where they end. Then their hole takes the
 * rest of the segment. A log that simply ends too early is an old copy, and has no hole. */
static enum cr_err end_with_hole(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const uint32_t size = log->options.segment_bytes;
    const enum cr_err err = load(recovery, log->index, size);
    if (err != CR_OK) return err;
    const bool ends_early = recovery->durable - recovery->sequence >= LAST_HOLE_RECORDS_MAX ||
                            recovery->image_bytes < size ||
                            cr_is_zero(recovery->image + log->offset, size - log->offset);
    if (ends_early && !log->options.is_last_copy) return corrupt(recovery, log->index, log->offset);
    cr_log_suspect(log, log->index);
    set_end(recovery, (struct cr_log_position){recovery->durable + 1, log->index, size});
    return CR_OK;
}

/* Finds the end of the log. */
static enum cr_err scan_last(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const uint32_t floor = log->floor.position.segment;
    enum cr_err err = CR_OK;
    if (recovery->used_count > floor) {
        const struct cr_log_position first = {recovery->sequence, recovery->used_count - 1,
                                              CR_SEGMENT_HEADER_BYTES};
        err = load(recovery, first.segment, log->options.segment_bytes);
        if (err != CR_OK) return err;
        set_end(recovery, find_end(recovery, first));
        err = check_readable_from(recovery, log->index, log->offset);
    }
    if (err == CR_OK) err = scan_without_header(recovery);
    if (err != CR_OK) return err;
    if (floor > 0 && recovery->used_count == floor) return corrupt(recovery, floor, 0);
    if (recovery->sequence - 1 >= recovery->durable) return CR_OK;
    if (recovery->used_count > 0) return end_with_hole(recovery);
    return cr_store_fail(recovery->failure, CR_ERR_CORRUPT,
                         "the log '%s' is empty, but the guard knows %" PRIu64
                         " durable records: is another folder configured? " KEEP_GUARD,
                         log->path, recovery->durable);
}

/* Files past the end are empty, or hold the remains of an unsynced write after a power loss. A
 * header is never torn, so a bad header followed by records means later damage. */
static enum cr_err check_unused(struct recovery *recovery)
{
    const size_t count = recovery->log->options.segment_bytes;
    for (uint32_t i = recovery->used_count; i < recovery->files_count; i++) {
        enum cr_err err = load(recovery, i, count);
        if (err == CR_OK) err = check_readable_from(recovery, i, 0);
        if (err != CR_OK) return err;
        const bool has_header = !cr_is_zero(recovery->image, CR_SEGMENT_HEADER_BYTES);
        const bool has_records =
            !cr_is_zero(recovery->image + CR_SEGMENT_HEADER_BYTES, count - CR_SEGMENT_HEADER_BYTES);
        if (has_header && has_records) return corrupt(recovery, i, 0);
    }
    return CR_OK;
}

/* Overwrites everything from `from` on with zeros, durably: an old record behind the end must never
 * look like the continuation of what will be written before it. */
static enum cr_err cut(struct recovery *recovery, uint32_t index, uint32_t from)
{
    const uint32_t segment_bytes = recovery->log->options.segment_bytes;
    const struct cr_files *io = recovery->log->options.io;
    enum cr_err err = load(recovery, index, segment_bytes);
    if (err != CR_OK) return err;
    size_t end = segment_bytes;
    while (end > from && recovery->image[end - 1] == 0)
        end--;
    const size_t torn = end - from;
    if (torn == 0 && recovery->image_bytes == segment_bytes) return CR_OK;

    const int fd = cr_segment_open(io, recovery->log->folder, index, O_RDWR);
    if (fd < 0) return fail_file(recovery, "open", index);
    memset(recovery->image, 0, torn);
    if (!cr_files_write(io, fd, recovery->image, torn, from) ||
        !cr_files_allocate(io, fd, segment_bytes) || !cr_files_sync(io, fd)) {
        err = fail_file(recovery, "cut the torn tail of", index);
    }
    cr_files_close(io, fd);
    recovery->log->torn_bytes_cut += torn;
    return err;
}

/* Segment 0 gets its header at once: even an empty log belongs to one genesis. */
static enum cr_err start_empty(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const struct cr_files *io = log->options.io;
    const int fd = cr_segment_create(io, log->folder, 0, log->options.segment_bytes);
    if (fd < 0) return fail_file(recovery, "create", 0);
    struct cr_log_spare first = {.fd = fd};
    while (log->options.zero_first && cr_log_zero_slice(log, &first))
        ;
    cr_log_buffer_header(log, 0);
    const bool done =
        cr_files_write(io, fd, log->buffer, log->buffer_count, 0) && cr_files_sync(io, fd);
    const enum cr_err err = done ? CR_OK : fail_file(recovery, "write", 0);
    cr_files_close(io, fd);
    log->offset = log->buffer_count;
    log->bytes = log->buffer_count;
    log->buffer_count = 0;
    return err;
}

static enum cr_err repair(struct recovery *recovery)
{
    for (uint32_t i = recovery->used_count; i < recovery->files_count; i++) {
        const enum cr_err err = cut(recovery, i, 0);
        if (err != CR_OK) return err;
    }
    if (recovery->used_count == 0) return start_empty(recovery);
    return cut(recovery, recovery->log->index, recovery->log->offset);
}

/* Takes over the end of the log for appending. */
static enum cr_err take_over(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    const struct cr_files *io = log->options.io;
    log->fd = cr_segment_open(io, log->folder, log->index, O_RDWR);
    if (log->fd < 0) return fail_file(recovery, "open", log->index);
    log->buffer =
        log->pages +
        log->offset % CR_LOG_PAGE_BYTES; /* scan_last or start_empty has put the bytes before it */
    if (recovery->files_count > log->index + 1) {
        log->spare.fd = cr_segment_open(io, log->folder, log->index + 1, O_RDWR);
        if (log->spare.fd < 0) return fail_file(recovery, "open", log->index + 1);
        log->spare.zeroed = log->options.segment_bytes; /* skip zeroing */
    }
    return CR_OK;
}

/* Changes nothing. */
static enum cr_err examine(struct recovery *recovery)
{
    enum cr_err err = read_floor(recovery);
    if (err == CR_OK) err = count_files(recovery);
    if (err == CR_OK) err = find_last(recovery);
    if (err == CR_OK) err = scan_last(recovery);
    return err == CR_OK ? check_unused(recovery) : err;
}

static enum cr_err recover(struct recovery *recovery)
{
    struct cr_log *log = recovery->log;
    enum cr_err err = examine(recovery);
    if (err != CR_OK) return err;
    log->segments = log->index + 1;
    log->sequence_next = recovery->sequence;
    log->written = log->durable = recovery->sequence - 1; /* cr_files_settle has synced the rest */
    err = repair(recovery);
    if (err == CR_OK) err = take_over(recovery);
    if (err != CR_OK) return err;
    cr_log_delete_pruned(log);
    const struct cr_log_floor floor = log->floor;
    if (log->was_floor_corrected) return cr_log_prune(log, &floor, recovery->failure);
    if (log->is_floor_single)
        (void)!cr_log_prune(log, &floor, recovery->failure); /* or next time */
    return CR_OK;
}

static struct cr_log *new_log(const char *path, const struct cr_hash *genesis_id,
                              const struct cr_log_options *options)
{
    struct cr_log *log = calloc(1, sizeof *log);
    if (log == NULL) return NULL;
    log->options = *options;
    log->genesis_id = *genesis_id;
    log->hasher = cr_record_hasher(genesis_id);
    log->folder = log->fd = log->spare.fd = -1;
    log->sequence_next = 1;
    cr_segment_files_init(&log->files, options->io, -1);
    pthread_mutex_init(&log->floor_lock, NULL);
    pthread_mutex_init(&log->floor_file_lock, NULL);
    pthread_mutex_init(&log->suspects_lock, NULL);
    log->path = strdup(path);
    const size_t pages = options->buffer_bytes / CR_LOG_PAGE_BYTES + 3;
    log->buffer = log->pages = aligned_alloc(CR_LOG_PAGE_BYTES, pages * CR_LOG_PAGE_BYTES);
    if (log->path != NULL && log->buffer != NULL) return log;
    cr_log_close(log);
    return NULL;
}

enum cr_err cr_log_open_with(const char *path, const struct cr_hash *genesis_id,
                             uint64_t durable_sequence, const struct cr_log_options *options,
                             struct cr_log **out, struct cr_store_failure *failure)
{
    CR_ASSERT(options->buffer_bytes > CR_SEGMENT_HEADER_BYTES + CR_RECORD_HEADER_BYTES);
    CR_ASSERT(options->segment_bytes > CR_SEGMENT_HEADER_BYTES + CR_RECORD_HEADER_BYTES);
    struct cr_log *log = new_log(path, genesis_id, options);
    struct recovery recovery = {
        .log = log,
        .durable = durable_sequence,
        .sequence = 1,
        .image = malloc(options->segment_bytes),
        .failure = failure,
    };
    enum cr_err err = CR_OK;
    if (log == NULL || recovery.image == NULL) {
        errno = ENOMEM;
        err = cr_store_fail_errno(failure, "get memory for", path);
    }
    if (err == CR_OK && durable_sequence > 0 && !cr_files_has(options->io, CR_NO_FOLDER, path)) {
        err = cr_store_fail(failure, CR_ERR_NOT_FOUND,
                            "there is no log '%s', but the guard knows %" PRIu64
                            " durable records: is its disk mounted? " KEEP_GUARD,
                            path, durable_sequence);
    }
    if (err == CR_OK) err = cr_files_open_folder(options->io, path, &log->folder, failure);
    if (err == CR_OK) {
        log->files.folder = log->folder;
        err = recover(&recovery);
    }
    free(recovery.image);
    if (err != CR_OK) {
        cr_log_close(log);
        return err;
    }
    *out = log;
    return CR_OK;
}

enum cr_err cr_log_open(const char *path, const struct cr_hash *genesis_id,
                        uint64_t durable_sequence, struct cr_log **out,
                        struct cr_store_failure *failure)
{
    return cr_log_open_with(path, genesis_id, durable_sequence, &cr_log_options_default, out,
                            failure);
}

enum cr_err cr_log_try_open_with(const char *path, const struct cr_hash *genesis_id,
                                 uint64_t durable_sequence, const struct cr_log_options *options,
                                 struct cr_store_failure *failure)
{
    struct cr_log *log = new_log(path, genesis_id, options);
    struct recovery recovery = {.log = log,
                                .durable = durable_sequence,
                                .sequence = 1,
                                .image = malloc(options->segment_bytes),
                                .is_trial = true,
                                .failure = failure};
    enum cr_err err = cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    if (log != NULL && recovery.image != NULL) {
        log->folder = cr_files_open(options->io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
        err = log->folder >= 0 ? examine(&recovery) : cr_store_fail_errno(failure, "open", path);
    }
    free(recovery.image);
    cr_log_close(log);
    return err;
}

enum cr_err cr_log_try_open(const struct cr_files *io, const char *path,
                            const struct cr_hash *genesis_id, uint64_t durable_sequence,
                            struct cr_store_failure *failure)
{
    struct cr_log_options options = cr_log_options_default;
    options.io = io;
    return cr_log_try_open_with(path, genesis_id, durable_sequence, &options, failure);
}

enum cr_err cr_log_open_to_read(const struct cr_files *io, const char *path,
                                const struct cr_hash *genesis_id, struct cr_log **out,
                                struct cr_store_failure *failure)
{
    struct cr_log_options options = cr_log_options_default;
    options.io = io;
    struct cr_log *log = new_log(path, genesis_id, &options);
    if (log == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    log->folder = log->files.folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (log->folder < 0) {
        const enum cr_err err = cr_store_fail_errno(failure, "open", path);
        cr_log_close(log);
        return err;
    }
    if (cr_log_floor_load(log) != CR_OK) log->floor = (struct cr_log_floor){0};
    log->written = UINT64_MAX; /* each read checks its record */
    *out = log;
    return CR_OK;
}

void cr_log_mark_holes(const char *path, const struct cr_hash *genesis_id)
{
    cr_log_mark_holes_on(&cr_files_system, path, genesis_id);
}

void cr_log_mark_holes_on(const struct cr_files *io, const char *path,
                          const struct cr_hash *genesis_id)
{
    struct cr_log_options options = cr_log_options_default;
    options.io = io;
    struct cr_log *log = new_log(path, genesis_id, &options);
    struct cr_store_failure ignored;
    if (log == NULL) return;
    struct recovery recovery = {.log = log,
                                .durable = UINT64_MAX,
                                .sequence = 1,
                                .image = malloc(options.segment_bytes),
                                .is_trial = true,
                                .failure = &ignored};
    log->folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (log->folder >= 0 && recovery.image != NULL) (void)examine(&recovery);
    if (log->offset > 0) cr_log_note_length(log, recovery.sequence - 1); /* its end was found */
    for (uint32_t i = 0; i < log->suspects_count; i++) {
        cr_log_mark(log, log->suspects[i]);
        if (!cr_files_sync_folder(io, log->folder)) break;
    }
    free(recovery.image);
    cr_log_close(log);
}

enum cr_err cr_log_open_remains(const struct cr_files *io, const char *path,
                                const struct cr_hash *genesis_id, uint64_t durable_sequence,
                                struct cr_log **out, struct cr_store_failure *failure)
{
    struct cr_log_options options = cr_log_options_default;
    options.io = io;
    options.is_last_copy = true;
    return cr_log_open_with(path, genesis_id, durable_sequence, &options, out, failure);
}
