/* SPDX-License-Identifier: Apache-2.0 */
#include "http/quic_conn.h"

#include <errno.h>
#include <malloc.h>
#include <string.h>

#include <openssl/err.h>

#include "os/clock.h"

enum { WRITES_PER_TURN = 16, WINDOW_BYTES = 1024 * 1024, JUMBO_BYTES = 8952 };

/* ---- memory: a peer can make the libraries hold far more than it sends ---- */

static void count_bytes(struct cr_quic *quic, size_t before, size_t after)
{
    quic->bytes = quic->bytes + after - before;
    if (quic->all_bytes) *quic->all_bytes = *quic->all_bytes + after - before;
}

static void *on_realloc(void *memory, size_t bytes, void *context)
{
    const size_t before = malloc_usable_size(memory);
    void *moved = realloc(memory, cr_max(bytes, 1));
    if (moved) count_bytes(context, before, malloc_usable_size(moved));
    return moved;
}

static void *on_malloc(size_t bytes, void *context)
{
    return on_realloc(NULL, bytes, context);
}

static void *on_calloc(size_t count, size_t bytes, void *context)
{
    void *memory = calloc(count, bytes);
    count_bytes(context, 0, malloc_usable_size(memory));
    return memory;
}

static void on_free(void *memory, void *context)
{
    count_bytes(context, malloc_usable_size(memory), 0);
    free(memory);
}

/* ---- what ngtcp2 calls ---- */

static ngtcp2_conn *conn_of(ngtcp2_crypto_conn_ref *ref)
{
    return ((struct cr_h3 *)ref->user_data)->quic;
}

static bool make_id(const struct cr_quic *quic, ngtcp2_cid *id, uint8_t *token)
{
    id->datalen = CR_QUIC_ID_BYTES;
    cr_tls_random(id->data, id->datalen);
    memcpy(id->data, quic->tag, sizeof quic->tag);
    return ngtcp2_crypto_generate_stateless_reset_token(token, quic->reset_secret,
                                                        sizeof quic->reset_secret, id) == 0;
}

static int on_new_id(ngtcp2_conn *conn, ngtcp2_cid *id, ngtcp2_stateless_reset_token *token,
                     size_t id_bytes, void *context)
{
    (void)conn, (void)id_bytes;
    return make_id(context, id, token->data) ? 0 : NGTCP2_ERR_CALLBACK_FAILURE;
}

static int on_handshake(ngtcp2_conn *conn, void *context)
{
    struct cr_quic *quic = context;
    struct cr_h3 *h3 = &quic->h3;
    (void)conn;
    if (!cr_tls_alpn_agreed(h3->conn.tls))
        cr_h3_fail(h3, CR_HTTP_END_UNTRUSTED, NGHTTP3_H3_VERSION_FALLBACK,
                   "it does not speak HTTP/3");
    if (h3->conn.end || !quic->admit(quic) || !cr_h3_start(h3, &quic->http_memory))
        return NGTCP2_ERR_CALLBACK_FAILURE;
    h3->conn.resumed = SSL_session_reused(h3->conn.tls);
    h3->conn.events->up(&h3->conn);
    return 0;
}

/* ---- the end ---- */

static void fail_in_quic(struct cr_quic *quic, int error)
{
    struct cr_h3 *h3 = &quic->h3;
    const ngtcp2_ccerr *told = ngtcp2_conn_get_ccerr(h3->quic);
    const bool is_told = error == NGTCP2_ERR_DRAINING;
    ERR_clear_error();
    if (h3->conn.end) return;
    quic->ends_silently = is_told || error == NGTCP2_ERR_DROP_CONN || error == NGTCP2_ERR_RETRY ||
                          error == NGTCP2_ERR_IDLE_CLOSE;
    if (is_told && told->type == NGTCP2_CCERR_TYPE_APPLICATION &&
        told->error_code == NGHTTP3_H3_NO_ERROR) {
        cr_h3_fail(h3, CR_HTTP_END_CLOSED, 0, "the connection was closed");
    } else if (error == NGTCP2_ERR_CRYPTO) {
        cr_h3_fail(h3, CR_HTTP_END_UNTRUSTED, 0, "the handshake of QUIC has failed");
        ngtcp2_ccerr_set_tls_alert(&h3->error, ngtcp2_conn_get_tls_alert(h3->quic), NULL, 0);
    } else {
        cr_h3_fail(h3, CR_HTTP_END_BROKEN, 0,
                   is_told ? "the connection was reset" : ngtcp2_strerror(error));
        ngtcp2_ccerr_set_liberr(&h3->error, error, NULL, 0);
    }
}

static void send_packets(struct cr_quic *quic, const ngtcp2_path *path, size_t count, size_t each)
{
    struct cr_udp_address to = {.bytes = path->remote.addrlen, .ours = quic->remote.ours};
    memcpy(&to.storage, path->remote.addr, to.bytes);
    cr_udp_send(quic->udp, &to, count, each > 0 ? each : count);
    quic->udp->pending.count = 0; /* what a full socket does not take is lost, and sent again */
}

static void tell_end(struct cr_quic *quic)
{
    ngtcp2_path_storage path;
    ngtcp2_path_storage_zero(&path);
    const ngtcp2_ssize count = ngtcp2_conn_write_connection_close(
        quic->h3.quic, &path.path, NULL, quic->udp->tx, NGTCP2_MAX_UDP_PAYLOAD_SIZE,
        &quic->h3.error, cr_now_ns());
    if (count > 0) send_packets(quic, &path.path, (size_t)count, 0);
}

static void free_connection(struct cr_quic *quic)
{
    SSL *tls = quic->h3.conn.tls;
    if (tls) {
        SSL_set_app_data(tls, NULL);              /* OpenSSL calls back while it frees */
        SSL_set_shutdown(tls, SSL_SENT_SHUTDOWN); /* keeps its ticket usable */
        SSL_free(tls);
    }
    if (quic->ossl) ngtcp2_crypto_ossl_ctx_del(quic->ossl);
    ngtcp2_conn_del(quic->h3.quic);
    cr_h3_free(&quic->h3);
    cr_timer_stop(quic->loop, &quic->timer);
    quic->release(quic);
    free(quic);
}

/* ---- packets ---- */

void cr_quic_wake(struct cr_quic *quic)
{
    cr_timer_set(quic->loop, &quic->timer, CR_TIMER_SOON);
}

static ngtcp2_path path_to(struct cr_quic *quic, struct cr_udp_address *remote)
{
    struct cr_udp_address *local = &quic->udp->local;
    return (ngtcp2_path){.local = {(ngtcp2_sockaddr *)&local->storage, local->bytes},
                         .remote = {(ngtcp2_sockaddr *)&remote->storage, remote->bytes}};
}

void cr_quic_read(void *context, const struct cr_udp_address *from, const uint8_t *bytes,
                  size_t count)
{
    struct cr_quic *quic = context;
    struct cr_udp_address remote = *from;
    const ngtcp2_path path = path_to(quic, &remote);
    ngtcp2_conn_info info;
    if (quic->h3.conn.end || count == 0) return;
    const int error = ngtcp2_conn_read_pkt(quic->h3.quic, &path, NULL, bytes, count, cr_now_ns());
    if (error != 0) fail_in_quic(quic, error);
    ngtcp2_conn_get_conn_info(quic->h3.quic, &info);
    if (info.pkt_recv != quic->packets_in) quic->h3.conn.heard_us = quic->loop->now_us;
    quic->packets_in = info.pkt_recv;
    cr_h3_close_streams(&quic->h3);
    cr_quic_wake(quic);
}

/* Returns when to write again. Packets are not paced, because the timers of the loop have whole
 * milliseconds; the congestion window and the peer's 1 MiB bound a burst. */
static uint64_t write_packets(struct cr_quic *quic)
{
    ngtcp2_conn *conn = quic->h3.quic;
    const ngtcp2_tstamp now = cr_now_ns();
    ngtcp2_ssize result =
        ngtcp2_conn_get_expiry(conn) <= now ? ngtcp2_conn_handle_expiry(conn, now) : 0;
    for (uint32_t i = 0; i < WRITES_PER_TURN && result >= 0; i++) {
        ngtcp2_path_storage path;
        ngtcp2_pkt_info info;
        size_t each = 0;
        ngtcp2_path_storage_zero(&path);
        result = ngtcp2_conn_write_aggregate_pkt2(conn, &path.path, &info, quic->udp->tx,
                                                  CR_UDP_TX_BYTES, &each, cr_h3_write, 0, now);
        if (result <= 0) break;
        send_packets(quic, &path.path, (size_t)result, each);
    }
    if (result < 0) fail_in_quic(quic, (int)result);
    return result > 0 ? 0 : ngtcp2_conn_get_expiry(conn) / NGTCP2_MICROSECONDS + 1;
}

static void settle(void *context)
{
    struct cr_quic *quic = context;
    struct cr_h3 *h3 = &quic->h3;
    cr_h3_close_streams(h3);
    if (!h3->conn.end)
        cr_timer_set(quic->loop, &quic->timer, cr_max(write_packets(quic), quic->loop->now_us + 1));
    if (!h3->is_server && quic->udp->is_refused)
        cr_h3_fail(h3, CR_HTTP_END_BROKEN, NGHTTP3_H3_NO_ERROR, strerror(ECONNREFUSED));
    if (!LIST_EMPTY(&h3->ending)) cr_quic_wake(quic);
    if (!h3->conn.end) return;
    if (!quic->ends_silently) tell_end(quic);
    cr_h3_close_streams(h3);
    h3->conn.events->down(&h3->conn);
    free_connection(quic);
}

/* ---- operations ---- */

static struct cr_h3 *wake(struct cr_http_conn *conn)
{
    cr_quic_wake((struct cr_quic *)conn);
    return (struct cr_h3 *)conn;
}

static struct cr_http_stream *send_request(struct cr_http_conn *conn,
                                           const struct cr_http_message *message)
{
    return cr_h3_request(wake(conn), message);
}

static void send_answer(struct cr_http_stream *stream, const struct cr_http_message *message)
{
    wake(stream->conn);
    cr_h3_answer(stream, message);
}

static void send_more(struct cr_http_stream *stream, const void *bytes, size_t count)
{
    wake(stream->conn);
    cr_h3_more(stream, bytes, count);
}

static void cancel_stream(struct cr_http_stream *stream)
{
    wake(stream->conn);
    cr_h3_cancel(stream);
}

static void close_connection(struct cr_http_conn *conn)
{
    struct cr_quic *quic = (struct cr_quic *)conn;
    /* A server has no keys before the first packet, and ngtcp2 would use them without a check. */
    if (quic->h3.is_server && quic->packets_in == 0) quic->ends_silently = true;
    cr_h3_fail(wake(conn), CR_HTTP_END_CLOSED, NGHTTP3_H3_NO_ERROR,
               "we have closed the connection");
}

static const struct cr_http_conn_ops ops = {send_request, send_answer, send_more, cancel_stream,
                                            close_connection};

/* ---- the beginning ---- */

struct cr_udp_address cr_quic_address(const struct sockaddr_storage *address)
{
    return (struct cr_udp_address){.storage = *address,
                                   .bytes = address->ss_family == AF_INET
                                                ? sizeof(struct sockaddr_in)
                                                : sizeof(struct sockaddr_in6)};
}

void cr_quic_setup(struct cr_quic_setup *setup, bool is_server)
{
    static const uint16_t path_probes[] = {1452, JUMBO_BYTES};
    ngtcp2_settings *settings = &setup->settings;
    ngtcp2_transport_params *params = &setup->params;
    setup->callbacks = cr_tls_callbacks(!is_server);
    setup->callbacks.get_new_connection_id2 = on_new_id;
    setup->callbacks.handshake_completed = on_handshake;
    cr_h3_callbacks(&setup->callbacks);
    ngtcp2_settings_default(settings);
    settings->initial_ts = cr_now_ns();
    settings->initial_rtt = 50 * NGTCP2_MILLISECONDS;
    settings->max_tx_udp_payload_size = JUMBO_BYTES;
    settings->pmtud_probes = path_probes;
    settings->pmtud_probeslen = CR_COUNT_OF(path_probes);
    ngtcp2_transport_params_default(params);
    params->initial_max_streams_bidi = is_server ? CR_H3_STREAMS_MAX : 0;
    params->initial_max_streams_uni = 8; /* three of HTTP/3, and some for extensions */
    params->initial_max_stream_data_bidi_local = WINDOW_BYTES;
    params->initial_max_stream_data_bidi_remote = WINDOW_BYTES;
    params->initial_max_stream_data_uni = 4096;
    params->initial_max_data = WINDOW_BYTES;
    params->max_idle_timeout = 75 * NGTCP2_SECONDS; /* longer than any request waits */
    params->disable_active_migration = 1;
}

static bool make_conn(struct cr_quic *quic, struct cr_quic_setup *s)
{
    const ngtcp2_path path = path_to(quic, &quic->remote);
    ngtcp2_conn *conn = NULL;
    ngtcp2_cid id;
    if (!make_id(quic, &id, s->params.stateless_reset_token)) return false;
    s->params.stateless_reset_token_present = quic->h3.is_server;
    const int error = quic->h3.is_server
                          ? ngtcp2_conn_server_new(&conn, &s->peer_id, &id, &path,
                                                   NGTCP2_PROTO_VER_V1, &s->callbacks, &s->settings,
                                                   &s->params, &quic->quic_memory, quic)
                          : ngtcp2_conn_client_new(&conn, &s->peer_id, &id, &path,
                                                   NGTCP2_PROTO_VER_V1, &s->callbacks, &s->settings,
                                                   &s->params, &quic->quic_memory, quic);
    if (error != 0) return false;
    quic->h3.quic = conn;
    ngtcp2_conn_set_tls_native_handle(conn, quic->ossl);
    return true;
}

bool cr_quic_start(struct cr_quic *quic, struct cr_tls *tls, struct cr_quic_setup *setup)
{
    struct cr_h3 *h3 = &quic->h3;
    quic->quic_memory = (ngtcp2_mem){quic, on_malloc, on_free, on_calloc, on_realloc};
    quic->http_memory = (nghttp3_mem){quic, on_malloc, on_free, on_calloc, on_realloc};
    quic->ref = (ngtcp2_crypto_conn_ref){.get_conn = conn_of, .user_data = quic};
    quic->timer = (struct cr_timer){.fire = settle, .context = quic};
    if (h3->is_server)
        memcpy(quic->reset_secret, tls->reset_secret, sizeof quic->reset_secret);
    else
        cr_tls_random(quic->reset_secret, sizeof quic->reset_secret);
    h3->conn = (struct cr_http_conn){.ops = &ops,
                                     .protocol = CR_HTTP_QUIC,
                                     .peer = quic->remote.storage,
                                     .tls = cr_tls_session(tls, !h3->is_server, &quic->ref),
                                     .heard_us = cr_now_us()};
    cr_quic_wake(quic);
    if (h3->conn.tls && ngtcp2_crypto_ossl_ctx_new(&quic->ossl, h3->conn.tls) == 0 &&
        make_conn(quic, setup))
        return true;
    free_connection(quic);
    return false;
}
