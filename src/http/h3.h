/* SPDX-License-Identifier: Apache-2.0 */
/* h3.h: the streams of one HTTP/3 connection (RFC 9114). It connects nghttp3 with the streams of
 * ngtcp2, and turns its callbacks into the events of conn.h. */
#ifndef CR_HTTP_H3_H
#define CR_HTTP_H3_H

#include <sys/queue.h>

#include <nghttp3/nghttp3.h>
#include <ngtcp2/ngtcp2.h>

#include "http/conn.h"

enum { CR_H3_STREAMS_MAX = 100 };

/* It is the user data of both libraries. */
struct cr_h3 {
    struct cr_http_conn conn;
    bool is_server;
    ngtcp2_conn *quic;
    nghttp3_conn *http; /* NULL during the handshake */
    ngtcp2_ccerr error; /* to tell the peer, once conn.end is set */
    LIST_HEAD(, cr_h3_stream) streams;
    LIST_HEAD(, cr_h3_stream) ending; /* wait for cr_h3_close_streams */
};

void cr_h3_callbacks(ngtcp2_callbacks *callbacks);
/* After the handshake. `memory` outlives it. False: conn.end is set. */
bool cr_h3_start(struct cr_h3 *h3, const nghttp3_mem *memory);
/* Only the first failure counts. `code` is one of RFC 9114, 8.1. */
void cr_h3_fail(struct cr_h3 *h3, enum cr_http_end end, uint64_t code, const char *why);
/* Sends `closed` for the streams that have ended; after conn.end for all. Not inside a library. */
void cr_h3_close_streams(struct cr_h3 *h3);
/* After that, and after `quic` is freed. */
void cr_h3_free(struct cr_h3 *h3);

/* The operations of conn.h. */
struct cr_http_stream *cr_h3_request(struct cr_h3 *h3, const struct cr_http_message *message);
void cr_h3_answer(struct cr_http_stream *stream, const struct cr_http_message *message);
void cr_h3_more(struct cr_http_stream *stream, const void *bytes, size_t count);
void cr_h3_cancel(struct cr_http_stream *stream);

/* A ngtcp2_write_pkt. */
ngtcp2_ssize cr_h3_write(ngtcp2_conn *quic, ngtcp2_path *path, ngtcp2_pkt_info *info, uint8_t *out,
                         size_t out_bytes, ngtcp2_tstamp now, void *context);

#endif
