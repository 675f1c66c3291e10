/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: cr_client_write makes few requests, passes on warnings, and outlasts nodes that are away.
 * Method: a context of four mock nodes, which have no records and execute every transaction. */
#include "client/testing/mock_nodes.h"

#include "client/quorum.h"
#include "client/seal/guard.h"
#include "client/sign.h"

#define STATUS \
    "{\"ready\":true,\"commit_index\":9,\"epoch\":1,\"genesis_id\":" SOME_HASH REST_OF_STATUS "}"
#define ABSENT "{\"type\":\"urn:creto:problem:no-such-key\",\"outcome\":\"definite\"}"
#define PLACED(state, result)                                     \
    "{\"results\":[{\"state\":\"" state "\",\"result\":\"" result \
    "\",\"commit_index\":9,\"position\":0}]}"
#define UNAVAILABLE "{\"results\":[{\"result\":\"unavailable\",\"outcome\":\"unknown\"}]}"

static struct cr_client_key *key;
static const char *outcomes[NODES]; /* what each node answers about a transaction */
static const char *paid_record;     /* under the key "paid" */
static char open_proposals[1024];
static uint32_t requests, statuses, submissions, refusals_left;

static void answer_as_node(struct mock *mock, const char *path)
{
    const bool is_status = strcmp(path, "/v1/node/status") == 0;
    const bool is_submission = strncmp(path, "/v1/transactions?", 17) == 0;
    if (mock->is_frozen || strcmp(path, "/readyz") == 0) return;
    requests++;
    statuses += is_status;
    submissions += is_submission;
    mock->answer = is_status ? STATUS : ABSENT;
    if (strcmp(path, "/v1/state/paid") == 0) mock->answer = paid_record;
    if (strstr(path, "/v1/proposals?")) mock->answer = open_proposals;
    if (strstr(path, "/v1/transactions")) mock->answer = outcomes[mock - mocks];
    if (is_submission && refusals_left > 0) {
        mock->answer = UNAVAILABLE;
        refusals_left--;
    }
    mock->status = mock->answer && strcmp(mock->answer, ABSENT) == 0 ? 404 : 0;
}

static int start_context(void **state)
{
    static const char *const names[] = {"#a", "#b", "#c", "#d"};
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    pool->options.agree = true;
    pool->context = CR_CONTEXT_WIDE;
    for (uint32_t i = 0; i < NODES; i++) {
        struct mock *mock = add_at("http://127.0.0.1", names[i], (uint8_t)i, ABSENT);
        mock->prepare = answer_as_node;
        mock->commit = 9;
        mock->epoch = 1;
        outcomes[i] = PLACED("final", "ok");
    }
    key = cr_client_key_of(test_transport_key(9, &(struct cr_public_key){0}));
    return 0;
}

static int stop_context(void **state)
{
    (void)state;
    cr_client_key_free(key);
    stop();
    return 0;
}

static struct cr_written put(const char *once)
{
    const struct cr_write_options options = {.once = once};
    struct cr_written written;
    requests = statuses = submissions = 0;
    assert_int_equal(cr_client_put(client, key, "invoice/1", "paid", &options, &written), CR_OK);
    return written;
}

/* As if the client had been idle for a minute. */
static void forget_recent_answers(void)
{
    cr_seal_facts_clear(&client->guard->facts);
    for (uint32_t i = 0; i < NODES; i++)
        pool->nodes[i]->sighting.until_us = 0;
}

static void a_lone_put_makes_fewer_than_six_requests(void **state)
{
    (void)state;
    assert_string_equal(put(NULL).warning, "");
    forget_recent_answers();
    assert_int_equal(put(NULL).status, CR_DONE);
    assert_int_equal(statuses, 0);
    assert_in_range(requests, 1, 5);
}

static void a_missing_quorum_is_a_warning(void **state)
{
    (void)state;
    outcomes[2] = outcomes[3] = DENIED;
    const struct cr_written written = put(NULL);
    assert_int_equal(written.status, CR_DONE);
    assert_string_equal(written.warning, CR_STALE_WRITE_WARNING);
}

static void a_write_that_was_done_before_keeps_that_warning(void **state)
{
    char account[2 * CR_HASH_BYTES + 1], record[300];
    (void)state;
    cr_hex_encode(key->account.bytes, CR_HASH_BYTES, account);
    (void)snprintf(record, sizeof record,
                   "{\"key\":\"paid\",\"value\":\"put\",\"writer\":\"%s\"" REST_OF_RECORD "}",
                   account);
    paid_record = record;
    outcomes[0] = outcomes[1] = PLACED("rejected", "check-failed");
    outcomes[2] = outcomes[3] = DENIED;
    const struct cr_written written = put("paid");
    assert_int_equal(written.status, CR_DONE_BEFORE);
    assert_string_equal(written.warning, CR_STALE_WRITE_WARNING);
}

/* Nodes that reach no quorum refuse new transactions (docs/reference/degraded.md). */
static void a_write_outlasts_two_paused_and_two_read_only_nodes(void **state)
{
    (void)state;
    mocks[0].is_frozen = mocks[1].is_frozen = true;
    client->quorum.paused_until_us = UINT64_MAX; /* which only spares this test a wait */
    refusals_left = 2;
    assert_int_equal(put(NULL).status, CR_DONE);
    assert_true(refusals_left == 0 && submissions > 2);
}

static void a_withdrawal_warns_of_an_approval_that_waits_in_a_group(void **state)
{
    char account[2 * CR_HASH_BYTES + 1];
    struct cr_written written;
    (void)state;
    cr_hex_encode(key->account.bytes, CR_HASH_BYTES, account);
    for (int waits = 0; waits < 2; waits++) {
        snprintf(open_proposals, sizeof open_proposals,
                 "{\"open\":1,\"proposals\":[{\"id\":\"%064d\",\"group\":" SOME_HASH
                 ",\"proposer\":" SOME_HASH ",\"mode\":\"atomic\",\"state\":\"open\",\"weight\":1,"
                 "\"last_result\":null,"
                 "\"threshold\":2,\"valid_until_commit\":99,\"operations\":[{\"op\":\"approve\","
                 "\"proposal\":" SOME_HASH ",\"withdraw\":%s}],"
                 "\"approvals\":[{\"account\":\"%s\",\"commit_index\":1}]}]}",
                 7, waits ? "false" : "true", account);
        const char *withdrawal =
            "{\"op\":\"approve\",\"proposal\":" SOME_HASH ",\"withdraw\":true}";
        assert_int_equal(cr_client_write(client, key, withdrawal, NULL, &written), CR_OK);
        if (waits)
            assert_non_null(strstr(written.warning, "007 (1 of 1)"));
        else
            assert_string_equal(written.warning, "");
    }
}

#define WRITE_TEST(name) cmocka_unit_test_setup_teardown(name, start_context, stop_context)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WRITE_TEST(a_lone_put_makes_fewer_than_six_requests),
        WRITE_TEST(a_missing_quorum_is_a_warning),
        WRITE_TEST(a_write_that_was_done_before_keeps_that_warning),
        WRITE_TEST(a_write_outlasts_two_paused_and_two_read_only_nodes),
        WRITE_TEST(a_withdrawal_warns_of_an_approval_that_waits_in_a_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
