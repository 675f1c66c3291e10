/* SPDX-License-Identifier: Apache-2.0 */
/* Tests health checks against the whole server, with a mock node that blocks until released. */
#include "store/testing.h"

#include <netinet/in.h>
#include <poll.h>
#include <semaphore.h>
#include <sys/socket.h>

#include "api/request.h"

enum { CONNECTIONS = 8, WAITING_MOST = CONNECTIONS - CONNECTIONS / 4, CLIENTS = 3 * CONNECTIONS };

static sem_t begun, may_go_on;

static void status(void *context, struct cr_node_status *out)
{
    (void)context;
    *out = (struct cr_node_status){.started = true, .live = true};
}

/* Blocks until released; each call then releases the next. */
static uint32_t offences(void *context, struct cr_api_offence *out)
{
    (void)context;
    (void)out;
    sem_post(&begun);
    sem_wait(&may_go_on);
    sem_post(&may_go_on);
    return 0;
}

static struct cr_api *open_api(struct cr_state_db *db, struct sockaddr_in *address)
{
    const struct cr_api_config config = {
        .listen = "127.0.0.1:0",
        .connections_max = CONNECTIONS,
        .version = "test",
        .backend = {.status = status, .offences = offences, .state = db}};
    struct cr_store_failure failure;
    struct cr_api *api = NULL;
    socklen_t bytes = sizeof *address;
    assert_int_equal(cr_api_open(&config, &api, &failure), CR_OK);
    const int fd = MHD_get_daemon_info(api->daemon, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd;
    assert_int_equal(getsockname(fd, (struct sockaddr *)address, &bytes), 0);
    return api;
}

static int ask(const struct sockaddr_in *address, const char *path)
{
    char request[128];
    const int count = snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)address, sizeof *address), 0);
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
    const struct cr_hash genesis = {{1}};
    const struct test_path path = path_of("state");
    struct sockaddr_in address;
    struct cr_state_db *db = NULL;
    struct cr_ledger_head head;
    struct cr_store_failure failure;
    bool rebuilt;
    int clients[CLIENTS];
    char answer[512] = "";
    (void)state;
    assert_true(sem_init(&begun, 0, 0) == 0 && sem_init(&may_go_on, 0, 0) == 0);
    assert_int_equal(cr_state_db_open(path.text, &genesis, &db, &head, &rebuilt, &failure), CR_OK);
    struct cr_api *api = open_api(db, &address);
    for (uint32_t i = 0; i < CLIENTS; i++)
        clients[i] = ask(&address, "/v1/offences");
    sem_wait(&begun);
    for (uint32_t i = 0; i < 20000 && count_waiting(clients) > WAITING_MOST; i++)
        usleep(1000);
    assert_true(count_waiting(clients) <= WAITING_MOST);
    const int fd = ask(&address, "/livez");
    struct pollfd client = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&client, 1, 20000), 1);
    assert_true(recv(fd, answer, sizeof answer - 1, 0) > 0);
    assert_memory_equal(answer, "HTTP/1.1 200", 12);
    assert_true(count_waiting(clients) > 0);
    sem_post(&may_go_on);
    close(fd);
    for (uint32_t i = 0; i < CLIENTS; i++)
        close(clients[i]);
    cr_api_close(api);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {STORE_TEST(health_checks_wait_for_nobody)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
