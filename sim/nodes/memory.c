/* SPDX-License-Identifier: Apache-2.0 */
/* memory.c: a node zeroes many megabytes at its start, and a short run uses few of them. Their page
 * faults would take a third of the time, so the kernel zeroes such pages when they are used. */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "world.h"

enum { LAZY_BYTES_MIN = 96 * 1024 };

extern char
    end; /* of the program's image, whose pages would return to their contents in the file */

CR_ORIGINAL(memset, cr_original_memset);
static void *fill_lazily(void *memory, int value, size_t count)
{
    if (count < LAZY_BYTES_MIN || value != 0 || (uintptr_t)memory < (uintptr_t)&end)
        return cr_original_memset(memory, value, count);
    uint8_t *bytes = memory;
    const size_t page = (size_t)getpagesize();
    const size_t head = -(uintptr_t)bytes % page, tail = (count - head) % page;
    CR_ASSERT(madvise(bytes + head, count - head - tail, MADV_DONTNEED) == 0);
    cr_original_memset(bytes + count - tail, 0, tail);
    return cr_original_memset(bytes, 0, head);
}
CR_REPLACE(memset, fill_lazily);

static void *allocate_lazily(size_t count, size_t item_bytes)
{
    void *memory = reallocarray(NULL, count, item_bytes);
    return memory ? fill_lazily(memory, 0, count * item_bytes) : NULL;
}
CR_REPLACE(calloc, allocate_lazily);
