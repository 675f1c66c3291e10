/* SPDX-License-Identifier: Apache-2.0 */
/* possession.h: what a key must satisfy before an account or validator gets it. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_POSSESSION_H
#define CR_LEDGER_GOVERNANCE_POSSESSION_H

#include "ledger/accounts.h"
#include "ledger/context.h"
#include "ledger/governance/used_keys.h"
#include "wire/op_form.h"

/* Whether an account or validator has or had it. */
static inline bool cr_possession_is_known(const struct cr_context *context,
                                          const struct cr_public_key *key)
{
    const struct cr_hash account = cr_public_key_account(key);
    return cr_accounts_has(context->state, &account) ||
           cr_used_keys_has(context->genesis, context->state, key);
}

/* Whether `op->proof` is the key's signature for this kind of operation and for `holder`. */
static inline bool cr_possession_is_proven(const struct cr_context *context, const struct cr_op *op,
                                           const struct cr_public_key *key,
                                           const struct cr_hash *holder)
{
    const struct cr_ledger_host *host = context->host;
    const struct cr_hash digest = cr_possession_digest(
        &context->genesis->id, (uint32_t)context->settings->rules, op->type, holder);
    return op->proof != NULL && host->verify_digest != NULL &&
           host->verify_digest(host->context, key, CR_POSSESSION_CONTEXT, &digest, op->proof,
                               op->proof_bytes);
}

static inline enum cr_result cr_possession_check(const struct cr_context *context,
                                                 const struct cr_op *op,
                                                 const struct cr_public_key *key,
                                                 const struct cr_hash *holder)
{
    if (cr_possession_is_known(context, key)) return CR_RESULT_KNOWN_KEY;
    return cr_possession_is_proven(context, op, key, holder) ? CR_RESULT_OK : CR_RESULT_BAD_PROOF;
}

#endif
