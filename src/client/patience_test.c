/* SPDX-License-Identifier: Apache-2.0 */
/* Which waits count against a node (docs/spec/client-pool.md). The tests fire the timeouts. */
#include "client/testing/mock_nodes.h"

#include <netdb.h>
#include <semaphore.h>

#include "client/ask.h"
#include "client/follow.h"

static sem_t name_answers;

int real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                     struct addrinfo **out) __asm__("__real_getaddrinfo");
int wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                     struct addrinfo **out) __asm__("__wrap_getaddrinfo");

int wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                     struct addrinfo **out)
{
    if (strcmp(host, "slow.test") != 0 || (hints->ai_flags & AI_NUMERICHOST))
        return real_getaddrinfo(host, port, hints, out);
    sem_wait(&name_answers);
    return real_getaddrinfo("127.0.0.1", port, hints, out);
}

static struct cr_call *ask(uint32_t wait_seconds)
{
    const struct cr_question question = {
        .request = {.method = "GET", .path = "/", .wait_seconds = wait_seconds}};
    struct cr_call *call = cr_ask(client, &question);
    UNTIL(call->has_tried) continue;
    return call;
}

static struct cr_attempt *attempt_of(const struct cr_call *call)
{
    return &LIST_FIRST(&call->attempts)->attempt;
}

static void time_out(const struct cr_call *call)
{
    attempt_of(call)->timeout.fire(attempt_of(call));
}

static void a_name_server_has_its_own_time(void **state)
{
    (void)state;
    assert_int_equal(sem_init(&name_answers, 0, 0), 0);
    start(false, CR_TRANSPORT_TCP);
    add_at("http://slow.test", "", 0, "{}");
    struct cr_call *old = ask(0), *young = ask(0);
    attempt_of(old)->begun_us -= 30000000;
    time_out(old);
    time_out(young);
    sem_post(&name_answers);
    assert_int_equal(cr_call_wait(young), CR_OK);
    assert_int_equal(cr_call_wait(old), CR_ERR_UNAVAILABLE);
    assert_non_null(strstr(cr_call_error(old), "look-up"));
    cr_call_free(old);
    cr_call_free(young);
    stop();
}

static void a_request_waits_for_a_connection_until_the_node_is_silent(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    pool->options.tcp_per_node = 1;
    add(0, NULL);
    struct cr_call *first = ask(60), *second = ask(60), *third = ask(60);
    UNTIL(mocks[0].requests == 1) continue;
    time_out(second);
    cr_call_free(first);
    assert_int_equal(pool->stats.failed, 0);
    UNTIL(mocks[0].requests == 2) continue;
    time_out(second);
    time_out(third);
    assert_int_equal(pool->stats.failed, 2);
    stop();
}

static void requests_that_wait_at_the_node_leave_room(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    pool->options.tcp_per_node = 8;
    add(0, NULL);
    for (int i = 0; i < 12; i++)
        ask(60);
    UNTIL(mocks[0].requests >= 7 && pool->nodes[0]->tcp.up == 8) continue;
    mocks[0].answer = "{}";
    const struct cr_call *read = ask(0);
    UNTIL(read->is_done) continue;
    assert_int_equal(read->err, CR_OK);
    assert_int_equal(pool->nodes[0]->held, 7);
    stop();
}

/* Its newest attempt is late, and in the middle of a long answer. */
static void trickle(struct cr_call *call)
{
    struct cr_attempt *attempt = attempt_of(call);
    attempt->begun_us -= call->slow_us;
    attempt->arrival_us = attempt->progress_us = pool->loop.now_us;
    attempt->reply.body_bytes = 100000;
    (void)(call->kind->plan ? call->kind->plan(call) : cr_call_try_in_turn(call));
}

static void one_node_that_trickles_holds_no_follower(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint8_t i = 0; i < (uint8_t)NODES; i++)
        add(i, NULL);
    struct cr_call *call =
        cr_follow_start(client, &(struct cr_follow_order){.query = "limit=1", .has_after = true});
    UNTIL(call->has_tried) continue;
    trickle(call);
    assert_int_equal(pool->stats.resent, 1);
    trickle(call); /* with two it is the link */
    assert_int_equal(pool->stats.resent, 1);
    stop();
}

static void one_node_that_trickles_holds_no_single_answer(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint8_t i = 0; i < (uint8_t)NODES; i++)
        add(i, NULL);
    struct cr_call *call = ask(0);
    for (int i = 0; i < 2; i++) {
        trickle(call);
        assert_int_equal(pool->stats.resent, 1);
    }
    stop();
}

static void the_second_of_two_nodes_overtakes_one_that_trickles(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, NULL);
    add(1, NULL);
    trickle(ask(0));
    assert_int_equal(pool->stats.resent, 1);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_server_has_its_own_time),
        cmocka_unit_test(a_request_waits_for_a_connection_until_the_node_is_silent),
        cmocka_unit_test(requests_that_wait_at_the_node_leave_room),
        cmocka_unit_test(one_node_that_trickles_holds_no_follower),
        cmocka_unit_test(one_node_that_trickles_holds_no_single_answer),
        cmocka_unit_test(the_second_of_two_nodes_overtakes_one_that_trickles),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
