/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the server with HTTP/1.1. Method: clients are socket pairs, so whatever is written has
 * arrived, and the test turns the loop. The handler answers "<path|body>", or as the path says. */
#include "http/server.h"

#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "base/testing/unit.h"
#include "http/tcp.h"

#define GET(path) "GET " path " HTTP/1.1\r\n\r\n"
#define CHUNKED   "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n"

enum { MAX = 8, CLIENTS = 256 };

struct request {
    struct cr_http_stream *stream;
    const char *path;
    char body[32];
};

static struct cr_loop loop;
static struct cr_http_handshakes handshakes;
static struct cr_http_server *server;
static struct cr_http_figures figures;
static struct cr_http_stream *suspended, *opened;
static uint32_t open_requests, served, left, clients_count;
static int clients[CLIENTS];

static void answer(struct cr_http_stream *stream, unsigned status, const char *body, size_t count)
{
    cr_http_answer(stream,
                   &(struct cr_http_message){.status = status, .body = body, .body_count = count});
}

static void *on_head(void *context, struct cr_http_stream *stream)
{
    struct request *request = malloc(sizeof *request);
    (void)context;
    *request =
        (struct request){.stream = stream, .path = cr_http_head_find(&stream->head, ":path")};
    open_requests++;
    opened = stream;
    if (strcmp(request->path, "/secret") == 0) answer(stream, 401, "", 0);
    return request;
}

static void on_data(void *context, const uint8_t *bytes, size_t count)
{
    struct request *request = context;
    assert_true(strlen(request->body) + count < sizeof request->body);
    memcpy(strchr(request->body, 0), bytes, count);
}

static void on_end(void *context)
{
    static char text[1 << 20];
    const struct request *request = context;
    const char *echo = cr_http_head_find(&request->stream->head, "echo");
    const int count = snprintf(text, 200, "<%s|%s>", request->path, echo ? echo : request->body);
    served++;
    if (strcmp(request->path, "/wait") != 0) {
        answer(request->stream, 200, text,
               strcmp(request->path, "/large") == 0 ? sizeof text : (size_t)count);
    } else if (cr_http_suspend(request->stream)) {
        suspended = request->stream;
    } else {
        answer(request->stream, 429, "", 0);
    }
}

static void on_left(void *request)
{
    (void)request;
    left++;
}

static void on_closed(void *request)
{
    open_requests--;
    free(request);
}

static void start(uint32_t max)
{
    const struct cr_http_handler handler = {
        .head = on_head, .data = on_data, .end = on_end, .left = on_left, .closed = on_closed};
    assert_true(cr_loop_open(&loop));
    cr_http_handshakes_init(&handshakes, &loop);
    server = cr_http_server_new(&loop, &handler, max, &figures);
    served = left = 0;
    figures.handshakes_refused = 0;
}

static void stop(void)
{
    cr_http_server_stop(server);
    cr_http_server_free(server);
    assert_int_equal(open_requests + figures.connections, 0);
    assert_int_equal(cr_loop_deadline_us(&loop), UINT64_MAX);
    cr_loop_close(&loop);
    while (clients_count > 0)
        close(clients[--clients_count]);
}

/* Until the server has nothing to do. It fails if the server spins. */
static void run(void)
{
    uint32_t turns = 0;
    do {
        assert_true(turns++ < 1000);
        cr_loop_turn(&loop, 0);
    } while (poll(&(struct pollfd){.fd = loop.fd, .events = POLLIN}, 1, 0) > 0);
}

static int connect_from(uint32_t host, SSL *tls)
{
    const struct sockaddr_in peer = {.sin_family = AF_INET, .sin_addr.s_addr = host};
    int pair[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    struct cr_http_conn *conn = cr_http_tcp_accept(&handshakes, pair[0], tls);
    memcpy(&conn->peer, &peer, sizeof peer);
    cr_http_server_adopt(server, conn);
    run();
    return clients[clients_count++] = pair[1];
}

static int say(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    run();
    return fd;
}

static int ask(const char *text)
{
    return say(connect_from(1, NULL), text);
}

static bool is_closed(int fd)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLRDHUP}, 1, 0) > 0;
}

/* Expects these statuses and bodies, and "." if the connection has ended. */
static void expect(int fd, const char *expected)
{
    char text[4096] = "", seen[256] = "";
    (void)!read(fd, text, sizeof text - 1);
    for (const char *at = text; *at; at++) {
        if (strncmp(at, "HTTP/1.1 ", 9) == 0) memcpy(strchr(seen, 0), at + 9, 4);
        if (*at == '<') memcpy(strchr(seen, 0), at, strcspn(at, ">") + 1);
    }
    if (is_closed(fd)) seen[strlen(seen)] = '.';
    assert_string_equal(seen, expected);
}

static void requests_are_framed_as_the_standard_says(void **state)
{
    static const char *const rows[][2] = {
        {GET("/a") GET("/b") GET("/c"), "200 </a|>200 </b|>200 </c|>"},
        {"HEAD /a HTTP/1.1\r\n\r\n" GET("/b"), "200 200 </b|>"},
        {"GET /a HTTP/1.0\r\n\r\n" GET("/b"), "200 </a|>."},
        {"GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", "200 </a|>"},
        {"GET /a HTTP/1.1\nEmpty:\nECHO:  x y \t\n\n", "200 </a|x y>"},
        {"GET /a HTTP/1.1\n\n", "200 </a|>"},
        {"GET /a?\xc3\xa4 HTTP/1.1\r\nEcho: \xc3\xa4\r\n\r\n", "200 </a?%c3%a4|\xc3\xa4>"},
        {GET("/a\"b{c}^[d]\\`"), "200 </a\"b{c}^[d]\\`|>"},
        {CHUNKED "\r\n1\r\nx\r\n2;e\r\nyz\r\n0\r\nEcho: trailer\r\n\r\n", "200 </a|xyz>"},
        {"POST /a HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: "
         "1\r\n\r\nx" GET("/b"),
         "200 </a|x>200 </b|>"},
        {"POST /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", "100 "},
        {"POST /secret HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", "401 ."},
        {"POST /secret HTTP/1.1\r\nContent-Length: 19\r\n\r\n" GET("/b"), "401 ."},
        {GET("/secret") GET("/b"), "401 200 </b|>"},
        {CHUNKED "Content-Length: 5\r\n\r\n0\r\n\r\n", "400 ."},
        {CHUNKED "\r\n1\nx\n0\n\n", "400 ."},
        {"POST /a HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxy", "400 ."},
        {"POST /a HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "400 ."},
        {"POST /a HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n", "400 ."},
        {"GET /a HTTP/1.1\r\n:method: POST\r\n\r\n", "400 ."},
        {"GET /a HTTP/1.1\r\nHost: a\r\nhost: b\r\n\r\n", "400 ."},
        {"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "400 ."},
        {"\x16\x03\x01", "400 ."},
    };
    static char endless[CR_HTTP_HEAD_BYTES_MAX];
    (void)state;
    start(MAX);
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++)
        expect(ask(rows[i][0]), rows[i][1]);
    expect(say(ask("GET /a HTTP/1.1\r\nX: "), memset(endless, 'x', sizeof endless - 1)), "431 .");
    stop();
}

static void simultaneous_requests_are_all_answered(void **state)
{
    (void)state;
    start(CLIENTS);
    for (uint32_t i = 0; i < 128; i++)
        connect_from(1, NULL);
    for (uint32_t i = 0; i < 128; i++)
        assert_true(write(clients[i], GET("/"), strlen(GET("/"))) > 0);
    run();
    for (uint32_t i = 0; i < 128; i++)
        expect(clients[i], "200 </|>");
    stop();
}

static void a_client_that_has_shut_down_gets_its_answer(void **state)
{
    (void)state;
    start(MAX);
    const int fd = say(ask(GET("/wait")), GET("/b"));
    shutdown(fd, SHUT_WR);
    run();
    assert_int_equal(left, 1);
    answer(suspended, 202, "", 0);
    run();
    expect(fd, "202 200 </b|>.");
    stop();
}

static void waiting_requests_stay_and_leave_room(void **state)
{
    (void)state;
    start(MAX);
    for (uint32_t i = 0; i < 3 * MAX; i++)
        expect(ask(GET("/wait")), i < 6 ? "" : "429 ");
    expect(ask(GET("/")), "200 </|>");
    for (uint32_t i = 0; i < 6; i++)
        assert_false(is_closed(clients[i]));
    assert_int_equal(figures.connections, MAX);
    stop();
}

static void a_flood_evicts_its_own_connections(void **state)
{
    (void)state;
    start(MAX);
    const int regular = ask(GET("/")), other_host = connect_from(2, NULL);
    for (uint32_t i = 0; i < 3 * MAX; i++)
        ask(i % 2 ? "GET /sl" : GET("/secret"));
    assert_false(is_closed(regular) || is_closed(other_host));
    assert_int_equal(figures.connections, MAX);
    stop();
}

static void unread_answers_are_bounded(void **state)
{
    (void)state;
    start(CLIENTS);
    for (uint32_t i = 0; i < 80; i++)
        ask(GET("/large") GET("/large"));
    assert_int_equal(served, 80);
    assert_int_equal(open_requests, 65);
    stop();
}

/* The only timer is that of the timeouts. */
static void skip_seconds(uint64_t seconds)
{
    loop.now_us += seconds * 1000000;
    loop.timers->fire(loop.timers->context);
    run();
}

static void silent_clients_time_out(void **state)
{
    (void)state;
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    start(MAX);
    const int handshake = connect_from(1, SSL_new(context)), waiting = ask(GET("/wait"));
    const int slow[] = {ask(""), ask(GET("/")), ask("GET"), ask(CHUNKED "\r\n"),
                        ask(GET("/large"))};
    skip_seconds(5);
    assert_true(is_closed(handshake));
    assert_int_equal(figures.handshakes_refused, 1);
    assert_int_equal(figures.connections, 6);
    skip_seconds(15);
    for (size_t i = 0; i < CR_COUNT_OF(slow); i++)
        assert_true(is_closed(slow[i]));
    assert_false(is_closed(waiting));
    stop();
    SSL_CTX_free(context);
}

static void a_body_that_trickles_times_out(void **state)
{
    (void)state;
    start(MAX);
    const int fd = ask(CHUNKED "\r\n");
    loop.now_us += UINT64_C(10000000); /* the next part seems that much later */
    struct cr_http_stream *stream = opened;
    stream->conn->events->data(stream, (const uint8_t *)"x", 1);
    skip_seconds(6);
    assert_true(is_closed(fd));
    stop();
}

static void a_client_that_ignores_refusals_is_slowed_down(void **state)
{
    (void)state;
    start(MAX);
    const uint64_t begin_us = loop.now_us;
    const int fd = ask(GET("/secret") GET("/secret") GET("/secret") GET("/"));
    while (served == 0)
        cr_loop_turn(&loop, UINT64_MAX);
    run();
    assert_true(loop.now_us >= begin_us + 250000);
    expect(fd, "401 401 401 200 </|>");
    stop();
}

/* Each handshake fails at its first step, so the order shows. */
static void handshakes_take_turns_by_host(void **state)
{
    (void)state;
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    start(MAX);
    for (uint32_t i = 0; i < MAX; i++)
        connect_from(i == MAX - 1, SSL_new(context));
    for (uint32_t i = 0; i < MAX; i++)
        assert_int_equal(write(clients[i], "nonsense", 8), 8);
    while (!is_closed(clients[MAX - 1]))
        cr_loop_turn(&loop, UINT64_MAX);
    assert_int_equal(figures.connections, MAX - 2);
    stop();
    SSL_CTX_free(context);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(handshakes_take_turns_by_host),
        cmocka_unit_test(a_client_that_ignores_refusals_is_slowed_down),
        cmocka_unit_test(requests_are_framed_as_the_standard_says),
        cmocka_unit_test(simultaneous_requests_are_all_answered),
        cmocka_unit_test(a_client_that_has_shut_down_gets_its_answer),
        cmocka_unit_test(waiting_requests_stay_and_leave_room),
        cmocka_unit_test(a_flood_evicts_its_own_connections),
        cmocka_unit_test(unread_answers_are_bounded),
        cmocka_unit_test(silent_clients_time_out),
        cmocka_unit_test(a_body_that_trickles_times_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
