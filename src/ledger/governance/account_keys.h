/* SPDX-License-Identifier: Apache-2.0 */
/* account_keys.h: new keys, locks and recovery accounts (docs/accounts.md).
 *
 *   ACCOUNT_KEYS 22   name: the account
 *     recovery[32] | locked u8 | listed u64 x 2
 *     | change: from epoch u64 | by guardian u8 | recovery[32] | alg u8 | key
 *   KEY_CHANGES 23    name: epoch u64;              count u32
 *                     name: epoch u64 | number u32; account[32]
 *     the accounts that may have a change from that epoch on
 *
 * A guardian of an account is its recovery account, or the organisation that has enrolled it. The
 * marker (marker.h) of ACCOUNT_KEYS is set with the first lock. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_ACCOUNT_KEYS_H
#define CR_LEDGER_GOVERNANCE_ACCOUNT_KEYS_H

#include "ledger/context.h"

enum { CR_KEY_CHANGES_MAX = 1024 }; /* at one end of an epoch; each rewrites about 4 KiB */

struct cr_key_change {
    uint64_t from_epoch; /* 0: there is none */
    bool by_guardian;
    struct cr_hash recovery;  /* zero: it stays; the account itself: none */
    struct cr_public_key key; /* algorithm 0: it stays */
};

struct cr_account_keys {
    struct cr_hash recovery; /* zero: none */
    bool is_locked;
    uint64_t listed[2]; /* the last even and the last odd epoch whose KEY_CHANGES name it */
    struct cr_key_change change;
};

/* Zeros for an account without the entry. */
void cr_account_keys_get(const struct cr_state *state, const struct cr_hash *account,
                         struct cr_account_keys *out);
bool cr_account_keys_is_locked(const struct cr_state *state, const struct cr_hash *account);
/* Whether it is the account of a consensus key of the running or the next epoch. A node signs its
 * signals and reports with that key, so nothing may replace or refuse it. */
bool cr_account_keys_is_validator(const struct cr_context *context, const struct cr_hash *account);

cr_rule cr_rule_key;
/* Applies the changes that hold from the next epoch on. */
void cr_account_keys_close_epoch(const struct cr_context *context);

#endif
