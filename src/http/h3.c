/* SPDX-License-Identifier: Apache-2.0 */
#include "http/h3.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FIELDS_MAX = 40, HEADER_BYTES_MAX = 16 * 1024 };

/* It lives until QUIC has closed it, because QUIC points into its body. */
struct cr_h3_stream {
    struct cr_http_stream stream; /* first */
    int64_t id;
    size_t header_bytes;
    bool is_head;
    bool is_silent;   /* it has no more events but `closed` */
    bool is_complete; /* the peer's message */
    bool is_ending, is_closed, is_closed_in_quic;
    bool is_endless;
    nghttp3_vec body;
    uint64_t unacknowledged; /* of `body`, once nghttp3 has it */
    LIST_ENTRY(cr_h3_stream) link, ending;
};

static struct cr_h3 *h3_of(const struct cr_h3_stream *s)
{
    return (struct cr_h3 *)s->stream.conn;
}

void cr_h3_fail(struct cr_h3 *h3, enum cr_http_end end, uint64_t code, const char *why)
{
    struct cr_http_conn *conn = &h3->conn;
    if (conn->end) return;
    conn->end = end == CR_HTTP_END_BROKEN && !conn->is_up ? CR_HTTP_END_UNREACHABLE : end;
    conn->streams_free = 0;
    (void)snprintf(conn->why, sizeof conn->why, "%s", why);
    ngtcp2_ccerr_set_application_error(&h3->error, code, NULL, 0);
}

/* Takes a result of nghttp3, and returns one for a callback of ngtcp2. */
static int check(struct cr_h3 *h3, nghttp3_ssize result)
{
    if (result >= 0) return 0;
    const bool is_ours = result == NGHTTP3_ERR_NOMEM || result == NGHTTP3_ERR_CALLBACK_FAILURE ||
                         result == NGHTTP3_ERR_CONN_CLOSING;
    cr_h3_fail(h3, is_ours ? CR_HTTP_END_BROKEN : CR_HTTP_END_MALFORMED,
               nghttp3_err_infer_quic_app_error_code((int)result), nghttp3_strerror((int)result));
    return NGTCP2_ERR_CALLBACK_FAILURE;
}

/* ---- the life of a stream ---- */

static struct cr_h3_stream *new_stream(struct cr_h3 *h3, int64_t id)
{
    struct cr_h3_stream *s = malloc(sizeof *s);
    if (!s || ngtcp2_conn_set_stream_user_data(h3->quic, id, s) != 0) {
        free(s);
        (void)check(h3, NGHTTP3_ERR_NOMEM);
        return NULL;
    }
    *s = (struct cr_h3_stream){.stream.conn = &h3->conn, .id = id};
    LIST_INSERT_HEAD(&h3->streams, s, link);
    return s;
}

static void free_stream(struct cr_h3_stream *s)
{
    LIST_REMOVE(s, link);
    free(s->body.base);
    free(s);
}

static void end_stream(struct cr_h3_stream *s)
{
    if (!s->is_ending) LIST_INSERT_HEAD(&h3_of(s)->ending, s, ending);
    s->is_ending = s->is_silent = true;
}

static void close_stream(struct cr_h3 *h3, struct cr_h3_stream *s)
{
    if (!s->is_closed_in_quic && !h3->conn.end && (h3->is_server || !s->is_complete)) {
        nghttp3_conn_shutdown_stream_write(h3->http, s->id);
        if (ngtcp2_conn_shutdown_stream(h3->quic, 0, s->id, NGHTTP3_H3_REQUEST_CANCELLED) != 0)
            (void)check(h3, NGHTTP3_ERR_NOMEM);
    }
    h3->conn.events->closed(&s->stream);
    cr_http_head_free(&s->stream.head);
    s->is_closed = true;
    if (s->is_closed_in_quic) free_stream(s);
}

static void count_free_streams(struct cr_h3 *h3)
{
    if (h3->is_server || !h3->conn.is_up || h3->conn.end) return;
    h3->conn.streams_free =
        (uint32_t)cr_min(ngtcp2_conn_get_streams_bidi_left(h3->quic), CR_H3_STREAMS_MAX);
}

void cr_h3_close_streams(struct cr_h3 *h3)
{
    struct cr_h3_stream *s;
    count_free_streams(h3);
    for (s = LIST_FIRST(&h3->streams); s && h3->conn.end; s = LIST_NEXT(s, link))
        end_stream(s);
    while ((s = LIST_FIRST(&h3->ending)) != NULL) {
        LIST_REMOVE(s, ending); /* NOLINT(clang-analyzer-unix.Malloc): it advances the head */
        close_stream(h3, s);
    }
}

void cr_h3_free(struct cr_h3 *h3)
{
    nghttp3_conn_del(h3->http);
    for (struct cr_h3_stream *s = LIST_FIRST(&h3->streams), *next; s; s = next) {
        next = LIST_NEXT(s, link);
        free_stream(s);
    }
}

/* ---- our messages ---- */

static nghttp3_ssize on_read_body(nghttp3_conn *http, int64_t id, nghttp3_vec *parts, size_t count,
                                  uint32_t *flags, void *context, void *stream)
{
    struct cr_h3_stream *s = stream;
    (void)http, (void)id, (void)count, (void)context;
    if (!s->body.base || s->unacknowledged > 0) return NGHTTP3_ERR_WOULDBLOCK;
    parts[0] = s->body;
    s->unacknowledged = s->body.len;
    if (!s->is_endless) *flags |= NGHTTP3_DATA_FLAG_EOF;
    return 1;
}

static int on_body_acknowledged(nghttp3_conn *http, int64_t id, uint64_t count, void *context,
                                void *stream)
{
    struct cr_h3 *h3 = context;
    struct cr_h3_stream *s = stream;
    (void)http, (void)id;
    s->unacknowledged -= count;
    if (!s->is_endless || s->unacknowledged > 0 || count == 0) return 0;
    free(s->body.base);
    s->body.base = NULL;
    if (!s->is_ending && !h3->conn.end) h3->conn.events->drained(&s->stream);
    return 0;
}

static bool copy_body(struct cr_h3_stream *s, const void *bytes, size_t count)
{
    s->body = (nghttp3_vec){malloc(count), count};
    if (s->body.base) memcpy(s->body.base, bytes, count);
    return s->body.base != NULL;
}

static nghttp3_nv field(const char *name, const char *value)
{
    return (nghttp3_nv){(const uint8_t *)name, (const uint8_t *)value, strlen(name), strlen(value),
                        0};
}

/* `fields` begins with `count` pseudo-headers. Returns a result of nghttp3. */
static int submit(struct cr_h3_stream *s, const struct cr_http_message *message, nghttp3_nv *fields,
                  size_t count)
{
    static const nghttp3_data_reader reader = {on_read_body};
    struct cr_h3 *h3 = h3_of(s);
    char length[24];
    CR_ASSERT(count + message->fields_count < FIELDS_MAX);
    for (uint32_t i = 0; i < message->fields_count; i++)
        fields[count++] = field(message->fields[i].name, message->fields[i].value);
    (void)snprintf(length, sizeof length, "%zu", message->body_count);
    s->is_endless = message->is_endless;
    if (message->body_count > 0 && !s->is_endless)
        fields[count++] = field("content-length", length);
    const nghttp3_data_reader *body = message->body_count > 0 && !s->is_head ? &reader : NULL;
    if (body && !copy_body(s, message->body, message->body_count)) return NGHTTP3_ERR_NOMEM;
    return h3->is_server ? nghttp3_conn_submit_response(h3->http, s->id, fields, count, body)
                         : nghttp3_conn_submit_request(h3->http, s->id, fields, count, body, s);
}

struct cr_http_stream *cr_h3_request(struct cr_h3 *h3, const struct cr_http_message *message)
{
    nghttp3_nv fields[FIELDS_MAX] = {field(":method", message->method), field(":scheme", "https"),
                                     field(":authority", message->authority),
                                     field(":path", message->path)};
    int64_t id;
    if (h3->conn.streams_free == 0 || ngtcp2_conn_open_bidi_stream(h3->quic, &id, NULL) != 0)
        return NULL;
    struct cr_h3_stream *s = new_stream(h3, id);
    if (!s) return NULL;
    (void)check(h3, submit(s, message, fields, 4));
    count_free_streams(h3);
    return &s->stream;
}

void cr_h3_answer(struct cr_http_stream *stream, const struct cr_http_message *message)
{
    struct cr_h3_stream *s = (struct cr_h3_stream *)stream;
    char status[16];
    if (s->is_ending || stream->conn->end) return;
    (void)snprintf(status, sizeof status, "%u", message->status);
    nghttp3_nv fields[FIELDS_MAX] = {field(":status", status)};
    s->is_silent = true;
    (void)check(h3_of(s), submit(s, message, fields, 1));
    /* Without memory for this, the rest of the request is read and dropped. */
    if (!s->is_complete)
        (void)ngtcp2_conn_shutdown_stream_read(h3_of(s)->quic, 0, s->id, NGHTTP3_H3_NO_ERROR);
}

void cr_h3_more(struct cr_http_stream *stream, const void *bytes, size_t count)
{
    struct cr_h3_stream *s = (struct cr_h3_stream *)stream;
    if (s->is_ending || stream->conn->end) return;
    (void)check(h3_of(s), copy_body(s, bytes, count)
                              ? nghttp3_conn_resume_stream(h3_of(s)->http, s->id)
                              : NGHTTP3_ERR_NOMEM);
}

/* An answer stays in memory until the client acknowledges the reset, which it may never do. */
void cr_h3_cancel(struct cr_http_stream *stream)
{
    struct cr_h3_stream *s = (struct cr_h3_stream *)stream;
    if (h3_of(s)->is_server && s->body.base && !s->is_closed_in_quic)
        cr_h3_fail(h3_of(s), CR_HTTP_END_CLOSED, NGHTTP3_H3_EXCESSIVE_LOAD,
                   "an answer is not read");
    end_stream(s);
}

/* ---- what nghttp3 calls ---- */

static bool is_heard(const struct cr_h3_stream *s)
{
    return s && !s->is_silent && !s->stream.conn->end;
}

static void grant_bytes(struct cr_h3 *h3, int64_t id, size_t count)
{
    if (ngtcp2_conn_extend_max_stream_offset(h3->quic, id, count) != 0)
        (void)check(h3, NGHTTP3_ERR_NOMEM);
    ngtcp2_conn_extend_max_offset(h3->quic, count);
}

static int on_begin_headers(nghttp3_conn *http, int64_t id, void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    if (stream || h3->conn.end) return 0;
    struct cr_h3_stream *s = new_stream(h3, id);
    if (!s) return NGHTTP3_ERR_CALLBACK_FAILURE;
    h3->conn.events->opened(&s->stream);
    return nghttp3_conn_set_stream_user_data(http, id, s);
}

/* NOLINTNEXTLINE(readability-function-size): the parameters are nghttp3's */
static int on_header(nghttp3_conn *http, int64_t id, int32_t token, nghttp3_rcbuf *name,
                     nghttp3_rcbuf *value, uint8_t flags, void *context, void *stream)
{
    struct cr_h3_stream *s = stream;
    const nghttp3_vec texts[] = {nghttp3_rcbuf_get_buf(name), nghttp3_rcbuf_get_buf(value)};
    (void)http, (void)id, (void)flags, (void)context;
    if (!is_heard(s)) return 0;
    if (token == NGHTTP3_QPACK_TOKEN__METHOD)
        s->is_head = texts[1].len == 4 && memcmp(texts[1].base, "HEAD", 4) == 0;
    if (token != NGHTTP3_QPACK_TOKEN__PATH) s->header_bytes += texts[0].len + texts[1].len;
    if (s->header_bytes > HEADER_BYTES_MAX) cr_http_head_fail(&s->stream.head, 431);
    for (size_t i = 0; i < CR_COUNT_OF(texts); i++)
        cr_http_head_append(&s->stream.head, texts[i].base, texts[i].len, true);
    return 0;
}

static int on_end_headers(nghttp3_conn *http, int64_t id, int fin, void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    struct cr_h3_stream *s = stream;
    (void)http, (void)id, (void)fin;
    if (!is_heard(s)) return 0;
    const char *status = h3->is_server ? "" : cr_http_head_find(&s->stream.head, ":status");
    if (!status)
        (void)check(h3, NGHTTP3_ERR_MALFORMED_HTTP_HEADER);
    else if (status[0] == '1')
        cr_http_head_free(&s->stream.head);
    else
        h3->conn.events->head(&s->stream);
    return 0;
}

static int on_data(nghttp3_conn *http, int64_t id, const uint8_t *bytes, size_t count,
                   void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    (void)http;
    grant_bytes(h3, id, count);
    if (is_heard(stream)) h3->conn.events->data(stream, bytes, count);
    return 0;
}

static int on_end_stream(nghttp3_conn *http, int64_t id, void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    struct cr_h3_stream *s = stream;
    (void)http, (void)id;
    if (!is_heard(s)) return 0;
    s->is_complete = s->is_silent = true;
    h3->conn.events->end(&s->stream);
    if (!h3->is_server) end_stream(s);
    return 0;
}

/* For streams of unknown types. */
static int on_stop_sending(nghttp3_conn *http, int64_t id, uint64_t code, void *context,
                           void *stream)
{
    (void)http, (void)stream;
    return ngtcp2_conn_shutdown_stream_read(((struct cr_h3 *)context)->quic, 0, id, code);
}

/* QPACK has no dynamic table here, so no stream waits for another one. */
bool cr_h3_start(struct cr_h3 *h3, const nghttp3_mem *memory)
{
    static const nghttp3_callbacks callbacks = {.begin_headers = on_begin_headers,
                                                .recv_header = on_header,
                                                .acked_stream_data = on_body_acknowledged,
                                                .end_headers = on_end_headers,
                                                .recv_data = on_data,
                                                .end_stream = on_end_stream,
                                                .stop_sending = on_stop_sending};
    nghttp3_settings settings;
    int64_t ids[3];
    nghttp3_settings_default(&settings);
    settings.qpack_encoder_max_dtable_capacity = 0;
    int result = h3->is_server
                     ? nghttp3_conn_server_new(&h3->http, &callbacks, &settings, memory, h3)
                     : nghttp3_conn_client_new(&h3->http, &callbacks, &settings, memory, h3);
    for (size_t i = 0; i < CR_COUNT_OF(ids) && result == 0; i++)
        if (ngtcp2_conn_open_uni_stream(h3->quic, &ids[i], NULL) != 0)
            result = NGHTTP3_ERR_H3_STREAM_CREATION_ERROR;
    if (result == 0) result = nghttp3_conn_bind_control_stream(h3->http, ids[0]);
    if (result == 0) result = nghttp3_conn_bind_qpack_streams(h3->http, ids[1], ids[2]);
    if (check(h3, result) != 0) return false;
    if (h3->is_server) nghttp3_conn_set_max_client_streams_bidi(h3->http, CR_H3_STREAMS_MAX);
    h3->conn.is_up = true;
    count_free_streams(h3);
    return true;
}

/* ---- what ngtcp2 calls. Without early data, streams begin after the handshake ---- */

/* NOLINTNEXTLINE(readability-function-size): the parameters are ngtcp2's */
static int on_bytes(ngtcp2_conn *quic, uint32_t flags, int64_t id, uint64_t offset,
                    const uint8_t *bytes, size_t count, void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    (void)offset, (void)stream;
    if (!h3->http) return NGTCP2_ERR_CALLBACK_FAILURE;
    const nghttp3_ssize used = nghttp3_conn_read_stream2(h3->http, id, bytes, count,
                                                         (flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0,
                                                         ngtcp2_conn_get_timestamp(quic));
    if (used > 0) grant_bytes(h3, id, (size_t)used);
    return check(h3, used);
}

static int on_acknowledged(ngtcp2_conn *quic, int64_t id, uint64_t offset, uint64_t count,
                           void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    (void)quic, (void)offset, (void)stream;
    return check(h3, nghttp3_conn_add_ack_offset(h3->http, id, count));
}

static int on_close(ngtcp2_conn *quic, uint32_t flags, int64_t id, uint64_t code, void *context,
                    void *stream)
{
    struct cr_h3 *h3 = context;
    struct cr_h3_stream *s = stream;
    (void)flags;
    const int result = h3->http ? nghttp3_conn_close_stream(h3->http, id, code) : 0;
    if (h3->is_server && ngtcp2_is_bidi_stream(id)) ngtcp2_conn_extend_max_streams_bidi(quic, 1);
    if (s) {
        s->is_closed_in_quic = true;
        end_stream(s);
        if (s->is_closed) free_stream(s);
    }
    return result == NGHTTP3_ERR_STREAM_NOT_FOUND ? 0 : check(h3, result);
}

static int on_reset(ngtcp2_conn *quic, int64_t id, uint64_t bytes, uint64_t code, void *context,
                    void *stream)
{
    struct cr_h3 *h3 = context;
    (void)bytes, (void)code;
    if (is_heard(stream)) end_stream(stream);
    if (stream || !h3->is_server || !ngtcp2_is_bidi_stream(id)) return 0;
    return ngtcp2_conn_shutdown_stream_write(quic, 0, id, NGHTTP3_H3_REQUEST_INCOMPLETE);
}

static int on_more_streams(ngtcp2_conn *quic, uint64_t count, void *context)
{
    struct cr_h3 *h3 = context;
    (void)quic;
    if (h3->http && h3->is_server) nghttp3_conn_set_max_client_streams_bidi(h3->http, count);
    return 0;
}

static int on_more_room(ngtcp2_conn *quic, int64_t id, uint64_t bytes, void *context, void *stream)
{
    struct cr_h3 *h3 = context;
    (void)quic, (void)bytes, (void)stream;
    return h3->http ? check(h3, nghttp3_conn_unblock_stream(h3->http, id)) : 0;
}

void cr_h3_callbacks(ngtcp2_callbacks *callbacks)
{
    callbacks->recv_stream_data = on_bytes;
    callbacks->acked_stream_data_offset = on_acknowledged;
    callbacks->stream_close = on_close;
    callbacks->stream_reset = on_reset;
    callbacks->extend_max_remote_streams_bidi = on_more_streams;
    callbacks->extend_max_stream_data = on_more_room;
}

ngtcp2_ssize cr_h3_write(ngtcp2_conn *quic, ngtcp2_path *path, ngtcp2_pkt_info *info, uint8_t *out,
                         size_t out_bytes, ngtcp2_tstamp now, void *context)
{
    struct cr_h3 *h3 = context;
    for (;;) {
        nghttp3_vec parts[16];
        nghttp3_ssize count = 0;
        ngtcp2_ssize taken = -1;
        int64_t id = -1;
        int fin = 0;
        if (h3->http && ngtcp2_conn_get_max_data_left(quic) > 0)
            count = nghttp3_conn_writev_stream(h3->http, &id, &fin, parts, CR_COUNT_OF(parts));
        if (count < 0) return check(h3, count);
        const uint32_t flags =
            NGTCP2_WRITE_STREAM_FLAG_MORE | (fin ? NGTCP2_WRITE_STREAM_FLAG_FIN : 0);
        const ngtcp2_ssize written =
            ngtcp2_conn_writev_stream(quic, path, info, out, out_bytes, &taken, flags, id,
                                      (const ngtcp2_vec *)parts, (size_t)count, now);
        if (taken >= 0 &&
            check(h3, nghttp3_conn_add_write_offset(h3->http, id, (size_t)taken)) != 0)
            return NGTCP2_ERR_CALLBACK_FAILURE;
        if (written == NGTCP2_ERR_STREAM_DATA_BLOCKED)
            nghttp3_conn_block_stream(h3->http, id);
        else if (written == NGTCP2_ERR_STREAM_SHUT_WR)
            nghttp3_conn_shutdown_stream_write(h3->http, id);
        else if (written != NGTCP2_ERR_WRITE_MORE)
            return written;
    }
}
