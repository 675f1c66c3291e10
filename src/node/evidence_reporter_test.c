/* SPDX-License-Identifier: Apache-2.0 */
/* From two signed vertices to an offence in the state: real keys, a real state database, the ledger
 * and the mempool; no network. */
#include "host/evidence_reporter.h"

#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "node/peers/log_source.h"
#include "node/pipeline/mempool.h"
#include "store/testing.h"
#include "verify/verify.h"
#include "wire/payload.h"

enum { VALIDATORS = 2, ACCUSED = 1, ROUND = 9 };

static struct cr_genesis genesis;
static struct cr_secret_key *keys[VALIDATORS];
static struct cr_state_db *db;
static struct cr_log_source source;
static struct cr_mempool *mempool;
static struct cr_evidence_reporter *reporter;
static void *reporter_memory;
static struct cr_public_key own_key;
static struct cr_ledger_host host;
static struct cr_ledger *ledger;
static void *memory;
static enum cr_result last_ops[2];

static bool verify_tx(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context;
    struct cr_prepared_key *prepared = cr_verifier()->prepare(key);
    struct cr_verify_item item = {.key = prepared,
                                  .context = (const uint8_t *)CR_TX_CONTEXT,
                                  .context_bytes = CR_TX_CONTEXT_BYTES,
                                  .message = tx->id.bytes,
                                  .message_bytes = CR_HASH_BYTES,
                                  .signature = tx->signature,
                                  .signature_bytes = tx->signature_bytes};
    cr_verifier()->verify(&item, 1);
    cr_verifier()->forget(prepared);
    return item.valid;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context;
    struct cr_prepared_key *prepared = cr_verifier()->prepare(key);
    const bool valid = cr_verify_vertex(vertex, prepared, &genesis.id);
    cr_verifier()->forget(prepared);
    return valid;
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    assert_int_equal(result->result, CR_RESULT_OK);
    assert_int_equal(result->ops_count, 2);
    last_ops[0] = (enum cr_result)result->ops[0];
    last_ops[1] = (enum cr_result)result->ops[1];
    cr_mempool_remove(mempool, &result->tx->id);
}

static const struct cr_ledger_head *head(void *context)
{
    (void)context;
    return cr_ledger_head(ledger);
}

static bool sign_tx(void *context, const struct cr_tx_builder *tx, const struct cr_hash *id,
                    uint8_t *signature)
{
    size_t count;
    (void)context, (void)tx;
    return cr_sign(keys[0], (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, id->bytes,
                   CR_HASH_BYTES, signature, &count) == CR_OK;
}

static bool submit(void *context, const struct cr_tx *tx, const uint8_t *bytes, size_t count)
{
    (void)context;
    assert_true(count > 0);
    return cr_mempool_add(mempool, tx, bytes) == CR_OK;
}

static bool is_pending(void *context, const struct cr_hash *id)
{
    bool carried;
    (void)context;
    return cr_mempool_find(mempool, id, &carried);
}

static void on_news(void *context, const struct cr_host_news *news)
{
    (void)context;
    assert_int_equal(news->kind, CR_HOST_OFFENCE);
    assert_int_equal(news->seat, news->offence->author);
}

static uint64_t running_epoch;

static void begin_epoch(uint64_t epoch)
{
    running_epoch = epoch;
    cr_evidence_begin_epoch(reporter, epoch, VALIDATORS);
}

static void start(uint64_t epoch)
{
    static const struct cr_host_config config = {
        .genesis = &genesis, .validators = genesis.validators, .key = &own_key};
    static const struct cr_host_view view = {.committee.protocol = CR_PROTOCOL_1,
                                             .params.tx_ttl_max = 20};
    static struct cr_own_sender sender;
    static struct cr_host_io io;
    io = (struct cr_host_io){.log = cr_log_source_reader(&source),
                             .head = head,
                             .sign_tx = sign_tx,
                             .submit = submit,
                             .is_pending = is_pending,
                             .report = on_news};
    struct cr_arena arena;
    cr_secret_key_public(keys[0], &own_key);
    cr_own_sender_init(&sender, &config, &io, &view);
    cr_arena_init_measure(&arena);
    assert_null(cr_evidence_init(&arena, &sender));
    if (!reporter_memory) reporter_memory = aligned_alloc(64, arena.bytes_used);
    assert_non_null(reporter_memory);
    cr_arena_init(&arena, reporter_memory, arena.bytes_used);
    reporter = cr_evidence_init(&arena, &sender);
    begin_epoch(epoch);
}

static void open_world(void)
{
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    bool rebuilt;
    const struct cr_mempool_limits limits = {
        .txs_max = 4, .txs_per_account_max = 4, .bytes_max = 1 << 20, .payload_bytes_max = 1 << 20};
    cr_verifier_use(cr_verifier_start(NULL));
    memset(&genesis, 0, sizeof genesis);
    genesis.id = (struct cr_hash){{4, 5, 6}};
    genesis.params.checkpoint_commits = 4;
    genesis.params.tx_ttl_max = 20;
    genesis.validators_count = VALIDATORS;
    for (uint32_t i = 0; i < VALIDATORS; i++) {
        const uint8_t seed[32] = {(uint8_t)(i + 1)};
        assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, seed, &keys[i]), CR_OK);
        cr_secret_key_public(keys[i], &genesis.validators[i].consensus_key);
    }
    const struct test_path path = path_of("state");
    assert_int_equal(cr_state_db_open(path.text, &genesis.id, &db, &head, &rebuilt, &failure),
                     CR_OK);
    assert_int_equal(cr_state_reader_open(db, &source.reader), CR_OK);
    mempool = cr_mempool_new(&limits);
    host = (struct cr_ledger_host){
        .verify = verify_tx, .verify_vertex = verify_vertex, .on_result = on_result};
    host.state = *cr_state_db_writer(db);
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_ledger_init(&arena, &genesis, &host);
    memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    ledger = cr_ledger_init(&arena, &genesis, &host);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(ledger);
    assert_int_equal(cr_state_db_end(db, cr_ledger_head(ledger), &failure), CR_OK);
    start(CR_GENESIS_EPOCH);
}

static void close_world(void)
{
    free(reporter_memory);
    reporter_memory = NULL;
    cr_mempool_free(mempool);
    cr_state_reader_close(source.reader);
    cr_state_db_close(db);
    free(memory);
    for (uint32_t i = 0; i < VALIDATORS; i++)
        cr_secret_key_free(keys[i]);
}

static size_t sign_vertex(uint32_t author, uint32_t round, uint64_t timestamp, uint8_t *out)
{
    static struct cr_header header;
    static uint8_t bytes[CR_HEADER_BYTES_MAX];
    uint8_t context[CR_VERTEX_CONTEXT_BYTES], signature[CR_SIG_BYTES_MAX];
    size_t signature_bytes;
    memset(&header, 0, sizeof header);
    header.epoch = CR_GENESIS_EPOCH;
    header.round = round;
    header.author = author;
    header.validators_count = VALIDATORS;
    header.timestamp_ms = timestamp;
    const size_t count = cr_header_encode(&header, bytes, sizeof bytes);
    const struct cr_hash digest = cr_header_digest(bytes, count);
    cr_vertex_context(&genesis.id, context);
    assert_int_equal(cr_sign(keys[author], context, sizeof context, digest.bytes, CR_HASH_BYTES,
                             signature, &signature_bytes),
                     CR_OK);
    return cr_vertex_encode_head(&header, CR_ALG_MLDSA65, signature, signature_bytes, out,
                                 CR_HEADER_BYTES_MAX);
}

static void add(uint32_t author, const uint8_t *a, size_t a_bytes, const uint8_t *b, size_t b_bytes)
{
    cr_evidence_add(reporter, running_epoch,
                    &(struct cr_host_conflict){
                        .author = author, .vertices = {a, b}, .bytes = {a_bytes, b_bytes}});
}

/* Orders and executes what waits in the mempool; returns how many transactions that was. */
static uint32_t commit(void)
{
    static uint8_t bytes[CR_PAYLOAD_BYTES_MAX];
    struct cr_store_failure failure;
    uint32_t txs = 0;
    const struct cr_mempool_carrier carrier = {1, sizeof bytes, UINT64_MAX, UINT64_MAX};
    const size_t count = cr_mempool_take(mempool, carrier, bytes, &txs);
    const struct cr_ledger_payload payload = {
        .bytes = bytes, .bytes_count = (uint32_t)count, .txs_count = txs};
    const struct cr_ledger_commit made = {.index = cr_ledger_head(ledger)->index + 1,
                                          .digest = {{8}},
                                          .payloads_count = txs > 0,
                                          .payloads = &payload};
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_execute(ledger, &made);
    assert_int_equal(cr_state_db_end(db, cr_ledger_head(ledger), &failure), CR_OK);
    return txs;
}

/* Goal: two vertices become one transaction, once, again when it was lost, never more after the
 * offence is recorded; our own account is registered by it. */
static void from_vertices_to_offence(void **state)
{
    (void)state;
    static uint8_t a[CR_HEADER_BYTES_MAX], b[CR_HEADER_BYTES_MAX];
    struct cr_mempool_stats stats;
    struct cr_mempool_expired expired[4];
    open_world();
    const size_t a_bytes = sign_vertex(ACCUSED, ROUND, 1, a);
    size_t b_bytes = sign_vertex(ACCUSED, ROUND, 1, b); /* the same vertex, another signature */
    add(ACCUSED, a, a_bytes, b, b_bytes);
    cr_evidence_run(reporter, true);
    cr_mempool_stats(mempool, &stats);
    assert_int_equal(stats.txs, 0);

    b_bytes = sign_vertex(ACCUSED, ROUND, 2, b);
    add(ACCUSED, a, a_bytes, b, b_bytes);
    cr_evidence_run(reporter, false); /* halted */
    cr_mempool_stats(mempool, &stats);
    assert_int_equal(stats.txs, 0);
    cr_evidence_run(reporter, true);
    cr_evidence_run(reporter, true);
    cr_mempool_stats(mempool, &stats);
    assert_int_equal(stats.txs, 1);

    for (uint32_t i = 0; i < 2; i++) { /* lost: it expires, and is made again */
        assert_int_equal(cr_mempool_expire(mempool, 1000, expired, 4), 1);
        cr_evidence_run(reporter, true);
        cr_mempool_stats(mempool, &stats);
        assert_int_equal(stats.txs, 1);
    }
    assert_null(cr_evidence_recorded(reporter, ACCUSED));
    assert_int_equal(commit(), 1);
    assert_int_equal(last_ops[0], CR_RESULT_OK);
    assert_int_equal(last_ops[1], CR_RESULT_OK);
    cr_evidence_run(reporter, true);
    const struct cr_entry_offence *offence = cr_evidence_recorded(reporter, ACCUSED);
    assert_non_null(offence);
    assert_int_equal(offence->round, ROUND);
    assert_int_equal(offence->commit_index, 1);
    assert_null(cr_evidence_recorded(reporter, 0));

    add(ACCUSED, a, a_bytes, b, b_bytes);
    cr_evidence_run(reporter, true);
    assert_int_equal(commit(), 0);

    const size_t own = sign_vertex(0, 3, 1, a); /* registered by now: the report counts still */
    add(0, a, own, b, sign_vertex(0, 3, 2, b));
    cr_evidence_run(reporter, true);
    assert_int_equal(commit(), 1);
    assert_int_equal(last_ops[0], CR_RESULT_ALREADY_REGISTERED);
    assert_int_equal(last_ops[1], CR_RESULT_OK);
    close_world();
}

static uint32_t reports(void)
{
    struct cr_mempool_stats stats;
    cr_evidence_run(reporter, true);
    cr_mempool_stats(mempool, &stats);
    return stats.txs;
}

/* Goal: who is on record is reported again for a later epoch, by the same process. */
static void each_epoch_has_its_offence(void **state)
{
    (void)state;
    static uint8_t a[CR_HEADER_BYTES_MAX], b[CR_HEADER_BYTES_MAX];
    open_world();
    const size_t a_bytes = sign_vertex(ACCUSED, ROUND, 1, a);
    const size_t b_bytes = sign_vertex(ACCUSED, ROUND, 2, b);
    add(ACCUSED, a, a_bytes, b, b_bytes);
    assert_int_equal(reports(), 1);
    assert_int_equal(commit(), 1);
    assert_int_equal(reports(), 0);
    add(ACCUSED, a, a_bytes, b, b_bytes);
    assert_int_equal(reports(), 0);

    begin_epoch(CR_GENESIS_EPOCH + 1);
    assert_int_equal(reports(), 0);
    add(ACCUSED, a, a_bytes, b, b_bytes);
    assert_int_equal(reports(), 1);
    assert_non_null(cr_evidence_recorded(reporter, ACCUSED)); /* the first one */
    close_world();
}

/* Goal: a process finds what earlier ones have brought on record, however many epochs ago, also
 * while others send evidence all the time. */
static void a_restart_finds_old_offences(void **state)
{
    (void)state;
    static uint8_t a[CR_HEADER_BYTES_MAX], b[CR_HEADER_BYTES_MAX];
    open_world();
    const size_t a_bytes = sign_vertex(ACCUSED, ROUND, 1, a);
    const size_t b_bytes = sign_vertex(ACCUSED, ROUND, 2, b);
    add(ACCUSED, a, a_bytes, b, b_bytes);
    assert_int_equal(reports(), 1);
    assert_int_equal(commit(), 1);
    start(CR_GENESIS_EPOCH + 1000);
    for (uint32_t runs = 0; !cr_evidence_recorded(reporter, ACCUSED); runs++) {
        assert_in_range(runs, 0, 20);
        cr_evidence_search(reporter);
        assert_int_equal(reports(), 0);
    }
    assert_int_equal(cr_evidence_recorded(reporter, ACCUSED)->epoch, CR_GENESIS_EPOCH);
    close_world();
}

/* Goal: who has seen nothing finds an offence that comes on record epochs later. Method: the report
 * of another process. */
static void late_reports_are_found(void **state)
{
    (void)state;
    static uint8_t a[CR_HEADER_BYTES_MAX], b[CR_HEADER_BYTES_MAX];
    open_world();
    const size_t a_bytes = sign_vertex(ACCUSED, ROUND, 1, a);
    const size_t b_bytes = sign_vertex(ACCUSED, ROUND, 2, b);
    add(ACCUSED, a, a_bytes, b, b_bytes);
    assert_int_equal(reports(), 1);
    start(CR_GENESIS_EPOCH);
    assert_int_equal(reports(), 1);
    begin_epoch(CR_GENESIS_EPOCH + 9);
    assert_int_equal(commit(), 1);
    assert_int_equal(reports(), 0);
    cr_evidence_search(reporter);
    assert_int_equal(reports(), 0);
    assert_non_null(cr_evidence_recorded(reporter, ACCUSED));
    close_world();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(from_vertices_to_offence, test_setup, test_teardown),
        cmocka_unit_test_setup_teardown(each_epoch_has_its_offence, test_setup, test_teardown),
        cmocka_unit_test_setup_teardown(a_restart_finds_old_offences, test_setup, test_teardown),
        cmocka_unit_test_setup_teardown(late_reports_are_found, test_setup, test_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
