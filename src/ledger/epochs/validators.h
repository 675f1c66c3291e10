/* SPDX-License-Identifier: Apache-2.0 */
/* validators.h: the validator set of each epoch (docs/spec/epochs.md 6.7).
 *
 * A validator's *seat* is its permanent index: genesis validators first, then the others in the
 * order they were added; governance/seats.h says who holds it. A validator without stake has no
 * vote. The COMMITTEE entry of an epoch holds its stakes. The next epoch's entry is written at the
 * first stake change, or at the latest by the closing commit. In protocol 1 neither is written on a
 * chain without an operator: its epochs all have the stakes of the genesis.
 *
 * Hash of the validator table, in seat order:
 *   protocol 1  BLAKE3("CVT1" | count u16 | count x {name_bytes u8 | name | address_bytes u8
 *                      | address | stake u64 | consensus key[1952] | transport key[1952]})
 *   protocol 2  BLAKE3("CVT3" | protocol u32 | settings[32] | count u16 and so on), with the
 *                      algorithm u8 before each key. The draft has "CVT2" and no algorithms */
#ifndef CR_LEDGER_EPOCHS_VALIDATORS_H
#define CR_LEDGER_EPOCHS_VALIDATORS_H

#include "ledger/entry.h"
#include "ledger/ledger.h"
#include "wire/cursor.h"

enum { CR_VALIDATORS_LEAST = 4 }; /* a committee may not shrink below this: F would be 0 */

/* Whether COMMITTEE entries are written for the epochs of this protocol. */
bool cr_validators_are_written(const struct cr_genesis *genesis, uint32_t protocol);
/* The protocol and the stakes of an epoch; false if unknown. For the next epoch, these are the
 * values it would have if it began now. */
bool cr_validators_stakes(const struct cr_genesis *genesis, const struct cr_state *state,
                          uint64_t epoch, struct cr_entry_committee *out);
void cr_validators_put(const struct cr_state *state, const struct cr_entry_committee *committee);
/* Name, address and keys of a seat in an epoch; the next write invalidates the views. */
bool cr_validators_profile(const struct cr_genesis *genesis, const struct cr_state *state,
                           uint64_t epoch, uint32_t seat, struct cr_profile *out);
void cr_validator_of(const struct cr_profile *profile, uint64_t stake,
                     struct cr_genesis_validator *out);
/* A validator as it was in an epoch. */
bool cr_validators_find(const struct cr_genesis *genesis, const struct cr_state *state,
                        uint64_t epoch, uint32_t seat, struct cr_genesis_validator *out);
/* All validators of an epoch; `out` holds CR_VALIDATORS_MAX. Returns the count, 0 if unknown. */
uint32_t cr_validators_list(const struct cr_genesis *genesis, const struct cr_state *state,
                            uint64_t epoch, struct cr_genesis_validator *out);

/* `settings` is not read in protocol 1. */
struct cr_hash cr_validators_hash(uint32_t protocol, const struct cr_hash *settings,
                                  const struct cr_genesis_validator *validators, uint32_t count);
/* The bytes that it hashes from protocol 2 on. */
void cr_validators_write(struct cr_writer *out, uint32_t protocol, const struct cr_hash *settings,
                         const struct cr_genesis_validator *validators, uint32_t count);
/* cr_validators_hash of an epoch's table in the state; false if unknown. */
bool cr_validators_hash_of(const struct cr_genesis *genesis, const struct cr_state *state,
                           uint64_t epoch, struct cr_hash *out);

enum cr_result cr_validators_judge(const struct cr_entry_committee *now,
                                   const struct cr_entry_committee *next);

#endif
