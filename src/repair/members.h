/* SPDX-License-Identifier: Apache-2.0 */
/* members.h: the validators of a chain as the newest state of a node knows them. The genesis says
 * only who has founded the chain. The node may be stopped, killed or running. */
#ifndef CR_REPAIR_MEMBERS_H
#define CR_REPAIR_MEMBERS_H

#include "ledger/genesis.h"
#include "repair/job.h"

struct cr_members {
    /* False: the node has no readable state, not even one that a repair has set aside.
     * The rest is then a guess from the genesis. */
    bool is_known;
    uint32_t count;         /* of the validators that have a vote */
    bool is_alone;          /* no other validator has one */
    bool others_are_quorum; /* the chain goes on without this node */
};

/* `account` is that of the node's consensus key; with NULL the node counts as the validator with
 * the most votes. Damage is no failure of the job. */
struct cr_members cr_members_find(struct cr_repair_job *job, const struct cr_genesis *genesis,
                                  const struct cr_hash *account);

#endif
