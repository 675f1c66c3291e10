/* SPDX-License-Identifier: Apache-2.0 */
/* Who may call a gateway, and what it signs. */
#include "gateway/testing.h"

#include "gateway/signer.h"

#define OTHER_HASH "\"cdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcd\""
#define STATUS_OF(chain) \
    "{\"ready\":true,\"commit_index\":1,\"epoch\":1,\"genesis_id\":" chain REST_OF_STATUS "}"
#define PUT      "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\"}"
#define CALL(id) "{\"op\":\"call\",\"function\":\"f\",\"fuel\":1000,\"contract\":" id "}"
#define CODE     "{\"op\":\"code\",\"module\":\"0061736d01000000\"}"
#define APPROVE  "{\"op\":\"approve\",\"proposal\":" SOME_HASH "}"
#define JSON     "application/json"

static void a_token_gives_only_its_right(void **state)
{
    (void)state;
    OPEN_GATEWAY(.callers_file = callers_file);
    EXPECT(200, "/livez");
    EXPECT(401, "/livez%00");
    EXPECT(401, "/metrics");
    EXPECT(401, "/v1/thing", .token = "stranger");
    assert_string_equal(reply_field("WWW-Authenticate"), "Bearer realm=\"creto\"");
    EXPECT(403, "/v1/transactions", .token = "reader", .body = "{}");
    EXPECT(403, "/v1/%74ransactions", .token = "reader", .body = "{}");
    EXPECT(403, "/v1/operations", .token = "reader", .body = "{}");
    EXPECT(404, "/v1/operations", .token = "writer", .body = "{}"); /* it has no key */
    assert_int_equal(node->requests, 0);
    EXPECT(200, "/v1/thing", .token = "reader");
    assert_string_equal(node->token, "");
}

/* The gateway looks at the file once a second, and reads it when it has rested. */
static void let_gateway_see_the_file(void)
{
    for (int looks = 0; looks < 2; looks++) {
        gateway->renewed_us = 0;
        cr_gateway_turn(gateway, 0);
    }
}

static void tokens_change_with_their_file_unless_it_is_gone(void **state)
{
    (void)state;
    OPEN_GATEWAY(.callers_file = callers_file);
    assert_int_equal(unlink(callers_file), 0);
    let_gateway_see_the_file();
    EXPECT(401, "/v1/thing");
    EXPECT(200, "/v1/thing", .token = "writer");
    write_callers("successor");
    let_gateway_see_the_file();
    EXPECT(401, "/v1/thing", .token = "writer");
    EXPECT(200, "/v1/thing", .token = "successor");
}

static void web_pages_are_refused(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    EXPECT(403, "/v1/thing", .field = {"Origin", "https://page.example"});
    EXPECT(403, "/v1/thing", .field = {"Sec-Fetch-Site", "cross-site"});
    EXPECT(403, "/v1/thing", .host = "page.example");
    EXPECT(200, "/v1/thing", .field = {"Sec-Fetch-Site", "none"});
    OPEN_GATEWAY(.is_public = true);
    EXPECT(200, "/v1/thing", .host = "gateway.example");
    EXPECT(403, "/v1/thing", .field = {"Origin", "https://page.example"});
}

static void it_listens_on_the_loopback_unless_it_is_public(void **state)
{
    (void)state;
    assert_int_equal(cr_gateway_open(client, &(struct cr_gateway_options){0}, &gateway, why),
                     CR_OK);
    assert_int_equal(cr_gateway_listen(gateway, "0.0.0.0:0", CONNECTIONS, why), CR_ERR_CONFIG);
    assert_non_null(strstr(why, "--public"));
    const char *taken = node->url + strlen("http://");
    assert_int_equal(cr_gateway_listen(gateway, taken, CONNECTIONS, why), CR_ERR_BUSY);
}

/* ---- signing ---- */

static const char *node_status;
static char settings[512];
static uint32_t submissions;

static const char *execute_everything(const char *path)
{
    const bool asks_settings = strstr(path, "/v1/settings") != NULL;
    node->status = asks_settings && strstr(settings, "problem:") ? 400 : 0;
    if (asks_settings) return settings;
    if (strstr(path, "/v1/accounts/")) return "{\"transactions\":[]}";
    if (!strstr(path, "/v1/transactions")) return node_status;
    submissions++;
    return "{\"results\":[{\"state\":\"final\",\"result\":\"ok\","
           "\"commit_index\":7,\"position\":0}]}";
}

static struct cr_gateway_options prepare_signing(void)
{
    static struct cr_secret_key *key;
    if (!key) key = test_transport_key(9, &(struct cr_public_key){0});
    node_status = STATUS_OF(SOME_HASH);
    node->answer_to = execute_everything;
    return (struct cr_gateway_options){
        .callers_file = callers_file, .key = key, .journal_file = journal_file};
}

/* Returns the status. The node must get a transaction exactly if that is a success. */
static int post(const char *key, const char *operations)
{
    submissions = 0;
    const int status = await_status(SEND("/v1/operations", .token = "writer", .type = JSON,
                                         .field = {"Idempotency-Key", key}, .body = operations));
    assert_int_equal(submissions > 0, status == 200);
    return status;
}

static void it_signs_only_everyday_operations_and_chosen_contracts(void **state)
{
    (void)state;
    struct cr_gateway_options options = prepare_signing();
    open_gateway(options);
    assert_int_equal(post("1", PUT), 200);
    assert_int_equal(post("2", "[" PUT "," APPROVE "," PUT "]"), 403);
    assert_int_equal(post("3", CALL(SOME_HASH)), 403);

    memset(&options.contracts[options.contracts_count++], 0xab, CR_HASH_BYTES);
    open_gateway(options);
    assert_int_equal(post("4", CALL(SOME_HASH)), 200);
    assert_int_equal(post("5", CALL(OTHER_HASH)), 403);
    assert_int_equal(post("6", CODE), 403);

    options.calls_any = true;
    open_gateway(options);
    assert_int_equal(post("7", CALL(OTHER_HASH)), 200);
    assert_int_equal(post("8", CODE), 200);
    assert_int_equal(post("9", APPROVE), 403);
}

#define SETTINGS \
    "\"epoch\":1,\"decider\":null,\"registrar\":null,\"hash\":" SOME_HASH ",\"settings\":"

static void set_fees(const char *members)
{
    (void)snprintf(settings, sizeof settings,
                   "{" SETTINGS "{%s},\"takeover\":null,\"next\":{" SETTINGS "{}}}", members);
    gateway->signer->tariff_until_us = 0;
}

/* A refusal leaves the key unused. A signature alone has more than 2 KiB. */
static void the_fee_limit_covers_requests_without_contracts(void **state)
{
    (void)state;
    struct cr_gateway_options options = prepare_signing();
    options.fee_max = &(uint64_t){110};
    open_gateway(options);
    set_fees("\"fee_kib\":\"unreadable\"");
    assert_int_equal(post("1", PUT), 503);
    set_fees("\"fee_kib\":55");
    assert_int_equal(post("1", PUT), 403);
    set_fees("\"fee_transaction\":100,\"fee_operation\":10");
    assert_int_equal(post("1", "[" PUT "," PUT "]"), 403);
    assert_int_equal(post("1", PUT), 200);
    for (int shares = 0; shares < 2; shares++) {
        options.shares_signatures = shares;
        options.once = shares ? NULL : "paid/";
        open_gateway(options);
        assert_int_equal(post("2", PUT), 403);
        assert_true(reply_has(shares ? "fee of 120 units" : "fee of 130 units"));
    }
    (void)snprintf(settings, sizeof settings,
                   "{\"type\":\"urn:creto:problem:needs-protocol\",\"outcome\":\"definite\"}");
    gateway->signer->tariff_until_us = 0;
    assert_int_equal(post("2", "[" PUT "," PUT "]"), 200);
}

static void a_request_to_sign_needs_json_and_a_key(void **state)
{
    (void)state;
    open_gateway(prepare_signing());
    EXPECT(415, "/v1/operations", .token = "writer", .type = "text/plain", .body = PUT);
    EXPECT(400, "/v1/operations", .token = "writer", .type = JSON, .body = PUT);
    assert_int_equal(post("\"\"", PUT), 400);
    assert_int_equal(post("1", "{\"op\":\"put\"}"), 400);
    assert_int_equal(node->requests, 0);
}

static void a_journal_serves_one_account_on_one_chain(void **state)
{
    (void)state;
    struct cr_gateway_options options = prepare_signing();
    open_gateway(options);
    assert_int_equal(post("1", PUT), 200);
    node_status = STATUS_OF(OTHER_HASH);
    assert_int_equal(post("2", PUT), 503);
    assert_true(reply_has("another chain"));
    close_gateway();
    options.account = &(struct cr_hash){{1}};
    assert_int_equal(cr_gateway_open(client, &options, &gateway, why), CR_ERR_CONFIG);
    assert_non_null(strstr(why, "another account"));
}

enum {
    SHARE = CR_TRIALS_PLACES / 2,
    SLOW_US = 1000 * 1000 * 1000, /* more than a test takes */
};

static struct caller *send_query(const char *token)
{
    const uint32_t waiting = gateway->waiting;
    struct caller *caller =
        SEND("/v1/contracts/" SOME_HASH "/query/f", .token = token, .body = "1");
    SERVE_UNTIL(gateway->waiting > waiting);
    return caller;
}

static uint32_t count_calls(void)
{
    uint32_t count = 0;
    for (struct cr_call *call = TAILQ_FIRST(&client->open); call; call = TAILQ_NEXT(call, entry))
        count += call->whole == NULL;
    return count;
}

static void open_with_silent_node(void)
{
    OPEN_GATEWAY(.callers_file = callers_file);
    node->answer = NULL;
    free(gateway->trials);
    gateway->trials = cr_trials_new(SLOW_US);
    assert_non_null(gateway->trials);
}

static void a_slow_answer_leaves_fewer_places(void **state)
{
    (void)state;
    enum { SMALL_SHARE = CR_TRIALS_FEW_PLACES / 2 };
    open_with_silent_node();
    send_query("reader");
    const uint64_t late_us = cr_now_us() + SLOW_US;
    cr_trials_advance(gateway->trials, late_us);
    for (uint32_t i = 0; i < SMALL_SHARE; i++)
        send_query("reader");
    assert_int_equal(count_calls(), SMALL_SHARE);
    send_query("writer");
    assert_int_equal(count_calls(), SMALL_SHARE + 1);
}

static uint32_t refusals_left;

static void refuse_as_overloaded(struct mock *mock, const char *path)
{
    if (!strstr(path, "/query/")) return;
    assert_int_equal(mock->body_bytes, 1);
    mock->status = refusals_left > 0 ? 429 : 200;
    mock->answer = refusals_left > 0 ? "{\"type\":\"urn:creto:problem:overloaded\"}" : "{}";
    if (refusals_left > 0) refusals_left--;
}

/* The node holds a query of the reader, and refuses those of the writer. */
static void a_query_that_a_burst_crowds_out_is_sent_once_more(void **state)
{
    (void)state;
    open_with_silent_node();
    send_query("reader");
    SERVE_UNTIL(node->requests == 1);
    node->prepare = refuse_as_overloaded;
    refusals_left = 1;
    assert_int_equal(await_status(send_query("writer")), 429); /* nothing was slow yet */
    cr_trials_advance(gateway->trials, cr_now_us() + SLOW_US);
    refusals_left = 1;
    assert_int_equal(await_status(send_query("writer")), 200);
    refusals_left = 2;
    assert_int_equal(await_status(send_query("writer")), 429);
}

/* The node answers nothing. The reader sends two queries more than its share, and later gives up
 * one that the node has. */
static void callers_share_the_places_for_queries(void **state)
{
    (void)state;
    open_with_silent_node();
    for (uint32_t i = 0; i < SHARE + 2; i++)
        send_query("reader");
    assert_int_equal(count_calls(), SHARE);

    struct cr_call *first = TAILQ_FIRST(&client->open);
    hang_up(&callers[0]);
    SERVE_UNTIL(gateway->waiting == SHARE + 1);
    assert_ptr_equal(TAILQ_FIRST(&client->open), first);
    assert_null(cr_call_user(first));
    cr_call_end(first);
    SERVE_UNTIL(count_calls() == SHARE);

    send_query("writer");
    assert_int_equal(count_calls(), SHARE + 1);
    cr_trials_advance(gateway->trials, cr_now_us() + CR_TRIALS_WAIT_US_MAX);
    assert_int_equal(await_status(&callers[SHARE + 1]), 429);
    assert_true(reply_has("of this caller"));

    SERVE_UNTIL(gateway->waiting == SHARE + 1);
    struct caller *last = send_query("reader");
    close_gateway();
    assert_int_equal(await_status(last), 503);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(a_token_gives_only_its_right),
        GATEWAY_TEST(tokens_change_with_their_file_unless_it_is_gone),
        GATEWAY_TEST(web_pages_are_refused),
        GATEWAY_TEST(it_listens_on_the_loopback_unless_it_is_public),
        GATEWAY_TEST(it_signs_only_everyday_operations_and_chosen_contracts),
        GATEWAY_TEST(the_fee_limit_covers_requests_without_contracts),
        GATEWAY_TEST(a_request_to_sign_needs_json_and_a_key),
        GATEWAY_TEST(a_journal_serves_one_account_on_one_chain),
        GATEWAY_TEST(a_slow_answer_leaves_fewer_places),
        GATEWAY_TEST(a_query_that_a_burst_crowds_out_is_sent_once_more),
        GATEWAY_TEST(callers_share_the_places_for_queries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
