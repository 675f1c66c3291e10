/* SPDX-License-Identifier: Apache-2.0 */
/* contracts.h: puppets on a chain of protocol 3, for the fixture of ledger/testing.h. */
#ifndef CR_LEDGER_TESTING_CONTRACTS_H
#define CR_LEDGER_TESTING_CONTRACTS_H

#include "ledger/contracts/contract.h"
#include "ledger/epochs/signal.h"
#include "ledger/testing/accounts.h"
#include "ledger/testing/puppet.h"

enum { OWNER = 1, CALLER = 2, TEST_FUEL = 1000 * 1000 };

static const struct script nothing;

/* The caller may still change the genesis. */
static inline struct world *contracts_world_new(void)
{
    struct world *world = accounts_world_new();
    world->genesis.protocol = world->host.newest_protocol = CR_PROTOCOL_3;
    world->genesis.params.round_delay_us = 5000;
    world->genesis.params.idle_delay_us = 1000 * 1000;
    return world;
}

static inline struct world *contracts_world_open(void)
{
    struct world *world = contracts_world_new();
    cr_ledger_start_genesis(world->ledger);
    return world;
}

/* Its node knows all protocols. */
static inline struct world *contracts_world_open_at(uint32_t protocol)
{
    struct world *world = contracts_world_new();
    world->genesis.protocol = protocol;
    world->host.newest_protocol = CR_PROTOCOL_NEWEST;
    cr_ledger_start_genesis(world->ledger);
    return world;
}

/* By the decider; it holds when this returns. */
static inline void set_setting(struct world *world, const char *name, uint64_t value)
{
    uint8_t bytes[CR_SETTING_BYTES];
    cr_store_le(bytes, cr_setting_named(name)->id, 2);
    cr_store_le(bytes + 2, value, 8);
    const struct cr_op op = {.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes};
    EXPECT(send_op(world, 0, op), OK);
    if (strcmp(name, "protocol") != 0) end_epoch(world);
}

static inline void upgrade_to_protocol(struct world *world, uint32_t protocol)
{
    uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    const uint8_t signature[CR_MLDSA65_SIG_BYTES] = {'V'};
    set_setting(world, "protocol", protocol);
    const uint64_t until = cr_signal_valid_until(WORLD_TTL, world_head(world)->index);
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        struct cr_tx_builder builder;
        (void)cr_signal_build(&world->genesis, &world->genesis.validators[seat].consensus_key,
                              protocol, until, &builder, bytes);
        const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, sizeof signature);
        tx_raw(world, bytes, (uint32_t)count);
    }
    end_epoch(world);
    assert_int_equal(cr_ledger_protocol(world->ledger), protocol);
}

/* Returns its code. */
static inline struct cr_hash store_puppet(struct world *world, int32_t variant)
{
    const struct puppet_module module = puppet_module(variant);
    const struct cr_op op = {
        .type = CR_OP_CODE, .value = module.bytes, .value_bytes = module.count};
    EXPECT(send_op(world, OWNER, op), OK);
    return cr_hash_of(module.bytes, module.count);
}

static inline struct cr_op with_script(struct cr_op op, const struct script *script)
{
    op.value = script->bytes;
    op.value_bytes = script->count;
    op.fuel = TEST_FUEL;
    return op;
}

static inline struct cr_op op_deploy(struct cr_hash code, const struct script *init)
{
    return with_script(
        (struct cr_op){.type = CR_OP_DEPLOY, .other = code, .owner = test_account(OWNER)}, init);
}

static inline struct cr_op op_call(struct cr_hash contract, const struct script *script)
{
    const struct cr_op op = {
        .type = CR_OP_CALL, .to = contract, .key = (const uint8_t *)"run", .key_bytes = 3};
    return with_script(op, script);
}

/* With a code of zeros it changes nothing yet. */
static inline struct cr_op op_upgrade(struct cr_hash contract, struct cr_hash code,
                                      const struct script *migrate)
{
    const struct cr_op op = {
        .type = CR_OP_UPGRADE, .to = contract, .other = code, .numbers = {CR_NUMBER_STAYS}};
    return with_script(op, migrate);
}

/* Of the last transaction or proposal. */
static inline struct cr_step last_step(const struct world *world, uint32_t operation)
{
    struct cr_step step;
    assert_true(cr_trace_find(world->results[world->results_count - 1].trace, operation, &step));
    return step;
}

/* Returns the id, as its trace shows it. */
static inline struct cr_hash deploy(struct world *world, struct cr_op op)
{
    struct cr_hash sender;
    struct cr_op start;
    EXPECT(send_op(world, OWNER, op), OK);
    struct cr_step step = last_step(world, 0);
    assert_true(cr_action_next(&step.actions, &sender, &start));
    assert_int_equal(start.type, CR_OP_START);
    return start.to;
}

static inline struct cr_hash deploy_puppet(struct world *world)
{
    return deploy(world, op_deploy(store_puppet(world, 0), &nothing));
}

static inline enum cr_result play(struct world *world, struct cr_hash contract,
                                  const struct script *script)
{
    return send_op(world, CALLER, op_call(contract, script));
}

static inline uint64_t balance_of(const struct world *world, struct cr_hash id)
{
    struct cr_account account;
    assert_true(cr_ledger_find_account(&world->host.state, &id, &account));
    return account.balance;
}

static inline struct cr_contract get_contract(const struct world *world, struct cr_hash id)
{
    struct cr_contract contract;
    assert_true(cr_contracts_find(&world->host.state, &id, &contract));
    return contract;
}

/* "ID/key", valid until the next call. */
static inline const char *key_of(struct cr_hash contract, const char *key)
{
    static char text[CR_STATE_KEY_BYTES_MAX + 1];
    cr_hex_encode(contract.bytes, sizeof contract.bytes, text);
    snprintf(text + strlen(text), sizeof text - strlen(text), "/%s", key);
    return text;
}

/* Asserts the value of a contract's record, or its absence if `value` is NULL. */
static inline void expect_own(const struct world *world, struct cr_hash contract, const char *key,
                              const char *value)
{
    const char *whole = key_of(contract, key);
    struct cr_record record;
    const bool found = cr_ledger_find_record(&world->host.state, (const uint8_t *)whole,
                                             (uint32_t)strlen(whole), &record);
    assert_int_equal(found, value != NULL);
    if (!found || value == NULL) return;
    assert_true(cr_hash_equal(&record.owner, &contract));
    assert_int_equal(record.value_bytes, strlen(value));
    assert_memory_equal(record.value, value, record.value_bytes);
}

#endif
