/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"
#include "ledger/state_memory.h"

enum { ENTRIES = 12, KEYS = 64 };

static struct cr_state_memory *memory;
static struct cr_state state;

static struct cr_hash key_of(uint8_t number)
{
    return cr_hash_of(&number, 1);
}

static void make_state(void)
{
    const struct cr_state_memory_limits limits = {
        .entries_max = ENTRIES, .expiries_max = 1, .bytes_max = (size_t)64 * ENTRIES};
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_state_memory_init(&arena, &limits);
    const size_t bytes = arena.bytes_used;
    void *raw = aligned_alloc(64, bytes);
    CR_ASSERT(raw);
    cr_arena_init(&arena, raw, bytes);
    memory = cr_state_memory_init(&arena, &limits);
    state = cr_state_memory_keeper(memory);
    for (uint32_t i = 0; i < ENTRIES; i++) {
        const uint8_t number = (uint8_t)i;
        const struct cr_hash key = key_of(number);
        state.put(state.context, &key, &number, 1);
    }
}

/* The input is a key number, then changes to the length and to the bytes of that key's valid proof.
 * Only the unchanged proof may be accepted. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    uint8_t honest[CR_STATE_PROOF_BYTES_MAX], proof[CR_STATE_PROOF_BYTES_MAX + 128] = {0};
    if (!memory) make_state();
    if (bytes_count < 2) return 0;
    const uint8_t number = bytes[0] % KEYS;
    const struct cr_hash key = key_of(number), top = cr_state_memory_top(memory);
    const size_t honest_count = cr_state_memory_prove(memory, &key, honest);
    const size_t longer = bytes[1] < 128 ? bytes[1] : 0;
    const size_t shorter = bytes[1] < 128 ? 0 : cr_min(honest_count, 256u - bytes[1]);
    const size_t count = honest_count + longer - shorter;
    memcpy(proof, honest, honest_count);
    for (size_t i = 2; i < bytes_count && i - 2 < count; i++)
        proof[i - 2] ^= bytes[i];

    struct cr_state_value entry;
    const bool exists = state.get(state.context, &key, &entry);
    const bool same = count == honest_count && memcmp(proof, honest, count) == 0;
    uint8_t *exact =
        malloc(count > 0 ? count : 1); /* so that a sanitizer sees any read beyond it */
    CR_ASSERT(exact);
    memcpy(exact, proof, count);
    const enum cr_err err = cr_state_proof_check(&top, &key, exists ? &entry : NULL, exact, count);
    CR_ASSERT((err == CR_OK) == same);
    free(exact);
    return 0;
}
