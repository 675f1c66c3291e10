/* SPDX-License-Identifier: Apache-2.0 */
/* inject.c: a preload library that gives `creto start --home FOLDER` faults, without root. Each
 * lasts while its file is in the folder:
 *
 *   sync-ms      each sync takes so much longer; 0 skips it, so the real disk has no effect
 *   sync-hangs   each sync blocks
 *   sync-fails   a sync that has blocked fails when it is released
 *   print-syncs  each fsync prints the inode of its file or folder
 *   share        no folder can be synced, as on some network shares
 *   free-mib     so much is free on a disk of 100 GiB
 *   clock-s      the wall clock is so far ahead, or behind if the number is negative
 *   uptime-s     the monotonic clock is so far ahead
 *   cut-ports    datagrams to these ports are lost
 *
 * $INJECT_FOLDER names the folder for other commands.
 *
 * The last three are read at most every POLL_MS: opening a file for each reading of the clock or
 * each datagram would distort benchmarks. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { TEXT_BYTES = 256, PORTS_MAX = 32, POLL_MS = 10 };

static int folder = -1;
static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_statvfs)(const char *, struct statvfs *);
static atomic_long clock_s, uptime_s, cut_ports[PORTS_MAX];

__attribute__((constructor)) static void open_folder(int count, char **words)
{
    *(void **)&real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    *(void **)&real_statvfs = dlsym(RTLD_NEXT, "statvfs");
    if (count > 3 && strcmp(words[1], "start") == 0) folder = open(words[3], O_PATH | O_CLOEXEC);
    const char *named = getenv("INJECT_FOLDER");
    if (named != NULL) folder = open(named, O_PATH | O_CLOEXEC);
}

/* Returns whether the file exists. If it does not, the text is empty. */
static bool read_fault(const char *name, char text[TEXT_BYTES])
{
    const int callers_errno = errno, fd = openat(folder, name, O_RDONLY | O_CLOEXEC);
    const ssize_t count = fd < 0 ? 0 : read(fd, text, TEXT_BYTES - 1);
    text[count > 0 ? count : 0] = 0;
    if (fd >= 0) close(fd);
    errno = callers_errno;
    return fd >= 0;
}

static void poll_faults(void)
{
    static atomic_long polled_tick;
    struct timespec now;
    real_clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
    const long tick = (now.tv_sec * 1000 + now.tv_nsec / 1000000) / POLL_MS;
    if (polled_tick == tick || atomic_exchange(&polled_tick, tick) == tick) return;
    char text[TEXT_BYTES], *at = text;
    read_fault("clock-s", text);
    clock_s = strtol(text, NULL, 10);
    read_fault("uptime-s", text);
    uptime_s = strtol(text, NULL, 10);
    read_fault("cut-ports", text);
    for (size_t i = 0; i < PORTS_MAX; i++)
        cut_ports[i] = strtol(at, &at, 10);
}

int fdatasync(int fildes)
{
    char text[TEXT_BYTES];
    bool has_blocked = false;
    for (; read_fault("sync-hangs", text); has_blocked = true)
        usleep(1000 * POLL_MS);
    if (has_blocked && read_fault("sync-fails", text)) {
        errno = EIO;
        return -1;
    }
    if (read_fault("sync-ms", text)) {
        if (text[0] == '0') return 0;
        usleep(1000 * (useconds_t)strtoul(text, NULL, 10));
    }
    return (int)syscall(SYS_fdatasync, fildes);
}

int fsync(int fd)
{
    char text[TEXT_BYTES];
    struct stat synced;
    if (read_fault("print-syncs", text) && fstat(fd, &synced) == 0)
        dprintf(STDOUT_FILENO, "%llu\n", (unsigned long long)synced.st_ino);
    if (read_fault("share", text) && fstat(fd, &synced) == 0 && S_ISDIR(synced.st_mode)) {
        errno = EINVAL;
        return -1;
    }
    return (int)syscall(SYS_fsync, fd);
}

int statvfs(const char *file, struct statvfs *buf)
{
    char text[TEXT_BYTES];
    if (!read_fault("free-mib", text) || text[0] == 0) return real_statvfs(file, buf);
    *buf = (struct statvfs){
        .f_frsize = 1 << 20, .f_blocks = 102400, .f_bavail = strtoul(text, NULL, 10)};
    return 0;
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    /* The constructor of another library may run before ours. */
    if (!real_clock_gettime) return (int)syscall(SYS_clock_gettime, clock_id, tp);
    const int result = real_clock_gettime(clock_id, tp);
    if (result == 0 && (clock_id == CLOCK_REALTIME || clock_id == CLOCK_MONOTONIC)) {
        poll_faults();
        tp->tv_sec += clock_id == CLOCK_REALTIME ? clock_s : uptime_s;
    }
    return result;
}

/* OpenSSL compares certificates with this clock. */
time_t time(time_t *timer)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (timer != NULL) *timer = now.tv_sec;
    return now.tv_sec;
}

static bool is_cut(const struct msghdr *message)
{
    const struct sockaddr_in *to = message->msg_name; /* IPv6 has its port at the same place */
    if (!to) return false;
    poll_faults();
    for (size_t i = 0; i < PORTS_MAX && cut_ports[i] != 0; i++)
        if (cut_ports[i] == ntohs(to->sin_port)) return true;
    return false;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    return is_cut(message) ? (ssize_t)message->msg_iov[0].iov_len
                           : syscall(SYS_sendmsg, fd, message, flags);
}

/* The node sends all of them to one peer. */
int sendmmsg(int fd, struct mmsghdr *vmessages, unsigned vlen, int flags)
{
    return is_cut(&vmessages->msg_hdr) ? (int)vlen
                                       : (int)syscall(SYS_sendmmsg, fd, vmessages, vlen, flags);
}
