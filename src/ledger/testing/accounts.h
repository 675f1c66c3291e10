/* SPDX-License-Identifier: Apache-2.0 */
/* accounts.h: signatures that name their key, and the operations of docs/spec/accounts.md,
 * for the fixture of ledger/testing.h. Person 0 is the deciding account and the registrar. */
#ifndef CR_LEDGER_TESTING_ACCOUNTS_H
#define CR_LEDGER_TESTING_ACCOUNTS_H

#include "ledger/testing/groups.h"

enum { MARK_BYTES = 8 }; /* of the key, after the first byte of a signature */

/* A signature without the mark of a key is one by the first key of its account. */
static inline bool verify_marked(void *context, const struct cr_public_key *key,
                                 const struct cr_tx *tx)
{
    const struct cr_hash account = cr_public_key_account(key);
    (void)context;
    if (tx->signature[0] != 'V') return false;
    if (cr_load_le(tx->signature + 1, MARK_BYTES) == 0)
        return cr_hash_equal(&account, &tx->account);
    return memcmp(tx->signature + 1, key->bytes, MARK_BYTES) == 0;
}

static inline struct world *accounts_world_new(void)
{
    struct world *world = groups_world_new();
    world->host.verify = verify_marked;
    world->genesis.operator_account = test_account(0);
    return world;
}

static inline struct world *accounts_world_open(void)
{
    struct world *world = accounts_world_new();
    cr_ledger_start_genesis(world->ledger);
    return world;
}

static inline void end_epoch(struct world *world)
{
    world->closing = true;
    world_commit(world);
}

/* Appends a transaction with these fields, signed by `key`; returns its id. */
static inline struct cr_hash add_signed(struct world *world, const struct cr_tx *fields,
                                        const struct cr_public_key *key, struct cr_op op)
{
    tx_begin_with(world, key->alg, fields);
    cr_tx_add(&world->builder, &op);
    const struct cr_hash id = tx_end(world);
    memcpy(world->payload + world->payload_bytes - cr_alg_sig_bytes(key->alg) + 1, key->bytes,
           MARK_BYTES);
    return id;
}

/* Executes one operation of a person, signed by test_key(`key`), in a commit of its own. */
static inline enum cr_result send_signed(struct world *world, uint32_t person, uint32_t key,
                                         struct cr_op op)
{
    const struct cr_tx fields = tx_fields(world, person, WORLD_TTL);
    const struct cr_public_key signer = test_key(key);
    add_signed(world, &fields, &signer, op);
    world_commit(world);
    return world->results[0].result;
}

/* Any account can send it, and it changes nothing. */
static inline struct cr_op op_nothing(void)
{
    return (struct cr_op){.type = CR_OP_TRANSFER, .to = test_account(0)};
}

static inline struct cr_op op_register(struct cr_public_key key)
{
    return (struct cr_op){.type = CR_OP_REGISTER, .register_key = key};
}

/* Adds a key and its proof for `holder`. The views are valid until the next call. */
static inline struct cr_op with_key(const struct world *world, struct cr_op op,
                                    struct cr_public_key key, struct cr_hash holder)
{
    static uint8_t value[1 + CR_KEY_BYTES_MAX], proof[CR_HASH_BYTES + 1];
    const struct cr_hash digest =
        cr_possession_digest(&world->genesis.id, world->genesis.protocol, op.type, &holder);
    value[0] = (uint8_t)key.alg;
    memcpy(value + 1, key.bytes, cr_alg_key_bytes(key.alg));
    memcpy(proof, digest.bytes, CR_HASH_BYTES);
    proof[CR_HASH_BYTES] = key.bytes[0];
    op.value = value;
    op.value_bytes = 1 + (uint32_t)cr_alg_key_bytes(key.alg);
    op.proof = proof;
    op.proof_bytes = sizeof proof;
    return op;
}

static inline struct cr_op op_key(const struct world *world, uint32_t person, uint32_t key)
{
    const struct cr_op op = {.type = CR_OP_KEY, .to = test_account(person)};
    return with_key(world, op, test_key(key), op.to);
}

static inline struct cr_op op_enrol(const struct world *world, uint32_t organisation, uint32_t key)
{
    return with_key(world, (struct cr_op){.type = CR_OP_ENROL}, test_key(key),
                    test_account(organisation));
}

static inline struct cr_op op_quota(struct cr_hash account, struct cr_quota quota)
{
    return (struct cr_op){.type = CR_OP_QUOTA,
                          .to = account,
                          .amount = quota.transactions,
                          .numbers = {quota.bytes, quota.accounts}};
}

#define NO_LIMITS ((struct cr_quota){INT64_MAX, INT64_MAX, INT64_MAX})

/* Makes a person an organisation without limits, and lets it enrol another. */
static inline void enrol(struct world *world, uint32_t organisation, uint32_t person)
{
    EXPECT(send_op(world, 0, op_quota(test_account(organisation), NO_LIMITS)), OK);
    EXPECT(send_op(world, organisation, op_enrol(world, organisation, person)), OK);
}

/* Executes one operation that the consensus key of a seat of the genesis has signed. */
static inline enum cr_result send_as_validator(struct world *world, uint32_t seat, struct cr_op op)
{
    struct cr_tx fields = tx_fields(world, 0, WORLD_TTL);
    fields.account = test_validator_id(seat);
    add_signed(world, &fields, &world->genesis.validators[seat].consensus_key, op);
    world_commit(world);
    return world->results[0].result;
}

#endif
