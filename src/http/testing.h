/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: a client of HTTP/3 that waits for its answers. One test program includes it once. */
#ifndef CR_HTTP_TESTING_H
#define CR_HTTP_TESTING_H

#include "base/testing/unit.h"
#include "crypto/keys.h"
#include "http/quic.h"

struct test_reply {
    struct cr_http_head head;
    int status; /* 0 until it is complete */
    bool is_closed;
    size_t count;
    char body[32 * 1024]; /* its beginning */
};

static struct cr_loop test_loop;
static struct cr_tls test_tls;
static struct cr_http_ticket test_ticket;
static struct cr_http_conn *test_conn; /* NULL: it is down */
static void (*test_on_down)(struct cr_http_conn *conn);
static struct cr_public_key test_expected;

static inline struct cr_secret_key *test_transport_key(uint8_t seed, struct cr_public_key *public)
{
    struct cr_secret_key *key;
    assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, (uint8_t[32]){seed}, &key), CR_OK);
    cr_secret_key_public(key, public);
    return key;
}

static inline bool test_judge(struct cr_http_conn *conn, const uint8_t *key)
{
    (void)conn;
    return memcmp(key, test_expected.bytes, CR_MLDSA65_KEY_BYTES) == 0;
}

static inline void test_up(struct cr_http_conn *conn)
{
    assert_true(conn->streams_free > 0);
}

static inline void test_down(struct cr_http_conn *conn)
{
    if (test_on_down) test_on_down(conn);
    test_conn = NULL;
}

static inline void test_head(struct cr_http_stream *stream)
{
    ((struct test_reply *)stream->user)->head = stream->head;
    stream->head = (struct cr_http_head){0};
}

static inline void test_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    struct test_reply *reply = stream->user;
    if (reply->count + count < sizeof reply->body) memcpy(reply->body + reply->count, bytes, count);
    reply->count += count;
}

static inline void test_end(struct cr_http_stream *stream)
{
    struct test_reply *reply = stream->user;
    reply->status = (int)strtol(cr_http_head_find(&reply->head, ":status"), NULL, 10);
}

static inline void test_closed(struct cr_http_stream *stream)
{
    ((struct test_reply *)stream->user)->is_closed = true;
}

static inline void test_client_open(void)
{
    struct cr_net_failure failure;
    assert_true(cr_loop_open(&test_loop));
    assert_int_equal(cr_tls_open_h3(&test_tls, NULL, &failure), CR_OK);
}

static inline void test_hang_up(void)
{
    if (test_conn) test_conn->ops->close(test_conn);
    cr_loop_turn(&test_loop, 0);
}

static inline void test_client_close(void)
{
    test_hang_up();
    SSL_SESSION_free(test_ticket.session);
    test_ticket = (struct cr_http_ticket){0};
    cr_tls_close(&test_tls);
    cr_loop_close(&test_loop);
}

/* False: the handshake has failed. */
static inline bool test_dial(struct sockaddr_storage to)
{
    static const struct cr_http_events events = {.up = test_up,
                                                 .down = test_down,
                                                 .head = test_head,
                                                 .data = test_data,
                                                 .end = test_end,
                                                 .closed = test_closed};
    test_hang_up();
    test_conn = cr_http_quic_dial(&test_loop, &to, &test_tls, &test_ticket, test_judge);
    test_conn->events = &events;
    while (test_conn && !test_conn->is_up)
        cr_loop_turn(&test_loop, UINT64_MAX);
    return test_conn != NULL;
}

/* `reply` is all zero, or an earlier one. */
static inline struct cr_http_stream *test_send(struct cr_http_message message,
                                               struct test_reply *reply)
{
    cr_http_head_free(&reply->head);
    memset(reply, 0, sizeof *reply);
    message.authority = "node";
    while (test_conn && test_conn->streams_free == 0)
        cr_loop_turn(&test_loop, UINT64_MAX);
    CR_ASSERT(test_conn != NULL);
    struct cr_http_stream *stream = test_conn->ops->request(test_conn, &message);
    stream->user = reply;
    return stream;
}

static inline int test_wait(const struct test_reply *reply)
{
    while (!reply->is_closed)
        cr_loop_turn(&test_loop, UINT64_MAX);
    return reply->status;
}

#endif
