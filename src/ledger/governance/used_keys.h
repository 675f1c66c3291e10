/* SPDX-License-Identifier: Apache-2.0 */
/* used_keys.h: the public keys that no validator or account can be given again.
 *
 *   USED_KEY 24   name: the account of the key (crypto/mldsa.h)   no body
 *
 * The keys of the genesis validators and of VALIDATOR entries are used without such an entry. The
 * first key of an account is not, so a rule that gives a key also asks cr_accounts_has. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_USED_KEYS_H
#define CR_LEDGER_GOVERNANCE_USED_KEYS_H

#include "ledger/genesis.h"
#include "ledger/state.h"

bool cr_used_keys_has(const struct cr_genesis *genesis, const struct cr_state *state,
                      const struct cr_public_key *key);
/* By the entry alone. If the account exists, then its key was given to a validator. */
bool cr_used_keys_has_account(const struct cr_state *state, const struct cr_hash *account);
void cr_used_keys_add(const struct cr_state *state, const struct cr_public_key *key);
/* For a key that was named and has never held. Otherwise a thief could use up the next key of its
 * victim, by naming it with the proof from an open proposal. */
void cr_used_keys_remove(const struct cr_state *state, const struct cr_public_key *key);

#endif
