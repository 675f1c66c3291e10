/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/journal.h"

#include "ledger/testing.h"

enum { KEYS = 6, WRITES = 40, VALUE_BYTES_MAX = 200, JOURNAL_BYTES = 16 * 1024 };

static void write_any(const struct cr_state *state, struct cr_prng *prng)
{
    const uint64_t number = cr_prng_next(prng) % KEYS;
    const struct cr_hash key = cr_hash_of(&number, sizeof number);
    uint8_t value[VALUE_BYTES_MAX];
    memset(value, (uint8_t)cr_prng_next(prng), sizeof value);
    if (cr_prng_next(prng) % 3 == 0)
        state->erase(state->context, &key);
    else
        state->put(state->context, &key, value, 1 + (uint32_t)(cr_prng_next(prng) % sizeof value));
}

static void undo_returns_to_any_mark(void **unused)
{
    static _Alignas(64) uint8_t memory[2 * JOURNAL_BYTES];
    struct world *world = world_new();
    struct cr_prng prng = cr_prng_stream(1, 2, 3);
    struct cr_journal journal;
    struct cr_arena arena;
    (void)unused;
    cr_arena_init(&arena, memory, sizeof memory);
    cr_journal_init(&journal, &arena, JOURNAL_BYTES);
    for (uint32_t round = 0; round < 50; round++) {
        struct cr_hash tops[WRITES];
        size_t marks[WRITES];
        write_any(&world->host.state, &prng);
        cr_journal_begin(&journal, &world->host.state);
        for (uint32_t i = 0; i < WRITES; i++) {
            tops[i] = cr_state_memory_top(world->memory);
            marks[i] = journal.count;
            write_any(&journal.state, &prng);
        }
        for (int i = WRITES - 1; i >= 0; i -= 1 + (int)(cr_prng_next(&prng) % 9)) {
            cr_journal_undo(&journal, marks[i]);
            const struct cr_hash top = cr_state_memory_top(world->memory);
            assert_true(cr_hash_equal(&top, &tops[i]));
        }
    }
    assert_true(cr_state_memory_entries(world->memory) > 0);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(undo_returns_to_any_mark)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
