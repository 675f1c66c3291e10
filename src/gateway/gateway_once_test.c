/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: with --once, the writer of the record decides, also without its transaction.
 * Method: a mock node gives each transaction a fixed outcome, and shows the record in several ways.
 * tests/e2e/gateway_pair.sh has the cases in which the transaction is known. */
#include "gateway/testing.h"

#include "gateway/signer.h"

#define STATUS \
    "{\"ready\":true,\"commit_index\":5,\"epoch\":1,\"genesis_id\":" SOME_HASH REST_OF_STATUS "}"
#define PROBLEM(label, outcome) \
    "{\"type\":\"urn:creto:problem:" label "\",\"outcome\":\"" outcome "\"}"
#define PRUNED      PROBLEM("pruned", "unknown")
#define NOT_INDEXED PROBLEM("not-indexed", "unknown")
#define REJECTED(result, operations)                                                               \
    "{\"results\":[{\"state\":\"rejected\",\"commit_index\":7,\"position\":0,\"result\":\"" result \
    "\",\"operations\":[" operations "]}]}"
#define CHECK_FAILED REJECTED("check-failed", "\"aborted\",\"check-failed\",\"aborted\"")
#define OVERDRAFT    REJECTED("overdraft", "\"overdraft\",\"aborted\",\"aborted\"")
#define FORGOTTEN \
    "{\"results\":[{\"state\":\"unknown\",\"result\":\"pruned\",\"outcome\":\"unknown\"}]}"
#define PAYMENT    "{\"op\":\"transfer\",\"amount\":5,\"to\":" SOME_HASH "}"
#define OTHER_HASH "cdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcd"

enum writer { NO_RECORD, ACCOUNT, STRANGER, UNNAMED };

static const struct row {
    const char *outcome; /* of the gateway's own transaction */
    const char *history; /* NULL: it has the record, but not its transaction */
    enum writer writer;  /* the owner is always the gateway's account */
    const char *value;   /* NULL: the hash of the request */
    int status;
    const char *said;
} rows[] = {
    {CHECK_FAILED, NULL, ACCOUNT, NULL, 200, "this account has written"},
    {CHECK_FAILED, PRUNED, ACCOUNT, NULL, 200, "this account has written"},
    {OVERDRAFT, NOT_INDEXED, ACCOUNT, NULL, 200, "this account has written"},
    {FORGOTTEN, PRUNED, ACCOUNT, NULL, 200, "this account has written"},
    {CHECK_FAILED, PRUNED, ACCOUNT, "transfer", 200, "were not compared"},
    {CHECK_FAILED, PRUNED, ACCOUNT, "put", 422, "key-reused"},
    {CHECK_FAILED, PRUNED, ACCOUNT, OTHER_HASH, 422, "key-reused"},
    {CHECK_FAILED, NULL, STRANGER, NULL, 503, "key-taken"},
    {CHECK_FAILED, PRUNED, UNNAMED, NULL, 503, "key-taken"},
    {CHECK_FAILED, PRUNED, NO_RECORD, NULL, 503, "may have done it"},
    {OVERDRAFT, PRUNED, NO_RECORD, NULL, 422, "overdraft"},
    {OVERDRAFT, PROBLEM("unavailable", "unknown"), ACCOUNT, "transfer", 503, "unavailable"},
};

static const struct row *row;
static char idempotency_key[32];

/* The caller owns it. */
static json_t *describe_record(const char *key)
{
    const struct cr_gateway_signer *signer = gateway->signer;
    const struct cr_hash name = cr_hash_of(idempotency_key, strlen(idempotency_key));
    json_t *entry;
    assert_null(cr_journal_find(signer->journal, &name, &entry));
    json_t *record = json_pack("{s:s, s:s, s:o, s:i}", "key", key, "value",
                               row->value ? row->value : cr_client_text(entry, "request"), "owner",
                               cr_json_id(&signer->account), "version", 3);
    if (row->writer == ACCOUNT) json_object_set_new(record, "writer", cr_json_id(&signer->account));
    if (row->writer == STRANGER) json_object_set_new(record, "writer", json_string(OTHER_HASH));
    json_decref(entry);
    return record;
}

static const char *answer_about_record(const char *path, bool is_history)
{
    static char text[600];
    char key[64];
    if (is_history && row->history) return row->history;
    if (row->writer == NO_RECORD) return PROBLEM("no-such-key", "definite");
    (void)snprintf(key, sizeof key, "%.37s", strstr(path, "paid-"));
    json_t *answer = describe_record(key);
    if (is_history) answer = json_pack("{s:s, s:[o]}", "key", key, "versions", answer);
    text[json_dumpb(answer, text, sizeof text - 1, 0)] = 0;
    json_decref(answer);
    return text;
}

static void follow_row(struct mock *mock, const char *path)
{
    mock->commit = 9;
    mock->answer = STATUS;
    if (strstr(path, "terms=1")) mock->answer = "{\"transactions\":[]}";
    if (strstr(path, "/v1/transactions?")) mock->answer = row->outcome;
    if (strstr(path, "/paid-")) mock->answer = answer_about_record(path, strstr(path, "/history/"));
    mock->status = strstr(mock->answer, "problem:") ? 400 : 200;
}

static int pay(void)
{
    return await_status(SEND("/v1/operations", .token = "writer", .type = "application/json",
                             .field = {"Idempotency-Key", idempotency_key}, .body = PAYMENT));
}

static void the_writer_decides_without_the_transaction(void **state)
{
    struct cr_secret_key *key = test_transport_key(9, &(struct cr_public_key){0});
    (void)state;
    node->prepare = follow_row;
    OPEN_GATEWAY(.callers_file = callers_file, .key = key, .journal_file = journal_file,
                 .once = "paid-");
    for (row = rows; row < rows + CR_COUNT_OF(rows); row++) {
        (void)snprintf(idempotency_key, sizeof idempotency_key, "row %td", row - rows);
        if (pay() != row->status || !reply_has(row->said))
            fail_msg("%s: %s", idempotency_key, last_reply->body);
        if (row->status != 200) continue;
        assert_string_equal(reply_field("Idempotent-Replayed"), "true");
        assert_true(reply_has("\"commit_index\":3") && !reply_has("\"id\""));
        const uint32_t requests = node->requests;
        assert_true(pay() == 200 && reply_has(row->said));
        assert_int_equal(node->requests, requests + 1); /* the status; the journal has the rest */
    }
    close_gateway();
    cr_secret_key_free(key);
}

int main(void)
{
    const struct CMUnitTest tests[] = {GATEWAY_TEST(the_writer_decides_without_the_transaction)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
