/* SPDX-License-Identifier: Apache-2.0 */
/* The fixed work whose costs tools/costs compares with bench/costs.txt. Keys and seeds are fixed.
 *
 *   costs          prints "NAME VALUE" for bytes and simulated time.
 *   costs FOLDER   runs the hot paths, with a state in this new folder, for callgrind. That counts
 *                  only inside cr_costs_count, cr_core_step and a worker's run_vertices, and writes
 *                  a file at each cr_costs_report, which prints "NAME UNITS". */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "crypto/hash.h"
#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "testing.h"
#include "verify/verify.h"

enum {
    TXS = 32, /* of a vertex, and of a commit */
    BATCH_OPS = 64,
    VALUE_BYTES = 128,
    VALIDATIONS = 8,
    ROUNDS_MAX = 4096,
    NODES_MAX = 10,
};

static struct {
    struct cr_genesis genesis;
    struct cr_secret_key *author, *client;
    uint64_t txs_made, next_key;
    uint8_t payload[CR_PAYLOAD_BYTES_MAX], vertex[CR_VERTEX_BYTES_MAX];
    size_t payload_bytes, vertex_bytes;
    struct cr_tx txs[TXS]; /* in the payload */
    struct cr_keycache *keycache;
    struct cr_verify *verify;
    struct cr_state_db *db;
    struct cr_ledger *ledger;
} bench;

static void need(enum cr_err err)
{
    CR_ASSERT(err == CR_OK);
}

/* ---- what callgrind looks for ---- */

__attribute__((noinline)) void cr_costs_count(void (*work)(void));
__attribute__((noinline)) void cr_costs_report(const char *name, uint64_t units);

void cr_costs_count(void (*work)(void))
{
    work();
    __asm__ volatile("" ::: "memory"); /* no tail call */
}

void cr_costs_report(const char *name, uint64_t units)
{
    printf("%s %llu\n", name, (unsigned long long)units);
}

/* ---- transactions and vertices ---- */

static size_t make_tx(uint32_t ops, bool is_signed, uint8_t *out)
{
    uint8_t key[16] = {0}, value[VALUE_BYTES] = {0}, signature[CR_SIG_BYTES_MAX] = {0};
    size_t signature_bytes = CR_MLDSA44_SIG_BYTES;
    struct cr_tx_builder builder;
    struct cr_hash id;
    struct cr_tx fields = {.account = cr_public_key_account(&bench.genesis.accounts[0].key),
                           .valid_until_commit = 1000};
    const struct cr_op op = {.type = CR_OP_PUT,
                             .key = key,
                             .key_bytes = sizeof key,
                             .value = value,
                             .value_bytes = sizeof value};
    cr_store_le(fields.client_id, ++bench.txs_made, 8);
    cr_store_le(value, bench.txs_made, 8);
    cr_tx_begin(&builder, out, CR_TX_BYTES_MAX, &fields);
    for (uint32_t i = 0; i < ops; i++) {
        cr_store_le(key, bench.next_key++, 8);
        cr_tx_add(&builder, &op);
    }
    need(cr_tx_end(&builder, &id));
    if (is_signed)
        need(cr_sign(bench.client, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, id.bytes,
                     CR_HASH_BYTES, signature, &signature_bytes));
    return cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, signature_bytes);
}

static void make_payload(uint32_t txs, uint32_t ops, bool is_signed)
{
    bench.payload_bytes = 0;
    for (uint32_t i = 0; i < txs; i++) {
        uint8_t *at = bench.payload + bench.payload_bytes;
        const size_t bytes = make_tx(ops, is_signed, at + 4);
        need(cr_tx_decode(at + 4, bytes, &bench.txs[i]));
        cr_store_le(at, bytes, 4);
        bench.payload_bytes += 4 + bytes;
    }
}

static size_t make_vertex(uint32_t validators, uint32_t txs)
{
    uint8_t context[CR_VERTEX_CONTEXT_BYTES], signature[CR_SIG_BYTES_MAX];
    size_t signature_bytes;
    make_payload(txs, BATCH_OPS, false);
    struct cr_header header = {.epoch = 1,
                               .round = 1,
                               .validators_count = validators,
                               .payload_bytes = (uint32_t)bench.payload_bytes,
                               .payload_count = txs,
                               .payload_root = cr_hash_of(bench.payload, bench.payload_bytes)};
    for (uint32_t i = 0; i < validators; i++) {
        cr_authors_add(&header.parents, i);
        header.parent_digests[i] = cr_hash_of(&i, sizeof i);
    }
    const size_t header_bytes = cr_header_encode(&header, bench.vertex, sizeof bench.vertex);
    const struct cr_hash digest = cr_header_digest(bench.vertex, header_bytes);
    cr_vertex_context(&bench.genesis.id, context);
    need(cr_sign(bench.author, context, sizeof context, digest.bytes, CR_HASH_BYTES, signature,
                 &signature_bytes));
    const size_t head = cr_vertex_encode_head(&header, CR_ALG_MLDSA65, signature, signature_bytes,
                                              bench.vertex, sizeof bench.vertex);
    memcpy(bench.vertex + head, bench.payload, bench.payload_bytes);
    return head + bench.payload_bytes;
}

/* Signing is hedged, and the work of verifying depends a little on the signature. So the linker
 * puts this in place of the signer's randomness (option --wrap). */
/* NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_RAND_priv_bytes_ex(void *library, uint8_t *out, size_t count, unsigned strength);
int __wrap_RAND_priv_bytes_ex(void *library, uint8_t *out, size_t count, unsigned strength)
{
    (void)library, (void)strength;
    memset(out, 0, count);
    return 1;
}
/* NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming) */

/* ---- validating ---- */

static void verify_clients(void)
{
    enum cr_sig_verdict verdicts[TXS];
    cr_keycache_verify(bench.keycache, NULL, bench.txs, TXS, verdicts);
    for (uint32_t i = 0; i < TXS; i++)
        CR_ASSERT(verdicts[i] == CR_SIG_VALID);
}

static void count_signatures(void)
{
    bench.keycache = cr_keycache_new(4 << 20, 1024);
    CR_ASSERT(bench.keycache != NULL);
    make_payload(1, 1, true); /* the first transaction prepares the key */
    CR_ASSERT(cr_keycache_verify_with(bench.keycache, &bench.genesis.accounts[0].key, bench.txs));
    make_payload(TXS, 1, true);
    cr_costs_count(verify_clients);
    cr_costs_report("verify_client_signature", TXS);
    cr_keycache_free(bench.keycache);
}

static void submit_vertex(void)
{
    struct cr_verify_job *job = cr_verify_new(bench.verify);
    job->protocol = CR_PROTOCOL_2;
    need(cr_vertex_decode(bench.vertex, bench.vertex_bytes, &job->vertex));
    cr_verify_put(bench.verify);
}

/* One vertex at a time, because the size of a batch depends on the clock. */
static void count_validation(const char *name, uint32_t txs)
{
    const struct cr_verify_config config = {.workers = 1, .wake_fd = eventfd(0, EFD_CLOEXEC)};
    bench.verify = cr_verify_start(&config);
    CR_ASSERT(bench.verify != NULL);
    CR_ASSERT(cr_verify_know(bench.verify, &bench.genesis.validators[0].consensus_key));
    bench.vertex_bytes = make_vertex(4, txs);
    for (uint32_t i = 0; i < VALIDATIONS; i++) {
        const struct cr_verify_job *job;
        eventfd_t ignored;
        cr_costs_count(submit_vertex);
        while ((job = cr_verify_done(bench.verify)) == NULL)
            CR_ASSERT(eventfd_read(config.wake_fd, &ignored) == 0);
        CR_ASSERT(job->result == CR_VERIFY_GOOD);
        cr_verify_release(bench.verify);
    }
    cr_verify_stop(bench.verify);
    close(config.wake_fd);
    cr_costs_report(name, VALIDATIONS);
}

/* ---- executing, on the state of a node: tree, entries and rows ---- */

static bool refuse_tx(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context, (void)key, (void)tx;
    return false;
}

static bool refuse_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return false;
}

static void store_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    CR_ASSERT(result->result == CR_RESULT_OK);
    cr_state_db_put_tx(bench.db, result);
}

static void execute_commit(void)
{
    struct cr_store_failure failure;
    uint8_t verdicts[TXS];
    memset(verdicts, CR_SIG_VALID, sizeof verdicts);
    const struct cr_ledger_payload payload = {.bytes = bench.payload,
                                              .bytes_count = (uint32_t)bench.payload_bytes,
                                              .txs_count = TXS,
                                              .verdicts = verdicts};
    const struct cr_ledger_commit commit = {.index = cr_ledger_head(bench.ledger)->index + 1,
                                            .payloads_count = 1,
                                            .payloads = &payload};
    need(cr_state_db_begin(bench.db, &failure));
    cr_ledger_execute(bench.ledger, &commit);
    cr_state_db_mark_commit(bench.db, cr_ledger_head(bench.ledger));
    need(cr_state_db_end(bench.db, cr_ledger_head(bench.ledger), &failure));
}

static void count_puts(const char *name, uint32_t ops)
{
    enum { COMMITS = 4 };
    for (uint32_t i = 0; i < COMMITS; i++) {
        make_payload(TXS, ops, false);
        cr_costs_count(execute_commit);
    }
    cr_costs_report(name, (uint64_t)COMMITS * TXS * ops);
}

static void count_execution(const char *folder)
{
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_arena arena;
    bool rebuilt;
    need(cr_state_db_open(folder, &bench.genesis.id, &bench.db, &head, &rebuilt, &failure));
    const struct cr_ledger_host host = {.state = *cr_state_db_writer(bench.db),
                                        .verify = refuse_tx,
                                        .verify_vertex = refuse_vertex,
                                        .on_result = store_result,
                                        .newest_protocol = CR_PROTOCOL_2};
    cr_arena_init_measure(&arena);
    (void)cr_ledger_init(&arena, &bench.genesis, &host);
    void *memory = aligned_alloc(64, arena.bytes_used);
    CR_ASSERT(memory != NULL);
    cr_arena_init(&arena, memory, arena.bytes_used);
    bench.ledger = cr_ledger_init(&arena, &bench.genesis, &host);
    need(cr_state_db_begin(bench.db, &failure));
    cr_ledger_start_genesis(bench.ledger);
    need(cr_state_db_end(bench.db, cr_ledger_head(bench.ledger), &failure));
    bench.next_key = 0;
    count_puts("execute_new_put_of_64", BATCH_OPS);
    bench.next_key = 0;
    count_puts("execute_known_put_of_64", BATCH_OPS);
    count_puts("execute_new_put_of_1", 1);
    cr_state_db_close(bench.db);
    free(memory);
}

/* ---- simulated clusters without faults ---- */

static struct seen {
    uint64_t proposed_us[NODES_MAX][ROUNDS_MAX];
    uint64_t vertices, waited_us; /* from proposal to commit, at all nodes */
} seen;

static void note_proposal(const struct cr_sim_node *node, const struct cr_header *header)
{
    CR_ASSERT(header->round < ROUNDS_MAX);
    seen.proposed_us[node->self][header->round] = node->sim->now_us;
}

static void note_commit(const struct cr_sim_node *node, const struct cr_effect *effect)
{
    for (uint32_t i = 0; i < effect->commit.record.vertices_count; i++) {
        const struct cr_ref *vertex = &effect->commit.record.vertices[i];
        seen.waited_us += node->sim->now_us - seen.proposed_us[vertex->author][vertex->round];
        seen.vertices++;
    }
}

static struct cr_sim *simulate(uint32_t nodes, const struct cr_testing_network *network,
                               uint64_t ms)
{
    static const struct cr_sim_hooks hooks = {.on_propose = note_proposal,
                                              .on_commit = note_commit};
    struct cr_sim *sim = cr_testing_begin(nodes, 1, network, &hooks);
    seen.vertices = seen.waited_us = 0;
    cr_testing_start_all(sim);
    cr_cluster_run_until(sim, 1000 * ms);
    CR_ASSERT(seen.vertices > 0);
    return sim;
}

/* The simulator logs the digest of a vertex where a node logs its bytes. */
static uint64_t logged_bytes(const struct cr_sim_disk *disk)
{
    struct cr_log_stats log;
    cr_log_stats(disk->log, &log);
    for (uint32_t i = 0; i < disk->written; i++) {
        if (disk->records[i].kind == CR_RECORD_VERTEX)
            log.bytes += disk->records[i].body->vertex_bytes - CR_HASH_BYTES;
    }
    return log.bytes;
}

/* Until the first node has its result. */
static uint64_t time_transaction(struct cr_sim *sim)
{
    enum { STEP_US = 10, US_MAX = 10 * 1000 * 1000 };
    const uint64_t from_us = sim->now_us, before = sim->clients.final_count;
    cr_testing_submit(sim, 1);
    while (sim->clients.final_count == before) {
        CR_ASSERT(sim->now_us - from_us < US_MAX);
        cr_cluster_run_until(sim, sim->now_us + STEP_US);
    }
    return sim->now_us - from_us;
}

/* A transaction that wakes an idle cluster, and one right after it, which meets the round delay. */
static void print_finality(const char *name, uint32_t nodes, struct cr_testing_network network)
{
    enum { PAIRS = 50, PAUSE_US = 1500 * 1000 };
    uint64_t lone_us = 0, next_us = 0;
    network.idle_delay_us = network.wide ? 500 * 1000 : 400 * 1000; /* as in a genesis */
    struct cr_sim *sim = simulate(nodes, &network, 5000);
    for (uint32_t i = 0; i < PAIRS; i++) {
        cr_cluster_run_until(sim, sim->now_us + PAUSE_US);
        lone_us += time_transaction(sim);
        next_us += time_transaction(sim);
    }
    printf("microseconds.lone_transaction_%s %.0f\n", name, (double)lone_us / PAIRS);
    printf("microseconds.next_transaction_%s %.0f\n", name, (double)next_us / PAIRS);
    cr_testing_end(sim);
}

/* Rounds at full rate, without transactions. */
static void print_cluster(const char *name, uint32_t nodes,
                          const struct cr_testing_network *network, uint64_t ms)
{
    struct cr_sim *sim = simulate(nodes, network, ms);
    const double commits = (double)sim->nodes[0].commit_index;
    printf("bytes.sent_per_commit_%s %.0f\n", name,
           (double)sim->network.bytes_total / nodes / commits);
    printf("bytes.logged_per_commit_%s %.0f\n", name,
           (double)logged_bytes(&sim->nodes[0].disk) / commits);
    printf("microseconds.proposal_to_commit_%s %.0f\n", name,
           (double)seen.waited_us / (double)seen.vertices);
    cr_testing_end(sim);
}

static void make_genesis(void)
{
    struct cr_genesis *genesis = &bench.genesis;
    need(cr_secret_key_from_seed(CR_ALG_MLDSA65, (const uint8_t[32]){1}, &bench.author));
    need(cr_secret_key_from_seed(CR_ALG_MLDSA44, (const uint8_t[32]){2}, &bench.client));
    cr_secret_key_public(bench.author, &genesis->validators[0].consensus_key);
    cr_secret_key_public(bench.client, &genesis->accounts[0].key);
    genesis->validators_count = genesis->accounts_count = 1;
    genesis->validators[0].stake = 1;
    genesis->protocol = CR_PROTOCOL_2;
    genesis->params.checkpoint_commits = 1000;
    genesis->params.tx_ttl_max = CR_TX_TTL_MAX;
}

int main(int argc, char **argv)
{
    cr_verifier_use(cr_verifier_start(argc > 1 ? "avx2" : "scalar"));
    make_genesis();
    if (argc > 1) {
        count_signatures();
        count_validation("validate_empty_vertex", 0);
        count_validation("validate_vertex_of_2048_puts", TXS);
        count_execution(argv[1]);
        cr_testing_end(simulate(7, &cr_testing_lan, 400)); /* until the horizon moves */
        cr_costs_report("core_steps_per_vertex_n7", seen.vertices);
    } else {
        printf("size.transaction_of_1_put %zu\n", make_tx(1, false, bench.payload));
        printf("size.transaction_of_64_puts %zu\n", make_tx(BATCH_OPS, false, bench.payload));
        printf("size.empty_vertex_n4 %zu\n", make_vertex(4, 0));
        printf("size.empty_vertex_n100 %zu\n", make_vertex(100, 0));
        print_cluster("lan_n4", 4, &cr_testing_lan, 4000);
        print_cluster("wan_n10", 10, &cr_testing_wan, 60000);
        print_finality("lan_n4", 4, cr_testing_lan);
        print_finality("wan_n10", 10, cr_testing_wan);
    }
    cr_secret_key_free(bench.author);
    cr_secret_key_free(bench.client);
    return 0;
}
