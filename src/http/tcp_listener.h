/* SPDX-License-Identifier: Apache-2.0 */
/* tcp_listener.h: accepts TCP connections for a server. */
#ifndef CR_HTTP_TCP_LISTENER_H
#define CR_HTTP_TCP_LISTENER_H

#include "http/server.h"

struct cr_http_tcp_listener;

struct cr_http_tcp_config {
    struct cr_loop *loop;
    struct cr_http_server *server;
    const char *address; /* "127.0.0.1:7080" or "[::1]:7080" */
    /* NULL: plain. Else it returns a new server session, or NULL if memory is out. */
    struct ssl_st *(*new_session)(void *context);
    void *context;
};

/* `why` is a sentence such as "cannot listen on '127.0.0.1:7080': Address already in use".
 * Transient errors are CR_ERR_BUSY (the port is taken) and CR_ERR_UNAVAILABLE (no such address). */
CR_MUST_CHECK enum cr_err cr_http_tcp_listen(const struct cr_http_tcp_config *config,
                                             struct cr_http_tcp_listener **out, char why[200]);
/* With the port that the system has chosen for port 0. */
struct sockaddr_storage cr_http_tcp_address(const struct cr_http_tcp_listener *listener);
/* After cr_http_server_stop. NULL is allowed. */
void cr_http_tcp_listener_close(struct cr_http_tcp_listener *listener);

/* Resolves an address to listen on; errors as above. It may block. */
CR_MUST_CHECK enum cr_err cr_http_listen_address(const char *text, struct sockaddr_storage *out,
                                                 char why[200]);

#endif
