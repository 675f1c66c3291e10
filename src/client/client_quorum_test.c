/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: with a context, results wait for a quorum, and have a mere warning if there is none.
 * Method: four mock nodes, of which some deny access, hang or lag. */
#include "client/testing/mock_nodes.h"

#include "client/deliver.h"
#include "client/quorum.h"
#include "client/read.h"

#define RECORD        "{\"key\":\"k\",\"value\":\"v\"" REST_OF_RECORD "}"
#define LISTED(state) "{\"results\":[{\"state\":" state "}]}"
#define FINAL         LISTED("\"final\",\"result\":\"ok\",\"commit_index\":9,\"position\":0")
#define RECEIVED      LISTED("\"received\"")

/* The first two nodes give one answer, and the other two another. */
static void start_context(const char *first, const char *other)
{
    static const char *const names[] = {"#a", "#b", "#c", "#d"};
    start(false, CR_TRANSPORT_TCP);
    pool->options.agree = true;
    pool->context = CR_CONTEXT_WIDE;
    for (uint32_t i = 0; i < NODES; i++)
        add_at("http://127.0.0.1", names[i], (uint8_t)i, i < 2 ? first : other)->commit = 5U + i;
}

static uint32_t count_requests(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < NODES; i++)
        count += mocks[i].requests;
    return count;
}

static void expect_success(struct cr_call *call, const char *warning)
{
    UNTIL(call->is_done) continue;
    assert_int_equal(call->err, CR_OK);
    assert_string_equal(cr_call_warning(call), warning);
    assert_false(call->is_unconfirmed || call->warning[0]);
}

static void expect_read(const char *warning)
{
    expect_success(cr_ask(client, CR_GET("/v1/state/k")), warning);
}

static struct cr_call *deliver(void)
{
    const struct cr_parcel parcel = {.bytes = (const uint8_t *)"tx", .count = 2};
    return cr_delivery_start(
        client,
        &(struct cr_delivery_order){.parcels = &parcel, .count = 1, .deadline_us = UINT64_MAX});
}

static void a_read_asks_a_quorum_once_and_a_look_up_fewer(void **state)
{
    (void)state;
    start_context(RECORD, RECORD);
    expect_success(cr_ask(client, CR_GET("/v1/state/k", .may_be_old = true)), "");
    assert_int_equal(count_requests(), 2);
    expect_read("");
    assert_int_equal(count_requests(), 2 + 3);
    stop();
}

static void nodes_that_deny_access_are_left_out_for_a_pause(void **state)
{
    (void)state;
    start_context(RECORD, DENIED);
    client->quorum.pause_us = UINT32_MAX; /* the longest pause outlasts this test */
    expect_read(CR_STALE_READ_WARNING);
    expect_read(CR_STALE_READ_WARNING);
    assert_int_equal(count_requests(), 4 + 2);
    mocks[2].answer = mocks[3].answer = RECORD;
    client->quorum.paused_until_us = 0;
    expect_read("");
    assert_int_equal(client->quorum.pause_us, 0);
    stop();
}

static void silent_nodes_block_neither_a_read_nor_an_outcome(void **state)
{
    (void)state;
    start_context(RECORD, NULL);
    expect_read(CR_STALE_READ_WARNING);
    assert_true(client->quorum.pause_us > 0);
    cr_quorum_note_reached(client);
    mocks[0].answer = mocks[1].answer = FINAL;
    expect_success(deliver(), CR_STALE_WRITE_WARNING);
    assert_true(client->quorum.pause_us > 0);
    stop();
}

static void an_outcome_waits_for_a_lagging_node(void **state)
{
    (void)state;
    start_context(FINAL, RECEIVED);
    struct cr_call *call = deliver();
    UNTIL(mocks[2].requests >= 2) assert_false(call->is_done);
    mocks[2].answer = FINAL;
    expect_success(call, "");
    stop();
}

static void an_outcome_without_a_quorum_is_settled(void **state)
{
    struct cr_delivery_end end;
    (void)state;
    start_context(FINAL, DENIED);
    struct cr_call *call = deliver();
    expect_success(call, CR_STALE_WRITE_WARNING);
    cr_delivery_end_of(call, 0, &end);
    assert_true(end.delivery == CR_DELIVERY_FINAL && !end.is_unconfirmed && end.quorum_warning);
    json_decref(end.item);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_asks_a_quorum_once_and_a_look_up_fewer),
        cmocka_unit_test(nodes_that_deny_access_are_left_out_for_a_pause),
        cmocka_unit_test(silent_nodes_block_neither_a_read_nor_an_outcome),
        cmocka_unit_test(an_outcome_waits_for_a_lagging_node),
        cmocka_unit_test(an_outcome_without_a_quorum_is_settled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
