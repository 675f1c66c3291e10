/* SPDX-License-Identifier: Apache-2.0 */
/* Arbitrary operations in one signed transaction, on a chain with puppets (contract_samples.h).
 * Its trace must be valid, and rebuild the balance of each contract and each record that it names.
 * Each input gets a new chain, and so an empty cache. */
#include "fuzz.h"

#include <stdlib.h>

#include "contract_samples.h"
#include "ledger/ledger.h"
#include "ledger/state_memory.h"
#include "ledger/testing/puppet.h"
#include "wire/applied.h"

enum { FUEL_MAX = 1000 * 1000 /* of an operation: an endless one must end soon */ };

static struct cr_genesis genesis = {.params = {.checkpoint_commits = 1, .tx_ttl_max = 64},
                                    .validators_count = 1,
                                    .validators = {{.name = "a",
                                                    .address = "host:1",
                                                    .stake = 1,
                                                    .consensus_key = {CR_ALG_MLDSA65, {1}},
                                                    .transport_key = {CR_ALG_MLDSA65, {2}}}},
                                    .accounts_count = SAMPLE_ACCOUNTS};
static struct cr_ledger_host host;
static struct cr_ledger *ledger;
static struct cr_hash ids[SAMPLE_IDS];
static uint64_t balances[SAMPLE_IDS];
static uint32_t contracts_count;

static bool verify(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context, (void)key, (void)tx;
    return true;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return false;
}

/* The last action on a key is what the state has. Contracts write before on_result. */
static void check_write(struct cr_applied rest)
{
    const struct cr_op write = rest.op;
    const struct cr_hash writer = rest.account;
    struct cr_record record;
    char prefix[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(writer.bytes, CR_HASH_BYTES, prefix);
    prefix[(size_t)2 * CR_HASH_BYTES] = '/';
    CR_ASSERT(write.key_bytes > sizeof prefix && memcmp(write.key, prefix, sizeof prefix) == 0);
    while (cr_applied_next(&rest)) {
        if ((rest.op.type == CR_OP_PUT || rest.op.type == CR_OP_DELETE) &&
            rest.op.key_bytes == write.key_bytes &&
            memcmp(rest.op.key, write.key, write.key_bytes) == 0)
            return;
    }
    const bool exists = cr_ledger_find_record(&host.state, write.key, write.key_bytes, &record);
    CR_ASSERT(exists == (write.type == CR_OP_PUT));
    if (!exists) return;
    CR_ASSERT(cr_hash_equal(&record.owner, &writer) && record.value_bytes == write.value_bytes);
    CR_ASSERT(write.value_bytes == 0 || memcmp(record.value, write.value, write.value_bytes) == 0);
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct cr_applied applied;
    (void)context;
    if (!result->authentic) return;
    CR_ASSERT(cr_trace_is_valid(result->trace, result->tx));
    CR_ASSERT(cr_trace_fuel(result->trace) <= result->tx->fuel);
    cr_applied_begin(&applied, result->tx, result->ops, result->trace);
    while (cr_applied_next(&applied)) {
        const struct cr_op *op = &applied.op;
        if (op->type == CR_OP_START && contracts_count < SAMPLE_CONTRACTS)
            ids[SAMPLE_FIRST_CONTRACT + contracts_count++] = op->to;
        for (uint32_t i = 0; op->type == CR_OP_TRANSFER && i < SAMPLE_IDS; i++) {
            if (cr_hash_equal(&ids[i], &applied.account)) balances[i] -= op->amount;
            if (cr_hash_equal(&ids[i], &op->to)) balances[i] += op->amount;
        }
        if (applied.number >= CR_FIRST_ACTION &&
            (op->type == CR_OP_PUT || op->type == CR_OP_DELETE))
            check_write(applied);
    }
}

/* ---- transactions ---- */

static uint8_t payload[4 + CR_TX_BYTES_MAX];

static void begin(struct cr_tx_builder *builder, uint32_t flags)
{
    const struct cr_tx fields = {
        .account = ids[0], .flags = flags, .valid_until_commit = cr_ledger_head(ledger)->index + 1};
    cr_tx_begin(builder, payload + 4, CR_TX_BYTES_MAX, &fields);
}

static void execute(struct cr_tx_builder *builder)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    const uint64_t index = cr_ledger_head(ledger)->index + 1;
    struct cr_hash id;
    if (cr_tx_end(builder, &id) != CR_OK) return;
    const size_t count = cr_tx_sign_with(builder, CR_ALG_MLDSA44, signature, sizeof signature);
    const struct cr_ledger_payload one = {
        .bytes = payload, .bytes_count = 4 + (uint32_t)count, .txs_count = 1};
    cr_store_le(payload, count, 4);
    cr_ledger_execute(ledger, &(struct cr_ledger_commit){.index = index,
                                                         .digest = {{(uint8_t)index}},
                                                         .timestamp_ms = index,
                                                         .payloads_count = 1,
                                                         .payloads = &one});
}

/* ---- the chain ---- */

static void take_chain(struct cr_arena *arena)
{
    const struct cr_state_memory_limits limits = {
        .entries_max = 4096, .expiries_max = 64, .bytes_max = 8 << 20};
    struct cr_state_memory *memory = cr_state_memory_init(arena, &limits);
    host = (struct cr_ledger_host){
        .verify = verify, .verify_vertex = verify_vertex, .on_result = on_result};
    if (memory) host.state = cr_state_memory_keeper(memory);
    host.runner = cr_runner_init(arena);
    ledger = cr_ledger_init(arena, &genesis, &host);
}

static uint32_t protocol_of(uint8_t first_byte)
{
    const uint32_t choice = first_byte / 2u % (CR_PROTOCOL_NEWEST - CR_PROTOCOL_2);
    return choice == 0 ? CR_PROTOCOL_NEWEST : CR_PROTOCOL_2 + choice;
}

static void start_chain(uint32_t protocol)
{
    static void *memory;
    struct cr_arena arena;
    genesis.protocol = protocol;
    for (uint8_t i = 0; i < (uint8_t)SAMPLE_ACCOUNTS; i++) {
        genesis.accounts[i] = (struct cr_genesis_account){{CR_ALG_MLDSA44, {i}}, 1000000};
        ids[i] = cr_public_key_account(&genesis.accounts[i].key);
    }
    cr_arena_init_measure(&arena);
    take_chain(&arena);
    if (memory == NULL) memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    take_chain(&arena);
    cr_ledger_start_genesis(ledger);
    memset(balances, 0, sizeof balances);
    contracts_count = 0;
}

static void deploy_puppets(void)
{
    struct cr_tx_builder builder;
    begin(&builder, 0);
    for (int32_t i = 0; i < SAMPLE_CODES; i++) {
        const struct puppet_module module = puppet_module_of(genesis.protocol, i);
        ids[SAMPLE_FIRST_CODE + i] = cr_hash_of(module.bytes, module.count);
        cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_CODE,
                                            .value = module.bytes,
                                            .value_bytes = module.count});
    }
    for (uint32_t i = 1; i <= SAMPLE_CONTRACTS; i++) {
        cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_DEPLOY,
                                            .other = ids[SAMPLE_FIRST_CODE],
                                            .owner = ids[0],
                                            .numbers = {i == SAMPLE_CONTRACTS},
                                            .fuel = FUEL_MAX});
    }
    execute(&builder);
    CR_ASSERT(contracts_count == SAMPLE_CONTRACTS);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t input[32 * 1024];
    static struct cr_op op;
    struct cr_tx_builder builder;
    struct cr_account account;
    if (bytes_count == 0 || bytes_count > sizeof input) return 0;
    start_chain(protocol_of(bytes[0]));
    deploy_puppets();
    memcpy(input, bytes, bytes_count);
    trial_replace_marks(ids, SAMPLE_IDS, input + 1, bytes_count - 1);
    begin(&builder, input[0] & CR_TX_INDEPENDENT);
    for (struct cr_reader in = cr_reader_of(input + 1, bytes_count - 1);
         cr_op_read(&in, &op) == CR_OK && !in.bad;) {
        op.fuel = cr_min(op.fuel, FUEL_MAX);
        cr_tx_add(&builder, &op);
    }
    execute(&builder);
    for (uint32_t i = SAMPLE_FIRST_CONTRACT; i < SAMPLE_IDS; i++)
        CR_ASSERT(cr_ledger_find_account(&host.state, &ids[i], &account) &&
                  account.balance == balances[i]);
    cr_ledger_check(ledger);
    return 0;
}
