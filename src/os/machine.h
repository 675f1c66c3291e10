/* SPDX-License-Identifier: Apache-2.0 */
/* machine.h: what the system allows this process. */
#ifndef CR_OS_MACHINE_H
#define CR_OS_MACHINE_H

#include "base/base.h"

enum { CR_GROUP_PATH_BYTES = 4096 + 64 };
/* The folder of the control group for a controller such as "cpu", in version 1 or 2. `groups` is a
 * file like /proc/self/cgroup. Empty: there is none. */
void cr_machine_find_group(const char *groups, const char *controller,
                           char folder[CR_GROUP_PATH_BYTES]);

/* By its affinity and its control groups; at least 1. */
uint32_t cr_machine_cores(void);
/* The lowest quota of a control group and of the folders above it, rounded up to cores. It
 * shortens `folder`. UINT32_MAX: there is none. */
uint32_t cr_machine_cores_of_group(char *folder);

/* The lower of `ulimit -v` and `ulimit -d`, which also count memory that is only reserved. */
uint64_t cr_machine_address_bytes(void);
/* How much this process can use in all: by the machine, its control groups and its ulimits. */
uint64_t cr_machine_memory_bytes(void);
/* Whether that is clearly less than 1 GiB. It is measured once, so any thread may ask often. */
bool cr_machine_is_small(void);
/* The limit of a buffer or queue on this machine (docs/internals/threads.md, Memory). */
static inline uint64_t cr_machine_fit(uint64_t limit)
{
    return cr_machine_is_small() ? limit / 4 : limit;
}
/* How much more this process can use, by the machine and by its control groups. */
uint64_t cr_machine_memory_room(void);
struct cr_group_memory {
    uint64_t bytes, room; /* UINT64_MAX: there is no limit */
};
/* The least of a control group and of the folders above it. It shortens `folder`. */
struct cr_group_memory cr_machine_memory_of_group(char *folder);

enum { CR_UDP_BUFFER_BYTES = 8 * 1024 * 1024 };
/* Asks for buffers of that size, and returns that of the smaller one. */
uint32_t cr_machine_grow_buffers(int fd);
/* The same for a new UDP socket. */
uint32_t cr_machine_udp_buffer_bytes(void);
#define CR_UDP_BUFFER_ADVICE "raise the sysctls net.core.rmem_max and wmem_max to 8388608"

#endif
