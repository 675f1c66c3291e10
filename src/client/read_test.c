/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: a node gives each kind of answer. Must hold: only its own "no" is an absence, and a list
 * ends only where the node says so. The route is one of which the client knows no shape. */
#include "client/testing/mock_nodes.h"

#include "client/read.h"

#define PROBLEM "{\"type\":\"urn:creto:problem:some\",\"detail\":\"because\"}"

static void each_answer_has_its_result(void **state)
{
    static const struct {
        const char *body;
        unsigned status;
        enum cr_found found;
        enum cr_err err;
    } rows[] = {
        {"{}", 200, CR_FOUND, CR_OK},
        {PROBLEM, 404, CR_ABSENT, CR_ERR_NOT_FOUND},
        {PROBLEM, 410, CR_PRUNED, CR_ERR_UNAVAILABLE},
        {"{\"type\":\"urn:creto:problem:not-indexed\"}", 404, CR_PRUNED, CR_ERR_UNAVAILABLE},
        {PROBLEM, 400, CR_FAILED, CR_ERR_CONFIG},
        {PROBLEM, 429, CR_FAILED, CR_ERR_UNAVAILABLE},
        {PROBLEM, 503, CR_FAILED, CR_ERR_UNAVAILABLE},
        {"{}", 202, CR_FAILED, CR_ERR_UNAVAILABLE},
        {DENIED, 401, CR_FAILED, CR_ERR_PERMISSION},
        {"<html>", 404, CR_FAILED, CR_ERR_UNAVAILABLE}, /* of a proxy */
        {"[]", 200, CR_FAILED, CR_ERR_MALFORMED},
        {"{\"cut", 200, CR_FAILED, CR_ERR_MALFORMED},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        struct cr_read read;
        start(false, CR_TRANSPORT_TCP);
        add(0, rows[i].body)->status = rows[i].status;
        assert_int_equal(cr_read(client, CR_GET("/v1/things"), &read), rows[i].found);
        assert_int_equal(read.err, rows[i].err);
        assert_int_equal(read.json != NULL, rows[i].found == CR_FOUND);
        assert_int_equal(read.why[0] == 0, rows[i].found == CR_FOUND);
        assert_int_equal(read.needs_access, rows[i].status == 401);
        cr_read_free(&read);
        stop();
    }
}

static void no_token_helps_at_a_node_of_another_chain(void **state)
{
    struct cr_read read;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    memcpy(pool->credentials.chain, "aa", 3);
    memcpy(add(0, "{}")->chain, "bb", 3);
    assert_int_equal(cr_read(client, CR_GET("/v1/things"), &read), CR_FAILED);
    assert_int_equal(read.err, CR_ERR_PERMISSION);
    assert_false(read.needs_access);
    stop();
}

static void read_first_page(struct cr_pages *pages)
{
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"things\":[1,2],\"next\":\"a&b\"}");
    *pages = (struct cr_pages){
        .client = client, .question = *CR_GET("/v1/things?x=1"), .list = "things", .limit = 2};
    assert_int_equal(cr_pages_next(pages), CR_FOUND);
    assert_string_equal(mocks[0].path, "/v1/things?x=1&limit=2");
    assert_int_equal(json_array_size(pages->items), 2);
    assert_false(pages->is_done);
}

static void a_bad_page_fails_and_can_be_read_again(void **state)
{
    static const char *const bad_pages[] = {
        PROBLEM,
        "{}",
        "{\"things\":0}",
        "{\"things\":[3,4,5]}",
        "{\"things\":[],\"next\":7}",
        "{\"things\":[],\"next\":\"\"}",
        "{\"things\":[],\"next\":\"a&b\"}",
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(bad_pages); i++) {
        struct cr_pages pages;
        read_first_page(&pages);
        mocks[0].answer = bad_pages[i];
        mocks[0].status = strcmp(bad_pages[i], PROBLEM) == 0 ? 404 : 200;
        assert_int_equal(cr_pages_next(&pages), CR_FAILED);
        assert_false(pages.is_done);

        mocks[0].answer = "{\"things\":[3]}";
        mocks[0].status = 200;
        assert_int_equal(cr_pages_next(&pages), CR_FOUND);
        assert_string_equal(mocks[0].path, "/v1/things?cursor=a%26b&limit=2");
        assert_true(pages.is_done);
        cr_read_free(&pages.page);
        stop();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_answer_has_its_result),
        cmocka_unit_test(no_token_helps_at_a_node_of_another_chain),
        cmocka_unit_test(a_bad_page_fails_and_can_be_read_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
