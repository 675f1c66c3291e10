/* SPDX-License-Identifier: Apache-2.0 */
/* copy_file.c: lists files of a node, and cuts them into chunks. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "store/backup/copy.h"

enum cr_err cr_copy_cannot_read(const struct cr_copy *copy)
{
    return cr_store_fail_errno(&copy->job->failure, "read files in", copy->job->data);
}

/* A backup may have terabytes, so its files take turns. The number of turns is a power of two: then
 * each file is read once in TURNS_MAX backups, also while the folder grows. */
bool cr_copy_rereads(const struct cr_copy *copy, const struct cr_hash *id, uint64_t bytes)
{
    enum { TURNS_MAX = 32 };
    struct cr_backup_job *job = copy->job;
    uint64_t turns = 1;
    if (job->repairs || job->reread_bytes == 0) return true;
    while (turns < TURNS_MAX && bytes / turns > job->reread_bytes)
        turns *= 2;
    const bool is_due = id->bytes[0] % turns == copy->older->number % turns;
    job->has_unread |= !is_due;
    return is_due;
}

/* A backup without a number may be of format 1, which copied the state unchecked. */
bool cr_copy_relies_on_older(const struct cr_copy *copy)
{
    const struct cr_backup_job *job = copy->job;
    if (job->repairs || copy->rereads_state || copy->older->number == 0) return false;
    return job->reread_bytes > 0 && copy->older_bytes > job->reread_bytes;
}

bool cr_copy_has_chunks(const struct cr_copy *copy, const struct cr_backup_file *file,
                        bool reads_all)
{
    struct cr_backup_job *job = copy->job;
    for (uint64_t i = 0; i < cr_backup_chunks(file); i++) {
        struct stat status;
        const bool reads = reads_all || cr_copy_rereads(copy, &file->chunks[i], copy->older_bytes);
        if (fstatat(job->chunks, cr_chunk_name(&file->chunks[i]).text, &status, 0) == 0 &&
            (uint64_t)status.st_size == cr_backup_chunk_bytes(file, i) &&
            (!reads || cr_chunk_read(job, file, i, job->chunk) == CR_OK))
            continue;
        cr_backup_report(job, false,
                         "%s in the backup is damaged or cannot be read, so it is copied again",
                         file->name);
        return false;
    }
    return true;
}

bool cr_copy_take_over(struct cr_copy *copy, const char *name, const struct stat *status)
{
    const struct cr_backup_file *repeated = cr_backup_find(copy->repeated, name);
    const struct cr_backup_file *old =
        repeated != NULL ? repeated : cr_backup_find(copy->older, name);
    if (old == NULL || old->modified_ns == 0 || old->modified_ns != cr_modified_ns(status))
        return false;
    const bool is_state = !cr_backup_file_is(old, ".seg");
    /* A file of pages can grow within one tick of the clock. */
    if (is_state && old->bytes != (uint64_t)status->st_size) return false;
    if (repeated == NULL && is_state && copy->rereads_state) return false;
    /* Without a state, a restored node needs the whole log. The saved index is copied first. */
    const bool has_state =
        copy->out->files_count > 0 && cr_backup_file_is(&copy->out->files[0], ".tree");
    const bool reads_all = is_state ? !cr_copy_relies_on_older(copy) : !has_state;
    if (repeated == NULL && !cr_copy_has_chunks(copy, old, reads_all)) return false;
    struct cr_backup_file *file = cr_backup_add(copy->out, name, old->bytes);
    if (file == NULL) return false;
    memcpy(file->chunks, old->chunks, cr_backup_chunks(old) * sizeof *old->chunks);
    file->modified_ns = old->modified_ns;
    file->commit = old->commit;
    return true;
}

static enum cr_err copy_content(struct cr_copy *copy, int fd, struct cr_backup_file *file)
{
    enum cr_err err = CR_OK;
    for (uint64_t i = 0; err == CR_OK && i < cr_backup_chunks(file); i++) {
        const uint64_t at = i * CR_BACKUP_CHUNK_BYTES;
        const size_t count = cr_backup_chunk_bytes(file, i);
        const ssize_t got = cr_backup_read(copy->job->io, fd, copy->job->image, count, at);
        if (got < 0) return cr_copy_cannot_read(copy);
        if ((size_t)got < count) {
            return cr_store_fail(&copy->job->failure, CR_ERR_BUSY,
                                 "'%s/%s' became shorter while it was read: try again",
                                 copy->job->data, file->name);
        }
        err = cr_chunk_put(copy->job, file, i, copy->job->image);
    }
    return err;
}

static enum cr_err copy_open_file(struct cr_copy *copy, int fd, const char *name, bool is_final)
{
    struct stat status;
    if (fstat(fd, &status) != 0) return cr_copy_cannot_read(copy);
    if (is_final && cr_copy_take_over(copy, name, &status)) return CR_OK;
    struct cr_backup_file *file = cr_backup_add(copy->out, name, (uint64_t)status.st_size);
    if (file == NULL) return cr_backup_out_of_memory(copy->job);
    if (is_final) file->modified_ns = cr_modified_ns(&status);
    return copy_content(copy, fd, file);
}

enum cr_err cr_copy_file(struct cr_copy *copy, const char *name, bool is_final)
{
    const int fd = openat(copy->data, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) return CR_ERR_NOT_FOUND;
    if (fd < 0) return cr_copy_cannot_read(copy);
    const enum cr_err err = copy_open_file(copy, fd, name, is_final);
    close(fd);
    return err;
}

/* Whether a name is hexadecimal numbers plus the suffix `end`, like all of the node's files. */
static bool has_end(const char *name, const char *end)
{
    const size_t count = strspn(name, "0123456789abcdef-");
    return count > 0 && strcmp(name + count, end) == 0;
}

struct listing {
    const char *folder, *end;
    struct cr_backup *list;
    bool has_memory;
};

static bool list_file(void *context, const char *name)
{
    struct listing *listing = context;
    char path[CR_BACKUP_NAME_BYTES];
    if (has_end(name, listing->end) &&
        snprintf(path, sizeof path, "%s/%s", listing->folder, name) < (int)sizeof path)
        listing->has_memory = cr_backup_add(listing->list, path, 0) != NULL;
    return listing->has_memory;
}

enum cr_err cr_copy_list(const struct cr_copy *copy, const char *folder, const char *end,
                         struct cr_backup *list)
{
    const struct cr_files *io = copy->job->io;
    struct listing listing = {folder, end, list, true};
    const int fd = cr_files_open(io, copy->data, folder, O_RDONLY | O_DIRECTORY);
    if (fd < 0) return errno == ENOENT ? CR_OK : cr_copy_cannot_read(copy);
    const bool listed = cr_files_list(io, fd, list_file, &listing);
    cr_files_close(io, fd);
    if (!listed) return cr_copy_cannot_read(copy);
    cr_backup_sort(list);
    return listing.has_memory ? CR_OK : cr_backup_out_of_memory(copy->job);
}
