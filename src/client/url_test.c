/* SPDX-License-Identifier: Apache-2.0 */
#include "base/unit.h"

#include <sys/socket.h>
#include <unistd.h>

#include "client/url.h"

static bool parse_url(const char *text, struct cr_url *out)
{
    return cr_url_parse(text, strlen(text), out);
}

static void only_http_urls_are_accepted(void **state)
{
    (void)state;
    struct cr_url url;
    assert_true(parse_url("http://127.0.0.1:7080", &url));
    assert_string_equal(url.host, "127.0.0.1");
    assert_string_equal(url.port, "7080");
    assert_string_equal(url.authority, "127.0.0.1:7080");
    assert_true(parse_url("http://a.example/", &url));
    assert_string_equal(url.port, "80");
    assert_true(parse_url("http://a.example:65535", &url));
    assert_true(parse_url("http://[::1]:7", &url));
    assert_string_equal(url.host, "::1");
    assert_string_equal(url.authority, "[::1]:7");
    static const char *const bad[] = {
        "",           "http://",        "https://a:1",     "a:1",
        "http://a:",  "http://:1",      "http://a:1x",     "http://a b:1",
        "http://[",   "http://[::1]x",  "http://a:123456", "http://a:65536",
        "http://a/x", "http://a\r\nb:1"};
    for (uint32_t i = 0; i < CR_COUNT_OF(bad); i++)
        assert_false(parse_url(bad[i], &url));
}

static enum cr_err parse(const char *text, struct cr_http_answer *out)
{
    return cr_http_parse((const uint8_t *)text, strlen(text), out);
}

/* Set up: every prefix of an answer. Must hold: it is incomplete until the last byte. */
static void answers_can_arrive_in_pieces(void **state)
{
    (void)state;
    static const char text[] = "HTTP/1.1 202 Accepted\r\nDate: x\r\ncontent-LENGTH:  12 \r\n\r\n"
                               "hello, world";
    struct cr_http_answer answer;
    const size_t head = sizeof text - 1 - 12;
    for (size_t i = 0; i < sizeof text; i++) {
        const enum cr_err err = cr_http_parse((const uint8_t *)text, i, &answer);
        assert_int_equal(err, i < head ? CR_ERR_TRUNCATED : CR_OK);
    }
    assert_int_equal(answer.status, 202);
    assert_int_equal(answer.head_bytes, head);
    assert_int_equal(answer.body_bytes, 12);
    assert_true(answer.keep_alive);
    assert_int_equal(
        parse("HTTP/1.1 200 OK\r\nConnection: Close\r\nContent-Length: 0\r\n\r\n", &answer), CR_OK);
    assert_false(answer.keep_alive);
    assert_int_equal(parse("HTTP/1.1 204 No Content\r\n\r\n", &answer), CR_OK);
}

static void interim_answers_are_skipped(void **state)
{
    (void)state;
    static const char interim[] = "HTTP/1.1 100 Continue\r\n\r\n";
    static const char text[] = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nLink: x\r\n\r\n"
                               "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    static char endless[2 * CR_HTTP_HEAD_BYTES_MAX];
    struct cr_http_answer answer;
    assert_int_equal(parse(interim, &answer), CR_ERR_TRUNCATED);
    assert_int_equal(parse(text, &answer), CR_OK);
    assert_int_equal(answer.status, 200);
    assert_string_equal(text + answer.head_bytes, "ok");
    for (size_t at = 0; at + sizeof interim <= sizeof endless; at += sizeof interim - 1)
        memcpy(endless + at, interim, sizeof interim);
    assert_int_equal(parse(endless, &answer), CR_ERR_TOO_BIG);
}

static void malformed_answers_are_refused(void **state)
{
    (void)state;
    struct cr_http_answer answer;
    static const char *const bad[] = {
        "HTTP/2.0 200 OK\r\n\r\n",
        "HTTP/1.x 200 OK\r\n\r\n",
        "HTTP/1.10 200 OK\r\n\r\n",
        "HTTP/1.1 101 Switching Protocols\r\n\r\n",
        "SSH-2.0-x\r\n\r\n",
        "HTTP/1.1 2x0 OK\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 \r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length:\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nContent-Length: 1\r\n\r\n",
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(bad); i++)
        assert_int_equal(parse(bad[i], &answer), CR_ERR_MALFORMED);
    assert_int_equal(parse("HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n", &answer),
                     CR_ERR_TOO_BIG);
    static char endless[CR_HTTP_HEAD_BYTES_MAX + 2];
    memset(endless, 'x', sizeof endless - 1);
    memcpy(endless, "HTTP/1.1 200 OK\r\n", 17);
    assert_int_equal(parse(endless, &answer), CR_ERR_TOO_BIG);
    static const char head[] = "HTTP/1.1 200 OK\r\n\r\n";
    const size_t most = sizeof head - 1 + CR_HTTP_BODY_BYTES_MAX;
    uint8_t *long_answer = calloc(1, most + 1);
    assert_non_null(long_answer);
    memcpy(long_answer, head, sizeof head - 1);
    assert_int_equal(cr_http_parse(long_answer, most, &answer), CR_OK);
    assert_int_equal(cr_http_parse(long_answer, most + 1, &answer), CR_ERR_TOO_BIG);
    free(long_answer);
}

/* Set up: a chunked body, as proxies send it, all its prefixes, and malformed ones. */
static void chunks_are_joined(void **state)
{
    static const char text[] = "5;x=y\r\nhello\r\nA\r\n, chunked!\r\n0\r\nTrailer: x\r\n\r\n";
    static const char *const bad[] = {"x\r\n", "\r\n", "2\r\nabc\r\n0\r\n\r\n"};
    uint8_t body[sizeof text];
    size_t count = 0;
    struct cr_http_answer answer;
    (void)state;
    assert_int_equal(parse("HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n", &answer),
                     CR_OK);
    assert_true(answer.chunked);
    for (size_t i = 0; i < sizeof text - 1; i++) {
        memcpy(body, text, sizeof text);
        assert_int_equal(cr_http_unchunk(body, i, &count), CR_ERR_TRUNCATED);
        assert_memory_equal(body, text, sizeof text);
    }
    assert_int_equal(cr_http_unchunk(body, sizeof text - 1, &count), CR_OK);
    assert_int_equal(count, 15);
    assert_memory_equal(body, "hello, chunked!", 15);
    for (size_t i = 0; i < CR_COUNT_OF(bad); i++) {
        memcpy(body, bad[i], strlen(bad[i]));
        assert_int_equal(cr_http_unchunk(body, strlen(bad[i]), &count), CR_ERR_MALFORMED);
    }
    static const char *const big[] = {"ffffffff\r\n", "1\r\na\r\n4000000\r\n"};
    for (size_t i = 0; i < CR_COUNT_OF(big); i++) {
        memcpy(body, big[i], strlen(big[i]));
        assert_int_equal(cr_http_unchunk(body, strlen(big[i]), &count), CR_ERR_TOO_BIG);
    }
}

/* Sends a request to a server that has written `text` and closed the connection. */
static enum cr_err call(const char *text, const uint8_t **body, size_t *count, struct cr_http *http)
{
    const struct cr_http_request request = {.method = "GET", .path = "/"};
    int pair[2], status = 0;
    assert_true(cr_http_open(http, "http://a:1", 5000));
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    assert_int_equal(write(pair[1], text, strlen(text)), strlen(text));
    assert_int_equal(shutdown(pair[1], SHUT_WR), 0);
    http->fd = pair[0];
    const enum cr_err err = cr_http_call(http, &request, &status, body, count);
    assert_int_equal(close(pair[1]), 0);
    return err;
}

/* Must hold: if a connection ends before the announced length, the answer is an error. */
static void body_without_a_length_ends_with_the_connection(void **state)
{
    static const char *const whole[] = {"HTTP/1.1 200 OK\r\n\r\n{\"a\":1}",
                                        "HTTP/1.0 200 OK\r\nConnection: close\r\n\r\n{\"a\":1}"};
    static const char *const cut[] = {
        "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\n{\"a\":1}",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n7\r\n{\"a\":1}\r\n"};
    struct cr_http http;
    const uint8_t *body = NULL;
    size_t count = 0;
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(whole); i++) {
        assert_int_equal(call(whole[i], &body, &count, &http), CR_OK);
        assert_int_equal(count, 7);
        assert_string_equal((const char *)body, "{\"a\":1}");
        assert_int_equal(http.fd, -1);
        cr_http_close(&http);
    }
    for (size_t i = 0; i < CR_COUNT_OF(cut); i++) {
        assert_int_equal(call(cut[i], &body, &count, &http), CR_ERR_IO);
        cr_http_close(&http);
    }
}

static void requests_have_the_expected_head(void **state)
{
    (void)state;
    struct cr_url url;
    char out[512];
    assert_true(parse_url("http://a:1", &url));
    const struct cr_http_request request = {
        .method = "POST", .path = "/x", .content_type = "t", .body_bytes = 3, .wait_seconds = 30};
    const size_t count = cr_http_head(&url, &request, out, sizeof out);
    assert_int_equal(count, strlen(out));
    assert_non_null(strstr(out, "POST /x HTTP/1.1\r\nHost: a:1\r\n"));
    assert_non_null(
        strstr(out, "\r\nContent-Length: 3\r\nContent-Type: t\r\nPrefer: wait=30\r\n\r\n"));
    assert_int_equal(cr_http_head(&url, &request, out, 40), 0);
}

static void special_characters_are_escaped(void **state)
{
    (void)state;
    char out[32];
    assert_true(cr_http_escape("a/b-c d%\xff", 9, out, sizeof out));
    assert_string_equal(out, "a/b-c%20d%25%FF");
    assert_false(cr_http_escape("aaaa", 4, out, 4));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_http_urls_are_accepted),
        cmocka_unit_test(answers_can_arrive_in_pieces),
        cmocka_unit_test(interim_answers_are_skipped),
        cmocka_unit_test(malformed_answers_are_refused),
        cmocka_unit_test(chunks_are_joined),
        cmocka_unit_test(requests_have_the_expected_head),
        cmocka_unit_test(special_characters_are_escaped),
        cmocka_unit_test(body_without_a_length_ends_with_the_connection)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
