/* SPDX-License-Identifier: Apache-2.0 */
/* hung_disk.c: a preload library that blocks every sync while the file $HUNG_DISK exists.
 * Those that it has blocked fail if $FAILED_DISK exists then. */
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

int fdatasync(int fd)
{
    int (*real)(int);
    *(void **)&real = dlsym(RTLD_NEXT, "fdatasync");
    if (access(getenv("HUNG_DISK"), F_OK) != 0) return real(fd);
    while (access(getenv("HUNG_DISK"), F_OK) == 0)
        usleep(10000);
    if (access(getenv("FAILED_DISK"), F_OK) != 0) return real(fd);
    errno = EIO;
    return -1;
}
