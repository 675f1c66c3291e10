/* SPDX-License-Identifier: Apache-2.0 */
/* withdrawal.h: finds the approvals that a withdrawal leaves in force (docs/spec/senders.md,
 * Withdrawals). The functions block. */
#ifndef CR_CLIENT_WITHDRAWAL_H
#define CR_CLIENT_WITHDRAWAL_H

#include "client/read.h"
#include "wire/tx.h"

struct cr_withdrawal {
    struct cr_hash proposal;
    struct cr_hash sender; /* of the APPROVE: the signer, or a group for which it proposes */
    struct cr_hash signer;
};

/* The open proposals that can approve the withdrawn one, or are that one, and keep an approval of
 * the signer or of a group that lists it. An item has "is_doubtful" if it leads only to a deleted
 * proposal, whose contents are unknown. NULL: *failure says why, and the caller frees it. */
json_t *cr_withdrawal_find_waiting(struct cr_client *client, const struct cr_withdrawal *withdrawal,
                                   struct cr_read *failure);
/* The warning about the first withdrawal in `tx` that needs one; else it is empty. */
void cr_withdrawal_check(struct cr_client *client, const struct cr_tx *tx,
                         char warning[CR_WHY_BYTES]);

#endif
