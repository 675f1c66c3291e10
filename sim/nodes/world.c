/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "crypto/hash.h"

/* Lines go to descriptors, because commands.c redirects stdout and stderr. */
struct cr_world cr_world;

void *cr_world_take(size_t bytes)
{
    void *memory = calloc(1, bytes);
    CR_ASSERT(memory != NULL);
    return memory;
}

void cr_world_note(uint32_t machine, const char *format, ...)
{
    char line[1200];
    struct cr_hasher hasher;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, &cr_world.trace, sizeof cr_world.trace);
    cr_hasher_add(&hasher, &cr_world.now_us, sizeof cr_world.now_us);
    cr_hasher_add(&hasher, line, strlen(line));
    cr_world.trace = cr_hasher_end(&hasher);
    if (cr_world.prints_trace)
        dprintf(STDOUT_FILENO, "%11.6f %s%u %s\n", (double)cr_world.now_us / 1e6,
                machine < CR_MACHINES ? "node" : "signer", cr_node_of(machine), line);
}

_Noreturn void cr_world_fail(const char *format, ...)
{
    va_list arguments;
    dprintf(STDERR_FILENO, "seed 0x%" PRIx64 " at %.6f s: ", cr_world.seed,
            (double)cr_world.now_us / 1e6);
    va_start(arguments, format);
    vdprintf(STDERR_FILENO, format, arguments);
    va_end(arguments);
    dprintf(STDERR_FILENO, "\n%s", cr_world.situation);
    _Exit(EXIT_FAILURE);
}

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    cr_world_fail("%s:%d: assertion failed: %s", file, line, cond);
}
