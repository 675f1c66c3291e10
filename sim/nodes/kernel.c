/* SPDX-License-Identifier: Apache-2.0 */
#include "kernel.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>

#include "os/clock.h"

enum { FIRST_FD = 1000, FDS_MAX = 256, POLL_US_MIN = 10 };

/* ---- descriptors ---- */

static struct descriptor {
    struct cr_process *process; /* NULL: free */
    bool is_for_signals;
    short events;
    uint64_t readable_us;
    void *object;
    void (*release)(void *object);
    const struct pollfd *poller; /* the address at which a thread waits for it, or NULL */
} descriptors[FDS_MAX];

static struct descriptor *descriptor_of(int fd)
{
    CR_ASSERT(fd >= FIRST_FD && fd < FIRST_FD + FDS_MAX && descriptors[fd - FIRST_FD].process);
    return &descriptors[fd - FIRST_FD];
}

void cr_kernel_notify(int fd, uint64_t at_us)
{
    struct descriptor *descriptor = descriptor_of(fd);
    if (at_us >= descriptor->readable_us) return;
    descriptor->readable_us = at_us;
    if (descriptor->poller) cr_threads_wake(descriptor->poller);
}

void cr_kernel_set_events(int fd, short events, uint64_t at_us)
{
    descriptor_of(fd)->events = events;
    descriptor_of(fd)->readable_us = CR_NEVER;
    cr_kernel_notify(fd, at_us);
}

void cr_kernel_terminate(struct cr_process *process)
{
    process->has_signal = true;
    for (int i = 0; i < FDS_MAX; i++) {
        if (descriptors[i].process == process && descriptors[i].is_for_signals)
            cr_kernel_notify(FIRST_FD + i, 0);
    }
}

int cr_kernel_open(void *object, void (*release)(void *object))
{
    for (int i = 0; i < FDS_MAX; i++) {
        if (descriptors[i].process) continue;
        descriptors[i] = (struct descriptor){.process = cr_threads_process(),
                                             .events = POLLIN,
                                             .readable_us = CR_NEVER,
                                             .object = object,
                                             .release = release};
        return FIRST_FD + i;
    }
    cr_world_fail("LEAK: the nodes do not close their descriptors");
}

void *cr_kernel_object(int fd)
{
    CR_ASSERT(descriptor_of(fd)->object != NULL);
    return descriptor_of(fd)->object;
}

static int open_eventfd(unsigned count, int flags)
{
    (void)count, (void)flags;
    return cr_kernel_open(NULL, NULL);
}
CR_REPLACE(eventfd, open_eventfd);

static int open_signalfd(int old, const sigset_t *signals, int flags)
{
    const int fd = open_eventfd(0, flags);
    (void)old, (void)signals;
    descriptor_of(fd)->is_for_signals = true;
    if (cr_threads_process()->has_signal) cr_kernel_notify(fd, 0);
    return fd;
}
CR_REPLACE(signalfd, open_signalfd);

static int close_fd(int fd)
{
    if (fd >= FIRST_FD + FDS_MAX) {
        cr_files_close(&cr_files_system, fd);
        return 0;
    }
    struct descriptor *descriptor = descriptor_of(fd);
    if (descriptor->release) descriptor->release(descriptor->object);
    descriptor->process = NULL;
    return 0;
}
CR_REPLACE(close, close_fd);

void cr_kernel_exit(const struct cr_process *process)
{
    for (int i = 0; i < FDS_MAX; i++)
        if (descriptors[i].process == process) (void)close_fd(FIRST_FD + i);
}

static int fail_with(int error)
{
    errno = error;
    return -1;
}

static ssize_t read_fd(int fd, void *bytes, size_t count)
{
    struct descriptor *descriptor = descriptor_of(fd);
    if (descriptor->readable_us > cr_world.now_us) return fail_with(EAGAIN);
    descriptor->readable_us = CR_NEVER;
    memset(bytes, 0, count);
    return (ssize_t)count;
}
CR_REPLACE(read, read_fd);

static ssize_t write_fd(int fd, const void *bytes, size_t count)
{
    (void)bytes;
    cr_kernel_notify(fd, 0);
    return (ssize_t)count;
}
CR_REPLACE(write, write_fd);

/* A poll without a wait takes some time, so that a busy loop does not stop the clock. */
static int poll_for(struct pollfd *fds, nfds_t count, const struct timespec *timeout,
                    const sigset_t *mask)
{
    const uint64_t until_us =
        timeout ? cr_world.now_us + cr_max(cr_us_of_timespec(timeout), POLL_US_MIN) : CR_NEVER;
    (void)mask;
    for (;;) {
        uint64_t next_us = until_us;
        int ready = 0;
        for (nfds_t i = 0; i < count; i++) {
            if (fds[i].fd < 0) continue;
            struct descriptor *descriptor = descriptor_of(fds[i].fd);
            descriptor->poller = fds;
            fds[i].revents = descriptor->readable_us <= cr_world.now_us ? descriptor->events : 0;
            ready += fds[i].revents != 0;
            next_us = cr_min(next_us, descriptor->readable_us);
        }
        if (next_us <= cr_world.now_us) return ready;
        cr_threads_wait(fds, next_us);
    }
}
CR_REPLACE(ppoll, poll_for);

static int poll_for_ms(struct pollfd *fds, nfds_t count, int ms)
{
    const struct timespec timeout = cr_timespec_of_us((uint64_t)ms * CR_MS);
    return poll_for(fds, count, ms < 0 ? NULL : &timeout, NULL);
}
CR_REPLACE(poll, poll_for_ms);

/* What _FORTIFY_SOURCE may call in its place. */
static int poll_checked(struct pollfd *fds, nfds_t count, int ms, size_t bytes)
{
    CR_ASSERT(count <= bytes / sizeof *fds);
    return poll_for_ms(fds, count, ms);
}
CR_REPLACE(__poll_chk, poll_checked);

/* ---- clocks, random numbers, the process ---- */

static int read_clock(clockid_t clock, struct timespec *out)
{
    const uint64_t origin_us = clock == CLOCK_REALTIME ? CR_WORLD_EPOCH_MS * CR_MS : 0;
    *out = cr_timespec_of_us(clock == CLOCK_THREAD_CPUTIME_ID ? 0 : origin_us + cr_world.now_us);
    return 0;
}
CR_REPLACE(clock_gettime, read_clock);

static ssize_t draw_bytes(void *bytes, size_t count, unsigned flags)
{
    (void)flags;
    for (size_t i = 0; i < count; i++)
        ((uint8_t *)bytes)[i] = (uint8_t)cr_draw(256);
    return (ssize_t)count;
}
CR_REPLACE(getrandom, draw_bytes);

static int keep_priority(int which, id_t who, int priority)
{
    (void)which, (void)who, (void)priority;
    return 0;
}
CR_REPLACE(setpriority, keep_priority);

static int hide_usage(int who, struct rusage *out)
{
    (void)who, (void)out;
    return -1;
}
CR_REPLACE(getrusage, hide_usage);

static int keep_signal_mask(int how, const sigset_t *signals, sigset_t *old)
{
    (void)how, (void)signals, (void)old;
    return 0;
}
CR_REPLACE(pthread_sigmask, keep_signal_mask);
CR_REPLACE(sigprocmask, keep_signal_mask);

static sighandler_t keep_handler(int number, sighandler_t handler)
{
    (void)number, (void)handler;
    return SIG_DFL;
}
CR_REPLACE(signal, keep_handler);

/* It owns all files (paths.c), whoever runs the simulation. */
static uid_t get_user(void)
{
    return 0;
}
CR_REPLACE(geteuid, get_user);

/* All nodes and signers share this process, which a debugger may want to read. */
static void stay_unconfined(const char *keys, const char *data)
{
    (void)keys, (void)data;
}
CR_REPLACE(cr_sandbox_enter, stay_unconfined);

static void allow_dumps(void)
{
}
CR_REPLACE(cr_crash_forbid_dumps, allow_dumps);
