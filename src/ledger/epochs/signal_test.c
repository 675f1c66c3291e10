/* SPDX-License-Identifier: Apache-2.0 */
/* Signals for the next protocol number: their encoding, lifetime and counting. */
#include "ledger/epochs/signal.h"

#include "ledger/epochs/validators.h"
#include "ledger/testing.h"

enum {
    MEMBERS = 4,
    WINDOW = WORLD_TTL / 2,
    NEXT = 2,
};

static struct world *open(void)
{
    struct world *world = world_new();
    world_set_validators(world, MEMBERS, 10);
    cr_ledger_start_genesis(world->ledger);
    return world;
}

/* Puts the signal of validator `seat` into the coming commit, signed well or not. */
static void tx_signal(struct world *world, uint32_t seat, uint32_t protocol, bool forged)
{
    uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    const uint8_t signature[CR_SIG_BYTES_MAX] = {forged ? 'X' : 'V'};
    const struct cr_public_key *key = &world->genesis.validators[seat].consensus_key;
    const uint64_t until = cr_signal_valid_until(WORLD_TTL, world_head(world)->index);
    struct cr_tx_builder builder;
    (void)cr_signal_build(&world->genesis, key, protocol, until, &builder, bytes);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, CR_MLDSA65_SIG_BYTES);
    assert_true(count > 0);
    tx_raw(world, bytes, (uint32_t)count);
}

static struct cr_signals find(const struct world *world, uint32_t protocol)
{
    const struct cr_ledger_head *head = world_head(world);
    struct cr_entry_committee members;
    assert_true(
        cr_validators_stakes(&world->genesis, &world->host.state, head->epoch.number, &members));
    return cr_signals_find(&world->genesis, &world->host.state, &members, head->index, protocol);
}

/* Goal: the encoding of a signal never changes. Method: compare with hand-built bytes and a golden
 * id. */
static void bytes_are_prescribed(void **state)
{
    (void)state;
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
    uint8_t bytes[CR_SIGNAL_BYTES_MAX], expected[CR_SIGNAL_BYTES_MAX];
    struct cr_tx_builder builder;
    char id_text[2 * CR_HASH_BYTES + 1];
    assert_non_null(genesis);
    for (uint32_t i = 0; i < CR_HASH_BYTES; i++)
        genesis->id.bytes[i] = (uint8_t)i;
    for (uint32_t i = 0; i < CR_MLDSA65_KEY_BYTES; i++)
        key.bytes[i] = (uint8_t)(i * 7);
    const struct cr_hash account = cr_public_key_account(&key);
    struct cr_writer writer = cr_writer_of(expected, sizeof expected);
    cr_write_bytes(&writer, "CTX1", 4);
    cr_write_le(&writer, 1, 2); /* version */
    cr_write_le(&writer, 1, 2); /* INDEPENDENT */
    cr_write_bytes(&writer, "\0\1\2\3\4\5\6\7", 8);
    cr_write_bytes(&writer, account.bytes, CR_HASH_BYTES);
    cr_write_bytes(&writer, "creto/protocol\2\0", 16);
    cr_write_le(&writer, 98304, 8);
    cr_write_le(&writer, 1, 2); /* operations */
    cr_write_le(&writer, 1, 1); /* REGISTER */
    cr_write_le(&writer, CR_ALG_MLDSA65, 1);
    cr_write_le(&writer, CR_MLDSA65_KEY_BYTES, 2);
    cr_write_bytes(&writer, key.bytes, CR_MLDSA65_KEY_BYTES);
    const struct cr_hash id = cr_signal_build(genesis, &key, 2, 98304, &builder, bytes);
    assert_int_equal(builder.bytes_count, writer.position);
    assert_memory_equal(bytes, expected, writer.position);
    cr_hex_encode(id.bytes, CR_HASH_BYTES, id_text);
    assert_string_equal(id_text,
                        "8e7771e27dcbad801fe078a6ada1b53a0b7b70076dea858422f4d20eab88bcf9");
    free(genesis);
}

/* Goal: at whatever commit a signal is sent, it may execute at the next one and lives for more than
 * a window, and no longer than a transaction may. */
static void lifetime_fits_the_rules_of_transactions(void **state)
{
    (void)state;
    static const uint32_t ttls[] = {16, 17, 10000, 65535, 65536};
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    assert_non_null(genesis);
    for (uint32_t i = 0; i < CR_COUNT_OF(ttls); i++) {
        genesis->params.tx_ttl_max = ttls[i];
        for (uint64_t index = 0; index < UINT64_C(3) * ttls[i]; index++) {
            const uint64_t until = cr_signal_valid_until(genesis->params.tx_ttl_max, index);
            assert_true(until > index + ttls[i] / 2);
            assert_true(until <= index + ttls[i]);
        }
    }
    free(genesis);
}

/* Goal: a signal counts from the commit that has executed it on, with the stake of its sender, for
 * its number alone. */
static void executed_signals_count(void **state)
{
    (void)state;
    struct world *world = open();
    assert_int_equal(find(world, NEXT).stake, 0);
    tx_signal(world, 1, NEXT, false);
    tx_signal(world, 3, NEXT, false);
    tx_signal(world, 2, NEXT + 1, false);
    world_commit(world);
    assert_int_equal(world->results[0].result, CR_RESULT_OK);
    const struct cr_signals signals = find(world, NEXT);
    assert_int_equal(signals.stake, 20);
    assert_true(cr_authors_has(&signals.seats, 1) && cr_authors_has(&signals.seats, 3));
    assert_int_equal(cr_authors_count(&signals.seats), 2);
    assert_int_equal(find(world, NEXT + 1).stake, 10);
    world_close(world);
}

/* Goal: a forged signal neither counts nor blocks the genuine one. */
static void forged_signals_do_not_count(void **state)
{
    (void)state;
    struct world *world = open();
    tx_signal(world, 0, NEXT, true);
    world_commit(world);
    assert_int_equal(world->results[0].result, CR_RESULT_BAD_SIGNATURE);
    assert_int_equal(find(world, NEXT).stake, 0);
    tx_signal(world, 0, NEXT, false);
    world_commit(world);
    assert_int_equal(find(world, NEXT).stake, 10);
    world_close(world);
}

/* Goal: a signal that is renewed once in each window is in force without a gap, whenever in the
 * window that happens; one that is not renewed lapses after two windows at most. */
static void signals_lapse_unless_renewed(void **state)
{
    (void)state;
    struct world *world = open();
    for (uint32_t window = 0; window < 12; window++) {
        const uint64_t sent = window * WINDOW + window * 3 % WINDOW;
        while (world_head(world)->index < (window + UINT64_C(1)) * WINDOW) {
            if (world_head(world)->index == sent) tx_signal(world, 0, NEXT, false);
            world_commit(world);
            if (window > 0) assert_int_equal(find(world, NEXT).stake, 10);
        }
    }
    const uint64_t last = world_head(world)->index;
    while (find(world, NEXT).stake > 0)
        world_commit(world);
    assert_true(world_head(world)->index >= last);
    assert_true(world_head(world)->index <= last + UINT64_C(2) * WINDOW);
    world_close(world);
}

/* Goal: a validator's signal counts only in epochs in which it has stake. */
static void only_members_count(void **state)
{
    (void)state;
    struct world *world = world_new();
    world_set_validators(world, MEMBERS + 1, 10);
    world->genesis.operator_account = test_account(0);
    world->genesis.validators[4].stake = 0;
    cr_ledger_start_genesis(world->ledger);
    tx_signal(world, 4, NEXT, false);
    tx_signal(world, 0, NEXT, false);
    world_commit(world);
    assert_int_equal(find(world, NEXT).stake, 10);
    tx_begin(world, 0, 0);
    tx_set_stake(world, 4, 8);
    assert_int_equal(tx_run(world), CR_RESULT_OK);
    assert_int_equal(find(world, NEXT).stake, 10); /* from the next epoch on */
    world->closing = true;
    world_commit(world);
    assert_int_equal(find(world, NEXT).stake, 18);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_are_prescribed),
        cmocka_unit_test(lifetime_fits_the_rules_of_transactions),
        cmocka_unit_test(executed_signals_count),
        cmocka_unit_test(forged_signals_do_not_count),
        cmocka_unit_test(signals_lapse_unless_renewed),
        cmocka_unit_test(only_members_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
