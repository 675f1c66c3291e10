/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/new_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

struct file {
    const char *path, *folder;
    cr_new_file_writer *write;
    void *context;
    enum cr_readers readers;
    bool has_name;
};

struct contents {
    const char *bytes;
    size_t count;
};

/* The static functions return 0 or an error number. */

static int write_contents(void *context, int fd)
{
    const struct contents *contents = context;
    for (size_t done = 0; done < contents->count;) {
        const ssize_t wrote = write(fd, contents->bytes + done, contents->count - done);
        if (wrote < 0 && errno == EINTR) continue;
        if (wrote <= 0) return wrote == 0 ? EIO : errno;
        done += (size_t)wrote;
    }
    return 0;
}

static int fill(const struct file *file, int fd)
{
    struct stat made; /* a umask can take rights away; a sandbox forbids fchmod */
    if (fstat(fd, &made) != 0) return errno;
    if (file->readers == CR_READERS_OWNER && (made.st_mode & 0777) != CR_READERS_OWNER &&
        fchmod(fd, CR_READERS_OWNER) != 0)
        return errno;
    const int error = file->write(file->context, fd);
    if (error != 0) return error;
    return fsync(fd) == 0 ? 0 : errno;
}

/* 0 without `has_name`: that does not work here. */
static int write_then_name(struct file *file)
{
    char unnamed[32];
    const int fd = open(file->folder, O_WRONLY | O_TMPFILE | O_CLOEXEC, file->readers);
    if (fd < 0) return 0;
    (void)snprintf(unnamed, sizeof unnamed, "/proc/self/fd/%d", fd);
    int error = fill(file, fd);
    file->has_name =
        error == 0 && linkat(AT_FDCWD, unnamed, AT_FDCWD, file->path, AT_SYMLINK_FOLLOW) == 0;
    if (file->has_name && fsync(fd) != 0) error = errno; /* its count of links has changed */
    (void)close(fd);
    return error;
}

/* Never replaces a file. NFS has only the first way, and FAT only the second. Some drivers of FUSE
 * have neither, so an empty file takes the name for a moment. */
static int move_to_name(struct file *file, const char *temporary)
{
    file->has_name = linkat(AT_FDCWD, temporary, AT_FDCWD, file->path, 0) == 0 ||
                     renameat2(AT_FDCWD, temporary, AT_FDCWD, file->path, RENAME_NOREPLACE) == 0;
    if (file->has_name) return 0;
    const int fd = open(file->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file->readers);
    if (fd < 0) return errno;
    file->has_name = true;
    (void)close(fd);
    return rename(temporary, file->path) == 0 ? 0 : errno;
}

/* The temporary name is not hidden, because a crash can leave a secret under it. */
static int write_then_move(struct file *file)
{
    char temporary[PATH_MAX + 64];
    uint64_t number;
    if (getentropy(&number, sizeof number) != 0) return errno;
    (void)snprintf(temporary, sizeof temporary, "%s/creto-unfinished-%016" PRIx64, file->folder,
                   number);
    const int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file->readers);
    if (fd < 0) return errno;
    int error = fill(file, fd);
    if (close(fd) != 0 && error == 0) error = errno;
    if (error == 0) error = move_to_name(file, temporary);
    (void)unlink(temporary);
    return error;
}

/* Some folders cannot be synced at all: one that we may not read, or that of a network share. */
static int sync_folder(const struct file *file)
{
    const int fd = open(file->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno == EACCES ? 0 : errno;
    const int error = fsync(fd) == 0 || errno == EINVAL ? 0 : errno;
    (void)close(fd);
    return error;
}

bool cr_new_file(const char *path, const void *bytes, size_t count, enum cr_readers readers)
{
    return cr_new_file_with(path, write_contents, &(struct contents){bytes, count}, readers);
}

bool cr_new_file_with(const char *path, cr_new_file_writer *write, void *context,
                      enum cr_readers readers)
{
    char copy[PATH_MAX];
    int error = snprintf(copy, sizeof copy, "%s", path) < PATH_MAX ? 0 : ENAMETOOLONG;
    struct file file = {path, dirname(copy), write, context, readers, false};
    if (lstat(path, &(struct stat){0}) == 0) error = EEXIST; /* also on a full disk */
    if (error == 0) error = write_then_name(&file);
    if (error == 0 && !file.has_name) error = write_then_move(&file);
    if (error == 0) error = sync_folder(&file);
    if (error != 0 && file.has_name) (void)unlink(path);
    errno = error;
    return error == 0;
}
