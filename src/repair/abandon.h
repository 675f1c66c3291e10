/* SPDX-License-Identifier: Apache-2.0 */
/* abandon.h: makes room for the state of a recovery at a node that is not at its commit. */
#ifndef CR_REPAIR_ABANDON_H
#define CR_REPAIR_ABANDON_H

#include "repair/job.h"
#include "repair/losses.h"

/* Sets log and state aside as a repair does. History and certificates stay as far as they are on
 * the branch that counts. The node must be closed. Returns the number of that repair. */
uint64_t cr_abandon_branch(struct cr_repair_job *job, const struct cr_public_key *key,
                           const struct cr_losses *losses);
/* Completes that repair, or any other, after an interruption. The node must be closed. */
void cr_abandon_complete(struct cr_repair_job *job, const struct cr_public_key *key);

#endif
