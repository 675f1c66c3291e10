/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a program can drive the client from an event loop of its own, as creto/client.h says. */
#include "client/testing/mock_nodes.h"

#include <poll.h>

/* A call that is done makes the deadline 0, so that the program does not sleep on it. */
static struct cr_call *await_call(void)
{
    struct pollfd readable = {.fd = cr_client_fd(client), .events = POLLIN};
    const uint64_t until_us = cr_now_us() + 30000000;
    while (TAILQ_EMPTY(&client->done)) {
        const uint64_t now_us = cr_now_us(),
                       due_us = cr_min(cr_client_deadline_us(client), until_us);
        assert_true(now_us < until_us);
        assert_true(poll(&readable, 1, due_us > now_us ? (int)((due_us - now_us) / 1000) : 0) >= 0);
        assert_int_equal(readable.revents & ~POLLIN, 0);
        cr_client_run(client);
    }
    assert_int_equal(cr_client_deadline_us(client), 0);
    return cr_client_next_done(client);
}

static void each_call_is_taken_once_with_its_user_data(void **state)
{
    enum { CALLS = 3 };
    struct cr_call *calls[CALLS];
    struct cr_client_stats stats;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{}");
    for (uint32_t i = 0; i < CALLS; i++) {
        assert_int_equal(cr_client_get(client, "/anything", 0, &calls[i]), CR_OK);
        assert_null(cr_call_user(calls[i]));
        cr_call_set_user(calls[i], &calls[i]);
    }
    assert_null(cr_client_next_done(client));
    for (uint32_t i = 0; i < CALLS; i++) {
        struct cr_call *call = await_call(), **place = cr_call_user(call);
        assert_ptr_equal(*place, call);
        assert_int_equal(cr_call_status(call), 200);
        cr_call_free(call);
        *place = NULL;
    }
    assert_null(cr_client_next_done(client));
    cr_client_stats(client, &stats);
    assert_int_equal(stats.nodes, 1);
    assert_int_equal(stats.answered, CALLS);
    assert_in_range(stats.connections, 1, CALLS);
    assert_int_equal(stats.connections_http3, 0);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_call_is_taken_once_with_its_user_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
