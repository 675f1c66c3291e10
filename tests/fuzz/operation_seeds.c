/* SPDX-License-Identifier: Apache-2.0 */
/* operation_seeds.c: the seeds with proposals and transactions of protocol 2. */
#include <stdlib.h>

#include "seeds.h"
#include "trial_samples.h"
#include "wire/epoch_cert.h"
#include "wire/testing/sample.h"

static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
static uint8_t bytes[2 * CR_PROPOSAL_BYTES_MAX];

/* Writes a proposal, and the same with a signature; returns the length of the proposal. */
static uint32_t put_proposal(const char *name, const struct cr_op *ops, uint32_t count)
{
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes, CR_PROPOSAL_BYTES_MAX, &(struct cr_tx){.valid_until_commit = 9});
    for (uint32_t i = 0; i < count; i++)
        cr_tx_add(&builder, &ops[i]);
    if (cr_tx_end(&builder, &id) != CR_OK) exit(EXIT_FAILURE);
    const uint32_t signed_bytes = (uint32_t)builder.bytes_count;
    cr_seeds_write("proposal_fuzz", name, bytes, signed_bytes);
    builder.bytes_max = sizeof bytes;
    cr_seeds_write("tx_fuzz", name, bytes,
                   cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature));
    return signed_bytes;
}

static void put_proposals(void)
{
    static const uint8_t text[CR_MEMBER_BYTES] = {2, 0, 'a', '/'};
    static const uint8_t key[1 + CR_MLDSA44_KEY_BYTES] = {CR_ALG_MLDSA44};
    static uint8_t inner[CR_PROPOSAL_BYTES_MAX], profile[CR_PROFILE_BYTES_MAX];
    static uint8_t keys[2 * CR_MLDSA65_KEY_BYTES];
    struct cr_prng prng = cr_prng_stream(1, 7, 2);
    const struct cr_op small[] = {
        {.type = CR_OP_TRANSFER, .amount = INT64_MAX},
        {.type = CR_OP_PUT, .key = text, .key_bytes = 4, .value = text, .value_bytes = 2},
        {.type = CR_OP_VALIDATOR, .amount = 1},
        {.type = CR_OP_GROUP, .amount = 1, .value = text, .value_bytes = CR_MEMBER_BYTES},
        {.type = CR_OP_SETTINGS, .value = text, .value_bytes = CR_SETTING_BYTES},
        {.type = CR_OP_APPROVE, .flags = {true}},
        {.type = CR_OP_QUOTA, .amount = 1, .numbers = {2, 3}},
        {.type = CR_OP_PREFIX, .key = text, .key_bytes = 4},
        {.type = CR_OP_UNBOND, .amount = 5}};
    const uint32_t count = put_proposal("small", small, CR_COUNT_OF(small));
    const struct cr_op large[] = {
        {.type = CR_OP_PROPOSE, .value = memcpy(inner, bytes, count), .value_bytes = count},
        {.type = CR_OP_KEY, .value = key, .value_bytes = sizeof key, .other = {{1}}},
        {.type = CR_OP_PROFILE,
         .value = profile,
         .value_bytes = cr_sample_profile(&prng, false, keys, profile),
         .proof = text,
         .proof_bytes = 4}};
    (void)put_proposal("nested", large, 1);
    (void)put_proposal("keys", large + 1, 2);
    struct cr_op others[] = {large[1],
                             large[2],
                             {.type = CR_OP_GIVE, .key = text, .key_bytes = 4},
                             {.type = CR_OP_DECIDER},
                             {.type = CR_OP_BOND},
                             {.type = CR_OP_WITHDRAW},
                             {.type = CR_OP_UNJAIL},
                             {.type = CR_OP_CLAIM},
                             {.type = CR_OP_COMMISSION},
                             {.type = CR_OP_PARDON}};
    others[0].type = CR_OP_ENROL;
    others[1].type = CR_OP_JOIN;
    (void)put_proposal("staking", others, CR_COUNT_OF(others));
}

/* What the draft does not have. */
static void put_new_forms(void)
{
    static const uint8_t text[] = {'a', '/'}, keys[2][CR_MLDSA65_KEY_BYTES] = {{1}, {2}};
    static uint8_t encoded[CR_PROFILE_BYTES_MAX];
    const struct cr_profile profile = {
        .name = "n", .consensus_key = keys[0], .transport_key = keys[1], .is_long = true};
    const struct cr_op ops[] = {
        {.type = CR_OP_CHECK, .key = text, .key_bytes = 2, .flags = {true}},
        {.type = CR_OP_CHECK, .key = text, .key_bytes = 2, .amount = 67},
        {.type = CR_OP_CHECK, .key = text, .key_bytes = 2, .value = text, .value_bytes = 1},
        {.type = CR_OP_CHECK, .key = text, .key_bytes = 2},
        {.type = CR_OP_QUOTA, .amount = CR_NUMBER_STAYS, .numbers = {2, CR_NUMBER_STAYS}},
        {.type = CR_OP_LEAVE},
        {.type = CR_OP_RELEASE, .key = text, .key_bytes = 2},
        {.type = CR_OP_READY},
        {.type = CR_OP_PROFILE,
         .value = encoded,
         .value_bytes = cr_profile_encode(&profile, encoded)}};
    (void)put_proposal("checks", ops, CR_COUNT_OF(ops) - 1);
    (void)put_proposal("long-profile", ops + CR_COUNT_OF(ops) - 1, 1);
}

/* ---- trials ---- */

/* The first byte of a seed is the kind of chain (trial_samples.h). */
static void put_trial(const char *name, uint8_t kind, const struct cr_op *ops, size_t count)
{
    struct cr_tx_builder builder;
    bytes[0] = kind;
    trial_begin(&builder, bytes + 1, TRIAL_GROUP);
    for (size_t i = 0; i < count; i++)
        cr_tx_add(&builder, &ops[i]);
    cr_seeds_write("trial_fuzz", name, bytes, 1 + trial_end(&builder));
}

static void put_small_trials(void)
{
    static const uint8_t key[] = {'p', '/', 0}, prefix[] = {'p', '/', 'q', '/'};
    static const uint8_t setting[CR_SETTING_BYTES] = {44, 0, 1};
    uint8_t members[CR_MEMBER_BYTES] = {[CR_HASH_BYTES] = 1};
    const struct cr_hash other = trial_mark(TRIAL_OUTSIDER), seat = trial_mark(TRIAL_FIRST_SEAT);
    memcpy(members, other.bytes, CR_HASH_BYTES);
    const struct cr_op ops[] = {
        {.type = CR_OP_DELETE, .key = key, .key_bytes = sizeof key},
        {.type = CR_OP_CHECK, .key = key, .key_bytes = sizeof key, .flags = {true}},
        {.type = CR_OP_PUT, .key = key, .key_bytes = sizeof key},
        {.type = CR_OP_TRANSFER, .to = other, .amount = 1},
        {.type = CR_OP_PREFIX, .key = prefix, .key_bytes = sizeof prefix, .to = other},
        {.type = CR_OP_RELEASE, .key = prefix, .key_bytes = sizeof prefix},
        {.type = CR_OP_QUOTA, .to = other, .amount = CR_NUMBER_STAYS},
        {.type = CR_OP_GROUP, .amount = 1, .value = members, .value_bytes = sizeof members},
        {.type = CR_OP_SETTINGS, .value = setting, .value_bytes = sizeof setting},
        {.type = CR_OP_DECIDER, .to = trial_mark(TRIAL_VALIDATORS)},
        {.type = CR_OP_COMMISSION, .to = seat, .other = other, .amount = 100},
        {.type = CR_OP_BOND, .to = seat, .amount = 1},
        {.type = CR_OP_PARDON, .to = trial_mark(UINT8_MAX)},
        {.type = CR_OP_UNJAIL, .to = seat}};
    put_trial("records", 0, ops, 4);
    put_trial("decisions", 0, ops + 4, 6);
    put_trial("money", 0, ops + 10, 4);
    put_trial("protocol-2", TRIAL_PROTOCOL_2, ops, CR_COUNT_OF(ops));
}

/* Seat 3 has signed two ends of the epoch before the running one. */
static struct cr_op make_evidence(void)
{
    static const uint8_t vote[CR_EPOCH_VOTE_BYTES] = {3};
    static uint8_t encoded[CR_EPOCH_EVIDENCE_BYTES];
    const struct cr_epoch_cert one = {{.number = 6, .index = 1}, 1, vote};
    const struct cr_epoch_cert other = {{.number = 6, .index = 2}, 1, vote};
    return (struct cr_op){.type = CR_OP_EVIDENCE,
                          .value = encoded,
                          .value_bytes = (uint32_t)cr_epoch_evidence_encode(&one, &other, encoded)};
}

static void put_large_trials(void)
{
    static const uint8_t keys[2][CR_MLDSA65_KEY_BYTES] = {{1, 9}, {2, 9}};
    static const uint8_t key[1 + CR_MLDSA44_KEY_BYTES] = {CR_ALG_MLDSA44, 9, 9};
    static uint8_t encoded[CR_PROFILE_BYTES_MAX];
    const struct cr_profile profile = {
        .name = "ia", .address = "h:2", .consensus_key = keys[0], .transport_key = keys[1]};
    struct cr_op op = {.type = CR_OP_PROFILE,
                       .to = trial_mark(TRIAL_FIRST_SEAT), /* which has that name */
                       .amount = 5,
                       .value = encoded,
                       .value_bytes = cr_profile_encode(&profile, encoded),
                       .proof = key,
                       .proof_bytes = 1};
    put_trial("new-keys", 0, &op, 1);
    encoded[1] = 'z';
    op.type = CR_OP_JOIN;
    put_trial("join", 0, &op, 1);
    op.type = CR_OP_VALIDATOR;
    put_trial("add", TRIAL_NO_ECONOMY, &op, 1);
    op.type = CR_OP_ENROL;
    op.value = key;
    op.value_bytes = sizeof key;
    put_trial("enrol", 0, &op, 1);
    op = make_evidence();
    put_trial("evidence", 0, &op, 1);
}

void cr_seeds_write_operations(void)
{
    put_proposals();
    put_new_forms();
    put_small_trials();
    put_large_trials();
    bytes[0] = 0;
    for (size_t i = 0; i < CR_COUNT_OF(trial_samples); i++)
        cr_seeds_write("trial_fuzz", trial_samples[i].name, bytes,
                       1 + trial_build(&trial_samples[i], true, bytes + 1));
}
