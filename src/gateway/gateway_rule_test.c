/* SPDX-License-Identifier: Apache-2.0 */
/* What a gateway before three nodes believes, and what it stores. */
#include "gateway/testing.h"

#include "gateway/signer.h"

#define STATUS \
    "{\"ready\":true,\"commit_index\":5,\"epoch\":1,\"genesis_id\":" SOME_HASH REST_OF_STATUS "}"
#define PLACE(commit) \
    "\"state\":\"final\",\"result\":\"ok\",\"position\":0,\"commit_index\":" #commit
#define FINAL(commit) "{\"results\":[{" PLACE(commit) "}]}"
#define TRIAL(result) \
    "{\"result\":\"" result "\",\"commit_index\":9,\"operations\":[\"" result "\"]}"
#define LIST(more) "{\"transactions\":[]" more "}"
#define LOG(commit, more)                                                                         \
    "{\"commits\":[{\"index\":" #commit ",\"digest\":" SOME_HASH ",\"effects_digest\":" SOME_HASH \
    ",\"timestamp_ms\":1,\"transactions\":0,\"transaction_list\":[]}]" more "}"
#define PRUNED_LIST LIST(",\"first_commit\":4")
#define PRUNED_LOG \
    "{\"type\":\"urn:creto:problem:pruned\",\"outcome\":\"unknown\",\"first_commit\":4}"
#define PROTOCOL(number)                             \
    "{\"epoch\":1,\"known\":4,\"protocol\":" #number \
    ",\"next\":{\"protocol\":5,\"stake\":0,\"quorum\":3,\"validators\":[]}}"
#define NO_LIST "{\"type\":\"urn:creto:problem:malformed\"}"
#define PUT     "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\"}"
#define CALL    "{\"op\":\"call\",\"function\":\"f\",\"contract\":" SOME_HASH "}"

static struct script {
    const char *list, *older_list, *trial, *outcome;
    bool is_down, names_no_commit;
} scripts[3];
static uint32_t lists, submissions;
static const char *first_log, *later_log, *protocol; /* the same at all nodes */
static int registered_at, manifest_version;

static const char *describe_manifest(const char *key)
{
    static char text[300];
    if (manifest_version == 0)
        return "{\"type\":\"urn:creto:problem:no-such-key\",\"outcome\":\"definite\"}";
    (void)snprintf(text, sizeof text,
                   "{\"key\":\"%.78s\",\"value\":\"\",\"owner\":\"%.64s\",\"version\":%d}", key,
                   strchr(key, '/') + 1, manifest_version);
    return text;
}

static const char *describe_account(const char *id)
{
    static char text[200];
    (void)snprintf(text, sizeof text, "{\"id\":\"%.64s\",\"balance\":0,\"registered_at\":%d}", id,
                   registered_at);
    return text;
}

static void follow_script(struct mock *mock, const char *path)
{
    const struct script *script = &scripts[mock - mocks];
    const bool is_list = strstr(path, "terms=1") != NULL;
    lists += is_list;
    submissions += strstr(path, "/v1/transactions?") != NULL;
    mock->cuts = script->is_down;
    mock->commit = script->names_no_commit ? 0 : 9;
    mock->answer = STATUS;
    if (strstr(path, "/v1/accounts/")) mock->answer = describe_account(strrchr(path, '/') + 1);
    if (strstr(path, "/v1/commits")) mock->answer = strstr(path, "from=1&") ? first_log : later_log;
    if (strstr(path, "/v1/state/")) mock->answer = describe_manifest(strstr(path, "creto-"));
    if (strstr(path, "/v1/protocol")) mock->answer = protocol;
    if (is_list) mock->answer = strstr(path, "cursor=") ? script->older_list : script->list;
    if (strstr(path, "/v1/trials")) mock->answer = script->trial;
    if (strstr(path, "/v1/transactions")) mock->answer = script->outcome;
    mock->status = strstr(mock->answer, "problem:") ? 400 : 200;
    if (strstr(mock->answer, "problem:pruned")) mock->status = 410;
}

static void all_list(const char *list, const char *older_list)
{
    for (size_t i = 0; i < CR_COUNT_OF(scripts); i++)
        scripts[i] = (struct script){list, older_list, TRIAL("ok"), FINAL(7), false, false};
}

/* The nodes are honest, and the journal stays. */
static void restart(void)
{
    static struct cr_secret_key *key;
    if (!key) key = test_transport_key(9, &(struct cr_public_key){0});
    node->prepare = follow_script;
    while (mocks_count < CR_COUNT_OF(scripts))
        add((uint8_t)mocks_count, "")->prepare = follow_script;
    all_list(LIST(""), NULL);
    registered_at = manifest_version = 0;
    first_log = later_log = PRUNED_LOG;
    protocol = PROTOCOL(3);
    OPEN_GATEWAY(.callers_file = callers_file, .key = key, .journal_file = journal_file,
                 .calls_any = true);
}

/* With a context, a gap counts without a sign of loss. */
static void restart_strictly(void)
{
    pool->context = CR_CONTEXT_WIDE;
    restart();
}

/* Without operations it looks the key up. */
static int request(const char *key, const char *operations)
{
    lists = submissions = 0;
    return await_status(SEND("/v1/operations", .token = "writer", .type = "application/json",
                             .field = {"Idempotency-Key", key}, .body = operations));
}

/* A list with other operations for the key "used". */
static const char *list_with_key(const char *more)
{
    static char list[400];
    char client_id[2 * CR_TX_CLIENT_ID_BYTES + 1];
    const struct cr_hash name = cr_hash_of("used", 4);
    cr_hex_encode(name.bytes, CR_TX_CLIENT_ID_BYTES, client_id);
    (void)snprintf(list, sizeof list,
                   "{\"transactions\":[{%s,\"id\":%s,\"terms\":{"
                   "\"client_id\":\"%s\",\"valid_until_commit\":99}}]%s}",
                   PLACE(2), SOME_HASH, client_id, more);
    return list;
}

static void the_word_of_one_node_is_reported_but_not_stored(void **state)
{
    (void)state;
    restart();
    assert_int_equal(request("put", NULL), 404);
    scripts[1].is_down = scripts[2].is_down = true;
    scripts[0].outcome = FINAL(8);
    scripts[0].trial = TRIAL("contract-failed");
    assert_int_equal(request("put", PUT), 200);
    assert_non_null(strstr(reply_field("Creto-Warning"), "not confirmed"));
    assert_int_equal(request("call", CALL), 422);
    assert_non_null(strstr(reply_field("Creto-Warning"), "not confirmed"));
    EXPECT(200, "/v1/transactions", .token = "writer", .type = "application/octet-stream",
           .body = "\1\0\0\0x", .body_count = 5);
    assert_non_null(strstr(reply_field("Creto-Warning"), "not confirmed"));
    restart();
    assert_int_equal(request("put", PUT), 200);
    assert_true(reply_has("\"commit_index\":7"));
    assert_int_equal(request("call", CALL), 200);
    assert_string_equal(reply_field("Creto-Warning"), "");
}

static void the_list_is_read_once_and_back_to_the_mark(void **state)
{
    (void)state;
    restart();
    all_list(LIST(",\"next\":\"4.0\""), list_with_key(""));
    assert_int_equal(request("used", PUT), 422);
    assert_int_equal(request("new", PUT), 200);
    assert_int_equal(lists, 0);
    restart();
    all_list(LIST(",\"next\":\"4.0\""), "{}");
    assert_int_equal(request("used", PUT), 422);
}

static void without_the_list_it_signs_only_after_the_whole_log(void **state)
{
    (void)state;
    restart();
    all_list(LIST(",\"next\":\"4.0\""), LIST(",\"next\":\"4.0\""));
    assert_int_equal(request("new", PUT), 503);
    assert_int_equal(submissions, 0);
    all_list(NO_LIST, NULL);
    first_log = LOG(1, "");
    assert_int_equal(request("new", PUT), 503);
    first_log = LOG(5, ",\"next\":6"); /* the status is old */
    later_log = "{}";
    assert_int_equal(request("new", PUT), 503);
    first_log = "{}"; /* it is not read again */
    later_log = LOG(6, "");
    assert_int_equal(request("new", PUT), 200);
}

static void a_key_that_one_node_invents_is_free_again(void **state)
{
    (void)state;
    restart();
    scripts[1].is_down = scripts[2].is_down = true;
    scripts[0].list = list_with_key("");
    assert_int_equal(request("used", PUT), 503);
    all_list(LIST(""), NULL);
    gateway->signer->completion.retry_at_us = 0;
    assert_int_equal(request("new", PUT), 200);
    SERVE_UNTIL(gateway->signer->completion.state == CR_JOURNAL_COMPLETE);
    assert_int_equal(request("used", PUT), 200);
}

static void outcomes_of_ids_are_compared(void **state)
{
    (void)state;
    static const uint8_t row[CR_HASH_BYTES + 1];
    restart();
    scripts[0].outcome = FINAL(8);
    EXPECT(400, "/v1/transactions/outcomes", .token = "reader", .body = row, .body_count = 32);
    EXPECT(200, "/v1/transactions/outcomes", .token = "reader", .body = row, .body_count = 33);
    assert_true(reply_has("\"commit_index\":7"));
    assert_string_equal(reply_field("Creto-Commit"), "7");
    assert_int_equal(pool->nodes[0]->overruled, 1);
    scripts[1].is_down = scripts[2].is_down = true;
    EXPECT(200, "/v1/transactions/outcomes", .token = "reader", .body = row, .body_count = 33);
    assert_true(reply_has("\"state\":\"unknown\""));
}

static void list_used_key(struct mock *mock, const char *path)
{
    mock->commit = 9;
    mock->answer = strstr(path, "/v1/accounts/") ? list_with_key("") : STATUS;
}

static void a_liar_that_copies_a_pruned_node_hides_no_key(void **state)
{
    (void)state;
    restart_strictly();
    add(3, "")->prepare = list_used_key;
    all_list(PRUNED_LIST, NULL);
    scripts[2].list = list_with_key("");
    pool->nodes[2]->standing.demoted_until_us = pool->nodes[3]->standing.demoted_until_us =
        UINT64_MAX;
    assert_int_not_equal(request("used", PUT), 200);
    assert_int_equal(submissions, 0);
}

static void invent_log(struct mock *mock, const char *path)
{
    follow_script(mock, path);
    if (!strstr(path, "/v1/commits")) return;
    mock->status = 200;
    mock->answer = LOG(3, ",\"next\":4");
}

static void one_node_closes_no_gap(void **state)
{
    (void)state;
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    node->prepare = invent_log;
    assert_int_equal(request("new", PUT), 503);
    assert_true(reply_has("commits 1 to 3"));
}

static void store_outcome_of_commit(int commit)
{
    json_t *entry = json_pack("{s:{s:i}}", "outcome", "commit_index", commit);
    assert_null(cr_journal_replace(gateway->signer->journal, &(struct cr_hash){{7}}, NULL, entry));
    json_decref(entry);
}

static void a_gap_stops_it_until_that_is_accepted(void **state)
{
    (void)state;
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    gateway->signer->completion.accepted_gap = 2;
    assert_int_equal(request("new", PUT), 503);
    assert_true(reply_has("commits 1 to 3") && reply_has("--accept-gap 5"));
    assert_int_equal(submissions, 0);
    assert_int_equal(request("new", NULL), 503);
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    gateway->signer->completion.accepted_gap = 3;
    assert_int_equal(request("new", PUT), 200);
}

static void commits_before_the_account_are_no_gap(void **state)
{
    (void)state;
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    registered_at = 3;
    assert_int_equal(request("new", PUT), 503);
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    registered_at = 4;
    assert_int_equal(request("new", PUT), 200);
}

static void a_journal_without_a_mark_counts_up_to_its_newest_outcome(void **state)
{
    (void)state;
    restart_strictly();
    store_outcome_of_commit(3);
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("new", PUT), 200);
}

static void a_later_outcome_closes_no_gap(void **state)
{
    (void)state;
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("new", PUT), 503);
    store_outcome_of_commit(4);
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("new", PUT), 503);
}

static void an_idle_gateway_gets_no_gap(void **state)
{
    (void)state;
    restart_strictly();
    struct cr_completion *completion = &gateway->signer->completion;
    assert_int_equal(request("new", NULL), 404);
    completion->mark = (struct cr_mark){0}; /* that request was long ago */
    assert_true(completion->idling.at_us > 0);
    cr_timer_set(&pool->loop, &completion->idling, CR_TIMER_SOON);
    SERVE_UNTIL(completion->mark.in_use == 5);
    restart_strictly();
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("new", PUT), 200);
}

/* Its account has transactions of other programs, both kept and pruned ones. */
static void a_first_start_passes_a_gap_until_a_key_proves_a_loss(void **state)
{
    (void)state;
    restart();
    all_list(list_with_key(",\"next\":\"2.0\""), PRUNED_LIST);
    assert_int_equal(request("new", PUT), 200);
    restart();
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("newer", PUT), 200);
    assert_int_equal(request("used", PUT), 422);
    assert_int_equal(request("newest", PUT), 503);
    restart();
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("newest", PUT), 503);
}

/* The gateway has no context and no sign of a loss. At first the nodes name no protocol. */
static void in_protocol_4_every_gap_must_be_accepted(void **state)
{
    (void)state;
    restart();
    all_list(PRUNED_LIST, NULL);
    protocol = "{}";
    assert_int_equal(request("new", PUT), 503);
    protocol = PROTOCOL(4);
    assert_int_equal(request("new", PUT), 503);
    assert_true(reply_has("--accept-gap 5"));
    assert_int_equal(submissions, 0);
    restart();
    all_list(PRUNED_LIST, NULL);
    protocol = PROTOCOL(4);
    gateway->signer->completion.accepted_gap = 5;
    assert_int_equal(request("new", PUT), 200);
}

static void callers_are_told_of_an_unchecked_gap(void **state)
{
    (void)state;
    restart();
    all_list(PRUNED_LIST, NULL);
    assert_int_equal(request("new", NULL), 404);
    assert_non_null(strstr(reply_field("Creto-Warning"), "pruned"));
    restart();
    assert_int_equal(request("new", PUT), 200);
    assert_non_null(strstr(reply_field("Creto-Warning"), "pruned"));
    assert_int_equal(request("new", PUT), 200);
    assert_string_equal(reply_field("Creto-Warning"), "");
    restart();
    gateway->signer->completion.accepted_gap = 3;
    assert_int_equal(request("newer", PUT), 200);
    assert_string_equal(reply_field("Creto-Warning"), "");
}

static void a_manifest_from_the_gap_proves_a_loss(void **state)
{
    (void)state;
    for (int version = 1; version <= 2; version++) {
        restart();
        assert_null(cr_mark_write(gateway->signer->journal, &(struct cr_mark){.commit = 1}));
        all_list(PRUNED_LIST, NULL);
        manifest_version = version;
        assert_int_equal(request(version == 1 ? "a" : "b", PUT), version == 1 ? 200 : 503);
    }
}

static void an_older_journal_without_a_mark_passes_a_gap(void **state)
{
    (void)state;
    restart();
    store_outcome_of_commit(1);
    all_list(list_with_key(",\"next\":\"2.0\""), PRUNED_LIST);
    assert_int_equal(request("new", PUT), 200);
    assert_int_equal(gateway->signer->completion.mark.unchecked, 3);
}

static void a_gap_after_the_mark_counts_if_transactions_are_missing(void **state)
{
    (void)state;
    for (int is_missing = 0; is_missing < 2; is_missing++) {
        restart();
        assert_null(cr_mark_write(gateway->signer->journal, &(struct cr_mark){.commit = 1}));
        all_list(is_missing ? list_with_key(",\"next\":\"2.0\"") : PRUNED_LIST, PRUNED_LIST);
        assert_int_equal(request(is_missing ? "a" : "b", PUT), is_missing ? 503 : 200);
    }
}

static void a_missing_header_does_not_keep_the_floor_down(void **state)
{
    (void)state;
    restart();
    scripts[0].names_no_commit = scripts[2].is_down = true;
    assert_int_equal(request("put", PUT), 200);
    assert_int_equal(client->floor.commit, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(the_word_of_one_node_is_reported_but_not_stored),
        GATEWAY_TEST(the_list_is_read_once_and_back_to_the_mark),
        GATEWAY_TEST(without_the_list_it_signs_only_after_the_whole_log),
        GATEWAY_TEST(a_key_that_one_node_invents_is_free_again),
        GATEWAY_TEST(outcomes_of_ids_are_compared),
        GATEWAY_TEST(a_liar_that_copies_a_pruned_node_hides_no_key),
        GATEWAY_TEST(one_node_closes_no_gap),
        GATEWAY_TEST(a_gap_stops_it_until_that_is_accepted),
        GATEWAY_TEST(commits_before_the_account_are_no_gap),
        GATEWAY_TEST(a_journal_without_a_mark_counts_up_to_its_newest_outcome),
        GATEWAY_TEST(a_later_outcome_closes_no_gap),
        GATEWAY_TEST(an_idle_gateway_gets_no_gap),
        GATEWAY_TEST(a_first_start_passes_a_gap_until_a_key_proves_a_loss),
        GATEWAY_TEST(in_protocol_4_every_gap_must_be_accepted),
        GATEWAY_TEST(callers_are_told_of_an_unchecked_gap),
        GATEWAY_TEST(a_manifest_from_the_gap_proves_a_loss),
        GATEWAY_TEST(an_older_journal_without_a_mark_passes_a_gap),
        GATEWAY_TEST(a_gap_after_the_mark_counts_if_transactions_are_missing),
        GATEWAY_TEST(a_missing_header_does_not_keep_the_floor_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
