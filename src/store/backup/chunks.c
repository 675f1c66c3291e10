/* SPDX-License-Identifier: Apache-2.0 */
/* chunks.c: reads, writes and deletes the chunks of a backup. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/backup/backup_internal.h"

struct cr_chunk_name cr_chunk_name(const struct cr_hash *digest)
{
    struct cr_chunk_name name;
    cr_hex_encode(digest->bytes, sizeof digest->bytes, name.text);
    return name;
}

int cr_backup_open_folder(const struct cr_files *io, const char *parent, const char *name,
                          bool makes)
{
    char path[PATH_MAX + 1]; /* a cut path is too long to be opened */
    (void)snprintf(path, sizeof path, "%s/%s", parent, name);
    if (makes && io->make_folder(io->context, path) != 0 && errno != EEXIST) return -1;
    if (makes && !cr_files_sync_parent(io, path)) return -1;
    return cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
}

static int sync_folder_if_possible(void *context, int folder)
{
    if (cr_files_system.sync_folder(context, folder) == 0) return 0;
    return errno == EINVAL || errno == ENOTSUP || errno == ENOSYS ? 0 : -1;
}

const struct cr_files *cr_backup_files(void)
{
    static struct cr_files files;
    files = cr_files_system;
    files.sync_folder = sync_folder_if_possible;
    return &files;
}

bool cr_backup_make_way(const struct cr_files *io, int folder, const char *name)
{
    enum { KEPT_MAX = 1000 };
    char kept[PATH_MAX + 1]; /* a cut path is too long to be used */
    if (!cr_files_has(io, folder, name)) return true;
    for (unsigned number = 1; number <= KEPT_MAX; number++) {
        (void)snprintf(kept, sizeof kept, "%s.kept-%u", name, number);
        if (!cr_files_has(io, folder, kept))
            return io->rename(io->context, folder, name, kept) == 0;
    }
    errno = EEXIST;
    return false;
}

_Static_assert((int)CR_LOG_SEGMENT_BYTES >= (int)CR_BACKUP_CHUNK_BYTES, "`image` holds a chunk");

enum cr_err cr_backup_begin(struct cr_backup_job *job, bool writes)
{
    job->new_bytes = job->history_bytes = job->damaged = 0;
    job->needs_older = job->has_unread = false;
    job->chunk = malloc(CR_BACKUP_CHUNK_BYTES);
    job->image = malloc(CR_LOG_SEGMENT_BYTES);
    job->chunks = cr_backup_open_folder(job->io, job->folder, CR_BACKUP_CHUNKS, writes);
    if (job->chunks < 0) return writes ? cr_backup_cannot_write(job) : cr_backup_cannot_read(job);
    return job->chunk != NULL && job->image != NULL ? CR_OK : cr_backup_out_of_memory(job);
}

void cr_backup_end(struct cr_backup_job *job)
{
    if (job->chunks >= 0) cr_files_close(job->io, job->chunks);
    free(job->chunk);
    free(job->image);
}

/* ---- reading ---- */

ssize_t cr_backup_read(const struct cr_files *io, int fd, uint8_t *out, size_t count,
                       uint64_t offset)
{
    return cr_segment_salvage(io, fd, out, count, offset, &(size_t){0});
}

/* CR_ERR_IO: errno has an obstacle. */
static enum cr_err read_chunk(const struct cr_files *io, int chunks, const struct cr_hash *digest,
                              uint8_t *out, size_t count)
{
    const int fd = cr_files_open(io, chunks, cr_chunk_name(digest).text, O_RDONLY);
    if (fd < 0 && cr_files_is_obstacle(errno)) return CR_ERR_IO;
    const ssize_t got = fd < 0 ? 0 : cr_backup_read(io, fd, out, count, 0);
    if (fd >= 0) cr_files_close(io, fd);
    if (got < 0) return CR_ERR_IO;
    memset(out + got, 0, count - (size_t)got);
    if (fd < 0) return CR_ERR_NOT_FOUND;
    const struct cr_hash found = cr_hash_of(out, (size_t)got);
    return (size_t)got == count && cr_hash_equal(&found, digest) ? CR_OK : CR_ERR_CHECKSUM;
}

enum cr_err cr_chunk_read(struct cr_backup_job *job, const struct cr_backup_file *file,
                          uint64_t chunk, uint8_t *out)
{
    const enum cr_err err = read_chunk(job->io, job->chunks, &file->chunks[chunk], out,
                                       cr_backup_chunk_bytes(file, chunk));
    return err == CR_ERR_IO ? cr_backup_cannot_read(job) : err;
}

enum cr_err cr_chunk_check(struct cr_backup_job *job, const struct cr_backup_file *file,
                           uint64_t chunk)
{
    const enum cr_err err = cr_chunk_read(job, file, chunk, job->chunk);
    if (err != CR_ERR_NOT_FOUND && err != CR_ERR_CHECKSUM) return err;
    cr_backup_report(job, true, "%s/" CR_BACKUP_CHUNKS "/%s, of %s, is %s", job->folder,
                     cr_chunk_name(&file->chunks[chunk]).text, file->name,
                     err == CR_ERR_NOT_FOUND ? "missing" : "damaged");
    return CR_OK;
}

/* ---- writing ---- */

/* A chunk gets its name when it is durable. */
enum cr_err cr_chunk_put(struct cr_backup_job *job, struct cr_backup_file *file, uint64_t chunk,
                         const uint8_t *bytes)
{
    static const char aside[] = ".creto-new";
    const size_t count = cr_backup_chunk_bytes(file, chunk);
    file->chunks[chunk] = cr_hash_of(bytes, count);
    if (cr_chunk_read(job, file, chunk, job->chunk) == CR_OK) return CR_OK;
    const struct cr_chunk_name name = cr_chunk_name(&file->chunks[chunk]);
    const int fd = cr_files_open(job->io, job->chunks, aside, O_WRONLY | O_CREAT | O_TRUNC);
    const bool done = fd >= 0 && cr_files_write(job->io, fd, bytes, count, 0) &&
                      cr_files_sync(job->io, fd) &&
                      renameat(job->chunks, aside, job->chunks, name.text) == 0;
    const enum cr_err err = done ? CR_OK : cr_backup_cannot_write(job);
    if (fd >= 0) close(fd);
    if (!done) (void)unlinkat(job->chunks, aside, 0); /* it may have filled the disk */
    if (done) job->new_bytes += count;
    return err;
}

/* ---- deleting ---- */

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

/* All chunks of the backup, sorted. NULL: out of memory. */
static struct cr_hash *sort_chunks(const struct cr_backup *backup, size_t *count)
{
    size_t all = 0, used = 0;
    for (uint32_t i = 0; i < backup->files_count; i++)
        all += cr_backup_chunks(&backup->files[i]);
    struct cr_hash *list = malloc((all + 1) * sizeof *list);
    if (list == NULL) return NULL;
    for (uint32_t i = 0; i < backup->files_count; i++) {
        const size_t more = cr_backup_chunks(&backup->files[i]);
        memcpy(list + used, backup->files[i].chunks, more * sizeof *list);
        used += more;
    }
    qsort(list, all, sizeof *list, compare_hashes);
    *count = all;
    return list;
}

static bool parse_chunk_name(const char *name, struct cr_hash *out)
{
    return strlen(name) == (size_t)2 * CR_HASH_BYTES &&
           cr_hex_decode(name, strlen(name), out->bytes, CR_HASH_BYTES) == CR_OK;
}

struct cleaning {
    const struct cr_files *io;
    int folder;
    struct cr_hash *needed;
    size_t count;
};

static bool remove_unneeded(void *argument, const char *name)
{
    const struct cleaning *c = argument;
    struct cr_hash digest;
    if (parse_chunk_name(name, &digest) &&
        bsearch(&digest, c->needed, c->count, sizeof digest, compare_hashes) == NULL)
        (void)cr_files_remove(c->io, c->folder, name);
    return true;
}

/* If a chunk stays, the next backup deletes it. */
void cr_backup_clean(const struct cr_files *io, const char *folder, const struct cr_backup *backup)
{
    struct cleaning c = {.io = io,
                         .folder = cr_backup_open_folder(io, folder, CR_BACKUP_CHUNKS, false)};
    if (c.folder < 0) return;
    c.needed = sort_chunks(backup, &c.count);
    if (c.needed != NULL) (void)cr_files_list(io, c.folder, remove_unneeded, &c);
    cr_files_close(io, c.folder);
    free(c.needed);
}

struct ownership {
    struct cr_backup_job *job;
    bool is_ours;
};

static bool check_chunk(void *argument, const char *name)
{
    struct ownership *ownership = argument;
    const struct cr_backup_job *job = ownership->job;
    struct cr_hash digest;
    struct stat status;
    if (strlen(name) != (size_t)2 * CR_HASH_BYTES) return true;
    ownership->is_ours =
        parse_chunk_name(name, &digest) && fstatat(job->chunks, name, &status, 0) == 0 &&
        status.st_size <= CR_BACKUP_CHUNK_BYTES &&
        read_chunk(job->io, job->chunks, &digest, job->chunk, (size_t)status.st_size) == CR_OK;
    return ownership->is_ours;
}

enum cr_err cr_backup_claim_chunks(struct cr_backup_job *job)
{
    struct ownership ownership = {.job = job, .is_ours = true};
    enum cr_err err = cr_backup_begin(job, true);
    if (err == CR_OK && !cr_files_list(job->io, job->chunks, check_chunk, &ownership))
        err = cr_backup_cannot_read(job);
    cr_backup_end(job);
    if (ownership.is_ours) return err;
    return cr_store_fail(&job->failure, CR_ERR_EXISTS,
                         "%s/" CR_BACKUP_CHUNKS
                         " has files that are no chunks of a backup; choose another folder",
                         job->folder);
}
