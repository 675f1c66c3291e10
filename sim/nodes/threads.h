/* SPDX-License-Identifier: Apache-2.0 */
/* threads.h: the threads of all nodes and clients, as coroutines on virtual time. One runs until it
 * waits or takes a lock; the seed chooses the next. Time advances only while all of them wait. */
#ifndef CR_SIM_NODES_THREADS_H
#define CR_SIM_NODES_THREADS_H

#include "store/testing/memory_disk.h"
#include "world.h"

/* One run of the program on a machine. */
struct cr_process {
    uint32_t machine;
    struct cr_memory_disk *disk;
    bool has_signal; /* SIGTERM is pending */
    /* It still closes its parts to free their memory, but nobody sees its disk, frames or
     * answers. */
    bool is_killed;
};

/* `process` is NULL for a client or an operator. Returns a number for cr_threads_join. */
uint32_t cr_threads_start(struct cr_process *process, void *(*run)(void *), void *context);
void cr_threads_join(uint32_t number);
struct cr_process *cr_threads_process(void); /* of the calling thread */
/* Moves the calling thread to another process, whose disk is then cr_files_system. */
void cr_threads_enter(struct cr_process *process);

/* Until cr_threads_wake with the same address, or until that time. */
void cr_threads_wait(const void *address, uint64_t until_us);
void cr_threads_wake(const void *address);
void cr_threads_sleep(uint64_t us);
/* The next timed waits of the thread with this name expire at once. Returns after the last one, or
 * when there is no such thread. */
void cr_threads_hurry(const struct cr_process *process, const char *name, uint32_t waits_count);

#endif
