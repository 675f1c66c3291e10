/* SPDX-License-Identifier: Apache-2.0 */
/* approvals.h: PROPOSE and APPROVE, and which proposals are executed after a transaction
 * (docs/spec/groups.md). Pure. */
#ifndef CR_LEDGER_GOVERNANCE_APPROVALS_H
#define CR_LEDGER_GOVERNANCE_APPROVALS_H

#include "ledger/governance/groups.h"
#include "ledger/governance/proposals.h"

enum { CR_EXECUTIONS_MAX = 4 }; /* that follow one transaction, failed ones included */

cr_rule cr_rule_propose, cr_rule_approve;

/* The weight of those approvers that are members of the group. */
uint64_t cr_approvals_weight(const struct cr_group_proposal *proposal,
                             const struct cr_group *group);

/* The parts of these two that the draft shares. */
bool cr_approvals_decode(const struct cr_context *context, const struct cr_op *op,
                         struct cr_tx *out);
/* False: the sender has not approved. */
bool cr_approvals_remove(const struct cr_context *context, struct cr_group_proposal *proposal);

/* A queue of the proposals that a transaction, and the executions after it, have approved. Begin
 * with `first` and `end` at 0. */
struct cr_approved {
    uint32_t first, end;
    struct cr_hash ids[(1 + CR_EXECUTIONS_MAX) * CR_RULE_OPS_MAX];
};

/* Appends what a transaction has approved. `results`: enum cr_result of each operation. */
void cr_approved_add(struct cr_approved *approved, const struct cr_tx *tx, const uint8_t *results);
/* Takes ids until one is of an open proposal that has its threshold, and copies its transaction as
 * cr_proposals_find_tx does. False: there is none. */
bool cr_approved_take_due(struct cr_approved *approved, const struct cr_context *context,
                          uint8_t bytes[CR_PROPOSAL_BYTES_MAX], struct cr_tx *out);
/* Records the execution, which ends the proposal. With CR_RESULT_OK it had this position. */
void cr_approvals_settle(const struct cr_context *context, const struct cr_hash *id,
                         enum cr_result result, uint32_t position);

#endif
