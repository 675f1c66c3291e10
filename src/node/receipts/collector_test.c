/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a validator signs only what it has executed, and no peer can spoil a signed tree head. */
#include "node/receipts/collector.h"

#include <stdlib.h>

#include "base/testing/unit.h"
#include "node/receipts/cosigner.h"
#include "store/epochs_internal.h"
#include "store/testing/memory_disk.h"

enum { SEATS = 4 };

static const struct cr_summary summary = {.index = 7, .timestamp_ms = 5000, .log_size = 3};
static struct cr_genesis genesis;
static struct cr_collector collector;
static struct cr_cosigners all;
static struct cr_consensus_key *keys[SEATS];
static struct cr_memory_disk *disk;
static struct cr_cosigned file;
static struct cr_epochs *epochs;
static struct cr_endorsements endorsements;
static uint8_t frame[CR_COSIGN_BYTES_MAX];

static void restart(void)
{
    memset(&collector, 0, sizeof collector);
    collector.genesis = &genesis;
    collector.endorsements = &endorsements;
    cr_endorsements_close(&endorsements);
    cr_epochs_close(epochs);
    assert_int_equal(
        cr_epochs_open_with(file.io, "epochs", "epoch", &epochs, &(struct cr_store_failure){0}),
        CR_OK);
    assert_true(cr_endorsements_open(&endorsements, epochs));
    cr_collector_use(&collector, &all);
    cr_collector_begin(&collector, CR_TREE_OF_LOG, &summary);
}

/* The stakes are 1, 2, 3 and 4. */
static void open_all(void)
{
    all = (struct cr_cosigners){.quorum = 7, .count = SEATS};
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        struct cr_public_key key;
        struct cr_secret_key *secret;
        assert_int_equal(
            cr_secret_key_from_seed(CR_ALG_MLDSA65, (uint8_t[32]){(uint8_t)seat}, &secret), CR_OK);
        cr_secret_key_public(secret, &key);
        keys[seat] = cr_consensus_key_of(secret);
        all.seats[seat] = (struct cr_cosigner_seat){
            seat + 1U, {(char)('a' + seat)}, cr_hash_of(key.bytes, CR_MLDSA65_KEY_BYTES)};
    }
    disk = cr_memory_disk_new();
    file.io = cr_memory_disk_files(disk);
    file.fd = cr_files_open(file.io, CR_NO_FOLDER, "cosigned", O_RDWR | O_CREAT);
    restart();
}

static void close_all(void)
{
    for (uint32_t seat = 0; seat < SEATS; seat++)
        cr_consensus_key_free(keys[seat]);
    cr_files_close(file.io, file.fd);
    cr_endorsements_close(&endorsements);
    cr_epochs_close(epochs);
    epochs = NULL;
    cr_memory_disk_free(disk);
}

static size_t answer(uint32_t seat, struct cr_consensus_key *key, uint64_t era,
                     const struct cr_summary *executed)
{
    struct cr_cosigner *cosigner = cr_cosigner_new(&genesis, all.seats[seat].name, era, key);
    const struct cr_hash effects = cr_summary_digest(executed);
    struct cr_cosign_message request;
    uint8_t bytes[CR_COSIGN_BYTES_MAX];
    assert_true(cr_cosign_message_decode(
        bytes, cr_collector_request(&collector, CR_TREE_OF_LOG, seat, bytes), &request));
    const size_t count = cr_cosigner_answer(cosigner, &request, &effects, frame);
    cr_cosigner_free(cosigner);
    return count;
}

static struct cr_signed_head *take(uint32_t seat, size_t count)
{
    struct cr_cosign_message message;
    assert_true(cr_cosign_message_decode(frame, count, &message));
    return cr_collector_take(&collector, seat, &message);
}

static struct cr_signed_head *ask(uint32_t seat)
{
    return take(seat, answer(seat, keys[seat], 0, &summary));
}

static void another_history_is_not_signed(void **state)
{
    (void)state;
    open_all();
    assert_int_equal(answer(1, keys[1], 0, &(struct cr_summary){.index = 7}), 0);
    close_all();
}

static void only_right_answers_count(void **state)
{
    (void)state;
    open_all();
    assert_null(ask(0));
    assert_null(ask(2));
    assert_null(take(3, answer(3, keys[1], 0, &summary)));
    assert_null(take(3, answer(3, keys[3], 1000000000, &summary)));
    assert_int_equal(endorsements.count, 2);
    const size_t count = answer(3, keys[3], 0, &summary), in_key = count - 100, in_signature = 300;
    frame[in_key] ^= 1;
    assert_null(take(3, count));
    frame[in_key] ^= 1;
    frame[in_signature] ^= 1;
    assert_null(take(3, count));
    struct cr_signed_head *head = ask(3);
    assert_non_null(head);
    assert_non_null(memmem(head->note, head->count, "/d ", 3));
    assert_null(memmem(head->note, head->count, "/a ", 3)); /* is not needed */
    free(head);
    close_all();
}

static void a_restart_keeps_keys_and_a_whole_head(void **state)
{
    (void)state;
    open_all();
    assert_true(!ask(0) && !ask(1));
    struct cr_signed_head *head = ask(3);
    cr_cosigned_put_head(&file, head);
    head->summary.index++;
    cr_cosigned_put_head(&file, head);
    restart();
    assert_int_equal(cr_authors_count(&collector.keyed), 3);
    for (uint32_t damaged = 0; damaged < 2; damaged++) {
        struct cr_signed_head *kept = cr_cosigned_get_head(&file);
        assert_int_equal(kept->summary.index, head->summary.index - damaged);
        assert_memory_equal(kept->note, head->note, head->count);
        cr_memory_disk_flip(disk, "cosigned", 8000);
        free(kept);
    }
    free(head);
    close_all();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_history_is_not_signed),
        cmocka_unit_test(only_right_answers_count),
        cmocka_unit_test(a_restart_keeps_keys_and_a_whole_head),
    };
    cr_verifier_use(&cr_verifier_openssl);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
