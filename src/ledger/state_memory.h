/* SPDX-License-Identifier: Apache-2.0 */
/* state_memory.h: a state backend (ledger/state.h) in memory, for tests, the simulator and
 * benchmarks: fixed capacity, taken from the arena once. Running out of it is a bug of the caller.
 *
 * The entries are indexed by a Merkle tree (ledger/tree/tree.h), so the state has a top digest, and
 * single entries can be proven. Digests are computed when they are asked for. Keys are hashes.
 * Pure. */
#ifndef CR_LEDGER_STATE_MEMORY_H
#define CR_LEDGER_STATE_MEMORY_H

#include "base/arena.h"
#include "ledger/state_proof.h"

struct cr_state_memory; /* opaque, in the arena */

struct cr_state_memory_limits {
    uint32_t entries_max;
    uint32_t expiries_max;
    /* Total bytes for values. Each value is rounded up to a power of two, at least 64. Freed memory
     * is reused only within its size class. */
    size_t bytes_max;
};

struct cr_state_memory *cr_state_memory_init(struct cr_arena *arena,
                                             const struct cr_state_memory_limits *limits);
void cr_state_memory_clear(struct cr_state_memory *memory);
/* The backend interface; `memory` must outlive it. */
struct cr_state cr_state_memory_keeper(struct cr_state_memory *memory);
uint32_t cr_state_memory_entries(const struct cr_state_memory *memory);
/* How much of `bytes_max` has been taken. Freed memory still counts. */
size_t cr_state_memory_bytes(const struct cr_state_memory *memory);

/* The top digest of the state tree (docs/spec/state-tree.md). */
struct cr_hash cr_state_memory_top(struct cr_state_memory *memory);
/* Proves the entry under `key`, or that there is none, to cr_state_proof_check with the top digest.
 * `out` holds CR_STATE_PROOF_BYTES_MAX; returns the bytes written. 0: no proof exists because
 * another key shares 255 bits, which is infeasible for hashes. */
size_t cr_state_memory_prove(struct cr_state_memory *memory, const struct cr_hash *key,
                             uint8_t *out);

#endif
