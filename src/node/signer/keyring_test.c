/* SPDX-License-Identifier: Apache-2.0 */
/* What a hostile node can get from a signer. */
#include "node/signer/keyring.h"

#include <unistd.h>

#include "base/prng.h"
#include "node/signer/signed_headers.h"
#include "store/testing.h"
#include "wire/evidence.h"
#include "wire/tx.h"

static struct cr_keyring ring;
static struct cr_public_key key;
static struct cr_hash account;
static union cr_key_answer answer;
static const struct cr_hash genesis_id = {{7}};

static enum cr_err ask(enum cr_key_use use, const void *body, size_t count)
{
    static uint8_t bytes[CR_KEY_REQUEST_BYTES_MAX];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    struct cr_store_failure failure;
    cr_write_le(&out, use, 1);
    cr_write_bytes(&out, &genesis_id, sizeof genesis_id);
    cr_write_bytes(&out, &account, sizeof account);
    cr_write_bytes(&out, body, count);
    return cr_keyring_answer(&ring, bytes, out.position, &answer, &failure);
}

static enum cr_err add_key(uint32_t number)
{
    struct cr_secret_key *secret;
    uint8_t seed[32] = {0};
    cr_store_le(seed, number, 4);
    assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, seed, &secret), CR_OK);
    cr_secret_key_public(secret, &key);
    cr_secret_key_free(secret);
    account = cr_public_key_account(&key);
    return ask(CR_KEY_ADD, seed, sizeof seed);
}

static int set_up(void **state)
{
    const int failed = test_setup(state);
    ring.folder = test_root;
    return failed || add_key(0) != CR_OK;
}

static int tear_down(void **state)
{
    return !cr_keyring_close(&ring) || test_teardown(state);
}

static struct cr_header header_of(uint64_t epoch, uint32_t round, uint64_t index)
{
    return (struct cr_header){.epoch = epoch,
                              .round = round,
                              .validators_count = 4,
                              .commit_index = index,
                              .commit_digest = {{1}},
                              .executed_index = index,
                              .effects_digest = {{2}},
                              .checkpoint_index = index,
                              .state_root = {{3}}};
}

static enum cr_err ask_vertex(struct cr_header header)
{
    uint8_t bytes[CR_HEADER_BYTES_MAX];
    return ask(CR_KEY_VERTEX, bytes, cr_header_encode(&header, bytes, sizeof bytes));
}

/* The judge is the rule of the chain. At times the signer restarts, or gets its key again. */
static void no_two_signed_headers_are_evidence(void **state)
{
    (void)state;
    enum { TRIES = 400 };
    static struct cr_header got[TRIES];
    struct cr_prng prng = cr_prng_stream(32, 0, 0);
    uint32_t count = 0;
    for (uint32_t i = 0; i < TRIES; i++) {
        const uint64_t dice = cr_prng_next(&prng);
        const uint64_t index = 1 + i / 8 + dice % 3 + (dice % 11 == 0 ? CR_STATEMENTS_KEPT : 0);
        struct cr_header *h = &got[count];
        *h = header_of(1 + (i + dice % 13) / 100, 1 + i / 2 + (uint32_t)(dice % 2), index);
        h->timestamp_ms = i;
        h->commit_digest.bytes[1] = dice % 7 == 0;
        h->effects_digest.bytes[1] = dice % 7 == 1;
        h->state_root.bytes[1] = dice % 7 == 2;
        if (dice % 17 == 0) assert_true(cr_keyring_close(&ring) && add_key(0) == CR_OK);
        if (ask_vertex(*h) != CR_OK) continue;
        for (uint32_t k = 0; k < count; k++)
            assert_int_equal(cr_header_conflict(h, &got[k]), CR_CONFLICT_NONE);
        count++;
    }
    assert_in_range(count, TRIES / 10, TRIES - 1);
}

static bool has_witnessed(void)
{
    assert_int_equal(ask(CR_KEY_WITNESS, "", 0), CR_OK);
    return !cr_hash_is_zero(&answer.witnessed);
}

/* After a restart its file may be old, and a key that is added again may have signed elsewhere. */
static void a_signer_vouches_only_for_what_it_has_seen(void **state)
{
    (void)state;
    assert_int_equal(ask_vertex(header_of(1, 1, 1)), CR_OK);
    assert_true(has_witnessed());
    assert_true(cr_keyring_close(&ring));
    assert_false(has_witnessed());
    assert_int_equal(ask_vertex(header_of(1, 2, 1)), CR_OK);
    assert_int_equal(add_key(0), CR_OK);
    assert_false(has_witnessed());
}

static void an_honest_node_can_repeat_a_request_and_fall_behind(void **state)
{
    (void)state;
    assert_int_equal(ask_vertex(header_of(2, 5, 90)), CR_OK);
    assert_int_equal(ask_vertex(header_of(2, 5, 90)), CR_OK);
    assert_int_equal(ask_vertex(header_of(2, 6, 80)), CR_OK);
    assert_int_equal(ask(CR_KEY_LAST, "", 0), CR_OK);
    assert_int_equal(cr_load_le(answer.last.epoch, 8), 2);
    assert_int_equal(cr_load_le(answer.last.round, 4), 6);
}

static void a_damaged_record_is_not_taken_for_none(void **state)
{
    (void)state;
    assert_int_equal(ask_vertex(header_of(2, 5, 90)), CR_OK);
    assert_int_equal(pwrite(ring.open[0].headers, "", 1, 16), 1); /* the round */
    assert_int_equal(ask_vertex(header_of(2, 5, 91)), CR_ERR_CORRUPT);
}

static enum cr_err ask_epoch(uint64_t number, uint64_t index)
{
    uint8_t bytes[CR_EPOCH_CERT_HEAD_BYTES];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    const struct cr_epoch_cert cert = {.epoch = {.number = number, .index = index}};
    cr_epoch_cert_write(&out, &cert);
    return ask(CR_KEY_EPOCH, bytes, sizeof bytes);
}

static void an_epoch_has_one_origin(void **state)
{
    (void)state;
    assert_int_equal(ask_epoch(3, 50), CR_OK);
    assert_int_equal(ask_epoch(3, 50), CR_OK);
    assert_int_equal(ask_epoch(3, 51), CR_ERR_EXISTS);
    assert_int_equal(ask_epoch(4, 60), CR_OK);
    assert_int_equal(ask_epoch(3, 51), CR_ERR_EXISTS);
}

static enum cr_err ask_tx(struct cr_hash sender, struct cr_op second)
{
    static uint8_t bytes[CR_KEY_REQUEST_BYTES_MAX - CR_KEY_HEAD_BYTES];
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.account = sender});
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_REGISTER, .register_key = key});
    cr_tx_add(&builder, &second);
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    return ask(CR_KEY_TX, bytes, builder.bytes_count);
}

static void no_money_moves(void **state)
{
    (void)state;
    static const uint8_t proof[CR_EVIDENCE_BYTES_MAX];
    const struct cr_op report = {
        .type = CR_OP_EVIDENCE, .value = proof, .value_bytes = sizeof proof};
    assert_int_equal(ask_tx(account, report), CR_OK);
    assert_int_equal(ask_tx(genesis_id, report), CR_ERR_MALFORMED);
    assert_int_equal(ask_tx(account, (struct cr_op){.type = CR_OP_TRANSFER, .amount = 1}),
                     CR_ERR_MALFORMED);
}

static void added_keys_neither_replace_one_nor_fill_the_disk(void **state)
{
    (void)state;
    assert_int_equal(ask(CR_KEY_ADD, &genesis_id, sizeof genesis_id), CR_ERR_MISMATCH);
    for (uint32_t i = 1; i < CR_KEYRING_KEYS_MAX; i++)
        assert_int_equal(add_key(i), CR_OK);
    assert_int_equal(add_key(CR_KEYRING_KEYS_MAX), CR_ERR_FULL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_signer_vouches_only_for_what_it_has_seen, set_up,
                                        tear_down),
        TEST(no_two_signed_headers_are_evidence),
        TEST(an_honest_node_can_repeat_a_request_and_fall_behind),
        TEST(a_damaged_record_is_not_taken_for_none),
        TEST(an_epoch_has_one_origin),
        TEST(no_money_moves),
        TEST(added_keys_neither_replace_one_nor_fill_the_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
