/* SPDX-License-Identifier: Apache-2.0 */
/* organisations.h: accounts with a quota, and the accounts that they enrol (docs/spec/accounts.md).
 *
 *   ORGANISATION 25   name: its account
 *     quota: transactions u64 | bytes u64 | accounts u64 | enrolled u64
 *     | usage: first commit of the window u64 | transactions u64 | bytes u64
 *     | in version 2: ledger time at which the window began u64
 *   ENROLMENT 26      name: an enrolled account; organisation[32]
 *     | in version 2, of an account that has left: the commit in which it did u64
 *
 * The marker (marker.h) of ENROLMENT is set with the first organisation. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_ORGANISATIONS_H
#define CR_LEDGER_GOVERNANCE_ORGANISATIONS_H

#include "ledger/context.h"

struct cr_usage {
    uint64_t since_commit, transactions, bytes;
    uint64_t since_ms; /* 0: there has been no window in protocol 2 */
};

struct cr_enrolment {
    struct cr_hash organisation; /* zero: the account was never enrolled */
    uint64_t left_at;            /* a commit; 0: it has not left */
};

struct cr_organisation {
    struct cr_quota quota;
    uint64_t enrolled;
    struct cr_usage usage; /* of the last window with a transaction */
};

bool cr_organisations_find(const struct cr_state *state, const struct cr_hash *id,
                           struct cr_organisation *out);
/* Replaces only the usage of an organisation. */
void cr_organisations_put_usage(const struct cr_state *state, const struct cr_hash *id,
                                const struct cr_usage *usage);
/* The usage so far in the window of the context's commit. A window begins with the first
 * transaction after the last one has ended. */
struct cr_usage cr_usage_at(const struct cr_usage *usage, const struct cr_context *context);
struct cr_enrolment cr_organisations_enrolment(const struct cr_state *state,
                                               const struct cr_hash *account);
/* The organisation that has enrolled the account. Zero: none, or it has left. */
struct cr_hash cr_organisations_of(const struct cr_state *state, const struct cr_hash *account);

/* For an enrolled account. Frees its place in the quota. */
void cr_organisations_leave(const struct cr_context *context, const struct cr_hash *account);
void cr_organisations_write_genesis(const struct cr_context *context);
cr_rule cr_rule_quota, cr_rule_enrol;

#endif
