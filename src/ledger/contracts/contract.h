/* SPDX-License-Identifier: Apache-2.0 */
/* contract.h: the entries of contracts (docs/spec/contracts.md#entries).
 *
 *   CONTRACT 41    name: its id
 *     code[32] | code_bytes u32 | upgraded_at u64 | owner[32] | notice_ms u64 | frozen u8
 *     | due_ms u64
 *     | unless that is 0: code[32] | owner[32] | notice_ms u64 | freeze u8 | input digest[32]
 *   CONTRACTS 42   no name: count u64;  name: number u64; id[32]
 *   PAUSE 45       no name: the ledger time u64 before which no announcement counts
 *                  name "total", from protocol 4 on: the ledger time u64 of all paused epochs
 *
 * A contract also has an ACCOUNT entry, with the algorithm 0. Pure. */
#ifndef CR_LEDGER_CONTRACTS_CONTRACT_H
#define CR_LEDGER_CONTRACTS_CONTRACT_H

#include "ledger/context.h"
#include "ledger/contracts/contract_entry.h"

enum {
    CR_CONTRACT_PREFIX_BYTES = 2 * CR_HASH_BYTES + 1, /* of the keys of its records: "ID/" */
    CR_OWN_KEY_BYTES_MAX = CR_STATE_KEY_BYTES_MAX - CR_CONTRACT_PREFIX_BYTES,
};

/* How long an announced upgrade can take effect after its notice. */
#define CR_UPGRADE_WINDOW_MS (7 * CR_DAY_MS)

struct cr_hash cr_contract_id(const struct cr_hash *commit_digest, const struct cr_hash *tx_id,
                              uint32_t operation);
/* Whether an upgrade is announced, and has not lapsed. */
bool cr_contract_has_upgrade(const struct cr_contract *contract, uint64_t now_ms);

bool cr_contracts_has(const struct cr_state *state, const struct cr_hash *id);
/* It leaves out an announcement from before a pause or a recovery. */
bool cr_contracts_find(const struct cr_state *state, const struct cr_hash *id,
                       struct cr_contract *out);
void cr_contracts_put(const struct cr_state *state, const struct cr_hash *id,
                      const struct cr_contract *contract);
/* The ledger time that has passed in pauses since protocol 4, also in one that goes on. */
uint64_t cr_contracts_paused_ms(const struct cr_context *context);
/* Notes a pause, during which no user could leave. */
void cr_contracts_close_epoch(const struct cr_context *context);
/* Notes a recovery, which may have lost the calls by which users have left. */
void cr_contracts_recover(const struct cr_context *context);
/* Creates its account and its place in the list, too. */
void cr_contracts_create(const struct cr_context *context, const struct cr_hash *id,
                         const struct cr_contract *contract);
/* In the order of their creation, from 0. False: there are not so many. */
bool cr_contracts_at(const struct cr_state *state, uint64_t number, struct cr_hash *id);

void cr_contract_prefix(const struct cr_hash *id, uint8_t out[CR_CONTRACT_PREFIX_BYTES]);
/* Whether the key begins with the prefix of a contract. */
bool cr_contracts_reserve(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes);

#endif
