/* SPDX-License-Identifier: Apache-2.0 */
#include "os/heap.h"

#include <malloc.h>

#include "base/limits.h"
#include "os/machine.h"

enum {
    JUDGE_US = 1000 * 1000,
    RETURN_US = 10 * 1000 * 1000,
    BUSY_PERCENT = 20, /* of a core */
    /* The free end of each arena. Only `free` shortens that; malloc_trim returns the holes. */
    BUSY_END_BYTES = 8 * CR_FRAME_BYTES_MAX,
    QUIET_END_BYTES = 256 * 1024,
};

void cr_heap_prepare(void)
{
    if (cr_machine_is_small()) (void)mallopt(M_ARENA_MAX, 2);
    (void)mallopt(M_MMAP_THRESHOLD, 2 * CR_FRAME_BYTES_MAX);
    (void)mallopt(M_TRIM_THRESHOLD, BUSY_END_BYTES);
}

void cr_heap_tend(struct cr_heap *heap, uint64_t now_us, uint64_t cpu_us)
{
    const uint64_t passed_us = now_us - heap->judged_us;
    if (passed_us < JUDGE_US) return;
    const bool is_busy =
        heap->judged_us == 0 || (cpu_us - heap->cpu_us) * 100 >= passed_us * BUSY_PERCENT;
    heap->judged_us = now_us;
    heap->cpu_us = cpu_us;
    heap->quiet_us = is_busy ? 0 : heap->quiet_us + passed_us;
    if (is_busy) {
        (void)mallopt(M_TRIM_THRESHOLD, BUSY_END_BYTES);
    } else if (heap->quiet_us >= RETURN_US) {
        (void)mallopt(M_TRIM_THRESHOLD, QUIET_END_BYTES);
        (void)malloc_trim(0);
        heap->quiet_us = 0;
    }
}
