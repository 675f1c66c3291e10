/* SPDX-License-Identifier: Apache-2.0 */
/* account_keys.h: new keys, locks and guardians of accounts (docs/spec/accounts.md).
 *
 *   ACCOUNT_KEYS 22   name: the account; version 2
 *     recovery[32] | locked u8 | may leave from u64
 *     | change: recovery from u64 | from epoch u64 | by guardian u8 | recovery[32] | alg u8 | key
 *
 * Version 1, of the draft, has `listed` in place of the two ledger times. A change that is due is
 * written at the next use of the account, so the end of an epoch has nothing to do. The marker
 * (marker.h) is set with the first KEY. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_ACCOUNT_KEYS_H
#define CR_LEDGER_GOVERNANCE_ACCOUNT_KEYS_H

#include "ledger/context.h"

/* A notice to leave lapses so long after it is due, or a later thief could use it. */
#define CR_NOTICE_MS (7 * CR_DAY_MS)

struct cr_key_change {
    uint64_t from_epoch;  /* 0: there is none */
    uint64_t recovery_ms; /* the recovery account also waits for this ledger time */
    bool by_guardian;
    struct cr_hash recovery;  /* zero: it stays; the account itself: none */
    struct cr_public_key key; /* algorithm 0: it stays */
};

struct cr_account_keys {
    struct cr_hash recovery; /* zero: none */
    bool is_locked;
    uint64_t leave_ms;  /* from this ledger time on it may leave its organisation; 0: not asked */
    uint64_t listed[2]; /* draft/account_rules.c */
    struct cr_key_change change;
};

/* As stored; zeros for an account without the entry. */
void cr_account_keys_get(const struct cr_state *state, const struct cr_hash *account,
                         struct cr_account_keys *out);
void cr_account_keys_put(const struct cr_context *context, const struct cr_hash *account,
                         const struct cr_account_keys *keys);
/* Applies what is due by this epoch and time to `keys`. True: *key is the account's new key. */
bool cr_account_keys_advance(struct cr_account_keys *keys, const struct cr_hash *account,
                             uint64_t epoch, uint64_t now_ms, struct cr_public_key *key);
/* Gets and advances them. Returns whether a new key was due; it is in the state then. */
bool cr_account_keys_settle(const struct cr_context *context, const struct cr_hash *account,
                            struct cr_account_keys *out);

/* These two only read. The first is cr_accounts_find_key for a transaction of this epoch;
 * *may_change: the key is not the first one, or a new one is pending. */
bool cr_account_keys_find_signer(const struct cr_state *state, uint64_t epoch,
                                 const struct cr_hash *account, struct cr_public_key *key,
                                 bool *is_first, bool *may_change);
bool cr_account_keys_is_locked(const struct cr_context *context, const struct cr_hash *account);
/* The organisation that has enrolled the account, or else its recovery account. Zero: none. */
struct cr_hash cr_account_keys_guardian(const struct cr_context *context,
                                        const struct cr_hash *account);
/* Whether `sender` may act as the guardian. One that is locked has its own guardian stand in. */
bool cr_account_keys_is_guardian(const struct cr_context *context, const struct cr_hash *sender,
                                 const struct cr_hash *account);
/* Whether it is the account of a consensus key of the running or the next epoch. A node signs its
 * signals and reports with that key, so nothing may replace or lock it. */
bool cr_account_keys_is_validator(const struct cr_context *context, const struct cr_hash *account);

/* key_rules.c */
cr_rule cr_rule_key, cr_rule_leave;

#endif
