/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a new disk gets every true cosigner key from a peer, and keeps no other. */
#include "node/receipts/key_exchange.h"

#include "base/testing/unit.h"
#include "node/receipts/cosigner.h"
#include "store/epochs_internal.h"
#include "store/testing/memory_disk.h"

enum { SEATS = CR_KEYS_ITEMS_MAX + 2, STRANGER = SEATS, PEER = 1 };

static struct cr_genesis genesis;
static struct cr_kept_key keys[SEATS + 1];
static uint8_t request[CR_KEYS_BYTES_MAX], answer[CR_KEYS_BYTES_MAX];

static struct side {
    struct cr_memory_disk *disk;
    struct cr_epochs *file;
    struct cr_endorsements keys;
    struct cr_key_exchange exchange;
} provider, newcomer;

static bool get_nothing(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    (void)context, (void)key, (void)out;
    return false;
}

static struct cr_kept_key endorse(uint32_t seat, uint64_t era, struct cr_public_key *public)
{
    static const struct cr_summary summary = {.index = 1};
    const struct cr_hash effects = cr_summary_digest(&summary);
    uint8_t bytes[CR_SUMMARY_BYTES], frame[CR_COSIGN_BYTES_MAX];
    struct cr_cosign_message message = {.flags = CR_COSIGN_WITH_KEY, .summary = bytes};
    struct cr_kept_key kept = {.seat = seat % SEATS};
    struct cr_secret_key *secret;
    cr_summary_encode(&summary, bytes);
    assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, (uint8_t[32]){(uint8_t)seat}, &secret),
                     CR_OK);
    cr_secret_key_public(secret, public);
    struct cr_consensus_key *key = cr_consensus_key_of(secret);
    struct cr_cosigner *cosigner = cr_cosigner_new(&genesis, "a", era, key);
    const size_t count = cr_cosigner_answer(cosigner, &message, &effects, frame);
    assert_true(cr_cosign_message_decode(frame, count, &message));
    memcpy(&kept.endorsement, message.key, sizeof kept.endorsement);
    cr_cosigner_free(cosigner);
    cr_consensus_key_free(key);
    return kept;
}

static int make_keys(void **state)
{
    struct cr_public_key stranger;
    (void)state;
    genesis.protocol = CR_PROTOCOL_2;
    genesis.validators_count = SEATS;
    for (uint32_t seat = 0; seat < SEATS; seat++)
        keys[seat] = endorse(seat, 0, &genesis.validators[seat].consensus_key);
    keys[STRANGER] = endorse(STRANGER, 0, &stranger);
    return 0;
}

static void restart(struct side *side)
{
    cr_endorsements_close(&side->keys);
    cr_epochs_close(side->file);
    assert_int_equal(cr_epochs_open_with(cr_memory_disk_files(side->disk), "epochs", "epoch",
                                         &side->file, &(struct cr_store_failure){0}),
                     CR_OK);
    assert_true(cr_endorsements_open(&side->keys, side->file));
    side->exchange = (struct cr_key_exchange){.genesis = &genesis, .keys = &side->keys};
}

static int begin(void **state)
{
    (void)state;
    provider = (struct side){.disk = cr_memory_disk_new()};
    newcomer = (struct side){.disk = cr_memory_disk_new()};
    restart(&provider);
    restart(&newcomer);
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 2; i++) {
        struct side *side = i ? &provider : &newcomer;
        cr_endorsements_close(&side->keys);
        cr_epochs_close(side->file);
        cr_memory_disk_free(side->disk);
    }
    return 0;
}

static void provide(const struct cr_kept_key *key)
{
    assert_int_equal(cr_endorsements_add(&provider.keys, key), CR_OK);
}

/* Returns how many keys were sent. */
static uint32_t exchange(void)
{
    struct cr_authors peers = {0};
    struct cr_keys_message message;
    uint32_t sent = 0;
    cr_authors_add(&peers, PEER);
    cr_key_exchange_begin(&newcomer.exchange, &peers);
    while (cr_authors_has(&newcomer.exchange.pending, PEER)) {
        size_t count = cr_key_exchange_request(&newcomer.exchange, PEER, request);
        assert_true(cr_keys_message_decode(request, count, &message));
        count = cr_key_exchange_answer(&provider.exchange, &message, answer);
        assert_true(cr_keys_message_decode(answer, count, &message));
        cr_key_exchange_take(&newcomer.exchange, PEER, &message,
                             &(struct cr_state){.get = get_nothing});
        sent += message.count;
    }
    return sent;
}

static void all_keys_come_once_and_stay(void **state)
{
    (void)state;
    for (uint32_t seat = 0; seat < SEATS; seat++)
        provide(&keys[seat]);
    assert_int_equal(exchange(), SEATS);
    assert_true(cr_authors_has(&newcomer.exchange.compared, PEER));
    restart(&newcomer);
    assert_int_equal(newcomer.keys.count, SEATS);
    assert_int_equal(exchange(), 0);
}

static void no_false_key_is_kept(void **state)
{
    (void)state;
    struct cr_public_key public;
    const struct cr_kept_key of_no_era = endorse(2, CR_ERA_EPOCHS, &public);
    struct cr_kept_key changed = keys[1];
    changed.endorsement.key[0] ^= 1;
    provide(&keys[STRANGER]);
    provide(&changed);
    provide(&of_no_era);
    provide(&keys[3]);
    assert_int_equal(exchange(), 4);
    assert_int_equal(newcomer.keys.count, 1);
    assert_false(cr_authors_has(&newcomer.exchange.compared, PEER));
}

static void a_peer_brings_one_key_of_a_signer(void **state)
{
    (void)state;
    struct cr_kept_key other = keys[0];
    provide(&other);
    other.endorsement.key[0] ^= 1;
    assert_int_equal(cr_endorsements_add(&provider.keys, &other), CR_ERR_EXISTS);
    other.source = PEER;
    provide(&other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_keys_come_once_and_stay, begin, end),
        cmocka_unit_test_setup_teardown(no_false_key_is_kept, begin, end),
        cmocka_unit_test_setup_teardown(a_peer_brings_one_key_of_a_signer, begin, end),
    };
    cr_verifier_use(&cr_verifier_openssl);
    return cmocka_run_group_tests(tests, make_keys, NULL);
}
