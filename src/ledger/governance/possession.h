/* SPDX-License-Identifier: Apache-2.0 */
/* possession.h: what a key must satisfy before an account gets it. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_POSSESSION_H
#define CR_LEDGER_GOVERNANCE_POSSESSION_H

#include "ledger/accounts.h"
#include "ledger/context.h"
#include "ledger/governance/used_keys.h"
#include "wire/op_form.h"

/* CR_RESULT_KNOWN_KEY: an account or validator has or had it. CR_RESULT_BAD_PROOF: `op->proof` is
 * not its signature for `holder`. */
static inline enum cr_result cr_possession_check(const struct cr_context *context,
                                                 const struct cr_op *op,
                                                 const struct cr_public_key *key,
                                                 const struct cr_hash *holder)
{
    const struct cr_ledger_host *host = context->host;
    const struct cr_hash account = cr_public_key_account(key);
    const struct cr_hash digest = cr_possession_digest(&context->genesis->id, holder);
    if (cr_accounts_has(context->state, &account) ||
        cr_used_keys_has(context->genesis, context->state, key))
        return CR_RESULT_KNOWN_KEY;
    const bool is_proven = op->proof != NULL && host->verify_digest != NULL &&
                           host->verify_digest(host->context, key, CR_POSSESSION_CONTEXT, &digest,
                                               op->proof, op->proof_bytes);
    return is_proven ? CR_RESULT_OK : CR_RESULT_BAD_PROOF;
}

#endif
