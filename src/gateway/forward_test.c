/* SPDX-License-Identifier: Apache-2.0 */
/* What a gateway passes on to its node, and what it answers. */
#include "gateway/testing.h"

#define BINARY           "application/octet-stream"
#define RESULTS(members) "{\"results\":[{" members "}]}"

/* The gateway does not judge the bytes of a transaction, so one byte will do. */
static struct caller *submit(const char *token)
{
    return SEND("/v1/transactions", .token = token, .type = BINARY, .body = "\1\0\0\0x",
                .body_count = 5);
}

static void a_read_has_the_answer_of_the_node(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    node->answer = "{\"a\":1}";
    EXPECT(200, "/v1/thing?b=%20");
    assert_string_equal(node->path, "/v1/thing?b=%20");
    assert_string_equal(last_reply->body, node->answer);
    assert_string_equal(reply_field("Content-Type"), "text/plain"); /* the mock names none */
    assert_string_equal(reply_field("Creto-Stale"), "");
    node->stale = "cut-off";
    EXPECT(200, "/v1/thing");
    assert_string_equal(reply_field("Creto-Stale"), "cut-off");
    node->answer = "{\"type\":\"urn:creto:problem:no-such-resource\"}";
    node->status = 404;
    EXPECT(404, "/v1/thing");
}

/* A 401 would tell the caller that its own token is wrong, and a 404 that the thing is absent. */
static void a_failure_behind_the_gateway_is_not_passed_on(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    node->answer = DENIED;
    EXPECT(403, "/v1/thing");
    node->answer = "<html>of a proxy</html>";
    node->status = 404;
    EXPECT(503, "/v1/thing");
    assert_true(reply_has("\"outcome\":\"unknown\""));
    assert_string_equal(reply_field("Retry-After"), "1");
}

static void malformed_requests_and_own_routes_reach_no_node(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    EXPECT(405, "/v1/thing", .method = "DELETE");
    EXPECT(415, "/v1/transactions", .type = "text/plain", .body = "{}");
    EXPECT(400, "/v1/transactions", .type = "application/json", .body = "{}");
    EXPECT(400, "/v1/transactions", .type = BINARY, .body = "\1\0\0\0xy", .body_count = 6);
    EXPECT(404, "/page/page.js");
    EXPECT(200, "/metrics");
    assert_true(reply_has("creto_client_nodes_ready"));
    assert_int_equal(node->requests, 0);
}

static void a_submission_has_its_outcome_or_is_received(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    node->answer =
        RESULTS("\"state\":\"final\",\"result\":\"ok\",\"commit_index\":7,\"position\":0");
    assert_int_equal(await_status(submit(NULL)), 200);
    assert_true(reply_has("\"state\":\"final\"") && reply_has("\"outcome\":\"definite\""));
    node->answer = RESULTS("\"state\":\"received\",\"outcome\":\"unknown\"");
    assert_int_equal(await_status(submit(NULL)), 202);
}

/* In the second half a proxy loses the first answer, and then the node refuses. */
static void a_refusal_is_passed_on_only_if_no_node_can_have_the_transaction(void **state)
{
    (void)state;
    static const char refusal[] =
        RESULTS("\"state\":\"unknown\",\"result\":\"unknown-account\",\"outcome\":\"unknown\"");
    OPEN_GATEWAY(0);
    node->answer = refusal;
    assert_int_equal(await_status(submit(NULL)), 200);
    assert_true(reply_has("unknown-account") && !reply_has("published"));

    node->requests = 0;
    node->answer = "<html>of a proxy</html>";
    struct caller *caller = submit(NULL);
    SERVE_UNTIL(node->requests > 0);
    node->answer = refusal;
    SERVE_UNTIL(node->requests > 2 || caller->reply.is_closed);
    close_gateway();
    assert_int_equal(await_status(caller), 200);
    assert_true(reply_has("\"result\":\"unavailable\"") && reply_has("\"published\":true"));
}

/* Sends reads that the node holds, until one is refused. Returns how many requests wait then. */
static uint32_t fill_with_reads(const char *token)
{
    for (;;) {
        const uint32_t before = gateway->waiting;
        struct caller *caller = SEND("/v1/thing", .token = token, .field = {"Prefer", "wait=60"});
        SERVE_UNTIL(gateway->waiting > before || caller->reply.is_closed);
        if (!caller->reply.is_closed) continue;
        assert_int_equal(await_status(caller), 429);
        return before;
    }
}

/* Of 24 places, 3 are kept for other callers, and 3 more for writes. */
static void reads_leave_room_for_other_callers_and_for_writes(void **state)
{
    (void)state;
    OPEN_GATEWAY(.callers_file = callers_file);
    node->answer = NULL;
    assert_int_equal(fill_with_reads("reader"), 18);
    assert_int_equal(fill_with_reads("writer"), 21);
    submit("writer");
    SERVE_UNTIL(gateway->writing == 1);
    for (uint32_t i = 0; i < callers_count; i++)
        hang_up(&callers[i]);
    SERVE_UNTIL(gateway->waiting == 0);
    assert_int_equal(gateway->writing, 0);
    assert_true(TAILQ_EMPTY(&client->open));
}

static void waiting_requests_are_answered_at_the_end(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    node->answer = NULL;
    struct caller *caller = submit(NULL);
    SERVE_UNTIL(node->requests > 0);
    close_gateway();
    assert_int_equal(await_status(caller), 200);
    assert_true(reply_has("\"outcome\":\"unknown\"") && reply_has("\"published\":true"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(a_read_has_the_answer_of_the_node),
        GATEWAY_TEST(a_failure_behind_the_gateway_is_not_passed_on),
        GATEWAY_TEST(malformed_requests_and_own_routes_reach_no_node),
        GATEWAY_TEST(a_submission_has_its_outcome_or_is_received),
        GATEWAY_TEST(a_refusal_is_passed_on_only_if_no_node_can_have_the_transaction),
        GATEWAY_TEST(reads_leave_room_for_other_callers_and_for_writes),
        GATEWAY_TEST(waiting_requests_are_answered_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
