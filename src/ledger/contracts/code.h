/* SPDX-License-Identifier: Apache-2.0 */
/* code.h: modules in the state, and a local cache of those that were loaded.
 *
 *   CODE 40   name: code[32] | part u8
 *     bytes of the module u32 | its bytes from CR_CODE_PART_BYTES x part on
 *
 * The cache changes no result and no fuel: every run pays as if it had to load its module. Pure. */
#ifndef CR_LEDGER_CONTRACTS_CODE_H
#define CR_LEDGER_CONTRACTS_CODE_H

#include "ledger/state.h"
#include "wasm/wasm.h"

enum {
    CR_CODE_PART_BYTES = 8192,
    CR_CALL_DEPTH_MAX = 4,
};

/* The length of a stored module. 0: there is none. */
uint32_t cr_code_bytes(const struct cr_state *state, const struct cr_hash *code);
/* Copies it, and returns its length. 0: there is none. */
uint32_t cr_code_read(const struct cr_state *state, const struct cr_hash *code,
                      uint8_t out[CR_MODULE_BYTES_MAX]);
void cr_code_put(const struct cr_state *state, const uint8_t *module, uint32_t count);

struct cr_code_cache;

/* What a module may use in a protocol. The limits are the same in all. */
typedef struct cr_wasm_environment cr_environment_of(uint32_t protocol);

/* NULL when the arena only measures. */
struct cr_code_cache *cr_code_cache_init(struct cr_arena *arena, cr_environment_of *environment_of);
/* Only while no module of the cache runs. */
bool cr_code_cache_accepts(struct cr_code_cache *cache, uint32_t protocol, const uint8_t *module,
                           uint32_t count);
/* The module of a stored code, for a call within `depth` others. It is valid until the next call
 * with that depth or a lower one. NULL: the state backend has failed, or the protocol lacks
 * one of its imports. The protocol changes only while no module runs. */
const struct cr_wasm_module *cr_code_cache_load(struct cr_code_cache *cache, uint32_t protocol,
                                                const struct cr_state *state,
                                                const struct cr_hash *code, uint32_t depth);
/* The same, but it leaves the cached modules as they are. */
const struct cr_wasm_module *cr_code_cache_load_aside(struct cr_code_cache *cache,
                                                      uint32_t protocol,
                                                      const struct cr_state *state,
                                                      const struct cr_hash *code, uint32_t depth);
/* Only while no module runs. Afterwards all modules of a list (loaded.h) fit. */
void cr_code_cache_empty(struct cr_code_cache *cache);

#endif
