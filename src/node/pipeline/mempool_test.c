/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "base/prng.h"
#include "node/pipeline/mempool.h"
#include "os/clock.h"
#include "wire/commit.h"

enum { TX_BYTES = 100 };

static const struct cr_mempool_limits limits = {.txs_max = 8,
                                                .txs_per_account_max = 4,
                                                .bytes_max = UINT64_C(8) * TX_BYTES,
                                                .payload_bytes_max = 4 + TX_BYTES};

static struct cr_tx tx_of(uint8_t id, uint8_t account, uint64_t valid_until)
{
    struct cr_tx tx = {.valid_until_commit = valid_until, .bytes_count = TX_BYTES};
    memset(tx.id.bytes, id, CR_HASH_BYTES);
    memset(tx.account.bytes, account, CR_HASH_BYTES);
    return tx;
}

static enum cr_err add(struct cr_mempool *m, uint8_t id, uint8_t account, uint64_t valid_until)
{
    uint8_t bytes[TX_BYTES];
    const struct cr_tx tx = tx_of(id, account, valid_until);
    memset(bytes, id, sizeof bytes);
    return cr_mempool_add(m, &tx, bytes);
}

static struct cr_mempool_carrier carrier(uint32_t round, size_t bytes_max)
{
    return (struct cr_mempool_carrier){round, bytes_max, UINT64_MAX};
}

static uint32_t waiting(struct cr_mempool *m)
{
    struct cr_mempool_stats stats;
    cr_mempool_stats(m, &stats);
    return stats.waiting;
}

/* Set up: a mempool filled up to each of its limits. Must hold: the next transaction is refused,
 * and a repeated one is reported as such. */
static void full_mempool_refuses_transactions(void **state)
{
    (void)state;
    struct cr_mempool *m = cr_mempool_new(&limits);
    for (uint8_t i = 0; i < 4; i++)
        assert_int_equal(add(m, i, 1, 10), CR_OK);
    assert_int_equal(add(m, 3, 1, 10), CR_ERR_EXISTS);
    assert_int_equal(add(m, 4, 1, 10), CR_ERR_FULL); /* the limit of the account */
    for (uint8_t i = 4; i < 8; i++)
        assert_int_equal(add(m, i, 2, 10), CR_OK);
    assert_int_equal(add(m, 8, 3, 10), CR_ERR_FULL);
    const struct cr_tx first = tx_of(0, 1, 10);
    cr_mempool_remove(m, &first.id);
    assert_int_equal(add(m, 8, 3, 10), CR_OK);
    cr_mempool_free(m);
}

/* Set up: a payload that is one byte too small for a transaction. Must hold: the mempool refuses
 * the transaction, so it cannot block others. */
static void what_fits_no_payload_is_refused(void **state)
{
    (void)state;
    uint8_t payload[4 + TX_BYTES];
    uint32_t count;
    struct cr_mempool_limits tight = limits;
    struct cr_mempool *m = cr_mempool_new(&tight);
    assert_int_equal(add(m, 1, 1, 10), CR_OK);
    assert_int_equal(cr_mempool_take(m, carrier(1, tight.payload_bytes_max), payload, &count),
                     sizeof payload);
    cr_mempool_free(m);
    tight.payload_bytes_max--;
    m = cr_mempool_new(&tight);
    assert_int_equal(add(m, 1, 1, 10), CR_ERR_TOO_BIG);
    cr_mempool_free(m);
}

/* Set up: two vertices that carry transactions. Must hold: a payload has whole transactions in the
 * order of arrival. When one vertex is dropped, its transactions come first again, and those of the
 * other stay. */
static void dropped_vertices_return_their_transactions_first(void **state)
{
    (void)state;
    uint8_t payload[4 * (TX_BYTES + 4)];
    uint32_t count;
    bool carried;
    struct cr_mempool *m = cr_mempool_new(&limits);
    for (uint8_t i = 0; i < 6; i++)
        assert_int_equal(add(m, i, i, 10), CR_OK);
    assert_int_equal(cr_mempool_take(m, carrier(7, 2 * (TX_BYTES + 4) + 1), payload, &count),
                     2 * (TX_BYTES + 4));
    assert_int_equal(count, 2);
    assert_int_equal(payload[0], TX_BYTES);
    assert_int_equal(payload[4], 0);
    assert_int_equal(payload[TX_BYTES + 8], 1);
    cr_mempool_take(m, carrier(8, TX_BYTES + 4), payload, &count);
    assert_int_equal(count, 1);
    assert_int_equal(waiting(m), 3);

    const struct cr_tx one = tx_of(1, 1, 10);
    assert_true(cr_mempool_find(m, &one.id, &carried));
    assert_true(carried);
    cr_mempool_requeue(m, 7);
    assert_int_equal(waiting(m), 5);
    assert_true(cr_mempool_find(m, &one.id, &carried));
    assert_false(carried);
    cr_mempool_take(m, carrier(9, sizeof payload), payload, &count);
    assert_int_equal(count, 4);
    assert_true(payload[4] <= 1); /* the returned transactions come first */
    cr_mempool_free(m);
}

/* Set up: three times to live, and one of the transactions is carried. Must hold: exactly those
 * expire that can no longer execute. */
static void transactions_expire_once_they_cannot_execute(void **state)
{
    (void)state;
    uint8_t payload[TX_BYTES + 4];
    struct cr_mempool_expired ids[8];
    uint32_t count;
    struct cr_mempool *m = cr_mempool_new(&limits);
    add(m, 1, 1, 5);
    add(m, 2, 1, 6);
    add(m, 3, 1, 7);
    cr_mempool_take(m, carrier(1, sizeof payload), payload, &count);
    assert_int_equal(cr_mempool_expire(m, 4, ids, 8), 0);
    assert_int_equal(cr_mempool_expire(m, 6, ids, 8), 2);
    assert_int_equal(cr_mempool_expire(m, 6, ids, 8), 0);
    assert_int_equal(cr_mempool_expire(m, 7, ids, 8), 1);
    assert_int_equal(ids[0].id.bytes[0], 3);
    assert_int_equal(ids[0].valid_until_commit, 7);
    assert_int_equal(waiting(m), 0);
    cr_mempool_free(m);
}

/* Set up: 20,000 random calls, and a plain array of the expected content. Must hold: all counts
 * agree. */
static void counts_agree_after_random_calls(void **state)
{
    (void)state;
    struct cr_prng prng = {7};
    bool inside[256] = {false};
    struct cr_mempool *m = cr_mempool_new(&limits);
    for (int i = 0; i < 20000; i++) {
        const uint8_t id = (uint8_t)cr_prng_below(&prng, 20);
        const struct cr_tx tx = tx_of(id, id, 1000);
        uint8_t payload[3 * (TX_BYTES + 4)];
        uint32_t count = 0, expected = 0;
        switch (cr_prng_below(&prng, 4)) {
        case 0: {
            const enum cr_err err = add(m, id, id, 1000);
            if (inside[id]) assert_int_equal(err, CR_ERR_EXISTS);
            inside[id] = inside[id] || err == CR_OK;
            break;
        }
        case 1:
            cr_mempool_remove(m, &tx.id);
            inside[id] = false;
            break;
        case 2: cr_mempool_take(m, carrier(id, sizeof payload), payload, &count); break;
        default: cr_mempool_requeue(m, id); break;
        }
        for (int k = 0; k < 256; k++)
            expected += inside[k];
        struct cr_mempool_stats stats;
        cr_mempool_stats(m, &stats);
        assert_int_equal(stats.txs, expected);
        assert_int_equal(stats.bytes, expected * TX_BYTES);
        assert_true(stats.waiting <= stats.txs);
    }
    cr_mempool_free(m);
}

/* Set up: a transaction with an operation of protocol 2, in epochs of both protocols. Must hold: it
 * is refused in protocol 1, where it would make this node's vertex invalid. */
static void new_operations_wait_for_their_protocol(void **state)
{
    (void)state;
    static const uint8_t bytes[TX_BYTES];
    struct cr_mempool *m = cr_mempool_new(&limits);
    struct cr_tx tx = tx_of(1, 1, 10);
    tx.first_protocol = CR_PROTOCOL_2;
    assert_int_equal(cr_mempool_add(m, &tx, bytes), CR_ERR_VERSION);
    cr_mempool_begin_epoch(m, CR_PROTOCOL_1, limits.payload_bytes_max);
    assert_int_equal(cr_mempool_add(m, &tx, bytes), CR_ERR_VERSION);
    cr_mempool_begin_epoch(m, CR_PROTOCOL_2, limits.payload_bytes_max);
    assert_int_equal(cr_mempool_add(m, &tx, bytes), CR_OK);
    cr_mempool_free(m);
}

/* Set up: an epoch lowers the size of payloads below that of a carried and a waiting transaction.
 * Must hold: both are dropped, so they do not block the smaller one behind them. */
static void a_lower_payload_limit_drops_what_does_not_fit(void **state)
{
    (void)state;
    uint8_t bytes[4 + TX_BYTES] = {0};
    uint32_t count;
    struct cr_mempool *m = cr_mempool_new(&limits);
    struct cr_tx small = tx_of(3, 1, 10);
    small.bytes_count--;
    assert_int_equal(add(m, 1, 1, 10), CR_OK);
    assert_int_equal(cr_mempool_take(m, carrier(7, sizeof bytes), bytes, &count), sizeof bytes);
    assert_int_equal(add(m, 2, 1, 10), CR_OK);
    assert_int_equal(cr_mempool_add(m, &small, bytes), CR_OK);
    cr_mempool_begin_epoch(m, CR_PROTOCOL_2, sizeof bytes - 1);
    cr_mempool_requeue(m, 7);
    assert_int_equal(waiting(m), 1);
    assert_int_equal(cr_mempool_take(m, carrier(1, sizeof bytes - 1), bytes, &count),
                     sizeof bytes - 1);
    assert_int_equal(add(m, 1, 1, 10), CR_ERR_TOO_BIG);
    cr_mempool_begin_epoch(m, CR_PROTOCOL_2, sizeof bytes);
    assert_int_equal(add(m, 1, 1, 10), CR_OK);
    cr_mempool_free(m);
}

/* Must hold: a copy with another signature is not taken for the own one. Otherwise any validator
 * could remove a transaction from all mempools by ordering a forged copy. */
static void a_copy_has_the_same_signature(void **state)
{
    uint8_t signature[8];
    (void)state;
    struct cr_mempool *m = cr_mempool_new(&limits);
    struct cr_tx tx = tx_of(5, 1, 10);
    tx.signature = memset(signature, 5, sizeof signature);
    tx.signature_bytes = sizeof signature;
    assert_false(cr_mempool_has_copy(m, &tx));
    assert_int_equal(add(m, 5, 1, 10), CR_OK);
    assert_true(cr_mempool_has_copy(m, &tx));
    signature[7]++;
    assert_false(cr_mempool_has_copy(m, &tx));
    cr_mempool_free(m);
}

/* Set up: eight transactions come and go at random. Must hold: the oldest one is known. */
static void the_oldest_transaction_is_known(void **state)
{
    struct cr_mempool *m = cr_mempool_new(&limits);
    struct cr_prng prng = {1};
    struct cr_mempool_stats stats;
    uint64_t before_us[8] = {0}, after_us[8] = {0}, removed = 0;
    (void)state;
    for (uint32_t step = 0; step < 2000; step++) {
        const uint8_t id = (uint8_t)cr_prng_below(&prng, 8);
        const struct cr_tx tx = tx_of(id, id, 10);
        uint64_t least_us = UINT64_MAX, most_us = UINT64_MAX;
        assert_int_equal(cr_mempool_has_account(m, &tx.account), after_us[id] != 0);
        before_us[id] = cr_now_us();
        after_us[id] = add(m, id, id, 10) == CR_OK ? cr_now_us() : 0;
        if (after_us[id] == 0) cr_mempool_remove(m, &tx.id);
        removed += after_us[id] == 0;
        for (uint32_t i = 0; i < 8; i++) {
            if (after_us[i] == 0) continue;
            least_us = cr_min(least_us, before_us[i]);
            most_us = cr_min(most_us, after_us[i]);
        }
        cr_mempool_stats(m, &stats);
        assert_in_range(stats.oldest_us, least_us, most_us);
        assert_int_equal(stats.final_bytes_total, removed * TX_BYTES);
    }
    cr_mempool_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_oldest_transaction_is_known),
        cmocka_unit_test(full_mempool_refuses_transactions),
        cmocka_unit_test(a_copy_has_the_same_signature),
        cmocka_unit_test(new_operations_wait_for_their_protocol),
        cmocka_unit_test(a_lower_payload_limit_drops_what_does_not_fit),
        cmocka_unit_test(what_fits_no_payload_is_refused),
        cmocka_unit_test(dropped_vertices_return_their_transactions_first),
        cmocka_unit_test(transactions_expire_once_they_cannot_execute),
        cmocka_unit_test(counts_agree_after_random_calls)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
