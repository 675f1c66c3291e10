/* SPDX-License-Identifier: Apache-2.0 */
/* A signer whose key is in a token. The test plays the token worker, unless it starts one. */
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "crypto/new_file.h"
#include "node/signer/keyring.h"
#include "store/testing.h"
#include "wire/tx.h"

#define KEY_URI "pkcs11:token=t;object=" CR_TOKEN_LABEL_PREFIX "0123456789abcdef"

static const struct cr_pkcs11_place token_place = {.module = "/module.so", .uri = "pkcs11:token=t"};
static struct cr_keyring ring;
static struct cr_token token;
static struct cr_hash account;
static union cr_key_answer answer;
static struct cr_store_failure failure;
static int worker;

static int set_up(void **state)
{
    const struct cr_pkcs11_file file = {
        .place = {.module = "/module.so", .uri = KEY_URI, .timeout_ms = CR_PKCS11_TIMEOUT_MS},
        .public.alg = CR_ALG_MLDSA65};
    char text[CR_PKCS11_FILE_BYTES], id[2 * CR_HASH_BYTES + 1], path[sizeof test_root + 80];
    int ends[2];
    if (test_setup(state) || socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) != 0) return 1;
    token = (struct cr_token){.worker = ends[0]};
    worker = ends[1];
    ring = (struct cr_keyring){.folder = test_root, .token = &token};
    account = cr_public_key_account(&file.public);
    cr_hex_encode(account.bytes, CR_HASH_BYTES, id);
    (void)snprintf(path, sizeof path, "%s/%s.key", test_root, id);
    return !cr_new_file(path, text, cr_pkcs11_file_encode(&file, text), CR_READERS_OWNER);
}

static int tear_down(void **state)
{
    (void)close(worker);
    (void)close(token.worker);
    (void)wait(NULL);
    return !cr_keyring_close(&ring) || test_teardown(state);
}

static void restore_records(uint64_t epoch)
{
    assert_int_equal(cr_keyring_restore_records(&ring, &account, epoch, &failure), CR_OK);
}

static enum cr_err ask(enum cr_key_use use, const void *body, size_t count)
{
    uint8_t bytes[CR_KEY_HEAD_BYTES + CR_HEADER_BYTES_MAX] = {(uint8_t)use};
    memcpy(bytes + 1 + CR_HASH_BYTES, &account, sizeof account);
    memcpy(bytes + CR_KEY_HEAD_BYTES, body, count);
    return cr_keyring_answer(&ring, bytes, CR_KEY_HEAD_BYTES + count, &answer, &failure);
}

static enum cr_err ask_vertex(uint64_t epoch, uint32_t round, uint64_t timestamp_ms)
{
    uint8_t bytes[CR_HEADER_BYTES_MAX];
    const struct cr_header header = {
        .epoch = epoch, .round = round, .validators_count = 4, .timestamp_ms = timestamp_ms};
    return ask(CR_KEY_VERTEX, bytes, cr_header_encode(&header, bytes, sizeof bytes));
}

static enum cr_err ask_epoch(uint64_t number)
{
    uint8_t bytes[CR_EPOCH_CERT_HEAD_BYTES];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    cr_epoch_cert_write(&out, &(struct cr_epoch_cert){.epoch = {.number = number, .index = 50}});
    return ask(CR_KEY_EPOCH, bytes, sizeof bytes);
}

static enum cr_err ask_possession(uint8_t operation)
{
    const struct cr_key_possession body = {.protocol = {3}, .operation = operation};
    return ask(CR_KEY_POSSESSION, &body, sizeof body);
}

/* For the running request, or else for the next one. */
static void queue_signature(uint8_t mark)
{
    const struct cr_token_reply reply = {.answer.signature = {mark}};
    assert_int_equal(send(worker, &reply, sizeof reply, 0), sizeof reply);
}

static uint32_t take_requests(void)
{
    uint32_t count = 0;
    while (recv(worker, &(uint8_t){0}, 1, MSG_DONTWAIT) > 0)
        count++;
    return count;
}

/* The token hangs. It gets no other vertex of that round, and its late answer is used. */
static void an_unanswered_vertex_counts_as_signed(void **state)
{
    (void)state;
    restore_records(0);
    assert_int_equal(ask_vertex(1, 1, 100), CR_ERR_BUSY);
    assert_int_equal(ask(CR_KEY_LAST, "", 0), CR_ERR_BUSY);
    queue_signature(1);
    assert_true(cr_keyring_close(&ring));
    assert_int_equal(ask_vertex(1, 1, 200), CR_ERR_EXISTS);
    assert_int_equal(ask_vertex(1, 1, 100), CR_OK);
    assert_int_equal(answer.signature[0], 1);
    assert_int_equal(take_requests(), 1);
}

static void a_late_answer_is_not_taken_for_the_next_one(void **state)
{
    (void)state;
    restore_records(0);
    assert_int_equal(ask_vertex(1, 1, 100), CR_ERR_BUSY);
    queue_signature(1);
    queue_signature(2);
    assert_int_equal(ask_vertex(1, 2, 100), CR_OK);
    assert_int_equal(answer.signature[0], 2);
}

/* A second restore with an earlier epoch frees nothing. */
static void a_key_without_its_record_signs_only_in_later_epochs(void **state)
{
    (void)state;
    assert_int_equal(ask_vertex(7, 1, 100), CR_ERR_CONFIG);
    restore_records(7);
    restore_records(3);
    assert_int_equal(ask_vertex(7, 90000, 100), CR_ERR_EXISTS);
    assert_int_equal(ask_epoch(7), CR_ERR_EXISTS);
    assert_int_equal(take_requests(), 0);
    queue_signature(1);
    assert_int_equal(ask_epoch(8), CR_OK);
    queue_signature(2);
    assert_int_equal(ask_vertex(8, 1, 100), CR_OK);
}

static void possession_is_proven_only_for_the_seat_of_a_new_key(void **state)
{
    (void)state;
    restore_records(0);
    queue_signature(1);
    assert_int_equal(ask_possession(CR_OP_KEY), CR_ERR_MALFORMED);
    assert_int_equal(ask_possession(CR_OP_JOIN), CR_OK);
    queue_signature(2);
    assert_int_equal(ask_vertex(1, 1, 100), CR_OK);
    assert_int_equal(ask_possession(CR_OP_JOIN), CR_ERR_PERMISSION);
}

static void a_node_cannot_fill_the_token(void **state)
{
    (void)state;
    for (uint32_t i = 0; i <= CR_TOKEN_MAKES_MAX; i++) {
        queue_signature(1);
        assert_int_equal(ask(CR_KEY_MAKE, "", 0), i < CR_TOKEN_MAKES_MAX ? CR_OK : CR_ERR_FULL);
        assert_int_equal(take_requests(), i < CR_TOKEN_MAKES_MAX);
    }
}

static void only_consensus_keys_of_the_own_token_have_a_place(void **state)
{
    (void)state;
    static const struct cr_pkcs11_place places[] = {
        {.module = "/module.so", .uri = KEY_URI},
        {.module = "/other.so", .uri = KEY_URI},
        {.module = "/module.so", .uri = KEY_URI, .program = "/other"},
        {.module = "/module.so", .uri = KEY_URI, .parameters = "other"},
        {.module = "/module.so", .uri = KEY_URI "0"},
        {.module = "/module.so", .uri = "pkcs11:token=t;object=money"},
        {.module = "/module.so", .uri = "pkcs11:object=money;x=" KEY_URI},
    };
    for (size_t i = 0; i < CR_COUNT_OF(places); i++)
        assert_int_equal(cr_token_has_place(&token_place, &places[i]), i == 0);
}

static void the_worker_loads_no_module_that_only_a_key_file_names(void **state)
{
    (void)state;
    struct cr_token_access access = {{.module = "/own.so", .uri = "pkcs11:token=t"}, "1234"};
    restore_records(0);
    (void)close(token.worker);
    token.worker = cr_token_worker_start(test_root, &access);
    assert_string_equal(access.pin, "");
    while (token.failed.why.err == CR_OK)
        assert_int_equal(ask(CR_KEY_LAST, "", 0), CR_ERR_BUSY);
    assert_non_null(strstr(failure.text, "do not lead to this consensus key"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_unanswered_vertex_counts_as_signed),
        TEST(a_late_answer_is_not_taken_for_the_next_one),
        TEST(a_key_without_its_record_signs_only_in_later_epochs),
        TEST(possession_is_proven_only_for_the_seat_of_a_new_key),
        TEST(a_node_cannot_fill_the_token),
        TEST(only_consensus_keys_of_the_own_token_have_a_place),
        TEST(the_worker_loads_no_module_that_only_a_key_file_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
