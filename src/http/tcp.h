/* SPDX-License-Identifier: Apache-2.0 */
/* tcp.h: HTTP/1.1 over TCP, plain or with TLS. */
#ifndef CR_HTTP_TCP_H
#define CR_HTTP_TCP_H

#include "http/conn.h"

/* Begins to connect; `up` or `down` follows. Takes `tls`, a new client session, or NULL. `ticket`
 * outlives the connection, or is NULL. NULL with errno: out of memory or descriptors. */
struct cr_http_conn *cr_http_tcp_dial(struct cr_loop *loop, const struct sockaddr_storage *to,
                                      struct ssl_st *tls, struct cr_http_ticket *ticket);

#endif
