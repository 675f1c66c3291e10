/* SPDX-License-Identifier: Apache-2.0 */
/* machine.h: a disk, a configuration, and a service manager that runs cr_node_run again whenever it
 * ends. A node may fail only if a fault explains it; then its advice is followed. A signer counts
 * as a machine of its own, but shares the power of its node. */
#ifndef CR_SIM_NODES_MACHINE_H
#define CR_SIM_NODES_MACHINE_H

#include "config/config.h"
#include "config/genesis/genesis_file.h"
#include "threads.h"

struct cr_machine {
    uint32_t number;
    struct cr_config config; /* of the next process */
    struct cr_memory_disk *disk;
    struct cr_process *process; /* NULL: none runs */
    struct cr_machine *signer;  /* NULL: the node has its key itself */
    uint64_t down_until_us;
    bool may_be_damaged; /* a bit of this disk has changed */
    bool may_refuse;     /* the disk was full during this process */
    bool has_lost_power;
    bool has_skipped;              /* commits, by a state sync */
    bool has_rebuilt;              /* its state */
    bool denies_loss;              /* its log has said that nothing is lost */
    uint32_t calls_left;           /* changes of the disk until a crash; 0: no such fault */
    char failure[1100];            /* the line with which the last process has failed */
    char advice[1100];             /* the last other line that asks the operator for a step */
    uint32_t failures;             /* processes that have failed; the operator resets it */
    uint64_t bytes_max, names_max; /* of the disk; 0: no limit */
};

/* Nodes start when the caller first waits. */
void cr_machines_start(void);
const struct cr_genesis *cr_machines_genesis(void);
struct cr_machine *cr_machine(uint32_t number);
void cr_machine_set(struct cr_machine *machine, const char *key, const char *value);
/* Kills the process, if there is one. No process has the disk until the caller waits. */
void cr_machine_crash(struct cr_machine *machine, bool loses_power);
/* Stops the service, and waits until the process has ended. */
void cr_machine_stop(struct cr_machine *machine);
void cr_machine_start(struct cr_machine *machine);
/* Sets `bytes_max` and `names_max`, also for the process that runs. */
void cr_machine_limit(struct cr_machine *machine, uint64_t bytes_max, uint64_t names_max);

enum { CR_KILLED = -1 };
/* Runs a program as the process of a stopped machine. Returns its exit code, or CR_KILLED. */
int cr_machine_run(struct cr_machine *machine, int (*program)(void *), void *argument);

#endif
