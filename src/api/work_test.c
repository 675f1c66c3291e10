/* SPDX-License-Identifier: Apache-2.0 */
#include "api/testing.h"

#include <poll.h>
#include <semaphore.h>

static sem_t may_go_on;

static bool stand_still(void *context, const struct cr_hash *id)
{
    (void)context;
    (void)id;
    sem_wait(&may_go_on);
    sem_post(&may_go_on);
    return true;
}

static void expect_status(int fd, const char *status)
{
    char text[13] = "";
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 20000), 1);
    assert_int_equal(read(fd, text, 12), 12);
    assert_string_equal(text + 9, status);
    close(fd);
}

static uint32_t host = INADDR_LOOPBACK;

static int send_text(const char *text)
{
    const struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(host)};
    const struct sockaddr_storage to = cr_server_address(api->server, CR_HTTP_PLAIN);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&from, sizeof from), 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof to), 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    return fd;
}

/* Of three such requests two may wait. Returns one of these. */
static int fill_queue(const char *text)
{
    struct pollfd all[3];
    uint32_t refused = 0;
    for (uint32_t i = 0; i < 3; i++)
        all[i] = (struct pollfd){.fd = send_text(text), .events = POLLIN};
    assert_int_equal(poll(all, 3, 20000), 1);
    while (!all[refused].revents)
        refused++;
    expect_status(all[refused].fd, "429");
    /* A client that resets its connection keeps its place until the work is done. */
    const int gone = all[(refused + 1) % 3].fd;
    assert_int_equal(
        setsockopt(gone, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)), 0);
    close(gone);
    expect_status(send_text(text), "429");
    return all[(refused + 2) % 3].fd;
}

/* Method: reads stand still in the mock node, and take all the places that they can get. */
static void reads_never_delay_a_submission(void **state)
{
#define HALF_ID "00112233445566778899aabbccddeeff"
    (void)state;
    assert_int_equal(sem_init(&may_go_on, 0, 0), 0);
    said.started = true;
    start_server((struct cr_api_backend){.pending = stand_still});
    const int search = fill_queue("POST /v1/transactions/query HTTP/1.1\r\nContent-Length: 32\r\n"
                                  "Content-Type: application/octet-stream\r\n\r\n" HALF_ID);
    expect_status(send_text("GET /v1/state/key HTTP/1.1\r\n\r\n"), "404");
    const int lookup = fill_queue("GET /v1/transactions/" HALF_ID HALF_ID " HTTP/1.1\r\n\r\n");
    host++;
    const int of_another_host = send_text("GET /v1/state/key HTTP/1.1\r\n\r\n");
    expect_status(send_text("POST /v1/transactions HTTP/1.1\r\n\r\n"), "415");
    sem_post(&may_go_on);
    expect_status(search, "200");
    expect_status(lookup, "200");
    expect_status(of_another_host, "404");
    stop_server();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_never_delay_a_submission),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
