/* SPDX-License-Identifier: Apache-2.0 */
#include "os/machine.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { LINE_BYTES = 4096 };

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

uint64_t cr_machine_memory_room(void)
{
    char folder[LINE_BYTES + 16];
    uint64_t room = read_number("/proc", "meminfo", "MemAvailable:") * 1024;
    /* The service hides that file. */
    if (room == 0) {
        const uint64_t all = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
        room = all - cr_min(all, read_number("/proc/self", "status", "RssAnon:") * 1024);
    }
    find_group(folder);
    for (char *slash; (slash = strrchr(folder, '/')) != NULL; *slash = 0) {
        const uint64_t limit = read_number(folder, "memory.max", "");
        if (limit > 0)
            room = cr_min(room, limit - cr_min(limit, read_number(folder, "memory.stat", "anon ")));
    }
    return room;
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
