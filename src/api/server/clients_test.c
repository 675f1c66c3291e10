/* SPDX-License-Identifier: Apache-2.0 */
/* Which connection is evicted when there are too many. Method: socket pairs; the test is the
 * client. */
#include "base/unit.h"

#include <sys/socket.h>
#include <unistd.h>

#include "api/server/clients.h"

enum { MAX = 8, ALL = MAX + 2 };

static struct cr_clients clients;
static struct cr_api_client members[ALL];
static int ours[ALL], theirs[ALL];

static void connect_one(uint32_t i)
{
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    ours[i] = ends[0];
    theirs[i] = ends[1];
    cr_clients_add(&clients, &members[i], ends[1]);
}

static bool is_closed(uint32_t i)
{
    char byte;
    return recv(ours[i], &byte, 1, 0) == 0;
}

static int set_up(void **state)
{
    (void)state;
    clients = (struct cr_clients){.max = MAX};
    for (uint32_t i = 0; i < MAX; i++)
        connect_one(i);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    const uint32_t count = clients.count;
    for (uint32_t i = 0; i < count; i++) {
        cr_clients_remove(&clients, &members[i]);
        close(ours[i]);
        close(theirs[i]);
    }
    bool empty = clients.count == 0 && clients.waiting == 0;
    for (uint32_t i = 0; i < CR_CLIENT_STATES; i++)
        empty = empty && !clients.lists[i].oldest && !clients.lists[i].newest;
    return empty ? 0 : -1;
}

static void answer(uint32_t i)
{
    assert_true(cr_clients_wait(&clients, &members[i]));
    cr_clients_move(&clients, &members[i], CR_CLIENT_SENDING);
    cr_clients_move(&clients, &members[i], CR_CLIENT_ANSWERED);
}

static void the_longest_silent_one_gives_way(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < MAX; i++)
        assert_false(is_closed(i));
    connect_one(MAX);
    assert_true(is_closed(0));
    connect_one(MAX + 1);
    assert_true(is_closed(1));
    for (uint32_t i = 2; i < ALL; i++)
        assert_false(is_closed(i));
}

static void one_that_had_an_answer_goes_first(void **state)
{
    (void)state;
    answer(5);
    answer(3);
    connect_one(MAX);
    assert_true(is_closed(5));
    connect_one(MAX + 1);
    assert_true(is_closed(3));
    assert_false(is_closed(0));
}

static void one_that_waits_or_has_just_asked_stays(void **state)
{
    (void)state;
    assert_true(cr_clients_wait(&clients, &members[0]));
    assert_true(cr_clients_wait(&clients, &members[0])); /* is woken and waits again */
    assert_int_equal(send(ours[1], "GET", 3, 0), 3);
    connect_one(MAX);
    assert_false(is_closed(0) || is_closed(1));
    assert_true(is_closed(2));
}

static void a_quarter_of_the_places_is_kept_free_of_those_that_wait(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < MAX / 4 * 3; i++)
        assert_true(cr_clients_wait(&clients, &members[i]));
    assert_false(cr_clients_wait(&clients, &members[MAX - 1]));
    cr_clients_move(&clients, &members[0], CR_CLIENT_SENDING);
    assert_true(cr_clients_wait(&clients, &members[MAX - 1]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_longest_silent_one_gives_way, set_up, tear_down),
        cmocka_unit_test_setup_teardown(one_that_had_an_answer_goes_first, set_up, tear_down),
        cmocka_unit_test_setup_teardown(one_that_waits_or_has_just_asked_stays, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_quarter_of_the_places_is_kept_free_of_those_that_wait,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
