/* SPDX-License-Identifier: Apache-2.0 */
/* clock.h: reads the clocks of the operating system. Pure layers take the time as an argument. */
#ifndef CR_OS_CLOCK_H
#define CR_OS_CLOCK_H

#include <stdint.h>
#include <time.h>

static inline uint64_t cr_clock_us(clockid_t clock)
{
    struct timespec t;
    (void)clock_gettime(clock, &t); /* cannot fail for the clocks that Linux always has */
    return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

/* The monotonic clock: it never goes backwards, and only its differences mean something. */
static inline uint64_t cr_now_us(void)
{
    return cr_clock_us(CLOCK_MONOTONIC);
}

/* The monotonic clock, to measure work that takes less than some microseconds. */
static inline uint64_t cr_now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* Unix time. It may jump. */
static inline uint64_t cr_wall_ms(void)
{
    return cr_clock_us(CLOCK_REALTIME) / 1000;
}

/* A time or a duration in the form that system calls take. */
static inline struct timespec cr_timespec_of_us(uint64_t us)
{
    return (struct timespec){.tv_sec = (time_t)(us / 1000000),
                             .tv_nsec = (long)(us % 1000000) * 1000};
}

#endif
