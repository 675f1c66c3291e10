/* SPDX-License-Identifier: Apache-2.0 */
#include "disk.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "repair/job.h"
#include "world.h"

struct cr_contents cr_disk_read(struct cr_memory_disk *disk, const char *path)
{
    const struct cr_files *io = cr_memory_disk_files(disk);
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY);
    if (fd < 0) return (struct cr_contents){0};
    const size_t count = (size_t)cr_files_size(io, fd);
    const struct cr_contents contents = {cr_world_take(count + 1), count};
    CR_ASSERT(cr_files_read_all(io, fd, contents.bytes, count, 0) == CR_OK);
    cr_files_close(io, fd);
    return contents;
}

void cr_disk_write(struct cr_memory_disk *disk, const char *path, const void *bytes, size_t count)
{
    const struct cr_files *io = cr_memory_disk_files(disk);
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        const struct cr_repair_path folder = cr_repair_path("%.*s", (int)(slash - path), path);
        CR_ASSERT(cr_files_make_folder(io, folder.text, &(struct cr_store_failure){0}) == CR_OK);
    }
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_WRONLY | O_CREAT);
    CR_ASSERT(fd >= 0 && io->resize(io->context, fd, count) == 0);
    CR_ASSERT(cr_files_write(io, fd, bytes, count, 0));
    CR_ASSERT(cr_files_sync(io, fd) && cr_files_sync_parent(io, path));
    cr_files_close(io, fd);
}

bool cr_disk_has(struct cr_memory_disk *disk, const char *path)
{
    return cr_files_has(cr_memory_disk_files(disk), CR_NO_FOLDER, path);
}

struct search {
    const struct cr_files *io;
    const char *pattern, *folder;
    json_t *found;
};

static bool search_name(void *argument, const char *name)
{
    struct search search = *(const struct search *)argument;
    const struct cr_repair_path path =
        cr_repair_path("%s%s%s", search.folder, search.folder[0] ? "/" : "", name);
    const int fd = cr_files_open(search.io, CR_NO_FOLDER, path.text, O_RDONLY | O_DIRECTORY);
    if (fd >= 0) {
        search.folder = path.text;
        (void)cr_files_list(search.io, fd, search_name, &search);
        cr_files_close(search.io, fd);
    } else if (fnmatch(search.pattern, path.text, FNM_EXTMATCH) == 0) {
        json_array_append_new(search.found, json_string(path.text));
    }
    return true;
}

json_t *cr_disk_find(struct cr_memory_disk *disk, const char *pattern)
{
    struct search search = {cr_memory_disk_files(disk), pattern, "", json_array()};
    (void)search_name(&search, "");
    return search.found;
}

void cr_disk_copy(struct cr_memory_disk *from, struct cr_memory_disk *to, const char *pattern)
{
    json_t *paths = cr_disk_find(from, pattern);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        const struct cr_contents contents = cr_disk_read(from, path);
        cr_disk_write(to, path, contents.bytes, contents.count);
        free(contents.bytes);
    }
    json_decref(paths);
}
