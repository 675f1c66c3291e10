/* SPDX-License-Identifier: Apache-2.0 */
#include "os/machine.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    LINE_BYTES = 4096,
    SMALL_BYTES = 896 * 1024 * 1024, /* the kernel leaves more than this of 1 GiB */
};

/* The first line that begins so, without its line feed. */
static bool find_line(const char *path, const char *beginning, char out[LINE_BYTES])
{
    FILE *file = fopen(path, "re");
    bool is_found = false;
    if (!file) return false;
    while (!is_found && fgets(out, LINE_BYTES, file))
        is_found = strncmp(out, beginning, strlen(beginning)) == 0;
    if (is_found) out[strcspn(out, "\n")] = 0;
    (void)fclose(file);
    return is_found;
}

uint32_t cr_machine_cores_of_group(char *folder)
{
    uint64_t cores = UINT32_MAX;
    for (char *slash; (slash = strrchr(folder, '/')) != NULL; *slash = 0) {
        char path[2 * LINE_BYTES], line[LINE_BYTES], *rest;
        (void)snprintf(path, sizeof path, "%s/cpu.max", folder);
        if (!find_line(path, "", line)) continue;
        const uint64_t quota = strtoull(line, &rest, 10), period = strtoull(rest, NULL, 10);
        if (quota > 0 && period > 0) cores = cr_min(cores, (quota - 1) / period + 1);
    }
    return (uint32_t)cores;
}

/* Empty: there is none. */
static void find_group(char folder[LINE_BYTES + 16])
{
    char line[LINE_BYTES];
    folder[0] = 0;
    if (find_line("/proc/self/cgroup", "0::", line))
        (void)snprintf(folder, LINE_BYTES + 16, "/sys/fs/cgroup%s", line + strlen("0::"));
}

/* The number after `beginning` in its line; 0: there is none. */
static uint64_t read_number(const char *folder, const char *name, const char *beginning)
{
    char path[2 * LINE_BYTES], line[LINE_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return find_line(path, beginning, line) ? strtoull(line + strlen(beginning), NULL, 10) : 0;
}

struct cr_group_memory cr_machine_memory_of_group(char *folder)
{
    /* Above memory.high a process is slowed down until it stands. The last name is of version 1. */
    static const char *const limits[] = {"memory.max", "memory.high", "memory.limit_in_bytes"};
    struct cr_group_memory least = {UINT64_MAX, UINT64_MAX};
    for (char *slash; (slash = strrchr(folder, '/')) != NULL; *slash = 0) {
        for (uint32_t i = 0; i < CR_COUNT_OF(limits); i++) {
            const uint64_t limit = read_number(folder, limits[i], "");
            if (limit == 0) continue;
            const uint64_t used = read_number(folder, "memory.stat", "anon ") +
                                  read_number(folder, "memory.stat", "total_rss ");
            least.bytes = cr_min(least.bytes, limit);
            least.room = cr_min(least.room, limit - cr_min(limit, used));
        }
    }
    return least;
}

/* In version 1 of control groups, memory has a hierarchy of its own. */
static struct cr_group_memory memory_of_own_group(void)
{
    static const char controller[] = ":memory:";
    char folder[LINE_BYTES + 32], line[LINE_BYTES];
    find_group(folder);
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file && fgets(line, sizeof line, file)) {
        line[strcspn(line, "\n")] = 0;
        const char *at = line + strcspn(line, ":");
        if (strncmp(at, controller, strlen(controller)) != 0) continue;
        (void)snprintf(folder, sizeof folder, "/sys/fs/cgroup/memory%s", at + strlen(controller));
    }
    if (file) (void)fclose(file);
    return cr_machine_memory_of_group(folder);
}

static uint64_t physical_bytes(void)
{
    return (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t cr_machine_memory_bytes(void)
{
    struct rlimit limit;
    uint64_t bytes = cr_min(physical_bytes(), memory_of_own_group().bytes);
    if (getrlimit(RLIMIT_AS, &limit) == 0) bytes = cr_min(bytes, limit.rlim_cur);
    if (getrlimit(RLIMIT_DATA, &limit) == 0) bytes = cr_min(bytes, limit.rlim_cur);
    return bytes;
}

bool cr_machine_is_small(void)
{
    static _Atomic uint64_t bytes;
    if (bytes == 0) bytes = cr_machine_memory_bytes();
    return bytes < SMALL_BYTES;
}

uint64_t cr_machine_memory_room(void)
{
    uint64_t room = read_number("/proc", "meminfo", "MemAvailable:") * 1024;
    /* The service hides that file. */
    if (room == 0) {
        const uint64_t all = physical_bytes();
        room = all - cr_min(all, read_number("/proc/self", "status", "RssAnon:") * 1024);
    }
    return cr_min(room, memory_of_own_group().room);
}

uint32_t cr_machine_cores(void)
{
    char folder[LINE_BYTES + 16];
    cpu_set_t set;
    const int allowed = sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set) : CPU_SETSIZE;
    find_group(folder);
    return (uint32_t)cr_min((uint64_t)allowed, cr_machine_cores_of_group(folder));
}

/* `forced` needs CAP_NET_ADMIN. Linux reports twice the size. */
static uint32_t grow(int fd, int option, int forced)
{
    int bytes = CR_UDP_BUFFER_BYTES;
    if (setsockopt(fd, SOL_SOCKET, forced, &bytes, sizeof bytes) != 0)
        (void)setsockopt(fd, SOL_SOCKET, option, &bytes, sizeof bytes);
    return getsockopt(fd, SOL_SOCKET, option, &bytes, &(socklen_t){sizeof bytes}) == 0
               ? (uint32_t)bytes / 2
               : 0;
}

uint32_t cr_machine_grow_buffers(int fd)
{
    return (uint32_t)cr_min(grow(fd, SO_RCVBUF, SO_RCVBUFFORCE),
                            grow(fd, SO_SNDBUF, SO_SNDBUFFORCE));
}

uint32_t cr_machine_udp_buffer_bytes(void)
{
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const uint32_t bytes = cr_machine_grow_buffers(fd);
    if (fd >= 0) (void)close(fd);
    return bytes;
}
