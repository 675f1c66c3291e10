/* SPDX-License-Identifier: Apache-2.0 */
/* state_disk.h: the disk under the stored state of one node, and what the plan does to it. */
#ifndef CR_SIM_FAULTS_STATE_DISK_H
#define CR_SIM_FAULTS_STATE_DISK_H

#include "store/testing/memory_disk.h"

struct cr_sim_node;

struct cr_state_disk {
    struct cr_sim_node *node;
    struct cr_prng prng;
    struct cr_memory_disk *files;
    uint64_t calls_left; /* until the process ends; 0: it does not */
    bool loses_power;    /* at that call */
    /* The files at that call. The product's function runs to its end, but that does not count. */
    struct cr_memory_disk *at_end;
    bool may_refuse;     /* a call of this process may have failed */
    bool may_be_damaged; /* bits have changed, or syncs were lost */
};

/* Around each use of the state. The process may be about to end afterwards (`pending_crash`). */
void cr_state_disk_begin(struct cr_state_disk *disk, bool opening);
void cr_state_disk_end(struct cr_state_disk *disk);
/* A crash in two steps. What is written between them, to close the state, does not count. */
void cr_state_disk_freeze(struct cr_state_disk *disk);
void cr_state_disk_crash(struct cr_state_disk *disk, bool power_lost);

#endif
