/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/batch_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/state/aside.h"

enum {
    FILES_MAX = 1 << 16, /* 4 TiB */
    NAME_BYTES = 16,     /* "00000007.dat" and up to 10 digits */
    PART_BYTES_MIN = 64 * 1024,
    PUSH_BYTES = 8 * 1024 * 1024,
    BLOCKS = 64, /* of a file; each is filled with zeros before it is used */
};

/* What an execution adds to one file: one batch. */
struct part {
    uint32_t file, offset;
    uint8_t *bytes;
    size_t count, max;
};

struct cr_batch_files {
    const struct cr_files *io;
    int folder; /* borrowed */
    uint32_t file_bytes;
    char *path;
    struct cr_hash genesis_id;
    struct cr_batch_chain chain; /* up to `end` */
    struct cr_batch_point end;   /* behind the last execution */
    uint32_t first, count;       /* files that exist */
    struct part *parts;          /* of the execution under way */
    uint32_t parts_count, parts_max;
    /* What that execution has flushed. The other two are valid if it has any bytes. */
    uint64_t flushed_bytes;
    struct cr_batch_chain flushed_chain;
    struct cr_batch_point flushed_end;
    _Atomic int fds[FILES_MAX]; /* fd + 1 by number; 0: not open */
};

/* ---- names ---- */

static void name_of(uint32_t number, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%08" PRIu32 ".dat", number);
}

static bool parse_name(const char *name, uint32_t *number)
{
    char expected[NAME_BYTES];
    const unsigned long value = strtoul(name, NULL, 10);
    if (value >= 1u << 30) return false;
    name_of((uint32_t)value, expected);
    *number = (uint32_t)value;
    return strcmp(name, expected) == 0;
}

static enum cr_err fail_at(const struct cr_batch_files *files, uint32_t number, const char *what,
                           struct cr_store_failure *failure)
{
    const int error = errno;
    char name[NAME_BYTES];
    char path[4096];
    name_of(number, name);
    (void)snprintf(path, sizeof path, "%s/%s", files->path, name); /* truncation is harmless */
    errno = error;
    return cr_store_fail_errno(failure, what, path);
}

/* ---- open files ---- */

static int fd_of(const struct cr_batch_files *files, uint32_t number)
{
    return atomic_load_explicit(&files->fds[number % FILES_MAX], memory_order_acquire) - 1;
}

static void set_fd(struct cr_batch_files *files, uint32_t number, int fd)
{
    atomic_store_explicit(&files->fds[number % FILES_MAX], fd + 1, memory_order_release);
}

static enum cr_err open_file(struct cr_batch_files *files, uint32_t number,
                             struct cr_store_failure *failure)
{
    char name[NAME_BYTES];
    uint8_t header[CR_BATCH_FILE_HEADER_BYTES] = {0};
    name_of(number, name);
    const int mode = files->file_bytes == CR_BATCH_FILES_READ_ONLY ? O_RDONLY : O_RDWR;
    const int fd = cr_files_open(files->io, files->folder, name, mode);
    if (fd < 0 && errno == ENOENT) return CR_OK; /* removed before an older one */
    if (fd < 0) return fail_at(files, number, "open", failure);
    set_fd(files, number, fd);
    if (cr_files_read(files->io, fd, header, sizeof header, 0) < 0)
        return cr_files_is_obstacle(errno) ? fail_at(files, number, "read", failure) : CR_OK;
    switch (cr_batch_file_read(&files->genesis_id, number, header)) {
    case CR_BATCH_FILE_VALID:
    case CR_BATCH_FILE_BAD: return CR_OK; /* a replay ends there */
    case CR_BATCH_FILE_NEWER:
        return cr_store_fail(failure, CR_ERR_VERSION,
                             "the state in '%s' was written by a newer program; run that one",
                             files->path);
    case CR_BATCH_FILE_OTHER:
        return cr_store_fail(
            failure, CR_ERR_MISMATCH,
            "the state in '%s' belongs to another genesis; run 'creto repair --set-aside state'",
            files->path);
    }
    CR_UNREACHABLE();
}

struct range {
    uint32_t least, most;
};

static bool widen(void *argument, const char *name)
{
    struct range *range = argument;
    uint32_t number;
    if (!parse_name(name, &number)) return true;
    if (number < range->least) range->least = number;
    if (number > range->most) range->most = number;
    return true;
}

/* Finds the lowest and highest file number. */
static enum cr_err find_files(struct cr_batch_files *files, struct cr_store_failure *failure)
{
    struct range range = {.least = UINT32_MAX};
    if (!cr_files_list(files->io, files->folder, widen, &range))
        return cr_store_fail_errno(failure, "list", files->path);
    const bool found = range.least != UINT32_MAX;
    files->first = found ? range.least : 1;
    files->count = found ? range.most - range.least + 1 : 0;
    if (files->count <= FILES_MAX) return CR_OK;
    return cr_store_fail(failure, CR_ERR_CORRUPT, "'%s': file numbers are too far apart",
                         files->path);
}

enum cr_err cr_batch_files_open(const struct cr_files *io, int folder, const char *path,
                                const struct cr_hash *genesis_id, uint32_t file_bytes,
                                struct cr_batch_files **out, struct cr_store_failure *failure)
{
    struct cr_batch_files *files = calloc(1, sizeof *files);
    if (files != NULL) files->path = strdup(path);
    if (files == NULL || files->path == NULL) {
        free(files);
        return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    }
    files->io = io;
    files->folder = folder;
    files->file_bytes = file_bytes;
    files->genesis_id = *genesis_id;
    files->chain = cr_batch_chain_begin(genesis_id);
    enum cr_err err = find_files(files, failure);
    for (uint32_t i = 0; err == CR_OK && i < files->count; i++)
        err = open_file(files, files->first + i, failure);
    files->end =
        (struct cr_batch_point){.file = files->first, .offset = CR_BATCH_FILE_HEADER_BYTES};
    if (err == CR_OK)
        *out = files;
    else
        cr_batch_files_close(files);
    return err;
}

void cr_batch_files_close(struct cr_batch_files *files)
{
    if (files == NULL) return;
    for (uint32_t i = 0; i < files->count; i++) {
        const int fd = fd_of(files, files->first + i);
        if (fd >= 0) cr_files_close(files->io, fd);
    }
    cr_batch_files_cancel(files);
    for (uint32_t i = 0; i < files->parts_max; i++)
        free(files->parts[i].bytes);
    free(files->parts);
    free(files->path);
    free(files);
}

/* ---- adding ---- */

static const struct cr_batch_point *written_end(const struct cr_batch_files *files)
{
    return files->flushed_bytes > 0 ? &files->flushed_end : &files->end;
}

static struct part *new_part(struct cr_batch_files *files, uint32_t file, uint32_t offset)
{
    if (files->parts == NULL || files->parts_count == files->parts_max) {
        struct part *parts = realloc(files->parts, (files->parts_max + 1) * sizeof *parts);
        if (parts == NULL) return NULL;
        files->parts = parts;
        files->parts[files->parts_max++] = (struct part){0};
    }
    struct part *part = &files->parts[files->parts_count];
    part->file = file;
    part->offset = offset;
    part->count = CR_BATCH_HEADER_BYTES;
    files->parts_count++;
    return part;
}

/* Whether a record at this offset still fits into a file. */
static bool has_room(const struct cr_batch_files *files, uint64_t offset, uint32_t bytes)
{
    return offset + bytes <= files->file_bytes;
}

static struct part *part_for(struct cr_batch_files *files, uint32_t bytes)
{
    const struct cr_batch_point *end = written_end(files);
    struct part *part = files->parts_count > 0 ? &files->parts[files->parts_count - 1] : NULL;
    if (part == NULL && has_room(files, end->offset + CR_BATCH_HEADER_BYTES, bytes))
        part = new_part(files, end->file, end->offset);
    else if (part == NULL || !has_room(files, part->offset + part->count, bytes))
        part = new_part(files, (part == NULL ? end->file : part->file) + 1,
                        CR_BATCH_FILE_HEADER_BYTES);
    if (part == NULL || part->count + bytes <= part->max) return part;
    size_t max = part->max == 0 ? PART_BYTES_MIN : 2 * part->max;
    while (max < part->count + bytes)
        max *= 2;
    uint8_t *grown = realloc(part->bytes, max);
    if (grown == NULL) return NULL;
    part->bytes = grown;
    part->max = max;
    return part;
}

uint64_t cr_batch_files_reserve(struct cr_batch_files *files, const struct cr_batch_record *record)
{
    const uint32_t bytes = cr_batch_record_bytes(record->key_bytes, record->value_bytes);
    CR_ASSERT(bytes < CR_BATCH_RECORD_BYTES_MAX);
    struct part *part = part_for(files, bytes);
    if (part == NULL) return 0;
    const uint64_t place = cr_place(part->file, part->offset + (uint32_t)part->count, bytes);
    part->count += bytes;
    return place;
}

static uint8_t *find_added(const struct cr_batch_files *files, uint64_t place)
{
    for (uint32_t i = files->parts_count; i > 0; i--) {
        const struct part *part = &files->parts[i - 1];
        if (part->file == cr_place_file(place))
            return part->bytes + (cr_place_offset(place) - part->offset);
    }
    CR_UNREACHABLE();
}

void cr_batch_files_fill(const struct cr_batch_files *files, uint64_t place,
                         const struct cr_batch_record *record)
{
    cr_batch_record_write(record, find_added(files, place));
}

uint64_t cr_batch_files_add(struct cr_batch_files *files, const struct cr_batch_record *record)
{
    const uint64_t place = cr_batch_files_reserve(files, record);
    if (place != 0) cr_batch_files_fill(files, place, record);
    return place;
}

uint64_t cr_batch_files_added_bytes(const struct cr_batch_files *files)
{
    uint64_t bytes = files->flushed_bytes;
    for (uint32_t i = 0; i < files->parts_count; i++)
        bytes += files->parts[i].count;
    return bytes;
}

bool cr_batch_files_has(const struct cr_batch_files *files, uint32_t number)
{
    return fd_of(files, number) >= 0;
}

bool cr_batch_files_is_added(const struct cr_batch_files *files, uint64_t place)
{
    const struct cr_batch_point *end = written_end(files);
    return files->parts_count > 0 && place >= cr_place(end->file, end->offset, 0);
}

struct cr_batch_record cr_batch_files_added(const struct cr_batch_files *files, uint64_t place)
{
    struct cr_batch_record record;
    CR_ASSERT(cr_batch_record_read(find_added(files, place), cr_place_bytes(place), &record) > 0);
    return record;
}

void cr_batch_files_cancel(struct cr_batch_files *files)
{
    files->parts_count = 0;
    files->flushed_bytes = 0;
}

/* ---- writing ---- */

/* Starts a file, which may be left over from a discarded execution. */
static enum cr_err begin_file(struct cr_batch_files *files, uint32_t number,
                              struct cr_store_failure *failure)
{
    char name[NAME_BYTES];
    uint8_t header[CR_BATCH_FILE_HEADER_BYTES];
    name_of(number, name);
    int fd = number < files->first + files->count ? fd_of(files, number) : -1;
    if (fd < 0) {
        fd = cr_files_open(files->io, files->folder, name, O_RDWR | O_CREAT | O_TRUNC);
        if (fd < 0) return fail_at(files, number, "create", failure);
        set_fd(files, number, fd);
        if (number == files->first + files->count) files->count++;
    }
    cr_batch_file_write(&files->genesis_id, number, header);
    if (cr_files_write(files->io, fd, header, sizeof header, 0)) return CR_OK;
    return fail_at(files, number, "write", failure);
}

enum { LARGE_PART_BYTES = 256 * 1024 };

/* Writes the whole block in which this part ends, unless an earlier part has. The page cache then
 * holds it as one large page, not as many small ones, which saves a third of each read. A large
 * part gets large pages by itself. At a small load, such a page would be dirty again and again. */
static bool begin_block(const struct cr_batch_files *files, const struct part *part)
{
    /* Not const, or the program's file would contain it. */
    static uint8_t zeros[CR_BATCH_FILE_BYTES / BLOCKS];
    const uint32_t bytes = files->file_bytes / BLOCKS;
    const uint64_t at = (part->offset + part->count - 1) / bytes * bytes;
    const bool is_small = part->count < bytes / 256;
    return at < part->offset || is_small || part->count >= LARGE_PART_BYTES ||
           cr_files_write(files->io, fd_of(files, part->file), zeros, bytes, at);
}

/* Hands a piece of a file to the disk when the end has left it. If a save had to write them all,
 * the syncs of the log would wait behind it. */
static void push_piece(const struct cr_batch_files *files, const struct cr_batch_point *before,
                       const struct cr_batch_point *end)
{
    const uint32_t from = before->offset / PUSH_BYTES * PUSH_BYTES;
    const uint32_t to =
        end->file == before->file ? end->offset / PUSH_BYTES * PUSH_BYTES : before->offset;
    if (to > from) files->io->push(files->io->context, fd_of(files, before->file), from, to - from);
}

static enum cr_err write_parts(struct cr_batch_files *files, uint64_t commit, bool is_end,
                               struct cr_store_failure *failure)
{
    struct cr_batch_chain chain = files->flushed_bytes > 0 ? files->flushed_chain : files->chain;
    struct cr_batch_point end = *written_end(files);
    for (uint32_t i = 0; i < files->parts_count; i++) {
        const struct part *part = &files->parts[i];
        if (part->offset == CR_BATCH_FILE_HEADER_BYTES) {
            const enum cr_err err = begin_file(files, part->file, failure);
            if (err != CR_OK) return err;
        }
        const struct cr_batch_header header = {.bytes = (uint32_t)part->count,
                                               .last = is_end && i + 1 == files->parts_count,
                                               .commit = commit};
        cr_batch_seal(&chain, &header, part->bytes);
        const int fd = fd_of(files, part->file);
        if (!begin_block(files, part) ||
            !cr_files_write(files->io, fd, part->bytes, part->count, part->offset))
            return fail_at(files, part->file, "write", failure);
        const struct cr_batch_point before = end;
        end.file = part->file;
        end.offset = part->offset + (uint32_t)part->count;
        push_piece(files, &before, &end);
    }
    memcpy(end.check, chain.newest, sizeof end.check);
    files->flushed_chain = chain;
    files->flushed_end = end;
    files->flushed_bytes = cr_batch_files_added_bytes(files);
    files->parts_count = 0;
    return CR_OK;
}

enum cr_err cr_batch_files_flush(struct cr_batch_files *files, uint64_t commit,
                                 struct cr_store_failure *failure)
{
    return write_parts(files, commit, false, failure);
}

enum cr_err cr_batch_files_write(struct cr_batch_files *files, uint64_t commit,
                                 struct cr_store_failure *failure)
{
    CR_ASSERT(files->parts_count > 0);
    const enum cr_err err = write_parts(files, commit, true, failure);
    if (err != CR_OK) return err;
    files->chain = files->flushed_chain;
    files->end = files->flushed_end;
    files->flushed_bytes = 0;
    return CR_OK;
}

struct cr_batch_point cr_batch_files_point(const struct cr_batch_files *files)
{
    return files->end;
}

uint32_t cr_batch_files_first(const struct cr_batch_files *files)
{
    return files->first;
}

enum cr_err cr_batch_files_sync(struct cr_batch_files *files, uint32_t from,
                                const struct cr_batch_point *to, struct cr_store_failure *failure)
{
    for (uint32_t number = from; number <= to->file; number++) {
        const int fd = fd_of(files, number);
        if (fd >= 0 && !cr_files_sync(files->io, fd))
            return fail_at(files, number, "sync", failure);
    }
    if (cr_files_sync_folder(files->io, files->folder)) return CR_OK;
    return cr_store_fail_errno(failure, "sync the folder", files->path);
}

void cr_batch_files_remove(struct cr_batch_files *files, uint32_t number)
{
    char name[NAME_BYTES];
    const int fd = fd_of(files, number);
    CR_ASSERT(number >= files->first && number < files->end.file);
    name_of(number, name);
    (void)cr_files_remove(files->io, files->folder,
                          name); /* if it stays, a later start removes it */
    if (fd >= 0) cr_files_close(files->io, fd);
    set_fd(files, number, -1);
    while (files->first < files->end.file && fd_of(files, files->first) < 0) {
        files->first++;
        files->count--;
    }
}

/* ---- reading ---- */

enum cr_err cr_batch_files_read(struct cr_batch_files *files, uint64_t place,
                                uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX],
                                struct cr_batch_record *out)
{
    const int fd = fd_of(files, cr_place_file(place));
    const uint32_t bytes = cr_place_bytes(place);
    if (fd < 0) return CR_ERR_CORRUPT; /* the file is missing */
    const ssize_t got = cr_files_read(files->io, fd, buffer, bytes, cr_place_offset(place));
    if (got < 0) return cr_files_is_obstacle(errno) ? CR_ERR_UNAVAILABLE : CR_ERR_IO;
    const bool whole = cr_batch_record_read(buffer, (size_t)got, out) == bytes;
    return whole ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_batch_files_try_read(struct cr_batch_files *files, uint64_t place,
                                    uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX],
                                    struct cr_batch_record *out)
{
    const struct cr_files *io = files->io;
    const int fd = fd_of(files, cr_place_file(place));
    const uint32_t bytes = cr_place_bytes(place);
    if (fd < 0) return CR_ERR_CORRUPT;
    const ssize_t got = io->try_read(io->context, fd, buffer, bytes, cr_place_offset(place));
    if (got < 0 && !cr_files_is_obstacle(errno)) return CR_ERR_IO;
    if (got != (ssize_t)bytes) return CR_ERR_BUSY;
    return cr_batch_record_read(buffer, bytes, out) == bytes ? CR_OK : CR_ERR_CORRUPT;
}

/* O_DIRECT belongs to the open file, so the one that all readers share cannot be used. */
enum cr_err cr_place_read_disk(const struct cr_files *io, int folder, const char *name,
                               uint64_t place, void *buffer)
{
    enum { PAGE = CR_FILES_DIRECT_BYTES };
    _Alignas(PAGE) uint8_t pages[CR_BATCH_RECORD_BYTES_MAX + PAGE];
    const uint32_t skipped = cr_place_offset(place) % PAGE, end = skipped + cr_place_bytes(place);
    const uint32_t count = (end + PAGE - 1) / PAGE * PAGE;
    const int fd = cr_files_open(io, folder, name, O_RDONLY);
    if (fd < 0) return cr_files_is_obstacle(errno) ? CR_ERR_UNAVAILABLE : CR_ERR_NOT_FOUND;
    io->direct(io->context, fd, true);
    const ssize_t got = io->read(io->context, fd, pages, count, cr_place_offset(place) - skipped);
    cr_files_close(io, fd);
    if (got < 0 && cr_files_is_obstacle(errno)) return CR_ERR_UNAVAILABLE;
    if (got < (ssize_t)end) return CR_ERR_CORRUPT;
    memcpy(buffer, pages + skipped, cr_place_bytes(place));
    return CR_OK;
}

enum cr_err cr_batch_files_read_disk(struct cr_batch_files *files, uint64_t place,
                                     uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX])
{
    char name[NAME_BYTES];
    name_of(cr_place_file(place), name);
    return cr_place_read_disk(files->io, files->folder, name, place, buffer);
}

bool cr_batch_files_rewrite(struct cr_batch_files *files, uint64_t place, const uint8_t *record)
{
    const int fd = fd_of(files, cr_place_file(place));
    return cr_files_write(files->io, fd, record, cr_place_bytes(place), cr_place_offset(place)) &&
           cr_files_sync(files->io, fd);
}

/* ---- replay ---- */

struct walk {
    struct cr_batch_files *files;
    struct cr_batch_chain chain;
    uint32_t file, offset;
    uint8_t *bytes; /* of the batch that was read last */
    size_t max;
    struct cr_batch_header header;
    int obstacle; /* an errno: it is not known whether more batches follow */
};

static bool read_bytes(struct walk *walk, int fd, uint8_t *out, uint32_t count, uint32_t offset)
{
    const enum cr_err err = cr_files_read_all(walk->files->io, fd, out, count, offset);
    if (err == CR_ERR_UNAVAILABLE) walk->obstacle = errno;
    return err == CR_OK;
}

/* The batch at this offset, if it continues the chain. */
static bool read_batch_at(struct walk *walk, uint32_t file, uint32_t offset)
{
    const struct cr_batch_files *files = walk->files;
    uint8_t head[CR_BATCH_HEADER_BYTES];
    const int fd = file < files->first + files->count ? fd_of(files, file) : -1;
    if (fd < 0 || !read_bytes(walk, fd, head, sizeof head, offset)) return false;
    const uint32_t bytes = (uint32_t)cr_load_le(head + CR_BATCH_CHECK_BYTES, 4);
    if (bytes < sizeof head || bytes > CR_BATCH_FILE_BYTES - offset) return false;
    if (bytes > walk->max) {
        uint8_t *grown = realloc(walk->bytes, bytes);
        if (grown == NULL) {
            walk->obstacle = ENOMEM;
            return false;
        }
        walk->bytes = grown;
        walk->max = bytes;
    }
    if (!read_bytes(walk, fd, walk->bytes, bytes, offset)) return false;
    if (!cr_batch_open(&walk->chain, walk->bytes, bytes, &walk->header)) return false;
    walk->file = file;
    walk->offset = offset;
    return true;
}

/* The next batch follows this one, or is at the beginning of the next file. */
static bool read_next_batch(struct walk *walk, uint32_t file, uint32_t offset)
{
    return read_batch_at(walk, file, offset) ||
           read_batch_at(walk, file + 1, CR_BATCH_FILE_HEADER_BYTES);
}

static bool give_records(const struct walk *walk, cr_batch_each *each, void *context)
{
    size_t at = CR_BATCH_HEADER_BYTES;
    while (at < walk->header.bytes) {
        struct cr_batch_record record;
        const uint32_t bytes =
            cr_batch_record_read(walk->bytes + at, walk->header.bytes - at, &record);
        if (bytes == 0) return false;
        const uint64_t place = cr_place(walk->file, walk->offset + (uint32_t)at, bytes);
        if (!each(context, place, &record)) return false;
        at += bytes;
    }
    return true;
}

static void set_point(struct walk *walk, const struct cr_batch_point *point)
{
    walk->file = point->file;
    walk->offset = point->offset;
    memcpy(walk->chain.newest, point->check, sizeof point->check);
}

static struct cr_batch_point point_behind(const struct walk *walk)
{
    struct cr_batch_point point = {.file = walk->file, .offset = walk->offset + walk->header.bytes};
    memcpy(point.check, walk->chain.newest, sizeof point.check);
    return point;
}

/* Advances *point past the next execution. Returns its number of batches; 0: there is no complete
 * execution up to commit `newest`. */
static uint32_t find_execution(struct walk *walk, uint64_t newest, struct cr_batch_point *point)
{
    uint32_t file = point->file, offset = point->offset, batches = 0;
    set_point(walk, point);
    do {
        if (!read_next_batch(walk, file, offset) || walk->header.commit > newest) return 0;
        file = walk->file;
        offset = walk->offset + walk->header.bytes;
        batches++;
    } while (!walk->header.last);
    *point = point_behind(walk);
    return batches;
}

/* Reads the batches of an execution again. */
static bool give_batches(struct walk *walk, const struct cr_batch_point *point, uint32_t batches,
                         cr_batch_each *each, void *context)
{
    uint32_t file = point->file, offset = point->offset;
    set_point(walk, point);
    for (; batches > 0; batches--) {
        if (!read_next_batch(walk, file, offset) || !give_records(walk, each, context))
            return false;
        file = walk->file;
        offset = walk->offset + walk->header.bytes;
    }
    return true;
}

/* Deletes the discarded executions past the end. Otherwise, re-executing the first of them would
 * make the others valid again. This must be durable before the log grows: their rows name places
 * in the log that other records will take (sim/plans/state-comes-back.plan). */
static enum cr_err remove_rest(struct cr_batch_files *files, struct cr_store_failure *failure)
{
    char name[NAME_BYTES];
    const int newest = fd_of(files, files->end.file);
    name_of(files->end.file, name);
    if (newest >= 0 && !cr_aside_unshare(files->io, files->folder, name, newest))
        return fail_at(files, files->end.file, "keep a copy of", failure);
    if (newest >= 0 && files->io->resize(files->io->context, newest, files->end.offset) != 0)
        return fail_at(files, files->end.file, "shorten", failure);
    while (files->count > 0 && files->first + files->count - 1 > files->end.file) {
        const uint32_t number = files->first + files->count - 1;
        const int fd = fd_of(files, number);
        name_of(number, name);
        if (fd >= 0 && !cr_files_remove(files->io, files->folder, name))
            return fail_at(files, number, "delete", failure);
        if (fd >= 0) cr_files_close(files->io, fd);
        set_fd(files, number, -1);
        files->count--;
    }
    return cr_batch_files_sync(files, files->end.file, &files->end, failure);
}

enum cr_err cr_batch_files_replay(struct cr_batch_files *files, const struct cr_batch_point *point,
                                  uint64_t newest, cr_batch_each *each, void *context,
                                  struct cr_store_failure *failure)
{
    struct walk walk = {.files = files, .chain = files->chain};
    struct cr_batch_point at = point != NULL ? *point : files->end;
    bool good = true;
    while (good) {
        struct cr_batch_point next = at;
        const uint32_t batches = find_execution(&walk, newest, &next);
        if (batches == 0) break;
        good = batches == 1 ? give_records(&walk, each, context)
                            : give_batches(&walk, &at, batches, each, context);
        if (good) at = next;
    }
    free(walk.bytes);
    errno = walk.obstacle;
    if (walk.obstacle != 0) return fail_at(files, at.file, "read", failure);
    if (!good)
        return cr_store_fail(failure, CR_ERR_CORRUPT, "the state in '%s' is damaged", files->path);
    files->end = at;
    memcpy(files->chain.newest, at.check, sizeof at.check);
    if (files->file_bytes == CR_BATCH_FILES_READ_ONLY) return CR_OK;
    return remove_rest(files, failure);
}

/* ---- walking through a file ---- */

/* Drops the blocks behind the cursor from the page cache, so that its next reads get these pages.
 * In a virtual machine, pages that have been free for a while can cost ten times as much. */
static void forget_passed_blocks(const struct cr_batch_cursor *cursor, int fd)
{
    const struct cr_batch_files *files = cursor->files;
    const uint32_t block_bytes = files->file_bytes / BLOCKS;
    const uint32_t passed = cursor->offset / block_bytes * block_bytes;
    if (passed > cursor->buffer_at) files->io->forget(files->io->context, fd, passed);
}

/* The bytes at the cursor, at least `wanted` of them. NULL: the file does not have so many. */
static const uint8_t *bytes_at(struct cr_batch_cursor *cursor, uint32_t wanted)
{
    const uint32_t skipped = cursor->offset - cursor->buffer_at;
    if (cursor->offset < cursor->buffer_at || skipped + wanted > cursor->buffered) {
        const int fd = fd_of(cursor->files, cursor->file);
        if (fd < 0) return NULL;
        forget_passed_blocks(cursor, fd);
        const ssize_t got = cr_files_read(cursor->files->io, fd, cursor->buffer,
                                          CR_BATCH_CURSOR_BYTES, cursor->offset);
        if (got < (ssize_t)wanted) return NULL;
        cursor->buffer_at = cursor->offset;
        cursor->buffered = (uint32_t)got;
    }
    return cursor->buffer + (cursor->offset - cursor->buffer_at);
}

enum cr_err cr_batch_cursor_next(struct cr_batch_cursor *cursor, uint64_t *place,
                                 struct cr_batch_record *out)
{
    if (cursor->offset == 0) cursor->offset = cursor->batch_end = CR_BATCH_FILE_HEADER_BYTES;
    if (cursor->offset == cursor->batch_end) {
        const uint8_t *header = bytes_at(cursor, CR_BATCH_HEADER_BYTES);
        const uint32_t bytes =
            header != NULL ? (uint32_t)cr_load_le(header + CR_BATCH_CHECK_BYTES, 4) : 0;
        if (bytes < CR_BATCH_HEADER_BYTES || bytes > CR_BATCH_FILE_BYTES - cursor->offset)
            return CR_ERR_NOT_FOUND;
        cursor->batch_end = cursor->offset + bytes;
        cursor->offset += CR_BATCH_HEADER_BYTES;
    }
    const uint8_t *head = bytes_at(cursor, CR_BATCH_RECORD_HEADER_BYTES);
    if (head == NULL) return CR_ERR_CORRUPT;
    const uint32_t bytes =
        cr_batch_record_bytes((uint32_t)cr_load_le(head + 2, 2), (uint32_t)cr_load_le(head + 4, 4));
    if (bytes > CR_BATCH_RECORD_BYTES_MAX || bytes > cursor->batch_end - cursor->offset)
        return CR_ERR_CORRUPT;
    const uint8_t *record = bytes_at(cursor, bytes);
    if (record == NULL || cr_batch_record_read(record, bytes, out) != bytes) return CR_ERR_CORRUPT;
    *place = cr_place(cursor->file, cursor->offset, bytes);
    cursor->offset += bytes;
    return CR_OK;
}
