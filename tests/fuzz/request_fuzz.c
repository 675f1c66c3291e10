/* SPDX-License-Identifier: Apache-2.0 */
/* Paths, parameters, cursors and binary bodies of HTTP requests, sent to a server in this process.
 * Its state is a genesis of the newest protocol and its index is empty, on a disk in memory. */
#include "fuzz.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/api.h"
#include "peer/roll_call.h"
#include "store/index/index_internal.h"
#include "store/log/log_internal.h"
#include "store/state/state_internal.h"
#include "store/testing/memory_disk.h"

enum { INPUT_BYTES_MAX = 8192, NEWEST = 1000 };

static struct sockaddr_in address;

static void on_status(void *context, struct cr_node_status *out)
{
    (void)context;
    out->started = true;
}

static void on_submit(void *context, struct cr_submission *list, uint32_t count)
{
    (void)context;
    for (uint32_t i = 0; i < count; i++)
        list[i].answer = CR_SUBMIT_FULL;
}

static bool on_pending(void *context, const struct cr_hash *id)
{
    (void)context;
    return id->bytes[0] % 2 == 0;
}

static bool on_roll_call(void *context, uint64_t since_us, struct cr_roll_call *out)
{
    (void)context;
    *out = (struct cr_roll_call){.began_us = since_us, .epoch = CR_GENESIS_EPOCH, .round = 1};
    return true;
}

static bool verify(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context, (void)key, (void)tx;
    return false;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return false;
}

/* Completes the genesis, writes its entries, and returns its head. */
static struct cr_ledger_head write_genesis(struct cr_genesis *genesis, struct cr_state_db *db)
{
    const struct cr_ledger_host host = {
        .state = *cr_state_db_writer(db), .verify = verify, .verify_vertex = verify_vertex};
    struct cr_arena arena;
    genesis->protocol = CR_PROTOCOL_NEWEST;
    genesis->params.checkpoint_commits = 1;
    genesis->validators[genesis->validators_count++] =
        (struct cr_genesis_validator){.name = "a",
                                      .address = "host:1",
                                      .stake = 1,
                                      .consensus_key = {CR_ALG_MLDSA65, {1}},
                                      .transport_key = {CR_ALG_MLDSA65, {2}}};
    cr_arena_init_measure(&arena);
    (void)cr_ledger_init(&arena, genesis, &host);
    void *memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    struct cr_ledger *ledger = cr_ledger_init(&arena, genesis, &host);
    cr_ledger_start_genesis(ledger);
    const struct cr_ledger_head head = *cr_ledger_head(ledger);
    free(memory);
    return head;
}

static struct cr_api_backend make_backend(void)
{
    static struct cr_genesis genesis; /* not const: it would take megabytes of the program */
    struct cr_api_backend backend = {.status = on_status,
                                     .submit = on_submit,
                                     .pending = on_pending,
                                     .roll_call = on_roll_call,
                                     .genesis = &genesis};
    const struct cr_files *io = cr_memory_disk_files(cr_memory_disk_new());
    const struct cr_state_options state = {
        .io = io, .file_bytes = 65536, .rows_bytes = 65536, .saved_bytes = 65536};
    const struct cr_index_options index = {.io = io, .memory_bytes = 65536};
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    bool rebuilt;
    CR_ASSERT(cr_state_db_open_with("state", &genesis.id, &state, &backend.state, &head, &rebuilt,
                                    &failure) == CR_OK);
    const struct cr_log_options log = {.segment_bytes = 512, .buffer_bytes = 512, .io = io};
    CR_ASSERT(cr_log_open_with("log", &genesis.id, 0, &log, &backend.log, &failure) == CR_OK);
    CR_ASSERT(cr_state_db_begin(backend.state, &failure) == CR_OK);
    head = write_genesis(&genesis, backend.state);
    head.index = NEWEST;
    for (uint64_t i = 1; i <= NEWEST; i++)
        cr_state_db_put_commit(backend.state, &(struct cr_commit_row){.index = i});
    CR_ASSERT(cr_state_db_end(backend.state, &head, &failure) == CR_OK);
    CR_ASSERT(cr_index_open("index", &genesis.id, &index, 0, &backend.index, &failure) == CR_OK);
    CR_ASSERT(cr_index_put_commit(backend.index, NEWEST));
    return backend;
}

static void start_server(void)
{
    static char listen[32];
    static struct cr_api *api;
    struct cr_store_failure failure;
    const struct cr_api_config config = {.listen = listen,
                                         .connections_max = 64,
                                         .dry_run_percent = 100,
                                         .dry_run_new_modules = true,
                                         .backend = make_backend()};
    enum cr_err err = CR_ERR_BUSY;
    for (uint16_t port = 19000; err == CR_ERR_BUSY; port++) {
        (void)snprintf(listen, sizeof listen, "127.0.0.1:%u", (unsigned)port);
        address = (struct sockaddr_in){.sin_family = AF_INET,
                                       .sin_port = htons(port),
                                       .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        err = cr_api_open(&config, &api, &failure);
    }
    CR_ASSERT(err == CR_OK);
}

static void write_request(FILE *out, uint8_t number, const uint8_t *bytes, size_t count)
{
    static const char *const routes[] = {"GET /v1/state?",
                                         "GET /v1/state/",
                                         "GET /v1/history/",
                                         "GET /v1/accounts/",
                                         "GET /v1/commits?",
                                         "GET /v1/transactions/",
                                         "POST /v1/transactions",
                                         "POST /v1/transactions/query",
                                         "POST /v1/trials",
                                         "GET /tlog/tile/",
                                         "POST /v1/transactions/outcomes"};
    const char *route = routes[(uint8_t)(number - '0') % CR_COUNT_OF(routes)];
    const size_t path_bytes = route[0] == 'G' ? count : 0;
    (void)fputs(route, out);
    for (size_t i = 0; i < path_bytes; i++)
        (void)fprintf(out, bytes[i] > ' ' ? "%c" : "%%%02x", bytes[i]);
    (void)fprintf(out,
                  " HTTP/1.0\r\nContent-Type: application/octet-stream\r\n"
                  "Content-Length: %zu\r\n\r\n",
                  count - path_bytes);
    (void)fwrite(bytes, 1, count - path_bytes, out);
    (void)fflush(out);
}

/* The input is the digit of a route, then the rest of the path or the body. No input causes a
 * server error. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    char answer[4096] = "";
    if (address.sin_port == 0) start_server();
    if (bytes_count == 0 || bytes_count > INPUT_BYTES_MAX) return 0;
    sigset_t timer; /* that of libFuzzer would interrupt the calls below */
    sigemptyset(&timer);
    sigaddset(&timer, SIGALRM);
    CR_ASSERT(pthread_sigmask(SIG_BLOCK, &timer, NULL) == 0);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CR_ASSERT(connect(fd, (const struct sockaddr *)&address, sizeof address) == 0);
    FILE *out = fdopen(fd, "w");
    CR_ASSERT(out != NULL);
    write_request(out, bytes[0], bytes + 1, bytes_count - 1);
    CR_ASSERT(recv(fd, answer, sizeof answer, MSG_WAITALL) > 0);
    CR_ASSERT(pthread_sigmask(SIG_UNBLOCK, &timer, NULL) == 0);
    CR_ASSERT(answer[strlen("HTTP/1.1 ")] != '5');
    (void)fclose(out);
    return 0;
}
