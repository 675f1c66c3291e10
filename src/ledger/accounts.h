/* SPDX-License-Identifier: Apache-2.0 */
/* accounts.h: accounts and their balances, for the rules of protocol 2. Pure. */
#ifndef CR_LEDGER_ACCOUNTS_H
#define CR_LEDGER_ACCOUNTS_H

#include "ledger/ledger.h"

bool cr_accounts_has(const struct cr_state *state, const struct cr_hash *id);

/* A choice among the entries that an account's id names. */
struct cr_account_parts {
    bool account, keys, quota, used_key;
};
enum { CR_ACCOUNT_ENTRIES_MAX = 5 };
/* Returns the number of their keys. */
uint32_t cr_accounts_list_keys(const struct cr_hash *id, struct cr_account_parts parts,
                               struct cr_hash out[CR_ACCOUNT_ENTRIES_MAX]);
/* Advice to the state: up to CR_TX_MANY accounts will be read soon. */
void cr_accounts_read_ahead(const struct cr_state *state, const struct cr_hash *const *ids,
                            uint32_t count, struct cr_account_parts parts);

/* *is_first: the key hashes to `id`. A group has the algorithm 0. */
bool cr_accounts_find_key(const struct cr_state *state, const struct cr_hash *id,
                          struct cr_public_key *key, bool *is_first);
/* Creates or replaces an account. Its key need not hash to `id`; a group has the algorithm 0. */
void cr_accounts_put(const struct cr_state *state, const struct cr_hash *id,
                     const struct cr_account *account);
/* CR_RESULT_UNKNOWN_RECEIVER, CR_RESULT_OVERFLOW. */
enum cr_result cr_accounts_credit(const struct cr_state *state, const struct cr_hash *id,
                                  uint64_t amount);
/* CR_RESULT_OVERDRAFT, also if there is no such account. */
enum cr_result cr_accounts_debit(const struct cr_state *state, const struct cr_hash *id,
                                 uint64_t amount);

#endif
