/* SPDX-License-Identifier: Apache-2.0 */
/* A transaction has four transfers, whose amounts are their numbers. Each subset of them fails. */
#include "base/testing/unit.h"

#include "wire/applied.h"

enum { OPS = 4 };

static struct cr_tx make_transfers(void)
{
    static uint8_t bytes[512];
    struct cr_tx tx = {.account = {{7}}, .flags = CR_TX_INDEPENDENT};
    struct cr_tx_builder builder;
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    for (uint32_t i = 0; i < OPS; i++)
        cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_TRANSFER, .amount = i});
    assert_int_equal(cr_tx_end(&builder, &tx.id), CR_OK);
    assert_int_equal(cr_tx_decode_unsigned(bytes, builder.bytes_count, &tx), CR_OK);
    return tx;
}

static void expect_applied(const uint8_t *results, uint32_t mask)
{
    const struct cr_tx tx = make_transfers();
    struct cr_applied applied;
    uint32_t seen = 0;
    for (cr_applied_begin(&applied, &tx, results, (struct cr_trace){0});
         cr_applied_next(&applied);) {
        assert_int_equal(applied.op.amount, applied.number);
        assert_true(cr_hash_equal(&applied.account, &tx.account));
        assert_int_equal(seen >> applied.number, 0);
        seen |= 1u << applied.number;
    }
    assert_int_equal(seen, mask);
    for (uint32_t number = 0; number <= OPS; number++) {
        cr_applied_begin(&applied, &tx, results, (struct cr_trace){0});
        assert_int_equal(cr_applied_seek(&applied, number), mask >> number & 1);
    }
}

static void failed_operations_are_left_out(void **state)
{
    (void)state;
    for (uint32_t mask = 0; mask < 1u << OPS; mask++) {
        uint8_t results[OPS];
        for (uint32_t i = 0; i < OPS; i++)
            results[i] = mask >> i & 1 ? 0 : 8;
        expect_applied(results, mask);
    }
}

static void without_results_every_operation_counts(void **state)
{
    (void)state;
    expect_applied(NULL, (1u << OPS) - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(failed_operations_are_left_out),
                                       cmocka_unit_test(without_results_every_operation_counts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
