/* SPDX-License-Identifier: Apache-2.0 */
/* tcp.h: HTTP/1.1 over TCP, plain or with TLS. */
#ifndef CR_HTTP_TCP_H
#define CR_HTTP_TCP_H

#include <sys/queue.h>

#include "http/server.h"

/* Begins to connect; `up` or `down` follows. Takes `tls`, a new client session, or NULL. `ticket`
 * outlives the connection, or is NULL. NULL with errno: out of memory or descriptors. */
struct cr_http_conn *cr_http_tcp_dial(struct cr_loop *loop, const struct sockaddr_storage *to,
                                      struct ssl_st *tls, struct cr_http_ticket *ticket);

/* For a plain connection whose request CONNECT has just succeeded, from the event `closed`: it goes
 * on as if it had been dialled with these arguments. */
void cr_http_tcp_start_tls(struct cr_http_conn *conn, struct ssl_st *tls,
                           struct cr_http_ticket *ticket);

/* The TLS handshakes of one listener take turns by host, and get a quarter of the time of its
 * thread. So a flood of them delays an open connection by one step at most. */
struct cr_http_handshakes {
    struct cr_loop *loop;
    struct cr_timer timer; /* runs only while one waits */
    uint64_t spent_us;     /* the time up to which their share is used */
    TAILQ_HEAD(, cr_tcp) waiting;
    uint64_t served_us[CR_HTTP_HOSTS];
};
void cr_http_handshakes_init(struct cr_http_handshakes *handshakes, struct cr_loop *loop);

/* The side of a server. Takes `fd` and `tls`, also if it returns NULL: out of memory. */
struct cr_http_conn *cr_http_tcp_accept(struct cr_http_handshakes *handshakes, int fd,
                                        struct ssl_st *tls);

#endif
