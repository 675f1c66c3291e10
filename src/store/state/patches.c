/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/patches.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/rows/run_mend.h"
#include "store/state/batch_files.h"

enum { PATCHES_MAX = 4096 }; /* so they take at most 128 MiB */

bool cr_state_patches_find(const struct cr_state_patches *patches, const char *file, uint64_t place,
                           void *out)
{
    for (size_t i = 0; i < patches->count; i++) {
        const struct cr_state_patch *patch = &patches->list[i];
        if (patch->offset != cr_place_offset(place) || patch->count != cr_place_bytes(place) ||
            strcmp(patch->file, file) != 0)
            continue;
        memcpy(out, patch->bytes, cr_place_bytes(place));
        return true;
    }
    return false;
}

bool cr_state_patches_read_backup(const struct cr_state_patches *patches, const char *file,
                                  uint64_t place, void *out)
{
    const struct cr_files *io = patches->backup;
    const int fd = io != NULL ? cr_files_open(io, CR_NO_FOLDER, file, O_RDONLY) : -1;
    if (fd < 0) return false;
    const enum cr_err err =
        cr_files_read_all(io, fd, out, cr_place_bytes(place), cr_place_offset(place));
    cr_files_close(io, fd);
    return err == CR_OK;
}

static bool add_patch(struct cr_state_patches *patches, const char *file, uint64_t offset,
                      const void *bytes, uint32_t count)
{
    if (patches->list == NULL) patches->list = calloc(PATCHES_MAX, sizeof *patches->list);
    if (patches->list == NULL || patches->count == PATCHES_MAX) return false;
    struct cr_state_patch *patch = &patches->list[patches->count];
    *patch = (struct cr_state_patch){.offset = offset, .count = count, .bytes = malloc(count)};
    if (patch->bytes == NULL) return false;
    memcpy(patch->bytes, bytes, count);
    (void)snprintf(patch->file, sizeof patch->file, "%s", file);
    patches->count++;
    patches->bytes += count;
    return true;
}

bool cr_state_patches_add(struct cr_state_patches *patches, const char *file, uint64_t place,
                          const void *bytes)
{
    return add_patch(patches, file, cr_place_offset(place), bytes, cr_place_bytes(place));
}

struct damaged_run {
    struct cr_state_patches *patches;
    const char *file;
};

static bool add_run_patch(void *context, uint64_t offset, const uint8_t *bytes, uint32_t count)
{
    const struct damaged_run *run = context;
    return add_patch(run->patches, run->file, offset, bytes, count);
}

bool cr_state_patches_add_run(struct cr_state_patches *patches, const struct cr_files *io,
                              const char *path, const char *file, const struct cr_hash *genesis_id)
{
    char own[PATH_MAX];
    const struct cr_files *backup = patches->backup;
    (void)snprintf(own, sizeof own, "%s/%s", path, file);
    const struct cr_run_patching patching = {
        .io = io,
        .fd = cr_files_open(io, CR_NO_FOLDER, own, O_RDONLY),
        .copy_io = backup,
        .copy_fd = backup != NULL ? cr_files_open(backup, CR_NO_FOLDER, file, O_RDONLY) : -1,
        .genesis_id = genesis_id,
        .context = &(struct damaged_run){patches, file},
        .patch = add_run_patch};
    const bool is_repaired = patching.fd >= 0 && cr_run_find_patches(&patching);
    if (patching.fd >= 0) cr_files_close(io, patching.fd);
    if (backup != NULL && patching.copy_fd >= 0) cr_files_close(backup, patching.copy_fd);
    return is_repaired;
}

static bool write_patch(const struct cr_state_patch *patch, const struct cr_files *io, int folder)
{
    const int fd = cr_files_open(io, folder, patch->file, O_WRONLY);
    if (fd < 0) return false;
    const bool is_written =
        cr_files_write(io, fd, patch->bytes, patch->count, patch->offset) && cr_files_sync(io, fd);
    const int error = errno;
    cr_files_close(io, fd);
    errno = error;
    return is_written;
}

bool cr_state_patches_write(const struct cr_state_patches *patches, const struct cr_files *io,
                            const char *path)
{
    const int folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (folder < 0) return false;
    size_t written = 0;
    while (written < patches->count && write_patch(&patches->list[written], io, folder))
        written++;
    const int error = errno;
    cr_files_close(io, folder);
    errno = error;
    return written == patches->count;
}

void cr_state_patches_free(struct cr_state_patches *patches)
{
    for (size_t i = 0; i < patches->count; i++)
        free(patches->list[i].bytes);
    free(patches->list);
    *patches = (struct cr_state_patches){0};
}
