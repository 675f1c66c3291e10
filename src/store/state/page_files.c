/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/page_files.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { BUFFER_BYTES = 256 * 1024, PUSH_BYTES = 4 * 1024 * 1024 };

struct file {
    _Atomic int fd; /* + 1; 0: there is no such file */
    bool is_unsynced;
    _Atomic uint64_t bytes; /* with those in the buffer */
    _Atomic uint64_t clock; /* of its last page */
};

struct cr_page_files {
    const struct cr_files *io;
    int folder; /* borrowed */
    uint32_t file_bytes;
    int error;            /* of opening the files, or of a sync */
    pthread_mutex_t lock; /* for all changes of what follows */
    _Atomic uint64_t clock, bytes, added_bytes;
    uint32_t end;               /* above all numbers */
    _Atomic uint64_t buffer_at; /* a place in the current file; 0: there is none */
    uint32_t buffered;
    uint8_t buffer[BUFFER_BYTES];
    struct file items[CR_PAGE_FILES_MAX];
};

struct cr_page_file_name cr_page_file_name(uint32_t number)
{
    struct cr_page_file_name name;
    (void)snprintf(name.text, sizeof name.text, "%08" PRIu32 CR_STATE_PAGES, number);
    return name;
}

void cr_page_use_add(struct cr_page_use *use, uint64_t place)
{
    const uint32_t number = cr_place_file(place) % CR_PAGE_FILES_MAX, bytes = cr_place_bytes(place);
    use->files[number].live += bytes;
    use->files[number].end = cr_max32(use->files[number].end, cr_place_offset(place) + bytes);
    use->end = cr_max32(use->end, number + 1);
}

static int fd_of(const struct cr_page_files *files, uint32_t number)
{
    return number < CR_PAGE_FILES_MAX ? files->items[number].fd - 1 : -1;
}

/* ---- opening ---- */

static bool open_file(struct cr_page_files *files, uint32_t number, int flags)
{
    const int fd = cr_files_open(files->io, files->folder, cr_page_file_name(number).text, flags);
    if (fd < 0) return false;
    files->items[number].fd = fd + 1;
    files->end = cr_max32(files->end, number + 1);
    return true;
}

static bool open_listed(void *argument, const char *name)
{
    struct cr_page_files *files = argument;
    const uint32_t number = (uint32_t)(strtoul(name, NULL, 10) % CR_PAGE_FILES_MAX);
    if (strcmp(name, cr_page_file_name(number).text) != 0) return true;
    const int64_t bytes =
        open_file(files, number, O_RDWR) ? cr_files_size(files->io, fd_of(files, number)) : -1;
    if (bytes < 0) {
        files->error = errno;
        return false;
    }
    files->items[number].bytes = (uint64_t)bytes;
    files->bytes += (uint64_t)bytes;
    return true;
}

struct cr_page_files *cr_page_files_open(const struct cr_files *io, int folder, uint32_t file_bytes)
{
    struct cr_page_files *files = calloc(1, sizeof *files);
    if (files == NULL) return NULL;
    files->io = io;
    files->folder = folder;
    files->file_bytes = file_bytes;
    pthread_mutex_init(&files->lock, NULL);
    const int error = cr_files_list(io, folder, open_listed, files) ? files->error : errno;
    if (error == 0) return files;
    cr_page_files_close(files);
    errno = error;
    return NULL;
}

void cr_page_files_close(struct cr_page_files *files)
{
    if (files == NULL) return;
    for (uint32_t number = 0; number < files->end; number++)
        if (fd_of(files, number) >= 0) cr_files_close(files->io, fd_of(files, number));
    pthread_mutex_destroy(&files->lock);
    free(files);
}

uint64_t cr_page_files_size(struct cr_page_files *files, uint64_t number)
{
    return number < CR_PAGE_FILES_MAX ? files->items[number].bytes : 0;
}

uint64_t cr_page_files_bytes(struct cr_page_files *files)
{
    return files->bytes;
}

uint64_t cr_page_files_added_bytes(struct cr_page_files *files)
{
    return files->added_bytes;
}

uint64_t cr_page_files_clock(struct cr_page_files *files)
{
    return files->clock;
}

static uint32_t current_file(const struct cr_page_files *files)
{
    return cr_place_file(files->buffer_at);
}

bool cr_page_files_is_newer(struct cr_page_files *files, uint32_t number, uint64_t clock)
{
    return files->items[number].clock > clock || number == current_file(files);
}

/* ---- writing ---- */

/* Whole pieces go to the disk at once, or the syncs of the log would wait behind all of them. */
static bool flush(struct cr_page_files *files)
{
    const uint32_t number = current_file(files);
    const uint32_t at = cr_place_offset(files->buffer_at), end = at + files->buffered;
    const int fd = fd_of(files, number);
    if (files->buffered == 0) return true;
    if (!cr_files_write(files->io, fd, files->buffer, files->buffered, at)) return false;
    files->items[number].is_unsynced = true;
    files->buffer_at = cr_place(number, end, 0);
    files->buffered = 0;
    if (end / PUSH_BYTES > at / PUSH_BYTES)
        files->io->push(files->io->context, fd, at - at % PUSH_BYTES, PUSH_BYTES);
    return true;
}

static bool begin_file(struct cr_page_files *files)
{
    for (uint32_t number = 1; number < CR_PAGE_FILES_MAX; number++) {
        if (fd_of(files, number) >= 0) continue;
        if (!open_file(files, number, O_RDWR | O_CREAT | O_EXCL)) return false;
        files->buffer_at = cr_place(number, 0, 0);
        return true;
    }
    errno = ENOSPC;
    return false;
}

static bool make_room(struct cr_page_files *files, uint32_t bytes)
{
    const uint32_t number = current_file(files);
    if (number == 0 || files->items[number].bytes + bytes >= files->file_bytes)
        return flush(files) && begin_file(files);
    return files->buffered + bytes <= BUFFER_BYTES || flush(files);
}

uint64_t cr_page_files_add(struct cr_page_files *files, const struct cr_tree_page *page)
{
    const uint32_t bytes = cr_tree_page_bytes(page);
    uint64_t place = 0;
    pthread_mutex_lock(&files->lock);
    if (make_room(files, bytes)) {
        const uint32_t number = current_file(files);
        struct file *file = &files->items[number];
        place = cr_place(number, (uint32_t)file->bytes, bytes);
        memcpy(files->buffer + files->buffered, page, bytes);
        files->buffered += bytes;
        files->bytes += bytes;
        file->bytes += bytes;
        file->clock = ++files->clock;
        files->added_bytes += cr_tree_page_bytes(page);
    }
    pthread_mutex_unlock(&files->lock);
    return place;
}

bool cr_page_files_flush(struct cr_page_files *files)
{
    pthread_mutex_lock(&files->lock);
    const bool is_flushed = flush(files);
    pthread_mutex_unlock(&files->lock);
    return is_flushed;
}

static bool sync_files(struct cr_page_files *files, bool forgets)
{
    bool has_new = false;
    pthread_mutex_lock(&files->lock);
    for (uint32_t number = 0; number < files->end; number++) {
        if (!files->items[number].is_unsynced) continue;
        files->items[number].is_unsynced = false;
        has_new = true;
        pthread_mutex_unlock(&files->lock);
        if (!cr_files_sync(files->io, fd_of(files, number))) return false;
        if (forgets) files->io->forget(files->io->context, fd_of(files, number), 0);
        pthread_mutex_lock(&files->lock);
    }
    pthread_mutex_unlock(&files->lock);
    return !has_new || cr_files_sync_folder(files->io, files->folder);
}

/* The kernel reports lost writes only once. */
bool cr_page_files_sync(struct cr_page_files *files, bool forgets)
{
    if (files->error == 0 && !sync_files(files, forgets)) files->error = errno;
    errno = files->error;
    return files->error == 0;
}

void cr_page_files_abandon(struct cr_page_files *files)
{
    pthread_mutex_lock(&files->lock);
    files->buffer_at = 0;
    files->buffered = 0;
    pthread_mutex_unlock(&files->lock);
}

void cr_page_files_remove(struct cr_page_files *files, const struct cr_page_file_set *needed,
                          uint64_t clock)
{
    pthread_mutex_lock(&files->lock);
    for (uint32_t number = 1; number < files->end; number++) {
        struct file *file = &files->items[number];
        if (file->fd == 0 || cr_page_file_set_has(needed, number)) continue;
        if (cr_page_files_is_newer(files, number, clock)) continue;
        if (!cr_files_remove(files->io, files->folder, cr_page_file_name(number).text)) continue;
        cr_files_close(files->io, file->fd - 1);
        files->bytes -= file->bytes;
        file->fd = 0;
        file->bytes = 0;
        file->is_unsynced = false;
    }
    pthread_mutex_unlock(&files->lock);
}

bool cr_page_files_rewrite(struct cr_page_files *files, uint64_t place,
                           const struct cr_tree_page *page)
{
    const int fd = fd_of(files, cr_place_file(place));
    CR_ASSERT(cr_tree_page_bytes(page) == cr_place_bytes(place));
    return cr_files_write(files->io, fd, page, cr_place_bytes(place), cr_place_offset(place)) &&
           cr_files_sync(files->io, fd);
}

/* ---- reading ---- */

static bool can_be_page(uint64_t place)
{
    return cr_place_bytes(place) <= sizeof(struct cr_tree_page);
}

static enum cr_err check(const struct cr_tree_page *page, uint64_t place,
                         const struct cr_hash *digest)
{
    return cr_tree_page_is_intact(page, cr_place_bytes(place), digest) ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_page_read(const struct cr_files *io, int fd, uint64_t place,
                         const struct cr_hash *digest, struct cr_tree_page *out)
{
    if (fd < 0 || !can_be_page(place)) return CR_ERR_CORRUPT;
    const enum cr_err err =
        cr_files_read_all(io, fd, out, cr_place_bytes(place), cr_place_offset(place));
    return err == CR_OK ? check(out, place, digest) : err;
}

static bool is_buffered(const struct cr_page_files *files, uint64_t place)
{
    const uint64_t at = files->buffer_at;
    return place >= at && cr_place_file(place) == cr_place_file(at);
}

static bool read_buffer(struct cr_page_files *files, uint64_t place, struct cr_tree_page *out)
{
    if (!is_buffered(files, place)) return false;
    pthread_mutex_lock(&files->lock);
    const uint32_t at = cr_place_offset(place) - cr_place_offset(files->buffer_at);
    const bool has = is_buffered(files, place) && at + cr_place_bytes(place) <= files->buffered;
    if (has) memcpy(out, files->buffer + at, cr_place_bytes(place));
    pthread_mutex_unlock(&files->lock);
    return has;
}

static bool read_cache(const struct cr_page_files *files, uint64_t place, struct cr_tree_page *out)
{
    const struct cr_files *io = files->io;
    const int fd = fd_of(files, cr_place_file(place));
    const uint32_t bytes = cr_place_bytes(place);
    return fd >= 0 &&
           io->try_read(io->context, fd, out, bytes, cr_place_offset(place)) == (ssize_t)bytes;
}

enum cr_err cr_page_files_read(struct cr_page_files *files, uint64_t place,
                               const struct cr_hash *digest, bool may_wait,
                               struct cr_tree_page *out)
{
    if (!can_be_page(place)) return CR_ERR_CORRUPT;
    if (read_buffer(files, place, out)) return check(out, place, digest);
    if (may_wait)
        return cr_page_read(files->io, fd_of(files, cr_place_file(place)), place, digest, out);
    return read_cache(files, place, out) ? check(out, place, digest) : CR_ERR_BUSY;
}

void cr_page_files_prefetch(struct cr_page_files *files, uint64_t place)
{
    struct cr_tree_page page __attribute__((uninitialized));
    if (can_be_page(place)) (void)read_cache(files, place, &page);
}

enum cr_err cr_page_files_check_disk(struct cr_page_files *files, uint64_t place,
                                     const struct cr_hash *digest)
{
    struct cr_tree_page page __attribute__((uninitialized));
    const struct cr_page_file_name name = cr_page_file_name(cr_place_file(place));
    if (!can_be_page(place)) return CR_ERR_CORRUPT;
    if (is_buffered(files, place)) return CR_OK;
    const enum cr_err err = cr_place_read_disk(files->io, files->folder, name.text, place, &page);
    return err == CR_OK ? check(&page, place, digest) : err;
}
