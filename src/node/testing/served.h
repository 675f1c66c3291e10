/* SPDX-License-Identifier: Apache-2.0 */
/* served.h: the HTTP interface over a real ledger, state, index and log, and a client for it.
 * Skipped commits leave entries but no rows and no records, as a state sync does. One test program
 * includes it once, and is linked with --wrap=cr_log_read. */
#ifndef CR_NODE_TESTING_SERVED_H
#define CR_NODE_TESTING_SERVED_H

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
static bool skipping, keeps_replaced;
static uint32_t duplicates; /* in the next commit, whose row does not count them */
static bool is_silent;      /* the builder of the index is not told of executions */
static char answer[16384];  /* with ' in place of " */

/* ---- the node ---- */

static inline void start(void)
{
    const struct cr_index_options options = {
        .io = &cr_files_system, .memory_bytes = 1 << 20, .keeps_replaced = keeps_replaced};
    struct cr_api_config config = {.listen = "127.0.0.1:0", .connections_max = 16, .version = ""};
    assert_int_equal(cr_index_open(path_of("index").text, &world->genesis.id, &options,
                                   world_head(world)->index, &node.index, &failure),
                     CR_OK);
    const struct cr_history_options kept = {&cr_files_system, 1 << 20, 1 << 20, 1 << 20, 0, NULL};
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

static inline void stop(void)
{
    cr_api_close(node.api);
    cr_index_builder_stop(node.index_builder);
    cr_index_close(node.index);
    cr_history_close(node.history);
    cr_handover_free(node.handover);
    node.index = NULL;
}

static inline void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    if (!skipping) cr_state_db_put_tx(node.db, result);
}

static inline int begin_with(uint32_t protocol)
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

static inline int begin(void **state)
{
    (void)state;
    return begin_with(0);
}

static inline int begin_with_gives(void **state)
{
    (void)state;
    return begin_with(CR_PROTOCOL_DRAFT);
}

static inline int end(void **state)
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

static inline void log_commit(uint32_t index)
{
    const struct cr_commit_row row = {.index = index,
                                      .timestamp_ms = index + 7000,
                                      .txs_count = world->txs_count - duplicates,
                                      .position = world_log_commit(world, node.log, node.db)};
    cr_state_db_put_commit(node.db, &row);
    duplicates = 0;
}

static inline void execute(void)
{
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    if (!skipping) log_commit((uint32_t)world_head(world)->index + 1);
    world_commit(world);
    if (keeps_replaced) cr_state_db_mark_commit(node.db, world_head(world));
    assert_int_equal(cr_state_db_end(node.db, world_head(world), &failure), CR_OK);
    pthread_mutex_lock(&node.status_lock);
    node.figures.status.executed_index = world_head(world)->index;
    pthread_mutex_unlock(&node.status_lock);
    if (node.index && !is_silent) cr_index_wake(node.index);
}

/* NULL deletes the record. */
static inline void write_record(const char *key, const char *value)
{
    tx_begin(world, 0, 0);
    if (value) tx_put(world, key, value);
    if (!value) tx_delete(world, key);
    tx_end(world);
    execute();
}

static inline void wait_for_index(void)
{
    struct cr_index_stats stats = {0};
    for (uint32_t i = 0; i < 30000 && stats.newest < world_head(world)->index; i++) {
        usleep(1000);
        cr_index_stats(node.index, &stats);
    }
    assert_int_equal(stats.newest, world_head(world)->index);
}

/* All commits so far. */
static inline struct cr_log_floor next_floor(void)
{
    assert_int_equal(cr_log_begin_segment(node.log, &failure), CR_OK);
    return (struct cr_log_floor){.commit = world_head(world)->index,
                                 .position = cr_log_end(node.log)};
}

static inline void prune(void)
{
    const struct cr_log_floor floor = next_floor();
    if (node.index) wait_for_index();
    assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
    skipping = false;
}

static inline void save_history(void)
{
    struct cr_transcriber *transcriber = cr_transcriber_new(node.history, node.db);
    assert_int_equal(cr_transcriber_drain(transcriber, &failure), CR_OK);
    cr_transcriber_free(transcriber);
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

static inline int send_request(const char *path, const char *headers, const void *body,
                               size_t count)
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
static inline const char *receive(int fd)
{
    memset(answer, 0, sizeof answer);
    assert_true(recv(fd, answer, sizeof answer - 1, MSG_WAITALL) > 0);
    close(fd);
    for (char *at = answer; *at != 0; at++)
        if (*at == '"') *at = '\'';
    return strstr(answer, "\r\n\r\n") + 4;
}

static inline const char *call(const char *path, const void *body, size_t count)
{
    return receive(send_request(path, "", body, count));
}

static inline void has(const char *part)
{
    if (!strstr(answer, part)) fail_msg("no %s in %s", part, answer);
}

static inline void has_no(const char *part)
{
    if (strstr(answer, part)) fail_msg("%s in %s", part, answer);
}

static inline void get(const char *path, const char *part)
{
    call(path, NULL, 0);
    has(part);
}

static inline const char *with_id(const char *before, struct cr_hash id, const char *after)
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

static inline struct payment sign_payment(uint64_t valid_until_commit)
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

static inline void order(const struct payment *payment)
{
    tx_raw(world, payment->framed + 4, payment->count - 4);
    execute();
}

static inline void submit(const struct payment *payment, const char *part)
{
    call("/v1/transactions", payment->framed, payment->count);
    has(part);
}

#endif
