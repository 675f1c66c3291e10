/* SPDX-License-Identifier: Apache-2.0 */
/* roomy.c: a preload library for tests on a large disk that is nearly full.
 *
 * A node saves space when less than a tenth of its disk is free, and then behaves differently
 * (docs/reference/storage.md, Full disk). So this library reports a smaller disk around the same
 * free space. The small disks that tests mount and fill keep their size. */
#include <dlfcn.h>
#include <stdint.h>
#include <sys/statvfs.h>

static int (*real_statvfs)(const char *, struct statvfs *);

__attribute__((constructor)) static void find_real_statvfs(void)
{
    *(void **)&real_statvfs = dlsym(RTLD_NEXT, "statvfs");
}

int statvfs(const char *file, struct statvfs *buf)
{
    const int result = real_statvfs(file, buf);
    if (result != 0 || buf->f_frsize == 0) return result;
    fsblkcnt_t blocks = (UINT64_C(1) << 30) / buf->f_frsize;
    while (blocks < buf->f_bavail)
        blocks *= 2;
    if (blocks < buf->f_blocks) buf->f_blocks = blocks;
    return 0;
}
