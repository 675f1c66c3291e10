/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/overlay.h"

#include <errno.h>
#include <jansson.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "repair/job.h"
#include "store/backup/backup_internal.h"

enum { PAGE_BYTES = 4096 };

/* A byte is in a slot if its page was written, else in the source, else zero. */
struct file {
    char *path;                  /* of its source; a folder has its own */
    const struct cr_files *disk; /* of its source */
    int source;                  /* -1: not open */
    bool is_folder;
    uint32_t names, opens;
    uint64_t bytes, source_bytes;
    uint32_t *slots; /* for each page; 0: none */
    size_t pages_max;
};

struct cr_overlay {
    struct cr_files io;
    pthread_mutex_t lock;
    json_t *names;      /* from a path to an index of `files`, which is also the descriptor */
    struct file *files; /* never reused */
    size_t files_count, files_max;

    /* Slots count from 1. The first ones are in memory, the others in the scratch file. */
    uint8_t *memory;
    size_t memory_slots;
    uint32_t slots_count;
    uint32_t *unused; /* has room for all slots */
    size_t unused_count, unused_max;
    const struct cr_files *disk;
    struct cr_repair_path scratch_path;
    int scratch;
};

static int fail(int error)
{
    errno = error;
    return -1;
}

/* Returns the list with a place at `index`; new places are zeros. NULL: it is unchanged. */
static void *grow(void *list, size_t *max, size_t index, size_t item_bytes)
{
    if (index < *max) return list;
    const size_t count = 2 * (index + 1);
    uint8_t *grown = realloc(list, count * item_bytes);
    if (grown == NULL) return NULL;
    memset(grown + *max * item_bytes, 0, (count - *max) * item_bytes);
    *max = count;
    return grown;
}

/* ---- slots. False: errno says why ---- */

static bool open_scratch(struct cr_overlay *o)
{
    if (o->scratch >= 0) return true;
    o->scratch = cr_files_open(o->disk, CR_NO_FOLDER, o->scratch_path.text, O_RDWR | O_CREAT);
    return o->scratch >= 0 && cr_files_remove(o->disk, CR_NO_FOLDER, o->scratch_path.text);
}

static bool write_slot(struct cr_overlay *o, size_t slot, const uint8_t *page)
{
    if (slot > o->memory_slots) {
        return open_scratch(o) && cr_files_write(o->disk, o->scratch, page, PAGE_BYTES,
                                                 (slot - 1 - o->memory_slots) * PAGE_BYTES);
    }
    memcpy(o->memory + (slot - 1) * PAGE_BYTES, page, PAGE_BYTES);
    return true;
}

static bool read_slot(const struct cr_overlay *o, size_t slot, uint8_t *page)
{
    if (slot > o->memory_slots) {
        return cr_files_read(o->disk, o->scratch, page, PAGE_BYTES,
                             (slot - 1 - o->memory_slots) * PAGE_BYTES) >= 0;
    }
    memcpy(page, o->memory + (slot - 1) * PAGE_BYTES, PAGE_BYTES);
    return true;
}

static bool reserve_slot(struct cr_overlay *o)
{
    if (o->unused_count > 0) return true;
    if (o->slots_count == UINT32_MAX) {
        errno = ENOSPC;
        return false;
    }
    uint32_t *unused = grow(o->unused, &o->unused_max, o->slots_count, sizeof *unused);
    if (unused == NULL) return false;
    o->unused = unused;
    o->unused[o->unused_count++] = ++o->slots_count;
    return true;
}

/* ---- the pages of a file ---- */

static bool read_page(const struct cr_overlay *o, struct file *file, size_t index, uint8_t *page)
{
    const uint64_t at = index * PAGE_BYTES;
    memset(page, 0, PAGE_BYTES);
    if (index < file->pages_max && file->slots[index] != 0)
        return read_slot(o, file->slots[index], page);
    if (at >= file->source_bytes) return true;
    if (file->source < 0)
        file->source = cr_files_open(file->disk, CR_NO_FOLDER, file->path, O_RDONLY);
    const size_t count = cr_min(PAGE_BYTES, file->source_bytes - at);
    return file->source >= 0 && cr_backup_read(file->disk, file->source, page, count, at) >= 0;
}

static bool write_page(struct cr_overlay *o, struct file *file, size_t index, const uint8_t *page)
{
    uint32_t *slots = grow(file->slots, &file->pages_max, index, sizeof *slots);
    if (slots == NULL) return false;
    file->slots = slots;
    if (slots[index] != 0) return write_slot(o, slots[index], page);
    if (!reserve_slot(o) || !write_slot(o, o->unused[o->unused_count - 1], page)) return false;
    slots[index] = o->unused[--o->unused_count];
    return true;
}

static bool set_size(struct cr_overlay *o, struct file *file, uint64_t bytes)
{
    const size_t last = bytes / PAGE_BYTES, kept = bytes % PAGE_BYTES;
    if (bytes < file->bytes && kept > 0) {
        uint8_t page[PAGE_BYTES];
        if (!read_page(o, file, last, page)) return false;
        memset(page + kept, 0, PAGE_BYTES - kept);
        if (!write_page(o, file, last, page)) return false;
    }
    for (size_t i = last + (kept > 0); i < file->pages_max; i++) {
        if (file->slots[i] != 0) o->unused[o->unused_count++] = file->slots[i];
        file->slots[i] = 0;
    }
    CR_ASSERT(o->unused_count <= o->slots_count);
    file->bytes = bytes;
    file->source_bytes = cr_min(file->source_bytes, bytes);
    return true;
}

/* Gives back what a file needs only while it is open, or has a name. */
static void release(struct cr_overlay *o, struct file *file)
{
    if (file->opens > 0) return;
    if (file->source >= 0) cr_files_close(file->disk, file->source);
    file->source = -1;
    if (file->names > 0) return;
    (void)set_size(o, file, 0); /* cannot fail */
    free(file->slots);
    free(file->path);
    *file = (struct file){.source = -1};
}

/* ---- names. -1: errno says why ---- */

static struct cr_repair_path path_of(const struct cr_overlay *o, int folder, const char *name)
{
    struct cr_repair_path path = folder == CR_NO_FOLDER
                                     ? cr_repair_path("%s", name)
                                     : cr_repair_path("%s/%s", o->files[folder].path, name);
    char *last = strrchr(path.text, '/');
    if (last != NULL && (strcmp(last, "/") == 0 || strcmp(last, "/.") == 0)) *last = 0;
    return path;
}

static int find(const struct cr_overlay *o, const char *path)
{
    const json_t *index = json_object_get(o->names, path);
    return index != NULL ? (int)json_integer_value(index) : fail(ENOENT);
}

static int remove_name(struct cr_overlay *o, const char *path)
{
    const int fd = find(o, path);
    if (fd < 0) return -1;
    if (o->files[fd].is_folder) return fail(EISDIR);
    o->files[fd].names--;
    release(o, &o->files[fd]);
    return json_object_del(o->names, path);
}

static int add_name(struct cr_overlay *o, const char *path, int fd)
{
    if (find(o, path) >= 0) return fail(EEXIST);
    if (json_object_set_new_nocheck(o->names, path, json_integer(fd)) != 0) return fail(ENOMEM);
    o->files[fd].names++;
    return 0;
}

static int add_file(struct cr_overlay *o, const char *path, const char *source)
{
    struct file *files = grow(o->files, &o->files_max, o->files_count, sizeof *files);
    if (files == NULL) return -1;
    o->files = files;
    const int fd = (int)o->files_count++;
    files[fd] = (struct file){.path = strdup(source), .source = -1};
    return files[fd].path != NULL && add_name(o, path, fd) == 0 ? fd : -1;
}

/* ---- the table of calls ---- */

static struct cr_overlay *enter(void *context)
{
    struct cr_overlay *o = context;
    pthread_mutex_lock(&o->lock);
    return o;
}

static int leave(struct cr_overlay *o, int result)
{
    const int error = errno;
    pthread_mutex_unlock(&o->lock);
    errno = error;
    return result;
}

static int open_file(void *context, int folder, const char *name, int flags)
{
    struct cr_overlay *o = enter(context);
    const struct cr_repair_path path = path_of(o, folder, name);
    int fd = find(o, path.text);
    if ((flags & O_CREAT) && (fd < 0 || (flags & O_EXCL))) fd = add_file(o, path.text, "");
    if (fd < 0 || ((flags & O_TRUNC) && !set_size(o, &o->files[fd], 0))) return leave(o, -1);
    o->files[fd].opens++;
    return leave(o, fd);
}

static void close_file(void *context, int fd)
{
    struct cr_overlay *o = enter(context);
    CR_ASSERT(o->files[fd].opens > 0);
    o->files[fd].opens--;
    release(o, &o->files[fd]);
    (void)leave(o, 0);
}

static int64_t size_of_file(void *context, int fd)
{
    struct cr_overlay *o = enter(context);
    const int64_t bytes = (int64_t)o->files[fd].bytes;
    (void)leave(o, 0);
    return bytes;
}

static int identify_file(void *context, int fd, uint64_t *id)
{
    (void)context;
    *id = (uint64_t)fd + 1;
    return 0;
}

static ssize_t read_file(void *context, int fd, void *bytes, size_t count, uint64_t offset)
{
    struct cr_overlay *o = enter(context);
    struct file *file = &o->files[fd];
    count = cr_min(cr_min(count, INT_MAX), file->bytes - cr_min(file->bytes, offset));
    for (size_t done = 0, step; done < count; done += step) {
        uint8_t page[PAGE_BYTES];
        const size_t skipped = (offset + done) % PAGE_BYTES;
        step = cr_min(count - done, PAGE_BYTES - skipped);
        if (!read_page(o, file, (offset + done) / PAGE_BYTES, page)) return leave(o, -1);
        memcpy((uint8_t *)bytes + done, page + skipped, step);
    }
    return leave(o, (int)count);
}

/* Stops at the end of a page. */
static ssize_t write_file(void *context, int fd, const void *bytes, size_t count, uint64_t offset)
{
    struct cr_overlay *o = enter(context);
    struct file *file = &o->files[fd];
    uint8_t page[PAGE_BYTES];
    count = cr_min(count, PAGE_BYTES - offset % PAGE_BYTES);
    if (count < PAGE_BYTES && !read_page(o, file, offset / PAGE_BYTES, page)) return leave(o, -1);
    memcpy(page + offset % PAGE_BYTES, bytes, count);
    if (!write_page(o, file, offset / PAGE_BYTES, page)) return leave(o, -1);
    file->bytes = cr_max(file->bytes, offset + count);
    return leave(o, (int)count);
}

static int resize_file(void *context, int fd, uint64_t bytes)
{
    struct cr_overlay *o = enter(context);
    return leave(o, set_size(o, &o->files[fd], bytes) ? 0 : -1);
}

static int allocate_file(void *context, int fd, uint64_t bytes)
{
    struct cr_overlay *o = enter(context);
    o->files[fd].bytes = cr_max(o->files[fd].bytes, bytes);
    return leave(o, 0);
}

static int make_folder(void *context, const char *name)
{
    struct cr_overlay *o = enter(context);
    const struct cr_repair_path path = path_of(o, CR_NO_FOLDER, name);
    const int fd = add_file(o, path.text, path.text);
    if (fd < 0) return leave(o, -1);
    o->files[fd].is_folder = true;
    return leave(o, 0);
}

static int read_status(void *context, const char *path, struct stat *out, int flags)
{
    struct cr_overlay *o = enter(context);
    const int fd = find(o, path);
    (void)flags;
    if (fd < 0) return leave(o, -1);
    *out = (struct stat){.st_mode = o->files[fd].is_folder ? S_IFDIR : S_IFREG,
                         .st_size = (off_t)o->files[fd].bytes,
                         .st_ino = (ino_t)fd + 1,
                         .st_nlink = o->files[fd].names};
    return leave(o, 0);
}

static int collect_names(void *context, int folder, json_t *out)
{
    struct cr_overlay *o = enter(context);
    const struct cr_repair_path prefix = cr_repair_path("%s/", o->files[folder].path);
    const size_t count = strlen(prefix.text);
    for (void *at = json_object_iter(o->names); at; at = json_object_iter_next(o->names, at)) {
        const char *path = json_object_iter_key(at);
        if (strncmp(path, prefix.text, count) != 0 || strchr(path + count, '/') != NULL) continue;
        if (json_array_append_new(out, json_string_nocheck(path + count)) != 0)
            return leave(o, fail(ENOMEM));
    }
    return leave(o, 0);
}

/* `each` runs without the lock, because it may use the overlay. */
static int list_folder(void *context, int folder, cr_files_each *each, void *argument)
{
    json_t *names = json_array();
    const int result = collect_names(context, folder, names);
    for (size_t i = 0; result == 0 && i < json_array_size(names); i++)
        if (!each(argument, json_string_value(json_array_get(names, i)))) break;
    json_decref(names);
    return result;
}

static int rename_file(void *context, int folder, const char *from, const char *to)
{
    struct cr_overlay *o = enter(context);
    const struct cr_repair_path source = path_of(o, folder, from), target = path_of(o, folder, to);
    const int fd = find(o, source.text);
    if (fd < 0) return leave(o, -1);
    CR_ASSERT(!o->files[fd].is_folder);
    if (find(o, target.text) == fd) return leave(o, 0);
    (void)remove_name(o, target.text);
    return leave(o, add_name(o, target.text, fd) == 0 ? remove_name(o, source.text) : -1);
}

static int link_file(void *context, const char *from, const char *to)
{
    struct cr_overlay *o = enter(context);
    const int fd = find(o, from);
    return leave(o, fd < 0 ? -1 : add_name(o, to, fd));
}

static int remove_file(void *context, int folder, const char *name)
{
    struct cr_overlay *o = enter(context);
    return leave(o, remove_name(o, path_of(o, folder, name).text));
}

static uint64_t read_clock(void *context)
{
    const struct cr_overlay *o = context;
    return o->disk->now_us(o->disk->context);
}

static uint64_t unknown_space(void *context, int folder)
{
    (void)context, (void)folder;
    return UINT64_MAX;
}

static int succeed(void *context, int fd)
{
    (void)context, (void)fd;
    return 0;
}

static void ignore_push(void *context, int fd, uint64_t offset, uint64_t bytes)
{
    (void)context, (void)fd, (void)offset, (void)bytes;
}

static void ignore_forget(void *context, int fd, uint64_t bytes)
{
    (void)context, (void)fd, (void)bytes;
}

static void ignore_direct(void *context, int fd, bool on)
{
    (void)context, (void)fd, (void)on;
}

static const struct cr_files calls = {
    .open = open_file,
    .close = close_file,
    .lock = succeed,
    .size = size_of_file,
    .identify = identify_file,
    .read = read_file,
    .try_read = read_file,
    .write = write_file,
    .resize = resize_file,
    .allocate = allocate_file,
    .sync = succeed,
    .sync_folder = succeed,
    .push = ignore_push,
    .forget = ignore_forget,
    .direct = ignore_direct,
    .make_folder = make_folder,
    .status = read_status,
    .list = list_folder,
    .rename = rename_file,
    .link = link_file,
    .remove = remove_file,
    .free_bytes = unknown_space,
    .now_us = read_clock,
};

/* ---- the overlay ---- */

struct cr_overlay *cr_overlay_new(size_t memory_bytes, const struct cr_files *disk,
                                  const char *scratch)
{
    struct cr_overlay *o = malloc(sizeof *o);
    if (o == NULL) return NULL;
    *o = (struct cr_overlay){.io = calls,
                             .names = json_object(),
                             .memory = malloc(memory_bytes),
                             .memory_slots = memory_bytes / PAGE_BYTES,
                             .disk = disk,
                             .scratch_path = cr_repair_path("%s", scratch),
                             .scratch = -1};
    o->io.context = o;
    pthread_mutex_init(&o->lock, NULL);
    if (o->names != NULL && o->memory != NULL) return o;
    cr_overlay_free(o);
    return NULL;
}

void cr_overlay_free(struct cr_overlay *o)
{
    if (o == NULL) return;
    for (size_t i = 0; i < o->files_count; i++) {
        o->files[i].names = o->files[i].opens = 0;
        release(o, &o->files[i]);
    }
    if (o->scratch >= 0) cr_files_close(o->disk, o->scratch);
    pthread_mutex_destroy(&o->lock);
    json_decref(o->names);
    free(o->files);
    free(o->memory);
    free(o->unused);
    free(o);
}

const struct cr_files *cr_overlay_files(const struct cr_overlay *o)
{
    return &o->io;
}

bool cr_overlay_show(struct cr_overlay *o, const char *path, const struct cr_files *disk,
                     const char *source)
{
    const int opened = cr_files_open(disk, CR_NO_FOLDER, source, O_RDONLY);
    if (opened < 0) return false;
    const int64_t bytes = cr_files_size(disk, opened);
    cr_files_close(disk, opened);
    if (bytes < 0) return false;
    (void)remove_name(o, path);
    const int fd = add_file(o, path, source);
    if (fd < 0) return false;
    o->files[fd].disk = disk;
    o->files[fd].bytes = o->files[fd].source_bytes = (uint64_t)bytes;
    return true;
}
