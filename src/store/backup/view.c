/* SPDX-License-Identifier: Apache-2.0 */
/* view.c: reads the files of a backup in place. A descriptor is an index into its list. */
#include <errno.h>
#include <stdio.h>

#include "store/backup/backup_internal.h"

static int open_file(void *context, int folder, const char *name, int flags)
{
    const struct cr_backup_view *view = context;
    char path[CR_BACKUP_NAME_BYTES];
    (void)folder, (void)flags;
    (void)snprintf(path, sizeof path, "%s%s", view->prefix, name);
    const struct cr_backup_file *file = cr_backup_find(view->backup, path);
    if (file != NULL) return (int)(file - view->backup->files);
    errno = ENOENT;
    return -1;
}

static void close_file(void *context, int file)
{
    (void)context, (void)file;
}

static int64_t size_of_file(void *context, int file)
{
    const struct cr_backup_view *view = context;
    return (int64_t)view->backup->files[file].bytes;
}

static void close_chunk(const struct cr_backup_view *view, struct cr_open_chunk *chunk)
{
    if (chunk->digest != NULL) cr_files_close(view->job->io, chunk->fd);
    chunk->digest = NULL;
}

/* -1: errno says why. */
static int open_chunk(struct cr_backup_view *view, const struct cr_hash *digest)
{
    const struct cr_backup_job *job = view->job;
    struct cr_open_chunk *chunk = &view->chunks[digest->bytes[0] % CR_COUNT_OF(view->chunks)];
    if (chunk->digest == digest) return chunk->fd;
    close_chunk(view, chunk);
    chunk->fd = cr_files_open(job->io, job->chunks, cr_chunk_name(digest).text, O_RDONLY);
    if (chunk->fd >= 0) chunk->digest = digest;
    return chunk->fd;
}

/* What a damaged chunk does not have is zeros, so that a reader finds what follows it. */
static ssize_t read_file(void *context, int index, void *bytes, size_t count, uint64_t offset)
{
    struct cr_backup_view *view = context;
    const struct cr_files *io = view->job->io;
    const struct cr_backup_file *file = &view->backup->files[index];
    const uint64_t chunk = offset / CR_BACKUP_CHUNK_BYTES, at = offset % CR_BACKUP_CHUNK_BYTES;
    if (offset >= file->bytes) return 0;
    count = cr_min(count, cr_backup_chunk_bytes(file, chunk) - at);
    const int fd = open_chunk(view, &file->chunks[chunk]);
    const ssize_t got = fd < 0 ? -1 : cr_backup_read(io, fd, bytes, count, at);
    if (got > 0) return got;
    if (got < 0 && cr_files_is_obstacle(errno)) {
        view->obstacle = errno;
        return -1;
    }
    memset(bytes, 0, count);
    return (ssize_t)count;
}

void cr_backup_view_open(struct cr_backup_view *view, struct cr_backup_job *job,
                         const struct cr_backup *backup, const char *prefix)
{
    *view = (struct cr_backup_view){.job = job, .backup = backup, .prefix = prefix};
    view->io = (struct cr_files){.context = view,
                                 .open = open_file,
                                 .close = close_file,
                                 .size = size_of_file,
                                 .read = read_file};
}

enum cr_err cr_backup_view_close(struct cr_backup_view *view, enum cr_err err)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(view->chunks); i++)
        close_chunk(view, &view->chunks[i]);
    errno = view->obstacle;
    if (view->obstacle != 0) return cr_backup_cannot_read(view->job);
    if (err == CR_ERR_VERSION) {
        return cr_store_fail(&view->job->failure, err,
                             "the files were written by a newer program: use that one");
    }
    if (err == CR_ERR_MISMATCH) return CR_ERR_CORRUPT;
    return err == CR_ERR_FULL ? cr_backup_out_of_memory(view->job) : err;
}
