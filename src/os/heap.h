/* SPDX-License-Identifier: Apache-2.0 */
/* heap.h: whether freed memory goes back to the kernel. A busy process keeps it, because the kernel
 * would clear the memory of large vertices again in each round. A quiet one returns it, because
 * each thread would otherwise keep the most that it has ever needed. */
#ifndef CR_OS_HEAP_H
#define CR_OS_HEAP_H

#include <stdint.h>

/* It begins as all zero. */
struct cr_heap {
    uint64_t judged_us, cpu_us; /* when the load was last judged; the CPU time until then */
    uint64_t quiet_us;          /* since the process was last busy, or has returned its memory */
};

/* Call it before any thread is created. */
void cr_heap_prepare(void);
/* Call it about every second, or more often. `cpu_us` is the CPU time of the process. */
void cr_heap_tend(struct cr_heap *heap, uint64_t now_us, uint64_t cpu_us);

#endif
