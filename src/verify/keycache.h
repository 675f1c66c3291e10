/* SPDX-License-Identifier: Apache-2.0 */
/* keycache.h: verifies clients' signatures with cached keys and remembers valid transactions.
 *
 * The cache maps accounts to prepared keys. An account is the hash of its first key, so such an
 * entry never becomes wrong. The table is bounded: it has sets of eight entries, and the least
 * recently used entry of a set is replaced. Lookups take no lock: a thread pins the entry that it
 * uses, and pinned entries are not replaced. If all eight are pinned, the key is prepared for this
 * use only. The table has as many entries as keys of ML-DSA-44 fit into its bytes; larger keys
 * displace those of other sets, too. Keys come from the executed state. A key that a transaction
 * itself registers is not cached: anybody can invent keys, and these would displace the keys in
 * use.
 *
 * Valid transactions are remembered with their signatures in a bounded set (verify/recent.h), so
 * one that arrives again, in another vertex or from a client, is not verified again. Invalid ones
 * are not remembered.
 *
 * For an account whose key has changed, the key is read from the state for each transaction. It is
 * cached under a name that covers the key, and both verdicts are remembered with that key: the
 * ledger asks again for each of them. All functions are thread-safe. */
#ifndef CR_VERIFY_KEYCACHE_H
#define CR_VERIFY_KEYCACHE_H

#include "ledger/ledger.h"
#include "store/state/state.h"

struct cr_keycache;

/* Has room for `key_bytes` of prepared keys, but at least for one set of ML-DSA-44, and for
 * `recent_max` valid transactions. Keys that are in use may exceed it. NULL: out of memory. */
struct cr_keycache *cr_keycache_new(uint64_t key_bytes, uint32_t recent_max);
void cr_keycache_free(struct cr_keycache *cache); /* NULL is allowed */

/* Verifies up to CR_TX_MANY transactions with the keys of their accounts, as one batch. `reader`
 * must belong to the calling thread; without one (NULL) registered keys are not found.
 * CR_SIG_UNKNOWN: the executed state has no such account, and the transaction does not register
 * it. Returns how many are invalid under a first key. The others may have been valid when an honest
 * validator took them. */
uint32_t cr_keycache_verify(struct cr_keycache *cache, struct cr_state_reader *reader,
                            const struct cr_tx *txs, uint32_t count, enum cr_sig_verdict *verdicts);
/* Verifies one transaction with the first key of its account, which the caller already has. */
bool cr_keycache_verify_with(struct cr_keycache *cache, const struct cr_public_key *key,
                             const struct cr_tx *tx);
/* The same for any later key. */
bool cr_keycache_verify_with_changed(struct cr_keycache *cache, const struct cr_public_key *key,
                                     const struct cr_tx *tx);
/* Call it before the state with the new key is published. */
void cr_keycache_on_key_change(struct cr_keycache *cache, const struct cr_hash *account);

struct cr_keycache_stats {
    uint64_t hits, misses;
    uint64_t size, evictions, passed; /* entries; replaced entries; keys prepared for one use */
    uint64_t valid, invalid;          /* signatures */
    uint64_t repeated;                /* transactions not verified again */
};
void cr_keycache_stats(struct cr_keycache *cache, struct cr_keycache_stats *out);

#endif
