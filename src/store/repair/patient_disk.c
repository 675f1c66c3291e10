/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/patient_disk.h"

#include <errno.h>

enum { ATTEMPTS = 3 };

/* After a failed call: whether to make it again. */
static bool repeats(struct cr_patient_disk *p, uint32_t attempt)
{
    if (errno == ENOENT || errno == EINTR) return false;
    if (cr_files_is_obstacle(errno)) {
        p->obstacle = errno;
        return false;
    }
    if (attempt == ATTEMPTS) p->unreadable = errno;
    return attempt < ATTEMPTS;
}

static int open_file(void *context, int folder, const char *name, int flags)
{
    struct cr_patient_disk *p = context;
    CR_ASSERT((flags & O_ACCMODE) == O_RDONLY);
    for (uint32_t attempt = 1;; attempt++) {
        const int fd = cr_files_open(p->disk, folder, name, flags);
        if (fd >= 0 || !repeats(p, attempt)) return fd;
    }
}

static void close_file(void *context, int file)
{
    const struct cr_patient_disk *p = context;
    cr_files_close(p->disk, file);
}

static int64_t read_size(void *context, int file)
{
    struct cr_patient_disk *p = context;
    if (file < 0) return -1; /* errno is still that of the failed open */
    for (uint32_t attempt = 1;; attempt++) {
        const int64_t bytes = cr_files_size(p->disk, file);
        if (bytes >= 0 || !repeats(p, attempt)) return bytes;
    }
}

static ssize_t read_bytes(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    struct cr_patient_disk *p = context;
    if (file < 0) return -1;
    for (uint32_t attempt = 1;; attempt++) {
        const ssize_t got = p->disk->read(p->disk->context, file, bytes, count, offset);
        if (got >= 0 || !repeats(p, attempt)) return got;
    }
}

static int read_status(void *context, const char *path, struct stat *out, int flags)
{
    struct cr_patient_disk *p = context;
    for (uint32_t attempt = 1;; attempt++) {
        const int result = p->disk->status(p->disk->context, path, out, flags);
        if (result == 0 || !repeats(p, attempt)) return result;
    }
}

/* It is not repeated, because `each` may have seen some names. */
static int list_folder(void *context, int folder, cr_files_each *each, void *argument)
{
    struct cr_patient_disk *p = context;
    if (cr_files_list(p->disk, folder, each, argument)) return 0;
    p->obstacle = errno;
    return -1;
}

static void forget_pages(void *context, int file, uint64_t bytes)
{
    const struct cr_patient_disk *p = context;
    p->disk->forget(p->disk->context, file, bytes);
}

void cr_patient_disk_init(struct cr_patient_disk *out, const struct cr_files *disk)
{
    *out = (struct cr_patient_disk){.io = {.context = out,
                                           .open = open_file,
                                           .close = close_file,
                                           .size = read_size,
                                           .read = read_bytes,
                                           .status = read_status,
                                           .list = list_folder,
                                           .forget = forget_pages},
                                    .disk = disk};
}
