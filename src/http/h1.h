/* SPDX-License-Identifier: Apache-2.0 */
/* h1.h: the messages of one HTTP/1.1 connection (RFC 9112). llhttp parses them; this file turns its
 * callbacks into the events of conn.h, and writes our own messages. */
#ifndef CR_HTTP_H1_H
#define CR_HTTP_H1_H

#include <llhttp.h>

#include "http/socket.h"

struct cr_h1 {
    struct cr_http_conn conn;
    struct cr_socket socket;
    bool is_server;
    llhttp_t parser;
    struct cr_http_stream *stream, streams[2]; /* in turn: `closed` may open the next one */
    struct cr_h1_progress {
        bool is_open; /* `stream` is in use */
        bool is_after_cr, has_target, has_head, has_body;
        bool received;                /* no more of the peer's message is read */
        bool queued;                  /* our message */
        bool is_endless, is_draining; /* that message; `drained` is due */
        bool is_head;                 /* the answer has no body */
        bool is_tunnel;               /* our method is CONNECT */
        bool is_last;                 /* the connection ends after this stream */
    } now;
};

/* Closes the stream, if it is open, and makes ready for the next one. Also the first call. */
void cr_h1_next_stream(struct cr_h1 *h1);
/* Parses up to the end of one message, and returns how many bytes that took. */
size_t cr_h1_parse(struct cr_h1 *h1, const char *bytes, size_t count);
/* The peer has shut down its side, which may complete an answer. */
void cr_h1_parse_end(struct cr_h1 *h1);
/* Queues a request, which opens the stream, or the answer. */
void cr_h1_queue(struct cr_h1 *h1, const struct cr_http_message *message);

#endif
