/* SPDX-License-Identifier: Apache-2.0 */
/* losses.h: what a node has that a recovery manifest leaves out. The reader of the node, if it has
 * one, must have begun. */
#ifndef CR_CLI_RECOVER_LOSSES_H
#define CR_CLI_RECOVER_LOSSES_H

#include "node/recovery/stopped_node.h"

/* The member "commits" of a manifest: digests by which other nodes find the last common commit. */
json_t *cr_losses_list_commits(const struct cr_stopped_node *node);

struct cr_losses {
    uint64_t common;       /* the last commit that is known to be kept */
    uint64_t commits;      /* of this node after it */
    uint64_t transactions; /* in those that are not pruned */
    uint64_t last_ms;      /* time of the last one */
    bool is_exact;         /* false: some of them may be kept, or are pruned */
};
struct cr_losses cr_losses_find(const struct cr_stopped_node *node,
                                const struct cr_commit *recovery, const json_t *commits);
void cr_losses_print(const struct cr_losses *losses);

#endif
