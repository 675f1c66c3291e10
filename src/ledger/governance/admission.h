/* SPDX-License-Identifier: Apache-2.0 */
/* admission.h: whether the account of a correctly signed transaction may send it: new accounts,
 * locks and quotas (docs/spec/accounts.md). All functions use context->cache. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_ADMISSION_H
#define CR_LEDGER_GOVERNANCE_ADMISSION_H

#include "ledger/context.h"

/* A caller that never counts may pass a state that cannot be written, and no host.
 * CR_RESULT_NOT_ADMITTED, CR_RESULT_KNOWN_KEY, CR_RESULT_ACCOUNT_LOCKED. */
enum cr_result cr_admission_check_sender(const struct cr_context *context);
/* CR_RESULT_OVER_QUOTA, CR_RESULT_ABOVE_QUOTA; CR_RESULT_NOT_ADMITTED if it needs one and has
 * none. */
enum cr_result cr_admission_check_quota(const struct cr_context *context);
/* Whether the sender of `tx` has left an organisation. */
bool cr_admission_has_left(const struct cr_context *context, const struct cr_tx *tx);
/* Counts a transaction that will be executed, in the cache. */
void cr_admission_count(const struct cr_context *context);
/* Writes the counts of the commit to the state. */
void cr_admission_end_commit(const struct cr_context *context);

/* Whether a transaction that was refused with this result may still be executed later. */
bool cr_result_leaves_id_usable(enum cr_result result);
/* The organisation whose quota the account uses; zero: there is none. */
struct cr_hash cr_admission_organisation(const struct cr_state *state, const struct cr_hash *id);

#endif
