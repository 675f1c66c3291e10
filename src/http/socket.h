/* SPDX-License-Identifier: Apache-2.0 */
/* socket.h: the bytes of one TCP connection, with TLS if conn->tls is set. Nothing blocks, and
 * nothing raises SIGPIPE. A failure sets conn->end. */
#ifndef CR_HTTP_SOCKET_H
#define CR_HTTP_SOCKET_H

#include "http/conn.h"

struct cr_socket {
    struct cr_http_conn *conn;
    int fd;
    bool at_end;  /* the peer has shut down its side */
    uint8_t *out; /* as it goes on the wire; NULL: all is sent */
    size_t out_sent, out_count, out_max;
};

/* The caller has set `conn` and `fd`. Both `fd` and conn->tls are released by cr_socket_close. */
void cr_socket_open(struct cr_socket *socket, bool is_server);
void cr_socket_close(struct cr_socket *socket);
/* Only the first failure counts. */
void cr_socket_fail(struct cr_socket *socket, enum cr_http_end end, const char *why);

/* Goes on with the handshake. True: it is complete. */
bool cr_socket_handshake(struct cr_socket *socket);
/* 0: there is nothing now, or `at_end` or conn->end is set. */
size_t cr_socket_read(struct cr_socket *socket, char *bytes, size_t max);

void cr_socket_queue(struct cr_socket *socket, const void *bytes, size_t count);
/* Queues the notice of TLS that nothing follows. */
void cr_socket_queue_end(struct cr_socket *socket);
/* True: the kernel has taken some bytes. */
bool cr_socket_flush(struct cr_socket *socket);

#endif
