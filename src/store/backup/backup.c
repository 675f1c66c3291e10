/* SPDX-License-Identifier: Apache-2.0 */
/* backup.c: the file list of a backup, and everything that reads its chunks. */
#include "store/backup/backup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the list ---- */

/* Names come from an untrusted file, so they must not escape the folder. */
static bool is_name(const char *name)
{
    static const char *const folders[] = {"log/", "state/history/", "state/"};
    if (strcmp(name, "epochs") == 0) return true;
    for (uint32_t i = 0; i < CR_COUNT_OF(folders); i++) {
        const size_t count = strlen(folders[i]);
        if (strncmp(name, folders[i], count) != 0) continue;
        const char *file = name + count;
        const size_t good = strspn(file, "0123456789abcdefghijklmnopqrstuvwxyz-.");
        return good > 0 && file[good] == 0 && file[0] != '.' && strlen(name) < CR_BACKUP_NAME_BYTES;
    }
    return false;
}

struct cr_backup_file *cr_backup_add(struct cr_backup *backup, const char *name, uint64_t bytes)
{
    if (!is_name(name)) return NULL;
    if (backup->files_count == backup->files_max) {
        const uint32_t max = backup->files_max == 0 ? 64 : 2 * backup->files_max;
        struct cr_backup_file *files = realloc(backup->files, max * sizeof *files);
        if (files == NULL) return NULL;
        backup->files = files;
        backup->files_max = max;
    }
    struct cr_backup_file file = {.bytes = bytes};
    (void)snprintf(file.name, sizeof file.name, "%s", name);
    file.chunks = calloc(cr_backup_chunks(&file) + 1, sizeof *file.chunks);
    if (file.chunks == NULL) return NULL;
    backup->files[backup->files_count] = file;
    return &backup->files[backup->files_count++];
}

void cr_backup_free(struct cr_backup *backup)
{
    for (uint32_t i = 0; i < backup->files_count; i++)
        free(backup->files[i].chunks);
    free(backup->files);
    *backup = (struct cr_backup){.genesis_id = backup->genesis_id};
}

uint64_t cr_backup_commit(const struct cr_backup *backup)
{
    uint64_t commit = 0;
    for (uint32_t i = 0; i < backup->files_count; i++)
        commit = cr_max(commit, backup->files[i].commit);
    return commit;
}

uint64_t cr_backup_bytes(const struct cr_backup *backup)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < backup->files_count; i++)
        bytes += backup->files[i].bytes;
    return bytes;
}

/* ---- chunks ---- */

struct cr_chunk_name cr_chunk_name(const struct cr_hash *digest)
{
    struct cr_chunk_name name;
    cr_hex_encode(digest->bytes, sizeof digest->bytes, name.text);
    return name;
}

static int open_chunks(const char *folder)
{
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return -1;
    const int chunks = openat(fd, CR_BACKUP_CHUNKS, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int error = errno;
    close(fd);
    errno = error;
    return chunks;
}

static size_t chunk_bytes(const struct cr_backup_file *file, uint64_t chunk)
{
    return (size_t)cr_min(file->bytes - chunk * CR_BACKUP_CHUNK_BYTES, CR_BACKUP_CHUNK_BYTES);
}

/* Reads a chunk of `count` bytes and compares its digest. */
static enum cr_err read_chunk(int chunks, const struct cr_hash *digest, uint8_t *buffer,
                              size_t count)
{
    const struct cr_chunk_name name = cr_chunk_name(digest);
    const int fd = openat(chunks, name.text, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT ? CR_ERR_NOT_FOUND : CR_ERR_IO;
    const ssize_t got = cr_files_read(&cr_files_system, fd, buffer, count, 0);
    cr_files_close(&cr_files_system, fd); /* keeps errno */
    if (got < 0) return CR_ERR_IO;
    const struct cr_hash found = cr_hash_of(buffer, (size_t)got);
    return (size_t)got == count && cr_hash_equal(&found, digest) ? CR_OK : CR_ERR_CHECKSUM;
}

uint64_t cr_backup_verify(const char *folder, const struct cr_backup *backup,
                          cr_backup_report *report, void *context)
{
    const int chunks = open_chunks(folder);
    uint8_t *buffer = malloc(CR_BACKUP_CHUNK_BYTES);
    uint64_t bad = 0;
    for (uint32_t i = 0; i < backup->files_count; i++) {
        const struct cr_backup_file *file = &backup->files[i];
        for (uint64_t c = 0; c < cr_backup_chunks(file); c++) {
            const enum cr_err err =
                buffer == NULL ? CR_ERR_IO
                               : read_chunk(chunks, &file->chunks[c], buffer, chunk_bytes(file, c));
            if (err == CR_OK) continue;
            report(context, file->name, &file->chunks[c], err);
            bad++;
        }
    }
    free(buffer);
    if (chunks >= 0) close(chunks);
    return bad;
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

void cr_backup_clean(const char *folder, const struct cr_backup *backup)
{
    size_t count = 0;
    struct cr_hash *list = sort_chunks(backup, &count);
    const int fd = open_chunks(folder);
    DIR *chunks = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    while (list != NULL && chunks != NULL && (entry = readdir(chunks)) != NULL) {
        struct cr_hash digest;
        if (strlen(entry->d_name) != (size_t)2 * CR_HASH_BYTES ||
            cr_hex_decode(entry->d_name, (size_t)2 * CR_HASH_BYTES, digest.bytes, CR_HASH_BYTES) !=
                CR_OK)
            continue;
        if (bsearch(&digest, list, count, sizeof *list, compare_hashes) == NULL)
            (void)unlinkat(fd, entry->d_name, 0); /* if it stays, the next backup deletes it */
    }
    if (chunks != NULL) closedir(chunks);
    if (chunks == NULL && fd >= 0) close(fd);
    free(list);
}

static bool is_chunk(int chunks, const char *name, uint8_t *buffer)
{
    struct cr_hash digest;
    struct stat status;
    return cr_hex_decode(name, strlen(name), digest.bytes, CR_HASH_BYTES) == CR_OK &&
           fstatat(chunks, name, &status, 0) == 0 && status.st_size <= CR_BACKUP_CHUNK_BYTES &&
           read_chunk(chunks, &digest, buffer, (size_t)status.st_size) == CR_OK;
}

bool cr_backup_owns_chunks(const char *folder)
{
    const int fd = open_chunks(folder);
    if (fd < 0) return true; /* there is nothing that it could delete */
    DIR *chunks = fdopendir(fd);
    uint8_t *buffer = malloc(CR_BACKUP_CHUNK_BYTES + 1);
    const struct dirent *entry;
    bool owns = chunks != NULL && buffer != NULL;
    while (owns && (entry = readdir(chunks)) != NULL) {
        if (strlen(entry->d_name) == (size_t)2 * CR_HASH_BYTES)
            owns = is_chunk(fd, entry->d_name, buffer);
    }
    if (chunks != NULL) closedir(chunks);
    if (chunks == NULL) close(fd);
    free(buffer);
    return owns;
}

/* ---- restoring ---- */

#define RESTORING "restoring" /* staging folder inside the data folder */

static const char *const parts[] = {"log", "state", "epochs"};

struct restore {
    const struct cr_files *io;
    const struct cr_backup *backup;
    const char *folder, *path; /* of the backup, of the data */
    int chunks, data, target;  /* `target` is RESTORING */
    uint8_t *buffer;
    struct cr_store_failure *failure;
};

/* Deletes the remains of a failed or interrupted restore. `depth`: levels of subfolders. */
static bool remove_folder(int parent, const char *name, int depth)
{
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    if (folder == NULL) {
        if (fd >= 0) close(fd);
        return fd < 0 && errno == ENOENT;
    }
    bool done = true;
    while (done && (entry = readdir(folder)) != NULL) {
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        done = unlinkat(fd, entry->d_name, 0) == 0 ||
               (depth > 0 && remove_folder(fd, entry->d_name, depth - 1));
    }
    closedir(folder);
    return done && unlinkat(parent, name, AT_REMOVEDIR) == 0;
}

static enum cr_err refuse_chunk(const struct restore *restore, const struct cr_backup_file *file,
                                const struct cr_hash *chunk, enum cr_err err)
{
    if (err == CR_ERR_IO)
        return cr_store_fail_errno(restore->failure, "read the backup", restore->folder);
    const struct cr_chunk_name name = cr_chunk_name(chunk);
    return cr_store_fail(restore->failure, CR_ERR_CORRUPT,
                         "the backup '%s' is damaged: its chunk %s, of %s, %s", restore->folder,
                         name.text, file->name,
                         err == CR_ERR_NOT_FOUND ? "is missing" : "has changed");
}

static enum cr_err restore_file(const struct restore *restore, const struct cr_backup_file *file)
{
    const int fd =
        openat(restore->target, file->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) return cr_store_fail_errno(restore->failure, "create files in", restore->path);
    enum cr_err err = CR_OK;
    for (uint64_t i = 0; err == CR_OK && i < cr_backup_chunks(file); i++) {
        const size_t count = chunk_bytes(file, i);
        err = read_chunk(restore->chunks, &file->chunks[i], restore->buffer, count);
        if (err != CR_OK)
            err = refuse_chunk(restore, file, &file->chunks[i], err);
        else if (!cr_files_write(restore->io, fd, restore->buffer, count,
                                 i * CR_BACKUP_CHUNK_BYTES))
            err = cr_store_fail_errno(restore->failure, "write to", restore->path);
    }
    if (err == CR_OK && !cr_files_sync(restore->io, fd))
        err = cr_store_fail_errno(restore->failure, "write to", restore->path);
    close(fd);
    return err;
}

static bool sync_folder_at(const struct restore *restore, const char *name)
{
    const int fd = openat(restore->target, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool done = fd >= 0 && cr_files_sync_folder(restore->io, fd);
    if (fd >= 0) close(fd);
    return done;
}

/* Moves the restored files into place. The log comes first: a node can start with it alone. */
static enum cr_err name_parts(const struct restore *restore)
{
    bool done = sync_folder_at(restore, "log") && sync_folder_at(restore, "state/history") &&
                sync_folder_at(restore, "state") && sync_folder_at(restore, ".");
    for (uint32_t i = 0; done && i < CR_COUNT_OF(parts); i++)
        done = renameat(restore->target, parts[i], restore->data, parts[i]) == 0 || errno == ENOENT;
    done = done && unlinkat(restore->data, RESTORING, AT_REMOVEDIR) == 0 &&
           cr_files_sync_folder(restore->io, restore->data);
    return done ? CR_OK : cr_store_fail_errno(restore->failure, "write to", restore->path);
}

static enum cr_err restore_all(struct restore *restore)
{
    static const char *const folders[] = {RESTORING, RESTORING "/log", RESTORING "/state",
                                          RESTORING "/state/history"};
    for (uint32_t i = 0; i < CR_COUNT_OF(parts); i++) {
        if (faccessat(restore->data, parts[i], F_OK, AT_SYMLINK_NOFOLLOW) != 0) continue;
        return cr_store_fail(restore->failure, CR_ERR_EXISTS,
                             "'%s/%s' exists already: a backup is restored only where there is no "
                             "data; move it away first",
                             restore->path, parts[i]);
    }
    /* A leftover index would hold positions in a different log. */
    bool done =
        remove_folder(restore->data, "index", 0) && remove_folder(restore->data, RESTORING, 2);
    for (uint32_t i = 0; done && i < CR_COUNT_OF(folders); i++)
        done = mkdirat(restore->data, folders[i], 0700) == 0;
    if (done)
        restore->target = openat(restore->data, RESTORING, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (restore->target < 0)
        return cr_store_fail_errno(restore->failure, "make folders in", restore->path);
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < restore->backup->files_count; i++)
        err = restore_file(restore, &restore->backup->files[i]);
    return err == CR_OK ? name_parts(restore) : err;
}

enum cr_err cr_backup_restore(const struct cr_files *io, const char *folder,
                              const struct cr_backup *backup, const char *data,
                              struct cr_store_failure *failure)
{
    struct restore restore = {.io = io,
                              .backup = backup,
                              .folder = folder,
                              .path = data,
                              .chunks = -1,
                              .data = -1,
                              .target = -1,
                              .buffer = malloc(CR_BACKUP_CHUNK_BYTES),
                              .failure = failure};
    enum cr_err err = CR_OK;
    if (restore.buffer == NULL) err = cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    if (err == CR_OK) restore.chunks = open_chunks(folder);
    if (err == CR_OK && restore.chunks < 0)
        err = cr_store_fail_errno(failure, "read the backup", folder);
    if (err == CR_OK) err = cr_files_open_folder(io, data, &restore.data, failure);
    if (err == CR_OK) err = restore_all(&restore);
    if (err != CR_OK && restore.target >= 0)
        (void)remove_folder(restore.data, RESTORING, 2); /* it may have filled the disk */
    if (restore.target >= 0) close(restore.target);
    if (restore.data >= 0) close(restore.data);
    if (restore.chunks >= 0) close(restore.chunks);
    free(restore.buffer);
    return err;
}
