/* SPDX-License-Identifier: Apache-2.0 */
/* Signals for the next protocol number, with real keys, state database, ledger and mempool, and
 * without a network. */
#include "node/signaller.h"

#include "store/testing.h"

enum { VALIDATORS = 4, TTL = 20, WINDOW = TTL / 2, DRAFT = CR_PROTOCOL_2 };
#define SECOND UINT64_C(1000000)

static struct cr_genesis genesis;
static struct cr_consensus_key *keys[VALIDATORS];
static struct cr_state_db *db;
static struct cr_state_reader *reader;
static struct cr_mempool *mempool;
static struct cr_ledger_host host;
static struct cr_ledger *ledger;
static void *memory;

/* accuse_test.c tests the signatures. */
static bool verify_tx(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context;
    return tx->sig_alg == key->alg;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return false;
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    assert_int_equal(result->result, CR_RESULT_OK);
    cr_mempool_remove(mempool, &result->tx->id);
}

static void open_genesis(void)
{
    memset(&genesis, 0, sizeof genesis);
    genesis.id = (struct cr_hash){{4, 5, 6}};
    genesis.params.checkpoint_commits = 1000;
    genesis.params.tx_ttl_max = TTL;
    genesis.validators_count = VALIDATORS;
    for (uint32_t i = 0; i < VALIDATORS; i++) {
        const uint8_t seed[32] = {(uint8_t)(i + 1)};
        struct cr_secret_key *secret;
        assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, seed, &secret), CR_OK);
        keys[i] = cr_consensus_key_of(secret);
        cr_secret_key_public(secret, &genesis.validators[i].consensus_key);
        genesis.validators[i].stake = 1;
    }
}

static void open_world(void)
{
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_arena arena;
    bool rebuilt;
    const struct cr_mempool_limits limits = {
        .txs_max = 8, .txs_per_account_max = 4, .bytes_max = 1 << 20, .payload_bytes_max = 1 << 20};
    const struct test_path path = path_of("state");
    open_genesis();
    assert_int_equal(cr_state_db_open(path.text, &genesis.id, &db, &head, &rebuilt, &failure),
                     CR_OK);
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    mempool = cr_mempool_new(&limits);
    host = (struct cr_ledger_host){
        .verify = verify_tx, .verify_vertex = verify_vertex, .on_result = on_result};
    host.state = *cr_state_db_writer(db);
    cr_arena_init_measure(&arena);
    (void)cr_ledger_init(&arena, &genesis, &host);
    memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    ledger = cr_ledger_init(&arena, &genesis, &host);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(ledger);
    assert_int_equal(cr_state_db_end(db, cr_ledger_head(ledger), &failure), CR_OK);
}

static void close_world(void)
{
    cr_mempool_free(mempool);
    cr_state_reader_close(reader);
    cr_state_db_close(db);
    free(memory);
    for (uint32_t i = 0; i < VALIDATORS; i++)
        cr_consensus_key_free(keys[i]);
}

static struct cr_signaller signaller_of(uint32_t seat, uint32_t accept, uint32_t newest)
{
    struct cr_signaller signaller;
    cr_signaller_init(&signaller, &(struct cr_signaller_config){.genesis = &genesis,
                                                                .accept = accept,
                                                                .newest = newest,
                                                                .key = keys[seat],
                                                                .mempool = mempool,
                                                                .reader = reader});
    return signaller;
}

static uint32_t waiting(void)
{
    struct cr_mempool_stats stats;
    cr_mempool_stats(mempool, &stats);
    return stats.txs;
}

/* Orders and executes the waiting transactions. */
static void commit(void)
{
    static uint8_t bytes[CR_PAYLOAD_BYTES_MAX];
    struct cr_store_failure failure;
    uint32_t txs = 0;
    const struct cr_mempool_carrier carrier = {1, sizeof bytes, UINT64_MAX, UINT64_MAX};
    const size_t count = cr_mempool_take(mempool, carrier, bytes, &txs);
    const struct cr_ledger_payload payload = {
        .bytes = bytes, .bytes_count = (uint32_t)count, .txs_count = txs};
    const struct cr_ledger_commit made = {.index = cr_ledger_head(ledger)->index + 1,
                                          .payloads_count = txs > 0,
                                          .payloads = &payload};
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_execute(ledger, &made);
    assert_int_equal(cr_state_db_end(db, cr_ledger_head(ledger), &failure), CR_OK);
}

/* Must hold: a node signals the number that its operator accepts once in each window of commits,
 * and nothing while it must not sign. */
static void one_signal_in_each_window(void **state)
{
    (void)state;
    open_world();
    struct cr_signaller silent = signaller_of(0, CR_PROTOCOL_1, DRAFT);
    struct cr_signaller signaller = signaller_of(0, DRAFT, DRAFT);
    cr_signaller_run(&silent, SECOND, true);
    cr_signaller_run(&signaller, SECOND, false);
    assert_int_equal(waiting(), 0);
    uint32_t sent = 0;
    for (uint64_t index = 0; index < UINT64_C(4) * WINDOW; index++) {
        for (uint32_t i = 0; i < 3; i++)
            cr_signaller_run(&signaller, SECOND, true);
        sent += waiting();
        commit();
        assert_int_equal(waiting(), 0);
    }
    assert_int_equal(sent, 4);
    cr_signaller_run(&signaller, 20 * SECOND, true);
    assert_int_equal(signaller.outlook.next, DRAFT);
    assert_int_equal(signaller.outlook.signals.stake, 1);
    assert_int_equal(signaller.outlook.quorum, 3);
    close_world();
}

/* Must hold: a node warns once more than F stake signals a protocol that its program does not
 * know. */
static void an_old_program_notices(void **state)
{
    (void)state;
    open_world();
    struct cr_signaller old = signaller_of(3, CR_PROTOCOL_1, CR_PROTOCOL_1);
    for (uint32_t seat = 0; seat < 2; seat++) {
        struct cr_signaller other = signaller_of(seat, DRAFT, DRAFT);
        cr_signaller_run(&other, SECOND, true);
        commit();
        cr_signaller_run(&old, (seat + 1) * (10 * SECOND), true);
        assert_int_equal(old.outlook.signals.stake, seat + 1);
        assert_int_equal(old.outlook.too_old, seat == 1);
    }
    assert_int_equal(old.warned_us, 20 * SECOND);
    cr_signaller_run(&old, 30 * SECOND, true);
    assert_int_equal(old.warned_us, 20 * SECOND); /* it does not repeat the warning in every run */
    close_world();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(one_signal_in_each_window),
        STORE_TEST(an_old_program_notices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
