/* SPDX-License-Identifier: Apache-2.0 */
/* effects.h: the ledger changes the state only through here, so every write is hashed.
 *
 * effects digest of a commit in protocol 1, integers little-endian:
 *   BLAKE3("CEF1" | previous effects digest[32] | commit index u64 | commit digest[32]
 *          | timestamp_ms u64 | items)
 * item = 1 u8 | transaction id[32] | result u8 | ops_count u16 | op result u8 x ops_count
 *      | 2 u8 | entry key[32] | bytes u32 | bytes                  (an entry is written)
 *      | 3 u8 | entry key[32]                                      (an entry is erased)
 * Items in the order of execution: first the entries that expire, ascending by key; then, for each
 * transaction, its result (ops_count is 0 when it failed before its operations), its RECENT entry
 * when its signature was found valid, and the entries its operations changed: the signer's account,
 * then the others in the order in which the operations first touch them, each once, with its final
 * value. A duplicate adds no item. A transaction that cannot be decoded has a zero id.
 * Genesis (commit 0): the previous digest is zero, the commit digest is the genesis id, the items
 * are the accounts in the genesis' order, then the stakes of the first epoch if the state stores
 * them (ledger/epochs/validators.h). docs/spec/protocol-1.md, "Effects digest", has every byte.
 *
 * From protocol 2 on, only the items of kind 1 are hashed here, without the prefix. The top digest
 * of the state covers the writes, and ledger/summary.h defines the effects digest. */
#ifndef CR_LEDGER_EFFECTS_H
#define CR_LEDGER_EFFECTS_H

#include "ledger/bulk.h"
#include "ledger/ledger.h"

struct cr_ledger_effects {
    const struct cr_state *state; /* borrowed */
    bool hashes_writes;           /* protocol 1 */
    struct cr_bulk bulk;
    struct cr_bucket_set touched; /* buckets written since the caller last cleared this set */
};

void cr_ledger_effects_begin(struct cr_ledger_effects *effects, const struct cr_state *state,
                             const struct cr_hash *previous, const struct cr_ledger_commit *commit);
/* Replaces cr_ledger_effects_begin from protocol 2 on. */
void cr_ledger_effects_begin_results(struct cr_ledger_effects *effects,
                                     const struct cr_state *state);
/* `ops` is NULL when the transaction failed before its operations. */
void cr_ledger_effects_result(struct cr_ledger_effects *effects, const struct cr_hash *id,
                              enum cr_result result, const uint8_t *ops, uint32_t ops_count);
void cr_ledger_effects_put(struct cr_ledger_effects *effects, const struct cr_hash *key,
                           const uint8_t *bytes, uint32_t count);
/* For a write after cr_ledger_effects_end, which the effects digest does not cover. */
void cr_ledger_effects_put_unhashed(struct cr_ledger_effects *effects, const struct cr_hash *key,
                                    const uint8_t *bytes, uint32_t count);
void cr_ledger_effects_erase(struct cr_ledger_effects *effects, const struct cr_hash *key);
/* The effects digest; from protocol 2 on the digest of the results. */
struct cr_hash cr_ledger_effects_end(struct cr_ledger_effects *effects);

#endif
