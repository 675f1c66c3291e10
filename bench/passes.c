/* SPDX-License-Identifier: Apache-2.0 */
/* What a node does with the bytes of a transaction, counted for tools/costs.
 *
 *   passes FOLDER OPS   prints "NAME VALUE" for transactions of so many puts.
 *
 * Vertices of a peer go the way from the stream of a connection to log, state, history and index,
 * through the node's own parts. The linker puts counters in front of BLAKE3's compressions, of
 * memcpy, and of the calls for files. QUIC, consensus and the API are left out. */
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "net/inbox.h"
#include "node/pipeline/executor.h"
#include "store/history/transcriber.h"
#include "store/index/index.h"
#include "verify/verify.h"
#include "wire/message.h"

enum { COMMITS = 16, PAYLOAD_BYTES = 256 * 1024, VALUE_BYTES = 128, PACKET_BYTES = 1400 };

/* ---- counters ---- */

enum counter { HASHED, COPIED, WRITTEN, READ, FILE_CALLS, COUNTERS };
static _Atomic uint64_t counts[COUNTERS];

static void count_call(enum counter counter, size_t bytes)
{
    counts[counter] += bytes;
    counts[FILE_CALLS]++;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming,readability-function-size,
 * bugprone-macro-parentheses) */
#define WRAP(type, name, parameters, arguments, counting) \
    type __real_##name parameters;                        \
    type __wrap_##name parameters;                        \
    type __wrap_##name parameters                         \
    {                                                     \
        counting;                                         \
        return __real_##name arguments;                   \
    }

WRAP(void *, memcpy, (void *to, const void *from, size_t n), (to, from, n), counts[COPIED] += n)
WRAP(void *, memmove, (void *to, const void *from, size_t n), (to, from, n), counts[COPIED] += n)
WRAP(void *, __memcpy_chk, (void *to, const void *from, size_t n, size_t max), (to, from, n, max),
     counts[COPIED] += n)
WRAP(ssize_t, pwrite, (int fd, const void *bytes, size_t n, off_t at), (fd, bytes, n, at),
     count_call(WRITTEN, n))
WRAP(ssize_t, pread, (int fd, void *bytes, size_t n, off_t at), (fd, bytes, n, at),
     count_call(READ, n))
WRAP(int, fdatasync, (int fd), (fd), counts[FILE_CALLS]++)

void __real_blake3_compress_in_place(uint32_t *cv, const uint8_t *block, uint8_t n,
                                     uint64_t counter, uint8_t flags);
void __wrap_blake3_compress_in_place(uint32_t *cv, const uint8_t *block, uint8_t n,
                                     uint64_t counter, uint8_t flags);
void __wrap_blake3_compress_in_place(uint32_t *cv, const uint8_t *block, uint8_t n,
                                     uint64_t counter, uint8_t flags)
{
    counts[HASHED] += 64;
    __real_blake3_compress_in_place(cv, block, n, counter, flags);
}

#define MANY_PARAMETERS                                                                            \
    (const uint8_t *const *inputs, size_t n, size_t blocks, const uint32_t *key, uint64_t counter, \
     bool counts_up, uint8_t flags, uint8_t first, uint8_t last, uint8_t *out)
void __real_blake3_hash_many MANY_PARAMETERS;
void __wrap_blake3_hash_many MANY_PARAMETERS;
void __wrap_blake3_hash_many MANY_PARAMETERS
{
    /* Idle lanes repeat the first input. Their number depends on the size of a batch, and that on
     * the speed of the host. */
    for (size_t i = 0; i < n; i++)
        counts[HASHED] += i == 0 || inputs[i] != inputs[0] ? 64 * blocks : 0;
    __real_blake3_hash_many(inputs, n, blocks, key, counter, counts_up, flags, first, last, out);
}
/* NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming,readability-function-size,
 * bugprone-macro-parentheses) */

/* ---- the parts of a node ---- */

static struct {
    struct cr_genesis genesis;
    struct cr_secret_key *author, *client;
    struct cr_store_failure failure;
    struct cr_inbox inbox;
    struct cr_bodies bodies;
    struct cr_executor_config parts;
    struct cr_verify *verify;
    struct cr_disk *disk;
    struct cr_executor *executor;
    struct cr_history *history;
    struct cr_transcriber *transcriber;
    struct cr_index *index;
    struct cr_index_builder *builder;
    uint64_t txs_count, puts_count;
} node;

static void need(enum cr_err err)
{
    if (err != CR_OK) fprintf(stderr, "passes: %s: %s\n", cr_err_text(err), node.failure.text);
    CR_ASSERT(err == CR_OK);
}

static void give_block(void *block)
{
    cr_net_block_give(block);
}

static void make_genesis(void)
{
    struct cr_genesis *genesis = &node.genesis;
    need(cr_secret_key_from_seed(CR_ALG_MLDSA65, (const uint8_t[32]){1}, &node.author));
    need(cr_secret_key_from_seed(CR_ALG_MLDSA44, (const uint8_t[32]){2}, &node.client));
    cr_secret_key_public(node.author, &genesis->validators[0].consensus_key);
    cr_secret_key_public(node.client, &genesis->accounts[0].key);
    genesis->validators_count = genesis->accounts_count = 1;
    genesis->validators[0].stake = 1;
    genesis->protocol = CR_PROTOCOL_2;
    genesis->params.checkpoint_commits = 1000;
    genesis->params.tx_ttl_max = CR_TX_TTL_MAX;
}

static void open_node(void)
{
    const struct cr_hash *id = &node.genesis.id;
    struct cr_executor_config *parts = &node.parts;
    struct cr_ledger_head head;
    bool rebuilt;
    *parts = (struct cr_executor_config){
        .genesis = &node.genesis,
        .bodies = &node.bodies,
        .keycache = cr_keycache_new(4 << 20, 1024),
        .mempool = cr_mempool_new(&(struct cr_mempool_limits){.txs_max = 1}),
        .handover = cr_handover_new(true, give_block),
        .newest_protocol = CR_PROTOCOL_2,
        .wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    need(cr_log_open("log", id, 0, &parts->log, &node.failure));
    need(cr_state_db_open("state", id, &parts->db, &head, &rebuilt, &node.failure));
    CR_ASSERT(cr_bodies_init(&node.bodies, 64, 64 << 20, parts->log));
    node.executor = cr_executor_new(parts, &head, true, &node.failure);
    node.disk = cr_disk_start(parts->log, NULL, parts->wake_fd);
    node.verify = cr_verify_start(&(struct cr_verify_config){
        .workers = 1, .wake_fd = parts->wake_fd, .keycache = parts->keycache, .db = parts->db});
    CR_ASSERT(node.executor && node.disk && node.verify);
    CR_ASSERT(cr_verify_know(node.verify, &node.genesis.validators[0].consensus_key));

    const struct cr_history_options history = {.io = &cr_files_system,
                                               .piece_bytes = CR_PIECE_BYTES,
                                               .memory_bytes = 4 << 20,
                                               .handover = parts->handover};
    const struct cr_index_options index = {
        .io = &cr_files_system, .memory_bytes = 32 << 20, .handover = parts->handover};
    need(cr_history_open("history", &node.genesis, &history, parts->log, &node.history,
                         &node.failure));
    need(cr_index_open("index", id, &index, 0, &node.index, &node.failure));
    node.transcriber = cr_transcriber_new(node.history, parts->db);
    node.builder = cr_index_builder_start(node.index, node.history, parts->log, parts->db);
    CR_ASSERT(node.transcriber && node.builder);
}

/* ---- the peer ---- */

static void add_tx(uint32_t ops, struct cr_writer *payload)
{
    static uint8_t bytes[CR_TX_BYTES_MAX], signature[CR_SIG_BYTES_MAX];
    uint8_t key[32] = {0}, value[VALUE_BYTES] = {0};
    const struct cr_op op = {.type = CR_OP_PUT,
                             .key = key,
                             .key_bytes = sizeof key,
                             .value = value,
                             .value_bytes = sizeof value};
    const struct cr_tx fields = {.account = cr_public_key_account(&node.genesis.accounts[0].key),
                                 .valid_until_commit = 1000};
    struct cr_tx_builder builder;
    struct cr_hash id;
    size_t count;
    cr_tx_begin(&builder, bytes, sizeof bytes, &fields);
    for (uint32_t i = 0; i < ops; i++) {
        (void)snprintf((char *)key, sizeof key, "order/%025llu",
                       (unsigned long long)node.puts_count++);
        cr_tx_add(&builder, &op);
    }
    need(cr_tx_end(&builder, &id));
    need(cr_sign(node.client, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, id.bytes,
                 CR_HASH_BYTES, signature, &count));
    count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, count);
    cr_write_le(payload, count, 4);
    cr_write_bytes(payload, bytes, count);
    node.txs_count++;
}

static struct cr_net_block *make_frame(uint32_t round, uint32_t ops)
{
    static uint8_t bytes[CR_PAYLOAD_BYTES_MAX], head[CR_HEADER_BYTES_MAX + CR_SIG_BYTES_MAX];
    uint8_t context[CR_VERTEX_CONTEXT_BYTES], signature[CR_SIG_BYTES_MAX];
    struct cr_writer payload = cr_writer_of(bytes, sizeof bytes);
    struct cr_header header = {
        .epoch = 1, .round = round, .validators_count = 1, .parent_digests = {{{1}}}};
    size_t count;
    for (; payload.position < PAYLOAD_BYTES; header.payload_count++)
        add_tx(ops, &payload);
    header.payload_bytes = (uint32_t)payload.position;
    header.payload_root = cr_hash_of(bytes, payload.position);
    cr_authors_add(&header.parents, 0);
    const struct cr_hash digest =
        cr_header_digest(head, cr_header_encode(&header, head, sizeof head));
    cr_vertex_context(&node.genesis.id, context);
    need(cr_sign(node.author, context, sizeof context, digest.bytes, CR_HASH_BYTES, signature,
                 &count));
    count = cr_vertex_encode_head(&header, CR_ALG_MLDSA65, signature, count, head, sizeof head);
    struct cr_net_block *frame = cr_net_block_new(1 + count + payload.position);
    CR_ASSERT(frame != NULL);
    frame->bytes[0] = CR_MESSAGE_VERTEX;
    memcpy(mempcpy(frame->bytes + 1, head, count), bytes, payload.position);
    return frame;
}

/* ---- the way of a vertex ---- */

static enum cr_inbox_verdict take_frame(void *handle, const uint8_t *bytes, size_t count)
{
    struct cr_net_block *block = cr_inbox_block_of(&node.inbox, bytes, count);
    CR_ASSERT(block != NULL);
    block->references++;
    *(uint32_t *)handle = cr_body_new_with(&node.bodies, block);
    return CR_INBOX_TAKEN;
}

static uint32_t receive(const struct cr_net_block *frame)
{
    uint32_t handle = CR_BODY_NONE;
    const struct cr_inbox_sink sink = {.context = &handle, .take = take_frame};
    const uint8_t *stream = (const uint8_t *)frame + offsetof(struct cr_net_block, prefix);
    const size_t count = CR_NET_PREFIX_BYTES + frame->bytes_count;
    size_t consumed = 0;
    for (size_t at = 0; at < count; at += PACKET_BYTES)
        need(cr_inbox_put(&node.inbox, stream + at, cr_min(PACKET_BYTES, count - at), 0, &sink,
                          &consumed));
    return handle;
}

static void verify(struct cr_body *body)
{
    struct cr_verify_job *job = cr_verify_new(node.verify);
    job->protocol = CR_PROTOCOL_2;
    need(cr_vertex_decode(cr_block_vertex(body->block), cr_block_vertex_bytes(body->block),
                          &job->vertex));
    cr_body_describe(body, &job->vertex);
    cr_verify_put(node.verify);
    while (!cr_verify_done(node.verify))
        (void)sched_yield();
    CR_ASSERT(job->result == CR_VERIFY_GOOD);
    body->verdicts = calloc(body->payload_count, 1);
    body->ids = calloc(body->payload_count, sizeof body->ids[0]);
    struct cr_verify_clients clients = {.payload = job->vertex.payload,
                                        .payload_bytes = body->payload_bytes,
                                        .payload_count = body->payload_count,
                                        .verdicts = body->verdicts,
                                        .ids = body->ids};
    cr_verify_release(node.verify);
    cr_verify_clients(node.verify, &clients);
    while (!cr_verify_clients_done(node.verify, &clients))
        (void)sched_yield();
    CR_ASSERT(clients.invalid == 0);
}

static struct cr_disk_item await_disk(void)
{
    struct cr_disk_item item;
    cr_disk_kick(node.disk);
    while (!cr_disk_take(node.disk, &item))
        (void)sched_yield();
    return item;
}

static void commit(uint32_t handle, uint64_t index)
{
    const struct cr_body *body = cr_body_get(&node.bodies, handle);
    /* As `own`, it is synced at once, and not by a timer. */
    CR_ASSERT(cr_disk_put(node.disk,
                          &(struct cr_disk_item){.kind = CR_LOG_VERTEX,
                                                 .bytes = cr_block_vertex(body->block),
                                                 .bytes_count = cr_block_vertex_bytes(body->block),
                                                 .own = true}));
    struct cr_disk_item item = await_disk();
    cr_body_logged(&node.bodies, handle, &item.position);
    const struct cr_commit record = {.index = index,
                                     .previous = {{index > 1}},
                                     .epoch = 1,
                                     .timestamp_ms = 1000 + index,
                                     .row = CR_ROW_CLASSIC,
                                     .leader_round = body->ref.round,
                                     .leaders_count = 1,
                                     .leaders = &body->ref,
                                     .vertices_count = 1,
                                     .vertices = &body->ref};
    const struct cr_effect effect = {
        .commit = {.bodies = &handle, .digest = cr_commit_digest(&record), .record = record}};
    CR_ASSERT(cr_executor_put(node.executor, &effect,
                              &(struct cr_commit_record){.scan = item.position}, node.disk));
    cr_body_give(&node.bodies, handle);
    item = await_disk();
    cr_executor_logged(node.executor, item.tag, &item.position);
    bool executed = false;
    need(cr_executor_run(node.executor, &executed, &node.failure));
    CR_ASSERT(executed);
}

static void derive(uint64_t index)
{
    struct cr_index_stats stats = {0};
    while (cr_transcriber_step(node.transcriber, &node.failure) == CR_OK)
        continue;
    for (cr_index_wake(node.index); stats.newest < index; (void)sched_yield())
        cr_index_stats(node.index, &stats);
}

int main(int argc, char **argv)
{
    static const char *const names[COUNTERS] = {"hashed", "copied", "written", "read"};
    struct cr_net_block *frames[COMMITS];
    struct cr_executor_stats stats;
    const uint32_t ops = argc == 3 ? (uint32_t)strtoul(argv[2], NULL, 10) : 0;
    if (ops == 0 || ops > CR_OPS_MAX || chdir(argv[1]) != 0) {
        fputs("usage: passes EMPTY-FOLDER PUTS-IN-A-TRANSACTION\n", stderr);
        return 2;
    }
    cr_verifier_use(cr_verifier_start("scalar"));
    make_genesis();
    open_node();
    for (uint32_t i = 0; i < COMMITS; i++)
        frames[i] = make_frame(i + 1, ops);
    for (uint32_t i = 0; i < COUNTERS; i++)
        counts[i] = 0;
    for (uint32_t i = 0; i < COMMITS; i++) {
        const uint32_t handle = receive(frames[i]);
        verify(cr_body_get(&node.bodies, handle));
        commit(handle, i + 1);
        derive(i + 1);
    }
    need(cr_transcriber_drain(node.transcriber, &node.failure));
    cr_index_builder_stop(node.builder);
    cr_index_close(node.index); /* it writes its rows */
    cr_executor_stats(node.executor, &stats);
    CR_ASSERT(stats.results[CR_RESULT_OK] == node.txs_count);
    for (uint32_t i = 0; i < FILE_CALLS; i++)
        printf("passes.bytes_%s_for_tx_of_%u %llu\n", names[i], ops,
               (unsigned long long)(counts[i] / node.txs_count));
    printf("calls.of_files_for_1000_txs_of_%u %llu\n", ops,
           (unsigned long long)(1000 * counts[FILE_CALLS] / node.txs_count));
    return 0;
}
