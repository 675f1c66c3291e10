/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a host function of a later protocol makes no module valid in an earlier one. */
#include "base/testing/unit.h"

#include "crypto/hash.h"
#include "ledger/contracts/code.h"
#include "ledger/entry.h"
#include "wasm/testing.h"

enum { EARLIER = 3, LATER = 4 };

static struct cr_wasm_environment environment_of(uint32_t number)
{
    static const struct cr_wasm_import imports[] = {{"host", "new", ":", NULL}};
    return (struct cr_wasm_environment){&cr_wasm_contract_limits, imports, number == LATER};
}

/* A state with room for one small module. */
static uint8_t entry[CR_ENTRY_BYTES_MAX];
static uint32_t entry_bytes;

static bool get_entry(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    (void)context, (void)key;
    *out = (struct cr_state_value){entry, entry_bytes};
    return entry_bytes > 0;
}

static void put_entry(void *context, const struct cr_hash *key, const uint8_t *bytes,
                      uint32_t count)
{
    (void)context, (void)key;
    memcpy(entry, bytes, count);
    entry_bytes = count;
}

static void a_cached_module_counts_only_in_its_protocol(void **unused)
{
    static struct wasm_builder builder;
    const struct cr_state state = {.get = get_entry, .put = put_entry};
    struct cr_arena arena;
    (void)unused;
    cr_arena_init_measure(&arena);
    (void)cr_code_cache_init(&arena, environment_of);
    void *memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    struct cr_code_cache *cache = cr_code_cache_init(&arena, environment_of);

    wasm_begin(&builder);
    wasm_import(&builder, "host", "new", ":");
    const struct wasm_bytes module = wasm_finish(&builder);
    const uint32_t count = (uint32_t)module.count;
    const struct cr_hash code = cr_hash_of(module.bytes, count);
    assert_true(cr_code_cache_accepts(cache, LATER, module.bytes, count));
    assert_false(cr_code_cache_accepts(cache, EARLIER, module.bytes, count));

    cr_code_put(&state, module.bytes, count);
    assert_non_null(cr_code_cache_load(cache, LATER, &state, &code, 0));
    assert_null(cr_code_cache_load(cache, EARLIER, &state, &code, 0));
    free(memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cached_module_counts_only_in_its_protocol)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
