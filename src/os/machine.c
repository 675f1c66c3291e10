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

/* The number after `beginning` in its line; 0: there is none. */
static uint64_t read_number(const char *folder, const char *name, const char *beginning)
{
    char path[2 * LINE_BYTES], line[LINE_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return find_line(path, beginning, line) ? strtoull(line + strlen(beginning), NULL, 10) : 0;
}

static bool has_controller(char *list, const char *controller)
{
    for (const char *name; (name = strsep(&list, ",")) != NULL;) {
        if (strcmp(name, controller) == 0) return true;
    }
    return false;
}

/* A line is NUMBER:CONTROLLERS:PATH. Version 2 has one line, without controllers. It applies to the
 * controllers that have no hierarchy of version 1. */
void cr_machine_find_group(const char *groups, const char *controller,
                           char folder[CR_GROUP_PATH_BYTES])
{
    char line[LINE_BYTES];
    FILE *file = fopen(groups, "re");
    folder[0] = 0;
    while (file && fgets(line, sizeof line, file)) {
        char *path = line;
        line[strcspn(line, "\n")] = 0;
        (void)strsep(&path, ":");
        char *list = strsep(&path, ":");
        if (path == NULL) continue;
        if (list[0] == 0) {
            (void)snprintf(folder, CR_GROUP_PATH_BYTES, "/sys/fs/cgroup%s", path);
        } else if (has_controller(list, controller)) {
            (void)snprintf(folder, CR_GROUP_PATH_BYTES, "/sys/fs/cgroup/%s%s", controller, path);
            break;
        }
    }
    if (file) (void)fclose(file);
}

uint32_t cr_machine_cores_of_group(char *folder)
{
    uint64_t cores = UINT32_MAX;
    for (char *slash; (slash = strrchr(folder, '/')) != NULL; *slash = 0) {
        char path[2 * LINE_BYTES], line[LINE_BYTES], *rest;
        /* These two are of version 1, whose quota -1 reads as the largest number. */
        uint64_t quota = read_number(folder, "cpu.cfs_quota_us", "");
        uint64_t period = read_number(folder, "cpu.cfs_period_us", "");
        (void)snprintf(path, sizeof path, "%s/cpu.max", folder);
        if (find_line(path, "", line)) {
            quota = strtoull(line, &rest, 10);
            period = strtoull(rest, NULL, 10);
        }
        if (quota > 0 && period > 0) cores = cr_min(cores, (quota - 1) / period + 1);
    }
    return (uint32_t)cores;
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

static struct cr_group_memory memory_of_own_group(void)
{
    char folder[CR_GROUP_PATH_BYTES];
    cr_machine_find_group("/proc/self/cgroup", "memory", folder);
    return cr_machine_memory_of_group(folder);
}

/* The limit of an LXC container can be on a control group that it cannot see. Then only its
 * /proc/meminfo shows the limit, and sysconf gives the memory of the host. */
static uint64_t physical_bytes(void)
{
    const uint64_t host = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t shown = read_number("/proc", "meminfo", "MemTotal:") * 1024;
    return shown > 0 ? cr_min(host, shown) : host;
}

uint64_t cr_machine_address_bytes(void)
{
    struct rlimit limit;
    uint64_t bytes = UINT64_MAX;
    if (getrlimit(RLIMIT_AS, &limit) == 0) bytes = cr_min(bytes, limit.rlim_cur);
    if (getrlimit(RLIMIT_DATA, &limit) == 0) bytes = cr_min(bytes, limit.rlim_cur);
    return bytes;
}

uint64_t cr_machine_memory_bytes(void)
{
    const uint64_t bytes = cr_min(physical_bytes(), memory_of_own_group().bytes);
    return cr_min(bytes, cr_machine_address_bytes());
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
    char folder[CR_GROUP_PATH_BYTES];
    cpu_set_t set;
    const int allowed = sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set) : CPU_SETSIZE;
    cr_machine_find_group("/proc/self/cgroup", "cpu", folder);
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
