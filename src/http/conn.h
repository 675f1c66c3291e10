/* SPDX-License-Identifier: Apache-2.0 */
/* conn.h: one HTTP connection, of a client or a server, in any version of HTTP. A stream is one
 * request with its answer: HTTP/1.1 (tcp.h) has one at a time, HTTP/3 (quic.h) has many.
 *
 * Nothing blocks. Events come only from the loop, never from inside an operation, and each event
 * may call every operation. So an owner that closes its connections turns the loop once more. A
 * connection has no timeouts: they are its owner's. */
#ifndef CR_HTTP_CONN_H
#define CR_HTTP_CONN_H

#include <sys/socket.h>

#include "http/head.h"
#include "os/loop.h"

enum cr_http_protocol { CR_HTTP_PLAIN = 0, CR_HTTP_TLS, CR_HTTP_QUIC, CR_HTTP_PROTOCOLS };

struct cr_http_stream {
    struct cr_http_conn *conn;
    void *user;               /* the owner's */
    struct cr_http_head head; /* complete from the event `head` on; the owner may move it out */
};

/* A request or an answer to send. All of it is copied, and Content-Length is added. The answer to
 * HEAD goes without its body. No text may have a control character. */
struct cr_http_message {
    const char *method, *authority, *path; /* of a request */
    unsigned status;                       /* of an answer */
    uint32_t fields_count;
    const struct cr_http_field *fields;
    const void *body;
    size_t body_count;
    bool is_endless; /* an answer whose body goes on with `more`, until it is cancelled */
};

/* Why a connection has ended. */
enum cr_http_end {
    CR_HTTP_END_NONE = 0,
    CR_HTTP_END_CLOSED,      /* by either side, in order */
    CR_HTTP_END_UNREACHABLE, /* it was never up, so nothing was sent */
    CR_HTTP_END_UNTRUSTED,   /* TLS has failed: a wrong key or certificate, or an alert */
    CR_HTTP_END_OLD_TLS,     /* the other side has TLS 1.3 off */
    CR_HTTP_END_BROKEN,      /* reset, cut off, or out of memory */
    CR_HTTP_END_MALFORMED,   /* the peer violates HTTP */
};

struct cr_http_events {
    void (*up)(struct cr_http_conn *conn); /* connected, and the handshake is complete */
    /* After `closed` of all its streams. The connection is freed when this returns. */
    void (*down)(struct cr_http_conn *conn);
    void (*opened)(struct cr_http_stream *stream); /* only in a server: a request begins */
    /* Not for answers with 1xx. Check head.fault first. */
    void (*head)(struct cr_http_stream *stream);
    void (*data)(struct cr_http_stream *stream, const uint8_t *bytes, size_t count);
    void (*end)(struct cr_http_stream *stream); /* the peer's message is complete */
    /* Only in a server, after `end`: the client has shut down its side of TCP. It may still
     * read. */
    void (*left)(struct cr_http_stream *stream);
    /* All of an endless answer so far has left. */
    void (*drained)(struct cr_http_stream *stream);
    /* Once for each stream, which is freed when this returns. It has failed if `end` did not
     * come. */
    void (*closed)(struct cr_http_stream *stream);
};

struct cr_http_conn_ops {
    /* Of a client. NULL: `streams_free` is 0, or out of memory. */
    struct cr_http_stream *(*request)(struct cr_http_conn *conn,
                                      const struct cr_http_message *message);
    /* Of a server, once. If the request is not complete yet, only `closed` follows. */
    void (*answer)(struct cr_http_stream *stream, const struct cr_http_message *message);
    /* Once after each `drained`, with at least one byte. */
    void (*more)(struct cr_http_stream *stream, const void *bytes, size_t count);
    /* Only `closed` follows, before the loop waits again. In HTTP/1.1 the connection ends, too. */
    void (*cancel)(struct cr_http_stream *stream);
    /* Only `closed` and `down` follow, before the loop waits again. It may be called twice. */
    void (*close)(struct cr_http_conn *conn);
};

struct cr_http_conn {
    const struct cr_http_events *events; /* the owner sets these two before the loop turns */
    void *user;
    const struct cr_http_conn_ops *ops;
    enum cr_http_protocol protocol;
    struct sockaddr_storage peer;
    struct ssl_st *tls;    /* NULL: plain */
    bool is_up, resumed;   /* `up` has come; the handshake used a ticket */
    uint32_t streams_free; /* of a client: how many more requests it takes now */
    uint64_t heard_us;     /* when the peer has last sent something, or taken some of our bytes */
    /* A server may set it as it answers: TCP sends that answer only then. So the wait is that of
     * this request, also if a proxy gives the connection to another client afterwards. */
    uint64_t pause_until_us;
    enum cr_http_end end; /* set before its streams are closed */
    char why[120];        /* the same for people: "Connection refused" */
};

/* What a client keeps about a server, for one protocol, so that the next handshake is shorter. All
 * zero at first; connections read and renew it. The owner calls SSL_SESSION_free at the end. */
struct cr_http_ticket {
    struct ssl_session_st *session;
    size_t token_bytes;
    uint8_t token[256]; /* of QUIC: proves our address */
};

#endif
