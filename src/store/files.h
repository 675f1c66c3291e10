/* SPDX-License-Identifier: Apache-2.0 */
/* files.h: all disk I/O of the store, as one table of functions. The node uses system calls; tests
 * and the simulator use a disk in memory (memory_disk.h). Only backups (backup.h), which go to any
 * folder of an operator, also call the system directly. Below the table are the messages that an
 * operator reads when a call fails. */
#ifndef CR_STORE_FILES_H
#define CR_STORE_FILES_H

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/base.h"

struct cr_store_failure {
    enum cr_err err;
    char text[1024]; /* "cannot write '/var/lib/creto/log/00000007.seg': No space left on device" */
};

/* In place of a folder, for a name that is a whole path. */
enum { CR_NO_FOLDER = AT_FDCWD };

/* For each name in a folder. False ends the list. */
typedef bool cr_files_each(void *argument, const char *name);

enum { CR_FILES_DIRECT_BYTES = 4096 };

/* Each call returns what its man page says: -1 and errno on failure, unless noted otherwise.
 * Folders are opened like files. A name is relative to the folder argument before it. */
struct cr_files {
    void *context; /* first argument of every call */
    /* openat: O_CLOEXEC is added, and a new file has mode 0600 */
    int (*open)(void *, int folder, const char *name, int flags);
    /* Opens a new file for writing. It gets the owner and mode of the file `like`, as far as we may
     * set them; mode 0644 if there is no such file. */
    int (*create_like)(void *, const char *path, const char *like);
    void (*close)(void *, int file);
    int (*lock)(void *, int file);     /* flock, without waiting */
    int64_t (*size)(void *, int file); /* 0 for anything but a regular file */
    /* A number that no other file has, not even a copy of this one; never 0. It is the same after a
     * restart. */
    int (*identify)(void *, int file, uint64_t *id);
    /* Where `identify` gives a new file the number of a deleted one, this tells them apart. 0: it
     * is not needed, or not known. May be NULL. */
    uint64_t (*generation)(void *, int file);
    ssize_t (*read)(void *, int file, void *bytes, size_t count, uint64_t offset);
    /* Like `read`, but it does not wait for the device. What is not in memory gives EAGAIN, and is
     * fetched in the background. */
    ssize_t (*try_read)(void *, int file, void *bytes, size_t count, uint64_t offset);
    ssize_t (*write)(void *, int file, const void *bytes, size_t count, uint64_t offset);
    int (*resize)(void *, int file, uint64_t bytes);
    int (*allocate)(void *, int file, uint64_t bytes); /* posix_fallocate: returns the error */
    int (*sync)(void *, int file);                     /* fdatasync */
    int (*sync_folder)(void *, int folder);            /* names that were added or removed */
    /* Hints whose failures are ignored: `push` starts writeback of part of a file, and `forget`
     * drops the cached pages of its first `bytes`; 0: all. */
    void (*push)(void *, int file, uint64_t offset, uint64_t bytes);
    void (*forget)(void *, int file, uint64_t bytes);
    /* A hint, too: O_DIRECT. While it is on, the memory, offset and size of each write must be
     * multiples of CR_FILES_DIRECT_BYTES. */
    void (*direct)(void *, int file, bool on);

    int (*make_folder)(void *, const char *path); /* mode 0700 */
    int (*remove_folder)(void *, const char *path);
    /* fstatat. Callers use only type, size, device, inode and the count of links. */
    int (*status)(void *, const char *path, struct stat *out, int flags);
    int (*list)(void *, int folder, cr_files_each *each, void *argument);
    int (*rename)(void *, int folder, const char *from, const char *to);
    int (*link)(void *, const char *from, const char *to);
    int (*remove)(void *, int folder, const char *name);
    uint64_t (*free_bytes)(void *, int folder); /* UINT64_MAX: not known */
    uint64_t (*now_us)(void *);                 /* to measure how long a sync takes */
};

extern const struct cr_files cr_files_system;

static inline int cr_files_open(const struct cr_files *files, int folder, const char *name,
                                int flags)
{
    return files->open(files->context, folder, name, flags);
}
/* Keeps errno, so that a caller can first close and then report. */
void cr_files_close(const struct cr_files *files, int file);
static inline int64_t cr_files_size(const struct cr_files *files, int file)
{
    return files->size(files->context, file);
}
static inline bool cr_files_remove(const struct cr_files *files, int folder, const char *name)
{
    return files->remove(files->context, folder, name) == 0;
}
static inline bool cr_files_list(const struct cr_files *files, int folder, cr_files_each *each,
                                 void *argument)
{
    return files->list(files->context, folder, each, argument) == 0;
}
/* False only if there is no such name. */
bool cr_files_has(const struct cr_files *files, int folder, const char *name);
/* After `path` could not be opened: whether it is certain that there is no such name. A dangling
 * link is not absent, because it may point to a disk that is not mounted. */
bool cr_files_is_absent(const struct cr_files *files, const char *path);

/* Writes all of it: goes on after a short write and after EINTR. False: errno says why. */
CR_MUST_CHECK bool cr_files_write(const struct cr_files *files, int file, const void *bytes,
                                  size_t count, uint64_t offset);
/* The same past the page cache, if the file system allows it. See `direct` for the alignment. */
CR_MUST_CHECK bool cr_files_write_direct(const struct cr_files *files, int file, const void *bytes,
                                         size_t count, uint64_t offset);
/* Reads up to `count` bytes, fewer only at the end of the file. -1: errno says why. */
CR_MUST_CHECK ssize_t cr_files_read(const struct cr_files *files, int file, void *bytes,
                                    size_t count, uint64_t offset);
/* Whether this errno is about the environment: limits, rights, a lost mount. It says nothing about
 * the contents of a file, so it must never be taken for damage. */
bool cr_files_is_obstacle(int error);
/* Reads exactly `count` bytes. CR_ERR_CORRUPT: the file is too short, or the disk cannot read it.
 * CR_ERR_UNAVAILABLE: errno has an obstacle. */
CR_MUST_CHECK enum cr_err cr_files_read_all(const struct cr_files *files, int file, void *bytes,
                                            size_t count, uint64_t offset);
/* Never repeated after a failure: the kernel may have marked the lost pages clean, and a second
 * call would succeed without having written them. */
CR_MUST_CHECK bool cr_files_sync(const struct cr_files *files, int file);
CR_MUST_CHECK bool cr_files_sync_folder(const struct cr_files *files, int folder);
/* Makes the file at least `bytes` long with all its blocks allocated. */
CR_MUST_CHECK bool cr_files_allocate(const struct cr_files *files, int file, uint64_t bytes);
/* Makes what a reader sees the same as what the device holds: writes what is dirty, then drops the
 * cached pages. Without it, pages whose write had failed before a restart would be taken for
 * stored. */
CR_MUST_CHECK bool cr_files_settle(const struct cr_files *files, int file);
/* Syncs the folder that holds `path`. */
CR_MUST_CHECK bool cr_files_sync_parent(const struct cr_files *files, const char *path);
/* Writes the new file `temporary`, and durably renames it to `path`. A secret gets mode 0600; any
 * other file keeps its owner and mode. False: errno says why. */
CR_MUST_CHECK bool cr_files_replace(const struct cr_files *files, const char *path,
                                    const char *temporary, const void *bytes, size_t count,
                                    bool is_secret);
/* Makes the folder `path` and its name durable, unless it is there. */
CR_MUST_CHECK enum cr_err cr_files_make_folder(const struct cr_files *files, const char *path,
                                               struct cr_store_failure *failure);
/* Locks the file "lock" in the folder `path`, for as long as *file is open. On NFS, only the lock
 * of a file keeps other machines out. Released programs know only that of the folder. */
CR_MUST_CHECK enum cr_err cr_files_lock_file(const struct cr_files *files, const char *path,
                                             int *file, struct cr_store_failure *failure);
/* Opens the folder `path`, making it and its name durable when it is not there, and takes its lock.
 * The lock lives as long as *folder. */
CR_MUST_CHECK enum cr_err cr_files_open_folder(const struct cr_files *files, const char *path,
                                               int *folder, struct cr_store_failure *failure);

/* Deletes all files in `name`, but no folders; nothing if there is no such folder. `keeps`: names
 * that stay; NULL: none. It syncs the folder. */
CR_MUST_CHECK enum cr_err cr_files_empty_folder(const struct cr_files *files, int folder,
                                                const char *name, bool (*keeps)(const char *name),
                                                struct cr_store_failure *failure);

bool cr_is_zero(const uint8_t *bytes, size_t count);

/* Fills in the failure and returns its error. */
__attribute__((format(printf, 3, 4))) enum cr_err
cr_store_fail(struct cr_store_failure *failure, enum cr_err err, const char *format, ...);
/* "cannot <what> '<path>': <errno in words>", with a remedy where there is one. */
enum cr_err cr_store_fail_errno(struct cr_store_failure *failure, const char *what,
                                const char *path);

#endif
