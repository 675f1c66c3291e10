/* SPDX-License-Identifier: Apache-2.0 */
/* random_operations_test.c: random accounts send all operations with well-formed but hostile
 * fields, directly and in proposals. A second ledger is restarted before every commit,
 * sometimes from a snapshot. CR_SEEDS sets the number of histories. */
#include "base/testing/sample.h"
#include "ledger/accounts.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/organisations.h"
#include "ledger/named_entry.h"
#include "ledger/testing/groups.h"
#include "ledger/testing/seats.h"

enum {
    CROWD = CR_GROUP_MEMBERS_MAX, /* accounts of the genesis */
    ACTIVE = 4,                   /* those of them that send, and as many validators */
    NEWCOMERS = 8,
    GROUPS = 3,
    EXPIRY_COMMITS = 16, /* proposals are valid until a multiple of it */
};

static const enum cr_op_type types[] = {
    CR_OP_REGISTER, CR_OP_TRANSFER, CR_OP_PUT,      CR_OP_DELETE,  CR_OP_EVIDENCE, CR_OP_VALIDATOR,
    CR_OP_GROUP,    CR_OP_PROPOSE,  CR_OP_APPROVE,  CR_OP_KEY,     CR_OP_PROFILE,  CR_OP_SETTINGS,
    CR_OP_DECIDER,  CR_OP_QUOTA,    CR_OP_ENROL,    CR_OP_PREFIX,  CR_OP_GIVE,     CR_OP_JOIN,
    CR_OP_BOND,     CR_OP_UNBOND,   CR_OP_WITHDRAW, CR_OP_UNJAIL,  CR_OP_CLAIM,    CR_OP_COMMISSION,
    CR_OP_PARDON,   CR_OP_CHECK,    CR_OP_LEAVE,    CR_OP_RELEASE, CR_OP_READY};

static struct cr_prng prng;
static struct world *world, *restarted;
static struct cr_hash groups[GROUPS], proposals[4], enrolled; /* the last one */
static uint32_t fresh; /* numbers the keys that nobody has used */
static uint32_t successes[CR_OP_READY + 1];

static uint32_t below(uint32_t count)
{
    return (uint32_t)(cr_prng_next(&prng) % count);
}

/* ---- fields ---- */

static uint64_t any_number(void)
{
    static const uint64_t edges[] = {0, 1, 2, 10, 1000, 10000, UINT32_MAX, 1ull << 62, INT64_MAX};
    return below(2) ? below(200) : edges[below(CR_COUNT_OF(edges))];
}

static struct cr_public_key any_sender(void)
{
    if (below(10) == 0) return test_key(CROWD + below(NEWCOMERS));
    return below(3) ? test_key(below(ACTIVE)) : node_key(below(ACTIVE));
}

static struct cr_hash any_account(void)
{
    const struct cr_public_key key = any_sender();
    if (below(20) == 0) return (struct cr_hash){{0}};
    if (below(20) == 0) return cr_validators_group();
    return below(5) == 0 ? groups[below(GROUPS)] : cr_public_key_account(&key);
}

/* A validator of the genesis, or one that may have joined. */
static uint32_t any_validator(const struct cr_hash *sender)
{
    for (uint32_t i = 0; i < ACTIVE; i++) {
        const struct cr_hash id = test_validator_id(i);
        if (cr_hash_equal(&id, sender) && below(4) > 0) return i;
    }
    return below(4) ? below(ACTIVE) : CR_VALIDATORS_MAX + below(NEWCOMERS);
}

static void set_name(struct cr_op *op)
{
    static const char *const names[] = {"a/", "a/b/", "a/b/c/d/", "a/b/c/d/e/", "/", "a/x", "x"};
    static uint8_t name[CR_STATE_KEY_BYTES_MAX];
    const char *text = names[below(CR_COUNT_OF(names))];
    memset(name, 'n', sizeof name);
    name[sizeof name - 1] = '/';
    op->key = name;
    op->key_bytes = (uint32_t)strlen(text);
    memcpy(name, text, op->key_bytes);
    if (below(5) == 0) op->key_bytes = sizeof name;
}

static void set_public_key(struct cr_op *op, const struct cr_hash *holder)
{
    static uint8_t bytes[1 + CR_KEY_BYTES_MAX], proof[CR_HASH_BYTES + 1];
    const struct cr_public_key key = below(2) ? any_sender() : test_key(fresh++);
    const struct cr_hash digest =
        cr_possession_digest(&world->genesis.id, world->genesis.protocol, op->type, holder);
    bytes[0] = (uint8_t)key.alg;
    memcpy(bytes + 1, key.bytes, cr_alg_key_bytes(key.alg));
    sign_digest(proof, &digest, key.bytes[0]);
    op->value = bytes;
    op->value_bytes = 1 + (uint32_t)cr_alg_key_bytes(key.alg);
    op->proof = proof;
    op->proof_bytes = below(8) ? sizeof proof : 1;
}

static void set_profile(struct cr_op *op, struct cr_profile profile, struct cr_hash holder)
{
    const struct cr_op with = op_with_profile(world, op->type, profile, holder);
    op->value = with.value;
    op->value_bytes = with.value_bytes;
    op->proof = with.proof;
    op->proof_bytes = below(8) ? CR_HASH_BYTES + 1 : 1;
}

/* ---- operations: each is valid until the next one is made ---- */

static struct cr_op any_group(void)
{
    static struct cr_genesis_group rule;
    rule = rule_of(below(3), 0, below(4) ? 1 + below(ACTIVE) : CROWD - 1);
    rule_add(&rule, any_account(), below(2) ? 1 : (uint32_t)any_number());
    return below(2) ? cr_groups_op_of(&rule) : op_change(&rule);
}

static struct cr_op any_setting(void)
{
    static uint8_t bytes[CR_SETTING_BYTES];
    const struct cr_setting *setting = NULL;
    while (setting == NULL)
        setting = cr_setting_find(below(128));
    const uint64_t values[] = {setting->least, setting->least + 1, setting->most, any_number()};
    cr_store_le(bytes, setting->id, 2);
    cr_store_le(bytes + 2, values[below(CR_COUNT_OF(values))], 8);
    return (struct cr_op){.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes};
}

static struct cr_op any_evidence(void)
{
    const uint32_t seat = below(ACTIVE);
    const struct misdeed misdeed = {(enum cr_conflict)(1 + below(3)),
                                    cr_max(1, chain_epoch(world) - below(2)), seat,
                                    below(4) ? ACTIVE : seat};
    return op_evidence(&world->genesis.id, misdeed);
}

static struct cr_op any_op_of(enum cr_op_type type, const struct cr_hash *sender)
{
    static const uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    const uint32_t validator = any_validator(sender);
    struct cr_op op = {.type = type,
                       .to = any_account(),
                       .amount = any_number(),
                       .flags = {below(8) == 0, below(4) == 0}};
    if (below(2)) op.other = any_account();
    op.numbers[0] = below(4) ? INT64_MAX : any_number();
    op.numbers[1] = any_number();
    set_name(&op);
    if (type == CR_OP_GROUP) return any_group();
    if (type == CR_OP_SETTINGS) return any_setting();
    if (type == CR_OP_EVIDENCE) return any_evidence();
    if (type == CR_OP_REGISTER) op.register_key = any_sender();
    if (type == CR_OP_APPROVE) op.to = proposals[below(CR_COUNT_OF(proposals))];
    if (type == CR_OP_PUT) op.value = value;
    if (type == CR_OP_PUT) op.value_bytes = below(8) ? 1 : sizeof value;
    if (type == CR_OP_CHECK && op.flags[0]) op.amount = 0;
    if (type == CR_OP_LEAVE && below(2)) op.to = enrolled;
    if (type == CR_OP_KEY && below(2)) op.to = *sender;
    if (type == CR_OP_KEY && below(4)) set_public_key(&op, &op.to);
    if (type == CR_OP_ENROL) set_public_key(&op, sender);
    if (type >= CR_OP_BOND || type == CR_OP_PROFILE || type == CR_OP_VALIDATOR)
        op.to = test_validator_id(validator);
    if (type == CR_OP_PROFILE && below(4))
        set_profile(&op, profile_with_keys(validator, below(2) ? fresh++ : validator), op.to);
    if (type == CR_OP_JOIN || (type == CR_OP_VALIDATOR && below(2))) {
        set_profile(&op, test_validator(CR_VALIDATORS_MAX + below(NEWCOMERS)), *sender);
        op.flags[0] = false;
    }
    return op;
}

static uint32_t any_ops_count(void)
{
    return below(2) ? 1 : below(8) ? 1 + below(4) : CR_RULE_OPS_MAX + below(2);
}

/* Any operation of this transaction but PROPOSE. */
static struct cr_op any_plain_op(const struct cr_tx *fields)
{
    const enum cr_op_type type = types[below(CR_COUNT_OF(types))];
    const bool fits = type != CR_OP_PROPOSE && (type != CR_OP_CHECK || fields->flags == 0);
    return any_op_of(fits ? type : CR_OP_APPROVE, &fields->account);
}

/* It may be longer than the ledger allows. */
static struct cr_op any_proposal(void)
{
    static uint8_t bytes[UINT16_MAX];
    const struct cr_hash group = below(4) ? groups[below(GROUPS)] : any_account();
    struct cr_tx fields = draft_fields(world, group, 2 * (uint64_t)EXPIRY_COMMITS);
    struct cr_tx_builder builder;
    fields.valid_until_commit -= fields.valid_until_commit % EXPIRY_COMMITS;
    fields.flags = below(2);
    cr_tx_begin(&builder, bytes, sizeof bytes, &fields);
    for (uint32_t i = any_ops_count(); i > 0 && builder.bytes_count < CR_PROPOSAL_BYTES_MAX; i--) {
        const struct cr_op op = any_plain_op(&fields);
        cr_tx_add(&builder, &op);
    }
    assert_int_equal(cr_tx_end(&builder, &proposals[below(CR_COUNT_OF(proposals))]), CR_OK);
    return (struct cr_op){
        .type = CR_OP_PROPOSE, .value = bytes, .value_bytes = (uint32_t)builder.bytes_count};
}

/* Returns the sender. */
static struct cr_hash add_any_tx(void)
{
    struct cr_public_key key = any_sender();
    struct cr_tx fields = tx_fields(world, 0, below(WORLD_TTL));
    bool is_first, may_change;
    fields.account = cr_public_key_account(&key);
    fields.flags = below(2);
    const bool exists = cr_account_keys_find_signer(&world->host.state, chain_epoch(world),
                                                    &fields.account, &key, &is_first, &may_change);
    tx_begin_with(world, key.alg, &fields);
    if (!exists)
        cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_REGISTER, .register_key = key});
    for (uint32_t i = any_ops_count(); i > 0; i--) {
        const struct cr_op op = below(6) ? any_plain_op(&fields) : any_proposal();
        cr_tx_add(&world->builder, &op);
    }
    tx_end(world);
    return fields.account;
}

/* ---- who may do what, judged after the transaction ---- */

/* A seat that was taken in this epoch can change its owner at once, which cannot be told later. */
static bool owns(const struct cr_hash *sender, const struct cr_hash *validator)
{
    struct cr_seat holder;
    for (uint32_t seat = 0;
         cr_seats_find(&world->genesis, &world->host.state, chain_epoch(world), seat, &holder);
         seat++)
        if (cr_hash_equal(&holder.id, validator)) return cr_hash_equal(sender, &holder.owner);
    return true;
}

static bool has_right(const struct cr_hash *sender, const struct cr_op *op)
{
    const struct cr_state *state = &world->host.state;
    const struct cr_settings settings = cr_settings_running(&world->genesis, state);
    const struct cr_hash validators = cr_validators_group();
    const struct cr_enrolment enrolment = cr_organisations_enrolment(state, &op->to);
    const bool decides = cr_hash_equal(sender, &settings.decider);
    const enum cr_op_type type = op->type;
    struct cr_account_keys keys;
    cr_account_keys_get(state, &op->to, &keys);
    const bool was_enrolled =
        !cr_hash_is_zero(&enrolment.organisation) &&
        (enrolment.left_at == 0 || enrolment.left_at > world_head(world)->index);
    const struct cr_hash *guardian = was_enrolled ? &enrolment.organisation : &keys.recovery;
    if (type == CR_OP_VALIDATOR || type == CR_OP_SETTINGS || type == CR_OP_PARDON) return decides;
    if (type == CR_OP_DECIDER) return decides || cr_hash_equal(sender, &validators);
    if (type == CR_OP_QUOTA) return cr_hash_equal(sender, &settings.registrar);
    if (type == CR_OP_PROFILE) return decides || owns(sender, &op->to);
    if ((type >= CR_OP_BOND && type <= CR_OP_WITHDRAW) || type == CR_OP_COMMISSION)
        return owns(sender, &op->to);
    return (type != CR_OP_KEY && type != CR_OP_LEAVE) || cr_hash_equal(sender, &op->to) ||
           cr_hash_equal(sender, guardian);
}

static void check_rights(void *context, const struct cr_ledger_tx_result *result)
{
    struct cr_op op;
    struct cr_public_key key;
    size_t position = 0;
    world_on_result(context, result);
    for (uint32_t i = 0; result->ops && cr_tx_op_next(result->tx, &position, &op); i++) {
        if (result->ops[i] != CR_RESULT_OK) continue;
        assert_true(has_right(&result->tx->account, &op));
        successes[op.type]++;
        if (op.type == CR_OP_ENROL) cr_op_public_key(&op, &key);
        if (op.type == CR_OP_ENROL) enrolled = cr_public_key_account(&key);
    }
}

/* ---- what a failed transaction must leave alone ---- */

struct rest {
    struct cr_hash sender_key, sender_keys_key; /* a key that is due is written before its use */
    uint64_t sum;
};

static void add_to_rest(void *context, const struct cr_hash *key,
                        const struct cr_state_value *value)
{
    enum { QUOTA_AT = 4, QUOTA_BYTES = CR_HASH_BYTES + 4 * 8 }; /* with name and enrolled */
    struct rest *rest = context;
    const uint8_t kind = value->bytes[0];
    if (kind == CR_ENTRY_RECENT || kind == CR_ENTRY_ECONOMY || kind == CR_ENTRY_ALLOWANCE ||
        cr_hash_equal(key, &rest->sender_key) || cr_hash_equal(key, &rest->sender_keys_key))
        return;
    const struct cr_hash hash = kind == CR_ENTRY_ORGANISATION
                                    ? cr_hash_of(value->bytes + QUOTA_AT, QUOTA_BYTES)
                                    : cr_hash_of(value->bytes, value->count);
    rest->sum += cr_load_le(hash.bytes, 8);
}

/* cr_ledger_check proves that the balance of the sender has lost nothing but the fee. */
static uint64_t sum_of_rest(const struct cr_hash *sender)
{
    const struct cr_state *state = &world->host.state;
    struct rest rest = {
        cr_entry_key(CR_ENTRY_ACCOUNT, sender->bytes, CR_HASH_BYTES),
        cr_entry_key((enum cr_entry_kind)CR_ENTRY_ACCOUNT_KEYS, sender->bytes, CR_HASH_BYTES), 0};
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        state->scan(state->context, bucket, add_to_rest, &rest);
    return rest.sum;
}

/* ---- histories ---- */

static bool accept_signature(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context;
    return key->alg == tx->sig_alg;
}

static struct world *open_chain(uint32_t seed)
{
    const uint32_t seats = seed % 4 == 3 ? CR_VALIDATORS_MAX - seed / 4 % 2 : ACTIVE + 3;
    struct world *chain = (seed % 2 ? economy_new : chain_new)(seats, 1000, 1000000);
    struct cr_genesis *genesis = &chain->genesis;
    chain->host.verify = accept_signature;
    genesis->protocol = chain->host.newest_protocol = test_protocol_of(seed);
    genesis->params.tx_ttl_max = 16;
    genesis->accounts[DECIDER].balance = 1000000;
    for (uint32_t i = WORLD_ACCOUNTS; i < CROWD; i++)
        genesis->accounts[genesis->accounts_count++].key = test_key(i);
    for (uint32_t i = 0; i < GROUPS; i++) {
        genesis->groups[genesis->groups_count++] = rule_of(1 + i / 2, 0, i ? CROWD : ACTIVE);
        groups[i] = rule_id(&genesis->groups[i]);
    }
    if (seed % 3 == 2) genesis->operator_account = groups[0];
    if (seed % 2) chain_set(chain, "fee_operation", 1);
    if (seed % 2) chain_set(chain, "emission", 1000);
    return chain_start(chain);
}

static void import_entry(void *context, const struct cr_hash *key,
                         const struct cr_state_value *value)
{
    const struct cr_state *state = context;
    struct cr_entry_recent recent;
    state->put(state->context, key, value->bytes, value->count);
    if (cr_entry_decode_recent(value->bytes, value->count, &recent) == CR_OK)
        state->expiry_put(state->context, recent.valid_until_commit, key);
}

/* A snapshot has nothing but the entries. */
static void import_snapshot(void)
{
    const struct cr_state *state = &world->host.state;
    cr_state_memory_clear(restarted->memory);
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        state->scan(state->context, bucket, import_entry, &restarted->host.state);
}

static void commit_to_both(void)
{
    if (below(20) == 0) import_snapshot();
    void *memory = world_restart(restarted, world_head(world));
    memcpy(restarted->payload, world->payload, world->payload_bytes);
    restarted->payload_bytes = world->payload_bytes;
    restarted->txs_count = world->txs_count;
    restarted->closing = world->closing;
    world->unchecked = !world->closing;
    world_commit(world);
    world_commit(restarted);
    expect_same_head(world_head(restarted), world_head(world));
    free(memory);
}

static void run_history(uint32_t seed, uint32_t commits)
{
    prng = cr_prng_stream(seed, 17, 0);
    fresh = 1000;
    world = open_chain(seed);
    restarted = open_chain(seed);
    world->host.on_result = check_rights;
    restarted->unchecked = true;
    for (uint32_t i = 0; i < commits; i++) {
        const struct cr_hash sender = add_any_tx();
        const bool is_alone = below(4) == 0;
        const uint64_t before = is_alone ? sum_of_rest(&sender) : 0;
        for (uint32_t more = is_alone ? 0 : below(12); more > 0; more--)
            add_any_tx();
        world->closing = !is_alone && below(5) == 0;
        commit_to_both();
        if (is_alone && world->results[0].result != CR_RESULT_OK)
            assert_int_equal(sum_of_rest(&sender), before);
    }
    world_close(world);
    world_close(restarted);
}

static void random_operations_break_no_rule(void **unused)
{
    const char *wanted = getenv("CR_SEEDS");
    const uint32_t usual = test_is_exhaustive() ? 8 : 3;
    const uint32_t seeds = wanted ? (uint32_t)strtoul(wanted, NULL, 10) : usual;
    (void)unused;
    uint32_t seed = 0;
    while (seed < seeds)
        run_history(seed++, 100);
    /* Compilers order the draws differently, so a rare success may need some more. */
    for (size_t i = 0; i < CR_COUNT_OF(types); i++) {
        while (successes[types[i]] == 0 && seed < 64)
            run_history(seed++, 100);
        if (successes[types[i]] == 0) fail_msg("operation %d never succeeded", types[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(random_operations_break_no_rule)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
