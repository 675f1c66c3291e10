/* SPDX-License-Identifier: Apache-2.0 */
/* server.h: owns the connections of one listener, bounds what they hold, and gives their requests
 * to a handler (docs/reference/sizes.md, HTTP). One thread: that of its loop. */
#ifndef CR_HTTP_SERVER_H
#define CR_HTTP_SERVER_H

#include <stdatomic.h>

#include "http/conn.h"

struct cr_http_server;

struct cr_http_handler {
    void *context;
    /* A valid head has arrived. Returns `request` for the other calls; NULL cancels the stream. */
    void *(*head)(void *context, struct cr_http_stream *stream);
    void (*data)(void *request, const uint8_t *bytes, size_t count);
    void (*end)(void *request); /* the handler calls cr_http_answer or cr_http_suspend now */
    /* The client of a suspended request has probably left. If this is NULL, it is cancelled. */
    void (*left)(void *request);
    /* Its endless answer can go on. */
    void (*drained)(void *request);
    /* The stream is gone, with or without its answer. */
    void (*closed)(void *request);
};

/* Any thread may read them. */
struct cr_http_figures {
    _Atomic uint64_t connections, handshakes_full, handshakes_resumed, handshakes_refused;
};

/* A hash of the address, below CR_HTTP_HOSTS. Of IPv6 only the network counts. */
enum { CR_HTTP_HOSTS = 4096 };
uint32_t cr_http_host_of(const struct sockaddr_storage *peer);

/* At most `max` connections, and as many requests. NULL: out of memory. */
struct cr_http_server *cr_http_server_new(struct cr_loop *loop,
                                          const struct cr_http_handler *handler, uint32_t max,
                                          struct cr_http_figures *figures);
/* For listeners: takes a new connection, before its handshake. May evict another one. */
void cr_http_server_adopt(struct cr_http_server *server, struct cr_http_conn *conn);
bool cr_http_server_is_full(const struct cr_http_server *server);
/* Turns the loop for up to 100 ms until the answers are sent, then closes all connections. Later
 * ones are closed at once. */
void cr_http_server_stop(struct cr_http_server *server);
/* After stop, and after its listener is closed. NULL is allowed. */
void cr_http_server_free(struct cr_http_server *server);

/* The answer comes later: until then the request is not evicted and has no timeout. False: too many
 * wait already. */
CR_MUST_CHECK bool cr_http_suspend(struct cr_http_stream *stream);
/* Once, from `head` on. For an endless one the request must be suspended, and stays so. */
void cr_http_answer(struct cr_http_stream *stream, const struct cr_http_message *answer);
/* Once after each `drained`. A client has five minutes to take these bytes. */
void cr_http_answer_more(struct cr_http_stream *stream, const void *bytes, size_t count);

#endif
