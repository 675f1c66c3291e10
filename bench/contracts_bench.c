/* SPDX-License-Identifier: Apache-2.0 */
/* contracts_bench FOLDER MODULES: how much time does a unit of fuel buy, in the examples, in each
 * host function, and for storing and loading code? MODULES is what `make -C contracts` has built.
 *
 * A figure is of one transaction in a commit of its own, on the state of a node in FOLDER: it
 * includes the state tree and the rows, and no signature. It is the least processor time of TRIALS,
 * in which all cases take turns. The fuel for loading a module counts only where it is loaded.
 *
 * Figures of the kind `cold` are real time instead. The state then has a million more
 * entries, no page is loaded, and its files have left the page cache. */
#include <stdio.h>

#include "crypto/hash.h"
#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "ledger/ahead.h"
#include "ledger/contracts/budgets.h"
#include "ledger/contracts/calls.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/groups.h"
#include "os/clock.h"
#include "store/state/state_fetcher.h"
#include "wasm/patterns.h"

enum {
    TRIALS = 9,
    ACTIONS = CR_ACTIONS_MAX - 2, /* besides the START and its payment */
    ACCOUNTS = 200,
    SMALL_RECORDS = 50000,
    LARGE_RECORDS = TRIALS * ACTIONS,
    LARGE = CR_CALL_BYTES_MAX,
    MESSAGE = 400 * 1000,
    COLD_TRIALS = 3,
    COLD_READS = 1000,
    COLD_FILLERS = 1000 * 1000,
    FIGURES_MAX = 128,
};

struct cost {
    double ns, fuel;
};

struct contract {
    struct cr_hash id;
    size_t code_bytes;
};

static struct {
    struct cr_genesis genesis;
    struct cr_state_db *db;
    struct cr_ledger_host host;
    struct cr_ledger *ledger;
    struct cr_arena runner_arena; /* as it was before the runner took its memory */
    struct cr_tx_builder builder;
    uint8_t payload[4 + CR_TX_BYTES_MAX];
    enum cr_result expected; /* of each operation */
    uint64_t fuel;           /* that the last transaction has spent */
    struct cr_hash started;  /* the contract that it has run first */
    struct contract escrow, token, looper, callees[ACCOUNTS];
    struct {
        char name[64];
        struct cost best;
    } figures[FIGURES_MAX];
} bench;

static struct wasm_builder builder;

static void need(enum cr_err err)
{
    CR_ASSERT(err == CR_OK);
}

static struct cr_hash account(uint32_t number)
{
    return cr_public_key_account(&bench.genesis.accounts[number].key);
}

/* Keeps the best trial. */
static void note(const char *kind, const char *name, struct cost cost)
{
    char whole[sizeof bench.figures[0].name];
    uint32_t i = 0;
    (void)snprintf(whole, sizeof whole, "\"%s\", \"case\": \"%s\"", kind, name);
    while (bench.figures[i].name[0] != 0 && strcmp(bench.figures[i].name, whole) != 0)
        CR_ASSERT(++i < FIGURES_MAX - 1);
    const struct cost best = bench.figures[i].best;
    if (best.fuel == 0 || cost.ns / cost.fuel < best.ns / best.fuel) bench.figures[i].best = cost;
    memcpy(bench.figures[i].name, whole, sizeof whole);
}

/* ---- the chain ---- */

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

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct cr_step step;
    struct cr_hash caller;
    struct cr_op start;
    (void)context;
    for (uint32_t i = 0; i < result->tx->ops_count; i++) {
        const enum cr_result got = result->ops ? result->ops[i] : result->result;
        if (got == bench.expected) continue;
        (void)fprintf(stderr, "contracts_bench: an operation gives %s\n", cr_result_label(got));
        exit(EXIT_FAILURE);
    }
    bench.fuel = cr_fuel_spent(result->tx, cr_trace_fuel(result->trace));
    if (cr_trace_find(result->trace, 0, &step) && cr_action_next(&step.actions, &caller, &start))
        bench.started = start.to;
    cr_state_db_put_tx(bench.db, result);
}

static void begin_tx(void)
{
    const uint64_t commit = cr_ledger_head(bench.ledger)->index + 1;
    const struct cr_tx fields = {
        .account = account(0), .valid_until_commit = commit, .flags = CR_TX_INDEPENDENT};
    cr_tx_begin(&bench.builder, bench.payload + 4, CR_TX_BYTES_MAX, &fields);
}

static struct cost execute_tx(enum cr_result expected)
{
    static const uint8_t signature[CR_MLDSA87_SIG_BYTES], verdict = CR_SIG_VALID;
    struct cr_store_failure failure;
    struct cr_hash id;
    need(cr_tx_end(&bench.builder, &id));
    const size_t count =
        cr_tx_sign_with(&bench.builder, CR_ALG_MLDSA87, signature, sizeof signature);
    cr_store_le(bench.payload, count, 4);
    const struct cr_ledger_payload payload = {.bytes = bench.payload,
                                              .bytes_count = 4 + (uint32_t)count,
                                              .txs_count = 1,
                                              .verdicts = &verdict};
    const struct cr_ledger_commit commit = {.index = cr_ledger_head(bench.ledger)->index + 1,
                                            .payloads_count = 1,
                                            .payloads = &payload};
    bench.expected = expected;
    bench.fuel = 0;
    const uint64_t begin_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
    need(cr_state_db_begin(bench.db, &failure));
    cr_ledger_execute(bench.ledger, &commit);
    cr_state_db_mark_commit(bench.db, cr_ledger_head(bench.ledger));
    need(cr_state_db_end(bench.db, cr_ledger_head(bench.ledger), &failure));
    const uint64_t took_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID) - begin_us;
    CR_ASSERT(bench.fuel > 0);
    return (struct cost){1e3 * (double)took_us, (double)bench.fuel};
}

/* The most seats, the largest keys and the largest group. Each commit fills the budgets. */
static void make_genesis(struct cr_genesis *genesis)
{
    genesis->protocol = CR_PROTOCOL_3;
    genesis->params = (struct cr_params){.round_delay_us = 1000 * 1000,
                                         .idle_delay_us = 1000 * 1000,
                                         .checkpoint_commits = 1000,
                                         .tx_ttl_max = CR_TX_TTL_MAX};
    genesis->validators_count = CR_VALIDATORS_MAX;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        genesis->validators[i].consensus_key = (struct cr_public_key){CR_ALG_MLDSA65, {(uint8_t)i}};
        genesis->validators[i].stake = 1;
    }
    genesis->accounts_count = ACCOUNTS;
    for (uint32_t i = 0; i < ACCOUNTS; i++)
        genesis->accounts[i] = (struct cr_genesis_account){{CR_ALG_MLDSA87, {(uint8_t)i}}, 1 << 30};
    genesis->groups_count = 1;
    genesis->groups[0] = (struct cr_genesis_group){.threshold = 1, .count = CR_GROUP_MEMBERS_MAX};
    for (size_t i = 0; i < CR_GROUP_MEMBERS_MAX; i++) {
        uint8_t *member = genesis->groups[0].members + i * CR_MEMBER_BYTES;
        member[0] = member[CR_HASH_BYTES] = (uint8_t)(i + 1); /* its id, and its weight */
    }
}

static void take_memory(struct cr_arena *arena)
{
    bench.runner_arena = *arena;
    bench.host.runner = cr_runner_init(arena);
    bench.ledger = cr_ledger_init(arena, &bench.genesis, &bench.host);
}

static void open_chain(const char *folder)
{
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_arena arena;
    bool rebuilt;
    make_genesis(&bench.genesis);
    need(cr_state_db_open(folder, &bench.genesis.id, &bench.db, &head, &rebuilt, &failure));
    bench.host = (struct cr_ledger_host){.state = *cr_state_db_writer(bench.db),
                                         .verify = refuse_tx,
                                         .verify_vertex = refuse_vertex,
                                         .on_result = on_result,
                                         .newest_protocol = CR_PROTOCOL_3};
    cr_arena_init_measure(&arena);
    take_memory(&arena);
    void *memory = aligned_alloc(64, arena.bytes_used);
    CR_ASSERT(memory != NULL && head.index == 0);
    cr_arena_init(&arena, memory, arena.bytes_used);
    take_memory(&arena);
    need(cr_state_db_begin(bench.db, &failure));
    cr_ledger_start_genesis(bench.ledger);
    need(cr_state_db_end(bench.db, cr_ledger_head(bench.ledger), &failure));
}

static void add(struct cr_op op, struct wasm_bytes value)
{
    op.value = value.bytes;
    op.value_bytes = (uint32_t)value.count;
    cr_tx_add(&bench.builder, &op);
}

static struct cr_op call_of(const struct contract *contract, const char *function, uint64_t fuel)
{
    return (struct cr_op){.type = CR_OP_CALL,
                          .to = contract->id,
                          .key = (const uint8_t *)function,
                          .key_bytes = (uint32_t)strlen(function),
                          .fuel = fuel};
}

static struct contract deploy(struct wasm_bytes module, const char *input)
{
    begin_tx();
    add((struct cr_op){.type = CR_OP_CODE}, module);
    (void)execute_tx(CR_RESULT_OK);
    begin_tx();
    const struct cr_hash code = cr_hash_of(module.bytes, module.count);
    add((struct cr_op){.type = CR_OP_DEPLOY, .other = code, .fuel = CR_FUEL_MAX}, wasm_text(input));
    (void)execute_tx(CR_RESULT_OK);
    return (struct contract){bench.started, module.count};
}

/* A custom section makes each copy of the built module a new module. */
static struct wasm_bytes next_copy(void)
{
    static uint32_t copies;
    copies++;
    (void)wasm_finish(&builder);
    wasm_put(&builder.module, WASM(0, 3, 0, (uint8_t)copies, (uint8_t)(copies >> 8)));
    return wasm_view(&builder.module);
}

static struct cost without_loading(struct cost cost, const struct contract *contract, size_t calls)
{
    cost.fuel -= (double)(calls * contract->code_bytes * CR_FUEL_PER_CODE_BYTE);
    return cost;
}

/* ---- the examples ---- */

static struct contract deploy_example(const char *modules, const char *name, const char *input)
{
    static struct wasm_buffer code;
    char path[4096];
    (void)snprintf(path, sizeof path, "%s/%s.wasm", modules, name);
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        (void)fprintf(stderr, "contracts_bench: skipped %s; run make -C contracts\n", path);
        return (struct contract){0};
    }
    code.count = fread(code.bytes, 1, sizeof code.bytes, file);
    (void)fclose(file);
    return deploy(wasm_view(&code), input);
}

/* As many calls as a transaction can have, each for another deal and another account. */
static void time_example(const struct contract *contract, const char *function, uint32_t trial)
{
    if (contract->code_bytes == 0) return;
    begin_tx();
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++) {
        struct cr_op op = call_of(contract, function, CR_FUEL_MAX / CR_RULE_OPS_MAX);
        char other[2 * CR_HASH_BYTES + 1], input[160];
        cr_hex_encode(account(i + 1).bytes, CR_HASH_BYTES, other);
        if (contract == &bench.token) {
            (void)snprintf(input, sizeof input, "{\"to\":\"%s\",\"amount\":250}", other);
        } else if (strcmp(function, "open") == 0) {
            (void)snprintf(input, sizeof input, "{\"deal\":\"%u-%u\",\"seller\":\"%s\"}", trial, i,
                           other);
            op.amount = 250;
        } else {
            (void)snprintf(input, sizeof input, "{\"deal\":\"%u-%u\"}", trial, i);
        }
        add(op, wasm_text(input));
    }
    const struct cost cost = without_loading(execute_tx(CR_RESULT_OK), contract, CR_RULE_OPS_MAX);
    note("example", function,
         (struct cost){cost.ns / CR_RULE_OPS_MAX, cost.fuel / CR_RULE_OPS_MAX});
}

/* ---- host functions ----
 * The looper exports a function for each import, which calls it in a loop. It copies its input to
 * address 0. After each call it adds STEP to the first argument, and 1 to the number at KEY. */

enum address {
    ARGUMENTS = 0, /* u32 each */
    REPEATS = 40,
    STEP = 44,
    KEY = 128, /* a number, and zeros. So the length of a key selects a set of records */
    WHOLE_KEY = KEY - CR_CONTRACT_PREFIX_BYTES,
    ZEROS = 320,
    GROUP = 352,
    VALIDATORS = 384,
    NAME = 416,
    DATA = 512, /* the accounts; for `call` the callees; for `verify` a signature and a key */
    PUBLIC_KEY = DATA + CR_MLDSA87_SIG_BYTES,
    FREE = LARGE,
};

enum key_bytes {
    SMALL_KEY = 4,
    LARGE_KEY,
    NEW_SMALL_KEY,
    NEW_LARGE_KEY,
    COLD_KEY,
    MISSING_KEY = 191
};

static const struct loop {
    const char *name, *function;
    uint32_t repeats, arguments[10], step;
    enum cr_alg alg;
} loops[] = {
#define SIGNED(level, message_bytes)                                     \
    {PUBLIC_KEY, CR_MLDSA##level##_KEY_BYTES, FREE, message_bytes, 0, 0, \
     DATA,       CR_MLDSA##level##_SIG_BYTES},                           \
        0, CR_ALG_MLDSA##level
    {"input of 8 KiB", "input", .repeats = 1000, {FREE, LARGE}},
    {"output of nothing", "output", .repeats = 20000, {FREE, 0}},
    {"output of 8 KiB", "output", .repeats = 1000, {FREE, LARGE}},
    {"amount", "amount", .repeats = 20000},
    {"log of nothing", "log", .repeats = 20000, {FREE, 0}},
    {"context", "context", .repeats = 2000, {FREE, 216}},
    {"get of nothing", "get", .repeats = 2000, {KEY, MISSING_KEY, FREE, LARGE}},
    {"get of 1 byte", "get", .repeats = 2000, {KEY, SMALL_KEY, FREE, LARGE}},
    {"get of 8 KiB", "get", .repeats = ACTIONS, {KEY, LARGE_KEY, FREE, LARGE}},
    {"read of 1 byte",
     "read",
     .repeats = 2000,
     {WHOLE_KEY, KEY - WHOLE_KEY + SMALL_KEY, FREE, 2 * LARGE}},
    {"read of 8 KiB",
     "read",
     .repeats = ACTIONS,
     {WHOLE_KEY, KEY - WHOLE_KEY + LARGE_KEY, FREE, 2 * LARGE}},
    {"balance", "balance", .repeats = ACCOUNTS, {DATA}, CR_HASH_BYTES},
    {"weight in 64 members", "weight", .repeats = 2000, {GROUP, ZEROS}},
    {"weight in 128 validators", "weight", .repeats = 2000, {VALIDATORS, ZEROS}},
    {"put of nothing, new", "put", .repeats = ACTIONS, {KEY, NEW_SMALL_KEY, FREE, 0}},
    {"put of 2 bytes, known", "put", .repeats = ACTIONS, {KEY, SMALL_KEY, FREE, 2}},
    {"put of 8 KiB", "put", .repeats = 3, {KEY, NEW_LARGE_KEY, FREE, LARGE}},
    {"delete of nothing", "delete", .repeats = 2000, {KEY, MISSING_KEY}},
    {"delete of 2 bytes", "delete", .repeats = ACTIONS, {KEY, SMALL_KEY}},
    {"delete of 8 KiB", "delete", .repeats = ACTIONS, {KEY, LARGE_KEY}},
    {"transfer", "transfer", .repeats = ACCOUNTS, {DATA, 1}, CR_HASH_BYTES},
    {"emit of nothing", "emit", .repeats = ACTIONS, {NAME, 1, FREE, 0}},
    {"emit of 8 KiB", "emit", .repeats = 3, {NAME, 1, FREE, LARGE}},
    {"call that loads", "call", .repeats = ACCOUNTS, {DATA, ZEROS, NAME, 1}, CR_HASH_BYTES},
    {"call", "call", .repeats = ACTIONS, {DATA, ZEROS, NAME, 1}},
    {"call that pays", "call", .repeats = ACTIONS / 2, {DATA, ZEROS, NAME, 1, 1}},
    {"blake3 of nothing", "blake3", .repeats = 5000, {ZEROS, 0, FREE, 0, FREE}},
    {"blake3 of 1 KiB", "blake3", .repeats = 500, {ZEROS, CR_HASH_BYTES, FREE, 1025, FREE}},
    {"blake3 of 400 KB", "blake3", .repeats = 2, {ZEROS, 0, FREE, MESSAGE, ZEROS}},
    {"sha256 of nothing", "sha256", .repeats = 5000, {FREE, 0, FREE}},
    {"sha256 of 56 bytes", "sha256", .repeats = 5000, {FREE, 56, FREE}},
    {"sha256 of 400 KB", "sha256", .repeats = 2, {FREE, MESSAGE, FREE}},
    {"verify of ML-DSA-44", "verify", .repeats = 20, SIGNED(44, 0)},
    {"verify of ML-DSA-65", "verify", .repeats = 20, SIGNED(65, 0)},
    {"verify of ML-DSA-87", "verify", .repeats = 20, SIGNED(87, 0)},
    {"verify of 400 KB", "verify", .repeats = 2, SIGNED(44, MESSAGE)},
};

static void put_load(struct wasm_buffer *body, uint32_t address)
{
    wasm_put_op(body, OP_I32_CONST, address);
    wasm_put(body, WASM(OP_I32_LOAD, 0, 0));
}

/* The locals are the words of the input, up to STEP. */
static void export_loop(uint32_t import)
{
    static struct wasm_buffer body;
    const struct cr_wasm_import *host = &cr_contract_environment(CR_PROTOCOL_3).imports[import];
    body.count = 0;
    wasm_put(&body, WASM(OP_I32_CONST, 0));
    wasm_put_op(&body, OP_I32_CONST, LARGE);
    wasm_put(&body, WASM(OP_CALL, 0, OP_DROP, OP_CALL, 2, OP_DROP)); /* `input` and `amount` */
    for (uint8_t local = 0; local <= (uint8_t)(STEP / 4); local++) {
        put_load(&body, 4 * local);
        wasm_put(&body, WASM(OP_LOCAL_SET, local));
    }
    wasm_put(&body, WASM(OP_LOOP, WASM_VOID));
    for (uint8_t i = 0; host->signature[i] != ':'; i++) {
        wasm_put(&body, WASM(OP_LOCAL_GET, i));
        if (host->signature[i] == 'I') wasm_put(&body, WASM(OP_I64_EXTEND_I32_S));
    }
    wasm_put_op(&body, OP_CALL, import);
    if (strchr(host->signature, ':')[1] != 0) wasm_put(&body, WASM(OP_DROP));
    wasm_put(&body, WASM(OP_LOCAL_GET, 0, OP_LOCAL_GET, STEP / 4, OP_I32_ADD, OP_LOCAL_SET, 0));
    wasm_put_op(&body, OP_I32_CONST, KEY);
    put_load(&body, KEY);
    wasm_put(&body, WASM(OP_I32_CONST, 1, OP_I32_ADD, OP_I32_STORE, 0, 0));
    wasm_put(&body, WASM(OP_LOCAL_GET, REPEATS / 4, OP_I32_CONST, 1, OP_I32_SUB, OP_LOCAL_TEE,
                         REPEATS / 4, OP_BR_IF, 0, OP_END));
    wasm_export(&builder, host->name, wasm_function(&builder, ":", STEP / 4 + 1, wasm_view(&body)));
}

static void deploy_looper_and_callees(void)
{
    const struct cr_wasm_import *imports = cr_contract_environment(CR_PROTOCOL_3).imports;
    wasm_begin(&builder);
    for (uint32_t i = 0; i < cr_contract_environment(CR_PROTOCOL_3).imports_count; i++)
        wasm_import(&builder, imports[i].module, imports[i].name, imports[i].signature);
    wasm_memory(&builder, 7, 7);
    for (uint32_t i = 0; i < cr_contract_environment(CR_PROTOCOL_3).imports_count; i++)
        export_loop(i);
    bench.looper = deploy(wasm_finish(&builder), "");

    wasm_begin(&builder);
    wasm_import(&builder, "creto1", "amount", ":I");
    wasm_export(&builder, "f", wasm_function(&builder, ":", 0, WASM(OP_CALL, 0, OP_DROP)));
    for (uint32_t i = 0; i < ACCOUNTS; i++)
        bench.callees[i] = deploy(next_copy(), "");
}

/* Of the empty message. With another message, `verify` does all its work and then gives 0. */
static void write_signature(enum cr_alg alg, uint8_t *input)
{
    struct cr_secret_key *secret;
    struct cr_public_key key;
    size_t count;
    need(cr_secret_key_from_seed(alg, (const uint8_t[32]){1}, &secret));
    need(cr_sign(secret, input, 0, input, 0, input + DATA, &count));
    cr_secret_key_public(secret, &key);
    memcpy(input + PUBLIC_KEY, key.bytes, cr_alg_key_bytes(alg));
    cr_secret_key_free(secret);
}

static struct cost run_loop(const struct loop *loop, uint32_t first_key)
{
    const struct cr_op group = cr_groups_op_of(&bench.genesis.groups[0]);
    uint8_t input[LARGE] = {[NAME] = 'f'};
    for (size_t i = 0; i < CR_COUNT_OF(loop->arguments); i++)
        cr_store_le(input + ARGUMENTS + 4 * i, loop->arguments[i], 4);
    cr_store_le(input + REPEATS, loop->repeats, 4);
    cr_store_le(input + STEP, loop->step, 4);
    cr_store_le(input + KEY, first_key, 4);
    cr_contract_prefix(&bench.looper.id, input + WHOLE_KEY);
    memcpy(input + GROUP, cr_groups_id(&group).bytes, CR_HASH_BYTES);
    memcpy(input + VALIDATORS, cr_validators_group().bytes, CR_HASH_BYTES);
    for (uint32_t i = 0; i < ACCOUNTS; i++) {
        const bool calls = strcmp(loop->function, "call") == 0;
        const struct cr_hash id = calls ? bench.callees[i].id : account(i);
        memcpy(input + DATA + (size_t)i * CR_HASH_BYTES, id.bytes, CR_HASH_BYTES);
    }
    if (loop->alg != 0) write_signature(loop->alg, input);

    struct cr_op op = call_of(&bench.looper, loop->function, CR_FUEL_MAX);
    op.amount = 1000;
    begin_tx();
    add(op, (struct wasm_bytes){input, sizeof input});
    return without_loading(execute_tx(CR_RESULT_OK), &bench.looper, 1);
}

static void fill_state(void)
{
    const struct loop small = {"", "put", .repeats = ACTIONS, {KEY, SMALL_KEY, FREE, 1}};
    const struct loop large = {"", "put", .repeats = 3, {KEY, LARGE_KEY, FREE, LARGE}};
    for (uint32_t key = 0; key < SMALL_RECORDS; key += small.repeats)
        (void)run_loop(&small, key);
    for (uint32_t key = 0; key < LARGE_RECORDS; key += large.repeats)
        (void)run_loop(&large, key);
}

/* ---- storing and loading ---- */

/* Small modules share a transaction. A call of a function that is not there only loads. */
static void time_code(const struct pattern *pattern)
{
    struct contract contracts[CR_RULE_OPS_MAX];
    wasm_begin(&builder);
    pattern->build(&builder, pattern->variant);
    const size_t count = cr_min(CR_MODULE_BYTES_MAX / next_copy().count, CR_RULE_OPS_MAX);
    begin_tx();
    for (size_t i = 0; i < count; i++)
        add((struct cr_op){.type = CR_OP_CODE}, next_copy());
    const struct cost stored = execute_tx(CR_RESULT_OK);
    /* Storing a tiny module takes about as long as a PUT, which needs no fuel at all. */
    if (builder.module.count >= 1024) note("store", pattern->name, stored);

    for (size_t i = 0; i < count; i++)
        contracts[i] = deploy(next_copy(), "");
    struct cr_arena arena = bench.runner_arena;
    CR_ASSERT(cr_runner_init(&arena) == bench.host.runner); /* It empties the cache. */
    begin_tx();
    for (size_t i = 0; i < count; i++)
        add(call_of(&contracts[i], "missing", CR_FUEL_MAX / count), wasm_text(""));
    note("load", pattern->name, execute_tx(CR_RESULT_NO_SUCH_FUNCTION));
}

/* Its calls are not timed: they bring the modules back into the cache. */
static void load_again(const struct contract *contract)
{
    if (contract->code_bytes == 0) return;
    begin_tx();
    add(call_of(contract, "missing", CR_FUEL_MAX), wasm_text(""));
    (void)execute_tx(CR_RESULT_NO_SUCH_FUNCTION);
}

/* ---- cold records ---- */

static void add_fillers(void)
{
    struct cr_store_failure failure;
    for (uint64_t number = 0; number < COLD_FILLERS;) {
        need(cr_state_db_begin(bench.db, &failure));
        for (const uint64_t end = number + COLD_FILLERS / 20; number < end; number++) {
            const struct cr_hash key = cr_hash_of(&number, sizeof number);
            bench.host.state.put(bench.db, &key, key.bytes, 1);
        }
        need(cr_state_db_end(bench.db, cr_ledger_head(bench.ledger), &failure));
    }
}

/* Each lies among many others, so that no two share a block of the disk. */
static void add_cold_records(void)
{
    const struct loop one = {"", "put", .repeats = 1, {KEY, COLD_KEY, FREE, 1}};
    const struct loop gap = {"", "put", .repeats = 3, {KEY, NEW_LARGE_KEY, FREE, LARGE}};
    for (uint32_t i = 0; i < COLD_READS; i++) {
        (void)run_loop(&one, i * 7919 % COLD_READS);
        (void)run_loop(&gap, 0);
    }
}

static bool forget_file(void *folder, const char *name)
{
    const int file = cr_files_open(&cr_files_system, *(int *)folder, name, O_RDONLY);
    if (file < 0) return true;
    (void)!cr_files_settle(&cr_files_system, file);
    cr_files_close(&cr_files_system, file);
    return true;
}

static void make_cold(const char *path, bool rehearses)
{
    _Alignas(64) static uint8_t memory[1 << 20];
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_arena arena;
    bool rebuilt;
    cr_state_db_close(bench.db);
    need(cr_state_db_open(path, &bench.genesis.id, &bench.db, &head, &rebuilt, &failure));
    bench.host.state = *cr_state_db_writer(bench.db);
    cr_arena_init(&arena, memory, sizeof memory);
    struct cr_ahead *ahead =
        cr_ahead_init(&arena, cr_state_db_fetcher(bench.db), (struct cr_call_watch){0});
    cr_ledger_use_ahead(bench.ledger, rehearses ? ahead : NULL);
    int folder = cr_files_open(&cr_files_system, CR_NO_FOLDER, path, O_RDONLY);
    CR_ASSERT(cr_files_list(&cr_files_system, folder, forget_file, &folder));
    cr_files_close(&cr_files_system, folder);
    load_again(&bench.looper);
}

/* Without a rehearsal the reads wait one by one, as they do if each key depends on the last. */
static void time_cold_reads(const char *path)
{
    static const struct {
        const char *name;
        uint32_t key_bytes;
        bool rehearses;
    } cases[] = {{"present, together", COLD_KEY, true},
                 {"absent, together", COLD_KEY + 1, true},
                 {"present, one by one", COLD_KEY, false},
                 {"absent, one by one", COLD_KEY + 1, false}};
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const struct loop loop = {
            "", "get", .repeats = COLD_READS, {KEY, cases[i].key_bytes, FREE, 1}};
        make_cold(path, cases[i].rehearses);
        const uint64_t begin_us = cr_now_us();
        struct cost cost = run_loop(&loop, 0);
        cost.ns = 1e3 * (double)(cr_now_us() - begin_us);
        note("cold", cases[i].name, cost);
    }
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        (void)fprintf(stderr, "usage: contracts_bench EMPTY_FOLDER build/contracts\n");
        return EXIT_FAILURE;
    }
    cr_verifier_use(cr_verifier_start(NULL));
    open_chain(argv[1]);
    bench.escrow = deploy_example(argv[2], "escrow", "");
    bench.token = deploy_example(argv[2], "token", "{\"supply\":1000000000}");
    deploy_looper_and_callees();
    fill_state();
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        time_example(&bench.escrow, "open", trial);
        time_example(&bench.escrow, "release", trial);
        time_example(&bench.token, "transfer", trial);
        for (const struct loop *loop = loops; loop < loops + CR_COUNT_OF(loops); loop++)
            note("host", loop->name, run_loop(loop, trial * loop->repeats));
        for (const struct pattern *pattern = load_patterns; pattern->name; pattern++)
            time_code(pattern);
        load_again(&bench.escrow);
        load_again(&bench.token);
        load_again(&bench.looper);
    }
    add_fillers();
    add_cold_records();
    for (uint32_t trial = 0; trial < COLD_TRIALS; trial++)
        time_cold_reads(argv[1]);
    for (uint32_t i = 0; bench.figures[i].name[0] != 0; i++) {
        const struct cost best = bench.figures[i].best;
        printf("{\"bench\": \"contracts\", \"kind\": %s, \"us\": %.0f, \"fuel\": %.0f, "
               "\"ns_per_fuel\": %.2f}\n",
               bench.figures[i].name, best.ns / 1e3, best.fuel, best.ns / best.fuel);
    }
    cr_state_db_close(bench.db);
    return EXIT_SUCCESS;
}
