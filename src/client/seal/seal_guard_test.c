/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: mock nodes, and the collection "deals", which a client has opened or only the nodes know.
 * Must hold: it sends no plain value below that name, nor while it cannot find out. */
#include "client/testing/mock_nodes.h"

#include <unistd.h>

#include "client/seal/collection.h"
#include "client/seal/guard.h"
#include "client/sign.h"

#define ZEROS "0000000000000000000000000000000000000000000000000000000000000000"

static struct cr_call *call; /* of the last submission */

static void open_collection(void)
{
    char folder[] = "/tmp/creto-plain-XXXXXX", path[64];
    const struct cr_seal_pin pin = {.genesis_id = {{1}}, .manager = {{2}}, .name = "deals"};
    struct cr_collection *collection;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"result\":\"ok\",\"operations\":[]}");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof path, "%s/deals.json", folder);
    assert_int_equal(cr_seal_pin_save(path, &pin, why), CR_OK);
    const struct cr_collection_options options = {.file = path};
    assert_int_equal(cr_collection_open(client, &options, &collection, why), CR_OK);
    cr_collection_close(collection);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0);
}

/* The operation is inside so many proposals. */
static enum cr_err submit(enum cr_op_type type, const char *key, const char *value, uint32_t depth)
{
    static uint8_t bytes[3][4096], signature[CR_MLDSA44_SIG_BYTES];
    struct cr_tx_builder builder;
    struct cr_hash id;
    struct cr_op op = {.type = type,
                       .key = (const uint8_t *)key,
                       .key_bytes = (uint32_t)strlen(key),
                       .value = (const uint8_t *)value,
                       .value_bytes = (uint32_t)strlen(value)};
    for (uint32_t i = 0; i <= depth; i++) {
        cr_tx_begin(&builder, bytes[i], sizeof bytes[i], &(struct cr_tx){.chain = {1}});
        cr_tx_add(&builder, &op);
        assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
        op = (struct cr_op){
            .type = CR_OP_PROPOSE, .value = bytes[i], .value_bytes = (uint32_t)builder.bytes_count};
    }
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    return cr_client_submit(client, &(struct cr_bytes){bytes[depth], count}, 1, 0, &call);
}

static void a_plain_value_is_not_submitted(void **state)
{
    (void)state;
    open_collection();
    for (uint32_t depth = 0; depth < 3; depth++) {
        assert_int_equal(submit(CR_OP_PUT, "deals/1", CR_AGE_INTRO "...", depth), CR_OK);
        assert_int_equal(submit(CR_OP_PUT, "deals/.draft", "secret", depth), CR_ERR_MALFORMED);
        assert_int_equal(submit(CR_OP_PUT, "deals2/1", "public", depth), CR_OK);
        assert_int_equal(submit(CR_OP_CHECK, "deals/1", "", depth), CR_OK);
        assert_int_equal(submit(CR_OP_PUT, "deals/1", "secret", depth), CR_ERR_MALFORMED);
        assert_int_equal(submit(CR_OP_CHECK, "deals/1", "secret", depth), CR_ERR_MALFORMED);
    }
    stop();
}

static void a_plain_value_gets_no_dry_run(void **state)
{
    static const char put[] = "{\"op\":\"put\",\"key\":\"deals/1\",\"value\":\"secret\"}";
    const struct cr_terms terms = {.genesis_id = {1}};
    struct cr_public_key public;
    char *fuelled;
    (void)state;
    open_collection();
    struct cr_client_key *key = cr_client_key_of(test_transport_key(0, &public));
    assert_int_equal(cr_client_add_fuel(client, key, &terms, put, &fuelled, why), CR_ERR_MALFORMED);
    assert_int_equal(mocks[0].requests, 0);
    cr_client_key_free(key);
    stop();
}

/* ---- only the nodes know the collection. They deny submissions, which ends those calls ---- */

static struct ledger {
    bool has_no_filter, has_executed;
    unsigned failure; /* the status of each read; 0: none */
    const struct mock *liar;
    uint32_t reads, submissions;
} ledger;

static void serve(struct mock *mock, const char *path)
{
    static char head[400];
    const bool is_filter = strstr(path, "/v1/seals") != NULL;
    const bool is_deals = strstr(path, "/deals") != NULL;
    mock->commit = 1;
    mock->status = 200;
    const char *outcome = strstr(path, "/v1/transactions/");
    if (outcome) {
        (void)snprintf(head, sizeof head,
                       "{\"id\":\"%.64s\",\"state\":\"final\",\"result\":\"ok\","
                       "\"commit_index\":1,\"position\":0}",
                       strrchr(outcome, '/') + 1);
        const bool is_final = ledger.has_executed || mock == ledger.liar;
        mock->status = is_final ? 200 : 404;
        mock->answer = is_final ? head : "{\"type\":\"urn:creto:problem:unknown-transaction\"}";
        return;
    }
    if (strstr(path, "/v1/transactions")) {
        ledger.submissions++;
        mock->status = 401;
        mock->answer = DENIED;
        return;
    }
    ledger.reads++;
    if (ledger.failure || (is_filter && ledger.has_no_filter)) {
        mock->status = ledger.failure ? ledger.failure : 404;
        mock->answer = "{\"type\":\"urn:creto:problem:other\"}";
    } else if (is_filter) {
        mock->answer = "{\"present\":[]}";
    } else if (is_deals != (mock == ledger.liar)) {
        (void)snprintf(head, sizeof head,
                       "{\"key\":\"%s/.seal\",\"value\":\"CSH1\",\"version\":1,\"owner\":\"" ZEROS
                       "\"}",
                       is_deals ? "deals" : "open");
        mock->answer = head;
    } else {
        mock->status = 404;
        mock->answer = "{\"type\":\"urn:creto:problem:no-such-key\"}";
    }
}

static void start_nodes(uint8_t count, struct ledger given)
{
    ledger = given;
    start(false, CR_TRANSPORT_TCP);
    for (uint8_t i = 0; i < count; i++)
        add(i, NULL)->prepare = serve;
}

static enum cr_err put_and_wait(const char *key)
{
    enum cr_err err = submit(CR_OP_PUT, key, "plain", 0);
    if (err == CR_OK) err = cr_call_wait(call);
    cr_call_free(call);
    return err;
}

static void one_liar_neither_unseals_nor_blocks(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 2 * NODES; i++) {
        const bool is_sealed = i < NODES;
        start_nodes(NODES, (struct ledger){.liar = &mocks[i % NODES]});
        assert_int_equal(put_and_wait(is_sealed ? "deals/1" : "open/1"),
                         is_sealed ? CR_ERR_MALFORMED : CR_ERR_PERMISSION);
        assert_int_equal(ledger.submissions == 0, is_sealed);
        stop();
    }
}

static void nothing_is_sent_without_an_answer(void **state)
{
    (void)state;
    start_nodes(1, (struct ledger){.failure = 404});
    assert_int_equal(put_and_wait("open/1"), CR_ERR_UNAVAILABLE);
    ledger.failure = 503;
    assert_int_equal(submit(CR_OP_PUT, "open/1", "plain", 0), CR_OK);
    UNTIL(ledger.reads >= 3);
    assert_int_equal(ledger.submissions, 0);
    ledger.failure = 0;
    UNTIL(ledger.submissions > 0);
    stop();
}

static void the_way_out_and_a_key_without_a_name_ask_nothing(void **state)
{
    (void)state;
    start_nodes(1, (struct ledger){0});
    assert_int_equal(put_and_wait("deals"), CR_ERR_PERMISSION);
    cr_client_set_unguarded(client, true);
    assert_int_equal(put_and_wait("deals/1"), CR_ERR_PERMISSION);
    assert_int_equal(ledger.reads, 0);
    stop();
}

static void an_executed_transaction_is_sent_again(void **state)
{
    (void)state;
    start_nodes(1, (struct ledger){.has_executed = true});
    assert_int_equal(put_and_wait("deals/1"), CR_ERR_PERMISSION);
    assert_true(ledger.submissions > 0);
    stop();
}

static void an_old_answer_is_not_used(void **state)
{
    (void)state;
    start_nodes(1, (struct ledger){.liar = &mocks[0]});
    assert_int_equal(put_and_wait("deals/1"), CR_ERR_PERMISSION);
    ledger.liar = NULL;
    client->guard->facts.since_us -= 1000001;
    assert_int_equal(put_and_wait("deals/1"), CR_ERR_MALFORMED);
    stop();
}

static void calls_share_their_questions(void **state)
{
    enum { CALLS = 40 };
    (void)state;
    for (uint32_t is_old = 0; is_old < 2; is_old++) {
        start_nodes(1, (struct ledger){.has_no_filter = is_old});
        for (uint32_t i = 0; i <= CALLS; i++) {
            char key[32];
            (void)snprintf(key, sizeof key, "order/%u/line", i);
            assert_int_equal(submit(CR_OP_PUT, key, "plain", 0), CR_OK);
            if (i == 0) cr_call_free(call);
        }
        UNTIL(TAILQ_EMPTY(&client->open)) continue;
        assert_int_equal(ledger.reads, is_old ? 2 + CALLS : 1);
        assert_int_equal(ledger.submissions, CALLS);
        stop();
    }
}

/* ---- a stranger has written the head ---- */

#define OWN_RECORD(key, value) \
    "{\"key\":\"" key "\",\"value\":\"" value "\",\"version\":1,\"owner\":\"" ZEROS "\"}"
#define OWN_CIPHERTEXT          OWN_RECORD("deals/sealed", "age-encryption.org/v1\\n")
#define PROBLEM_OF(label, more) "{\"type\":\"urn:creto:problem:" label "\"" more "}"

static const struct reply {
    const char *part; /* of the path. The first that fits counts, and the last one is empty */
    unsigned status;
    const char *answer;
} * replies;

static void serve_replies(struct mock *mock, const char *path)
{
    static const struct reply head = {
        .status = 200,
        .answer =
            "{\"key\":\"deals/.seal\",\"value\":\"CSH1\",\"version\":1,\"owner\":" SOME_HASH "}"};
    static const struct reply prefix = {.status = 404, .answer = PROBLEM_OF("no-such-prefix", "")};
    const struct reply *reply = replies;
    serve(mock, path);
    if (strstr(path, "/v1/transactions")) return;
    while (!strstr(path, reply->part))
        reply++;
    if (strstr(path, ".seal")) reply = &head;
    if (strstr(path, "/v1/prefixes")) reply = &prefix;
    mock->status = reply->status;
    mock->answer = reply->answer;
}

static enum cr_err put_with_replies(const char *key, const struct reply *given)
{
    replies = given;
    start_nodes(1, (struct ledger){0});
    mocks[0].prepare = serve_replies;
    const enum cr_err err = put_and_wait(key);
    stop();
    return err;
}

static void without_an_index_only_own_plain_records_change(void **state)
{
    static const struct reply node[] = {
        {"plain", 200, OWN_RECORD("deals/plain", "")},
        {"sealed", 200, OWN_CIPHERTEXT},
        {"new", 404, PROBLEM_OF("no-such-key", "")},
        {"", 404, PROBLEM_OF("not-indexed", ",\"outcome\":\"unknown\"")},
    };
    (void)state;
    assert_int_equal(put_with_replies("deals/plain", node), CR_ERR_PERMISSION);
    assert_int_equal(put_with_replies("deals/sealed", node), CR_ERR_UNAVAILABLE);
    assert_int_equal(put_with_replies("deals/new", node), CR_ERR_UNAVAILABLE);
}

static void gifts_are_left_out_by_the_node_or_else_by_the_client(void **state)
{
    static const char gifts[] = "{\"commit_index\":1,\"records\":[],\"next\":\"1.61..\"}";
    static const char own[] = "{\"commit_index\":1,\"records\":[" OWN_CIPHERTEXT "]}";
    static const struct reply node[] = {{"writer=", 200, own}, {"", 200, gifts}};
    static const struct reply old_node[] = {
        {"writer=", 400, PROBLEM_OF("malformed", "")}, {"cursor=", 200, own}, {"", 200, gifts}};
    (void)state;
    assert_int_equal(put_with_replies("deals/1", node), CR_ERR_MALFORMED);
    assert_int_equal(put_with_replies("deals/1", old_node), CR_ERR_MALFORMED);
}

/* The node leaves the question for the head open. */
static void serve_writer(struct mock *mock, const char *path)
{
    serve(mock, path);
    if (mock->body) assert_null(memmem(mock->body, mock->body_bytes, "secret", 6));
    if (strstr(path, ".seal")) mock->answer = NULL;
    if (!strstr(path, "/status")) return;
    mock->status = 200;
    mock->answer =
        "{\"ready\":true,\"epoch\":1,\"commit_index\":1,\"genesis_id\":" SOME_HASH REST_OF_STATUS
        "}";
}

static void a_shared_write_waits_for_the_guard(void **state)
{
    struct cr_shared_writer *writer;
    struct cr_public_key public;
    struct cr_call *first;
    (void)state;
    start_nodes(1, (struct ledger){0});
    mocks[0].prepare = serve_writer;
    memset(&pool->credentials.genesis_id, 0xab, CR_HASH_BYTES);
    struct cr_client_key *key = cr_client_key_of(test_transport_key(0, &public));
    assert_int_equal(cr_shared_writer_open(client, key, NULL, &writer, why), CR_OK);
    assert_int_equal(cr_shared_writer_put(writer, "a", 1, "plain", 5, &first), CR_OK);
    assert_int_equal(cr_shared_writer_put(writer, "deals/1", 7, "secret", 6, &call), CR_OK);
    UNTIL(ledger.submissions > 0);
    stop();
    cr_client_key_free(key);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_value_is_not_submitted),
        cmocka_unit_test(a_plain_value_gets_no_dry_run),
        cmocka_unit_test(one_liar_neither_unseals_nor_blocks),
        cmocka_unit_test(nothing_is_sent_without_an_answer),
        cmocka_unit_test(the_way_out_and_a_key_without_a_name_ask_nothing),
        cmocka_unit_test(an_executed_transaction_is_sent_again),
        cmocka_unit_test(an_old_answer_is_not_used),
        cmocka_unit_test(calls_share_their_questions),
        cmocka_unit_test(without_an_index_only_own_plain_records_change),
        cmocka_unit_test(gifts_are_left_out_by_the_node_or_else_by_the_client),
        cmocka_unit_test(a_shared_write_waits_for_the_guard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
