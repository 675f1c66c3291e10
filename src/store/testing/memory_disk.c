/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/memory_disk.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    PATH_BYTES = 1024,
    FIRST_FILE = 1 << 20, /* above real descriptors, so mixing them up fails at once */
};

enum sector_state {
    SYNCED = 0,
    UNSYNCED, /* the device has `old` or the new bytes */
    LOST,     /* the device has `old`, and a later sync does not write the new bytes */
};

struct old_sector {
    uint32_t number;
    uint8_t bytes[CR_SECTOR_BYTES]; /* on the device */
};

struct inode {
    uint64_t id;
    uint32_t refs; /* names and open files */
    bool is_locked;
    char *folder;   /* path of a folder; NULL: a file */
    uint8_t *bytes; /* as readers see them; zero behind `count` */
    uint64_t count, max;
    uint64_t device_count;
    uint8_t *states; /* enum sector_state of `max` bytes */
    struct old_sector *old;
    uint32_t old_count, old_max;
    /* The device has zeros from sector `zero_from` on, for which there is no `old`. Readers see
     * something else up to `fresh_to`. */
    uint64_t zero_from, fresh_to;
    struct inode *copy; /* while a disk is copied */
};

struct name {
    char *path;
    struct inode *inode; /* NULL: removed */
    bool joined;         /* happens together with the next change */
};

struct names {
    struct name *items;
    uint32_t count, max;
};

struct open_file {
    struct inode *inode; /* NULL: free */
    bool has_lock;
};

struct cr_memory_disk {
    struct cr_files files;
    struct cr_disk_faults faults;
    pthread_mutex_t lock;
    uint64_t bytes, inodes_total, now_us;
    struct names names;   /* as readers see them */
    struct names device;  /* as the device has them */
    struct names changes; /* not yet on the device, oldest first */
    struct open_file *opened;
    uint32_t opened_count;
};

/* ---- memory ---- */

static void *take(size_t bytes)
{
    void *memory = calloc(1, bytes);
    CR_ASSERT(memory != NULL);
    return memory;
}

/* `list` has `count` items. Makes room for one more. */
static void *grow(void *list, uint32_t count, uint32_t *max, size_t item_bytes)
{
    if (count < *max) return list;
    *max = *max == 0 ? 16 : 2 * *max;
    void *grown = realloc(list, *max * item_bytes);
    CR_ASSERT(grown != NULL);
    return grown;
}

static void give_inode(struct cr_memory_disk *disk, struct inode *inode)
{
    if (inode == NULL || --inode->refs > 0) return;
    disk->bytes -= inode->count;
    free(inode->folder);
    free(inode->bytes);
    free(inode->states);
    free(inode->old);
    free(inode);
}

static struct inode *new_inode(struct cr_memory_disk *disk, const char *folder)
{
    struct inode *inode = take(sizeof *inode);
    inode->id = ++disk->inodes_total;
    if (folder != NULL) inode->folder = strdup(folder);
    CR_ASSERT(folder == NULL || inode->folder != NULL);
    return inode;
}

/* ---- names ---- */

static struct name *find(const struct names *names, const char *path)
{
    for (uint32_t i = 0; i < names->count; i++)
        if (strcmp(names->items[i].path, path) == 0) return &names->items[i];
    return NULL;
}

static void add_name(struct names *names, const char *path, struct inode *inode, bool joined)
{
    names->items = grow(names->items, names->count, &names->max, sizeof names->items[0]);
    names->items[names->count++] =
        (struct name){.path = strdup(path), .inode = inode, .joined = joined};
    if (inode != NULL) inode->refs++;
}

static void remove_name(struct cr_memory_disk *disk, struct names *names, uint32_t at)
{
    give_inode(disk, names->items[at].inode);
    free(names->items[at].path);
    names->count--;
    memmove(&names->items[at], &names->items[at + 1], (names->count - at) * sizeof names->items[0]);
}

static void clear_names(struct cr_memory_disk *disk, struct names *names)
{
    while (names->count > 0)
        remove_name(disk, names, names->count - 1);
}

/* `inode` NULL: removes the name. */
static void set_name(struct cr_memory_disk *disk, struct names *names, const char *path,
                     struct inode *inode)
{
    const struct name *old = find(names, path);
    const uint32_t at = old == NULL ? UINT32_MAX : (uint32_t)(old - names->items);
    if (inode != NULL) add_name(names, path, inode, false);
    if (at != UINT32_MAX) remove_name(disk, names, at);
}

static void change_name(struct cr_memory_disk *disk, const char *path, struct inode *inode,
                        bool joined)
{
    add_name(&disk->changes, path, inode, joined);
    set_name(disk, &disk->names, path, inode);
}

/* The name that `path` has in this folder; NULL: it is not there, or below another folder in it. */
static const char *name_in(const char *folder, const char *path)
{
    const size_t count = strlen(folder);
    const char *name = path;
    if (count > 0) {
        if (strncmp(path, folder, count) != 0 || path[count] != '/') return NULL;
        name += count + 1;
    }
    return name[0] != '\0' && strchr(name, '/') == NULL ? name : NULL;
}

static bool is_at_or_below(const char *path, const char *folder)
{
    const size_t count = strlen(folder);
    return strncmp(path, folder, count) == 0 && (path[count] == '/' || path[count] == '\0');
}

static void apply_change(struct cr_memory_disk *disk, uint32_t at)
{
    const struct name *change = &disk->changes.items[at];
    set_name(disk, &disk->device, change->path, change->inode);
    remove_name(disk, &disk->changes, at);
}

static bool has_parent(const struct cr_memory_disk *disk, const char *path)
{
    char parent[PATH_BYTES];
    const char *slash = strrchr(path, '/');
    if (slash == NULL) return true;
    (void)snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
    const struct name *name = find(&disk->names, parent);
    return name != NULL && name->inode->folder != NULL;
}

/* ---- open files ---- */

static struct inode *inode_of(const struct cr_memory_disk *disk, int file)
{
    CR_ASSERT(file >= FIRST_FILE && (uint32_t)(file - FIRST_FILE) < disk->opened_count);
    struct inode *inode = disk->opened[file - FIRST_FILE].inode;
    CR_ASSERT(inode != NULL);
    return inode;
}

static int open_inode(struct cr_memory_disk *disk, struct inode *inode)
{
    uint32_t at = 0;
    while (at < disk->opened_count && disk->opened[at].inode != NULL)
        at++;
    if (at == disk->opened_count) {
        void *grown = realloc(disk->opened, ++disk->opened_count * sizeof disk->opened[0]);
        CR_ASSERT(grown != NULL);
        disk->opened = grown;
    }
    disk->opened[at] = (struct open_file){.inode = inode};
    inode->refs++;
    return FIRST_FILE + (int)at;
}

static void close_file(struct cr_memory_disk *disk, uint32_t at)
{
    struct open_file *file = &disk->opened[at];
    if (file->has_lock) file->inode->is_locked = false;
    give_inode(disk, file->inode);
    *file = (struct open_file){.inode = NULL};
}

/* The path of a name in an open folder. */
static void path_of_name(const struct cr_memory_disk *disk, int folder, const char *name,
                         char path[PATH_BYTES])
{
    const char *parent = folder == CR_NO_FOLDER ? "" : inode_of(disk, folder)->folder;
    const bool is_parent = strcmp(name, ".") == 0;
    const char *slash = parent[0] != '\0' && !is_parent ? "/" : "";
    CR_ASSERT(name[0] != '/'); /* there is no root but the working directory */
    const int count = snprintf(path, PATH_BYTES, "%s%s%s", parent, slash, is_parent ? "" : name);
    CR_ASSERT(count >= 0 && count < PATH_BYTES);
}

/* ---- bytes ---- */

static void make_room(struct inode *inode, uint64_t wanted)
{
    const uint64_t sectors = (wanted + CR_SECTOR_BYTES - 1) / CR_SECTOR_BYTES;
    const uint64_t old_sectors = inode->max / CR_SECTOR_BYTES;
    if (sectors <= old_sectors) return;
    const uint64_t all = inode->max == 0 ? sectors : sectors + old_sectors;
    uint8_t *bytes = take(all * CR_SECTOR_BYTES); /* not realloc: untouched zeros cost nothing */
    uint8_t *states = take(all);
    if (inode->count > 0) memcpy(bytes, inode->bytes, inode->max);
    if (inode->states != NULL) memcpy(states, inode->states, old_sectors);
    free(inode->bytes);
    free(inode->states);
    inode->bytes = bytes;
    inode->states = states;
    inode->max = all * CR_SECTOR_BYTES;
}

static bool set_count(struct cr_memory_disk *disk, struct inode *inode, uint64_t count)
{
    const uint64_t bytes = disk->bytes - inode->count + count;
    if (disk->faults.bytes_max != 0 && count > inode->count && bytes > disk->faults.bytes_max) {
        errno = ENOSPC;
        return false;
    }
    make_room(inode, count);
    disk->bytes = bytes;
    inode->count = count;
    return true;
}

/* Saves the device's contents of a range that is about to change. */
static void keep_old(struct inode *inode, uint64_t offset, uint64_t count)
{
    if (count == 0) return;
    const uint64_t end = (offset + count - 1) / CR_SECTOR_BYTES + 1;
    if (end > inode->zero_from && end > inode->fresh_to) inode->fresh_to = end;
    for (uint64_t i = offset / CR_SECTOR_BYTES; i < end && i < inode->zero_from; i++) {
        const bool is_kept = inode->states[i] != SYNCED;
        inode->states[i] = UNSYNCED;
        if (is_kept) continue;
        inode->old = grow(inode->old, inode->old_count, &inode->old_max, sizeof inode->old[0]);
        struct old_sector *old = &inode->old[inode->old_count++];
        old->number = (uint32_t)i;
        memcpy(old->bytes, inode->bytes + i * CR_SECTOR_BYTES, CR_SECTOR_BYTES);
    }
}

static void overwrite(struct inode *inode, uint64_t offset, const uint8_t *bytes, uint64_t count)
{
    /* Only the first sector of a guard's slot changes, and the simulator writes many. */
    const size_t first = CR_SECTOR_BYTES;
    if (bytes != NULL && count > first && inode->old_count == 0 &&
        memcmp(inode->bytes + offset + first, bytes + first, count - first) == 0)
        count = first;
    keep_old(inode, offset, count);
    if (bytes != NULL)
        memcpy(inode->bytes + offset, bytes, count);
    else if (count > 0)
        memset(inode->bytes + offset, 0, count);
}

/* Settles the sectors that were never synced: those for which `is_there` is false become zeros. */
static void settle_fresh(struct inode *inode, bool (*is_there)(const void *), const void *argument)
{
    for (uint64_t i = inode->zero_from; is_there != NULL && i < inode->fresh_to; i++)
        if (!is_there(argument)) memset(inode->bytes + i * CR_SECTOR_BYTES, 0, CR_SECTOR_BYTES);
    if (inode->fresh_to > inode->zero_from) inode->zero_from = inode->fresh_to;
}

/* Removes sector `at` from the list of old ones. `back`: readers see the old bytes again. */
static void settle_sector(struct inode *inode, uint32_t at, bool back)
{
    const struct old_sector *old = &inode->old[at];
    const uint64_t offset = (uint64_t)old->number * CR_SECTOR_BYTES;
    if (back) memcpy(inode->bytes + offset, old->bytes, CR_SECTOR_BYTES);
    inode->states[old->number] = SYNCED;
    if (at < --inode->old_count) inode->old[at] = inode->old[inode->old_count];
}

static bool resize_inode(struct cr_memory_disk *disk, struct inode *inode, uint64_t count)
{
    if (count < inode->count) overwrite(inode, count, NULL, inode->count - count);
    return set_count(disk, inode, count);
}

/* ---- faults ---- */

static bool fails(struct cr_memory_disk *disk)
{
    if (++disk->faults.calls != disk->faults.fail_at) return false;
    disk->faults.hit = true;
    errno = disk->faults.error;
    return true;
}

static bool is_interrupted(struct cr_memory_disk *disk)
{
    if (!disk->faults.is_choppy || disk->faults.calls++ % 3 != 0) return false;
    errno = EINTR;
    return true;
}

static struct cr_memory_disk *enter(void *context)
{
    struct cr_memory_disk *disk = context;
    pthread_mutex_lock(&disk->lock);
    return disk;
}

/* Ends a call and returns `result`. A result that is not negative means that the disk changed. */
static int leave(struct cr_memory_disk *disk, int result)
{
    const int error = errno;
    pthread_mutex_unlock(&disk->lock);
    if (result >= 0 && disk->faults.after != NULL) disk->faults.after();
    errno = error;
    return result;
}

static int leave_unchanged(struct cr_memory_disk *disk, int result)
{
    pthread_mutex_unlock(&disk->lock);
    return result;
}

static int refuse(int error)
{
    errno = error;
    return -1;
}

/* ---- the table: files ---- */

static bool is_out_of_names(const struct cr_memory_disk *disk)
{
    return disk->faults.names_max != 0 && disk->names.count >= disk->faults.names_max;
}

static int create_file(struct cr_memory_disk *disk, const char *path)
{
    if (!has_parent(disk, path)) return refuse(ENOENT);
    if (is_out_of_names(disk)) return refuse(ENOSPC);
    if (fails(disk)) return -1;
    struct inode *inode = new_inode(disk, NULL);
    change_name(disk, path, inode, false);
    return open_inode(disk, inode);
}

static int memory_open(void *context, int folder, const char *name, int flags)
{
    struct cr_memory_disk *disk = enter(context);
    char path[PATH_BYTES];
    path_of_name(disk, folder, name, path);
    const struct name *found = find(&disk->names, path);
    if (found == NULL && (flags & O_CREAT) != 0) return leave(disk, create_file(disk, path));
    if (found == NULL) return leave_unchanged(disk, refuse(ENOENT));
    struct inode *inode = found->inode;
    if (inode->folder == NULL && (flags & O_DIRECTORY) != 0)
        return leave_unchanged(disk, refuse(ENOTDIR));
    if (inode->folder != NULL && (flags & O_ACCMODE) != O_RDONLY)
        return leave_unchanged(disk, refuse(EISDIR));
    if ((flags & O_TRUNC) == 0) return leave_unchanged(disk, open_inode(disk, inode));
    if (fails(disk)) return leave(disk, -1);
    (void)resize_inode(disk, inode, 0); /* shrinking cannot fail */
    return leave(disk, open_inode(disk, inode));
}

static int memory_create_like(void *context, const char *path, const char *like)
{
    struct cr_memory_disk *disk = enter(context);
    (void)like; /* this disk has no owners or modes */
    if (find(&disk->names, path) != NULL) return leave_unchanged(disk, refuse(EEXIST));
    return leave(disk, create_file(disk, path));
}

static void memory_close(void *context, int file)
{
    struct cr_memory_disk *disk = enter(context);
    (void)inode_of(disk, file); /* asserts that the file is open */
    close_file(disk, (uint32_t)(file - FIRST_FILE));
    (void)leave_unchanged(disk, 0);
}

static int memory_lock(void *context, int file)
{
    struct cr_memory_disk *disk = enter(context);
    struct inode *inode = inode_of(disk, file);
    if (inode->is_locked) return leave_unchanged(disk, refuse(EWOULDBLOCK));
    inode->is_locked = disk->opened[file - FIRST_FILE].has_lock = true;
    return leave_unchanged(disk, 0);
}

static int64_t memory_size(void *context, int file)
{
    struct cr_memory_disk *disk = enter(context);
    const int64_t count = (int64_t)inode_of(disk, file)->count;
    (void)leave_unchanged(disk, 0);
    return count;
}

static int memory_identify(void *context, int file, uint64_t *id)
{
    struct cr_memory_disk *disk = enter(context);
    *id = inode_of(disk, file)->id;
    return leave_unchanged(disk, 0);
}

static ssize_t memory_read(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    struct cr_memory_disk *disk = enter(context);
    const struct inode *inode = inode_of(disk, file);
    if (is_interrupted(disk)) return leave_unchanged(disk, -1);
    if (disk->faults.is_choppy && count > 5) count = 5;
    const uint64_t there = offset < inode->count ? inode->count - offset : 0;
    if (count > there) count = there;
    if (count > 0) memcpy(bytes, inode->bytes + offset, count);
    (void)leave_unchanged(disk, 0);
    return (ssize_t)count;
}

static ssize_t memory_write(void *context, int file, const void *bytes, size_t count,
                            uint64_t offset)
{
    struct cr_memory_disk *disk = enter(context);
    struct inode *inode = inode_of(disk, file);
    if (is_interrupted(disk)) return leave_unchanged(disk, -1);
    if (disk->faults.is_choppy && count > 7) count = 7;
    const bool failed = fails(disk);
    const int error = errno;
    if (failed) count /= 2;
    const uint64_t end = offset + count;
    if (end > inode->count && !set_count(disk, inode, end)) return leave(disk, -1);
    overwrite(inode, offset, bytes, count);
    errno = error;
    return leave(disk, failed ? -1 : 0) < 0 ? -1 : (ssize_t)count;
}

static int memory_resize(void *context, int file, uint64_t bytes)
{
    struct cr_memory_disk *disk = enter(context);
    struct inode *inode = inode_of(disk, file);
    return leave(disk, !fails(disk) && resize_inode(disk, inode, bytes) ? 0 : -1);
}

static int memory_allocate(void *context, int file, uint64_t bytes)
{
    struct cr_memory_disk *disk = enter(context);
    struct inode *inode = inode_of(disk, file);
    const bool done = !fails(disk) && (bytes <= inode->count || set_count(disk, inode, bytes));
    const int error = done ? 0 : errno;
    (void)leave(disk, done ? 0 : -1);
    return error;
}

/* After a failed sync readers still see what was written, but no later sync writes it. */
static void lose_unsynced(struct inode *inode)
{
    for (; inode->zero_from < inode->fresh_to; inode->zero_from++) {
        inode->old = grow(inode->old, inode->old_count, &inode->old_max, sizeof inode->old[0]);
        inode->old[inode->old_count++] = (struct old_sector){.number = (uint32_t)inode->zero_from};
    }
    for (uint32_t i = 0; i < inode->old_count; i++)
        inode->states[inode->old[i].number] = LOST;
}

static int memory_sync(void *context, int file)
{
    struct cr_memory_disk *disk = enter(context);
    struct inode *inode = inode_of(disk, file);
    if (fails(disk)) {
        lose_unsynced(inode);
        return leave(disk, -1);
    }
    if (disk->faults.ignores_syncs) return leave(disk, 0);
    for (uint32_t i = inode->old_count; i-- > 0;)
        if (inode->states[inode->old[i].number] == UNSYNCED) settle_sector(inode, i, false);
    settle_fresh(inode, NULL, NULL);
    inode->device_count = inode->count;
    return leave(disk, 0);
}

/* A part of each file counts as not cached, so that callers take both paths. */
static ssize_t memory_try_read(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    return offset / 4096 % 4 == 3 ? refuse(EAGAIN)
                                  : memory_read(context, file, bytes, count, offset);
}

static void memory_push(void *context, int file, uint64_t offset, uint64_t bytes)
{
    (void)context, (void)file, (void)offset, (void)bytes; /* a crash decides what was written */
}

static void memory_direct(void *context, int file, bool on)
{
    (void)context, (void)file, (void)on; /* only a sync makes anything durable */
}

static void memory_forget(void *context, int file, uint64_t bytes)
{
    struct cr_memory_disk *disk = enter(context);
    struct inode *inode = inode_of(disk, file);
    for (uint32_t i = inode->old_count; i-- > 0;) {
        const uint64_t sector = inode->old[i].number;
        if (inode->states[sector] == LOST && (bytes == 0 || sector * CR_SECTOR_BYTES < bytes))
            settle_sector(inode, i, true);
    }
    (void)leave_unchanged(disk, 0);
}

/* ---- the table: names ---- */

static int memory_make_folder(void *context, const char *path)
{
    struct cr_memory_disk *disk = enter(context);
    if (find(&disk->names, path) != NULL) return leave_unchanged(disk, refuse(EEXIST));
    if (!has_parent(disk, path)) return leave_unchanged(disk, refuse(ENOENT));
    if (is_out_of_names(disk)) return leave_unchanged(disk, refuse(ENOSPC));
    if (fails(disk)) return leave(disk, -1);
    change_name(disk, path, new_inode(disk, path), false);
    return leave(disk, 0);
}

static int memory_remove_folder(void *context, const char *path)
{
    struct cr_memory_disk *disk = enter(context);
    const struct name *found = find(&disk->names, path);
    if (found == NULL) return leave_unchanged(disk, refuse(ENOENT));
    if (found->inode->folder == NULL) return leave_unchanged(disk, refuse(ENOTDIR));
    for (uint32_t i = 0; i < disk->names.count; i++)
        if (name_in(path, disk->names.items[i].path) != NULL)
            return leave_unchanged(disk, refuse(ENOTEMPTY));
    if (fails(disk)) return leave(disk, -1);
    change_name(disk, path, NULL, false);
    return leave(disk, 0);
}

static int memory_status(void *context, const char *path, struct stat *out, int flags)
{
    struct cr_memory_disk *disk = enter(context);
    const struct name *found = find(&disk->names, path);
    (void)flags; /* this disk has no symbolic links */
    if (found == NULL) return leave_unchanged(disk, refuse(ENOENT));
    const struct inode *inode = found->inode;
    *out = (struct stat){.st_mode = inode->folder != NULL ? S_IFDIR : S_IFREG,
                         .st_size = (off_t)inode->count,
                         .st_ino = inode->id};
    for (uint32_t i = 0; i < disk->names.count; i++)
        out->st_nlink += disk->names.items[i].inode == inode;
    return leave_unchanged(disk, 0);
}

static int memory_sync_folder(void *context, int folder)
{
    struct cr_memory_disk *disk = enter(context);
    const char *path = inode_of(disk, folder)->folder;
    if (fails(disk)) return leave(disk, -1);
    for (uint32_t i = 0; i < disk->changes.count && !disk->faults.ignores_syncs;) {
        if (name_in(path, disk->changes.items[i].path) != NULL)
            apply_change(disk, i);
        else
            i++;
    }
    return leave(disk, 0);
}

/* `each` may remove names: so the list is a copy. */
static int memory_list(void *context, int folder, cr_files_each *each, void *argument)
{
    struct cr_memory_disk *disk = enter(context);
    const char *path = inode_of(disk, folder)->folder;
    struct names found = {0};
    for (uint32_t i = 0; i < disk->names.count; i++) {
        const char *name = name_in(path, disk->names.items[i].path);
        if (name != NULL) add_name(&found, name, NULL, false);
    }
    (void)leave_unchanged(disk, 0);
    for (uint32_t i = 0; i < found.count && each(argument, found.items[i].path); i++)
        ;
    const int error = errno;
    clear_names(disk, &found);
    free(found.items);
    errno = error; /* of `each` */
    return 0;
}

static void replace_prefix(char **path, const char *from, const char *to)
{
    char moved[PATH_BYTES];
    if (*path == NULL || !is_at_or_below(*path, from)) return;
    const int count = snprintf(moved, sizeof moved, "%s%s", to, *path + strlen(from));
    free(*path);
    *path = strdup(moved);
    CR_ASSERT(count < PATH_BYTES && *path != NULL);
}

static void move_below(struct names *names, const char *from, const char *to)
{
    for (uint32_t i = 0; i < names->count; i++) {
        replace_prefix(&names->items[i].path, from, to);
        if (names->items[i].inode != NULL) replace_prefix(&names->items[i].inode->folder, from, to);
    }
}

/* Unlike that of a file, the new name of a folder needs no sync. */
static int rename_folder(struct cr_memory_disk *disk, const char *from, const char *to)
{
    for (uint32_t i = 0; i < disk->names.count; i++)
        if (name_in(to, disk->names.items[i].path) != NULL) return refuse(ENOTEMPTY);
    cr_memory_disk_remove_folder(disk, to);
    move_below(&disk->names, from, to);
    move_below(&disk->changes, from, to);
    move_below(&disk->device, from, to);
    return 0;
}

static int memory_rename(void *context, int folder, const char *from, const char *to)
{
    struct cr_memory_disk *disk = enter(context);
    char old_path[PATH_BYTES], new_path[PATH_BYTES];
    path_of_name(disk, folder, from, old_path);
    path_of_name(disk, folder, to, new_path);
    const struct name *name = find(&disk->names, old_path);
    if (name == NULL) return leave_unchanged(disk, refuse(ENOENT));
    if (fails(disk)) return leave(disk, -1);
    if (name->inode->folder != NULL) return leave(disk, rename_folder(disk, old_path, new_path));
    change_name(disk, new_path, name->inode, true);
    change_name(disk, old_path, NULL, false);
    return leave(disk, 0);
}

static int memory_link(void *context, const char *from, const char *to)
{
    struct cr_memory_disk *disk = enter(context);
    const struct name *name = find(&disk->names, from);
    if (name == NULL) return leave_unchanged(disk, refuse(ENOENT));
    if (find(&disk->names, to) != NULL) return leave_unchanged(disk, refuse(EEXIST));
    if (fails(disk)) return leave(disk, -1);
    change_name(disk, to, name->inode, false);
    return leave(disk, 0);
}

static int memory_remove(void *context, int folder, const char *name)
{
    struct cr_memory_disk *disk = enter(context);
    char path[PATH_BYTES];
    path_of_name(disk, folder, name, path);
    const struct name *found = find(&disk->names, path);
    if (found == NULL) return leave_unchanged(disk, refuse(ENOENT));
    if (found->inode->folder != NULL) return leave_unchanged(disk, refuse(EISDIR));
    if (fails(disk)) return leave(disk, -1);
    change_name(disk, path, NULL, false);
    return leave(disk, 0);
}

static uint64_t memory_free_bytes(void *context, int folder)
{
    struct cr_memory_disk *disk = enter(context);
    const uint64_t most = disk->faults.bytes_max;
    const uint64_t bytes = most == 0 ? UINT64_MAX : most > disk->bytes ? most - disk->bytes : 0;
    (void)folder;
    (void)leave_unchanged(disk, 0);
    return bytes;
}

static uint64_t memory_now_us(void *context)
{
    struct cr_memory_disk *disk = enter(context);
    const uint64_t now_us = disk->now_us += disk->faults.call_us;
    (void)leave_unchanged(disk, 0);
    return now_us;
}

static const struct cr_files table = {
    .open = memory_open,
    .create_like = memory_create_like,
    .close = memory_close,
    .lock = memory_lock,
    .size = memory_size,
    .identify = memory_identify,
    .read = memory_read,
    .try_read = memory_try_read,
    .write = memory_write,
    .resize = memory_resize,
    .allocate = memory_allocate,
    .sync = memory_sync,
    .sync_folder = memory_sync_folder,
    .push = memory_push,
    .forget = memory_forget,
    .direct = memory_direct,
    .make_folder = memory_make_folder,
    .remove_folder = memory_remove_folder,
    .status = memory_status,
    .list = memory_list,
    .rename = memory_rename,
    .link = memory_link,
    .remove = memory_remove,
    .free_bytes = memory_free_bytes,
    .now_us = memory_now_us,
};

/* ---- the disk ---- */

static struct cr_memory_disk *new_disk(void)
{
    struct cr_memory_disk *disk = take(sizeof *disk);
    pthread_mutexattr_t kind; /* recursive, so that a failed assertion cannot block teardown */
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);
    pthread_mutex_init(&disk->lock, &kind);
    pthread_mutexattr_destroy(&kind);
    disk->files = table;
    disk->files.context = disk;
    return disk;
}

struct cr_memory_disk *cr_memory_disk_new(void)
{
    struct cr_memory_disk *disk = new_disk();
    struct inode *root = new_inode(disk, "");
    add_name(&disk->names, "", root, false);
    add_name(&disk->device, "", root, false);
    return disk;
}

void cr_memory_disk_free(struct cr_memory_disk *disk)
{
    if (disk == NULL) return;
    cr_memory_disk_kill(disk);
    clear_names(disk, &disk->names);
    clear_names(disk, &disk->device);
    clear_names(disk, &disk->changes);
    free(disk->names.items);
    free(disk->device.items);
    free(disk->changes.items);
    free(disk->opened);
    pthread_mutex_destroy(&disk->lock);
    free(disk);
}

static void *copy_of(const void *bytes, size_t count)
{
    void *copy = take(count + 1);
    if (count > 0) memcpy(copy, bytes, count);
    return copy;
}

static struct inode *copy_inode(struct cr_memory_disk *to, struct inode *inode)
{
    if (inode == NULL || inode->copy != NULL) return inode == NULL ? NULL : inode->copy;
    struct inode *copy = new_inode(to, inode->folder);
    inode->copy = copy;
    copy->id = inode->id;
    make_room(copy, inode->max);
    copy->count = inode->count;
    copy->device_count = inode->device_count;
    to->bytes += inode->count;
    if (copy->bytes != NULL) {
        memcpy(copy->bytes, inode->bytes, inode->count);
        memcpy(copy->states, inode->states, inode->max / CR_SECTOR_BYTES);
    }
    copy->old = copy_of(inode->old, inode->old_count * sizeof inode->old[0]);
    copy->old_count = copy->old_max = inode->old_count;
    copy->zero_from = inode->zero_from;
    copy->fresh_to = inode->fresh_to;
    return copy;
}

static void copy_names(struct cr_memory_disk *to, struct names *names, const struct names *from)
{
    for (uint32_t i = 0; i < from->count; i++) {
        const struct name *name = &from->items[i];
        add_name(names, name->path, copy_inode(to, name->inode), name->joined);
    }
}

static void forget_copies(const struct names *names)
{
    for (uint32_t i = 0; i < names->count; i++)
        if (names->items[i].inode != NULL) names->items[i].inode->copy = NULL;
}

struct cr_memory_disk *cr_memory_disk_copy(struct cr_memory_disk *disk)
{
    struct cr_memory_disk *copy = new_disk();
    (void)enter(disk);
    copy_names(copy, &copy->names, &disk->names);
    copy_names(copy, &copy->device, &disk->device);
    copy_names(copy, &copy->changes, &disk->changes);
    copy->inodes_total = disk->inodes_total;
    forget_copies(&disk->names);
    forget_copies(&disk->device);
    forget_copies(&disk->changes);
    (void)leave_unchanged(disk, 0);
    return copy;
}

const struct cr_files *cr_memory_disk_files(struct cr_memory_disk *disk)
{
    return &disk->files;
}

struct cr_disk_faults *cr_memory_disk_faults(struct cr_memory_disk *disk)
{
    return &disk->faults;
}

uint64_t cr_memory_disk_bytes(const struct cr_memory_disk *disk)
{
    return disk->bytes;
}

uint32_t cr_memory_disk_names(const struct cr_memory_disk *disk)
{
    return disk->names.count;
}

const char *cr_memory_disk_folder(const struct cr_memory_disk *disk, int file)
{
    return inode_of(disk, file)->folder;
}

static void remove_below(struct cr_memory_disk *disk, struct names *names, const char *path)
{
    for (uint32_t i = names->count; i-- > 0;)
        if (is_at_or_below(names->items[i].path, path)) remove_name(disk, names, i);
}

void cr_memory_disk_remove_folder(struct cr_memory_disk *disk, const char *path)
{
    remove_below(disk, &disk->names, path);
    remove_below(disk, &disk->changes, path);
    remove_below(disk, &disk->device, path);
}

void cr_memory_disk_flip(struct cr_memory_disk *disk, const char *path, uint64_t bit)
{
    struct inode *inode = find(&disk->names, path)->inode;
    const uint8_t mask = (uint8_t)(1u << (bit % 8));
    CR_ASSERT(bit / 8 < inode->count);
    inode->bytes[bit / 8] ^= mask;
}

bool cr_memory_disk_flip_any(struct cr_memory_disk *disk, struct cr_prng *prng)
{
    const struct name *name = &disk->names.items[cr_prng_below(prng, disk->names.count)];
    if (name->inode->count == 0) return false;
    cr_memory_disk_flip(disk, name->path, cr_prng_below(prng, 8 * name->inode->count));
    return true;
}

/* ---- process kills and power loss ---- */

void cr_memory_disk_kill(struct cr_memory_disk *disk)
{
    for (uint32_t i = 0; i < disk->opened_count; i++)
        if (disk->opened[i].inode != NULL) close_file(disk, i);
}

/* The share of unsynced data that reaches the device in a crash. */
struct luck {
    struct cr_prng *prng;
    uint64_t written_per_16;
};

static bool is_written(const void *argument)
{
    const struct luck *luck = argument;
    return cr_prng_below(luck->prng, 16) < luck->written_per_16;
}

static void crash_inode(struct cr_memory_disk *disk, struct inode *inode, const struct luck *luck)
{
    while (inode->old_count > 0) {
        const uint32_t at = inode->old_count - 1;
        const bool lost = inode->states[inode->old[at].number] == LOST;
        settle_sector(inode, at, lost || !is_written(luck));
    }
    settle_fresh(inode, is_written, luck);
    if (inode->count == inode->device_count) return;
    const uint64_t count = is_written(luck) ? inode->count : inode->device_count;
    if (count < inode->count) memset(inode->bytes + count, 0, inode->count - count);
    disk->bytes = disk->bytes - inode->count + count;
    inode->count = inode->device_count = count;
}

void cr_memory_disk_crash(struct cr_memory_disk *disk, struct cr_prng *prng)
{
    /* Favour keeping everything or nothing: these cases find the most bugs. */
    const uint64_t lot = cr_prng_below(prng, 3);
    const struct luck luck = {prng, lot == 0 ? 0 : lot == 1 ? 16 : 1 + cr_prng_below(prng, 15)};
    cr_memory_disk_kill(disk);
    bool joined = false;
    while (disk->changes.count > 0 && (joined || is_written(&luck))) {
        joined = disk->changes.items[0].joined;
        apply_change(disk, 0);
    }
    clear_names(disk, &disk->changes);
    clear_names(disk, &disk->names);
    for (uint32_t i = 0; i < disk->device.count; i++) {
        const struct name *name = &disk->device.items[i];
        add_name(&disk->names, name->path, name->inode, false);
        crash_inode(disk, name->inode, &luck);
    }
}
