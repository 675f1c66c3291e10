/* SPDX-License-Identifier: Apache-2.0 */
/* wrong_clock.c: a preload library that sets the wall clock of a process five seconds ahead. */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *out)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, out);
    if (result == 0 && clock == CLOCK_REALTIME) out->tv_sec += 5;
    return result;
}
