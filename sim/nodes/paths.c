/* SPDX-License-Identifier: Apache-2.0 */
/* paths.c: calls that reach files without store/files.h. They go to the disk of the running thread,
 * which has no absolute paths. */
#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>

#include "crypto/new_file.h"
#include "os/clock.h"
#include "repair/job.h"
#include "threads.h"

static const struct cr_files *const io = &cr_files_system;

static int fail_with(int error)
{
    errno = error;
    return -1;
}

static struct cr_repair_path path_at(int folder, const char *name)
{
    if (folder == AT_FDCWD) return cr_repair_path("%s", name);
    return cr_repair_path("%s/%s", cr_memory_disk_folder(io->context, folder), name);
}

/* ---- names ---- */

static int open_at(int folder, const char *name, int flags, ...)
{
    if (folder == -1) return fail_with(EBADF);
    return name[0] == '/' ? fail_with(ENOENT) : cr_files_open(io, folder, name, flags);
}
CR_REPLACE(openat, open_at);

static int open_path(const char *path, int flags, ...)
{
    return open_at(AT_FDCWD, path, flags);
}
CR_REPLACE(open, open_path);

/* The disk keeps no times, so each file seems to have changed just now. */
static int stat_file(int fd, struct stat *out)
{
    uint64_t id;
    CR_ASSERT(io->identify(io->context, fd, &id) == 0);
    *out = (struct stat){.st_mode = cr_memory_disk_folder(io->context, fd) ? S_IFDIR : S_IFREG,
                         .st_size = cr_files_size(io, fd),
                         .st_ino = id,
                         .st_nlink = 1,
                         .st_mtim = cr_timespec_of_us(cr_wall_ms() * CR_MS)};
    return 0;
}
CR_REPLACE(fstat, stat_file);

static int stat_at(int folder, const char *name, struct stat *out, int flags)
{
    const int fd = open_at(folder, name, O_RDONLY);
    (void)flags;
    if (fd < 0) return -1;
    (void)stat_file(fd, out);
    cr_files_close(io, fd);
    return 0;
}
CR_REPLACE(fstatat, stat_at);

static int stat_path(const char *path, struct stat *out)
{
    return stat_at(AT_FDCWD, path, out, 0);
}
CR_REPLACE(lstat, stat_path);
CR_REPLACE(stat, stat_path);

static int find_at(int folder, const char *name, int mode, int flags)
{
    (void)mode, (void)flags;
    return name[0] != '/' && cr_files_has(io, folder, name) ? 0 : fail_with(ENOENT);
}
CR_REPLACE(faccessat, find_at);

static int find_path(const char *path, int mode)
{
    return find_at(AT_FDCWD, path, mode, 0);
}
CR_REPLACE(access, find_path);

static int rename_at(int from_folder, const char *from, int to_folder, const char *to)
{
    return io->rename(io->context, CR_NO_FOLDER, path_at(from_folder, from).text,
                      path_at(to_folder, to).text);
}
CR_REPLACE(renameat, rename_at);

static int rename_path(const char *from, const char *to)
{
    return rename_at(AT_FDCWD, from, AT_FDCWD, to);
}
CR_REPLACE(rename, rename_path);

static int remove_at(int folder, const char *name, int flags)
{
    if (flags & AT_REMOVEDIR) return io->remove_folder(io->context, path_at(folder, name).text);
    return io->remove(io->context, folder, name);
}
CR_REPLACE(unlinkat, remove_at);

static int remove_path(const char *path)
{
    return remove_at(AT_FDCWD, path, 0);
}
CR_REPLACE(unlink, remove_path);

/* ---- folders ---- */

static int make_folder(const char *path, mode_t mode)
{
    (void)mode;
    return io->make_folder(io->context, path);
}
CR_REPLACE(mkdir, make_folder);

static int make_folder_at(int folder, const char *name, mode_t mode)
{
    return make_folder(path_at(folder, name).text, mode);
}
CR_REPLACE(mkdirat, make_folder_at);

static int remove_folder(const char *path)
{
    return remove_at(AT_FDCWD, path, AT_REMOVEDIR);
}
CR_REPLACE(rmdir, remove_folder);

struct listing {
    int folder;
    json_t *names;
    size_t next;
    struct dirent entry;
};

static bool add_name(void *names, const char *name)
{
    return json_array_append_new(names, json_string(name)) == 0;
}

static struct listing *open_listing(int folder)
{
    struct listing *listing = cr_world_take(sizeof *listing);
    *listing = (struct listing){.folder = folder, .names = json_array()};
    CR_ASSERT(cr_files_list(io, folder, add_name, listing->names));
    return listing;
}
CR_REPLACE(fdopendir, open_listing);

static struct listing *open_listing_of(const char *path)
{
    const int folder = open_path(path, O_RDONLY | O_DIRECTORY);
    return folder < 0 ? NULL : open_listing(folder);
}
CR_REPLACE(opendir, open_listing_of);

static struct dirent *read_listing(struct listing *listing)
{
    const char *name = json_string_value(json_array_get(listing->names, listing->next++));
    if (!name) return NULL;
    snprintf(listing->entry.d_name, sizeof listing->entry.d_name, "%s", name);
    return &listing->entry;
}
CR_REPLACE(readdir, read_listing);

static int close_listing(struct listing *listing)
{
    cr_files_close(io, listing->folder);
    json_decref(listing->names);
    free(listing);
    return 0;
}
CR_REPLACE(closedir, close_listing);

/* A full disk comes without a warning. */
static int hide_free_space(const char *path, struct statvfs *out)
{
    (void)path, (void)out;
    return fail_with(ENOSYS);
}
CR_REPLACE(statvfs, hide_free_space);

static mode_t keep_mask(mode_t mask)
{
    return mask;
}
CR_REPLACE(umask, keep_mask);

static int reserve_nothing(int fd, int mode, off_t offset, off_t count)
{
    (void)fd, (void)mode, (void)offset, (void)count;
    return fail_with(EOPNOTSUPP);
}
CR_REPLACE(fallocate, reserve_nothing);

/* ---- whole files ---- */

static bool load_text(const char *path, size_t bytes_max, struct cr_text_file *out)
{
    return find_path(path, 0) == 0 && cr_repair_load_text(io, path, bytes_max, out);
}
CR_REPLACE(cr_text_file_open, load_text);

static FILE *stream_file(int fd, const char *mode)
{
    const size_t count = (size_t)cr_files_size(io, fd);
    void *bytes = cr_world_take(count + 1);
    FILE *stream = fmemopen(NULL, count + 1, "w+");
    CR_ASSERT(mode[0] == 'r' && cr_files_read_all(io, fd, bytes, count, 0) == CR_OK);
    CR_ASSERT(stream && fwrite(bytes, 1, count, stream) == count);
    free(bytes);
    cr_files_close(io, fd);
    rewind(stream);
    return stream;
}
CR_REPLACE(fdopen, stream_file);

static FILE *open_stream(const char *path, const char *mode)
{
    const int fd = open_path(path, O_RDONLY);
    return fd < 0 ? NULL : stream_file(fd, mode);
}
CR_REPLACE(fopen, open_stream);

static json_t *load_json(const char *path, size_t flags, json_error_t *error)
{
    FILE *stream = open_stream(path, "r");
    json_t *json = json_loadf(stream, flags, error);
    if (stream) fclose(stream);
    return json;
}
CR_REPLACE(json_load_file, load_json);

static bool write_new(const char *path, const void *bytes, size_t count, enum cr_readers readers)
{
    if (find_path(path, 0) != 0)
        return cr_repair_save(io, path, bytes, count, readers == CR_READERS_OWNER);
    errno = EEXIST;
    return false;
}
CR_REPLACE(cr_new_file, write_new);

static int lock_file(int fd, int how)
{
    (void)how;
    return io->lock(io->context, fd);
}
CR_REPLACE(flock, lock_file);
