/* SPDX-License-Identifier: Apache-2.0 */
/* allowance.h: the transactions that no fee and no quota can stop (docs/spec/governance.md).
 *
 *   ALLOWANCE 35   name: an account; epoch u64 | ledger time u64 | count u64
 *     how many it has sent for free in that epoch, since that time
 *
 * Each account has an allowance of its own, so nobody can use up that of another. All functions
 * use context->cache. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_ALLOWANCE_H
#define CR_LEDGER_GOVERNANCE_ALLOWANCE_H

#include "ledger/context.h"

enum {
    CR_ALLOWANCE = 32,                  /* transactions; a member's node has more for its reports */
    CR_ALLOWANCE_MS = 10 * 60 * 1000,   /* it is renewed after this time, and with each epoch */
    CR_PROTECTED_BYTES_MAX = 16 * 1024, /* a full proposal and a signature; not for a report */
};

/* Whether `context->tx` is of the protected kind. It may be the transaction of a proposal. */
bool cr_allowance_protects(const struct cr_context *context);
/* The same, and its account has not used up its allowance. Only reads. */
bool cr_allowance_covers(const struct cr_context *context);
void cr_allowance_use(const struct cr_context *context);
bool cr_allowance_is_half_used(const struct cr_context *context); /* that of the sender */
/* For audits: whether a free transaction can have this operation, in any state and protocol. */
bool cr_allowance_may_protect(enum cr_op_type type);

#endif
