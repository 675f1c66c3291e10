/* SPDX-License-Identifier: Apache-2.0 */
/* Tests certificate files, intact and forged, verified from the genesis on as a light client does.
 * Uses real keys: four genesis validators, and a fifth that joins in epoch 3. */
#include "base/testing/unit.h"

#include <stdio.h>

#include "audit/epoch_json.h"
#include "audit/roster.h"
#include "crypto/keys.h"
#include "ledger/epochs/validators.h"

enum { FIRST = 4, SEATS = 5, LAST_EPOCH = 5 };

static struct cr_genesis genesis;
static struct cr_secret_key *keys[SEATS];
static struct cr_genesis_validator everybody[SEATS];
static struct cr_epoch_chain chain;
static struct cr_epoch_proof proof;
static json_t *files[LAST_EPOCH + 1]; /* by epoch, from 2 on */

/* Seat 4 joins in epoch 3, and seat 0 is removed in epoch 5. */
static uint64_t stake_in(uint64_t epoch, uint32_t seat)
{
    if (seat == 4) return epoch >= 3 ? 1 : 0;
    return seat == 0 && epoch >= 5 ? 0 : 1;
}

static uint32_t seats_in(uint64_t epoch)
{
    return epoch >= 3 ? SEATS : FIRST;
}

static json_t *hex(const uint8_t *bytes, size_t count)
{
    static char text[2 * CR_MLDSA65_SIG_BYTES + 1];
    cr_hex_encode(bytes, count, text);
    return json_string(text);
}

static json_t *table_of(uint64_t epoch)
{
    json_t *table = json_array();
    for (uint32_t seat = 0; seat < seats_in(epoch); seat++) {
        const struct cr_genesis_validator *v = &everybody[seat];
        json_t *entry = json_pack("{s:i, s:s, s:I}", "seat", (int)seat, "name", v->name, "stake",
                                  (json_int_t)stake_in(epoch, seat));
        if (seat >= FIRST) {
            json_object_set_new(entry, "address", json_string(v->address));
            json_object_set_new(entry, "consensus_key",
                                hex(v->consensus_key.bytes, CR_MLDSA65_KEY_BYTES));
            json_object_set_new(entry, "transport_key",
                                hex(v->transport_key.bytes, CR_MLDSA65_KEY_BYTES));
        }
        json_array_append_new(table, entry);
    }
    return table;
}

static json_t *vote_of(uint32_t seat, uint32_t signer, const struct cr_epoch *epoch)
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t count;
    const struct cr_hash origin = cr_epoch_origin(&genesis.id, epoch);
    assert_int_equal(cr_sign(keys[signer], (const uint8_t *)CR_EPOCH_CONTEXT,
                             CR_EPOCH_CONTEXT_BYTES, origin.bytes, CR_HASH_BYTES, signature,
                             &count),
                     CR_OK);
    return json_pack("{s:i, s:o}", "seat", (int)seat, "signature", hex(signature, count));
}

static struct cr_epoch epoch_of(uint64_t number)
{
    struct cr_epoch epoch = {.number = number,
                             .index = 10 * number,
                             .digest = {{(uint8_t)number}},
                             .effects_digest = {{(uint8_t)number, 1}}};
    struct cr_genesis_validator table[SEATS];
    memcpy(table, everybody, sizeof table);
    for (uint32_t seat = 0; seat < seats_in(number); seat++)
        table[seat].stake = stake_in(number, seat);
    epoch.committee = cr_validators_hash(CR_PROTOCOL_1, NULL, table, seats_in(number));
    return epoch;
}

/* A certificate signed by all but one of the previous epoch's validators. */
static json_t *make_file(uint64_t number)
{
    const struct cr_epoch epoch = epoch_of(number);
    json_t *votes = json_array();
    bool left_out = false;
    for (uint32_t seat = 0; seat < seats_in(number - 1); seat++) {
        if (stake_in(number - 1, seat) == 0) continue;
        if (left_out) json_array_append_new(votes, vote_of(seat, seat, &epoch));
        left_out = true;
    }
    return json_pack(
        "{s:I, s:I, s:o, s:o, s:o, s:o, s:o}", "epoch", (json_int_t)number, "commit_index",
        (json_int_t)epoch.index, "commit_digest", hex(epoch.digest.bytes, CR_HASH_BYTES),
        "effects_digest", hex(epoch.effects_digest.bytes, CR_HASH_BYTES), "validators_hash",
        hex(epoch.committee.bytes, CR_HASH_BYTES), "validators", table_of(number), "votes", votes);
}

static int begin(void **state)
{
    (void)state;
    cr_verifier_use(&cr_verifier_openssl);
    genesis.id = (struct cr_hash){{1, 2, 3}};
    genesis.validators_count = FIRST;
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        struct cr_genesis_validator *v = &everybody[seat];
        const uint8_t seed[32] = {(uint8_t)(seat + 1)};
        assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, seed, &keys[seat]), CR_OK);
        cr_secret_key_public(keys[seat], &v->consensus_key);
        v->transport_key.alg = CR_ALG_MLDSA65;
        v->transport_key.bytes[0] = (uint8_t)seat;
        snprintf(v->name, sizeof v->name, "node%u", seat);
        snprintf(v->address, sizeof v->address, "127.0.0.1:%u", 7000 + seat);
        v->stake = 1;
        if (seat < FIRST) genesis.validators[seat] = *v;
    }
    for (uint64_t epoch = 2; epoch <= LAST_EPOCH; epoch++)
        files[epoch] = make_file(epoch);
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (uint64_t epoch = 2; epoch <= LAST_EPOCH; epoch++)
        json_decref(files[epoch]);
    for (uint32_t seat = 0; seat < SEATS; seat++)
        cr_secret_key_free(keys[seat]);
    return 0;
}

/* Returns why the certificate was refused, or NULL if it was accepted. */
static const char *add(const json_t *file)
{
    if (!cr_epoch_proof_from_json(file, genesis.validators_count, &proof)) return proof.text;
    return cr_epoch_chain_add(&chain, &proof) ? NULL : chain.text;
}

static void prove_up_to(uint64_t last)
{
    cr_epoch_chain_begin(&chain, &genesis);
    for (uint64_t epoch = 2; epoch <= last; epoch++)
        assert_null(add(files[epoch]));
}

static void expect_refused(uint64_t after, json_t *file, const char *text)
{
    prove_up_to(after);
    const char *why = add(file);
    json_decref(file);
    assert_non_null(why);
    if (!strstr(why, text)) fail_msg("'%s' does not say '%s'", why, text);
    assert_int_equal(chain.epoch, after);
    assert_null(after < LAST_EPOCH ? add(files[after + 1]) : NULL); /* the chain is unchanged */
}

static json_t *copy_of(uint64_t epoch)
{
    return json_deep_copy(files[epoch]);
}

static void validators_are_proven_through_additions_and_removals(void **state)
{
    (void)state;
    prove_up_to(2);
    assert_int_equal(chain.committee.validators_count, FIRST);
    prove_up_to(3);
    assert_true(chain.committee.stake[4] == 1 && chain.committee.total == 5);
    assert_string_equal(chain.validators[4].name, "node4");
    assert_memory_equal(&chain.validators[4].consensus_key, &everybody[4].consensus_key,
                        sizeof chain.validators[4].consensus_key);
    prove_up_to(LAST_EPOCH);
    assert_true(chain.committee.stake[0] == 0 && chain.committee.total == 4);
    assert_false(cr_authors_has(&chain.committee.members, 0));
}

static void missing_epochs_are_refused(void **state)
{
    (void)state;
    expect_refused(1, copy_of(3), "the next one to be proved is 2");
    expect_refused(2, copy_of(4), "the next one to be proved is 3");
    expect_refused(3, copy_of(3), "it is of epoch 3");
}

static uint32_t protocol = CR_PROTOCOL_2;

/* A certificate of `protocol` in which seat 1 has the key of the fifth validator. `signers`
 * has for each seat the number of the key that signs, or '-'. */
static json_t *make_rotated(uint64_t number, const char *signers)
{
    static const struct cr_hash settings;
    struct cr_genesis_validator table[FIRST];
    struct cr_epoch epoch = epoch_of(number);
    json_t *file = make_file(2), *votes = json_array();
    json_t *entry = json_array_get(json_object_get(file, "validators"), 1);
    memcpy(table, everybody, sizeof table);
    table[1].consensus_key = everybody[4].consensus_key;
    epoch.committee = cr_validators_hash(protocol, &settings, table, FIRST);
    for (uint32_t seat = 0; seat < FIRST; seat++) {
        if (signers[seat] == '-') continue;
        json_array_append_new(votes, vote_of(seat, (uint32_t)(signers[seat] - '0'), &epoch));
    }
    json_object_update_new(
        entry, json_pack("{s:s, s:o, s:o}", "address", table[1].address, "consensus_key",
                         hex(table[1].consensus_key.bytes, CR_MLDSA65_KEY_BYTES), "transport_key",
                         hex(table[1].transport_key.bytes, CR_MLDSA65_KEY_BYTES)));
    json_object_update_new(
        file, json_pack("{s:I, s:I, s:o, s:o, s:o, s:i, s:o, s:o}", "epoch", (json_int_t)number,
                        "commit_index", (json_int_t)epoch.index, "commit_digest",
                        hex(epoch.digest.bytes, CR_HASH_BYTES), "effects_digest",
                        hex(epoch.effects_digest.bytes, CR_HASH_BYTES), "validators_hash",
                        hex(epoch.committee.bytes, CR_HASH_BYTES), "protocol", (int)protocol,
                        "settings", hex(settings.bytes, CR_HASH_BYTES), "votes", votes));
    return file;
}

static bool add_rotated(uint64_t number, const char *signers)
{
    json_t *file = make_rotated(number, signers);
    const bool added = add(file) == NULL;
    json_decref(file);
    return added;
}

static void votes_count_by_the_keys_of_the_proven_epoch(void **state)
{
    (void)state;
    expect_refused(1, make_rotated(2, "042-"), "signature of node1");
    expect_refused(1, make_rotated(9, "042-"), "stake 2 of epoch 1 has signed it");
    prove_up_to(1);
    assert_true(add_rotated(2, "012-"));
    assert_false(add_rotated(3, "012-"));
    assert_false(add_rotated(9, "012-"));
    assert_true(add_rotated(3, "042-"));
    assert_true(add_rotated(CR_ERA_EPOCHS - 1, "042-"));
    assert_false(add_rotated(9, "042-"));
    prove_up_to(1);
    assert_true(add_rotated(9, "0423"));
    assert_true(
        cr_public_key_equal(&chain.validators[1].consensus_key, &everybody[4].consensus_key));
}

/* Set up: a chain that goes from protocol 1 to the draft and on to protocol 2, whose tables are
 * hashed differently. Must hold: a certificate counts only with the number of its own protocol. */
static void certificates_follow_a_chain_through_the_draft(void **state)
{
    (void)state;
    prove_up_to(1);
    protocol = CR_PROTOCOL_DRAFT;
    json_t *renamed = make_rotated(3, "0423");
    const bool is_added = add_rotated(2, "012-");
    protocol = CR_PROTOCOL_2;
    assert_true(is_added);
    json_object_set_new(renamed, "protocol", json_integer(CR_PROTOCOL_2));
    assert_non_null(add(renamed));
    json_decref(renamed);
    assert_true(add_rotated(3, "042-"));
}

static void an_unknown_protocol_counts_if_its_table_has_the_known_format(void **state)
{
    (void)state;
    protocol = 77;
    prove_up_to(1);
    assert_false(add_rotated(2, "01--"));
    assert_true(add_rotated(2, "012-"));
    assert_true(add_rotated(9, "042-"));

    json_t *file = make_rotated(2, "012-");
    json_object_set_new(file, "protocol", json_integer(78));
    expect_refused(1, file, "its table is false, or protocol 78 needs a newer program");
    file = make_rotated(2, "012-");
    json_object_del(file, "validators");
    expect_refused(1, file, "protocol 77 needs a newer program");
    file = make_rotated(2, "012-");
    json_object_set_new(file, "protocol", json_integer((INT64_C(1) << 32) + 77));
    expect_refused(1, file, "32 bits");
    protocol = CR_PROTOCOL_2;
}

static void the_trusted_epoch_is_not_skipped(void **state)
{
    (void)state;
    prove_up_to(1);
    chain.trusted = (struct cr_trusted_epoch){.number = 8};
    assert_false(add_rotated(9, "0123"));
    assert_non_null(strstr(chain.text, "--via 8"));
    assert_true(add_rotated(7, "0123"));
}

static void the_roster_has_the_key_of_each_epoch(void **state)
{
    (void)state;
    static struct cr_roster roster;
    json_t *file = make_rotated(9, "0123");
    assert_true(cr_roster_init(&roster, &genesis));
    assert_true(cr_epoch_proof_from_json(file, FIRST, &proof) && cr_roster_add(&roster, &proof));
    for (uint64_t epoch = 1; epoch <= 10; epoch++) {
        assert_true(cr_public_key_equal(&cr_roster_find(&roster, epoch, 1)->consensus_key,
                                        &everybody[epoch < 9 ? 1 : 4].consensus_key));
        assert_int_equal(cr_roster_total(&roster, epoch), FIRST);
    }
    cr_roster_deinit(&roster);
    json_decref(file);
}

static json_t *vote_at(json_t *file, size_t i)
{
    return json_array_get(json_object_get(file, "votes"), i);
}

static void invalid_votes_are_refused(void **state)
{
    (void)state;
    const struct cr_epoch epoch = epoch_of(3);
    /* A signature of another validator, for another epoch, and for another chain. */
    json_t *file = copy_of(3);
    json_array_set_new(json_object_get(file, "votes"), 0, vote_of(1, 2, &epoch));
    expect_refused(2, file, "signature of node1 (seat 1)");
    file = copy_of(3);
    const struct cr_epoch before = epoch_of(2);
    json_array_set_new(json_object_get(file, "votes"), 2, vote_of(3, 3, &before));
    expect_refused(2, file, "signature of node3 (seat 3)");
    genesis.id.bytes[0] ^= 1;
    file = make_file(3);
    genesis.id.bytes[0] ^= 1;
    expect_refused(2, file, "it is of another chain, or forged");
    /* Votes of a validator that only joins in this epoch, and of a removed validator. */
    file = copy_of(3);
    json_array_append_new(json_object_get(file, "votes"), vote_of(4, 4, &epoch));
    expect_refused(2, file, "seat 4 has signed it and has no voice in epoch 2");
    prove_up_to(LAST_EPOCH);
    const struct cr_epoch next = epoch_of(LAST_EPOCH + 1);
    file = make_file(LAST_EPOCH + 1);
    json_array_insert_new(json_object_get(file, "votes"), 0, vote_of(0, 0, &next));
    assert_non_null(strstr(add(file), "seat 0 has signed it and has no voice"));
    json_decref(file);
    /* Fields that were changed after signing. */
    file = copy_of(3);
    json_object_set_new(file, "commit_index", json_integer(31));
    expect_refused(2, file, "does not verify");
}

/* Must hold: exactly a quorum is enough, and a certificate with a repeated signer is refused. */
static void less_than_a_quorum_is_refused(void **state)
{
    (void)state;
    json_t *file = copy_of(3); /* seats 1, 2 and 3 of four: a quorum */
    json_array_remove(json_object_get(file, "votes"), 1);
    expect_refused(2, file, "stake 2 of epoch 2 has signed it, a quorum is 3");
    file = copy_of(3);
    json_array_remove(json_object_get(file, "votes"), 1);
    json_array_insert(json_object_get(file, "votes"), 1, vote_at(file, 0));
    expect_refused(2, file, "one is there twice");
    file = copy_of(3);
    json_array_clear(json_object_get(file, "votes"));
    expect_refused(2, file, "stake 0 of epoch 2");
    file = copy_of(5); /* four votes of five, then three */
    json_array_remove(json_object_get(file, "votes"), 3);
    expect_refused(4, file, "a quorum is 4");
}

/* Must hold: no stake, key, seat or name can be changed, because the table is signed. */
static void changed_tables_of_validators_are_refused(void **state)
{
    (void)state;
    const char *const wrong = "not those whose table was signed";
    json_t *file = copy_of(3);
    json_t *table = json_object_get(file, "validators");
    json_object_set_new(json_array_get(table, 2), "stake", json_integer(2));
    expect_refused(2, file, wrong);
    file = copy_of(3);
    table = json_object_get(file, "validators");
    json_object_set_new(json_array_get(table, 4), "consensus_key",
                        hex(everybody[0].consensus_key.bytes, CR_MLDSA65_KEY_BYTES));
    expect_refused(2, file, wrong);
    file = copy_of(3);
    json_object_set_new(file, "validators", table_of(2));
    expect_refused(2, file, wrong);
    file = copy_of(4);
    json_object_set_new(file, "validators", table_of(2));
    expect_refused(3, file, "it lists 4 seats, the epoch before has 5");
    file = copy_of(3);
    json_object_set_new(file, "validators_hash", hex(genesis.id.bytes, CR_HASH_BYTES));
    expect_refused(2, file, "does not verify");
    file = copy_of(4); /* a different key for a proven seat is ignored */
    table = json_object_get(file, "validators");
    json_object_set_new(json_array_get(table, 4), "consensus_key",
                        hex(everybody[0].consensus_key.bytes, CR_MLDSA65_KEY_BYTES));
    prove_up_to(3);
    assert_null(add(file));
    assert_memory_equal(&chain.validators[4].consensus_key, &everybody[4].consensus_key,
                        sizeof chain.validators[4].consensus_key);
    json_decref(file);
}

/* Set up: former validators sign another history. Must hold: the trusted checkpoint refuses it. */
static void other_histories_than_the_trusted_one_are_refused(void **state)
{
    (void)state;
    const struct cr_epoch epoch = epoch_of(3);
    prove_up_to(2);
    chain.trusted = (struct cr_trusted_epoch){3, cr_epoch_origin(&genesis.id, &epoch)};
    assert_null(add(files[3]));
    assert_null(add(files[4]));
    prove_up_to(2);
    chain.trusted = (struct cr_trusted_epoch){3, {{1}}};
    assert_non_null(strstr(add(files[3]), "this is another history"));
    assert_int_equal(chain.epoch, 2);
}

/* Must hold: a file without one of its members is refused, and the message names the member. */
static void missing_members_are_named(void **state)
{
    (void)state;
    static const char *const names[] = {"epoch",          "commit_index", "commit_digest",
                                        "effects_digest", "validators",   "votes",
                                        "validators_hash"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        char quoted[40];
        json_t *file = copy_of(3);
        json_object_del(file, names[i]);
        snprintf(quoted, sizeof quoted, "'%s'", names[i]);
        expect_refused(2, file, quoted);
    }
    static const char *const of_a_seat[] = {"seat", "stake", "name", "address", "consensus_key"};
    for (size_t i = 0; i < CR_COUNT_OF(of_a_seat); i++) {
        json_t *file = copy_of(3);
        json_object_del(json_array_get(json_object_get(file, "validators"), 4), of_a_seat[i]);
        expect_refused(2, file, of_a_seat[i]);
    }
    json_t *file = copy_of(3);
    json_object_set_new(vote_at(file, 0), "signature", json_string("00ff"));
    expect_refused(2, file, "'signature' is missing, or not 6618 hexadecimal digits");
    file = copy_of(3);
    json_object_set_new(vote_at(file, 2), "seat", json_integer(CR_VALIDATORS_MAX));
    expect_refused(2, file, "vote 2 is of no seat");
    file = copy_of(3);
    json_array_remove(json_object_get(file, "validators"), 1);
    expect_refused(2, file, "entry 1 of 'validators' is of another seat");
    expect_refused(2, json_null(), "'epoch'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(validators_are_proven_through_additions_and_removals),
        cmocka_unit_test(missing_epochs_are_refused),
        cmocka_unit_test(votes_count_by_the_keys_of_the_proven_epoch),
        cmocka_unit_test(certificates_follow_a_chain_through_the_draft),
        cmocka_unit_test(an_unknown_protocol_counts_if_its_table_has_the_known_format),
        cmocka_unit_test(the_trusted_epoch_is_not_skipped),
        cmocka_unit_test(the_roster_has_the_key_of_each_epoch),
        cmocka_unit_test(invalid_votes_are_refused),
        cmocka_unit_test(less_than_a_quorum_is_refused),
        cmocka_unit_test(changed_tables_of_validators_are_refused),
        cmocka_unit_test(missing_members_are_named),
        cmocka_unit_test(other_histories_than_the_trusted_one_are_refused),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
