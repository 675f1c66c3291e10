/* SPDX-License-Identifier: Apache-2.0 */
/* Trials of arbitrary proposals, as POST /v1/trials runs them. The states have all 128 seats taken
 * and the largest entries (trial_samples.h); a real ledger has made them. All signatures count as
 * valid. */
#include "fuzz.h"

#include <stdlib.h>

#include "ledger/contracts/runner.h"
#include "ledger/governance/approvals.h"
#include "ledger/state_memory.h"
#include "ledger/testing/puppet.h"
#include "ledger/trial.h"
#include "ledger/view.h"
#include "trial_samples.h"
#include "wire/applied.h"

enum { CHAINS = 2 * CR_PROTOCOL_NEWEST }; /* one of each kind */

enum { VOTES = 1000, LEAVERS = 4, EPOCH_MS = 10000, ROUNDS = 100, IDS = 256 };

struct chain {
    struct cr_genesis genesis;
    struct cr_ledger_host host;
    struct cr_ledger *ledger;
    struct cr_hash ids[IDS];
    uint32_t successes; /* transactions and proposals of the last commit */
};

static struct chain chains[CHAINS];

/* ---- the host ---- */

static bool verify(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context, (void)key, (void)tx;
    return true;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key, (void)vertex;
    return true;
}

static bool verify_digest(void *context, const struct cr_public_key *key, const char *fips_context,
                          const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes)
{
    (void)context, (void)key, (void)fips_context, (void)digest, (void)signature, (void)bytes;
    return true;
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct chain *chain = context;
    struct cr_applied applied;
    if (result->result != CR_RESULT_OK) return;
    chain->successes++;
    cr_applied_begin(&applied, result->tx, result->ops, result->trace);
    while (cr_applied_next(&applied))
        if (applied.op.type == CR_OP_START) chain->ids[TRIAL_CONTRACT] = applied.op.to;
}

/* ---- commits ---- */

/* Without a payload it ends the epoch. */
static void commit(struct chain *chain, const struct cr_ledger_payload *payload)
{
    struct cr_epoch_counts counts = {.rounds = ROUNDS, .windows = 1};
    const struct cr_ledger_head *head = cr_ledger_head(chain->ledger);
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        counts.seen[seat] = counts.last_seen[seat] = ROUNDS;
        counts.score_sums[seat] = UINT64_C(1) << 32;
    }
    chain->successes = 0;
    cr_ledger_execute(
        chain->ledger,
        &(struct cr_ledger_commit){.index = head->index + 1,
                                   .digest = {{1}},
                                   .timestamp_ms = head->timestamp_ms + (payload ? 1 : EPOCH_MS),
                                   .closing = payload == NULL,
                                   .payloads_count = payload != NULL,
                                   .payloads = payload,
                                   .counts = &counts});
}

static void send_as_member(struct chain *chain, struct cr_op op)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static uint8_t bytes[2 * CR_PROPOSAL_BYTES_MAX];
    const struct cr_tx fields = {.account = chain->ids[TRIAL_MEMBER],
                                 .valid_until_commit = TRIAL_VALID_UNTIL};
    struct cr_tx_builder builder;
    cr_tx_begin(&builder, bytes + 4, sizeof bytes - 4, &fields);
    cr_tx_add(&builder, &op);
    (void)trial_end(&builder);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    cr_store_le(bytes, count, 4);
    commit(chain, &(struct cr_ledger_payload){
                      .bytes = bytes, .bytes_count = 4 + (uint32_t)count, .txs_count = 1});
    CR_ASSERT(chain->successes == 1u + (op.type == CR_OP_PROPOSE));
}

static struct cr_op propose(const struct chain *chain, uint32_t group, const struct cr_op *op,
                            uint8_t *bytes)
{
    struct cr_tx_builder builder;
    trial_begin(&builder, bytes, group);
    cr_tx_add(&builder, op);
    const size_t count = trial_end(&builder);
    trial_replace_marks(chain->ids, IDS, bytes, count);
    return (struct cr_op){.type = CR_OP_PROPOSE, .value = bytes, .value_bytes = (uint32_t)count};
}

static void send_as_group(struct chain *chain, struct cr_op op)
{
    static uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    send_as_member(chain, propose(chain, TRIAL_GROUP, &op, bytes));
}

/* ---- the genesis ---- */

static struct cr_public_key make_key(enum cr_alg alg, uint32_t role, uint32_t id)
{
    return (struct cr_public_key){.alg = alg, .bytes = {(uint8_t)id, (uint8_t)role}};
}

/* With one member of weight 1, or that and the outsider. */
static void add_group(struct chain *chain, uint32_t id, uint32_t member, uint32_t count)
{
    const struct cr_hash members[2] = {chain->ids[member], chain->ids[TRIAL_OUTSIDER]};
    const size_t low = count == 2 && cr_hash_compare(&members[0], &members[1]) > 0;
    struct cr_genesis_group *group = &chain->genesis.groups[chain->genesis.groups_count++];
    struct cr_writer writer = cr_writer_of(group->members, sizeof group->members);
    group->threshold = group->count = count;
    for (size_t i = 0; i < count; i++) {
        cr_write_hash(&writer, &members[low ^ i]);
        cr_write_le(&writer, 1, 4);
    }
    const struct cr_op op = cr_groups_op_of(group);
    chain->ids[id] = cr_groups_id(&op);
}

static void set(struct cr_genesis *genesis, const char *name, uint64_t value)
{
    genesis->settings[genesis->settings_count++] =
        (struct cr_genesis_setting){cr_setting_named(name)->id, value};
}

static uint32_t protocol_of(uint32_t kind)
{
    if (kind >= TRIAL_PROTOCOL_2) return kind / 2;
    return kind >= TRIAL_DRAFT ? CR_PROTOCOL_DRAFT : CR_PROTOCOL_NEWEST;
}

static void make_genesis(struct chain *chain, uint32_t kind)
{
    struct cr_genesis *genesis = &chain->genesis;
    genesis->protocol = protocol_of(kind);
    genesis->params = (struct cr_params){
        .checkpoint_commits = 1, .tx_ttl_max = CR_TX_TTL_MAX, .epoch_ms = EPOCH_MS};
    for (; genesis->validators_count < CR_VALIDATORS_MAX; genesis->validators_count++) {
        const uint32_t id = TRIAL_FIRST_SEAT + genesis->validators_count;
        struct cr_genesis_validator *v = &genesis->validators[genesis->validators_count];
        *v = (struct cr_genesis_validator){.name = {(char)('a' + id / 16), (char)('a' + id % 16)},
                                           .address = "host:1",
                                           .stake = VOTES,
                                           .consensus_key = make_key(CR_ALG_MLDSA65, 0, id),
                                           .transport_key = make_key(CR_ALG_MLDSA65, 1, id)};
        chain->ids[id] = cr_public_key_account(&v->consensus_key);
    }
    for (uint32_t id = TRIAL_MEMBER; id <= TRIAL_OUTSIDER; id++) {
        struct cr_genesis_account *account = &genesis->accounts[genesis->accounts_count++];
        *account = (struct cr_genesis_account){make_key(CR_ALG_MLDSA44, 0, id), 1000000};
        chain->ids[id] = cr_public_key_account(&account->key);
    }
    add_group(chain, TRIAL_GROUP, TRIAL_MEMBER, 1);
    add_group(chain, TRIAL_UPPER, TRIAL_GROUP, 2);
    chain->ids[TRIAL_VALIDATORS] = cr_validators_group();
    genesis->operator_account = chain->ids[TRIAL_GROUP];
    genesis->organisations_count = genesis->prefixes_count = 1;
    genesis->organisations[0] =
        (struct cr_genesis_organisation){genesis->operator_account, {INT64_MAX, INT64_MAX, IDS}};
    genesis->prefixes[0] = (struct cr_genesis_prefix){"p/", genesis->operator_account};
    set(genesis, "economy", !(kind & TRIAL_NO_ECONOMY));
    set(genesis, "unbonding_epochs", 2);
    set(genesis, "emission", 1000000);
}

/* ---- the state ---- */

/* ENROL, or KEY for that account. */
static void send_key(struct chain *chain, enum cr_op_type type, uint32_t id)
{
    static uint8_t bytes[1 + CR_MLDSA87_KEY_BYTES] = {CR_ALG_MLDSA87};
    const struct cr_public_key key = make_key(CR_ALG_MLDSA87, type, id);
    memcpy(bytes + 1, key.bytes, CR_MLDSA87_KEY_BYTES);
    if (type == CR_OP_ENROL) chain->ids[id] = cr_public_key_account(&key);
    send_as_group(chain, (struct cr_op){.type = type,
                                        .to = chain->ids[id],
                                        .value = bytes,
                                        .value_bytes = sizeof bytes,
                                        .proof = bytes,
                                        .proof_bytes = 1});
}

static void add_records_and_proposals(struct chain *chain)
{
    static const uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    static uint8_t inner[CR_PROPOSAL_BYTES_MAX];
    for (uint32_t i = 0; i < TRIAL_OPS; i++) {
        struct cr_op op = {.type = CR_OP_PUT, .value = value, .value_bytes = sizeof value};
        trial_set_key(&op, i);
        send_as_member(chain, op);
        if (i < TRIAL_PROPOSALS) {
            op.value_bytes = CR_PROPOSAL_BYTES_MAX - 200; /* room for two heads */
            const struct cr_op proposal = propose(chain, TRIAL_UPPER, &op, inner);
            chain->ids[TRIAL_FIRST_PROPOSAL + i] = cr_hash_of(inner, proposal.value_bytes);
            send_as_group(chain, proposal);
        }
        op.type = CR_OP_GIVE;
        op.to = chain->ids[TRIAL_GROUP];
        send_as_member(chain, op);
    }
}

static void add_contract(struct chain *chain)
{
    const struct puppet_module module = puppet_module_of(chain->genesis.protocol, 0);
    chain->ids[TRIAL_CODE] = cr_hash_of(module.bytes, module.count);
    send_as_member(
        chain,
        (struct cr_op){.type = CR_OP_CODE, .value = module.bytes, .value_bytes = module.count});
    send_as_member(chain, (struct cr_op){.type = CR_OP_DEPLOY,
                                         .other = chain->ids[TRIAL_CODE],
                                         .owner = chain->ids[TRIAL_GROUP],
                                         .fuel = 100000});
    CR_ASSERT(!cr_hash_is_zero(&chain->ids[TRIAL_CONTRACT]));
}

/* The last seats lose their votes, so that a newcomer can take one. */
static void fill_state(struct chain *chain, uint32_t kind)
{
    const struct cr_hash group = chain->ids[TRIAL_GROUP];
    const struct cr_hash *seats = &chain->ids[TRIAL_FIRST_SEAT];
    send_as_member(chain, (struct cr_op){.type = CR_OP_TRANSFER, .to = group, .amount = 500000});
    add_records_and_proposals(chain);
    if (cr_protocol_has(chain->genesis.protocol, CR_FEATURE_CONTRACTS)) add_contract(chain);
    for (uint32_t i = 0; i < TRIAL_OPS; i++) {
        send_key(chain, CR_OP_ENROL, TRIAL_FIRST_ENROLLED + i);
        send_key(chain, CR_OP_KEY, TRIAL_FIRST_ENROLLED + i);
        send_as_group(chain, (struct cr_op){.type = CR_OP_PROFILE, .to = seats[i], .other = group});
    }
    for (uint32_t i = 1; i <= LEAVERS && kind != TRIAL_DRAFT; i++)
        send_as_group(chain,
                      (struct cr_op){.type = CR_OP_VALIDATOR, .to = seats[CR_VALIDATORS_MAX - i]});
    commit(chain, NULL);
    for (uint32_t i = 0; i < TRIAL_OPS && !(kind & TRIAL_NO_ECONOMY); i++)
        send_as_group(chain, (struct cr_op){.type = CR_OP_UNBOND, .to = seats[i], .amount = 1});
    for (uint32_t epoch = 0; epoch < 4; epoch++)
        commit(chain, NULL);
    cr_ledger_check(chain->ledger);
}

static void take_chain(struct chain *chain, struct cr_arena *arena)
{
    const struct cr_state_memory_limits limits = {
        .entries_max = 4096, .expiries_max = 4096, .bytes_max = 8 << 20};
    struct cr_state_memory *memory = cr_state_memory_init(arena, &limits);
    if (memory) chain->host.state = cr_state_memory_keeper(memory);
    chain->host.runner = cr_runner_init(arena);
    chain->ledger = cr_ledger_init(arena, &chain->genesis, &chain->host);
}

static void make_chain(struct chain *chain, uint32_t kind)
{
    struct cr_arena arena;
    chain->host = (struct cr_ledger_host){.context = chain,
                                          .verify = verify,
                                          .verify_vertex = verify_vertex,
                                          .verify_digest = verify_digest,
                                          .on_result = on_result};
    make_genesis(chain, kind);
    cr_arena_init_measure(&arena);
    take_chain(chain, &arena);
    cr_arena_init(&arena, aligned_alloc(64, arena.bytes_used), arena.bytes_used);
    take_chain(chain, &arena);
    cr_ledger_start_genesis(chain->ledger);
    fill_state(chain, kind);
}

/* ---- trials ---- */

static struct cr_trial *new_trial(void)
{
    static void *memory;
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_trial_init(&arena);
    if (memory == NULL) memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    return cr_trial_init(&arena);
}

/* Returns how many operations of an atomic proposal have succeeded before one failed. */
static uint32_t try_proposal(const struct chain *chain, uint8_t *bytes, size_t count)
{
    /* It can only be read: any write to it crashes. */
    const struct cr_state state = {.context = chain->host.state.context,
                                   .get = chain->host.state.get};
    const struct cr_op op = {.value = bytes, .value_bytes = (uint32_t)count};
    struct cr_ledger_tx_result outcome;
    struct cr_view view;
    struct cr_group group;
    struct cr_tx tx;
    trial_replace_marks(chain->ids, IDS, bytes, count);
    cr_view_init(&view, &chain->genesis, &state, cr_ledger_head(chain->ledger), 0);
    view.context.host = &chain->host;
    view.context.tx = &tx;
    if (!cr_approvals_decode(&view.context, &op, &tx) ||
        !cr_groups_find(&view.context, &tx.account, &group))
        return 0;
    cr_trial_run(new_trial(), &view, &outcome);
    const enum cr_result result = outcome.result;
    const uint8_t *results = outcome.ops;
    if (results == NULL || (tx.flags & CR_TX_INDEPENDENT)) return 0;
    uint32_t passed = 0;
    while (passed < tx.ops_count &&
           results[passed] == (result == CR_RESULT_OK ? CR_RESULT_OK : CR_RESULT_ABORTED))
        passed++;
    CR_ASSERT(passed == tx.ops_count ? result == CR_RESULT_OK : results[passed] == result);
    return passed;
}

/* The samples write most only as long as their operations succeed. */
static void start(uint8_t *bytes)
{
    for (uint32_t kind = 0; kind < CHAINS; kind++)
        make_chain(&chains[kind], kind);
    for (size_t i = 0; i < 2 * CR_COUNT_OF(trial_samples); i++) {
        const bool fails = i % 2 == 1;
        const size_t count = trial_build(&trial_samples[i / 2], fails, bytes);
        for (uint32_t kind = 0; kind < CHAINS; kind++) {
            const uint32_t passed = try_proposal(&chains[kind], bytes, count);
            if (kind & TRIAL_NO_ECONOMY || kind == TRIAL_DRAFT) continue;
            CR_ASSERT(passed == TRIAL_OPS - (uint32_t)fails);
        }
    }
}

/* The input is the kind of chain, then a proposal. No proposal reaches a limit of the trial. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t proposal[CR_PROPOSAL_BYTES_MAX];
    if (chains[0].ledger == NULL) start(proposal);
    if (bytes_count == 0 || bytes_count - 1 > sizeof proposal) return 0;
    memcpy(proposal, bytes + 1, bytes_count - 1);
    (void)try_proposal(&chains[bytes[0] % CHAINS], proposal, bytes_count - 1);
    return 0;
}
