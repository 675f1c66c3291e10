/* SPDX-License-Identifier: Apache-2.0 */
#include "client/testing/mock_nodes.h"

#include "client/deliver.h"
#include "client/trace.h"

#define ID "0000000000000000000000000000000000000000000000000000000000000007"
#define FINAL(output)                                                                         \
    "{\"state\":\"final\",\"result\":\"ok\",\"commit_index\":9,\"position\":0,"               \
    "\"trace\":[{\"operation\":1,"                                                            \
    "\"fuel_used\":5,\"output\":" output ",\"actions\":[{\"op\":\"start\",\"contract\":\"" ID \
    "\",\"code\":\"" ID "\"}]}]}"
#define ANSWER(commit, output) \
    "{\"result\":\"ok\",\"commit_index\":" commit ",\"fuel_used\":5,\"output\":\"" output "\"}"

static struct cr_call *submit(void)
{
    const struct cr_parcel parcel = {.bytes = (const uint8_t *)"x", .count = 1, .has_trace = true};
    struct cr_call *call = cr_delivery_start(
        client,
        &(struct cr_delivery_order){.parcels = &parcel, .count = 1, .deadline_us = UINT64_MAX});
    UNTIL(call->is_done) continue;
    return call;
}

static void a_run_has_its_contract_and_the_bytes_of_its_output(void **state)
{
    struct cr_run run;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, FINAL("{\"hex\":\"ff0041\"}"));
    struct cr_call *call = submit();
    assert_false(cr_call_run(call, 0, 0, &run));
    assert_true(cr_call_run(call, 0, 1, &run));
    assert_string_equal(run.result, "ok");
    assert_string_equal(run.contract, ID);
    assert_int_equal(run.output_count, 3);
    assert_memory_equal(run.output, "\xff\0A", 4);
    stop();
}

/* The second of two validators names another output. The outcome is open until a third one
 * confirms a trace. */
static void a_trace_that_is_not_confirmed_is_not_shown(void **state)
{
    struct cr_run run;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    pool->options.agree = true;
    add_at("http://127.0.0.1", "#a", 0, FINAL("\"1\""));
    struct mock *second = add_at("http://127.0.0.1", "#b", 1, FINAL("\"1\""));
    assert_true(cr_call_run(submit(), 0, 1, &run));
    second->answer = FINAL("\"2\"");
    struct cr_call *call = submit();
    assert_int_equal(cr_call_outcome(call, 0, NULL), CR_OUTCOME_OPEN);
    assert_false(cr_call_run(call, 0, 1, &run));
    add_at("http://127.0.0.1", "#c", 2, FINAL("\"1\""));
    client->favourite = 0;
    assert_true(cr_call_run(submit(), 0, 1, &run));
    assert_memory_equal(run.output, "1", 2);
    stop();
}

static struct cr_call *query(void)
{
    struct cr_call *call;
    assert_int_equal(cr_client_query(client, ID, "show", NULL, 0, 0, &call), CR_OK);
    UNTIL(call->is_done) continue;
    return call;
}

static void validators_agree_on_a_query_at_different_commits(void **state)
{
    struct cr_run run;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    pool->options.agree = true;
    add_at("http://127.0.0.1", "#a", 0, ANSWER("8", "1"));
    struct mock *second = add_at("http://127.0.0.1", "#b", 1, ANSWER("9", "1"));
    assert_true(cr_call_run(query(), 0, 0, &run));
    assert_string_equal((const char *)run.output, "1");
    second->answer = ANSWER("8", "2");
    assert_false(cr_call_run(query(), 0, 0, &run));
    stop();
}

static void a_module_with_another_hash_is_no_answer(void **state)
{
    struct cr_call *call;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{}");
    assert_int_equal(cr_client_get(client, "/v1/code/" ID, 0, &call), CR_OK);
    UNTIL(call->is_done) continue;
    assert_int_equal(call->err, CR_ERR_MISMATCH);
    stop();
}

static void a_function_cannot_change_the_path_of_a_query(void **state)
{
    struct cr_call *call;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{}");
    assert_int_equal(cr_client_query(client, ID, "a/b", NULL, 0, 0, &call), CR_ERR_MALFORMED);
    assert_int_equal(cr_client_query(client, "7", "a", NULL, 0, 0, &call), CR_ERR_MALFORMED);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_has_its_contract_and_the_bytes_of_its_output),
        cmocka_unit_test(a_trace_that_is_not_confirmed_is_not_shown),
        cmocka_unit_test(validators_agree_on_a_query_at_different_commits),
        cmocka_unit_test(a_module_with_another_hash_is_no_answer),
        cmocka_unit_test(a_function_cannot_change_the_path_of_a_query),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
