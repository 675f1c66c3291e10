/* SPDX-License-Identifier: Apache-2.0 */
/* hung_disk.c: a preload library that blocks every sync while the file $HUNG_DISK exists. */
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

int fdatasync(int fd)
{
    int (*real)(int);
    *(void **)&real = dlsym(RTLD_NEXT, "fdatasync");
    while (access(getenv("HUNG_DISK"), F_OK) == 0)
        usleep(10000);
    return real(fd);
}
