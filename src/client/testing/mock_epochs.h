/* SPDX-License-Identifier: Apache-2.0 */
/* mock_epochs.h: a chain of two validators with real keys, as its nodes show it in JSON.
 *
 * Epoch n begins after commit 10 n, and commit c has the time 1000 c. The first validator has the
 * stake 2 in the epochs 5 and 6, 3 from epoch 10 on, and else 1. A recovery keeps epoch 8. */
#ifndef CR_CLIENT_TESTING_MOCK_EPOCHS_H
#define CR_CLIENT_TESTING_MOCK_EPOCHS_H

#include "client/testing/mock_nodes.h"

#include "audit/epoch_chain.h"
#include "config/genesis/genesis_file.h"
#include "ledger/epochs/validators.h"

enum { SEATS = 2, LAST_EPOCH = 12, KEPT_EPOCH = 8, KEPT_COMMIT = 85, RECOVERY = CR_ERA_EPOCHS };

static struct cr_genesis genesis;
static struct cr_secret_key *consensus_keys[SEATS];
static const struct cr_hash kept_digest = {{KEPT_COMMIT}}, settings_hash = {{7}};

static inline void make_genesis(const char *path)
{
    struct cr_config_failure failure;
    struct cr_public_key key;
    (void)snprintf(genesis.chain, sizeof genesis.chain, "test");
    genesis.timestamp_ms = 1;
    genesis.validators_count = SEATS;
    assert_true(cr_genesis_profile("lan", &genesis.params));
    for (uint8_t i = 0; i < SEATS; i++) {
        struct cr_genesis_validator *v = &genesis.validators[i];
        *v = (struct cr_genesis_validator){.name = {(char)('a' + i)}, .stake = 1};
        (void)snprintf(v->address, sizeof v->address, "127.0.0.1:%d", 7000 + i);
        cr_secret_key_free(test_transport_key((uint8_t)v->name[0], &v->consensus_key));
        cr_secret_key_free(test_transport_key(i, &v->transport_key));
    }
    assert_int_equal(cr_genesis_save(&genesis, path, &failure), CR_OK); /* sorts the seats */
    for (uint32_t seat = 0; seat < SEATS; seat++)
        consensus_keys[seat] = test_transport_key((uint8_t)genesis.validators[seat].name[0], &key);
}

static inline json_t *signature_of(int seat, const char *context, struct cr_hash digest)
{
    uint8_t bytes[CR_SIG_BYTES_MAX];
    size_t count;
    assert_int_equal(cr_sign(consensus_keys[seat], (const uint8_t *)context, strlen(context),
                             digest.bytes, CR_HASH_BYTES, bytes, &count),
                     CR_OK);
    return cr_json_hex(bytes, count);
}

/* The cosigner key is `number`, followed by zeros. */
static inline json_t *make_endorsement(int seat, int era, uint8_t number)
{
    struct cr_endorsement e = {.key = {number}};
    cr_store_le(e.era, (uint64_t)era, sizeof e.era);
    return json_pack(
        "{s:i, s:i, s:o, s:o, s:o}", "seat", seat, "era", era, "key",
        cr_json_hex(e.key, sizeof e.key), "consensus_key",
        cr_json_hex(genesis.validators[seat].consensus_key.bytes, CR_MLDSA65_KEY_BYTES),
        "signature",
        signature_of(seat, CR_COSIGNER_CONTEXT, cr_endorsement_digest(&e, &genesis.id)));
}

static inline json_t *make_certificate_after(uint64_t number, uint64_t index)
{
    struct cr_genesis_validator table[SEATS] = {genesis.validators[0], genesis.validators[1]};
    if (number == 5 || number == 6) table[0].stake = 2;
    if (number >= 10 && number < RECOVERY) table[0].stake = 3;
    const struct cr_summary summary = {.index = index, .timestamp_ms = 1000 * index};
    const struct cr_commit closing = {.index = index,
                                      .epoch = number - 1,
                                      .previous = kept_digest,
                                      .row = CR_ROW_CLASSIC,
                                      .closing = true,
                                      .recovery = true,
                                      .timestamp_ms = summary.timestamp_ms};
    const struct cr_epoch epoch = {
        .number = number,
        .index = index,
        .digest = number == RECOVERY ? cr_commit_digest(&closing) : kept_digest,
        .effects_digest = cr_summary_digest(&summary),
        .committee = cr_validators_hash(CR_PROTOCOL_2, &settings_hash, table, SEATS)};
    const struct cr_hash origin = cr_epoch_origin(&genesis.id, &epoch);
    json_t *seats = json_array(), *votes = json_array();
    for (int seat = 0; seat < SEATS; seat++) {
        json_array_append_new(seats, json_pack("{s:i, s:s, s:i}", "seat", seat, "name",
                                               table[seat].name, "stake", (int)table[seat].stake));
        json_array_append_new(votes, json_pack("{s:i, s:o}", "seat", seat, "signature",
                                               signature_of(seat, CR_EPOCH_CONTEXT, origin)));
    }
    uint8_t bytes[CR_SUMMARY_BYTES];
    cr_summary_encode(&summary, bytes);
    json_t *json =
        json_pack("{s:i, s:i, s:i, s:o, s:o}", "epoch", (int)number, "commit_index", (int)index,
                  "protocol", CR_PROTOCOL_2, "validators", seats, "votes", votes);
    json_object_set_new(json, "origin", cr_json_id(&origin));
    json_object_set_new(json, "genesis_id", cr_json_id(&genesis.id));
    json_object_set_new(json, "commit_digest", cr_json_id(&epoch.digest));
    json_object_set_new(json, "effects_digest", cr_json_id(&epoch.effects_digest));
    json_object_set_new(json, "validators_hash", cr_json_id(&epoch.committee));
    json_object_set_new(json, "settings", cr_json_id(&settings_hash));
    json_object_set_new(json, "summary", cr_json_hex(bytes, sizeof bytes));
    return json;
}

static inline json_t *make_certificate(uint64_t number)
{
    return make_certificate_after(number, number == RECOVERY ? KEPT_COMMIT + 1 : 10 * number);
}

#endif
