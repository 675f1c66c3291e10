/* SPDX-License-Identifier: Apache-2.0 */
/* The writer against one mock node, which notes each transaction and answers as the test says. */
#include "client/testing/mock_nodes.h"

#include "client/seal/collection.h"
#include "client/seal/guard.h"
#include "client/sign.h"
#include "receipt/receipt.h"

#define UNKNOWN(result) "{\"results\":[{\"state\":\"unknown\",\"result\":\"" result "\"}]}"
#define BUSY            UNKNOWN("overloaded")
#define ORGANISATION    "/v1/organisations/abab"

enum { SEEN_MAX = 80, LONG_MS = 60 * 1000 };

static struct {
    struct seen {
        struct cr_tx tx;    /* its pointers are not valid */
        char keys[8];       /* the first letter of each of its first keys */
        const char *answer; /* NULL: it is final, and its deletes fail */
    } seen[SEEN_MAX];
    uint32_t count;
    const char *answer; /* for new transactions */
    unsigned commit, quota_bytes;
    bool hides_quota, denies;
} node;
static struct cr_client_key *key;
static struct cr_shared_writer *writer;
static char text[32 * CR_OPS_MAX];

static char *append(char *at, const char *part)
{
    return mempcpy(at, part, strlen(part));
}

static const char *answer_transaction(const struct mock *mock)
{
    struct cr_tx tx;
    struct cr_op op;
    struct seen *seen = node.seen;
    assert_int_equal(cr_tx_decode(mock->body + 4, mock->body_bytes - 4, &tx), CR_OK);
    assert_int_equal(tx.flags, CR_TX_INDEPENDENT);
    assert_true(cr_tx_signed_bytes(&tx) <= CR_RECEIPT_TX_BYTES_MAX);
    while (seen < node.seen + node.count && !cr_hash_equal(&seen->tx.id, &tx.id))
        seen++;
    if (seen == node.seen + node.count) {
        assert_true(node.count++ < SEEN_MAX);
        *seen = (struct seen){.tx = tx, .answer = node.answer};
    }
    char *at = append(text, "{\"results\":[{\"state\":\"final\",\"result\":\"ok\","
                            "\"commit_index\":9,\"position\":2,\"operations\":[");
    for (size_t position = 0, i = 0; cr_tx_op_next(&tx, &position, &op); i++) {
        if (i + 1 < sizeof seen->keys) seen->keys[i] = (char)op.key[0];
        at = append(at, op.type == CR_OP_PUT ? "\"ok\"," : "\"no-such-key\",");
    }
    memcpy(at - 1, "]}]}", 5);
    return seen->answer ? seen->answer : text;
}

static void answer_request(struct mock *mock, const char *path)
{
    mock->status = 0;
    mock->answer = text;
    if (node.denies) {
        mock->answer = DENIED;
    } else if (strstr(path, "/v1/transactions")) {
        mock->answer = answer_transaction(mock);
    } else if (strstr(path, "/status")) {
        (void)snprintf(text, sizeof text,
                       "{\"ready\":true,\"epoch\":1,\"commit_index\":%u,\"tx_ttl_max\":16,"
                       "\"genesis_id\":" SOME_HASH REST_OF_STATUS "}",
                       node.commit);
    } else if (node.hides_quota) {
        mock->status = 503;
        mock->answer = "{\"type\":\"urn:creto:problem:unavailable\"}";
    } else if (strstr(path, "/v1/accounts/")) {
        (void)snprintf(text, sizeof text,
                       "{\"id\":\"%.64s\",\"balance\":0,\"registered_at\":0,\"commit_index\":1,"
                       "\"organisation\":" SOME_HASH "}",
                       strrchr(path, '/') + 1);
    } else if (strstr(path, ORGANISATION) && node.quota_bytes > 0) {
        (void)snprintf(text, sizeof text,
                       "{\"id\":" SOME_HASH ",\"commit_index\":1,"
                       "\"quota\":{\"transactions\":9,\"bytes\":%u,\"accounts\":1},"
                       "\"used\":{\"transactions\":0,\"bytes\":0,\"accounts\":1},"
                       "\"window\":{\"first_commit\":1,\"last_commit\":2,\"ends_ms\":3}}",
                       node.quota_bytes);
    } else {
        mock->status = 404;
        mock->answer = "{\"type\":\"urn:creto:problem:no-such-organisation\"}";
    }
}

static void reopen(struct cr_shared_writer_options options)
{
    cr_shared_writer_close(writer);
    assert_int_equal(cr_shared_writer_open(client, key, &options, &writer, why), CR_OK);
}

static int set_up(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    start(false, CR_TRANSPORT_TCP);
    memset(&pool->credentials.genesis_id, 0xab, CR_HASH_BYTES);
    add(0, NULL)->prepare = answer_request;
    key = cr_client_key_of(test_transport_key(9, &test_expected));
    writer = NULL;
    reopen((struct cr_shared_writer_options){.timeout_ms = LONG_MS});
    return 0;
}

/* It also frees the calls, because no test takes one from the client. */
static int tear_down(void **state)
{
    (void)state;
    stop();
    cr_client_key_free(key);
    return 0;
}

static struct cr_call *put(const char *name, size_t value_bytes)
{
    struct cr_call *call;
    assert_int_equal(cr_shared_writer_put(writer, name, strlen(name), text, value_bytes, &call),
                     CR_OK);
    return call;
}

static struct cr_write_result expect(const struct cr_call *call, enum cr_outcome outcome,
                                     const char *label)
{
    struct cr_write_result result;
    UNTIL(call->is_done);
    const enum cr_outcome got = cr_call_write_outcome(call, &result);
    if (label) assert_string_equal(result.result, label);
    assert_int_equal(got, outcome);
    assert_int_equal(call->err == CR_OK, outcome != CR_OUTCOME_OPEN && result.id[0]);
    return result;
}

static void expect_ok(const struct cr_call *call)
{
    (void)expect(call, CR_OUTCOME_FINAL, "ok");
}

/* Sends a transaction of its own, which gets this answer. */
static struct cr_call *put_answered(const char *name, const char *answer)
{
    const uint32_t count = node.count;
    struct cr_call *call = put(name, 1);
    node.answer = answer;
    UNTIL(node.count > count);
    node.answer = NULL;
    return call;
}

static struct cr_call *time_out(struct cr_call *call)
{
    call->deadline_us = 0;
    cr_call_wake(call);
    return call;
}

/* A delete fails between two puts. Closing the writer sends them, and the calls outlive it. */
static void each_caller_gets_its_own_result(void **state)
{
    (void)state;
    char id[65];
    struct cr_call *first = put("a", 0), *second;
    assert_int_equal(cr_shared_writer_delete(writer, "b", 1, &second), CR_OK);
    const struct cr_call *third = put("a", 1);
    cr_shared_writer_close(writer);
    assert_string_equal(node.seen[0].keys, "aba");
    expect_ok(first);
    assert_int_equal(expect(second, CR_OUTCOME_REJECTED, "no-such-key").operation, 1);
    const struct cr_write_result result = expect(third, CR_OUTCOME_FINAL, "ok");
    cr_hex_encode(node.seen[0].tx.id.bytes, CR_HASH_BYTES, id);
    assert_string_equal(result.id, id);
    assert_true(result.commit_index == 9 && result.position == 2 && result.operation == 2);
}

/* Four lone calls leave at once. Later ones wait for an outcome, and a freed one is dropped. */
static void calls_gather_behind_four_transactions(void **state)
{
    (void)state;
    for (char name[] = "a"; name[0] < 'e'; name[0]++)
        (void)put_answered(name, BUSY);
    const struct cr_call *gathered = put("e", 1);
    struct cr_call *dropped = put("f", 1);
    const uint32_t requests = mocks[0].requests;
    UNTIL(mocks[0].requests > requests + 4);
    cr_call_free(dropped);
    (void)put("g", 1);
    node.seen[2].answer = NULL;
    expect_ok(gathered);
    assert_string_equal(node.seen[4].keys, "eg");
}

/* Five of these writes fill a transaction, so waiting would save no signature. */
static void sixteen_full_transactions_are_open(void **state)
{
    (void)state;
    struct cr_call *last = NULL;
    node.answer = BUSY;
    for (char name[] = "!"; name[0] <= '!' + 16 * 5; name[0]++)
        last = put(name, CR_STATE_VALUE_BYTES_MAX);
    UNTIL(node.count >= 16);
    (void)expect(time_out(last), CR_OUTCOME_REJECTED, "not-sent");
}

/* Writes of "a" wait for the outcome of the first transaction, and other records pass them. */
static void expect_record_held(void)
{
    (void)put("b", 1);
    struct cr_call *dropped = put("a", 1), *held = put("a", 1);
    expect_ok(put("c", 1));
    assert_string_equal(node.seen[1].keys, "bc");
    assert_string_equal(expect(time_out(dropped), CR_OUTCOME_REJECTED, "not-sent").id, "");
    assert_false(held->is_done);
    node.seen[0].answer = NULL;
    expect_ok(held);
    assert_int_equal(node.count, 3);
    assert_string_equal(node.seen[2].keys, "a");
}

static void a_record_stays_held_after_a_timeout(void **state)
{
    (void)state;
    assert_string_not_equal(expect(time_out(put_answered("a", BUSY)), CR_OUTCOME_OPEN, NULL).id,
                            "");
    expect_record_held();
}

static void a_record_stays_held_after_a_refusal(void **state)
{
    (void)state;
    (void)expect(put_answered("a", UNKNOWN("fee-unpaid")), CR_OUTCOME_OPEN, "fee-unpaid");
    expect_record_held();
}

/* The node never tells the outcome, but the chain passes the transaction's last commit. */
static void a_pruned_outcome_holds_no_record_for_ever(void **state)
{
    (void)state;
    (void)expect(put_answered("a", UNKNOWN("pruned")), CR_OUTCOME_OPEN, "pruned");
    node.commit = 100;
    expect_ok(put("a", 1));
    assert_int_equal(node.seen[1].tx.valid_until_commit, 115);
}

/* Each of these outcomes frees the record, and no write is signed again. */
static void only_an_own_result_is_a_success(void **state)
{
    (void)state;
#define PLACED(members) "{\"results\":[{\"commit_index\":9,\"position\":0," members "}]}"
#define FINAL           "\"state\":\"final\",\"result\":\"ok\""
    (void)expect(put_answered("a", PLACED("\"state\":\"expired\",\"result\":\"expired\"")),
                 CR_OUTCOME_EXPIRED, "expired");
    (void)expect(put_answered("a", PLACED("\"state\":\"rejected\",\"result\":\"voided\"")),
                 CR_OUTCOME_REJECTED, "voided");
    (void)expect(put_answered("a", PLACED(FINAL)), CR_OUTCOME_OPEN, "");
    (void)expect(put_answered("a", PLACED(FINAL ",\"operations\":[\"ok\",\"ok\"]")),
                 CR_OUTCOME_OPEN, "");
    expect_ok(put("a", 1));
    assert_int_equal(node.count, 5);
}

/* Small writes of the same record do not pass a large one that waits for the next transaction. */
static void a_transaction_fits_its_receipt_and_the_chain(void **state)
{
    (void)state;
    for (int i = 0; i < 6 + CR_OPS_MAX; i++)
        (void)put("a", i < 6 ? CR_STATE_VALUE_BYTES_MAX : 0);
    cr_shared_writer_flush(writer);
    assert_int_equal(node.seen[0].tx.ops_count, 5);
    assert_int_equal(node.seen[1].tx.ops_count, CR_OPS_MAX);
    assert_int_equal(node.seen[2].tx.ops_count, 1);
}

/* The quota falls to exactly two small writes, which the writer learns by a refusal. */
static void a_transaction_fits_the_quota(void **state)
{
    (void)state;
    (void)put("x", 1);
    (void)expect(put_answered("y", UNKNOWN("above-quota")), CR_OUTCOME_OPEN, "above-quota");
    node.quota_bytes = node.seen[0].tx.bytes_count;
    static const size_t sizes[] = {1, 1, 1, 2, 1};
    static const uint32_t operations[] = {0, 1, 0, 0, 0};
    const struct cr_call *calls[CR_COUNT_OF(sizes)];
    for (size_t i = 0; i < CR_COUNT_OF(sizes); i++)
        calls[i] = put("a", sizes[i]);
    for (size_t i = 0; i < CR_COUNT_OF(sizes); i++)
        assert_int_equal(expect(calls[i], CR_OUTCOME_FINAL, "ok").operation, operations[i]);
}

/* Each would stay open until it expires, and 64 of them would stop all other writes. */
static void writes_above_an_enforced_quota_are_not_signed(void **state)
{
    (void)state;
    node.quota_bytes = 6000;
    expect_ok(put("a", 6000)); /* no quota stops the registrar */
    (void)expect(put_answered("b", UNKNOWN("above-quota")), CR_OUTCOME_OPEN, "above-quota");
    const struct cr_call *large = put("a", 6000);
    expect_ok(put("a", 1));
    (void)expect(large, CR_OUTCOME_REJECTED, "not-sent");
    assert_int_equal(large->err, CR_ERR_TOO_BIG);
}

static void nothing_is_shared_while_the_quota_is_unknown(void **state)
{
    (void)state;
    node.hides_quota = true;
    (void)put("a", 1);
    assert_int_equal(expect(put("b", 1), CR_OUTCOME_FINAL, "ok").operation, 0);
}

static void expect_refused(const char *name, size_t key_bytes, size_t value_bytes, enum cr_err err)
{
    struct cr_call *call;
    assert_int_equal(cr_shared_writer_put(writer, name, key_bytes, text, value_bytes, &call), err);
    assert_null(call);
}

static void a_bad_write_fails_no_other(void **state)
{
    (void)state;
    const struct cr_call *good = put("a", 1);
    assert_int_equal(cr_seal_protect(client->guard, &(struct cr_seal_pin){.name = "hr"}, why),
                     CR_OK);
    expect_refused("hr/1", 4, 1, CR_ERR_MALFORMED);
    expect_refused("", 0, 1, CR_ERR_MALFORMED);
    expect_refused(text, CR_STATE_KEY_BYTES_MAX + 1, 1, CR_ERR_TOO_BIG);
    expect_refused("b", 1, CR_STATE_VALUE_BYTES_MAX + 1, CR_ERR_TOO_BIG);
    expect_refused("b", 1, SIZE_MAX / 2 + 1, CR_ERR_TOO_BIG);
    expect_ok(good);
    assert_string_equal(node.seen[0].keys, "a");
}

static void the_queue_is_bounded(void **state)
{
    (void)state;
    reopen((struct cr_shared_writer_options){.calls_max = 2, .bytes_max = 10});
    (void)put("a", 4);
    expect_refused("b", 1, 5, CR_ERR_FULL);
    (void)put("b", 0);
    expect_refused("c", 1, 0, CR_ERR_FULL);
    cr_shared_writer_flush(writer);
    expect_ok(put("c", 100));
}

/* Callers leave their transactions behind, until the writer signs no more. */
static void abandoned_transactions_are_bounded(void **state)
{
    (void)state;
    for (char name[] = "0"; node.count < 64; name[0]++)
        cr_call_free(put_answered(name, BUSY));
    struct cr_call *call = put("last", 1);
    const uint32_t requests = mocks[0].requests;
    UNTIL(mocks[0].requests > requests + 32);
    (void)expect(time_out(call), CR_OUTCOME_REJECTED, "not-sent");
}

static void a_refused_token_fails_writes_at_once(void **state)
{
    (void)state;
    node.denies = true;
    const struct cr_call *call = put("a", 1);
    (void)expect(call, CR_OUTCOME_REJECTED, "not-sent");
    assert_int_equal(call->err, CR_ERR_PERMISSION);
}

static void a_writer_signs_for_the_named_account(void **state)
{
    (void)state;
    char account[65] = "77";
    const struct cr_shared_writer_options options = {.account = account};
    struct cr_shared_writer *other;
    assert_int_equal(cr_shared_writer_open(client, key, &options, &other, why), CR_ERR_MALFORMED);
    memset(account, '7', 64);
    reopen(options);
    expect_ok(put("a", 1));
    assert_int_equal(node.seen[0].tx.account.bytes[0], 0x77);
}

/* A second client is closed before its writer, with one write signed and one waiting. */
static void closing_the_client_ends_the_writes(void **state)
{
    (void)state;
    struct cr_client_options options;
    struct cr_client *second;
    cr_client_defaults(&options);
    options.nodes = mocks[0].url;
    assert_int_equal(cr_client_open(&options, &second, why), CR_OK);
    assert_int_equal(cr_shared_writer_open(second, key, NULL, &writer, why), CR_OK);
    node.answer = BUSY;
    struct cr_call *sent = put("a", 1);
    while (node.count == 0 && !sent->is_done) {
        cr_client_run(second);
        cr_client_run(client);
    }
    struct cr_call *queued = put("a", 1);
    cr_client_close(second);
    cr_shared_writer_close(writer);
    (void)expect(sent, CR_OUTCOME_OPEN, NULL);
    (void)expect(queued, CR_OUTCOME_REJECTED, "not-sent");
    cr_call_free(sent);
    cr_call_free(queued);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_caller_gets_its_own_result),
        TEST(calls_gather_behind_four_transactions),
        TEST(sixteen_full_transactions_are_open),
        TEST(a_record_stays_held_after_a_timeout),
        TEST(a_record_stays_held_after_a_refusal),
        TEST(a_pruned_outcome_holds_no_record_for_ever),
        TEST(only_an_own_result_is_a_success),
        TEST(a_transaction_fits_its_receipt_and_the_chain),
        TEST(a_transaction_fits_the_quota),
        TEST(writes_above_an_enforced_quota_are_not_signed),
        TEST(nothing_is_shared_while_the_quota_is_unknown),
        TEST(a_bad_write_fails_no_other),
        TEST(the_queue_is_bounded),
        TEST(abandoned_transactions_are_bounded),
        TEST(a_refused_token_fails_writes_at_once),
        TEST(a_writer_signs_for_the_named_account),
        TEST(closing_the_client_ends_the_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
