/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/code.h"

#include <string.h>

#include "crypto/hash.h"
#include "ledger/contracts/loaded.h"
#include "ledger/entry.h"
#include "ledger/named_entry.h"

enum {
    CACHE_BYTES = 16 * 1024 * 1024,
    CACHE_MODULES = 256,
    NAME_BYTES = CR_HASH_BYTES + 1,
};

_Static_assert(4 + NAME_BYTES + 4 + CR_CODE_PART_BYTES <= CR_ENTRY_BYTES_MAX, "a part is an entry");
/* A loaded module has up to 16 times its length, and 17 KiB for its head and table. */
_Static_assert(16 * CR_LOADED_BYTES_MAX + CR_LOADED_MODULES_MAX * 17 * 1024 < CACHE_BYTES,
               "the listed modules do not fill the cache");

/* ---- in the state ---- */

static struct cr_entry_name name_of(const struct cr_hash *code, uint32_t offset,
                                    uint8_t bytes[NAME_BYTES])
{
    memcpy(bytes, code->bytes, CR_HASH_BYTES);
    bytes[CR_HASH_BYTES] = (uint8_t)(offset / CR_CODE_PART_BYTES);
    return (struct cr_entry_name){CR_ENTRY_CODE, bytes, NAME_BYTES};
}

uint32_t cr_code_bytes(const struct cr_state *state, const struct cr_hash *code)
{
    uint8_t name[NAME_BYTES];
    struct cr_reader body;
    if (!cr_named_find(state, name_of(code, 0, name), &body)) return 0;
    const uint64_t count = cr_read_le(&body, 4);
    return count <= CR_MODULE_BYTES_MAX ? (uint32_t)count : 0;
}

uint32_t cr_code_read(const struct cr_state *state, const struct cr_hash *code,
                      uint8_t out[CR_MODULE_BYTES_MAX])
{
    const uint32_t count = cr_code_bytes(state, code);
    for (uint32_t offset = 0; offset < count; offset += CR_CODE_PART_BYTES) {
        const size_t part_bytes = cr_min(count - offset, CR_CODE_PART_BYTES);
        uint8_t name[NAME_BYTES];
        struct cr_reader body;
        if (!cr_named_find(state, name_of(code, offset, name), &body)) return 0;
        (void)cr_read_le(&body, 4);
        const uint8_t *part = cr_read_bytes(&body, part_bytes);
        if (part == NULL) return 0;
        memcpy(out + offset, part, part_bytes);
    }
    return count;
}

void cr_code_put(const struct cr_state *state, const uint8_t *module, uint32_t count)
{
    const struct cr_hash code = cr_hash_of(module, count);
    CR_ASSERT(count > 0 && count <= CR_MODULE_BYTES_MAX);
    if (cr_code_bytes(state, &code) > 0) return;
    for (uint32_t offset = 0; offset < count; offset += CR_CODE_PART_BYTES) {
        uint8_t name[NAME_BYTES], bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
        struct cr_writer entry = cr_named_begin(name_of(&code, offset, name), bytes);
        cr_write_le(&entry, count, 4);
        cr_write_bytes(&entry, module + offset, cr_min(count - offset, CR_CODE_PART_BYTES));
        cr_named_put(state, &entry);
    }
}

/* ---- the cache ----
 * Modules lie one behind the other. A full cache is emptied when none of them runs; until then,
 * further ones are loaded into the spare memory of their depth. */

struct cr_code_cache {
    cr_environment_of *environment_of;
    uint32_t protocol;                      /* in which all its modules were loaded */
    struct cr_wasm_environment environment; /* of that protocol */
    uint8_t *memory;                        /* CACHE_BYTES, and room to load one more */
    size_t bytes_used;
    uint32_t count;
    struct cr_hash codes[CACHE_MODULES];
    const struct cr_wasm_module *modules[CACHE_MODULES];
    uint8_t *spare[CR_CALL_DEPTH_MAX];
    struct {
        struct cr_hash code;
        const struct cr_wasm_module *module; /* NULL: none */
    } in_spare[CR_CALL_DEPTH_MAX];
    uint8_t *module_bytes;
};

struct cr_code_cache *cr_code_cache_init(struct cr_arena *arena, cr_environment_of *environment_of)
{
    const struct cr_wasm_environment environment = environment_of(0);
    const size_t load_bytes = cr_wasm_load_bytes(environment.limits, CR_MODULE_BYTES_MAX);
    struct cr_code_cache *cache = cr_arena_take(arena, 1, sizeof *cache);
    struct cr_code_cache made = {.environment_of = environment_of, .environment = environment};
    made.memory = cr_arena_take_raw(arena, 1, CACHE_BYTES + load_bytes);
    made.module_bytes = cr_arena_take_raw(arena, 1, CR_MODULE_BYTES_MAX);
    for (uint32_t depth = 0; depth < CR_CALL_DEPTH_MAX; depth++)
        made.spare[depth] = cr_arena_take_raw(arena, 1, load_bytes);
    if (cache) *cache = made;
    return cache;
}

void cr_code_cache_empty(struct cr_code_cache *cache)
{
    cache->bytes_used = cache->count = 0;
    memset(cache->in_spare, 0, sizeof cache->in_spare);
}

/* A module that one protocol has accepted may be invalid in another. */
static void use_protocol(struct cr_code_cache *cache, uint32_t protocol)
{
    if (protocol == cache->protocol) return;
    const struct cr_wasm_environment environment = cache->environment_of(protocol);
    CR_ASSERT(environment.limits == cache->environment.limits);
    cache->environment = environment;
    cache->protocol = protocol;
    cr_code_cache_empty(cache);
}

bool cr_code_cache_accepts(struct cr_code_cache *cache, uint32_t protocol, const uint8_t *module,
                           uint32_t count)
{
    struct cr_wasm_refusal refusal;
    use_protocol(cache, protocol);
    cache->in_spare[0].module = NULL;
    return count <= CR_MODULE_BYTES_MAX &&
           cr_wasm_load(&cache->environment, module, count, cache->spare[0], &refusal) != NULL;
}

static bool is_full(const struct cr_code_cache *cache)
{
    return cache->count == CACHE_MODULES || cache->bytes_used >= CACHE_BYTES;
}

static const struct cr_wasm_module *load_into(struct cr_code_cache *cache,
                                              const struct cr_state *state,
                                              const struct cr_hash *code, uint8_t *memory)
{
    struct cr_wasm_refusal refusal;
    const uint32_t count = cr_code_read(state, code, cache->module_bytes);
    return cr_wasm_load(&cache->environment, cache->module_bytes, count, memory, &refusal);
}

const struct cr_wasm_module *cr_code_cache_load_aside(struct cr_code_cache *cache,
                                                      uint32_t protocol,
                                                      const struct cr_state *state,
                                                      const struct cr_hash *code, uint32_t depth)
{
    CR_ASSERT(depth < CR_CALL_DEPTH_MAX);
    use_protocol(cache, protocol);
    if (!cache->in_spare[depth].module || !cr_hash_equal(&cache->in_spare[depth].code, code)) {
        cache->in_spare[depth].code = *code;
        cache->in_spare[depth].module = load_into(cache, state, code, cache->spare[depth]);
    }
    return cache->in_spare[depth].module;
}

const struct cr_wasm_module *cr_code_cache_load(struct cr_code_cache *cache, uint32_t protocol,
                                                const struct cr_state *state,
                                                const struct cr_hash *code, uint32_t depth)
{
    CR_ASSERT(depth < CR_CALL_DEPTH_MAX);
    CR_ASSERT(depth == 0 || protocol == cache->protocol);
    use_protocol(cache, protocol);
    for (uint32_t i = 0; i < cache->count; i++)
        if (cr_hash_equal(&cache->codes[i], code)) return cache->modules[i];
    if (is_full(cache) && depth == 0) cr_code_cache_empty(cache);
    if (is_full(cache)) return cr_code_cache_load_aside(cache, protocol, state, code, depth);

    const struct cr_wasm_module *module =
        load_into(cache, state, code, cache->memory + cache->bytes_used);
    if (module == NULL) return NULL;
    cache->codes[cache->count] = *code;
    cache->modules[cache->count++] = module;
    cache->bytes_used += (cr_wasm_module_bytes(module) + 63) / 64 * 64;
    return module;
}
