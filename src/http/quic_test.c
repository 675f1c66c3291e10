/* SPDX-License-Identifier: Apache-2.0 */
/* Method: a server and a client on one loop, over the loopback. The server answers with as many
 * bytes as it has got, or as the path says. */
#include "http/testing.h"

#include <unistd.h>

#include "base/prng.h"
#include "http/quic_conn.h"
#include "http/quic_listener.h"

struct request {
    struct cr_http_stream *stream;
    size_t count;
};

static struct cr_http_quic_config config;
static struct cr_http_quic_listener *listener;
static struct cr_http_figures figures;
static uint32_t open_requests;
static struct test_reply replies[CR_H3_STREAMS_MAX];
static char filler[1 << 20];
static enum cr_http_end end;
static uint64_t told_code;

static bool has_path(const struct cr_http_stream *stream, const char *path)
{
    return strcmp(cr_http_head_find(&stream->head, ":path"), path) == 0;
}

static void *on_head(void *context, struct cr_http_stream *stream)
{
    (void)context;
    if (has_path(stream, "/reset")) return NULL;
    if (has_path(stream, "/early"))
        cr_http_answer(stream, &(struct cr_http_message){.status = 401});
    struct request *request = malloc(sizeof *request);
    *request = (struct request){.stream = stream};
    open_requests++;
    return request;
}

static void on_data(void *request, const uint8_t *bytes, size_t count)
{
    (void)bytes;
    ((struct request *)request)->count += count;
}

static void on_end(void *context)
{
    const struct request *request = context;
    if (has_path(request->stream, "/wait") && cr_http_suspend(request->stream)) return;
    cr_http_answer(
        request->stream,
        &(struct cr_http_message){.status = 200, .body = filler, .body_count = request->count});
}

static void on_closed(void *request)
{
    open_requests--;
    free(request);
}

static void note_end(struct cr_http_conn *conn)
{
    end = conn->end;
    told_code = ngtcp2_conn_get_ccerr(((struct cr_h3 *)conn)->quic)->error_code;
}

static void start_server(void)
{
    const struct cr_http_handler handler = {
        .head = on_head, .data = on_data, .end = on_end, .closed = on_closed};
    struct cr_secret_key *key = test_transport_key(1, &test_expected);
    struct cr_net_failure failure;
    config.server = cr_http_server_new(&test_loop, &handler, 1024, &figures);
    assert_int_equal(cr_http_quic_listen(&config, key, &listener, &failure), CR_OK);
    config.address = cr_http_quic_address(listener);
    cr_secret_key_free(key);
}

static void stop_server(void)
{
    cr_http_server_stop(config.server);
    cr_http_quic_listener_close(listener);
    cr_http_server_free(config.server);
    assert_int_equal(open_requests, 0);
}

static void start(void)
{
    const struct sockaddr_in any = {.sin_family = AF_INET,
                                    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    config = (struct cr_http_quic_config){.loop = &test_loop, .figures = &figures, .gso = true};
    memcpy(&config.address, &any, sizeof any);
    test_on_down = note_end;
    test_client_open();
    start_server();
    assert_true(test_dial(config.address));
}

static void stop(void)
{
    stop_server();
    test_client_close();
}

static struct cr_http_stream *post(const char *path, size_t count, struct test_reply *reply)
{
    return test_send(
        (struct cr_http_message){
            .method = "POST", .path = path, .body = filler, .body_count = count},
        reply);
}

static int status_of(const char *path, size_t count)
{
    post(path, count, replies);
    return test_wait(replies);
}

/* Far more streams and bytes than one window has, so each way to end must give its credit back. */
static void streams_end_in_any_way(void **state)
{
    static const char *const paths[] = {"/", "/early", "/reset", "/wait"};
    static const int statuses[] = {200, 401, 0, 0};
    struct cr_prng prng = cr_prng_stream(1, 0, 0);
    (void)state;
    start();
    for (uint32_t round = 0; round < 120; round++) {
        const size_t count = sizeof filler >> cr_prng_below(&prng, 22);
        struct cr_http_stream *waiting = NULL;
        for (uint32_t i = 0; i < 4; i++)
            waiting = post(paths[i], count, &replies[i]);
        for (uint64_t turns = cr_prng_below(&prng, 8); turns > 0; turns--)
            cr_loop_turn(&test_loop, 0);
        test_conn->ops->cancel(waiting);
        for (uint32_t i = 0; i < 4; i++)
            assert_int_equal(test_wait(&replies[i]), statuses[i]);
        assert_int_equal(replies[0].count, count);
    }
    for (uint32_t i = 0; i < CR_H3_STREAMS_MAX; i++)
        post("/wait", 0, &replies[i]);
    assert_int_equal(test_conn->streams_free, 0);
    stop();
}

static void long_header_lines_are_refused(void **state)
{
    static char value[16 * 1024 + 1];
    const struct cr_http_field field = {"X", memset(value, 'x', sizeof value - 1)};
    (void)state;
    start();
    test_send(
        (struct cr_http_message){.method = "GET", .path = "/", .fields = &field, .fields_count = 1},
        replies);
    assert_int_equal(test_wait(replies), 431);
    assert_int_equal(status_of("/", 1), 200);
    stop();
}

/* Sends these bytes on a new stream, and returns the code with which the server closes. */
static uint64_t code_after(const char *bytes, size_t count)
{
    assert_true(test_dial(config.address));
    assert_int_equal(status_of("/", 1), 200);
    struct cr_quic *quic = (struct cr_quic *)test_conn;
    ngtcp2_conn *conn = quic->h3.quic;
    int64_t id;
    assert_int_equal(ngtcp2_conn_open_bidi_stream(conn, &id, NULL), 0);
    for (ngtcp2_ssize taken = -1; taken < 0; cr_loop_turn(&test_loop, 0)) {
        const ngtcp2_ssize sent = ngtcp2_conn_write_stream(conn, NULL, NULL, quic->udp->tx, 1200,
                                                           &taken, 0, id, (const uint8_t *)bytes,
                                                           count, ngtcp2_conn_get_timestamp(conn));
        if (sent > 0) cr_udp_send(quic->udp, &quic->remote, (size_t)sent, (size_t)sent);
    }
    while (test_conn)
        cr_loop_turn(&test_loop, UINT64_MAX);
    return told_code;
}

static void broken_frames_close_the_connection(void **state)
{
    (void)state;
    start();
    assert_int_equal(code_after("\0\1x", 3), NGHTTP3_H3_FRAME_UNEXPECTED);
    assert_int_equal(code_after("\1\3\0\0\x80", 5), NGHTTP3_QPACK_DECOMPRESSION_FAILED);
    assert_int_equal(code_after("\1\3\0\0\xd1", 5), NGHTTP3_H3_MESSAGE_ERROR);
    assert_int_equal(SSL_CTX_set_alpn_protos(test_tls.dial, (const uint8_t *)"\7creto/1", 8), 0);
    assert_false(test_dial(config.address));
    assert_int_equal(told_code, NGTCP2_CRYPTO_ERROR | SSL_AD_NO_APPLICATION_PROTOCOL);
    stop();
}

static void resumed_sessions_are_judged_too(void **state)
{
    struct cr_net_failure failure;
    (void)state;
    start();
    assert_int_equal(status_of("/", 1), 200);
    assert_true(test_dial(config.address) && test_conn->resumed);
    assert_false(ngtcp2_conn_after_retry(((struct cr_h3 *)test_conn)->quic));
    struct cr_secret_key *next = test_transport_key(2, &test_expected);
    assert_false(test_dial(config.address));
    assert_int_equal(end, CR_HTTP_END_UNTRUSTED);
    assert_int_equal(cr_http_quic_use_key(listener, next, &failure), CR_OK);
    assert_true(test_dial(config.address) && !test_conn->resumed);
    cr_secret_key_free(next);
    stop();
}

/* As after SIGKILL: the client does not hear that the server closes. */
static void kill_server(void)
{
    assert_int_equal(status_of("/", 1), 200);
    const int fd = ((struct cr_quic *)test_conn)->udp->fd;
    while (open_requests > 0)
        cr_loop_turn(&test_loop, UINT64_MAX);
    stop_server();
    while (read(fd, filler, sizeof filler) > 0)
        continue;
}

static void a_dead_server_is_noticed_without_a_timeout(void **state)
{
    (void)state;
    start();
    kill_server();
    start_server();
    assert_int_equal(status_of("/", 100), 0);
    assert_true(test_dial(config.address));
    kill_server();
    assert_int_equal(status_of("/", 100), 0);
    assert_false(test_dial(config.address));
    assert_int_equal(end, CR_HTTP_END_UNREACHABLE);
    test_client_close();
}

/* Sends an Initial packet with a new id, whose contents are zeros. */
static void knock(int fd, uint8_t id, size_t token_bytes)
{
    uint8_t packet[1200] = {0xc0, 0, 0, 0, 1, 8, id, [15] = 0x40, (uint8_t)token_bytes};
    memcpy(packet + 17, test_ticket.token, token_bytes);
    packet[17 + token_bytes] = 0x43;
    assert_int_equal(sendto(fd, packet, sizeof packet, 0, (struct sockaddr *)&config.address,
                            sizeof config.address),
                     sizeof packet);
    cr_loop_turn(&test_loop, 0);
}

static void unproven_addresses_get_only_a_retry(void **state)
{
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    uint8_t answer[1200];
    (void)state;
    start();
    assert_int_equal(status_of("/", 1), 200);
    figures.handshakes_refused = 0;
    for (uint8_t id = 0; id < 200; id++)
        knock(fd, id, id % 2 ? test_ticket.token_bytes - 1 : 0);
    assert_int_equal(status_of("/", 1), 200);
    assert_int_equal(figures.handshakes_refused, 0);
    assert_in_range(recv(fd, answer, sizeof answer, 0), 1, 256);
    assert_int_equal(answer[0] & 0xb0, 0xb0);
    close(fd);
    stop();
}

/* The address is proven, so it gets a connection, which is closed before it has read a packet. */
static void a_client_may_arrive_while_the_server_stops(void **state)
{
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    (void)state;
    start();
    assert_int_equal(status_of("/", 1), 200);
    cr_http_server_stop(config.server);
    knock(fd, 1, test_ticket.token_bytes);
    assert_int_equal(recv(fd, filler, 1, MSG_DONTWAIT), -1);
    close(fd);
    stop();
}

/* A stateless reset of this port must not end a connection between validators. */
static void the_mesh_has_another_reset_secret(void **state)
{
    struct cr_secret_key *key = test_transport_key(1, &test_expected);
    struct cr_net_failure failure;
    struct cr_tls mesh, http;
    (void)state;
    assert_int_equal(cr_tls_open(&mesh, key, NULL, &failure), CR_OK);
    assert_int_equal(cr_tls_open_h3(&http, key, &failure), CR_OK);
    assert_memory_not_equal(mesh.reset_secret, http.reset_secret, sizeof mesh.reset_secret);
    cr_tls_close(&mesh);
    cr_tls_close(&http);
    cr_secret_key_free(key);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_end_in_any_way),
        cmocka_unit_test(long_header_lines_are_refused),
        cmocka_unit_test(broken_frames_close_the_connection),
        cmocka_unit_test(resumed_sessions_are_judged_too),
        cmocka_unit_test(a_dead_server_is_noticed_without_a_timeout),
        cmocka_unit_test(unproven_addresses_get_only_a_retry),
        cmocka_unit_test(a_client_may_arrive_while_the_server_stops),
        cmocka_unit_test(the_mesh_has_another_reset_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
