/* SPDX-License-Identifier: Apache-2.0 */
/* signers.h: the faults of signers. None of them may lose anything. */
#ifndef CR_SIM_NODES_SIGNERS_H
#define CR_SIM_NODES_SIGNERS_H

#include "machine.h"

/* Both take a node that has a signer. A stop or a delay ends by itself. */
void cr_signers_cause_fault(struct cr_machine *node);
void cr_signers_end_faults(struct cr_machine *node);

#endif
