/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a node whose log has a floor says what it does not know, and everything else is right.
 * Method: the HTTP interface over a real ledger, state, index and log. Each commit has one
 * transaction. Skipped commits leave entries but no rows and no records, as a state sync does. */
#include "store/testing.h"
#include "store/testing/history.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "api/paging.h"
#include "api/server/server.h"
#include "node/node_internal.h"
#include "store/history/history_internal.h"
#include "store/history/transcriber.h"
#include "store/index/index_internal.h"

static struct world *world;
static struct cr_node node;
static struct cr_store_failure failure;
static struct sockaddr_in address;
static bool skipping;
static uint32_t duplicates; /* in the next commit, whose row does not count them */
static bool is_silent;      /* the builder of the index is not told of executions */
static char answer[16384];  /* with ' in place of " */

/* ---- the node ---- */

static void start(void)
{
    const struct cr_index_options options = {.io = &cr_files_system, .memory_bytes = 1 << 20};
    struct cr_api_config config = {.listen = "127.0.0.1:0", .connections_max = 16, .version = ""};
    assert_int_equal(cr_index_open(path_of("index").text, &world->genesis.id, &options,
                                   world_head(world)->index, &node.index, &failure),
                     CR_OK);
    const struct cr_history_options kept = {&cr_files_system, 1 << 20, 1 << 20, 1 << 20, NULL};
    assert_int_equal(cr_history_open(path_of("history").text, &world->genesis, &kept, node.log,
                                     &node.history, &failure),
                     CR_OK);
    node.index_builder = cr_index_builder_start(node.index, node.history, node.log, node.db);
    node.handover = cr_handover_new(true, free);
    cr_node_backend(&node, &config.backend);
    assert_int_equal(cr_api_open(&config, &node.api, &failure), CR_OK);
    const struct sockaddr_storage bound = cr_server_address(node.api->server, CR_HTTP_PLAIN);
    memcpy(&address, &bound, sizeof address);
}

static void stop(void)
{
    cr_api_close(node.api);
    cr_index_builder_stop(node.index_builder);
    cr_index_close(node.index);
    cr_history_close(node.history);
    cr_handover_free(node.handover);
    node.index = NULL;
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    if (!skipping) cr_state_db_put_tx(node.db, result);
}

static int begin_with(uint32_t protocol)
{
    static struct cr_node_submitted submitted;
    const struct cr_mempool_limits limits = {
        .txs_max = 4, .txs_per_account_max = 4, .bytes_max = 1 << 20, .payload_bytes_max = 1 << 16};
    struct cr_ledger_head head;
    bool rebuilt;
    test_root_make();
    world = world_new();
    if (protocol > 0) world_set_protocol(world, protocol);
    skipping = is_silent = false;
    const struct cr_hash *id = &world->genesis.id;
    memset(&node, 0, sizeof node);
    pthread_mutex_init(&node.status_lock, NULL);
    pthread_mutex_init(&node.submit_lock, NULL);
    node.genesis = &world->genesis;
    node.figures.status.started = true;
    node.submitted = &submitted;
    node.mempool = cr_mempool_new(&limits);
    assert_int_equal(cr_log_open(path_of("log").text, id, 0, &node.log, &failure), CR_OK);
    assert_int_equal(
        cr_state_db_open(path_of("state").text, id, &node.db, &head, &rebuilt, &failure), CR_OK);
    assert_int_equal(cr_state_reader_open(node.db, &node.submit_reader), CR_OK);
    world->host.state = *cr_state_db_writer(node.db);
    world->host.on_result = on_result;
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(cr_state_db_end(node.db, world_head(world), &failure), CR_OK);
    start();
    return 0;
}

static int begin(void **state)
{
    (void)state;
    return begin_with(0);
}

static int begin_with_gives(void **state)
{
    (void)state;
    return begin_with(CR_PROTOCOL_DRAFT);
}

static int end(void **state)
{
    (void)state;
    stop();
    cr_state_reader_close(node.submit_reader);
    cr_state_db_close(node.db);
    cr_log_close(node.log);
    cr_mempool_free(node.mempool);
    world_close(world);
    remove_tree(test_root);
    return 0;
}

static void log_commit(uint32_t index)
{
    const struct cr_commit_row row = {.index = index,
                                      .timestamp_ms = index + 7000,
                                      .txs_count = world->txs_count - duplicates,
                                      .position = world_log_commit(world, node.log, node.db)};
    cr_state_db_put_commit(node.db, &row);
    duplicates = 0;
}

static void execute(void)
{
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    if (!skipping) log_commit((uint32_t)world_head(world)->index + 1);
    world_commit(world);
    assert_int_equal(cr_state_db_end(node.db, world_head(world), &failure), CR_OK);
    pthread_mutex_lock(&node.status_lock);
    node.figures.status.executed_index = world_head(world)->index;
    pthread_mutex_unlock(&node.status_lock);
    if (node.index && !is_silent) cr_index_wake(node.index);
}

/* NULL deletes the record. */
static void write_record(const char *key, const char *value)
{
    tx_begin(world, 0, 0);
    if (value) tx_put(world, key, value);
    if (!value) tx_delete(world, key);
    tx_end(world);
    execute();
}

static void wait_for_index(void)
{
    struct cr_index_stats stats = {0};
    for (uint32_t i = 0; i < 30000 && stats.newest < world_head(world)->index; i++) {
        usleep(1000);
        cr_index_stats(node.index, &stats);
    }
    assert_int_equal(stats.newest, world_head(world)->index);
}

/* All commits so far. */
static struct cr_log_floor next_floor(void)
{
    assert_int_equal(cr_log_begin_segment(node.log, &failure), CR_OK);
    return (struct cr_log_floor){.commit = world_head(world)->index,
                                 .position = cr_log_end(node.log)};
}

static void prune(void)
{
    const struct cr_log_floor floor = next_floor();
    if (node.index) wait_for_index();
    assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
    skipping = false;
}

/* The floor rises to this one just before the next read of the log. */
static const struct cr_log_floor *_Atomic rising;
static _Atomic uint64_t lost_sequence; /* this record of the log cannot be read */
static _Atomic bool stalls;            /* the next read of the log takes a whole turn */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
__typeof__(cr_log_read) __real_cr_log_read, __wrap_cr_log_read;
enum cr_err __wrap_cr_log_read(struct cr_log *log, const struct cr_log_position *position,
                               enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                               size_t *count)
{
    struct cr_store_failure why;
    const struct cr_log_floor *floor = atomic_exchange(&rising, NULL);
    if (floor) CR_ASSERT(cr_log_prune(log, floor, &why) == CR_OK);
    if (atomic_exchange(&stalls, false)) usleep(CR_TURN_US);
    if (position->sequence == lost_sequence) return CR_ERR_CHECKSUM;
    return __real_cr_log_read(log, position, kind, buffer, buffer_bytes, count);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

/* ---- the client ---- */

static int send_request(const char *path, const char *headers, const void *body, size_t count)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (!is_silent) wait_for_index();
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    dprintf(fd,
            "%s %s HTTP/1.0\r\n%s"
            "Content-Type: application/octet-stream\r\nContent-Length: %zu\r\n\r\n",
            body ? "POST" : "GET", path, headers, count);
    if (body) assert_int_equal(send(fd, body, count, MSG_NOSIGNAL), count);
    return fd;
}

/* Returns the body of the answer. */
static const char *receive(int fd)
{
    memset(answer, 0, sizeof answer);
    assert_true(recv(fd, answer, sizeof answer - 1, MSG_WAITALL) > 0);
    close(fd);
    for (char *at = answer; *at != 0; at++)
        if (*at == '"') *at = '\'';
    return strstr(answer, "\r\n\r\n") + 4;
}

static const char *call(const char *path, const void *body, size_t count)
{
    return receive(send_request(path, "", body, count));
}

static void has(const char *part)
{
    if (!strstr(answer, part)) fail_msg("no %s in %s", part, answer);
}

static void has_no(const char *part)
{
    if (strstr(answer, part)) fail_msg("%s in %s", part, answer);
}

static void get(const char *path, const char *part)
{
    call(path, NULL, 0);
    has(part);
}

static const char *with_id(const char *before, struct cr_hash id, const char *after)
{
    static char path[256];
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(id.bytes, CR_HASH_BYTES, hex);
    snprintf(path, sizeof path, "%s%s%s", before, hex, after);
    return path;
}

#define PRUNED "'status':410"

struct payment {
    struct cr_hash id;
    uint32_t count;
    uint8_t framed[4096];
};

static struct payment sign_payment(uint64_t valid_until_commit)
{
    struct cr_tx fields = tx_fields(world, 0, 0);
    fields.valid_until_commit = valid_until_commit;
    tx_begin_with(world, test_key(0).alg, &fields);
    tx_transfer(world, 1, 5);
    struct payment payment = {.id = tx_end(world)};
    payment.count = world->payload_bytes;
    memcpy(payment.framed, world->payload, payment.count);
    world_forget_commit(world);
    return payment;
}

static void order(const struct payment *payment)
{
    tx_raw(world, payment->framed + 4, payment->count - 4);
    execute();
}

static void submit(const struct payment *payment, const char *part)
{
    call("/v1/transactions", payment->framed, payment->count);
    has(part);
}

/* ---- tests ---- */

/* A payment is executed in a commit that the node skips, and a faulty validator orders it again. */
static void a_forgotten_payment_is_never_expired(void **state)
{
    static const char unknown[] =
        "'state':'unknown','result':'pruned','first_commit':4,'outcome':'unknown'";
    const struct payment paid = sign_payment(2), unpaid = sign_payment(3), known = sign_payment(2);
    (void)state;
    order(&known);
    stop();
    skipping = true;
    order(&paid);
    execute();
    prune();
    start();
    submit(&paid, unknown);
    submit(&unpaid, "'result':'expired','outcome':'definite'");
    submit(&known, "'state':'final'");
    get(with_id("/v1/transactions/", paid.id, ""), "'outcome':'unknown'");
    has("'first_commit':4");
    get(with_id("/v1/ids/", paid.id, ""), "'first_commit':4");
    order(&paid);
    order(&unpaid);
    submit(&paid, unknown);
    get(with_id("/v1/transactions/", paid.id, ""), PRUNED);
    has("'outcome':'unknown'");
    get(with_id("/v1/transactions/", paid.id, "/contents"), PRUNED);
    get(with_id("/v1/transactions/", known.id, "/contents"), PRUNED);
    get(with_id("/v1/transactions/", unpaid.id, ""), "'state':'expired'");
    assert_int_equal(call("/v1/transactions/query", &paid.id, CR_HASH_BYTES)[0], 0);
    assert_int_equal(call("/v1/transactions/query", &unpaid.id, CR_HASH_BYTES)[0], 2);
}

/* The executor reports this result until the reader of the id has its answer. */
static const char *await_outcome(struct cr_api_result result)
{
    uint8_t row[CR_HASH_BYTES + 1] = {0}, byte;
    memcpy(row, result.id.bytes, CR_HASH_BYTES);
    const int fd =
        send_request("/v1/transactions/outcomes", "Prefer: wait=60\r\n", row, sizeof row);
    while (recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0) {
        cr_api_final(node.api, &result, 1);
        usleep(1000);
    }
    return receive(fd);
}

/* An expiry without a row stands for a late copy of a payment that the node has forgotten. */
static void a_reader_gets_the_outcomes_of_a_submission(void **state)
{
    static char submitted[sizeof answer];
    const struct payment paid = sign_payment(2), other = sign_payment(3);
    uint8_t rows[2][CR_HASH_BYTES + 1] = {0};
    (void)state;
    order(&paid);
    snprintf(submitted, sizeof submitted, "%s",
             call("/v1/transactions?operations=1", paid.framed, paid.count));
    memcpy(rows[0], paid.id.bytes, CR_HASH_BYTES);
    assert_string_equal(call("/v1/transactions/outcomes", rows, sizeof rows[0]), submitted);
    rows[0][CR_HASH_BYTES] = 1;
    call("/v1/transactions/outcomes", rows, sizeof rows);
    has("'operations':['ok']},");
    has("'state':'unknown','outcome':'unknown'}]}");
    await_outcome((struct cr_api_result){other.id, 1, 7, CR_RESULT_OK});
    has("'commit_index':1,'timestamp_ms':7001,'position':7}");
    await_outcome((struct cr_api_result){other.id, 1, 7, CR_RESULT_EXPIRED});
    has("'state':'unknown','outcome':'unknown'}]}");
    call("/v1/transactions/outcomes", rows, sizeof rows - 1);
    has("malformed");
    rows[1][CR_HASH_BYTES] = 4;
    call("/v1/transactions/outcomes", rows, sizeof rows);
    has("malformed");
}

/* Copies with a false signature stand before and after the payment in its commit. */
static void contents_have_the_signature_that_was_executed(void **state)
{
    static struct cr_log_floor floor;
    const struct payment paid = sign_payment(2);
    struct payment forged = paid;
    (void)state;
    forged.framed[paid.count - cr_alg_sig_bytes(test_key(0).alg)] = 'X';
    get(with_id("/v1/transactions/", paid.id, "/contents"), "unknown-transaction");
    tx_raw(world, forged.framed + 4, forged.count - 4);
    tx_raw(world, paid.framed + 4, paid.count - 4);
    order(&forged);
    get(with_id("/v1/transactions/", paid.id, "/contents"), "'timestamp_ms':7001,'position':1,");
    has("'amount':5}");
    has("'hex':'56"); /* V */
    submit(&paid, "'commit_index':1,'timestamp_ms':7001,");
    floor = next_floor();
    rising = &floor;
    get(with_id("/v1/transactions/", paid.id, "/contents"), PRUNED);
}

static void a_transaction_in_no_commit_has_no_contents(void **state)
{
    const struct payment late = sign_payment(1);
    struct cr_tx tx;
    (void)state;
    assert_int_equal(cr_tx_decode(late.framed + 4, late.count - 4, &tx), CR_OK);
    assert_int_equal(cr_mempool_add(node.mempool, &tx, late.framed + 4), CR_OK);
    get(with_id("/v1/transactions/", late.id, "/contents"), "no-contents");
    has("'outcome':'unknown'");
    write_record("another", "at position 0");
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    cr_state_db_put_tx(node.db, &(struct cr_ledger_tx_result){
                                    .tx = &tx, .commit_index = 1, .result = CR_RESULT_EXPIRED});
    assert_int_equal(cr_state_db_end(node.db, world_head(world), &failure), CR_OK);
    get(with_id("/v1/transactions/", late.id, "/contents"), "no-contents");
    has("'state':'expired'");
}

static void write_old_records(void)
{
    write_record("deleted", "1");
    write_record("kept", "2");
    write_record("changed", "3");
}

/* The floor is 4, and "changed" was written again in commit 5. */
static void check_records(void)
{
    const struct cr_hash account = test_account(0);
    for (uint32_t i = 0; i < 2; i++) {
        get(i == 0 ? "/v1/state" : with_id("/v1/state?owner=", account, ""), "'kept','value':'2'");
        has("'changed','value':'5'");
        has_no("deleted");
    }
    get("/v1/state?cursor=3...", PRUNED);
    get("/v1/state/kept?at=4", "'value':'2'");
    get("/v1/state/kept?at=3", PRUNED);
    get("/v1/state/changed?at=4", PRUNED);
    get("/v1/state/deleted?at=5", "no-such-key");
    get("/v1/history/kept", "[{'version':2,'timestamp_ms':7002,'value':'2'");
    get("/v1/history/changed", "[{'version':5,'timestamp_ms':7005,'value':'5'");
    has("}],'first_commit':5}");
    has_no("'version':3");
    get("/v1/history/changed?cursor=3", PRUNED);
    get("/v1/history/deleted", PRUNED);
    get(with_id("/v1/accounts/", account, "/transactions"),
        "5,'timestamp_ms':7005,'position':0}],'first_commit':5}");
    get(with_id("/v1/accounts/", account, "/transactions?cursor=4.0"), PRUNED);
    get("/v1/commits", "[{'index':5,");
    get("/v1/commits?from=4", PRUNED);
    has("'first_commit':5");
}

static void records_outlive_their_commits(void **state)
{
    (void)state;
    write_old_records();
    write_record("deleted", NULL);
    prune();
    write_record("changed", "5");
    check_records();
    get("/v1/state?cursor=4...", "{'key':'changed','version':3,'pruned':true}");
}

/* The old index has a record that was deleted in a skipped commit. */
static void the_index_is_made_from_the_state(void **state)
{
    (void)state;
    write_old_records();
    wait_for_index();
    stop();
    skipping = true;
    write_record("deleted", NULL);
    prune();
    write_record("changed", "5");
    for (uint32_t i = 0; i < 2; i++) {
        start();
        check_records();
        get("/v1/state?cursor=4...", PRUNED); /* "changed" would be missing */
        if (i == 0) stop();
    }
}

static void the_floor_rises_during_a_read(void **state)
{
    static const char *const paths[] = {"/v1/commits?from=1", "/v1/state/a?at=3", "/v1/history/a"};
    static struct cr_log_floor floor;
    (void)state;
    for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
        write_record("a", "old");
        write_record("a", NULL);
        wait_for_index();
        floor = next_floor();
        rising = &floor;
        get(paths[i], PRUNED);
        assert_null(rising);
    }
    stop();
    write_record("b", "pruned while the index reads it");
    floor = next_floor();
    rising = &floor;
    start();
    get("/v1/state", "[{'key':'b'");
}

static void the_status_needs_no_row(void **state)
{
    (void)state;
    stop();
    skipping = world->closing = true;
    execute();
    prune();
    start();
    get("/v1/node/status", with_id("'commit_digest':'", world_head(world)->commit_digest, "'"));
    has("'first_commit':2");
    get("/v1/commits", "{'commits':[],'first_commit':2}");
}

static void a_search_wakes_the_builder(void **state)
{
    (void)state;
    write_record("a", "1");
    wait_for_index();
    is_silent = true;
    write_record("b", "2");
    get("/v1/history/b", "'value':'2'");
}

/* ---- with a history ---- */

static void save_history(void)
{
    struct cr_transcriber *transcriber = cr_transcriber_new(node.history, node.db);
    assert_int_equal(cr_transcriber_drain(transcriber, &failure), CR_OK);
    cr_transcriber_free(transcriber);
}

/* Of three writes in a commit, the last one fails. The index is that of the log, then one that is
 * made from the history. */
static void versions_outlive_the_log(void **state)
{
    static char before[sizeof answer];
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        tx_begin(world, i / 2, 0);
        tx_put(world, "a", (const char *[]){"replaced", "counts", "of another owner"}[i]);
        tx_end(world);
    }
    execute();
    write_record("a", NULL);
    snprintf(before, sizeof before, "%s", call("/v1/history/a", NULL, 0));
    has("'value':'counts'");
    save_history();
    prune();
    assert_string_equal(call("/v1/history/a", NULL, 0), before);
    stop();
    remove_tree(path_of("index").text);
    start();
    assert_string_equal(call("/v1/history/a", NULL, 0), before);
}

static void an_index_of_the_state_never_passes_for_the_whole_history(void **state)
{
    (void)state;
    write_record("a", "old");
    write_record("a", NULL);
    save_history();
    prune();
    stop();
    remove_tree(path_of("index").text);
    assert_int_equal(rename(path_of("history").text, path_of("away").text), 0);
    start();
    get("/v1/history/a", PRUNED);
    stop();
    remove_tree(path_of("history").text);
    assert_int_equal(rename(path_of("away").text, path_of("history").text), 0);
    start();
    for (uint32_t i = 0; i < 30000 && strstr(call("/v1/history/a", NULL, 0), "'status':503"); i++)
        usleep(1000);
    has("'value':'old'");
}

/* ---- gaps ---- */

/* As after a backfill that has found nothing. */
static void settle_history(void)
{
    pthread_mutex_lock(&node.history->lock);
    node.history->is_settled = true;
    pthread_mutex_unlock(&node.history->lock);
}

static void await_answer(const char *path, const char *part)
{
    for (uint32_t i = 0; i < 3000 && !strstr(call(path, NULL, 0), part); i++) {
        settle_history();
        cr_index_wake(node.index);
        usleep(10 * 1000);
    }
    has(part);
}

static void give_record(const char *key)
{
    tx_begin(world, 0, 0);
    cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_GIVE,
                                               .key = (const uint8_t *)key,
                                               .key_bytes = (uint32_t)strlen(key),
                                               .to = test_account(1)});
    tx_end(world);
    execute();
}

#define FIRST_GAP  "history/000000000005-000000000006.piece"
#define SECOND_GAP "history/000000000009-000000000009.piece"

/* The pieces end with commits 4, 6, 8 and 9. Each value is the number of its commit. */
static void write_four_pieces(void)
{
    write_record("often", "1");
    write_record("once", "2");
    tx_begin(world, 0, 0);
    tx_put(world, "brief", "3");
    tx_delete(world, "brief");
    tx_end(world);
    write_record("deleted", "3");
    write_record("given", "4");
    save_history();
    write_record("deleted", NULL);
    write_record("given", "6");
    save_history();
    write_record("often", "7");
    give_record("given");
    save_history();
    write_record("often", "9");
    save_history();
    while (cr_history_check(node.history, node.submit_reader, UINT64_MAX, &failure) == CR_OK)
        continue;
    prune();
    write_record("often", "10");
    wait_for_index();
}

static void lose_two_pieces(void)
{
    write_four_pieces();
    stop();
    assert_int_equal(rename(path_of(FIRST_GAP).text, path_of("away").text), 0);
    assert_int_equal(unlink(path_of(SECOND_GAP).text), 0);
    start();
    await_answer("/v1/state/often?at=1", "'value':'1'");
}

static void check_versions_around_gaps(void)
{
    get("/v1/history/often",
        "}],'gap':{'first_commit':9,'last_commit':9,'cursor':'9'},'first_commit':10}");
    has_no("'version':7");
    get("/v1/history/often?cursor=9", "[{'version':7,");
    has("}],'gap':{'first_commit':5,'last_commit':6,'cursor':'5'},'first_commit':7}");
    get("/v1/history/often?cursor=7", "[],'gap':{'first_commit':5,");
    get("/v1/history/often?cursor=6", PRUNED);
    get("/v1/history/often?cursor=5", "[{'version':1,");
    has_no("first_commit");
    get("/v1/history/often?cursor=1", "'versions':[]}");
    get("/v1/history/once", "'transaction':"); /* the state shows that no gap has written it */
    has_no("first_commit");
    get("/v1/history/deleted", PRUNED);
    has("'cursor':'9'");
    get("/v1/history/given", "'given':true");
    has_no("'value':'4'");
    get("/v1/history/never", PRUNED);
    has_no("'gap'");
}

static void check_states_around_gaps(void)
{
    get("/v1/state/deleted?at=2", "no-such-key");
    get("/v1/state/deleted?at=4", "'value':'3'");
    get("/v1/state/deleted?at=5", PRUNED);
    get("/v1/state/deleted?at=7", PRUNED);
    has("'first_commit':10");
    get("/v1/state/brief?at=4", "no-such-key");
    get("/v1/state/brief?at=7", PRUNED); /* the gap may have written it again */
    get("/v1/state/never?at=7", PRUNED);
    get("/v1/state/often?at=8", "'value':'7'");
    get("/v1/state/often?at=9", PRUNED);
    get("/v1/state?at=3", "'deleted','value':'3'");
    has_no("given");
    get("/v1/state?at=7", PRUNED);
    get("/v1/state", "'given','value':'6'");
    has_no("deleted");
}

static void check_transactions_around_gaps(const char *route)
{
    static const char *const pages[][3] = {
        {"", "'commit_index':10,", "'cursor':'9.0'"},
        {"?cursor=9.0", "'commit_index':7,", "'last_commit':6,'cursor':'5.0'"},
        {"?cursor=6.0", PRUNED, "'first_commit':10"},
        {"?cursor=5.0", "'commit_index':4,", "'commit_index':1,"},
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(pages); i++) {
        char path[320];
        snprintf(path, sizeof path, "%s%s", route, pages[i][0]);
        get(path, pages[i][1]);
        has(pages[i][2]);
        has_no("'next'"); /* a client that knows no gaps must stop */
    }
    has_no("first_commit");
}

/* With the index from before the loss, after a restart, and with an index from the state. */
static void a_gap_hides_only_what_it_may_have_changed(void **state)
{
    (void)state;
    lose_two_pieces();
    for (uint32_t turn = 0; turn < 3; turn++) {
        check_versions_around_gaps();
        check_states_around_gaps();
        check_transactions_around_gaps("/v1/transactions/latest");
        check_transactions_around_gaps(with_id("/v1/accounts/", test_account(0), "/transactions"));
        stop();
        if (turn == 1) remove_tree(path_of("index").text);
        start();
        await_answer("/v1/state/often?at=1", "'value':'1'");
    }
    write_record("once", "11");
    get("/v1/state/once?at=10", "'value':'2'");
    get("/v1/node/status", "'earlier_commits':[{'first_commit':1,'last_commit':4},{");
}

static void searches_follow_a_gap_that_closes_and_a_piece_that_goes(void **state)
{
    (void)state;
    lose_two_pieces();
    stop();
    assert_int_equal(rename(path_of("away").text, path_of(FIRST_GAP).text), 0);
    start();
    await_answer("/v1/state?at=7", "'given','value':'6'");
    has_no("deleted");
    get("/v1/history/given?limit=1", "'value':'6'");
    assert_true(cr_history_trim(node.history, (struct cr_history_limits){0}));
    await_answer("/v1/state/often?at=1", PRUNED);
    get("/v1/state/deleted?at=7", "no-such-key");
}

/* The index still has the rows of the piece; then it is rebuilt without them. */
static void damage_that_no_peer_repairs_is_a_gap(void **state)
{
    (void)state;
    write_four_pieces();
    assert_int_equal(truncate(path_of(SECOND_GAP).text, 10), 0);
    get("/v1/history/often", "'status':503");
    await_answer("/v1/history/often", "'last_commit':9,'cursor':'9'},'first_commit':10}");
    get("/v1/history/often?cursor=9", "'value':'1'");
    cr_index_condemn(node.index);
    await_answer("/v1/history/never", PRUNED);
    await_answer("/v1/history/often?cursor=9", "'value':'1'");
}

/* As at a lone validator. Its index is rebuilt, and must outlast a restart. */
static void the_index_passes_a_commit_that_the_log_has_lost(void **state)
{
    (void)state;
    write_record("a", "1");
    const uint64_t sequence = cr_log_end(node.log).sequence;
    write_record("a", "2");
    write_record("a", "3");
    wait_for_index();
    lost_sequence = sequence;
    save_history();
    settle_history();
    cr_index_condemn(node.index);
    await_answer("/v1/history/never", PRUNED);
    stop();
    start();
    get("/v1/history/a", "'value':'3'");
    await_answer("/v1/history/a", "'gap':{'first_commit':2,'last_commit':2,");
    get("/v1/history/a?cursor=2", "'value':'1'");
    lost_sequence = 0;
}

/* ---- lists and searches of the live page ---- */

static const char *first_digits(struct cr_hash id, uint32_t digits)
{
    static char path[256];
    snprintf(path, sizeof path, "%s", with_id("/v1/ids/", id, ""));
    path[strlen("/v1/ids/") + digits] = 0;
    return path;
}

/* Follows the cursors, and returns the places as "COMMIT.POSITION ...". */
static const char *list_latest(const char *query)
{
    static char places[256];
    char path[128], cursor[48] = "";
    const char *next;
    size_t count = 0;
    places[0] = 0;
    do {
        snprintf(path, sizeof path, "/v1/transactions/latest?%s%s", query, cursor);
        get(path, "'transactions':");
        for (const char *at = answer; (at = strstr(at, "'commit_index':")) != NULL; at++) {
            unsigned commit, position;
            /* NOLINTNEXTLINE(cert-err34-c): the numbers are compared below */
            assert_int_equal(sscanf(at, "'commit_index':%u,'position':%u", &commit, &position), 2);
            count +=
                (size_t)snprintf(places + count, sizeof places - count, "%u.%u ", commit, position);
        }
        next = strstr(answer, "'next':'");
        if (next)
            snprintf(cursor, sizeof cursor, "&cursor=%.*s", (int)strcspn(next + 8, "'"), next + 8);
    } while (next);
    return places;
}

/* Commit 1 has duplicates, so its positions exceed its number of transactions. Commit 2 is empty.
 * Pages of any size give the same list, from the log and from the history. */
static void the_latest_transactions_come_newest_first(void **state)
{
    static const char all[] = "3.0 1.5 1.4 1.3 1.0 ";
    const struct payment paid = sign_payment(2);
    (void)state;
    assert_string_equal(list_latest("limit=1"), "");
    for (uint32_t i = 0; i < 3; i++)
        tx_raw(world, paid.framed + 4, paid.count - 4);
    for (uint32_t i = 0; i < 3; i++) {
        tx_begin(world, i / 2, 0);
        tx_put(world, "a", (const char *[]){"first", "second", "of another owner"}[i]);
        tx_end(world);
    }
    duplicates = 2;
    execute();
    execute();
    write_record("b", "last");
    for (uint32_t turn = 0; turn < 2; turn++) {
        assert_string_equal(list_latest("limit=1"), all);
        assert_string_equal(list_latest("limit=2"), all);
        assert_string_equal(list_latest("limit=100"), all);
        assert_string_equal(list_latest("after=1"), "3.0 ");
        get("/v1/transactions/latest?limit=1&cursor=2.0", "'position':5");
        has_no("'position':4");
        if (turn > 0) break;
        save_history();
        prune();
    }
    get("/v1/transactions/latest?cursor=9.0", "no-such-commit");
    get("/v1/transactions/latest?cursor=0.0", "malformed");
    get("/v1/transactions/latest?cursor=1", "malformed");
}

static void the_latest_transactions_end_at_the_floor(void **state)
{
    (void)state;
    write_record("a", "forgotten");
    prune();
    write_record("a", "kept");
    assert_string_equal(list_latest("limit=1"), "2.0 ");
    has("'first_commit':2");
    get("/v1/transactions/latest?cursor=1.1", PRUNED);
}

static void an_account_lists_details_on_request(void **state)
{
    const struct payment paid = sign_payment(2);
    struct cr_tx tx;
    (void)state;
    assert_int_equal(cr_tx_decode(paid.framed + 4, paid.count - 4, &tx), CR_OK);
    order(&paid);
    get(with_id("/v1/accounts/", tx.account, "/transactions"), "'state':'final'");
    has_no("'amount'");
    get(with_id("/v1/accounts/", tx.account, "/transactions?details=1"), "'amount':5");
    save_history();
    prune();
    get(with_id("/v1/accounts/", tx.account, "/transactions?details=1"), "'amount':5");
}

/* The first turn of each kind of page is over after its first item. */
static void a_stall_does_not_change_a_page(void **state)
{
    static char quick[sizeof answer];
    const char *const lists[] = {
        "/v1/history/a",
        "/v1/state?prefix=b&at=17",
        "/v1/transactions/latest",
        "/v1/transactions/latest?limit=17",
        "/v1/events?after=0&limit=17",
        with_id("/v1/accounts/", test_account(0), "/transactions?details=1")};
    (void)state;
    for (uint32_t i = 0; i <= CR_TURN_STEPS_MIN; i++) {
        tx_begin(world, 0, 0);
        tx_put(world, "a", "value");
        tx_put(world, (const char[]){'b', (char)('a' + i), 0}, "value");
        tx_end(world);
        execute();
    }
    write_record("ba", "changed, so that the old value is read from the log");
    wait_for_index();
    for (uint32_t i = 0; i < CR_COUNT_OF(lists); i++) {
        snprintf(quick, sizeof quick, "%s", call(lists[i], NULL, 0));
        has("'timestamp_ms':7017");
        stalls = true;
        assert_string_equal(call(lists[i], NULL, 0), quick);
        assert_false(stalls);
    }
}

/* The empty commits have only their rows, so the index is not told of them. */
static void a_page_ends_after_a_number_of_empty_commits(void **state)
{
    struct cr_ledger_head head = *world_head(world);
    (void)state;
    cr_index_builder_stop(node.index_builder);
    node.index_builder = NULL;
    is_silent = true;
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    while (head.index < CR_PAGE_SKIPPED_MAX + 100)
        cr_state_db_put_commit(node.db, &(struct cr_commit_row){.index = ++head.index});
    assert_int_equal(cr_state_db_end(node.db, &head, &failure), CR_OK);
    get("/v1/transactions/latest", "{'transactions':[],'next':");
    get("/v1/events?after=0&limit=1", "'more':true");
}

/* Each route is read after commit 1, and again with `at` after later commits: from the log, and from the history. */
static void later_commits_do_not_change_an_answer(void **state)
{
    static char paths[11][128] = {"/v1/history/a?limit=9",      "/v1/history/b?limit=9",
                                  "/v1/state?limit=2",          "/v1/transactions/latest?limit=9",
                                  "/v1/events?after=0&limit=9", "/v1/commits?from=2"};
    static char before[CR_COUNT_OF(paths)][1024];
    const struct payment later = sign_payment(9);
    (void)state;
    snprintf(paths[6], sizeof *paths, "%.127s", with_id("/v1/transactions/", later.id, "?time=1"));
    snprintf(paths[7], sizeof *paths, "%.127s",
             with_id("/v1/transactions/", later.id, "/contents?time=1"));
    snprintf(paths[8], sizeof *paths, "%.127s", with_id("/v1/ids/", later.id, "?time=1"));
    snprintf(paths[9], sizeof *paths, "%.127s", with_id("/v1/ids/", test_account(1), "?time=1"));
    snprintf(paths[10], sizeof *paths, "%.127s",
             with_id("/v1/accounts/", test_account(0), "/transactions?details=1"));
    write_record("a", "1");
    for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
        snprintf(before[i], sizeof *before, "%s", call(paths[i], NULL, 0));
        has("Creto-Commit: 1\r");
    }
    order(&later);
    write_record("a", "3");
    write_record("b", "4");
    for (uint32_t turn = 0; turn < 2; turn++) {
        for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
            char path[160];
            snprintf(path, sizeof path, "%.127s&at=1", paths[i]);
            assert_string_equal(call(path, NULL, 0), before[i]);
            has("Creto-Commit: 1\r");
            assert_string_not_equal(call(paths[i], NULL, 0), before[i]);
        }
        assert_int_equal(call("/v1/transactions/query?at=1", &later.id, CR_HASH_BYTES)[0], 0);
        assert_int_equal(call("/v1/transactions/query?at=2", &later.id, CR_HASH_BYTES)[0], 2);
        assert_string_equal(list_latest("limit=1&at=3"), "3.0 2.0 1.0 ");
        get("/v1/state?cursor=3...", "Creto-Commit: 3\r");
        if (turn > 0) break;
        save_history();
        prune();
        stop();
        start();
        while (cr_history_check(node.history, node.submit_reader, UINT64_MAX, &failure) == CR_OK)
            continue;
    }
    get("/v1/events?at=1", "malformed");
}

/* Odd and even numbers of digits; rows in memory, in runs, and those of the history. */
static void first_digits_find_an_id(void **state)
{
    const struct payment paid = sign_payment(2);
    struct cr_id_prefix old = {.least = paid.id, .digits = 8};
    struct cr_hash other = paid.id;
    struct cr_state_reader *reader;
    struct cr_tx tx;
    (void)state;
    assert_int_equal(cr_tx_decode(paid.framed + 4, paid.count - 4, &tx), CR_OK);
    order(&paid);
    for (uint32_t digits = 8; digits <= 64; digits += 7) {
        call(first_digits(paid.id, digits), NULL, 0);
        has(with_id("{'transactions':['", paid.id, "'],'accounts':[]}"));
        call(first_digits(tx.account, digits), NULL, 0);
        has(with_id("{'transactions':[],'accounts':['", tx.account, "']}"));
    }
    for (uint32_t digit = 0; digit < 16; digit++) {
        other.bytes[4] = (uint8_t)(digit << 4);
        call(first_digits(other, 9), NULL, 0);
        assert_int_equal(strstr(answer, "'transactions':[]") == NULL,
                         digit == paid.id.bytes[4] >> 4);
    }
    get(first_digits(paid.id, 7), "malformed");
    get("/v1/ids/0123456z", "malformed");
    save_history();
    prune();
    stop();
    start();
    call(first_digits(paid.id, 8), NULL, 0);
    has(with_id("{'transactions':['", paid.id, "'],"));
    assert_int_equal(cr_state_reader_open(node.db, &reader), CR_OK);
    while (cr_history_check(node.history, reader, UINT64_MAX, &failure) == CR_OK)
        continue; /* this makes the rows of the history */
    cr_state_reader_close(reader);
    memset(old.least.bytes + 4, 0, CR_HASH_BYTES - 4);
    assert_int_equal(cr_history_complete_tx(node.history, &old), CR_OK);
    assert_true(old.count == 1 && cr_hash_equal(&old.ids[0], &paid.id));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_forgotten_payment_is_never_expired, begin, end),
        cmocka_unit_test_setup_teardown(a_reader_gets_the_outcomes_of_a_submission, begin, end),
        cmocka_unit_test_setup_teardown(contents_have_the_signature_that_was_executed, begin, end),
        cmocka_unit_test_setup_teardown(a_transaction_in_no_commit_has_no_contents, begin, end),
        cmocka_unit_test_setup_teardown(records_outlive_their_commits, begin, end),
        cmocka_unit_test_setup_teardown(the_index_is_made_from_the_state, begin, end),
        cmocka_unit_test_setup_teardown(the_floor_rises_during_a_read, begin, end),
        cmocka_unit_test_setup_teardown(the_status_needs_no_row, begin, end),
        cmocka_unit_test_setup_teardown(a_search_wakes_the_builder, begin, end),
        cmocka_unit_test_setup_teardown(versions_outlive_the_log, begin, end),
        cmocka_unit_test_setup_teardown(an_index_of_the_state_never_passes_for_the_whole_history,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_gap_hides_only_what_it_may_have_changed, begin_with_gives,
                                        end),
        cmocka_unit_test_setup_teardown(searches_follow_a_gap_that_closes_and_a_piece_that_goes,
                                        begin_with_gives, end),
        cmocka_unit_test_setup_teardown(damage_that_no_peer_repairs_is_a_gap, begin, end),
        cmocka_unit_test_setup_teardown(the_index_passes_a_commit_that_the_log_has_lost, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_latest_transactions_come_newest_first, begin, end),
        cmocka_unit_test_setup_teardown(the_latest_transactions_end_at_the_floor, begin, end),
        cmocka_unit_test_setup_teardown(an_account_lists_details_on_request, begin, end),
        cmocka_unit_test_setup_teardown(a_stall_does_not_change_a_page, begin, end),
        cmocka_unit_test_setup_teardown(later_commits_do_not_change_an_answer, begin, end),
        cmocka_unit_test_setup_teardown(a_page_ends_after_a_number_of_empty_commits, begin, end),
        cmocka_unit_test_setup_teardown(first_digits_find_an_id, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
