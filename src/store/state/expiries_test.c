/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/expiries.h"

#include "base/testing/unit.h"

void *real_malloc(size_t bytes) __asm__("__real_malloc");
void *wrap_malloc(size_t bytes) __asm__("__wrap_malloc");

static bool no_memory;

void *wrap_malloc(size_t bytes)
{
    return no_memory ? NULL : real_malloc(bytes);
}

/* Goal: no expired key is skipped when memory runs out: the state of this node would then differ
 * from that of others. */
static void out_of_memory(void **state)
{
    (void)state;
    enum { KEYS = 5 };
    struct cr_hash keys[KEYS];
    uint32_t count;
    struct cr_expiries *expiries = cr_expiries_new();
    assert_non_null(expiries);
    for (uint32_t i = 0; i < KEYS; i++)
        assert_true(cr_expiries_put(expiries, 7, &(struct cr_hash){{(uint8_t)(KEYS - i)}}));
    cr_expiries_keep(expiries);
    no_memory = true;
    const bool taken = cr_expiries_take(expiries, 7, keys, KEYS, &count);
    no_memory = false;
    assert_true(!taken && count == 0);
    cr_expiries_undo(expiries);
    assert_true(cr_expiries_take(expiries, 7, keys, KEYS, &count));
    assert_int_equal(count, KEYS);
    for (uint32_t i = 0; i < KEYS; i++)
        assert_int_equal(keys[i].bytes[0], i + 1);
    cr_expiries_free(expiries);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(out_of_memory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
