/* SPDX-License-Identifier: Apache-2.0 */
/* repair.h: one run of `creto repair`.
 *
 *   repair.c     the command, and the steps that its options ask for
 *   findings.c   what is wrong with a node, and the steps that follow from it
 *   last_copy.c  whether what was set aside may be deleted
 *   plan.c       the moves of files */
#ifndef CR_REPAIR_REPAIR_H
#define CR_REPAIR_REPAIR_H

#include "repair/plan.h"
#include "repair/stopped.h"
#include "store/backup/backup.h"

struct cr_repair {
    struct cr_config config;
    struct cr_genesis genesis;
    struct cr_stopped stopped;
    json_t *findings; /* objects with `file`, `problem` and `remedy` */
    bool needs_operator;

    struct cr_plan plan;
    /* Steps that are more than moves. */
    bool forgets_guard, forgets_vote, forgets_epochs_file, condemns_state, rewrites_certificates;
    struct cr_commit_ranges pieces; /* to copy */
};

/* Reads all files. Prints a failure and returns the exit code. */
int cr_repair_find(struct cr_repair *repair);
/* Refuses to discard a repair that may have the last copy of something. Likewise. */
int cr_repair_check_replaced(const struct cr_repair *repair, const json_t *record);

#endif
