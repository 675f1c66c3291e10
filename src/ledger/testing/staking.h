/* SPDX-License-Identifier: Apache-2.0 */
/* staking.h: the fixture of the tests of staking, on top of ledger/testing.h. Test account 0
 * decides and has no money; account 1 is rich. The owner of a genesis validator is the account of
 * its consensus key; a validator that joins is owned by a test account. */
#ifndef CR_LEDGER_TESTING_STAKING_H
#define CR_LEDGER_TESTING_STAKING_H

#include "ledger/epochs/signal.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/rules.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/offences.h"
#include "ledger/staking/stake.h"
#include "ledger/staking/votes.h"
#include "ledger/testing.h"
#include "wire/epoch_cert.h"
#include "wire/op_form.h"

enum { DECIDER = 0, BANK = 1, STRANGER = 2, ROUNDS = 100 };
#define ONE          CR_REPUTATION_ONE
#define BANK_BALANCE (UINT64_C(1) << 56)

static inline struct cr_public_key node_key(uint32_t validator)
{
    struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
    test_validator_key(key.bytes, validator, 0);
    return key;
}

/* A signature is valid if it begins with the first bytes of the key. */
static inline bool verify_by_key(void *context, const struct cr_public_key *key,
                                 const struct cr_vertex *vertex)
{
    (void)context;
    return memcmp(vertex->signature, key->bytes, 8) == 0;
}

/* ---- a chain ---- */

/* All validators serve perfectly. The caller may change the genesis before chain_start. */
static inline struct world *chain_new(uint32_t members, uint64_t votes, uint64_t balance)
{
    struct world *world = world_new();
    struct cr_genesis *genesis = &world->genesis;
    world->host.verify_vertex = verify_by_key;
    world_set_validators(world, members, votes);
    world_set_protocol(world, CR_PROTOCOL_2);
    genesis->operator_account = test_account(DECIDER);
    genesis->accounts[DECIDER].balance = 0;
    genesis->accounts[BANK].balance = BANK_BALANCE;
    for (uint32_t i = 0; i < members; i++)
        genesis->accounts[genesis->accounts_count++] =
            (struct cr_genesis_account){node_key(i), balance};
    return world;
}

static inline struct world *chain_start(struct world *world)
{
    cr_ledger_start_genesis(world->ledger);
    return world;
}

/* With the economy on, open joining, and two epochs of unbonding. */
static inline struct world *economy_new(uint32_t members, uint64_t votes, uint64_t balance)
{
    struct world *world = chain_new(members, votes, balance);
    chain_set(world, "economy", 1);
    chain_set(world, "open_joining", 1);
    chain_set(world, "unbonding_ms", 2 * WORLD_EPOCH_MS);
    return world;
}

static inline uint64_t chain_epoch(const struct world *world)
{
    return world_head(world)->epoch.number;
}

static inline void end_epochs(struct world *world, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        world->closing = true;
        world_commit(world);
    }
}

/* Executes a recovery commit. `excluded` has a bit for each seat. */
static inline void begin_era(struct world *world, uint64_t excluded)
{
    const struct cr_commit commit = {.epoch = cr_era_start(chain_epoch(world)) + CR_ERA_EPOCHS - 1,
                                     .excluded = {{excluded}}};
    world->recovery = &commit;
    end_epochs(world, 1);
    world->recovery = NULL;
}

/* From now on its node is down, or up again. */
static inline void set_running(struct world *world, uint32_t seat, bool runs)
{
    world->counts.score_sums[seat] = runs ? ONE : 0;
    world->counts.seen[seat] = world->counts.last_seen[seat] = runs ? ROUNDS : 0;
}

/* ---- reading ---- */

static inline struct cr_stake stake_at(const struct world *world, uint32_t seat)
{
    return cr_stake_get(&world->genesis, &world->host.state, chain_epoch(world), seat);
}

static inline struct cr_economy economy_of(const struct world *world)
{
    return cr_economy_get(&world->genesis, &world->host.state);
}

static inline struct cr_entry_committee votes_in(const struct world *world, uint64_t epoch)
{
    struct cr_entry_committee votes;
    assert_true(cr_validators_stakes(&world->genesis, &world->host.state, epoch, &votes));
    return votes;
}

/* If the epoch ended now, with all its nodes running. */
static inline struct cr_entry_committee next_votes(const struct world *world)
{
    struct cr_entry_committee next;
    assert_true(cr_rules_next_votes(&world->genesis, &world->host.state, chain_epoch(world), 0,
                                    &next, NULL));
    return next;
}

static inline uint64_t balance_of(const struct world *world, struct cr_public_key key)
{
    const struct cr_hash id = cr_public_key_account(&key);
    struct cr_account account;
    assert_true(cr_ledger_find_account(&world->host.state, &id, &account));
    return account.balance;
}

static inline void expect_votes(struct cr_entry_committee votes, uint32_t count,
                                const uint64_t *expected)
{
    assert_int_equal(votes.count, count);
    for (uint32_t seat = 0; seat < count; seat++)
        assert_int_equal(votes.stake[seat], expected[seat]);
}
#define LIST(...)                                          \
    CR_COUNT_OF(((uint64_t[]){__VA_ARGS__})), (uint64_t[]) \
    {                                                      \
        __VA_ARGS__                                        \
    }
#define EXPECT_VOTES(world, ...) \
    expect_votes(votes_in(world, chain_epoch(world)), LIST(__VA_ARGS__))
#define EXPECT_NEXT_VOTES(world, ...) expect_votes(next_votes(world), LIST(__VA_ARGS__))

/* ---- operations ---- */

static inline void tx_begin_as(struct world *world, struct cr_public_key key)
{
    struct cr_tx fields = tx_fields(world, 0, WORLD_TTL);
    fields.account = cr_public_key_account(&key);
    tx_begin_with(world, key.alg, &fields);
}

/* Executes one operation in a commit of its own. */
static inline enum cr_result run_as(struct world *world, struct cr_public_key key, struct cr_op op)
{
    tx_begin_as(world, key);
    cr_tx_add(&world->builder, &op);
    return tx_run(world);
}

static inline struct cr_op op_on(enum cr_op_type type, uint32_t validator, uint64_t amount)
{
    return (struct cr_op){.type = type, .to = test_validator_id(validator), .amount = amount};
}

/* For a genesis validator. */
static inline enum cr_result by_owner(struct world *world, enum cr_op_type type, uint32_t validator,
                                      uint64_t amount)
{
    return run_as(world, node_key(validator), op_on(type, validator, amount));
}

static inline enum cr_result by_decider(struct world *world, enum cr_op_type type,
                                        uint32_t validator, uint64_t amount)
{
    return run_as(world, test_key(DECIDER), op_on(type, validator, amount));
}

static inline enum cr_result add_validator(struct world *world, uint32_t validator, uint64_t votes)
{
    const struct cr_profile profile = test_validator(validator);
    tx_begin(world, DECIDER, 0);
    tx_add_validator(world, &profile, votes);
    return tx_run(world);
}

static inline enum cr_result name_standby(struct world *world, uint32_t validator, uint64_t votes)
{
    struct cr_op op = op_on(CR_OP_VALIDATOR, validator, votes);
    op.flags[0] = true;
    return run_as(world, test_key(DECIDER), op);
}

static inline struct cr_op op_exit(uint32_t validator)
{
    struct cr_op op = op_on(CR_OP_UNBOND, validator, 0);
    op.flags[0] = true;
    return op;
}

static inline struct cr_op op_commission(uint32_t validator, struct cr_hash account, uint64_t bps)
{
    struct cr_op op = op_on(CR_OP_COMMISSION, validator, bps);
    op.other = account;
    return op;
}

/* A signature as world_verify_digest wants it. */
static inline void sign_digest(uint8_t *signature, const struct cr_hash *digest, uint8_t key_start)
{
    memcpy(signature, digest, CR_HASH_BYTES);
    signature[CR_HASH_BYTES] = key_start;
}

/* With a proof of possession for `holder`. Valid until the next call. */
static inline struct cr_op op_with_profile(const struct world *world, enum cr_op_type type,
                                           struct cr_profile profile, struct cr_hash holder)
{
    static uint8_t bytes[CR_PROFILE_BYTES_MAX], proof[CR_MLDSA65_SIG_BYTES];
    const struct cr_hash digest =
        cr_possession_digest(&world->genesis.id, world->genesis.protocol, type, &holder);
    sign_digest(proof, &digest, profile.consensus_key[0]);
    return (struct cr_op){.type = type,
                          .value = bytes,
                          .value_bytes = cr_profile_encode(&profile, bytes),
                          .proof = proof,
                          .proof_bytes = sizeof proof};
}

static inline enum cr_result join(struct world *world, uint32_t owner, uint32_t validator,
                                  uint64_t amount)
{
    struct cr_op op =
        op_with_profile(world, CR_OP_JOIN, test_validator(validator), test_account(owner));
    op.amount = amount;
    return run_as(world, test_key(owner), op);
}

static inline enum cr_result change_setting(struct world *world, const char *name, uint64_t value)
{
    uint8_t bytes[CR_SETTING_BYTES];
    cr_store_le(bytes, cr_setting_named(name)->id, 2);
    cr_store_le(bytes + 2, value, 8);
    return run_as(
        world, test_key(DECIDER),
        (struct cr_op){.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes});
}

/* Appends the signal of a genesis validator. */
static inline void tx_signal(struct world *world, uint32_t seat, uint32_t protocol)
{
    uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    const uint8_t signature[CR_SIG_BYTES_MAX] = {'V'};
    struct cr_tx_builder builder;
    (void)cr_signal_build(&world->genesis, &world->genesis.validators[seat].consensus_key, protocol,
                          cr_signal_valid_until(WORLD_TTL, world_head(world)->index), &builder,
                          bytes);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, CR_MLDSA65_SIG_BYTES);
    tx_raw(world, bytes, (uint32_t)count);
}

/* ---- evidence ---- */

struct misdeed {
    enum cr_conflict conflict;
    uint64_t epoch;
    uint32_t seat;
    uint32_t signer; /* the validator whose key signs */
};

static inline size_t prove_by_vertices(struct misdeed m, uint8_t *out)
{
    static struct cr_header header;
    static uint8_t heads[2][CR_HEADER_BYTES_MAX];
    uint8_t signature[CR_MLDSA65_SIG_BYTES] = {0};
    size_t counts[2];
    memset(&header, 0, sizeof header);
    header.epoch = m.epoch;
    header.author = m.seat;
    header.validators_count = m.seat + 1;
    header.commit_index = 3;
    memcpy(signature, node_key(m.signer).bytes, 8);
    for (uint32_t i = 0; i < 2; i++) {
        header.round = m.conflict == CR_CONFLICT_STATEMENT ? 7 + i : 7;
        header.commit_digest.bytes[0] = (uint8_t)(i + 1);
        counts[i] = cr_vertex_encode_head(&header, CR_ALG_MLDSA65, signature, sizeof signature,
                                          heads[i], sizeof heads[i]);
    }
    return cr_evidence_encode(heads[0], counts[0], heads[1], counts[1], out);
}

static inline size_t prove_by_votes(const struct cr_hash *chain, struct misdeed m, uint8_t *out)
{
    static uint8_t votes[2][CR_EPOCH_VOTE_BYTES];
    struct cr_epoch_cert certs[2];
    for (uint32_t i = 0; i < 2; i++) {
        certs[i] = (struct cr_epoch_cert){
            .epoch = {.number = m.epoch + 1, .index = 5 + i}, .votes_count = 1, .votes = votes[i]};
        const struct cr_hash origin = cr_epoch_origin(chain, &certs[i].epoch);
        cr_store_le(votes[i], m.seat, 2);
        sign_digest(votes[i] + 2, &origin, node_key(m.signer).bytes[0]);
    }
    return cr_epoch_evidence_encode(&certs[0], &certs[1], out);
}

/* Valid until the next call. */
static inline struct cr_op op_evidence(const struct cr_hash *chain, struct misdeed m)
{
    static uint8_t bytes[CR_EVIDENCE_BYTES_MAX];
    const size_t count = m.conflict == CR_CONFLICT_EPOCH ? prove_by_votes(chain, m, bytes)
                                                         : prove_by_vertices(m, bytes);
    assert_true(count > 0);
    return (struct cr_op){.type = CR_OP_EVIDENCE, .value = bytes, .value_bytes = (uint32_t)count};
}

static inline enum cr_result report(struct world *world, uint32_t seat, enum cr_conflict conflict,
                                    uint64_t epoch)
{
    const struct misdeed m = {conflict, epoch, seat, seat};
    return run_as(world, test_key(BANK), op_evidence(&world->genesis.id, m));
}

#endif
