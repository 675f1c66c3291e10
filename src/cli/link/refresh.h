/* SPDX-License-Identifier: Apache-2.0 */
/* refresh.h: before a transaction with --if-linked is signed, looks at its links, and has their
 * relayers import the keys that are too old for --linked-age. The links still decide. */
#ifndef CR_CLI_LINK_REFRESH_H
#define CR_CLI_LINK_REFRESH_H

#include "cli/tx/tx.h"

/* For `amend`. Each CALL of the draft is a `check` of cr_linked_add_check. */
int cr_linked_refresh(const struct cr_tx_draft *draft);
/* The same before an approval. A failure is only printed, because it must not block a vote. */
void cr_linked_refresh_proposal(const struct cr_tx_check *check, const json_t *proposal);

#endif
