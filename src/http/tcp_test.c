/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the client of HTTP/1.1. Method: the test is the server, and notes the client's events. */
#include "http/tcp.h"

#include <netinet/in.h>
#include <unistd.h>

#include "base/testing/unit.h"

#define OK "HTTP/1.1 200 OK\r\n"

static struct cr_loop loop;
static char seen[128];
static enum cr_http_end end;

static void on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    (void)stream;
    assert_true(strlen(seen) + count < sizeof seen);
    memcpy(strchr(seen, 0), bytes, count);
}

static void note(const char *text)
{
    on_data(NULL, (const uint8_t *)text, strlen(text));
}

static void on_up(struct cr_http_conn *conn)
{
    const struct cr_http_message request = {
        .method = *(const char **)conn->user, .authority = "h", .path = "/"};
    assert_non_null(conn->ops->request(conn, &request));
    assert_null(conn->ops->request(conn, &request));
}

static void on_down(struct cr_http_conn *conn)
{
    end = conn->end;
}

static void on_head(struct cr_http_stream *stream)
{
    assert_null(cr_http_head_find(&stream->head, "Link"));
    note(cr_http_head_find(&stream->head, ":status"));
}

static void on_end(struct cr_http_stream *stream)
{
    (void)stream;
    note(" end");
}

static void on_closed(struct cr_http_stream *stream)
{
    if (stream->conn->streams_free > 0) note(" reusable");
}

/* Without an answer nobody listens. */
static void exchange(const char *method, const char *answer)
{
    static const struct cr_http_events events = {.up = on_up,
                                                 .down = on_down,
                                                 .head = on_head,
                                                 .data = on_data,
                                                 .end = on_end,
                                                 .closed = on_closed};
    const struct sockaddr_in any = {.sin_family = AF_INET,
                                    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_storage address;
    socklen_t bytes = sizeof address;
    const int server = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(server, (const struct sockaddr *)&any, sizeof any), 0);
    assert_int_equal(getsockname(server, (struct sockaddr *)&address, &bytes), 0);
    assert_true(cr_loop_open(&loop) && (!answer || listen(server, 1) == 0));
    struct cr_http_conn *conn = cr_http_tcp_dial(&loop, &address, NULL, NULL);
    conn->events = &events;
    conn->user = &method;
    const int fd = accept(server, NULL, NULL);
    if (answer) assert_true(write(fd, answer, strlen(answer)) >= 0 && shutdown(fd, SHUT_WR) == 0);
    memset(seen, 0, sizeof seen);
    for (end = CR_HTTP_END_NONE; end == CR_HTTP_END_NONE;)
        cr_loop_turn(&loop, UINT64_MAX);
    cr_loop_close(&loop);
    if (answer) close(fd);
    close(server);
}

static void answers_are_framed_as_the_standard_says(void **state)
{
    static const struct {
        const char *method, *answer, *seen;
        enum cr_http_end end;
    } rows[] = {
        {"GET", OK "Content-Length: 2\r\n\r\nab", "200ab end reusable", CR_HTTP_END_CLOSED},
        {"HEAD", OK "Content-Length: 2\r\n\r\n", "200 end reusable", CR_HTTP_END_CLOSED},
        {"GET", OK "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n", "200a end reusable",
         CR_HTTP_END_CLOSED},
        {"GET", OK "\r\nab", "200ab end", CR_HTTP_END_CLOSED},
        {"GET", OK "Connection: close\r\nContent-Length: 0\r\n\r\n", "200 end", CR_HTTP_END_CLOSED},
        {"GET", OK "Content-Length: 1\r\n\r\nab", "200a end", CR_HTTP_END_CLOSED},
        {"GET", "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nLink: x\r\n\r\n" OK "\r\na",
         "200a end", CR_HTTP_END_CLOSED},
        {"GET", OK "Content-Length: 3\r\n\r\nab", "200ab", CR_HTTP_END_BROKEN},
        {"GET", "", "", CR_HTTP_END_BROKEN},
        {"GET", "HTTP/1.1 101 Switching\r\n\r\n", "", CR_HTTP_END_MALFORMED},
        {"GET", "SSH-2.0\r\n", "", CR_HTTP_END_MALFORMED},
        {"GET", NULL, "", CR_HTTP_END_UNREACHABLE},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        exchange(rows[i].method, rows[i].answer);
        assert_string_equal(seen, rows[i].seen);
        assert_int_equal(end, rows[i].end);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answers_are_framed_as_the_standard_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
