/* SPDX-License-Identifier: Apache-2.0 */
/* advice.h: an operator who does what nodes and commands advise, and knows nothing else. */
#ifndef CR_SIM_NODES_ADVICE_H
#define CR_SIM_NODES_ADVICE_H

#include "commands.h"

/* What the operator had to do. A later one includes the earlier ones. */
enum cr_effort {
    CR_EFFORT_NONE,
    CR_EFFORT_COMMAND,
    CR_EFFORT_RESTORE,
    CR_EFFORT_RECOVERY,
    CR_EFFORTS
};

struct cr_advice {
    /* Set by the caller. */
    uint32_t kills;         /* so many commands may be killed, and are then repeated */
    uint64_t free_bytes;    /* on the disk for `creto repair`, until a restore or recovery */
    uint64_t backup_commit; /* of node 0 */
    /* Results. */
    enum cr_effort effort;
    bool peers_keep_history;
    bool has_needed_space; /* beyond `free_bytes` */
    uint64_t kept_commit;  /* by a recovery */
    uint32_t lost_txs;     /* likewise */
};
extern struct cr_advice cr_advice;

/* Stops the node, and runs a command until it is not killed. */
struct cr_output cr_advice_run(struct cr_machine *machine, const char *line);
/* Takes the step that a text names, and starts the node. Of several steps it takes the first that
 * was not tried yet. False: the text names none, or all were tried often enough. */
bool cr_advice_follow(struct cr_machine *machine, const char *text);
/* Reads the log and the status of each node once, and follows them. True: all nodes are ready. */
bool cr_advice_attend(void);
/* What the last node that was not ready has said. */
const char *cr_advice_complaint(void);

#endif
