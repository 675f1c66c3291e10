/* SPDX-License-Identifier: Apache-2.0 */
/* Which fees an audit accepts while the settings change. */
#include "ledger/testing.h"

#include "audit/causes.h"

enum verdict { REFUSED, POSSIBLE, RECOMPUTED };

static struct cr_tariffs tariffs;
static struct world *world;
static struct cr_tx payment;
static uint32_t algs;

static int begin(void **state)
{
    const struct cr_tariff first = {.transaction = 7};
    (void)state;
    tariffs = (struct cr_tariffs){.may_have_economy = true};
    cr_tariffs_add(&tariffs, first, first);
    world = world_open();
    tx_begin(world, 0, 0);
    tx_transfer(world, 1, 5);
    tx_end(world);
    assert_int_equal(cr_tx_decode(world->payload + 4, world->payload_bytes - 4, &payment), CR_OK);
    algs = 1U << payment.sig_alg;
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_close(world);
    return 0;
}

static void set(const char *name, uint64_t value)
{
    uint8_t bytes[2 + 8];
    cr_store_le(bytes, cr_setting_named(name)->id, 2);
    cr_store_le(bytes + 2, value, 8);
    cr_tariffs_change(&tariffs, &(struct cr_op){.value = bytes, .value_bytes = sizeof bytes});
}

static enum verdict judge(uint64_t fee)
{
    static const uint8_t results[] = {CR_RESULT_OK};
    char why[CR_JSON_WHY_BYTES];
    struct cr_books_line line = {
        .tx = &payment, .results = results, .algs = algs, .count = fee > 0};
    line.movements[0] = (struct cr_movement){CR_MOVEMENT_FEE, payment.account, fee};
    if (!cr_causes_check(&line, &tariffs, CR_PROTOCOL_3, why)) return REFUSED;
    return line.is_recomputed[0] ? RECOMPUTED : POSSIBLE;
}

static void a_new_fee_begins_in_a_later_commit_and_stays(void **state)
{
    (void)state;
    assert_int_equal(judge(0), REFUSED);
    assert_int_equal(judge(7), RECOMPUTED);
    set("fee_transaction", 9);
    assert_int_equal(judge(9), REFUSED);
    cr_tariffs_begin_commit(&tariffs);
    assert_int_equal(judge(7), POSSIBLE);
    cr_tariffs_begin_commit(&tariffs);
    assert_int_equal(judge(9), POSSIBLE);
    assert_int_equal(judge(7), REFUSED);
    assert_int_equal(judge(9), RECOMPUTED);
}

static void a_change_may_have_been_dropped(void **state)
{
    (void)state;
    set("fee_transaction", 20);
    set("fee_operation", 1);
    cr_tariffs_begin_commit(&tariffs);
    assert_int_equal(judge(20), REFUSED);
    assert_int_equal(judge(8), POSSIBLE);
}

static void with_too_many_possibilities_no_fee_counts_as_recomputed(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < CR_TARIFFS_MAX; i++) {
        set("fee_transaction", 100 + i);
        cr_tariffs_begin_commit(&tariffs);
    }
    assert_int_equal(judge(100 + CR_TARIFFS_MAX - 1), POSSIBLE);
    assert_int_equal(judge(100 + CR_TARIFFS_MAX - 1), POSSIBLE);
}

static void only_a_known_key_proves_the_price_of_a_signature(void **state)
{
    const uint64_t fee = 7 + (payment.bytes_count + 1023) / 1024;
    const uint32_t own = algs, longer = 1U << CR_ALG_MLDSA87;
    (void)state;
    algs = own | longer;
    assert_int_equal(judge(7), RECOMPUTED);
    tariffs.list[0].running.kib = 1;
    assert_int_equal(judge(fee), POSSIBLE);
    algs = own;
    assert_int_equal(judge(fee), RECOMPUTED);
    algs = longer;
    assert_int_equal(judge(fee), REFUSED);
    algs = CR_ALGS_UNSIGNED;
    assert_int_equal(judge(fee), REFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_new_fee_begins_in_a_later_commit_and_stays, begin, end),
        cmocka_unit_test_setup_teardown(a_change_may_have_been_dropped, begin, end),
        cmocka_unit_test_setup_teardown(with_too_many_possibilities_no_fee_counts_as_recomputed,
                                        begin, end),
        cmocka_unit_test_setup_teardown(only_a_known_key_proves_the_price_of_a_signature, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
