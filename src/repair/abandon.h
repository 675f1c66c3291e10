/* SPDX-License-Identifier: Apache-2.0 */
/* abandon.h: makes room for the state of a recovery at a node that is not at its commit. */
#ifndef CR_REPAIR_ABANDON_H
#define CR_REPAIR_ABANDON_H

#include "repair/losses.h"

/* Sets log and state aside as a repair does. History and certificates stay as far as they are on
 * the branch that counts. The node must be closed. Prints a failure and returns the exit code. */
int cr_abandon_branch(const struct cr_config *config, const struct cr_public_key *key,
                      const struct cr_losses *losses, uint64_t *repair_number);
/* Completes that, or any other repair, if it was interrupted. The node is closed. */
int cr_abandon_complete(const struct cr_config *config);

#endif
