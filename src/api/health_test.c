/* SPDX-License-Identifier: Apache-2.0 */
/* Tests health checks against the whole server, with a mock node that blocks until released. */
#include "api/testing.h"

#include <poll.h>
#include <semaphore.h>

enum { WAITING_MOST = CONNECTIONS - CONNECTIONS / 4, CLIENTS = 3 * CONNECTIONS };

static sem_t begun, may_go_on;

/* Blocks until released; each call then releases the next. */
static uint32_t offences(void *context, struct cr_entry_offence *out)
{
    (void)context;
    (void)out;
    sem_post(&begun);
    sem_wait(&may_go_on);
    sem_post(&may_go_on);
    return 0;
}

static int ask(const char *path)
{
    char request[128];
    const int count = snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);
    const int fd = open_socket(connect, port);
    (void)!send(fd, request, (size_t)count, MSG_NOSIGNAL); /* it may be closed already */
    return fd;
}

static uint32_t count_waiting(const int clients[CLIENTS])
{
    uint32_t waiting = 0;
    for (uint32_t i = 0; i < CLIENTS; i++) {
        struct pollfd client = {.fd = clients[i], .events = POLLIN};
        waiting += poll(&client, 1, 0) == 0;
    }
    return waiting;
}

/* Goal: a health check is answered however many requests wait. Method: the first request blocks in
 * the node until the health check has its answer; the others wait behind it or are refused. */
static void health_checks_wait_for_nobody(void **state)
{
    int clients[CLIENTS];
    char answer[512] = "";
    (void)state;
    assert_true(sem_init(&begun, 0, 0) == 0 && sem_init(&may_go_on, 0, 0) == 0);
    said = (struct cr_node_status){.started = true, .live = true};
    start_server((struct cr_api_backend){.offences = offences});
    for (uint32_t i = 0; i < CLIENTS; i++)
        clients[i] = ask("/v1/offences");
    sem_wait(&begun);
    for (uint32_t i = 0; i < 20000 && count_waiting(clients) > WAITING_MOST; i++)
        usleep(1000);
    assert_true(count_waiting(clients) <= WAITING_MOST);
    const int fd = ask("/livez");
    struct pollfd client = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&client, 1, 20000), 1);
    assert_true(recv(fd, answer, sizeof answer - 1, 0) > 0);
    assert_memory_equal(answer, "HTTP/1.1 200", 12);
    assert_true(count_waiting(clients) > 0);
    sem_post(&may_go_on);
    close(fd);
    for (uint32_t i = 0; i < CLIENTS; i++)
        close(clients[i]);
    stop_server();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(health_checks_wait_for_nobody)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
