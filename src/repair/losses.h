/* SPDX-License-Identifier: Apache-2.0 */
/* losses.h: what a node has that a recovery manifest leaves out. The reader of the node, if it has
 * one, must have begun. */
#ifndef CR_REPAIR_LOSSES_H
#define CR_REPAIR_LOSSES_H

#include "node/recovery/stopped_node.h"
#include "repair/reach.h"

/* Sets "first_commit", and "commits": digests by which other nodes find the last common commit. */
void cr_losses_describe_history(const struct cr_stopped_node *node, json_t *manifest);

struct cr_losses {
    uint64_t common;       /* the last commit that is known to be kept */
    uint64_t commits;      /* of this node after it */
    uint64_t transactions; /* in those that can be read */
    uint64_t last_ms;      /* time of the last one */
    bool is_exact;         /* false: some of them may be kept, or cannot be read */
    bool is_partial;       /* some cannot be read */
    bool is_claimed;       /* `common` rests on a part of the manifest that nobody signs */
    bool is_log_short;     /* pieces of the history have lost commits beyond the log */
    uint64_t older_until;  /* this node has commits up to this one that the author lacks; 0: none */
};
struct cr_losses cr_losses_find(const struct cr_stopped_node *node,
                                const struct cr_commit *recovery, const json_t *manifest);

/* The newest commit that this node keeps aside, if the recovery leaves it out; else commit 0. With
 * repair 0 it is that of the node's former state. Needs no reader. Failures stay in the job. */
struct cr_reached cr_losses_find_aside(struct cr_repair_job *job,
                                       const struct cr_stopped_node *node,
                                       const struct cr_commit *recovery);

/* Warns if the state of a closed node is damaged: other nodes could then not fetch it. */
void cr_losses_warn_of_damage(struct cr_repair_job *job, const struct cr_hash *genesis_id);

#endif
