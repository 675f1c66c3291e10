/* SPDX-License-Identifier: Apache-2.0 */
/* machine.h: a disk, a configuration, and a service manager that runs cr_node_run again whenever it
 * ends. A node may fail only if a fault explains it; then its advice is followed. */
#ifndef CR_SIM_NODES_MACHINE_H
#define CR_SIM_NODES_MACHINE_H

#include "config/config.h"
#include "threads.h"

struct cr_machine {
    uint32_t number;
    struct cr_config config; /* of the next process */
    struct cr_memory_disk *disk;
    struct cr_process *process; /* NULL: none runs */
    uint64_t down_until_us;
    bool may_be_damaged; /* a bit of this disk has changed */
    bool may_refuse;     /* the disk was full during this process */
    uint32_t calls_left; /* changes of the disk until a crash; 0: no such fault */
    char failure[1100];  /* the line with which the last process has failed */
};

/* Returns the id of the genesis. Nodes start when the caller first waits. */
struct cr_hash cr_machines_start(void);
struct cr_machine *cr_machine(uint32_t number);
void cr_machine_set(struct cr_machine *machine, const char *key, const char *value);
/* Kills the process, if there is one. No process has the disk until the caller waits. */
void cr_machine_crash(struct cr_machine *machine, bool loses_power);

#endif
