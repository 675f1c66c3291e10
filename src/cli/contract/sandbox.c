/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/sandbox.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/contracts/runner.h"
#include "ledger/governance/approvals.h"
#include "ledger/state_memory.h"
#include "ledger/trial.h"
#include "os/protocol.h"

enum {
    ENTRIES_MAX = 100 * 1000,
    BYTES_MAX = 256 * 1024 * 1024,
    /* Far more than a statement writes: a module and a transaction's actions, also undone ones. */
    ENTRIES_SPARE = 4096,
    BYTES_SPARE = 32 * 1024 * 1024,
    SEATS = 4,
    EPOCH_MS = 7 * 24 * 3600 * 1000,
    EPOCH_ROUNDS = 100,
    TX_TTL = 2 * CR_GROUP_MEMBERS_MAX, /* each member's approval takes a commit */
};

struct cr_sandbox {
    struct cr_genesis genesis;
    struct cr_ledger_host host;
    struct cr_state_memory_limits limits;
    struct cr_state_memory *state;
    struct cr_ledger *ledger;
    void *memory;
    struct cr_arena trial_arena; /* each trial begins with a copy */
    uint64_t time_ms;
    uint64_t txs_count;
    struct cr_hash watched; /* the transaction whose result goes to `outcome` */
    struct cr_sandbox_outcome *outcome;
    uint8_t payload[4 + CR_TX_BYTES_MAX];
};

/* ---- the host of the ledger ---- */

static bool accept_signature(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context, (void)key, (void)tx;
    return true;
}

static bool refuse_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return false;
}

static bool accept_possession(void *context, const struct cr_public_key *key,
                              const char *fips_context, const struct cr_hash *digest,
                              const uint8_t *signature, uint32_t bytes)
{
    (void)context, (void)key, (void)fips_context, (void)digest, (void)signature, (void)bytes;
    return true;
}

static void keep_result(struct cr_sandbox_outcome *outcome,
                        const struct cr_ledger_tx_result *result)
{
    outcome->result = result->result;
    if (result->trace.count == 0) return;
    memcpy(outcome->trace, result->trace.bytes, result->trace.count);
    (void)cr_trace_find((struct cr_trace){outcome->trace, result->trace.count}, 0, &outcome->step);
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct cr_sandbox *sandbox = context;
    if (cr_hash_equal(&result->tx->id, &sandbox->watched)) keep_result(sandbox->outcome, result);
}

static void on_log(void *context, const uint8_t *line, uint32_t count)
{
    struct cr_sandbox_outcome *outcome = ((struct cr_sandbox *)context)->outcome;
    if (outcome->logs_count == CR_SANDBOX_LOGS_MAX) return;
    count = (uint32_t)cr_min(count, CR_SANDBOX_LOG_BYTES_MAX);
    if (count > 0) memcpy(outcome->logs[outcome->logs_count].bytes, line, count);
    outcome->logs[outcome->logs_count++].count = count;
}

/* ---- the chain ---- */

void cr_sandbox_key(const char *name, struct cr_public_key *out)
{
    const struct cr_hash hash = cr_hash_of(name, strlen(name));
    *out = (struct cr_public_key){.alg = CR_ALG_MLDSA65};
    memcpy(out->bytes, hash.bytes, sizeof hash.bytes);
}

/* No name in a script has a space. */
static const char bank_name[] = "the bank";

struct cr_hash cr_sandbox_bank(void)
{
    struct cr_public_key key;
    cr_sandbox_key(bank_name, &key);
    return cr_public_key_account(&key);
}

static void fill_genesis(struct cr_genesis *genesis)
{
    genesis->id = cr_hash_of("sandbox", 7);
    genesis->protocol = cr_newest_protocol();
    /* A commit refills the budgets of fuel for a round, so with a second they never run out. */
    genesis->params = (struct cr_params){.round_delay_us = 1000 * 1000,
                                         .idle_delay_us = 1000 * 1000,
                                         .checkpoint_commits = 1,
                                         .tx_ttl_max = TX_TTL,
                                         .epoch_ms = EPOCH_MS};
    genesis->validators_count = SEATS;
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        struct cr_genesis_validator *validator = &genesis->validators[seat];
        (void)snprintf(validator->name, sizeof validator->name, "v%u", seat);
        (void)snprintf(validator->address, sizeof validator->address, "v%u:7000", seat);
        validator->stake = 1;
        validator->consensus_key = (struct cr_public_key){CR_ALG_MLDSA65, {1, (uint8_t)seat}};
        validator->transport_key = (struct cr_public_key){CR_ALG_MLDSA65, {2, (uint8_t)seat}};
    }
    genesis->accounts_count = 1;
    cr_sandbox_key(bank_name, &genesis->accounts[0].key);
    genesis->accounts[0].balance = CR_BALANCE_MAX;
    genesis->operator_account = cr_sandbox_bank();
}

/* Called once to measure, and once to take. */
static void take_memory(struct cr_sandbox *sandbox, struct cr_arena *arena)
{
    sandbox->state = cr_state_memory_init(arena, &sandbox->limits);
    if (sandbox->state != NULL) sandbox->host.state = cr_state_memory_keeper(sandbox->state);
    sandbox->host.runner = cr_runner_init(arena);
    sandbox->ledger = cr_ledger_init(arena, &sandbox->genesis, &sandbox->host);
    sandbox->trial_arena = *arena;
    (void)cr_trial_init(arena);
}

static void commit(struct cr_sandbox *sandbox, const struct cr_ledger_payload *payload,
                   bool closing)
{
    struct cr_epoch_counts counts = {.rounds = EPOCH_ROUNDS, .windows = 1};
    for (uint32_t seat = 0; seat < SEATS; seat++) { /* All validators have served perfectly. */
        counts.score_sums[seat] = UINT64_C(1) << 32;
        counts.seen[seat] = counts.last_seen[seat] = EPOCH_ROUNDS;
    }
    const uint64_t index = cr_ledger_head(sandbox->ledger)->index + 1;
    uint8_t seed[8];
    cr_store_le(seed, index, sizeof seed);
    cr_ledger_execute(sandbox->ledger,
                      &(struct cr_ledger_commit){.index = index,
                                                 .digest = cr_hash_of(seed, sizeof seed),
                                                 .timestamp_ms = sandbox->time_ms,
                                                 .closing = closing,
                                                 .payloads_count = payload != NULL,
                                                 .payloads = payload,
                                                 .counts = &counts});
}

static struct cr_sandbox *open_sandbox(uint64_t start_ms, uint32_t scale)
{
    struct cr_sandbox *sandbox = calloc(1, sizeof *sandbox);
    if (sandbox == NULL) return NULL;
    fill_genesis(&sandbox->genesis);
    sandbox->time_ms = sandbox->genesis.timestamp_ms = start_ms;
    sandbox->limits = (struct cr_state_memory_limits){.entries_max = scale * ENTRIES_MAX,
                                                      .expiries_max = 4 * TX_TTL,
                                                      .bytes_max = (size_t)scale * BYTES_MAX};
    sandbox->host = (struct cr_ledger_host){.context = sandbox,
                                            .verify = accept_signature,
                                            .verify_vertex = refuse_vertex,
                                            .verify_digest = accept_possession,
                                            .on_result = on_result,
                                            .on_log = on_log,
                                            .log_context = sandbox,
                                            .newest_protocol = cr_newest_protocol()};
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    take_memory(sandbox, &arena);
    sandbox->memory = aligned_alloc(64, arena.bytes_used);
    if (sandbox->memory == NULL) {
        free(sandbox);
        return NULL;
    }
    cr_arena_init(&arena, sandbox->memory, arena.bytes_used);
    take_memory(sandbox, &arena);
    cr_ledger_start_genesis(sandbox->ledger);
    return sandbox;
}

struct cr_sandbox *cr_sandbox_open(void)
{
    return open_sandbox(CR_SANDBOX_START_MS, 1);
}

struct cr_sandbox *cr_sandbox_open_at(uint64_t start_ms)
{
    return open_sandbox(start_ms, 4);
}

void cr_sandbox_close(struct cr_sandbox *sandbox)
{
    free(sandbox->memory);
    free(sandbox);
}

const struct cr_state *cr_sandbox_state(const struct cr_sandbox *sandbox)
{
    return &sandbox->host.state;
}

bool cr_sandbox_has_room(const struct cr_sandbox *sandbox)
{
    return cr_state_memory_entries(sandbox->state) < sandbox->limits.entries_max - ENTRIES_SPARE &&
           cr_state_memory_bytes(sandbox->state) < sandbox->limits.bytes_max - BYTES_SPARE;
}

uint64_t cr_sandbox_start_ms(const struct cr_sandbox *sandbox)
{
    return sandbox->genesis.timestamp_ms;
}

uint64_t cr_sandbox_time_ms(const struct cr_sandbox *sandbox)
{
    return sandbox->time_ms;
}

/* Epochs end on time, or the ledger would take the wait for an outage. */
void cr_sandbox_wait(struct cr_sandbox *sandbox, uint64_t ms)
{
    const uint64_t until_ms = sandbox->time_ms + ms;
    while (sandbox->time_ms < until_ms) {
        const uint64_t end_ms = cr_ledger_head(sandbox->ledger)->epoch.timestamp_ms + EPOCH_MS;
        sandbox->time_ms = cr_min(end_ms, until_ms);
        commit(sandbox, NULL, sandbox->time_ms == end_ms);
    }
}

/* ---- transactions ---- */

/* A transaction of one operation, without its signature. False: it does not fit. */
static bool build(struct cr_sandbox *sandbox, const struct cr_hash *sender, const struct cr_op *op,
                  struct cr_tx_builder *builder, struct cr_hash *id)
{
    struct cr_tx fields = {.account = *sender,
                           .valid_until_commit = cr_ledger_head(sandbox->ledger)->index + TX_TTL};
    memcpy(fields.chain, sandbox->genesis.id.bytes, sizeof fields.chain);
    cr_store_le(fields.client_id, ++sandbox->txs_count, 8);
    cr_tx_begin(builder, sandbox->payload + 4, CR_TX_BYTES_MAX, &fields);
    cr_tx_add(builder, op);
    return cr_tx_end(builder, id) == CR_OK;
}

static void execute(struct cr_sandbox *sandbox, struct cr_tx_builder *builder)
{
    static const uint8_t signature[CR_SIG_BYTES_MAX];
    const size_t count =
        cr_tx_sign_with(builder, CR_ALG_MLDSA65, signature, cr_alg_sig_bytes(CR_ALG_MLDSA65));
    CR_ASSERT(count > 0); /* the largest module leaves room for it */
    cr_store_le(sandbox->payload, count, 4);
    const struct cr_ledger_payload payload = {
        .bytes = sandbox->payload, .bytes_count = 4 + (uint32_t)count, .txs_count = 1};
    commit(sandbox, &payload, false);
}

static void view_state(const struct cr_sandbox *sandbox, struct cr_view *view)
{
    cr_view_init(view, &sandbox->genesis, &sandbox->host.state, cr_ledger_head(sandbox->ledger), 0);
}

static void dry_run(struct cr_sandbox *sandbox, const uint8_t *signed_part, size_t count)
{
    struct cr_tx tx;
    const enum cr_err err = cr_tx_decode_unsigned(signed_part, count, &tx);
    CR_ASSERT(err == CR_OK);
    struct cr_view view;
    view_state(sandbox, &view);
    view.context.tx = &tx;
    view.context.host = &sandbox->host;
    struct cr_arena arena = sandbox->trial_arena;
    struct cr_ledger_tx_result result;
    cr_trial_run(cr_trial_init(&arena), &view, &result);
    keep_result(sandbox->outcome, &result);
}

static void propose(struct cr_sandbox *sandbox, const struct cr_group *group,
                    struct cr_tx_builder *builder)
{
    uint8_t proposal[CR_PROPOSAL_BYTES_MAX];
    if (builder->bytes_count > sizeof proposal) return;
    const struct cr_op op = {.type = CR_OP_PROPOSE,
                             .value = memcpy(proposal, builder->bytes, builder->bytes_count),
                             .value_bytes = (uint32_t)builder->bytes_count};
    uint64_t weight = 0;
    for (const struct cr_member *member = group->members; weight < group->threshold; member++) {
        struct cr_hash id;
        const bool fits = build(sandbox, &member->account, &op, builder, &id);
        CR_ASSERT(fits);
        execute(sandbox, builder);
        weight += member->weight;
    }
    if (sandbox->outcome->result == CR_RESULT_OK) return;
    /* The ledger keeps no trace of a proposal that has failed. */
    sandbox->outcome->logs_count = 0;
    dry_run(sandbox, proposal, op.value_bytes);
}

/* The result stays CR_RESULT_MALFORMED until the operation has run. */
static bool begin(struct cr_sandbox *sandbox, const struct cr_hash *sender, const struct cr_op *op,
                  struct cr_tx_builder *builder, struct cr_sandbox_outcome *out)
{
    out->result = CR_RESULT_MALFORMED;
    out->step = (struct cr_step){0};
    out->logs_count = 0;
    sandbox->outcome = out;
    return build(sandbox, sender, op, builder, &sandbox->watched);
}

void cr_sandbox_send(struct cr_sandbox *sandbox, const struct cr_hash *sender,
                     const struct cr_op *op, struct cr_sandbox_outcome *out)
{
    struct cr_tx_builder builder;
    if (!begin(sandbox, sender, op, &builder, out)) return;
    struct cr_view view;
    struct cr_group group;
    view_state(sandbox, &view);
    if (cr_groups_find(&view.context, sender, &group))
        propose(sandbox, &group, &builder);
    else
        execute(sandbox, &builder);
}

void cr_sandbox_query(struct cr_sandbox *sandbox, const struct cr_op *call,
                      struct cr_sandbox_outcome *out)
{
    struct cr_tx_builder builder;
    if (begin(sandbox, &(struct cr_hash){0}, call, &builder, out))
        dry_run(sandbox, builder.bytes, builder.bytes_count);
}

/* ---- pauses ---- */

/* An epoch in which no time has passed would count its rounds instead, so this takes 1 ms. */
static void begin_epoch_with_rate(struct cr_sandbox *sandbox, uint64_t fuel_per_second)
{
    struct cr_settings next = cr_settings_next(&sandbox->genesis, &sandbox->host.state);
    next.fuel_per_second = fuel_per_second;
    cr_settings_put_next(&sandbox->host.state, &next);
    sandbox->time_ms++;
    commit(sandbox, NULL, true);
}

void cr_sandbox_pause(struct cr_sandbox *sandbox, uint64_t ms)
{
    const struct cr_settings before = cr_settings_running(&sandbox->genesis, &sandbox->host.state);
    if (ms == 0) return;
    begin_epoch_with_rate(sandbox, 0);
    cr_sandbox_wait(sandbox, ms - 1);
    begin_epoch_with_rate(sandbox, before.fuel_per_second);
}
