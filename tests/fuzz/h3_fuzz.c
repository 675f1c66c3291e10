/* SPDX-License-Identifier: Apache-2.0 */
/* The streams of HTTP/3, as a server and as a client. This file plays QUIC: the input is a list of
 * {action and stream u8, length u8, bytes}. */
#include "fuzz.h"

#include <string.h>

#include "http/h3.h"

enum { STREAMS = 16, DATA = 0, LAST_DATA, RESET, CLOSE, CANCEL, ANSWER, ACTIONS };

static struct cr_h3 h3;
static ngtcp2_callbacks quic;
static int64_t next_bidi, next_uni;
static struct stream {
    void *user;
    bool has_ended, is_closed; /* in QUIC */
    struct cr_http_stream *open;
    bool has_head, is_silent, is_answered;
} streams[STREAMS], *current;

/* ---- in place of ngtcp2 ---- */
/* NOLINTBEGIN(readability-*) */
#pragma GCC diagnostic ignored "-Wunused-parameter"

int ngtcp2_conn_set_stream_user_data(ngtcp2_conn *c, int64_t id, void *user)
{
    streams[id].user = user;
    return 0;
}

int ngtcp2_conn_open_bidi_stream(ngtcp2_conn *c, int64_t *id, void *user)
{
    *id = next_bidi;
    next_bidi += 4;
    return 0;
}

int ngtcp2_conn_open_uni_stream(ngtcp2_conn *c, int64_t *id, void *user)
{
    *id = next_uni;
    next_uni += 4;
    return 0;
}

ngtcp2_ssize ngtcp2_conn_writev_stream_versioned(ngtcp2_conn *c, ngtcp2_path *path, int version,
                                                 ngtcp2_pkt_info *info, uint8_t *out,
                                                 size_t out_bytes, ngtcp2_ssize *taken,
                                                 uint32_t flags, int64_t id,
                                                 const ngtcp2_vec *parts, size_t count,
                                                 ngtcp2_tstamp now)
{
    if (id < 0) return 0;
    *taken = 0;
    for (size_t i = 0; i < count; i++) {
        memcpy(out, parts[i].base, cr_min(parts[i].len, out_bytes));
        *taken += (ngtcp2_ssize)parts[i].len;
    }
    return NGTCP2_ERR_WRITE_MORE;
}

/* clang-format off */
int ngtcp2_conn_shutdown_stream(ngtcp2_conn *c, uint32_t f, int64_t i, uint64_t e) { return 0; }
int ngtcp2_conn_shutdown_stream_read(ngtcp2_conn *c, uint32_t f, int64_t i, uint64_t e)
{ return 0; }
int ngtcp2_conn_shutdown_stream_write(ngtcp2_conn *c, uint32_t f, int64_t i, uint64_t e)
{ return 0; }
int ngtcp2_conn_extend_max_stream_offset(ngtcp2_conn *c, int64_t i, uint64_t n) { return 0; }
void ngtcp2_conn_extend_max_offset(ngtcp2_conn *c, uint64_t n) {}
void ngtcp2_conn_extend_max_streams_bidi(ngtcp2_conn *c, size_t n) {}
uint64_t ngtcp2_conn_get_streams_bidi_left(ngtcp2_conn *c) { return 4; }
uint64_t ngtcp2_conn_get_max_data_left(ngtcp2_conn *c) { return 1; }
ngtcp2_tstamp ngtcp2_conn_get_timestamp(const ngtcp2_conn *c) { return 0; }
int ngtcp2_is_bidi_stream(int64_t id) { return (id & 2) == 0; }
void ngtcp2_ccerr_set_application_error(ngtcp2_ccerr *e, uint64_t c, const uint8_t *r, size_t n) {}
/* clang-format on */
/* NOLINTEND(readability-*) */

/* ---- the events come in the order that conn.h promises ---- */

static void on_opened(struct cr_http_stream *stream)
{
    CR_ASSERT(!current->open && !current->is_silent);
    current->open = stream;
    stream->user = current;
}

static void on_head(struct cr_http_stream *stream)
{
    struct stream *s = stream->user;
    CR_ASSERT(!s->has_head && !s->is_silent);
    s->has_head = true;
    for (struct cr_http_field field = {0}; cr_http_head_next(&stream->head, &field);)
        CR_ASSERT(!strpbrk(field.name, "\r\n") && !strpbrk(field.value, "\r\n"));
}

static void on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    const struct stream *s = stream->user;
    CR_ASSERT(s->has_head && !s->is_silent);
}

static void on_end(struct cr_http_stream *stream)
{
    on_data(stream, NULL, 0);
    ((struct stream *)stream->user)->is_silent = true;
}

static void on_closed(struct cr_http_stream *stream)
{
    struct stream *s = stream->user;
    CR_ASSERT(s->open == stream);
    s->open = NULL;
    s->is_silent = true;
}

static const struct cr_http_message message = {.method = "POST",
                                               .authority = "h",
                                               .path = "/",
                                               .status = 200,
                                               .body = "body",
                                               .body_count = 4};

static int act(uint32_t action, int64_t id, const uint8_t *bytes, size_t count)
{
    struct stream *s = current = &streams[id];
    if (s->is_closed || (action <= RESET && s->has_ended)) return 0;
    s->has_ended |= action == LAST_DATA || action == RESET;
    s->is_closed = action == CLOSE;
    if (action <= LAST_DATA)
        return quic.recv_stream_data(NULL, s->has_ended ? NGTCP2_STREAM_DATA_FLAG_FIN : 0, id, 0,
                                     bytes, count, &h3, s->user);
    if (action == RESET) return quic.stream_reset(NULL, id, 0, 0, &h3, s->user);
    if (action == CLOSE) return quic.stream_close(NULL, 0, id, 0, &h3, s->user);
    if (!s->open || (action == ANSWER && (!h3.is_server || !s->has_head || s->is_answered)))
        return 0;
    s->is_silent = s->is_answered = true;
    if (action == CANCEL)
        cr_h3_cancel(s->open);
    else
        cr_h3_answer(s->open, &message);
    return 0;
}

static void run(bool is_server, const uint8_t *at, const uint8_t *end)
{
    static const struct cr_http_events events = {
        .opened = on_opened, .head = on_head, .data = on_data, .end = on_end, .closed = on_closed};
    uint8_t packet[64];
    h3 = (struct cr_h3){.conn.events = &events, .is_server = is_server};
    memset(streams, 0, sizeof streams);
    next_bidi = 0;
    next_uni = is_server ? 3 : 2;
    CR_ASSERT(cr_h3_start(&h3, NULL));
    for (current = streams; !is_server && current < streams + STREAMS; current += 4)
        on_opened(cr_h3_request(&h3, &message));
    for (; end - at >= 2 && end - at - 2 >= at[1] && !h3.conn.end; at += 2 + at[1]) {
        const int id = at[0] % 4 * 4 + (at[0] & 4 ? (is_server ? 2 : 3) : 0);
        if (cr_h3_write(NULL, NULL, NULL, packet, sizeof packet, 0, &h3) != 0 ||
            act(at[0] / 8u % ACTIONS, id, at + 2, at[1]) != 0)
            break;
        cr_h3_close_streams(&h3);
    }
    cr_h3_fail(&h3, CR_HTTP_END_CLOSED, 0, "");
    cr_h3_close_streams(&h3);
    cr_h3_free(&h3);
    for (uint32_t id = 0; id < STREAMS; id++)
        CR_ASSERT(!streams[id].open);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t count)
{
    if (count == 0) return 0;
    cr_h3_callbacks(&quic);
    run(true, bytes, bytes + count);
    run(false, bytes, bytes + count);
    return 0;
}
