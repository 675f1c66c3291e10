/* SPDX-License-Identifier: Apache-2.0 */
#include "client/testing/mock_nodes.h"

#include "client/read.h"

#define RECORD(key, value) "{\"key\":\"" key "\",\"value\":\"" value "\"" REST_OF_RECORD "}"
#define PAGE(commit, next) \
    "{\"commit_index\":" commit ",\"records\":[],\"next\":\"" commit next "\"}"

static struct cr_call *get(const char *path)
{
    struct cr_call *call;
    assert_int_equal(cr_client_get(client, path, 0, &call), CR_OK);
    UNTIL(call->is_done) continue;
    return call;
}

static void expect_body(const struct cr_call *call, const char *body, bool is_warned)
{
    assert_int_equal(call->err, CR_OK);
    assert_string_equal((const char *)cr_call_body(call, NULL), body);
    assert_int_equal(cr_call_warning(call)[0] != 0, is_warned);
}

static void a_stale_node_comes_last_and_with_a_warning(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, RECORD("k", "old"))->stale = "cut-off";
    expect_body(get("/v1/state/k"), RECORD("k", "old"), true);
    expect_body(get("/v1/state/k?at=3"), RECORD("k", "old"), true);
    add(1, RECORD("k", "new"));
    expect_body(get("/v1/state/k"), RECORD("k", "new"), false);
    stop();
}

static void an_answer_about_something_else_is_none(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, RECORD("other", "v"));
    assert_int_equal(get("/v1/state/k")->err, CR_ERR_MISMATCH);
    add(1, "<html>")->status = 404;
    add(2, "{\"type\":\"about:blank\"}")->status = 404;
    assert_int_equal(cr_call_status(get("/v1/state/k")), 0);
    add(3, RECORD("k", "v"));
    expect_body(get("/v1/state/k"), RECORD("k", "v"), true);
    stop();
}

static void a_key_that_a_proxy_would_change_goes_into_the_query(void **state)
{
    static const char *const rows[][2] = {
        {"/v1/state/a/.b/c..", "/v1/state/a/.b/c.."},
        {"/v1/state/a%2F%2Fb?at=1", "/v1/state/a//b?key=a//b&at=1"},
        {"/v1/history/a/../b%26", "/v1/history/?key=a/../b%26"},
        {"/v1/receipts/%00", "/v1/receipts/?key=%00"}};
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{}");
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        (void)get(rows[i][0]);
        assert_string_equal(mocks[0].path, rows[i][1]);
    }
    stop();
}

static void without_a_genesis_two_nodes_name_the_chain(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, RECORD("k", "foreign"))->chain[0] = 'b';
    add(1, RECORD("k", "ours"))->chain[0] = 'a';
    add(2, RECORD("k", "ours"))->chain[0] = 'a';
    expect_body(get("/v1/state/k"), RECORD("k", "ours"), false);
    const uint64_t requests = pool->stats.requests;
    (void)get("/v1/state/k");
    assert_int_equal(pool->stats.requests, requests + 2);
    stop();
}

/* The node names another chain in a second answer, while the pool holds the first. */
static void a_node_that_changes_its_chain_is_not_called_late(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, RECORD("k", "v"))->chain[0] = pool->credentials.chain[0] = 'a';
    pool->is_holding = true;
    struct cr_call *call = cr_ask(client, CR_GET_FROM(0, "/v1/state/k"));
    UNTIL(call->held != NULL) continue;
    mocks[0].chain[0] = pool->nodes[0]->chain[0] = 'b';
    pool->is_holding = false;
    cr_call_wake(call);
    UNTIL(call->is_done) continue;
    assert_int_equal(call->err, CR_ERR_UNAVAILABLE);
    assert_non_null(strstr(cr_call_error(call), "serves another chain"));
    stop();
}

static const char *refuse_later_era(struct cr_pool_node *node, uint64_t epoch,
                                    struct cr_pool_reply *reply)
{
    (void)epoch;
    reply->is_of_later_era = node->index > 0;
    return reply->is_of_later_era ? "it reports a recovery" : NULL;
}

/* The context is outdated, and one node still waits for the recovered state. */
static void a_starting_node_hides_no_recovery(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"type\":\"urn:creto:problem:unavailable\"}")->status = 503;
    add(1, RECORD("k", "v"));
    add(2, RECORD("k", "v"));
    pool->on_epoch = refuse_later_era;
    assert_non_null(strstr(cr_call_error(get("/v1/state/k")), "it reports a recovery"));
    stop();
}

static void with_agree_a_liar_is_overruled(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, RECORD("k", "false"));
    add(1, RECORD("k", "true"));
    assert_int_equal(get("/v1/state/k")->err, CR_ERR_UNAVAILABLE);
    add(2, RECORD("k", "true"));
    expect_body(get("/v1/state/k"), RECORD("k", "true"), false);
    mocks[0].stale = mocks[1].stale = "behind";
    expect_body(get("/v1/state/k"), RECORD("k", "true"), true);
    stop();
}

static void a_liar_neither_skips_records_nor_chooses_an_old_commit(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, PAGE("1", ".61"));
    add(1, PAGE("9", ".61"));
    add(2, PAGE("9", ".61"));
    expect_body(get("/v1/state"), PAGE("9", ".61"), false);
    mocks[0].answer = PAGE("10", ".7a");
    client->favourite = 0;
    expect_body(get("/v1/state"), PAGE("9", ".61"), false);
    mocks[0].answer = "{\"commit_index\":9,\"records\":[],\"next\":\"1.61\"}";
    client->favourite = 0;
    expect_body(get("/v1/state"), PAGE("9", ".61"), false);
    stop();
}

/* The liar is asked first, and then second. Its records are right. */
static void a_liar_chooses_no_future_commit(void **state)
{
    static const char *const lies[] = {PAGE("999", ".61"),
                                       "{\"commit_index\":999,\"records\":[],\"next\":\"9.61\"}"};
    (void)state;
    for (size_t i = 0; i < 2 * CR_COUNT_OF(lies); i++) {
        start(false, CR_TRANSPORT_HTTP3);
        pool->options.agree = true;
        for (uint32_t seat = 0; seat < NODES; seat++)
            add((uint8_t)seat, seat == i % 2 ? lies[i / 2] : PAGE("9", ".61"));
        expect_body(get("/v1/state"), PAGE("9", ".61"), false);
        stop();
    }
}

static const char *list_of_an_old_node(const char *path)
{
    return strcmp(path, "/v1/state?at=9") == 0 ? PAGE("9", ".61") : PAGE("8", ".61");
}

static void a_busy_chain_has_lists_with_two_nodes(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, "")->answer_to = list_of_an_old_node;
    add(1, PAGE("9", ".61"));
    expect_body(get("/v1/state"), PAGE("9", ".61"), false);
    stop();
}

static unsigned newest;

/* Each request finds another commit, and the value is the index of the commit. */
static void answer_busily(struct mock *mock, const char *path)
{
    static char text[400];
    const char *at = strstr(path, "at=");
    mock->commit = at ? (unsigned)strtoul(at + 3, NULL, 10) : ++newest;
    (void)snprintf(text, sizeof text, "{%s\"key\":\"k\",\"value\":\"%u\"" REST_OF_RECORD "}",
                   at ? "\"at\":1," : "", mock->commit);
    mock->answer = text;
}

static void a_busy_value_is_read_at_one_commit_and_never_at_an_older_one(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, "")->prepare = answer_busily;
    add(1, "")->prepare = answer_busily;
    newest = 100;
    const struct cr_call *call = get("/v1/state/k");
    assert_int_equal(pool->stats.requests, 4);
    assert_null(strstr(call->reply.body, "\"at\""));
    assert_true(call->reply.height.commit > 101);
    newest = 1;
    expect_body(get("/v1/state/k"), call->reply.body, false);
    stop();
}

static void by_default_a_liar_is_named_and_asked_last(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint32_t i = 0; i < NODES; i++)
        add((uint8_t)i, i == 0 ? RECORD("k", "false") : RECORD("k", "true"))->commit = 7;
    const struct cr_call *call = get("/v1/state/k");
    expect_body(call, RECORD("k", "true"), false);
    assert_string_equal(cr_call_overruled(call), mocks[0].url);
    mocks[0].requests = client->favourite = 0;
    expect_body(get("/v1/state/k"), RECORD("k", "true"), false);
    assert_int_equal(mocks[0].requests, 0);
    stop();
}

#define CLOCKED(state, ms)                                               \
    "{\"result\":\"ok\",\"commit_index\":7,\"logs\":[],\"fuel_used\":1," \
    "\"output\":\"{\\\"state\\\":" state ",\\\"time_ms\\\":" ms "}\"}"

static void only_close_clocks_confirm_each_other(void **state)
{
    static const struct {
        const char *other;
        enum cr_found found;
    } rows[] = {{CLOCKED("1", "7000"), CR_FOUND},
                {CLOCKED("1", "7001"), CR_FAILED},
                {CLOCKED("2", "5000"), CR_FAILED},
                {CLOCKED("1", "05000"), CR_FAILED},
                {CLOCKED("1", "5000}"), CR_FAILED}};
    char path[128];
    (void)state;
    (void)snprintf(path, sizeof path, "/v1/contracts/%064d/query/status", 1);
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        struct cr_read read;
        start(false, CR_TRANSPORT_HTTP3);
        pool->options.agree = true;
        add(0, CLOCKED("1", "5000"))->commit = 7;
        add(1, rows[i].other)->commit = 7;
        assert_int_equal(cr_read(client, CR_GET(path, .ends_with_clock = true), &read),
                         rows[i].found);
        cr_read_free(&read);
        stop();
    }
}

static void a_member_that_comes_twice_is_no_answer(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"value\":\"false\",\"key\":\"k\",\"value\":\"v\"" REST_OF_RECORD "}");
    assert_int_equal(get("/v1/state/k")->err, CR_ERR_UNAVAILABLE);
    stop();
}

#define ID "1111111111111111111111111111111111111111111111111111111111111111"
#define FINAL \
    "{\"id\":\"" ID "\",\"state\":\"final\",\"result\":\"ok\",\"commit_index\":1,\"position\":0}"
#define UNKNOWN "{\"type\":\"urn:creto:problem:unknown-transaction\",\"outcome\":\"unknown\"}"

static void a_stale_node_may_have_missed_a_recovery(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, FINAL)->stale = "behind";
    expect_body(get("/v1/transactions/" ID), FINAL, true);
    add(1, UNKNOWN)->status = 404;
    assert_int_equal(cr_call_status(get("/v1/transactions/" ID)), 404);
    stop();
}

static void with_agree_a_liar_invents_no_outcome(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, FINAL);
    add(1, UNKNOWN)->status = 404;
    assert_int_equal(get("/v1/transactions/" ID)->err, CR_ERR_UNAVAILABLE);
    add(2, UNKNOWN)->status = 404;
    assert_int_equal(cr_call_status(get("/v1/transactions/" ID)), 404);
    stop();
}

#define TRACED(trace)                                                                             \
    "{\"id\":\"" ID "\",\"state\":\"final\",\"result\":\"ok\",\"commit_index\":1,\"position\":0," \
    "\"trace\":" trace "}"

static bool has_trace(void)
{
    struct cr_read read;
    const enum cr_found found =
        cr_read(client, CR_GET("/v1/transactions/" ID, .needs_list = "trace"), &read);
    const bool has = found == CR_FOUND && json_is_array(json_object_get(read.json, "trace"));
    cr_read_free(&read);
    return has;
}

/* Two of four nodes agree without the trace. One other node is not believed, but two are. */
static void a_needed_list_is_sought_behind_pruned_nodes(void **state)
{
    (void)state;
    for (uint32_t keepers = 1; keepers <= 2; keepers++) {
        start(false, CR_TRANSPORT_TCP);
        for (uint8_t i = 0; i < 4; i++)
            add(i, i < 4 - keepers ? TRACED("\"unavailable\"") : TRACED("[]"));
        assert_int_equal(has_trace(), keepers == 2);
        stop();
    }
}

#define STATUS(genesis, commit, ttl)                                          \
    "{\"ready\":true,\"genesis_id\":\"" genesis "\",\"commit_index\":" commit \
    ",\"tx_ttl_max\":" ttl ",\"epoch\":1" REST_OF_STATUS "}"

static void no_liar_chooses_what_is_signed(void **state)
{
    static const char *const lies[] = {
        STATUS(ID, "1040", "160"),
        STATUS(ID, "1", "160"),
        STATUS(ID, "1149", "1"),
        STATUS(ID, "999", "9999"),
        STATUS("2222222222222222222222222222222222222222222222222222222222222222", "1000", "160"),
        STATUS("1111111111111111222222222222222222222222222222222222222222222222", "999", "160")};
    struct cr_client_chain chain;
    (void)state;
    for (size_t i = 0; i < 2 * CR_COUNT_OF(lies); i++) {
        start(false, i % 2 ? CR_TRANSPORT_HTTP3 : CR_TRANSPORT_TCP);
        pool->options.agree = i % 2;
        add(0, lies[i / 2]);
        for (uint32_t seat = 1; seat < NODES; seat++)
            add((uint8_t)seat, STATUS(ID, "1000", "160"));
        assert_int_equal(cr_read_chain(client, &chain, &(struct cr_read){0}), CR_OK);
        assert_int_equal(chain.commit_index, 1000);
        assert_int_equal(chain.tx_ttl_max, 160);
        assert_int_equal(chain.genesis_id.bytes[0] & chain.genesis_id.bytes[31], 0x11);
        stop();
    }
}

#define VERSION(n) "{\"version\":" n ",\"deleted\":true}"

static void one_archive_dates_an_old_record(void **state)
{
    const char *dated = "{\"key\":\"k\",\"value\":\"v\",\"timestamp_ms\":7" REST_OF_RECORD "}";
    (void)state;
    for (int agree = 0; agree < 2; agree++) {
        start(false, agree ? CR_TRANSPORT_HTTP3 : CR_TRANSPORT_TCP);
        pool->options.agree = agree;
        for (uint8_t seat = 0; seat < 3; seat++)
            add(seat, seat == 0 ? dated : RECORD("k", "v"));
        expect_body(get("/v1/state/k"), agree ? RECORD("k", "v") : dated, !agree);
        mocks[1].answer = mocks[2].answer = RECORD("k", "other");
        expect_body(get("/v1/state/k"), RECORD("k", "other"), false);
        stop();
    }
}

static void one_archive_extends_a_pruned_history(void **state)
{
    const char *whole = "{\"key\":\"k\",\"versions\":[" VERSION("7") "," VERSION("1") "]}";
    const char *cut = "{\"key\":\"k\",\"versions\":[" VERSION("7") "],\"first_commit\":5}";
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint8_t seat = 0; seat < 3; seat++)
        add(seat, seat == 0 ? whole : cut);
    expect_body(get("/v1/history/k"), cut, false);
    struct cr_call *call = cr_ask(client, CR_GET("/v1/history/k", .history = "versions"));
    UNTIL(call->is_done) continue;
    assert_true(call->is_unconfirmed);
    assert_non_null(strstr(call->reply.body,
                           VERSION("7") ",{\"version\":1,\"deleted\":true,\"unconfirmed\":true}"));
    stop();
}

static void a_node_that_names_no_commit_confirms_an_answer_without_it(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, RECORD("k", "v"))->commit = 9;
    add(1, RECORD("k", "v"));
    struct cr_call *call = cr_ask(client, CR_GET("/v1/state/k", .is_dated = true));
    UNTIL(call->is_done) continue;
    expect_body(call, RECORD("k", "v"), false);
    assert_int_equal(call->reply.height.commit, 0);
    stop();
}

#define DOUBT(label, more) \
    "{\"type\":\"urn:creto:problem:" label "\",\"outcome\":\"unknown\"" more "}"
#define OPEN(state) ",\"outcome\":\"unknown\",\"state\":\"" state "\""

/* The honest nodes have different histories, so no two doubts are equal. */
static void a_doubt_carries_no_value_and_no_outcome(void **state)
{
    static const struct {
        const char *path, *lie;
        unsigned status;
    } rows[] = {{"/v1/state/k?at=3",
                 "{\"key\":\"k\",\"value\":\"v\"" REST_OF_RECORD OPEN("received") "}", 200},
                {"/v1/state/k?at=3", DOUBT("no-such-key", ",\"state\":\"received\""), 404},
                {"/v1/transactions/" ID,
                 "{\"id\":\"" ID "\",\"result\":\"expired\"" OPEN("received") "}", 200},
                {"/v1/transactions/" ID,
                 "{\"id\":\"" ID
                 "\",\"result\":\"\",\"commit_index\":9,\"position\":0" OPEN("final") "}",
                 200},
                {"/v1/transactions/" ID, DOUBT("pruned", ",\"state\":\"final\""), 410}};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        start(false, CR_TRANSPORT_TCP);
        add(0, rows[i].lie)->status = rows[i].status;
        add(1, DOUBT("pruned", ",\"first_commit\":5"))->status = 410;
        add(2, DOUBT("pruned", ",\"first_commit\":6"))->status = 410;
        const struct cr_call *call = get(rows[i].path);
        assert_true(call->reply.node != 0 || call->is_unconfirmed);
        stop();
    }
}

static void old_nodes_give_way_to_enough_new_ones(void **state)
{
    static const char refusal[] = "{\"type\":\"urn:creto:problem:malformed\"}";
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, refusal)->status = 400;
    add(1, refusal)->status = 400;
    add(2, PAGE("9", ".61"))->commit = 9;
    assert_int_equal(cr_call_status(get("/v1/state?writer=" ID)), 400);
    add(3, PAGE("9", ".61"))->commit = 9;
    expect_body(get("/v1/state?writer=" ID), PAGE("9", ".61"), false);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stale_node_comes_last_and_with_a_warning),
        cmocka_unit_test(an_answer_about_something_else_is_none),
        cmocka_unit_test(a_key_that_a_proxy_would_change_goes_into_the_query),
        cmocka_unit_test(without_a_genesis_two_nodes_name_the_chain),
        cmocka_unit_test(a_node_that_changes_its_chain_is_not_called_late),
        cmocka_unit_test(a_starting_node_hides_no_recovery),
        cmocka_unit_test(with_agree_a_liar_is_overruled),
        cmocka_unit_test(a_liar_neither_skips_records_nor_chooses_an_old_commit),
        cmocka_unit_test(a_liar_chooses_no_future_commit),
        cmocka_unit_test(a_busy_chain_has_lists_with_two_nodes),
        cmocka_unit_test(a_busy_value_is_read_at_one_commit_and_never_at_an_older_one),
        cmocka_unit_test(by_default_a_liar_is_named_and_asked_last),
        cmocka_unit_test(only_close_clocks_confirm_each_other),
        cmocka_unit_test(a_member_that_comes_twice_is_no_answer),
        cmocka_unit_test(a_stale_node_may_have_missed_a_recovery),
        cmocka_unit_test(with_agree_a_liar_invents_no_outcome),
        cmocka_unit_test(no_liar_chooses_what_is_signed),
        cmocka_unit_test(one_archive_dates_an_old_record),
        cmocka_unit_test(one_archive_extends_a_pruned_history),
        cmocka_unit_test(a_node_that_names_no_commit_confirms_an_answer_without_it),
        cmocka_unit_test(a_doubt_carries_no_value_and_no_outcome),
        cmocka_unit_test(a_needed_list_is_sought_behind_pruned_nodes),
        cmocka_unit_test(old_nodes_give_way_to_enough_new_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
