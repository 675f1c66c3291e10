/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "base/prng.h"
#include "ledger/contracts/budgets.h"
#include "ledger/testing/contracts.h"
#include "ledger/view.h"
#include "node/pipeline/mempool.h"
#include "os/clock.h"
#include "wire/commit.h"

enum { TX_BYTES = 100 };

static const struct cr_mempool_limits limits = {.txs_max = 8,
                                                .txs_per_account_max = 4,
                                                .bytes_max = UINT64_C(8) * TX_BYTES,
                                                .payload_bytes_max = 4 + TX_BYTES};

/* With a random seed, two parties would share a queue of calls in one of 256 runs. */
static struct cr_mempool *new_mempool(const struct cr_mempool_limits *given)
{
    struct cr_mempool *m = cr_mempool_new(given);
    assert_non_null(m);
    cr_mempool_set_seed(m, 1);
    return m;
}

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
    return (struct cr_mempool_carrier){round, bytes_max, UINT64_MAX, UINT64_MAX};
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
    struct cr_mempool *m = new_mempool(&limits);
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

/* Set up: transactions come and go, of accounts that share a bucket. Must hold: each account has
 * its own count, and is forgotten with its last transaction. */
static void accounts_in_one_bucket_are_counted_apart(void **state)
{
    enum { ACCOUNTS = 3, IDS = 18 };
    static const uint8_t bytes[TX_BYTES];
    struct cr_mempool *m = new_mempool(&limits);
    struct cr_prng prng = cr_prng_stream(5, 5, 5);
    uint32_t counts[ACCOUNTS] = {0};
    bool carried;
    (void)state;
    for (uint32_t step = 0; step < 5000; step++) {
        const uint8_t id = (uint8_t)cr_prng_below(&prng, IDS);
        uint32_t *count = &counts[id % ACCOUNTS];
        struct cr_tx tx = tx_of(id, 0, 10);
        tx.account.bytes[0] = id % ACCOUNTS;
        assert_int_equal(cr_mempool_has_account(m, &tx.account), *count > 0);
        if (cr_mempool_find(m, &tx.id, &carried)) {
            cr_mempool_remove(m, &tx.id);
            --*count;
            continue;
        }
        const bool fits = *count < limits.txs_per_account_max && waiting(m) < limits.txs_max;
        assert_int_equal(cr_mempool_add(m, &tx, bytes), fits ? CR_OK : CR_ERR_FULL);
        *count += fits;
    }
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
    struct cr_mempool *m = new_mempool(&tight);
    assert_int_equal(add(m, 1, 1, 10), CR_OK);
    assert_int_equal(cr_mempool_take(m, carrier(1, tight.payload_bytes_max), payload, &count),
                     sizeof payload);
    cr_mempool_free(m);
    tight.payload_bytes_max--;
    m = new_mempool(&tight);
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
    struct cr_mempool *m = new_mempool(&limits);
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
    struct cr_mempool *m = new_mempool(&limits);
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
    struct cr_mempool *m = new_mempool(&limits);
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
    struct cr_mempool *m = new_mempool(&limits);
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
    struct cr_mempool *m = new_mempool(&limits);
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
    struct cr_mempool *m = new_mempool(&limits);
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
    struct cr_mempool *m = new_mempool(&limits);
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

/* ---- calls ---- */

enum { FUEL = 1000, FRAMED = 4 + TX_BYTES };

static const struct cr_mempool_limits wide = {.txs_max = 64,
                                              .txs_per_account_max = 64,
                                              .bytes_max = UINT64_C(64) * TX_BYTES,
                                              .payload_bytes_max = FRAMED};

/* Each call has an account of its own. */
static enum cr_err add_call(struct cr_mempool *m, uint8_t id, uint8_t party)
{
    uint8_t bytes[TX_BYTES];
    struct cr_tx tx = tx_of(id, id, 10);
    tx.needs_budget = true;
    tx.fuel = FUEL;
    memset(bytes, id, sizeof bytes);
    return cr_mempool_add_for(m, &tx, bytes, &(struct cr_hash){{party}}, 0);
}

/* The ids in the next payload with room for so many, as a text. */
static const char *take_ids(struct cr_mempool *m, uint32_t room)
{
    static char ids[65];
    uint8_t payload[64 * FRAMED];
    uint32_t count;
    (void)cr_mempool_take(m, carrier(1, (size_t)room * FRAMED), payload, &count);
    for (size_t i = 0; i < count; i++)
        ids[i] = (char)payload[i * FRAMED + 4];
    ids[count] = 0;
    return ids;
}

static void calls_wait_for_their_budget_and_others_pass_them(void **state)
{
    (void)state;
    struct cr_mempool *m = new_mempool(&wide);
    struct cr_mempool_stats stats;
    for (uint8_t id = 'a'; id <= (uint8_t)'d'; id++)
        assert_int_equal(add_call(m, id, 1), CR_OK);
    cr_mempool_stats(m, &stats);
    assert_true(stats.calls == 4 && stats.bytes == 0 && stats.oldest_us == UINT64_MAX);
    assert_int_equal(add(m, 'P', 1, 10), CR_OK);
    cr_mempool_set_fuel(m, FUEL + FUEL / 2);
    assert_string_equal(take_ids(m, 8), "Pab");
    assert_string_equal(take_ids(m, 8), "");

    const struct cr_tx a = tx_of('a', 0, 0), b = tx_of('b', 0, 0);
    cr_mempool_remove(m, &a.id);
    cr_mempool_retry(m, &b.id);
    cr_mempool_set_fuel(m, INT64_MIN);
    assert_int_equal(waiting(m), 0); /* a pause needs no rounds */
    cr_mempool_set_fuel(m, 1);
    assert_string_equal(take_ids(m, 8), "b");
    cr_mempool_drop_calls(m);
    assert_int_equal(waiting(m), 0);
    cr_mempool_free(m);
}

static void calls_need_no_rounds_before_fuel_is_due(void **state)
{
    (void)state;
    struct cr_mempool *m = new_mempool(&wide);
    assert_int_equal(add_call(m, 'a', 1), CR_OK);
    cr_mempool_expect_fuel(m, UINT64_MAX);
    assert_int_equal(waiting(m), 1);
    cr_mempool_set_fuel(m, 0);
    assert_int_equal(waiting(m), 0);
    cr_mempool_expect_fuel(m, cr_now_us());
    assert_int_equal(waiting(m), 1);
    cr_mempool_free(m);
}

/* Adds a call for each letter of `ids`. They declare the most fuel. */
static void add_greedy_calls(struct cr_mempool *m, const char *ids, const char function[3])
{
    uint8_t signed_part[512], bytes[TX_BYTES];
    struct cr_op op = op_call((struct cr_hash){{1}}, &nothing);
    struct cr_tx_builder builder;
    struct cr_tx tx = tx_of(0, 1, 10);
    op.key = (const uint8_t *)function;
    op.fuel = CR_FUEL_MAX;
    cr_tx_begin(&builder, signed_part, sizeof signed_part, &tx);
    cr_tx_add(&builder, &op);
    assert_int_equal(cr_tx_end(&builder, &tx.id), CR_OK);
    assert_int_equal(cr_tx_decode_unsigned(signed_part, builder.bytes_count, &tx), CR_OK);
    tx.bytes_count = TX_BYTES;
    for (; *ids != 0; ids++) {
        memset(tx.id.bytes, *ids, CR_HASH_BYTES);
        memset(bytes, *ids, sizeof bytes);
        assert_int_equal(cr_mempool_add(m, &tx, bytes), CR_OK);
    }
}

static void finish_calls(struct cr_mempool *m, const char *ids, uint32_t fuel)
{
    for (; *ids != 0; ids++) {
        const struct cr_tx tx = tx_of((uint8_t)*ids, 0, 0);
        cr_mempool_learn_fuel(m, &tx.id, fuel);
        cr_mempool_remove(m, &tx.id);
    }
}

static void a_call_reserves_what_its_function_has_lately_taken(void **state)
{
    (void)state;
    struct cr_mempool *m = new_mempool(&wide);
    cr_mempool_begin_epoch(m, CR_PROTOCOL_3, FRAMED);
    add_greedy_calls(m, "abcdefghij", "pay");
    add_greedy_calls(m, "xy", "new");
    cr_mempool_set_fuel(m, INT64_C(4) * FUEL);
    assert_string_equal(take_ids(m, 16), "a");
    finish_calls(m, "a", FUEL);
    assert_string_equal(take_ids(m, 16), "bcde");
    finish_calls(m, "bcd", FUEL);
    const struct cr_tx refused = tx_of('e', 0, 0);
    cr_mempool_retry(m, &refused.id);
    assert_string_equal(take_ids(m, 16), "efg");
    finish_calls(m, "efg", 2 * FUEL);
    assert_string_equal(take_ids(m, 16), "hi");

    cr_mempool_set_fuel(m, CR_FUEL_MAX);
    cr_mempool_set_cold(m, true);
    assert_string_equal(take_ids(m, 16), "");
    cr_mempool_set_cold(m, false);
    assert_string_equal(take_ids(m, 16), "jx");
    cr_mempool_free(m);
}

/* Party 1 sends calls from many accounts. Of eight other parties, those that have not got its queue
 * by chance go next. */
static void a_flood_of_calls_takes_one_turn(void **state)
{
    (void)state;
    struct cr_mempool *m = new_mempool(&wide);
    for (uint8_t id = 1; id <= 16; id++)
        assert_int_equal(add_call(m, id, 1), CR_OK);
    for (uint8_t id = 'a'; id < (uint8_t)('a' + 8); id++)
        assert_int_equal(add_call(m, id, id), CR_OK);
    assert_int_equal(add(m, 'P', 1, 10), CR_OK);
    cr_mempool_set_fuel(m, INT32_MAX);
    uint32_t others = 0;
    for (const char *id = take_ids(m, 1 + 9); *id != 0; id++)
        others += *id >= 'a';
    assert_true(others >= 5); /* fewer needs four collisions among 256 queues */
    cr_mempool_free(m);
}

/* Waiting calls use no quota, so one organisation can send any number of them. */
static void no_party_fills_the_room_of_calls(void **state)
{
    (void)state;
    struct cr_mempool *m = new_mempool(&wide);
    uint32_t others = 0;
    for (uint8_t id = 1; add_call(m, id, 1) == CR_OK; id++)
        continue;
    for (uint8_t id = 'a'; id < (uint8_t)('a' + 8); id++)
        others += add_call(m, id, id) == CR_OK;
    assert_true(others >= 5); /* fewer needs four collisions among 256 queues */
    for (uint8_t id = 128; id < 192; id++)
        (void)add_call(m, id, id);
    assert_int_equal(waiting(m), wide.txs_max / 2);
    cr_mempool_free(m);
}

static void full_payloads_starve_neither_kind(void **state)
{
    (void)state;
    struct cr_mempool *m = new_mempool(&wide);
    cr_mempool_set_fuel(m, INT32_MAX);
    for (uint8_t i = 0; i < 3; i++) {
        assert_int_equal(add_call(m, 'a' + i, 1), CR_OK);
        assert_int_equal(add(m, 'P' + i, 1, 10), CR_OK);
    }
    for (const char *expected = "PaQbRc"; *expected != 0; expected++)
        assert_int_equal(take_ids(m, 1)[0], *expected);
    cr_mempool_free(m);
}

/* ---- with a ledger ---- */

static void submit(struct world *world, struct cr_mempool *m, uint32_t person, struct cr_op op)
{
    struct cr_view view;
    struct cr_tx tx;
    const struct cr_tx fields = tx_fields(world, person, 1000);
    tx_begin_with(world, test_key(person).alg, &fields);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
    assert_int_equal(cr_tx_decode(world->payload + 4, world->payload_bytes - 4, &tx), CR_OK);
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    view.context.tx = &tx;
    const uint64_t fuel = cr_fuel_of_proposals(&view.context);
    assert_int_equal(cr_mempool_add_for(m, &tx, world->payload + 4, &tx.account, fuel), CR_OK);
    world_forget_commit(world);
}

/* Executes the next vertex of seat 0. Returns how many calls have succeeded. */
static uint32_t run_vertex(struct world *world, struct cr_mempool *m)
{
    uint32_t calls = 0;
    cr_mempool_set_fuel(m, cr_ledger_fuel_available(world->ledger, 0));
    world->payload_bytes = (uint32_t)cr_mempool_take(m, carrier(1, WORLD_BYTES_MAX), world->payload,
                                                     &world->txs_count);
    world_commit(world);
    for (uint32_t i = 0; i < world->results_count; i++) {
        const struct world_result *result = &world->results[i];
        if (result->result == CR_RESULT_OVER_FUEL)
            cr_mempool_retry(m, &result->id);
        else
            cr_mempool_remove(m, &result->id);
        calls += result->result == CR_RESULT_OK && result->trace.count > 0;
    }
    return calls;
}

/* Set up: a group of one burns all the fuel of a node, by a PROPOSE or an APPROVE in each round.
 * Must hold: the small calls of another client get their turns. */
static void proposals_do_not_pass_the_calls_of_others(void **state)
{
    enum { ROUNDS = 120, FLOODER = 3 };
    const struct cr_mempool_limits roomy = {1024, 1024, 1 << 24, 1 << 20, CR_PROTOCOL_3};
    struct script traps = {0};
    struct cr_hash open = {{0}};
    uint32_t calls = 0;
    (void)state;
    struct cr_mempool *m = new_mempool(&roomy);
    struct world *world = contracts_world_new();
    world->genesis.params.tx_ttl_max = 1000;
    cr_ledger_start_genesis(world->ledger);
    world->unchecked = true;
    const struct cr_genesis_group rule = rule_of(1, FLOODER, 1);
    const struct cr_hash id = deploy_puppet(world), group = create_group(world, &rule);
    DO(&traps, DO_TRAP);
    struct cr_op burn = op_call(id, &traps), small = op_call(id, &nothing);
    burn.fuel = CR_FUEL_MAX;
    small.fuel = 20000;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        const struct draft draft = draft_of(world, group, burn);
        struct cr_group_proposal proposal;
        const bool is_open = cr_proposals_find(&world->host.state, &open, &proposal) &&
                             proposal.last_result == CR_RESULT_OK;
        submit(world, m, FLOODER, is_open ? op_approve(open, false) : op_propose(&draft));
        if (!is_open) open = draft.id;
        if (round >= 10) submit(world, m, CALLER, small);
        calls += run_vertex(world, m);
    }
    assert_in_range(calls, ROUNDS / 2, ROUNDS);
    world_close(world);
    cr_mempool_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(proposals_do_not_pass_the_calls_of_others),
        cmocka_unit_test(no_party_fills_the_room_of_calls),
        cmocka_unit_test(calls_wait_for_their_budget_and_others_pass_them),
        cmocka_unit_test(calls_need_no_rounds_before_fuel_is_due),
        cmocka_unit_test(a_call_reserves_what_its_function_has_lately_taken),
        cmocka_unit_test(a_flood_of_calls_takes_one_turn),
        cmocka_unit_test(full_payloads_starve_neither_kind),
        cmocka_unit_test(the_oldest_transaction_is_known),
        cmocka_unit_test(full_mempool_refuses_transactions),
        cmocka_unit_test(accounts_in_one_bucket_are_counted_apart),
        cmocka_unit_test(a_copy_has_the_same_signature),
        cmocka_unit_test(new_operations_wait_for_their_protocol),
        cmocka_unit_test(a_lower_payload_limit_drops_what_does_not_fit),
        cmocka_unit_test(what_fits_no_payload_is_refused),
        cmocka_unit_test(dropped_vertices_return_their_transactions_first),
        cmocka_unit_test(transactions_expire_once_they_cannot_execute),
        cmocka_unit_test(counts_agree_after_random_calls)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
