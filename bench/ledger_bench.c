/* SPDX-License-Identifier: Apache-2.0 */
/* How many operations per second does the executor carry out, over a keeper in memory and with
 * signatures already checked, and how long does a state root take when every bucket has changed?
 * And how much of its speed does protocol 2 keep with a quota and a prefix in use?
 * Prints the median of RUNS runs and the spread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"
#include "ledger/epochs/signal.h"
#include "ledger/ledger.h"
#include "ledger/root.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"
#include "ledger/state_memory.h"
#include "os/clock.h"

enum {
    RUNS = 25,
    COMMITS = 64,
    COMMIT_TXS = 16,
    TX_OPS = 64,
    OPS = COMMITS * COMMIT_TXS * TX_OPS,
    VALUE_BYTES = 128,
    ACCOUNTS = 64,
    COMMIT_BYTES = COMMIT_TXS * 32 * 1024,
};

enum workload {
    CREATE, /* each put is of a new record */
    UPDATE, /* the records of CREATE again */
    TRANSFER,
    WORKLOADS,
    PREFIXED, /* like CREATE, with keys that begin with "bank/" */
};

static struct bench {
    struct cr_genesis genesis;
    struct cr_ledger_host host;
    struct cr_ledger *ledger;
    struct cr_state_memory *memory;
    uint8_t verdicts[COMMIT_TXS];
    uint32_t failed;
    uint32_t tx_ops;
    uint8_t payloads[COMMITS][COMMIT_BYTES];
    uint32_t payload_bytes[COMMITS];
} bench;

static double now_s(void)
{
    return (double)cr_now_ns() / 1e9;
}

static int by_value(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static void print(const char *name, const char *unit, double values[RUNS])
{
    qsort(values, RUNS, sizeof values[0], by_value);
    printf(
        "{\"bench\": \"%s\", \"unit\": \"%s\", \"median\": %.4g, \"min\": %.4g, \"max\": %.4g}\n",
        name, unit, values[RUNS / 2], values[0], values[RUNS - 1]);
}

static bool never_asked(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context, (void)key, (void)tx;
    return false;
}

static bool no_evidence(void *context, const struct cr_public_key *key,
                        const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return false;
}

static bool always_proven(void *context, const struct cr_public_key *key, const char *fips_context,
                          const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes)
{
    (void)context, (void)key, (void)fips_context, (void)digest, (void)signature, (void)bytes;
    return true;
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct bench *own = context;
    if (result->result != CR_RESULT_OK) own->failed++;
}

static void take(struct cr_arena *arena)
{
    const struct cr_state_memory_limits limits = {
        .entries_max = OPS + 8192, .expiries_max = 8192, .bytes_max = (size_t)(OPS + 8192) * 512};
    bench.memory = cr_state_memory_init(arena, &limits);
    if (bench.memory) bench.host.state = cr_state_memory_keeper(bench.memory);
    bench.ledger = cr_ledger_init(arena, &bench.genesis, &bench.host);
}

static void open_ledger(void)
{
    bench.genesis.params.checkpoint_commits = 1u << 30; /* measured apart */
    bench.genesis.params.tx_ttl_max = CR_TX_TTL_MAX;
    bench.genesis.accounts_count = ACCOUNTS;
    for (uint32_t i = 0; i < ACCOUNTS; i++) {
        bench.genesis.accounts[i].key.alg = CR_ALG_MLDSA44;
        bench.genesis.accounts[i].key.bytes[0] = (uint8_t)i;
        bench.genesis.accounts[i].balance = CR_BALANCE_MAX / 128;
    }
    memset(bench.verdicts, CR_SIG_VALID, sizeof bench.verdicts);
    bench.host.context = &bench;
    bench.host.verify = never_asked;
    bench.host.verify_vertex = no_evidence;
    bench.host.on_result = on_result;
    bench.host.verify_digest = always_proven;
    bench.tx_ops = TX_OPS;

    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    take(&arena);
    const size_t bytes = arena.bytes_used;
    void *raw = aligned_alloc(64, bytes);
    if (!raw) abort();
    cr_arena_init(&arena, raw, bytes);
    take(&arena);
}

static void add_op(struct cr_tx_builder *builder, enum workload workload, uint64_t number)
{
    static uint8_t value[VALUE_BYTES];
    uint8_t key[16] = {0};
    struct cr_op op = {.type = CR_OP_PUT,
                       .key = key,
                       .key_bytes = sizeof key,
                       .value = value,
                       .value_bytes = sizeof value};
    cr_store_le(key, number, 8);
    cr_store_le(value, number + (uint64_t)workload, 8);
    if (workload == PREFIXED) {
        memcpy(key, (const uint8_t[]){'b', 'a', 'n', 'k', '/'}, 5);
        cr_store_le(key + 5, number + (cr_ledger_head(bench.ledger)->index << 32), 8);
    }
    if (workload == TRANSFER) {
        op.type = CR_OP_TRANSFER;
        op.to = cr_public_key_account(&bench.genesis.accounts[number % ACCOUNTS].key);
        op.amount = 1;
    }
    cr_tx_add(builder, &op);
}

static void fill_payload(enum workload workload, uint64_t first_commit, uint32_t commit)
{
    static const uint8_t signature[CR_SIG_BYTES_MAX];
    uint8_t *bytes = bench.payloads[commit];
    size_t at = 0;
    for (uint32_t i = 0; i < COMMIT_TXS; i++) {
        const uint64_t number = (uint64_t)commit * COMMIT_TXS + i;
        struct cr_tx fields = {.account =
                                   cr_public_key_account(&bench.genesis.accounts[i % ACCOUNTS].key),
                               .valid_until_commit = first_commit + COMMITS};
        struct cr_tx_builder builder;
        struct cr_hash id;
        cr_store_le(fields.client_id, number, 8);
        cr_tx_begin(&builder, bytes + at + 4, COMMIT_BYTES - at - 4, &fields);
        for (uint32_t op = 0; op < bench.tx_ops; op++)
            add_op(&builder, workload, number * TX_OPS + op);
        if (cr_tx_end(&builder, &id) != CR_OK) abort();
        const size_t count =
            cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, CR_MLDSA44_SIG_BYTES);
        if (count == 0) abort();
        cr_store_le(bytes + at, count, 4);
        at += 4 + count;
    }
    bench.payload_bytes[commit] = (uint32_t)at;
}

static double run(enum workload workload)
{
    const uint64_t first = cr_ledger_head(bench.ledger)->index + 1;
    for (uint32_t commit = 0; commit < COMMITS; commit++)
        fill_payload(workload, first, commit);

    const double start = now_s();
    for (uint32_t i = 0; i < COMMITS; i++) {
        const struct cr_ledger_payload payload = {.bytes = bench.payloads[i],
                                                  .bytes_count = bench.payload_bytes[i],
                                                  .txs_count = COMMIT_TXS,
                                                  .verdicts = bench.verdicts};
        const struct cr_ledger_commit commit = {
            .index = first + i, .payloads_count = 1, .payloads = &payload};
        cr_ledger_execute(bench.ledger, &commit);
    }
    return COMMITS * COMMIT_TXS * bench.tx_ops / (now_s() - start);
}

/* How long it takes to tell who of 100 validators signals a protocol. Nobody does: then both ids of
 * each have to be looked up. */
static double count_signals(void)
{
    enum { MEMBERS = 100 };
    static struct cr_entry_committee members = {.epoch = CR_GENESIS_EPOCH};
    members.count = bench.genesis.validators_count = MEMBERS;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        members.stake[i] = 1;
        cr_store_le(bench.genesis.validators[i].consensus_key.bytes, i, 4);
    }
    const double start = now_s();
    bench.failed += cr_signals_find(&bench.genesis, &bench.host.state, &members,
                                    cr_ledger_head(bench.ledger)->index, 2)
                        .stake > 0;
    const double took_s = now_s() - start;
    bench.genesis.validators_count = 0;
    return took_s * 1e3;
}

/* How long the closing commit takes with 100 validators and the economy on. All earn rewards and
 * unbond, more than can go in one epoch. */
static void end_epochs(double took_ms[RUNS])
{
    enum { MEMBERS = 100, ROUNDS = 1000 };
    static struct cr_epoch_counts counts = {.rounds = ROUNDS, .windows = 1};
    struct cr_genesis *genesis = &bench.genesis;
    genesis->protocol = CR_PROTOCOL_2;
    genesis->validators_count = MEMBERS;
    genesis->settings[0] = (struct cr_genesis_setting){cr_setting_named("economy")->id, 1};
    genesis->settings[1] = (struct cr_genesis_setting){cr_setting_named("emission")->id, 1 << 30};
    genesis->settings_count = 2;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        genesis->validators[i].stake = (UINT64_C(1) << 50) + i;
        counts.score_sums[i] = CR_REPUTATION_ONE - i;
        counts.seen[i] = counts.last_seen[i] = ROUNDS;
    }
    cr_state_memory_clear(bench.memory);
    cr_ledger_start_genesis(bench.ledger);
    for (uint32_t i = 0; i < RUNS; i++) {
        for (uint32_t seat = 0; seat < MEMBERS; seat++) {
            struct cr_stake stake = cr_stake_get(genesis, &bench.host.state, i + 1, seat);
            stake.leaving = stake.bonded / 2;
            cr_stake_put(&bench.host.state, seat, &stake);
        }
        const struct cr_ledger_commit commit = {.index = i + 1,
                                                .timestamp_ms = (i + 1) * CR_DAY_MS,
                                                .closing = true,
                                                .counts = &counts};
        const double start = now_s();
        cr_ledger_execute(bench.ledger, &commit);
        took_ms[i] = (now_s() - start) * 1e3;
    }
    cr_ledger_check(bench.ledger);
    bench.failed += cr_economy_get(genesis, &bench.host.state).rewards[CR_REWARD_BONUS] == 0;
}

/* Account 0 enrols the other senders. */
static void enrol_senders(void)
{
    static const uint8_t signature[CR_SIG_BYTES_MAX];
    const struct cr_tx fields = {.account = bench.genesis.organisations[0].account,
                                 .valid_until_commit = 1};
    uint8_t *bytes = bench.payloads[0], key[1 + CR_MLDSA44_KEY_BYTES] = {CR_ALG_MLDSA44};
    const struct cr_op op = {.type = CR_OP_ENROL,
                             .value = key,
                             .value_bytes = sizeof key,
                             .proof = signature,
                             .proof_bytes = 1};
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes + 4, COMMIT_BYTES - 4, &fields);
    for (key[1] = 1; key[1] < COMMIT_TXS; key[1]++)
        cr_tx_add(&builder, &op);
    if (cr_tx_end(&builder, &id) != CR_OK) abort();
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, CR_MLDSA44_SIG_BYTES);
    cr_store_le(bytes, count, 4);
    const struct cr_ledger_payload payload = {.bytes = bytes,
                                              .bytes_count = 4 + (uint32_t)count,
                                              .txs_count = 1,
                                              .verdicts = bench.verdicts};
    const struct cr_ledger_commit commit = {.index = 1, .payloads_count = 1, .payloads = &payload};
    cr_ledger_execute(bench.ledger, &commit);
}

/* Puts per second in protocol 2. `in_use`: the senders share a quota and a prefix. */
static double run_protocol_2(bool in_use, uint32_t tx_ops)
{
    struct cr_genesis *genesis = &bench.genesis;
    const struct cr_hash bank = cr_public_key_account(&genesis->accounts[0].key);
    const uint32_t runs = tx_ops == 1 ? 16 : 1;
    double seconds_per_put = 0;
    genesis->protocol = bench.host.newest_protocol = CR_PROTOCOL_2;
    genesis->validators_count = 1;
    genesis->validators[0].stake = 1;
    genesis->accounts_count = in_use ? 1 : COMMIT_TXS;
    genesis->organisations_count = genesis->prefixes_count = in_use;
    genesis->organisations[0] =
        (struct cr_genesis_organisation){bank, {INT64_MAX, INT64_MAX, ACCOUNTS}};
    genesis->prefixes[0] = (struct cr_genesis_prefix){"bank/", bank};
    bench.tx_ops = tx_ops;
    cr_state_memory_clear(bench.memory);
    cr_ledger_start_genesis(bench.ledger);
    if (in_use) enrol_senders();
    for (uint32_t i = 0; i < runs; i++)
        seconds_per_put += 1 / run(PREFIXED) / runs;
    return 1 / seconds_per_put;
}

/* The two take turns, so that a slow moment of the machine hits both. */
static void compare_quotas(const char *name, uint32_t tx_ops)
{
    double plain[RUNS], in_use[RUNS], percent[RUNS];
    char line[64];
    for (uint32_t i = 0; i < RUNS; i++) {
        plain[i] = run_protocol_2(false, tx_ops);
        in_use[i] = run_protocol_2(true, tx_ops);
        percent[i] = 100 * in_use[i] / plain[i];
    }
    (void)snprintf(line, sizeof line, "%s_without_quota", name);
    print(line, "put/s", plain);
    (void)snprintf(line, sizeof line, "%s_with_quota_and_prefix", name);
    print(line, "put/s", in_use);
    (void)snprintf(line, sizeof line, "%s_kept", name);
    print(line, "%", percent);
}

int main(void)
{
    static struct cr_root root;
    const struct cr_bucket_set none = {0};
    static double rates[WORKLOADS][RUNS], root_ms[RUNS], small_root_ms[RUNS];
    static double signals_ms[RUNS], epoch_end_ms[RUNS];
    open_ledger();
    for (uint32_t i = 0; i < RUNS; i++) {
        cr_state_memory_clear(bench.memory);
        cr_ledger_start_genesis(bench.ledger);
        for (uint32_t workload = 0; workload < WORKLOADS; workload++)
            rates[workload][i] = run((enum workload)workload);
        double start = now_s();
        root.complete = false;
        cr_root_update(&root, &bench.host.state, &none);
        cr_root_cache(&root, &bench.host.state, &none);
        root_ms[i] = (now_s() - start) * 1e3;
        start = now_s();
        cr_root_update(&root, &bench.host.state, &none);
        small_root_ms[i] = (now_s() - start) * 1e3;
        signals_ms[i] = count_signals();
    }
    end_epochs(epoch_end_ms);
    compare_quotas("ledger_2_batched", TX_OPS);
    compare_quotas("ledger_2_single", 1);
    if (bench.failed > 0) {
        fprintf(stderr, "ledger_bench: %u transactions failed\n", bench.failed);
        return EXIT_FAILURE;
    }
    print("ledger_create", "put/s", rates[CREATE]);
    print("ledger_update", "put/s", rates[UPDATE]);
    print("ledger_transfer", "transfer/s", rates[TRANSFER]);
    print("ledger_root_all_of_66k_entries", "ms", root_ms);
    print("ledger_root_unchanged", "ms", small_root_ms);
    print("ledger_signals_of_100_validators", "ms", signals_ms);
    print("ledger_epoch_end_of_100_validators", "ms", epoch_end_ms);
    return EXIT_SUCCESS;
}
