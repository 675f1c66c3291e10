/* SPDX-License-Identifier: Apache-2.0 */
/* bad_machine.c: a preload library for a slow disk and a wrong clock. The file $BAD_MACHINE has two
 * integers of 64 bits, which may change at any time. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const volatile struct faults {
    int64_t sync_ms, clock_s;
} * faults;
static int (*real_sync)(int), (*real_time)(clockid_t, struct timespec *);

__attribute__((constructor)) static void map_faults(void)
{
    const char *path = getenv("BAD_MACHINE");
    const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    faults = mmap(NULL, sizeof *faults, PROT_READ, MAP_SHARED, fd, 0);
    if (faults == MAP_FAILED) abort();
    (void)close(fd);
    *(void **)&real_sync = dlsym(RTLD_NEXT, "fdatasync");
    *(void **)&real_time = dlsym(RTLD_NEXT, "clock_gettime");
}

int fdatasync(int fildes)
{
    if (faults->sync_ms > 0) (void)usleep((useconds_t)faults->sync_ms * 1000);
    return real_sync(fildes);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    const int result = real_time(clock_id, tp);
    if (clock_id == CLOCK_REALTIME) tp->tv_sec += faults->clock_s;
    return result;
}
