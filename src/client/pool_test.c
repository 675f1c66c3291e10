/* SPDX-License-Identifier: Apache-2.0 */
#include "client/testing/mock_nodes.h"

#include <unistd.h>

#include "client/ask.h"
#include "client/deliver.h"

#define FINAL_AT(position, more) \
    "{\"state\":\"final\",\"result\":\"ok\",\"commit_index\":9,\"position\":" position more "}"
#define FINAL(more) FINAL_AT("0", more)
#define EXPIRED     "{\"state\":\"expired\",\"result\":\"expired\"}"

static struct cr_call *submit(void)
{
    const struct cr_parcel parcel = {.bytes = (const uint8_t *)"x", .count = 1};
    return cr_delivery_start(
        client,
        &(struct cr_delivery_order){.parcels = &parcel, .count = 1, .deadline_us = UINT64_MAX});
}

static enum cr_outcome outcome_of(struct cr_call *call)
{
    UNTIL(call->is_done) continue;
    return cr_call_outcome(call, 0, NULL);
}

/* CR_NO_NODE: any. */
static struct cr_call *read_at(uint32_t node)
{
    struct cr_call *call =
        cr_ask(client, &(struct cr_question){.request = {.method = "GET", .path = "/"},
                                             .is_pinned = node != CR_NO_NODE,
                                             .node = node});
    UNTIL(call->is_done) continue;
    return call;
}

static void connections_are_kept_and_the_oldest_is_evicted(void **state)
{
    static const uint32_t order[] = {0, 1, 0, 2, 0, 1};
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.connections_max = 2;
    for (uint8_t i = 0; i < 3; i++)
        add(i, "{}");
    for (size_t i = 0; i < CR_COUNT_OF(order); i++)
        assert_int_equal(read_at(order[i])->reply.seat, order[i]);
    assert_int_equal(pool->stats.handshakes, 4);
    assert_int_equal(pool->stats.handshakes_resumed, 1);
    assert_int_equal(pool->stats.requests_warm, 2);
    assert_int_equal(pool->nodes[2]->quic.count, 0);
    stop();
}

static void connections_follow_the_load(void **state)
{
    (void)state;
    for (uint32_t transport = CR_TRANSPORT_TCP; transport <= CR_TRANSPORT_HTTP3; transport++) {
        start(false, transport);
        pool->options.http3_per_node = pool->options.tcp_per_node = 2;
        add(0, NULL);
        for (uint32_t i = 0; i < 300; i++)
            submit();
        UNTIL(mocks[0].figures.connections == 2 &&
              mocks[0].requests >= (transport == CR_TRANSPORT_TCP ? 2 : 42))
        continue;
        assert_int_equal(pool->links_count, 2);
        while (!TAILQ_EMPTY(&client->open))
            cr_call_free(TAILQ_FIRST(&client->open));
        UNTIL(pool->nodes[0]->open == 0) continue;
        cr_client_run(client);
        pool->loop.now_us += 12000000;
        cr_links_work(pool->nodes[0]);
        assert_int_equal(pool->links_count, 0);
        stop();
    }
}

static void a_stale_connection_is_no_failure(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_AUTO);
    add_at("http://localhost", "", 0, "{}");
    for (uint32_t cuts = 0; cuts <= 2; cuts++) {
        mocks[0].cuts = cuts;
        assert_int_equal(read_at(0)->err, cuts < 2 ? CR_OK : CR_ERR_IO);
    }
    assert_int_equal(pool->stats.handshakes, 0);
    stop();
}

static void wrong_keys_and_foreign_answers_open_the_breaker(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    add(9, "{}");
    add_at("http://127.0.0.1", "#a", 1, "{}");
    add(2, "<html>");
    add(3, "{}");
    assert_int_equal(read_at(CR_NO_NODE)->reply.node, 3);
    for (uint32_t i = 0; i < 3; i++)
        assert_int_not_equal(pool->nodes[i]->breaker.state, CR_BREAKER_CLOSED);
    assert_int_equal(mocks[0].requests + mocks[1].requests, 0);
    assert_non_null(strstr(cr_call_error(read_at(0)), "wrong key"));
    stop();
}

/* 0.0.0.0 is this machine, but not the loopback. A socket that nobody reads stands for a
 * firewall. */
static void tcp_serves_when_udp_does_not(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_AUTO);
    for (uint8_t i = 0; i < 2; i++)
        add_at("http://0.0.0.0", "", i, "{}");
    const struct sockaddr_storage silent = cr_http_quic_address(mocks[1].quic);
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    for (uint32_t i = 0; i < 2; i++) {
        cr_http_quic_listener_close(mocks[i].quic);
        mocks[i].quic = NULL;
    }
    assert_int_equal(bind(fd, (const struct sockaddr *)&silent, sizeof silent), 0);
    assert_int_equal(read_at(0)->reply.status + read_at(1)->reply.status, 400);
    UNTIL(pool->nodes[0]->quic.rest_us > 0) continue;
    const uint64_t first_rest_us = pool->nodes[0]->quic.rest_us;
    UNTIL(pool->nodes[0]->quic.rest_us > first_rest_us) /* it is tried again, and left for longer */
    assert_int_equal(read_at(0)->reply.status, 200);
    close(fd);
    stop();
}

/* Another validator could show its own key at that address, and keep the token. */
static void a_token_goes_only_to_its_own_node(void **state)
{
    static const char file[] = "https://a:1 one\nhttp://a:1 two\n";
    char token[CR_TOKEN_BYTES_MAX] = "";
    (void)state;
    assert_int_equal(
        cr_token_file_find(file, strlen(file), &(struct cr_url){.origin = "https://a:11"}, token),
        0);
    assert_string_equal(token, "");
    assert_int_equal(
        cr_token_file_find(file, strlen(file), &(struct cr_url){.origin = "https://A:1"}, token),
        0);
    assert_string_equal(token, "one");
    start(false, CR_TRANSPORT_AUTO);
    add_at("https://127.0.0.1", "", 0, "{}");
    add_at("https://127.0.0.1", "#b", 1, "{}");
    for (uint32_t i = 0; i < 2; i++) {
        memcpy(pool->nodes[i]->token, token, sizeof token);
        read_at(i);
    }
    assert_string_equal(mocks[0].token, "");
    assert_string_equal(mocks[1].token, "Bearer one");
    stop();
}

static void a_refused_token_leaves_the_outcome_open(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, DENIED);
    add(1, DENIED);
    struct cr_call *call = submit();
    assert_int_equal(outcome_of(call), CR_OUTCOME_OPEN);
    assert_int_equal(call->err, CR_ERR_PERMISSION);
    add(2, FINAL(""));
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_FINAL);
    stop();
}

static void an_outcome_of_another_transaction_does_not_count(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, FINAL(",\"id\":" SOME_HASH));
    add(1, EXPIRED);
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_EXPIRED);
    stop();
}

/* The liar has two addresses. What only one of the others says is not passed on. */
static void agreement_counts_each_validator_once(void **state)
{
    struct cr_delivery_end end;
    (void)state;
    start(false, CR_TRANSPORT_AUTO);
    pool->options.agree = true;
    add(0, EXPIRED);
    add(0, EXPIRED);
    add(1, FINAL(",\"timestamp_ms\":1"));
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_OPEN);
    add(2, FINAL_AT("1", ""));
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_OPEN);
    mocks[3].answer = FINAL("");
    struct cr_call *call = submit();
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    cr_delivery_end_of(call, 0, &end);
    assert_null(json_object_get(end.item, "timestamp_ms"));
    json_decref(end.item);
    stop();
}

static void a_liar_does_not_erase_the_time_of_an_outcome(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    for (uint32_t seat = 0; seat < NODES; seat++)
        add((uint8_t)seat, seat == 0 ? FINAL("") : FINAL(",\"timestamp_ms\":7"));
    struct cr_call *call = submit();
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    assert_int_equal(cr_client_number(cr_delivery_outcome(call, 0), "timestamp_ms"), 7);
    stop();
}

/* The third node has no outcome. Then it does not answer before the call ends. */
static void an_outcome_stands_if_nobody_confirms_its_time(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, FINAL(""));
    add(1, FINAL(",\"timestamp_ms\":7"));
    add(2, "{\"state\":\"received\"}");
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_FINAL);
    mocks[2].answer = NULL;
    mocks[2].requests = 0;
    struct cr_call *call = submit();
    UNTIL(mocks[2].requests > 0) continue;
    cr_call_end(call);
    assert_int_equal(call->err, CR_OK);
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    stop();
}

/* The call would wait for ever, so only the suspicion moves it: before the probe has timed out. */
static void a_frozen_node_is_suspected_and_comes_back(void **state)
{
    (void)state;
    start(true, CR_TRANSPORT_TCP);
    add(0, FINAL(""));
    add(1, FINAL(""))->is_unready = true;
    UNTIL(cr_pool_is_ready(pool->nodes[0]) && pool->nodes[1]->heard_us > 0) continue;
    for (uint32_t i = 0; i < 20; i++)
        assert_int_equal(cr_pool_choose(pool, &(struct cr_authors){0}, CR_NO_NODE), 0);
    mocks[0].is_frozen = true;
    struct cr_call *call = submit();
    call->slow_us = UINT32_MAX;
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    assert_true(pool->nodes[0]->standing.is_suspected && !pool->nodes[0]->standing.is_down);
    mocks[0].is_frozen = false;
    cr_links_drop(pool->nodes[0], "");
    UNTIL(cr_pool_is_ready(pool->nodes[0])) continue;
    stop();
}

static void calls_outlive_their_node_and_their_client(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    add(0, NULL);
    struct cr_call *call = submit();
    UNTIL(mocks[0].requests == 1) continue;
    add(1, FINAL(""));
    assert_int_equal(cr_client_add_node(client, mocks[0].url), CR_ERR_EXISTS);
    assert_int_equal(cr_client_remove_node(client, mocks[0].url), CR_OK);
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    assert_int_equal(cr_client_get(client, "/a\r\nb", 0, &call), CR_ERR_MALFORMED);
    assert_int_not_equal(
        cr_client_submit(client, &(struct cr_bytes){(uint8_t[1]){0}, 1}, 1, 0, &call), CR_OK);
    stop();
    start(true, CR_TRANSPORT_TCP);
    call = submit();
    cr_client_close(client);
    assert_int_equal(cr_call_wait(call), CR_ERR_UNAVAILABLE);
    assert_int_equal(cr_call_outcome(call, 0, NULL), CR_OUTCOME_OPEN);
    cr_call_free(call);
}

/* The program has left the loop during a handshake, and comes back after the timeout of a probe. */
static void a_pause_of_the_program_is_no_failure(void **state)
{
    (void)state;
    start(true, CR_TRANSPORT_HTTP3);
    add(0, "{}");
    cr_client_run(client);
    pool->worked_us -= 6000000;
    pool->nodes[0]->probe.begun_us = pool->worked_us;
    cr_timer_set(&pool->loop, &pool->work, pool->worked_us);
    cr_timer_set(&pool->loop, &pool->nodes[0]->probe.timeout, pool->worked_us + 5000000);
    assert_int_equal(read_at(0)->err, CR_OK);
    stop();
}

static void a_node_of_another_chain_gives_no_outcome(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"state\":\"rejected\",\"result\":\"wrong-chain\"}");
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_REJECTED);
    pool->credentials.chain[0] = 'a';
    add(1, EXPIRED)->chain[0] = 'f';
    add(2, FINAL(""));
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_FINAL);
    stop();
    start(false, CR_TRANSPORT_TCP); /* with two nodes, other failures need no second one */
    add(0, "{\"state\":\"rejected\",\"result\":\"wrong-chain\"}");
    add(1, FINAL(""));
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_FINAL);
    stop();
}

/* The first node throws the transaction away. The others know it only if they get its bytes. */
static void answer_only_bytes(struct mock *mock, const char *path)
{
    mock->answer = strstr(path, "outcomes") ? "{\"state\":\"unknown\"}" : FINAL("");
}

static void witnesses_get_the_id_and_then_the_bytes(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint32_t i = 0; i < NODES; i++) {
        add((uint8_t)i, FINAL(""))->commit = 12;
        pool->nodes[i]->names_commits = true;
    }
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_FINAL);
    assert_string_equal(mocks[1].path, "/v1/transactions/outcomes");
    assert_int_equal(client->floor.commit, 9);
    mocks[0].answer = FINAL_AT("5", "");
    for (uint32_t i = 1; i < NODES; i++)
        mocks[i].prepare = answer_only_bytes;
    struct cr_call *call = submit();
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    assert_int_equal(cr_client_number(cr_delivery_outcome(call, 0), "position"), 0);
    assert_string_equal(cr_call_overruled(call), mocks[0].url);
    assert_string_equal(cr_call_warning(call), "");
    stop();
}

static void the_success_of_one_node_of_three_has_a_warning(void **state)
{
    struct cr_delivery_end end;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, FINAL(""));
    add(1, DENIED);
    add(2, "<html>");
    struct cr_call *call = submit();
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    cr_delivery_end_of(call, 0, &end);
    assert_true(end.is_unconfirmed && strstr(end.text, "not confirmed"));
    json_decref(end.item);
    mocks[2].answer = DENIED;
    mocks[0].answer = EXPIRED;
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_OPEN);
    stop();
}

static void one_validator_neither_refuses_nor_receives(void **state)
{
    static const char *const lies[] = {"{\"state\":\"unknown\",\"result\":\"unknown-account\"}",
                                       "{\"state\":\"received\"}"};
    const struct cr_parcel parcel = {.bytes = (const uint8_t *)"x", .count = 1};
    const struct cr_delivery_order order = {
        .parcels = &parcel, .count = 1, .deadline_us = UINT64_MAX, .received_ok_us = 1};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(lies); i++) {
        start(false, CR_TRANSPORT_AUTO);
        pool->options.agree = true;
        add(0, lies[i]);
        const struct cr_call *call = cr_delivery_start(client, &order);
        UNTIL(call->is_done || mocks[0].requests == 2) continue;
        assert_false(call->is_done);
        add(1, lies[i]);
        UNTIL(call->is_done) continue;
        stop();
    }
}

static void bloated_answers_are_dropped(void **state)
{
    static char padded[CR_STATUS_BYTES_MAX + 2];
    (void)state;
    (void)snprintf(padded, sizeof padded, "%-*s", CR_STATUS_BYTES_MAX + 1, FINAL(""));
    const char *const bloated[] = {padded, FINAL(",\"x\":[{}]")};
    for (size_t i = 0; i < CR_COUNT_OF(bloated); i++) {
        start(false, CR_TRANSPORT_TCP);
        add(0, bloated[i]);
        add(1, bloated[i]); /* one alone would be outvoted anyway */
        add(2, EXPIRED);
        add(3, EXPIRED);
        assert_int_equal(outcome_of(submit()), CR_OUTCOME_EXPIRED);
        stop();
    }
}

static void a_failure_needs_a_second_node(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, EXPIRED);
    add(1, FINAL(",\"operations\":[\"overdraft\",\"overdraft\"]"));
    add(2, FINAL(",\"operations\":[\"ok\",\"overdraft\"]"));
    add(3, mocks[2].answer);
    struct cr_call *call = submit();
    struct cr_call_result result;
    assert_int_equal(outcome_of(call), CR_OUTCOME_FINAL);
    (void)cr_call_outcome(call, 0, &result);
    assert_int_equal(result.operations_failed, 1);
    assert_string_equal(cr_call_operation(call, 0, 1), "overdraft");
    stop();
}

static void the_outcome_of_a_stale_node_needs_a_second_one(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, FINAL(""))->stale = "behind";
    add(1, EXPIRED);
    add(2, EXPIRED);
    assert_int_equal(outcome_of(submit()), CR_OUTCOME_EXPIRED);
    stop();
}

static void a_request_with_a_replaced_token_is_sent_again(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    struct mock *mock = add(0, DENIED);
    const struct cr_call *call =
        cr_ask(client, &(struct cr_question){.request = {.method = "GET", .path = "/"}});
    UNTIL(pool->stats.requests == 1) continue;
    pool->renewals++;
    UNTIL(call->is_done) continue;
    assert_int_equal(call->err, CR_ERR_PERMISSION);
    assert_int_equal(mock->requests, 2);
    stop();
}

static void no_liar_sets_the_last_valid_commit(void **state)
{
#define HALF_ID "11111111111111111111111111111111"
#define AT(height)                                                                    \
    "{\"ready\":true,\"genesis_id\":\"" HALF_ID HALF_ID "\",\"commit_index\":" height \
    ",\"epoch\":1" REST_OF_STATUS "}"
    struct cr_terms terms;
    (void)state;
    start(false, CR_TRANSPORT_AUTO);
    pool->options.agree = true;
    memset(&pool->credentials.genesis_id, 0x11, CR_HASH_BYTES);
    add(0, AT("0"));
    assert_int_equal(cr_client_terms(client, &terms, why), CR_ERR_UNAVAILABLE);
    add(1, AT("50000"));
    add(2, AT("50001"));
    assert_int_equal(cr_client_terms(client, &terms, why), CR_OK);
    assert_int_equal(terms.valid_until_commit, 70000);
    mocks[0].answer = AT("9999999");
    client->favourite = 0;
    assert_int_equal(cr_client_terms(client, &terms, why), CR_OK);
    assert_int_equal(terms.valid_until_commit, 70000);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_of_another_chain_gives_no_outcome),
        cmocka_unit_test(witnesses_get_the_id_and_then_the_bytes),
        cmocka_unit_test(the_success_of_one_node_of_three_has_a_warning),
        cmocka_unit_test(one_validator_neither_refuses_nor_receives),
        cmocka_unit_test(bloated_answers_are_dropped),
        cmocka_unit_test(a_failure_needs_a_second_node),
        cmocka_unit_test(the_outcome_of_a_stale_node_needs_a_second_one),
        cmocka_unit_test(a_request_with_a_replaced_token_is_sent_again),
        cmocka_unit_test(no_liar_sets_the_last_valid_commit),
        cmocka_unit_test(a_pause_of_the_program_is_no_failure),
        cmocka_unit_test(connections_are_kept_and_the_oldest_is_evicted),
        cmocka_unit_test(connections_follow_the_load),
        cmocka_unit_test(a_stale_connection_is_no_failure),
        cmocka_unit_test(wrong_keys_and_foreign_answers_open_the_breaker),
        cmocka_unit_test(tcp_serves_when_udp_does_not),
        cmocka_unit_test(a_token_goes_only_to_its_own_node),
        cmocka_unit_test(a_refused_token_leaves_the_outcome_open),
        cmocka_unit_test(an_outcome_of_another_transaction_does_not_count),
        cmocka_unit_test(agreement_counts_each_validator_once),
        cmocka_unit_test(a_liar_does_not_erase_the_time_of_an_outcome),
        cmocka_unit_test(an_outcome_stands_if_nobody_confirms_its_time),
        cmocka_unit_test(a_frozen_node_is_suspected_and_comes_back),
        cmocka_unit_test(calls_outlive_their_node_and_their_client),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
