/* SPDX-License-Identifier: Apache-2.0 */
#include "store/files.h"

#include <dirent.h>
#include <errno.h>
#include <linux/magic.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "crypto/hash.h"
#include "os/clock.h"
#include "wire/cursor.h"

/* ---- the calls of the system ---- */

static int system_open(void *context, int folder, const char *name, int flags)
{
    (void)context;
    /* Access times slow down each small read. Only the owner of a file may turn them off. */
    const int file = openat(folder, name, flags | O_CLOEXEC | O_NOATIME, 0600);
    return file >= 0 || errno != EPERM ? file : openat(folder, name, flags | O_CLOEXEC, 0600);
}

/* Root may replace a file that the user of a node has to read. A private file of ours stays private
 * even if we may not set its group. */
static int system_create_like(void *context, const char *path, const char *like)
{
    struct stat old;
    (void)context;
    const bool has_old = stat(like, &old) == 0;
    if (!has_old && errno != ENOENT) return -1;
    const bool is_private = has_old && old.st_uid == geteuid() && (old.st_mode & 077) == 0;
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, is_private ? 0600 : 0644);
    if (file >= 0 && has_old && fchown(file, old.st_uid, old.st_gid) == 0)
        (void)fchmod(file, old.st_mode & 0666);
    return file;
}

static void system_close(void *context, int file)
{
    (void)context;
    close(file);
}

static int system_lock(void *context, int file)
{
    (void)context;
    return flock(file, LOCK_EX | LOCK_NB);
}

static int64_t system_size(void *context, int file)
{
    struct stat stat;
    (void)context;
    if (fstat(file, &stat) != 0) return -1;
    return S_ISREG(stat.st_mode) ? stat.st_size : 0;
}

/* Distinguishes a file from its copies by its inode and, if the file system has it, its birth time,
 * which cannot be set. The device number is left out: it may change on reboot. */
static int system_identify(void *context, int file, uint64_t *id)
{
    struct statx stat;
    const unsigned wanted = STATX_INO | STATX_BTIME;
    (void)context;
    if (statx(file, "", AT_EMPTY_PATH, wanted, &stat) != 0) return -1;
    const bool born = (stat.stx_mask & STATX_BTIME) != 0;
    const uint64_t facts[] = {stat.stx_ino, born ? (uint64_t)stat.stx_btime.tv_sec : 0,
                              born ? stat.stx_btime.tv_nsec : 0};
    const struct cr_hash hash = cr_hash_of(facts, sizeof facts);
    *id = cr_load_le(hash.bytes, 8) | 1;
    return 0;
}

/* The handle of a file contains the generation of its inode. Those of FUSE change with a mount. */
static uint64_t system_generation(void *context, int file)
{
    union {
        struct file_handle head;
        uint8_t bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
    } handle = {.head.handle_bytes = MAX_HANDLE_SZ};
    struct statx stat;
    struct statfs disk;
    int mount;
    (void)context;
    if (statx(file, "", AT_EMPTY_PATH, STATX_BTIME, &stat) != 0) return 0;
    if ((stat.stx_mask & STATX_BTIME) != 0) return 0;
    if (fstatfs(file, &disk) != 0 || disk.f_type == FUSE_SUPER_MAGIC) return 0;
    if (name_to_handle_at(file, "", &handle.head, &mount, AT_EMPTY_PATH) != 0) return 0;
    const struct cr_hash hash =
        cr_hash_of(handle.bytes, sizeof handle.head + handle.head.handle_bytes);
    return cr_load_le(hash.bytes, 8);
}

static ssize_t system_read(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    (void)context;
    return pread(file, bytes, count, (off_t)offset);
}

static ssize_t system_try_read(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    const struct iovec vector = {.iov_base = bytes, .iov_len = count};
    const ssize_t got = preadv2(file, &vector, 1, (off_t)offset, RWF_NOWAIT);
    if (got == (ssize_t)count) return got;
    if (got < 0 && errno != EAGAIN) /* tmpfs and some others do not know the flag */
        return system_read(context, file, bytes, count, offset);
    (void)posix_fadvise(file, (off_t)offset, (off_t)count, POSIX_FADV_WILLNEED);
    errno = EAGAIN;
    return -1;
}

static ssize_t system_write(void *context, int file, const void *bytes, size_t count,
                            uint64_t offset)
{
    (void)context;
    return pwrite(file, bytes, count, (off_t)offset);
}

static int system_resize(void *context, int file, uint64_t bytes)
{
    (void)context;
    return ftruncate(file, (off_t)bytes);
}

static int system_allocate(void *context, int file, uint64_t bytes)
{
    (void)context;
    return posix_fallocate(file, 0, (off_t)bytes);
}

static int system_sync(void *context, int file)
{
    (void)context;
    return fdatasync(file);
}

static int system_sync_folder(void *context, int folder)
{
    (void)context;
    return fsync(folder);
}

static void system_push(void *context, int file, uint64_t offset, uint64_t bytes)
{
    (void)context;
    (void)sync_file_range(file, (off_t)offset, (off_t)bytes, SYNC_FILE_RANGE_WRITE);
}

static void system_forget(void *context, int file, uint64_t bytes)
{
    (void)context;
    (void)posix_fadvise(file, 0, (off_t)bytes, POSIX_FADV_DONTNEED);
}

static void system_direct(void *context, int file, bool on)
{
    (void)context;
    const int flags = fcntl(file, F_GETFL);
    if (flags >= 0) (void)fcntl(file, F_SETFL, on ? flags | O_DIRECT : flags & ~O_DIRECT);
}

static int system_make_folder(void *context, const char *path)
{
    (void)context;
    return mkdir(path, 0700);
}

static int system_remove_folder(void *context, const char *path)
{
    (void)context;
    return rmdir(path);
}

static int system_status(void *context, const char *path, struct stat *out, int flags)
{
    (void)context;
    return fstatat(AT_FDCWD, path, out, flags);
}

static int system_list(void *context, int folder, cr_files_each *each, void *argument)
{
    (void)context;
    const int copy = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *names = copy < 0 ? NULL : fdopendir(copy);
    if (names == NULL) {
        if (copy >= 0) cr_files_close(&cr_files_system, copy);
        return -1;
    }
    bool more = true, failed = false;
    while (more) {
        errno = 0; /* only errno tells a failure from the end of the list */
        const struct dirent *entry = readdir(names);
        failed = entry == NULL && errno != 0;
        if (entry == NULL) break;
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        more = each(argument, entry->d_name);
    }
    const int error = errno;
    closedir(names);
    errno = error; /* also keeps the errno of `each` */
    return failed ? -1 : 0;
}

static int system_rename(void *context, int folder, const char *from, const char *to)
{
    (void)context;
    return renameat(folder, from, folder, to);
}

static int system_link(void *context, const char *from, const char *to)
{
    (void)context;
    return link(from, to);
}

static int system_remove(void *context, int folder, const char *name)
{
    (void)context;
    return unlinkat(folder, name, 0);
}

static uint64_t system_free_bytes(void *context, int folder)
{
    struct statvfs disk;
    (void)context;
    return fstatvfs(folder, &disk) == 0 ? disk.f_bavail * disk.f_frsize : UINT64_MAX;
}

static uint64_t system_now_us(void *context)
{
    (void)context;
    return cr_now_us();
}

const struct cr_files cr_files_system = {
    .open = system_open,
    .create_like = system_create_like,
    .close = system_close,
    .lock = system_lock,
    .size = system_size,
    .identify = system_identify,
    .generation = system_generation,
    .read = system_read,
    .try_read = system_try_read,
    .write = system_write,
    .resize = system_resize,
    .allocate = system_allocate,
    .sync = system_sync,
    .sync_folder = system_sync_folder,
    .push = system_push,
    .forget = system_forget,
    .direct = system_direct,
    .make_folder = system_make_folder,
    .remove_folder = system_remove_folder,
    .status = system_status,
    .list = system_list,
    .rename = system_rename,
    .link = system_link,
    .remove = system_remove,
    .free_bytes = system_free_bytes,
    .now_us = system_now_us,
};

/* ---- what every user of the table needs ---- */

void cr_files_close(const struct cr_files *files, int file)
{
    const int error = errno;
    files->close(files->context, file);
    errno = error;
}

bool cr_files_has(const struct cr_files *files, int folder, const char *name)
{
    const int file = cr_files_open(files, folder, name, O_PATH);
    if (file < 0) return errno != ENOENT;
    cr_files_close(files, file);
    return true;
}

bool cr_files_is_absent(const struct cr_files *files, const char *path)
{
    if (errno != ENOENT) return false;
    return files->status(files->context, path, &(struct stat){0}, AT_SYMLINK_NOFOLLOW) != 0 &&
           errno == ENOENT;
}

bool cr_files_write(const struct cr_files *files, int file, const void *bytes, size_t count,
                    uint64_t offset)
{
    const uint8_t *at = bytes;
    while (count > 0) {
        const ssize_t written = files->write(files->context, file, at, count, offset);
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) return false;
        if (written == 0) { /* should never happen, but would loop for ever */
            errno = EIO;
            return false;
        }
        at += written;
        count -= (size_t)written;
        offset += (uint64_t)written;
    }
    return true;
}

bool cr_files_write_direct(const struct cr_files *files, int file, const void *bytes, size_t count,
                           uint64_t offset)
{
    files->direct(files->context, file, true);
    const bool done = cr_files_write(files, file, bytes, count, offset);
    const int error = errno;
    files->direct(files->context, file, false);
    errno = error;
    return done || (error == EINVAL && cr_files_write(files, file, bytes, count, offset));
}

ssize_t cr_files_read(const struct cr_files *files, int file, void *bytes, size_t count,
                      uint64_t offset)
{
    uint8_t *at = bytes;
    size_t total = 0;
    while (total < count) {
        const ssize_t got =
            files->read(files->context, file, at + total, count - total, offset + total);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return -1;
        if (got == 0) break;
        total += (size_t)got;
    }
    return (ssize_t)total;
}

bool cr_files_is_obstacle(int error)
{
    /* File systems report wrong check sums of their own with the last two. */
    return error != ENOENT && error != EIO && error != EBADMSG && error != EUCLEAN;
}

enum cr_err cr_files_read_all(const struct cr_files *files, int file, void *bytes, size_t count,
                              uint64_t offset)
{
    const ssize_t got = cr_files_read(files, file, bytes, count, offset);
    if (got == (ssize_t)count) return CR_OK;
    return got < 0 && cr_files_is_obstacle(errno) ? CR_ERR_UNAVAILABLE : CR_ERR_CORRUPT;
}

bool cr_files_sync(const struct cr_files *files, int file)
{
    return files->sync(files->context, file) == 0;
}

bool cr_files_sync_folder(const struct cr_files *files, int folder)
{
    return files->sync_folder(files->context, folder) == 0;
}

bool cr_files_allocate(const struct cr_files *files, int file, uint64_t bytes)
{
    int error;
    do {
        error = files->allocate(files->context, file, bytes);
    } while (error == EINTR);
    errno = error;
    return error == 0;
}

bool cr_files_settle(const struct cr_files *files, int file)
{
    if (!cr_files_sync(files, file)) return false;
    /* Only a hint: if the file system ignores it, reads come from the page cache. */
    files->forget(files->context, file, 0);
    return true;
}

bool cr_files_sync_parent(const struct cr_files *files, const char *path)
{
    char parent[4096];
    const char *slash = strrchr(path, '/');
    const size_t count = slash == NULL ? 0 : (size_t)(slash - path);
    if (count >= sizeof parent) {
        errno = ENAMETOOLONG;
        return false;
    }
    if (slash == NULL) {
        memcpy(parent, ".", 2);
    } else if (count == 0) {
        memcpy(parent, "/", 2);
    } else {
        memcpy(parent, path, count);
        parent[count] = '\0';
    }
    const int folder = cr_files_open(files, CR_NO_FOLDER, parent, O_RDONLY | O_DIRECTORY);
    if (folder < 0) return false;
    const bool done = cr_files_sync_folder(files, folder);
    cr_files_close(files, folder);
    return done;
}

bool cr_files_replace(const struct cr_files *files, const char *path, const char *temporary,
                      const void *bytes, size_t count, bool is_secret)
{
    const int file =
        is_secret ? cr_files_open(files, CR_NO_FOLDER, temporary, O_WRONLY | O_CREAT | O_EXCL)
                  : files->create_like(files->context, temporary, path);
    if (file < 0) return false;
    const bool is_written =
        cr_files_write(files, file, bytes, count, 0) && cr_files_sync(files, file);
    cr_files_close(files, file);
    if (is_written && files->rename(files->context, CR_NO_FOLDER, temporary, path) == 0)
        return cr_files_sync_parent(files, path);
    const int error = errno;
    (void)cr_files_remove(files, CR_NO_FOLDER, temporary); /* made above */
    errno = error;
    return false;
}

enum cr_err cr_files_make_folder(const struct cr_files *files, const char *path,
                                 struct cr_store_failure *failure)
{
    if (files->make_folder(files->context, path) == 0) {
        if (!cr_files_sync_parent(files, path)) {
            return cr_store_fail_errno(failure, "sync the parent folder of", path);
        }
    } else if (errno != EEXIST) {
        return cr_store_fail_errno(failure, "create folder", path);
    }
    return CR_OK;
}

/* Closes `opened` on failure. */
static enum cr_err take_lock(const struct cr_files *files, int opened, const char *path, int *out,
                             struct cr_store_failure *failure)
{
    if (files->lock(files->context, opened) != 0) {
        const enum cr_err err =
            errno == EWOULDBLOCK
                ? cr_store_fail(failure, CR_ERR_BUSY, "'%s' is in use by another process", path)
                : cr_store_fail_errno(failure, "lock", path);
        cr_files_close(files, opened);
        return err;
    }
    *out = opened;
    return CR_OK;
}

enum cr_err cr_files_lock_file(const struct cr_files *files, const char *path, int *file,
                               struct cr_store_failure *failure)
{
    char name[4096 + sizeof "/lock"];
    (void)snprintf(name, sizeof name, "%s/lock", path); /* a cut name is too long to be opened */
    const int opened = cr_files_open(files, CR_NO_FOLDER, name, O_RDWR | O_CREAT);
    if (opened < 0) return cr_store_fail_errno(failure, "open", name);
    return take_lock(files, opened, path, file, failure);
}

enum cr_err cr_files_open_folder(const struct cr_files *files, const char *path, int *folder,
                                 struct cr_store_failure *failure)
{
    const enum cr_err err = cr_files_make_folder(files, path, failure);
    if (err != CR_OK) return err;
    const int opened = cr_files_open(files, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (opened < 0) return cr_store_fail_errno(failure, "open folder", path);
    return take_lock(files, opened, path, folder, failure);
}

struct emptying {
    const struct cr_files *files;
    int folder;
    bool (*keeps)(const char *name);
    bool failed;
};

static bool empty_out(void *argument, const char *name)
{
    struct emptying *emptying = argument;
    if (emptying->keeps != NULL && emptying->keeps(name)) return true;
    emptying->failed = !cr_files_remove(emptying->files, emptying->folder, name) &&
                       errno != EISDIR && errno != EPERM;
    return !emptying->failed;
}

enum cr_err cr_files_empty_folder(const struct cr_files *files, int folder, const char *name,
                                  bool (*keeps)(const char *name), struct cr_store_failure *failure)
{
    struct emptying emptying = {.files = files, .keeps = keeps};
    emptying.folder = cr_files_open(files, folder, name, O_RDONLY | O_DIRECTORY);
    if (emptying.folder < 0)
        return errno == ENOENT ? CR_OK : cr_store_fail_errno(failure, "open", name);
    enum cr_err err = CR_OK;
    if (!cr_files_list(files, emptying.folder, empty_out, &emptying))
        err = cr_store_fail_errno(failure, "list", name);
    else if (emptying.failed || !cr_files_sync_folder(files, emptying.folder))
        err = cr_store_fail_errno(failure, "delete files in", name);
    cr_files_close(files, emptying.folder);
    return err;
}

bool cr_is_zero(const uint8_t *bytes, size_t count)
{
    if (count == 0) return true;
    return bytes[0] == 0 && memcmp(bytes, bytes + 1, count - 1) == 0;
}

enum cr_err cr_store_fail(struct cr_store_failure *failure, enum cr_err err, const char *format,
                          ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(failure->text, sizeof failure->text, format, list); /* truncation is harmless */
    va_end(list);
    failure->err = err;
    return err;
}

enum cr_err cr_store_fail_errno(struct cr_store_failure *failure, const char *what,
                                const char *path)
{
    const int error = errno;
    enum cr_err err = CR_ERR_IO;
    const char *way_out = "";
    if (error == ENOSPC || error == EDQUOT || error == EFBIG) {
        err = CR_ERR_NO_SPACE;
        way_out = "; free space there (or raise the limit) and start again";
    } else if (error == EACCES || error == EPERM || error == EROFS) {
        err = CR_ERR_PERMISSION;
        if (error == EROFS) way_out = "; check the disk, and ReadWritePaths in the systemd unit";
    } else if (error == EMFILE) {
        way_out = "; raise 'ulimit -n', or LimitNOFILE in the systemd unit";
    }
    return cr_store_fail(failure, err, "cannot %s '%s': %s%s", what, path, strerror(error),
                         way_out);
}
