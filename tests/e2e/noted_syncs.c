/* SPDX-License-Identifier: Apache-2.0 */
/* noted_syncs.c: a preload library that prints the inode of each folder that is synced. */
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd)
{
    struct stat folder;
    if (fstat(fd, &folder) == 0)
        dprintf(STDOUT_FILENO, "%llu\n", (unsigned long long)folder.st_ino);
    return (int)syscall(SYS_fsync, fd);
}
