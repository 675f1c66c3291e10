/* SPDX-License-Identifier: Apache-2.0 */
/* writers.h: who has written a record that was given away, so that a contract does not take the
 * owner of a record for its author (docs/spec/contracts.md#entries).
 *
 *   WRITER 44   name: the key of a record; writer[32] | version u64 | digest of the value[32]
 *               no name: the last commit before protocol 3 u64
 *
 * Pure. */
#ifndef CR_LEDGER_CONTRACTS_WRITERS_H
#define CR_LEDGER_CONTRACTS_WRITERS_H

#include "ledger/context.h"

/* Of the record under this key. Zero: it is not known. */
struct cr_hash cr_writers_find(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                               const struct cr_record *record);
/* The same for a state of any protocol. */
struct cr_hash cr_writers_read(const struct cr_genesis *genesis, const struct cr_state *state,
                               const uint8_t *key, uint32_t key_bytes,
                               const struct cr_record *record);
/* Whether the commit of this version has given its value. An equal PUT may have followed. */
bool cr_writers_is_given(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                         const struct cr_record *record);
/* Whether this commit has protocol 3 or a later one. */
bool cr_writers_are_kept(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t commit);
/* Only reads the entry that cr_writers_find needs for this key. */
void cr_writers_touch(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes);
/* Before a GIVE, and when a record is deleted. Both do nothing before protocol 3. */
void cr_writers_keep(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes);
void cr_writers_forget(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes);
/* At a PUT, from protocol 4 on: forgets the writer that a GIVE of the running commit has kept. */
void cr_writers_replace(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes);
/* In the last commit before protocol 3. */
void cr_writers_begin(const struct cr_context *context);

#endif
