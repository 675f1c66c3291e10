/* SPDX-License-Identifier: Apache-2.0 */
/* Memory for vertices: the plan. What a core does without: arrival_test.c. */
#include "base/testing/unit.h"

#include "core/vertex_memory.h"

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)

static void plan_follows_the_committee(void **state)
{
    (void)state;
    const uint32_t payload = 512 * KIB;
    assert_int_equal(cr_vertex_memory_plan(4, payload, 128 * MIB, 512 * MIB), 128 * MIB);
    assert_int_equal(cr_vertex_memory_plan(31, payload, 128 * MIB, 512 * MIB), KIB * 31 * 16 * 528);
    assert_int_equal(cr_vertex_memory_plan(128, payload, 128 * MIB, 512 * MIB), 512 * MIB);
    for (uint32_t n = 1; n <= CR_VALIDATORS_MAX; n++) {
        const struct cr_vertex_memory budget = cr_vertex_memory_divide(
            n, cr_vertex_memory_plan(n, CR_PAYLOAD_BYTES_MAX, 128 * MIB, 512 * MIB));
        assert_true(budget.waiting_bytes * n <= budget.bytes / 2);
        assert_true(budget.waiting_bytes >= UINT64_C(2) * CR_VERTEX_BYTES_MAX);
        assert_true(budget.open_bytes / 2 >= CR_TX_BYTES_MAX); /* the largest one always fits */
    }
}

/* Payloads that are not committed never exceed the author's share, whatever the payload limit
 * is. */
static void payloads_shrink_while_nothing_is_committed(void **state)
{
    (void)state;
    const uint64_t share = UINT64_C(8) * MIB;
    uint64_t open = 0;
    uint32_t last = 512 * KIB;
    for (uint32_t round = 0; round < 256; round++) {
        const uint32_t payload = cr_vertex_memory_payload(share, open, 512 * KIB);
        if (round < 10) assert_int_equal(payload, 512 * KIB);
        if (round < 24) assert_true(payload > 0); /* less and less, not all or nothing */
        assert_true(payload <= last);
        open += last = payload;
    }
    assert_true(open <= share && last <= 1);
    assert_int_equal(cr_vertex_memory_payload(share, 2 * share, 512 * KIB),
                     0); /* payloads from before a restart can exceed the share */
    assert_int_equal(cr_vertex_memory_payload(0, open, 512 * KIB), 512 * KIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plan_follows_the_committee),
        cmocka_unit_test(payloads_shrink_while_nothing_is_committed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
