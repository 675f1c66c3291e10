/* SPDX-License-Identifier: Apache-2.0 */
/* kernel.h: the system calls that a node makes beside those of its threads and of its files. */
#ifndef CR_SIM_NODES_KERNEL_H
#define CR_SIM_NODES_KERNEL_H

#include "threads.h"

/* Makes an eventfd readable at this time, unless it is so earlier. */
void cr_kernel_notify(int fd, uint64_t at_us);
void cr_kernel_terminate(struct cr_process *process); /* sends SIGTERM */

/* A descriptor for an object of the caller. Closing it calls `release`. */
int cr_kernel_open(void *object, void (*release)(void *object));
void *cr_kernel_object(int fd);
/* From this time on, poll reports these events for the descriptor. */
void cr_kernel_set_events(int fd, short events, uint64_t at_us);
/* Closes the descriptors of a process that has ended. */
void cr_kernel_exit(const struct cr_process *process);

#endif
